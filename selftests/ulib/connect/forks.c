// SPDX-License-Identifier: GPL-2.0-only
/*
 * A connection in a child of fork()
 */
#include "helpers.h"

static int publish_and_stay(void *r)
{
	if (dmring_reply(r, 1, "", 0) != -EPERM)
		return 2;
	if (dmring_publish_wait(r, "t", 1, "child", 5, WAIT_MS))
		return 1;
	return pause();
}

TEST(a_child_that_only_publishes_does_not_serve)
{
	struct dmring *r, *client;
	pid_t child;

	add_ring();
	r = connection(.services = (const char *[]){ "s", NULL });
	client = connection();
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));

	child = rig_child(publish_and_stay, r);
	expect_next(r, DMRING_REC_DATA, "child");
	ASSERT_OK(dmring_withdraw(r, "s"));
	expect_result(begin(client, "s", ""), -ESRCH, "nobody serves");

	EXPECT_EQ(128 + SIGKILL, rig_kill(child, SIGKILL));
	EXPECT_EQ(0, dmring_reconnects(r));
}

static int inherited_fd;

static int next_by_poll(struct dmring *r, const struct dmring_msg **m)
{
	int ret = -ETIMEDOUT;

	while (ret == -ETIMEDOUT && poll_events(inherited_fd, POLLIN, WAIT_MS) == POLLIN)
		ret = dmring_next(r, m, 0);
	return ret;
}

static int serve_once(void *r)
{
	const struct dmring_msg *m;

	if (next_by_poll(r, &m) != -EOVERFLOW)
		return 1;
	if (dmring_publish_wait(r, "ready", 5, "yes", 3, WAIT_MS))
		return 2;
	if (next_by_poll(r, &m) || m->type != DMRING_REC_DATA)
		return 3;
	if (next_by_poll(r, &m) || dmring_reply(r, m->ref, "child", 5))
		return 4;
	return -dmring_detach(r);
}

TEST(a_child_that_reads_gets_a_gap_and_everything_else)
{
	struct dmring *r, *client;
	pid_t child;

	add_ring();
	r = connection(.services = (const char *[]){ "s", NULL });
	client = connection();
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));
	ASSERT_OK(dmring_subscribe(client, "ready", 5, 0));
	inherited_fd = dmring_fd(r);

	child = rig_child(serve_once, r);
	ASSERT_OK(dmring_detach(r));
	expect_next(client, DMRING_REC_DATA, "yes");
	publish(client, "t", "message");
	expect_result(begin(client, "s", ""), 0, "child");
	EXPECT_EQ(0, rig_wait(child));
}
