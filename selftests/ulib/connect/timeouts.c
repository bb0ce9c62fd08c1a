// SPDX-License-Identifier: GPL-2.0-only
/*
 * Timeouts end on time, with both kinds of handle. The obstacle stays for the whole test, so a
 * function that waits for it hangs. The log has the longest delay.
 */
#include <dmring_mux.h>

#include "helpers.h"

#define TIMEOUT_MS	200
#define SLACK_MS	2500	/* for a busy machine */
#define QUEUED		10000

static char large[200000];
static uint64_t longest_delay;

static long expect_in_time(uint64_t began, const char *what, long ret)
{
	uint64_t took = rig_ms() - began;

	EXPECT_GT(TIMEOUT_MS + SLACK_MS, took) TH_LOG("%s", what);
	if (took > TIMEOUT_MS + longest_delay)
		longest_delay = took - TIMEOUT_MS;
	return ret;
}

static void expect_timeout(uint64_t began, const char *what, long ret)
{
	EXPECT_EQ(-ETIMEDOUT, expect_in_time(began, what, ret)) TH_LOG("%s", what);
	EXPECT_LE(TIMEOUT_MS, rig_ms() - began) TH_LOG("%s", what);
}

#define TIMED(expect, call) ({				\
	uint64_t began = rig_ms();			\
							\
	expect(began, #call, (call));			\
})

#define EXPECT_TIMEOUT(call)	TIMED(expect_timeout, call)
#define EXPECT_IN_TIME(call)	TIMED(expect_in_time, call)

FIXTURE(timeouts) {
	struct dmring *r;
	struct dmring *server;
};

FIXTURE_VARIANT(timeouts) {
	bool connects;
};

FIXTURE_VARIANT_ADD(timeouts, attached) { false };
FIXTURE_VARIANT_ADD(timeouts, connected) { true };

FIXTURE_SETUP(timeouts)
{
	name_daemon();
	start_daemon();
	self->server = attach(DMRING_CALLS | DMRING_SEND_ONLY);
	ASSERT_OK(dmring_offer(self->server, "s", NULL));
	self->r = variant->connects ? connection() : attach(DMRING_CALLS);
}

FIXTURE_TEARDOWN(timeouts)
{
	TH_LOG("the longest delay was %llu ms", (unsigned long long)longest_delay);
}

static int queued_call(struct dmring *r)
{
	const struct dmring_msg *m;

	ASSERT_OK(dmring_call_queue(r, "s", "", 0, QUEUED, 0, TIMEOUT_MS));
	ASSERT_OK(dmring_next(r, &m, WAIT_MS));
	EXPECT_EQ(QUEUED, m->ref);
	return m->error;
}

static void expect_calls_and_drain_to_end(struct dmring *r)
{
	struct dmring_result *call = dmring_call_begin(r, "s", "", 0, 0, 0, TIMEOUT_MS);
	int ret;

	ASSERT_OK(EXPECT_IN_TIME(dmring_call_wait(call, -1)));
	expect_result(call, -ETIMEDOUT, "");

	call = begin(r, "s", "");
	EXPECT_EQ(-EAGAIN, EXPECT_IN_TIME(dmring_call_wait(call, TIMEOUT_MS)));
	ASSERT_OK(dmring_drain(r, TIMEOUT_MS));
	do {
		ret = EXPECT_IN_TIME(next_within(r, -1));
	} while (!ret);
	EXPECT_EQ(-ETIME, ret);
	dmring_call_end(call);
}

