// SPDX-License-Identifier: GPL-2.0-only
/*
 * Closing a connection confirms what it has sent. A wait that must not happen has no timeout, so it
 * would hang. selftests/ulib/conformance has the cases that concern the bindings too.
 */
#include <sys/wait.h>

#include <dmring_mux.h>

#include "helpers.h"

#define SLACK_MS	2500	/* for a busy machine */

static char large[200000];

FIXTURE(linger) {
	struct dmring *r;
};

FIXTURE_SETUP(linger)
{
	name_daemon();
	start_daemon();
	self->r = connection();
}

FIXTURE_TEARDOWN(linger)
{
}

static void *send_one(void *r)
{
	ASSERT_OK(dmring_send(r, "unconfirmed", 11));
	return NULL;
}

/* The daemon has yet to answer the system call of a large message. */
TEST_F(linger, detaching_has_a_bound)
{
	uint64_t began;

	ASSERT_OK(dmring_send_wait(self->r, large, sizeof(large), WAIT_MS));
	ASSERT_OK(dmring_flush(self->r, WAIT_MS));
	ASSERT_OK(dmring_status_set(self->r, 0, 0, "the daemon owes no reply"));
	signal_daemon(SIGSTOP);
	ASSERT_OK(dmring_send(self->r, large, sizeof(large)));

	began = rig_ms();
	EXPECT_EQ(-ETIMEDOUT, dmring_detach(self->r));
	EXPECT_CONTAINS(dmring_why(), "not all hosts have confirmed");
	EXPECT_LE(DMRING_LINGER_MS, rig_ms() - began);
	EXPECT_GT(DMRING_LINGER_MS + SLACK_MS, rig_ms() - began);
}

TEST_F(linger, detaching_reports_the_loss_of_another_thread)
{
	pthread_t thread;

	signal_daemon(SIGSTOP);
	ASSERT_EQ(0, pthread_create(&thread, NULL, send_one, self->r));
	ASSERT_EQ(0, pthread_join(thread, NULL));
	signal_daemon(SIGKILL);

	EXPECT_EQ(-ECONNRESET, dmring_detach(self->r));
	EXPECT_CONTAINS(dmring_why(), "may be lost");
	EXPECT_CONTAINS(dmring_why(), ring);
}

TEST_F(linger, only_new_messages_count_after_a_report)
{
	signal_daemon(SIGSTOP);
	send_one(self->r);
	signal_daemon(SIGKILL);
	start_daemon();
	await_reconnects(self->r, 1);
	EXPECT_EQ(-ECONNRESET, dmring_send(self->r, "", 0));
	EXPECT_EQ(0, dmring_linger(self->r, -1));

	signal_daemon(SIGSTOP);
	send_one(self->r);
	EXPECT_EQ(-ETIMEDOUT, dmring_flush(self->r, 10));
	EXPECT_EQ(0, dmring_linger(self->r, -1));

	send_one(self->r);
	EXPECT_EQ(-ETIMEDOUT, dmring_linger(self->r, 0));
	EXPECT_EQ(0, dmring_detach(self->r));
}

TEST_F(linger, one_way_requests_count)
{
	struct dmring *other = connection();

	ASSERT_OK(dmring_call_start(other, "absent", "job", 3, 1, DMRING_REQUEST_ONE_WAY, -1));
	EXPECT_EQ(-ECONNRESET, dmring_detach(other));
	EXPECT_CONTAINS(dmring_why(), "one-way requests may be lost");

	signal_daemon(SIGSTOP);
	ASSERT_OK(dmring_call_start(self->r, "s", "job", 3, 1, DMRING_REQUEST_ONE_WAY, -1));
	EXPECT_EQ(-ETIMEDOUT, dmring_linger(self->r, 10));
	EXPECT_CONTAINS(dmring_why(), "one-way requests");
	EXPECT_EQ(0, dmring_linger(self->r, -1));
}

TEST_F(linger, a_drain_sets_the_bound)
{
	uint64_t began = rig_ms();

	signal_daemon(SIGSTOP);
	send_one(self->r);
	ASSERT_OK(dmring_drain(self->r, 10));
	EXPECT_EQ(-ETIMEDOUT, dmring_detach(self->r));
	EXPECT_GT(DMRING_LINGER_MS, rig_ms() - began);
}

TEST_F(linger, a_pending_confirmation_has_told_the_program_nothing)
{
	struct dmring_mux *mux;

	ASSERT_OK(dmring_mux_open(&mux, ring, NULL));
	signal_daemon(SIGSTOP);
	ASSERT_EQ(DMRING_MUX_PENDING,
		  dmring_mux_publish(mux, 1, NULL, 0, "", 0, NULL, DMRING_MUX_CONFIRM));

	signal_daemon(SIGKILL);
	EXPECT_EQ(-ECONNRESET, dmring_mux_close(mux));
}

TEST_F(linger, a_member_does_not_wait)
{
	struct dmring *member = attach(0);

	signal_daemon(SIGSTOP);
	send_one(member);
	EXPECT_EQ(-EOPNOTSUPP, dmring_linger(member, -1));
	EXPECT_EQ(0, dmring_detach(member));
}

/* The parent's report has a higher message number than the child's first message. */
TEST_F(linger, a_child_answers_only_for_its_own_messages)
{
	int status;
	pid_t child;

	signal_daemon(SIGSTOP);
	send_one(self->r);
	send_one(self->r);
	EXPECT_EQ(-ETIMEDOUT, dmring_flush(self->r, 0));
	send_one(self->r);
	if (!fork())
		_exit(-dmring_detach(self->r));
	ASSERT_LT(0, wait(&status));
	EXPECT_EQ(0, status);

	signal_daemon(SIGCONT);
	child = fork();
	if (!child) {
		ASSERT_OK(dmring_send_wait(self->r, "", 0, WAIT_MS));
		ASSERT_OK(dmring_flush(self->r, WAIT_MS));
		raise(SIGSTOP);
		send_one(self->r);
		_exit(-dmring_linger(self->r, 0));
	}
	ASSERT_EQ(child, waitpid(child, NULL, WUNTRACED));
	signal_daemon(SIGSTOP);
	kill(child, SIGCONT);
	ASSERT_LT(0, wait(&status));
	EXPECT_EQ(ETIMEDOUT, WEXITSTATUS(status));
}
