// SPDX-License-Identifier: GPL-2.0-only
/* The death of the daemon or of a member */
#include <pthread.h>

#include "daemon.h"

static void *wait_for_message(void *r)
{
	const struct dmring_msg *m;

	CHECK(dmring_next(r, &m, -1) == -ENOTCONN && strstr(dmring_why(), "dmring-host has ended"));
	return NULL;
}

/* Each member finds out in another way. */
static void expect_members_to_learn_of(int signal)
{
	struct dmring *waiter = attach(0), *poller = attach(0), *reader = attach(0);
	struct dmring *sender = attach(0), *holder = attach(0), *late;
	struct dmring_quorum quorum;
	struct dmring_msg m;
	pthread_t thread;

	ASSERT_EQ(0, dmring_quorum_get(holder, &quorum));
	ASSERT_EQ(0, events_of(poller, POLLIN, 0));
	ASSERT_EQ(0, pthread_create(&thread, NULL, wait_for_message, waiter));
	ASSERT_EQ(0, kill(daemon_pid, signal));
	pthread_join(thread, NULL);
	EXPECT_TRUE(events_of(poller, POLLIN, WAIT_MS) & POLLHUP);
	ASSERT_TRUE(rig_within(WAIT_MS, kill(daemon_pid, 0)));
	EXPECT_EQ(-ENOTCONN, dmring_peek(reader, &m));
	EXPECT_EQ(-ENOTCONN, dmring_send(sender, "a", 1));
	EXPECT_CONTAINS(dmring_why(), "dmring-host has ended");
	EXPECT_EQ(-ENOTCONN, dmring_quorum_get(holder, &quorum));
	EXPECT_EQ(-ENOENT, try_attach(&late, 0, 0));
	EXPECT_CONTAINS(dmring_why(), "not running");
	EXPECT_EQ(0, dmring_detach(sender));
}

TEST_F(host, members_learn_that_the_daemon_was_killed)
{
	expect_members_to_learn_of(SIGKILL);
}

TEST_F(host, members_learn_that_the_daemon_has_stopped)
{
	expect_members_to_learn_of(SIGTERM);
}

static int send_fork_and_exit(void *unused)
{
	if (dmring_send(attach(0), "last", 4))
		return 1;
	if (!fork())
		pause();
	return 0;
}

TEST_F(host, a_member_leaves_although_a_child_holds_its_socket)
{
	struct dmring *r = attach(DMRING_EVENTS);
	const struct dmring_msg *m;

	ASSERT_EQ(0, rig_in_child(send_fork_and_exit, NULL));
	expect_message(r, "last");
	ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS));
	ASSERT_EQ(DMRING_REC_EVENT, m->type);
	EXPECT_EQ(DMRING_EV_LEFT, ((const struct dmring_ev *)m->data)->what);
}