TEST_F(timeouts, with_the_daemon_stopped)
{
	struct dmring *r = self->r, *other;
	int sent = 0;

	ASSERT_LE(0, dmring_fd(r));
	signal_daemon(SIGSTOP);
	EXPECT_TIMEOUT(next_within(r, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_call(r, "s", "", 0, NULL, 0, TIMEOUT_MS));
	EXPECT_TIMEOUT(queued_call(r));
	EXPECT_TIMEOUT(dmring_send_wait(r, large, sizeof(large), TIMEOUT_MS));

	/* The doorbells also fill the daemon's socket. */
	for (; !dmring_send(r, "small", 5); sent++)
		ASSERT_OK(dmring_submit(r));
	EXPECT_TIMEOUT(dmring_wait(r, DMRING_WAIT_READ, 1, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_send_wait(r, "more", 4, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_publish_wait(r, "t", 1, "", 0, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_reply_wait(r, 1, "", 0, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_call(r, "s", "", 0, NULL, 0, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_flush(r, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_confirm(r, 1, 1, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_connect(&other, ring, NULL, TIMEOUT_MS));

	/* Nothing that has timed out arrives, and no call ends twice. */
	signal_daemon(SIGCONT);
	ASSERT_OK(dmring_send_wait(r, "last", 4, WAIT_MS));
	ASSERT_EQ(POLLIN, poll_events(dmring_fd(r), POLLIN, WAIT_MS));
	while (sent--)
		expect_next(r, DMRING_REC_DATA, "small");
	expect_next(r, DMRING_REC_DATA, "last");
}

TEST_F(timeouts, a_large_message_for_a_stopped_daemon_keeps_its_place)
{
	const struct dmring_msg *m;
	struct dmring *r = self->r;

	ASSERT_OK(dmring_send_wait(r, large, sizeof(large), WAIT_MS));
	ASSERT_OK(dmring_flush(r, WAIT_MS));
	ASSERT_OK(dmring_next(r, &m, WAIT_MS));
	ASSERT_OK(dmring_status_set(r, 0, 0, "the daemon owes no reply"));

	signal_daemon(SIGSTOP);
	large[0] = 'x';
	ASSERT_OK(dmring_send(r, large, sizeof(large)));
	EXPECT_TIMEOUT(dmring_send_wait(r, "early", 5, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_flush(r, TIMEOUT_MS));

	signal_daemon(SIGCONT);
	ASSERT_OK(dmring_send_wait(r, "late", 4, WAIT_MS));
	ASSERT_OK(dmring_flush(r, WAIT_MS));
	EXPECT_EQ(sizeof(large), expect_next(r, DMRING_REC_DATA, "x")->len);
	expect_next(r, DMRING_REC_DATA, "late");
}

TEST_F(timeouts, behind_queued_calls)
{
	struct dmring *r = self->r;

	for (int i = 0; i < QUEUED; i++)
		ASSERT_OK(dmring_call_queue(r, "s", large, 1000, i, 0, 600000 - i * 7919 % 100000));

	EXPECT_TIMEOUT(queued_call(r));
	EXPECT_TIMEOUT(next_within(r, TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_call(r, "s", "", 0, NULL, 0, TIMEOUT_MS));
	EXPECT_IN_TIME(dmring_wait(r, DMRING_WAIT_READ, 1, TIMEOUT_MS));
	EXPECT_IN_TIME(dmring_send_wait(r, large, sizeof(large), TIMEOUT_MS));
	EXPECT_IN_TIME(dmring_publish_wait(r, "t", 1, "", 0, TIMEOUT_MS));
	EXPECT_IN_TIME(dmring_reply_wait(r, 1, "", 0, TIMEOUT_MS));
	EXPECT_IN_TIME(dmring_flush(r, TIMEOUT_MS));
	if (variant->connects)
		expect_calls_and_drain_to_end(r);
	ASSERT_OK(dmring_detach(r));
}

TEST_F(timeouts, a_connection_begins_and_ends_with_the_daemon_stopped)
{
	struct dmring *r = connection(SERVES("own")), *other;

	EXPECT_EQ(0, dmring_host_stopped(dmring_host()));
	signal_daemon(SIGSTOP);
	EXPECT_EQ(1, dmring_host_stopped(dmring_host()));

	EXPECT_EQ(-ETIMEDOUT, EXPECT_IN_TIME(dmring_connect(&other, ring, NULL, 0)));
	expect_calls_and_drain_to_end(r);
	ASSERT_OK(EXPECT_IN_TIME(dmring_detach(r)));
}

TEST_F(timeouts, a_member_begins_and_ends_with_the_daemon_stopped)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .timeout_ms = TIMEOUT_MS };
	struct dmring_position position;
	struct dmring *r, *other;

	EXPECT_EQ(-E2BIG, dmring_connect(&other, ring, &opts, 0));
	ASSERT_OK(dmring_attach(&r, ring, &opts));

	signal_daemon(SIGSTOP);
	EXPECT_TIMEOUT(dmring_attach(&other, ring, &opts));
	EXPECT_NE(NULL, strstr(dmring_why(), "does not answer"));
	EXPECT_TIMEOUT(dmring_fd(r));
	EXPECT_TIMEOUT(dmring_netlink_open_timeout(TIMEOUT_MS));
	EXPECT_TIMEOUT(dmring_subscribe(r, "t", 1, 0));
	EXPECT_TIMEOUT(dmring_position_get(r, 0, &position));

	/* The late reply is not taken for that of the next request. */
	signal_daemon(SIGCONT);
	EXPECT_EQ(-ENOENT, dmring_unsubscribe(r, "other", 5, 0));
	EXPECT_LE(0, dmring_fd(r));

	signal_daemon(SIGSTOP);
	ASSERT_OK(EXPECT_IN_TIME(dmring_detach(r)));
}

TEST_F(timeouts, a_call_ends_while_another_thread_reads)
{
	struct dmring *r = connection(SERVES("echo"));
	struct echo echo = start_echo(r);
	struct dmring_result *call;

	ASSERT_OK(dmring_call(self->r, "echo", "", 0, NULL, 0, WAIT_MS));
	signal_daemon(SIGSTOP);
	EXPECT_TIMEOUT(dmring_call(r, "s", "", 0, NULL, 0, TIMEOUT_MS));
	call = dmring_call_begin(r, "s", "", 0, 0, 0, TIMEOUT_MS);
	ASSERT_OK(EXPECT_IN_TIME(dmring_call_wait(call, WAIT_MS)));
	expect_result(call, -ETIMEDOUT, "");

	signal_daemon(SIGCONT);
	stop_echo(echo);
}

TEST_F(timeouts, a_lazy_connection_defers_its_changes)
{
	struct dmring *r = connection(.flags = DMRING_LAZY);
	__u32 deferred, later;

	ASSERT_OK(dmring_subscribe(r, "old", 3, 0));
	ASSERT_OK(dmring_subscribe(r, "again", 5, 0));
	signal_daemon(SIGSTOP);
	ASSERT_OK(EXPECT_IN_TIME(dmring_unsubscribe(r, "old", 3, 0)));
	EXPECT_EQ(-ENOENT, dmring_unsubscribe(r, "old", 3, 0));
	ASSERT_OK(dmring_unsubscribe(r, "again", 5, 0));
	ASSERT_OK(dmring_subscribe(r, "again", 5, 0));
	EXPECT_TIMEOUT(next_within(r, TIMEOUT_MS));
	ASSERT_OK(dmring_offer(r, "brief", NULL));
	ASSERT_OK(dmring_withdraw(r, "brief"));
	ASSERT_OK(dmring_offer(r, "deferred", &deferred));
	ASSERT_OK(dmring_status_set(r, 0, 0, "deferred"));

	signal_daemon(SIGCONT);
	EXPECT_EQ(-EOVERFLOW, next_within(r, WAIT_MS));
	publish(self->r, "old", "unwanted");
	publish(self->r, "again", "wanted");
	expect_next(r, DMRING_REC_DATA, "wanted");

	ASSERT_OK(dmring_offer(r, "later", &later));
	EXPECT_NE(deferred, later);
	EXPECT_EQ(-ESRCH, dmring_call(self->r, "brief", "", 0, NULL, 0, WAIT_MS));
	ASSERT_OK(dmring_call_start(self->r, "deferred", "job", 3, 1, 0, WAIT_MS));
	EXPECT_EQ(deferred, expect_next(r, DMRING_REC_REQUEST, "job")->service);
	EXPECT_EQ(0, dmring_reconnects(r));
}

TEST_F(timeouts, a_reply_behind_blocked_requests_waits_only_for_the_daemon)
{
	struct dmring *r = self->r, *client = attach(DMRING_CALLS);
	int fd = dmring_fd(r);
	__u64 cap;

	ASSERT_OK(dmring_offer(r, "work", NULL));
	ASSERT_OK(dmring_call_start(client, "work", "job", 3, 1, 0, -1));
	cap = expect_next(r, DMRING_REC_REQUEST, "job")->ref;
	block_input(r, "s");

	signal_daemon(SIGSTOP);
	EXPECT_TIMEOUT(dmring_reply_wait(r, cap, "done", 4, TIMEOUT_MS));
	EXPECT_EQ(0, poll_events(fd, POLLOUT, 0));

	signal_daemon(SIGCONT);
	EXPECT_EQ(POLLOUT, poll_events(fd, POLLOUT, WAIT_MS));
	ASSERT_OK(dmring_wait(r, DMRING_WAIT_WRITE, 0, WAIT_MS));
	ASSERT_OK(dmring_reply_wait(r, cap, "done", 4, WAIT_MS));
	expect_next(client, DMRING_REC_REPLY, "done");
}

TEST(closing_a_multiplexer_does_not_wait_for_its_drain)
{
	struct dmring_mux *mux;

	name_daemon();
	start_daemon();
	ASSERT_OK(dmring_mux_open(&mux, ring, NULL));

	signal_daemon(SIGSTOP);
	ASSERT_OK(dmring_mux_publish(mux, 1, NULL, 0, "1", 1, NULL, 0));
	dmring_mux_drain(mux, -1);
	EXPECT_EQ(-ETIMEDOUT, dmring_linger(dmring_mux_connection(mux), 0));
	EXPECT_EQ(0, dmring_mux_close(mux));
	signal_daemon(SIGKILL);
}
