// SPDX-License-Identifier: GPL-2.0-only
/*
 * A connection through evictions and a recreated ring, and in an event loop
 */
#include <fcntl.h>

#include "helpers.h"

static int find_status(const struct dmring_member_status *s, void *text)
{
	return strcmp(s->text, text) ? 0 : 7;
}

/* The device is a file with a lease, so the library's open() blocks. */
TEST(a_slow_device_is_not_blamed_on_the_daemon)
{
	char path[] = "/tmp/dmring-device-XXXXXX";
	struct dmring_opts opts = { .size = sizeof(opts), .device = path };
	int fd = mkstemp(path);
	struct dmring *r;

	signal(SIGIO, SIG_IGN);
	ASSERT_EQ(0, fcntl(fd, F_SETLEASE, F_WRLCK));

	EXPECT_GT(0, dmring_connect(&r, "slow", &opts, 200));
	EXPECT_CONTAINS(dmring_why(), "has not finished in time");

	unlink(path);
	close(fd);
}

TEST(a_recreated_ring_gets_the_settings_and_one_gap)
{
	struct dmring *r, *other;
	const struct dmring_msg *m;
	struct dmring_result *call;
	__u32 number, later;

	add_ring();
	r = connection();
	other = connection(.flags = DMRING_SEND_ONLY);
	ASSERT_OK(dmring_offer(r, "withdrawn", NULL));
	ASSERT_OK(dmring_offer(r, "s", &number));
	ASSERT_OK(dmring_withdraw(r, "withdrawn"));
	ASSERT_OK(dmring_subscribe(r, "a/", 2, DMRING_PREFIX));
	ASSERT_OK(dmring_subscribe(r, "b", 1, 0));
	ASSERT_OK(dmring_unsubscribe(r, "b", 1, 0));
	ASSERT_OK(dmring_status_set(r, 1, 2, "ready"));

	for (int i = 1; i <= 2; i++) {
		recreate_ring();
		await_reconnects(r, i);
	}
	publish(other, "b", "unwanted");
	publish(other, "a/1", "wanted");
	call = begin(other, "s", "question");
	EXPECT_EQ(7, dmring_status_each(other, find_status, "ready"));

	ASSERT_EQ(-EOVERFLOW, next_within(r, WAIT_MS));
	EXPECT_CONTAINS(dmring_why(), "was detached");
	expect_next(r, DMRING_REC_DATA, "wanted");
	m = expect_next(r, DMRING_REC_REQUEST, "question");
	EXPECT_EQ(number, m->service);
	ASSERT_OK(dmring_reply(r, m->ref, "answer", 6));
	expect_result(call, 0, "answer");

	ASSERT_OK(dmring_offer(r, "later", &later));
	EXPECT_LT(number, later);
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));
}

TEST(it_waits_for_its_ring)
{
	struct dmring *r;

	add_ring();
	ASSERT_EQ(0, rig_ring_del(ring));
	EXPECT_EQ(-ENOENT, dmring_connect(&r, ring, NULL, 0));
	EXPECT_CONTAINS(dmring_why(), ring);
	EXPECT_EQ(NULL, r);

	r = connection(.flags = DMRING_LAZY);
	EXPECT_EQ(DMRING_STATE_CONNECTING, dmring_state(r));
	EXPECT_CONTAINS(dmring_why(), ring);
	EXPECT_EQ(-EAGAIN, dmring_send(r, "early", 5));
	EXPECT_EQ(-ETIMEDOUT, dmring_send_wait(r, "early", 5, 10));
	EXPECT_EQ(-ENOLINK, dmring_quorum_get(r, NULL));

	add_ring();
	ASSERT_OK(dmring_send_wait(r, "late", 4, WAIT_MS));
	expect_next(r, DMRING_REC_DATA, "late");
	EXPECT_EQ(DMRING_STATE_ATTACHED, dmring_state(r));
	EXPECT_EQ(0, dmring_reconnects(r));
}

TEST(an_error_that_waiting_cannot_cure_comes_at_once)
{
	struct dmring_opts opts = { .size = sizeof(opts), .in_size = 5000 };
	struct dmring *r;

	add_ring();
	EXPECT_EQ(-EINVAL, dmring_connect(&r, ring, &opts, -1));
	EXPECT_CONTAINS(dmring_why(), "powers of two");
}

TEST(a_pause_during_a_burst_costs_one_gap)
{
	static char bulk[16000];
	struct dmring *r, *sender;
	const struct dmring_msg *held;

	add_ring();
	r = connection();
	sender = attach(DMRING_SEND_ONLY);
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));
	publish(sender, "t", "before");
	held = expect_next(r, DMRING_REC_DATA, "before");

	for (int i = 0; i < 1500; i++)
		ASSERT_OK(dmring_publish_wait(sender, "t", 1, bulk, sizeof(bulk), WAIT_MS));
	ASSERT_OK(dmring_flush(sender, WAIT_MS));
	/* Until the connection has noticed its eviction, a read gets the backlog. */
	await_reconnects(r, 1);
	EXPECT_EQ(0, memcmp(held->data, "before", 6));

	ASSERT_EQ(-EOVERFLOW, next_within(r, WAIT_MS));
	EXPECT_EQ(1, dmring_reconnects(r));
	publish(sender, "t", "after");
	expect_next(r, DMRING_REC_DATA, "after");
}

TEST(an_eviction_by_the_administrator_is_final)
{
	struct dmring_result *call;
	struct dmring *r;

	add_ring();
	connection(SERVES("s"));
	r = connection();
	call = begin(r, "s", "unanswered");

	ASSERT_EQ(0, rig_evict(ring, dmring_id(r)));
	EXPECT_TRUE(poll_events(dmring_fd(r), 0, WAIT_MS) & POLLHUP);
	EXPECT_EQ(-ENOTCONN, next_within(r, WAIT_MS));
	EXPECT_CONTAINS(dmring_why(), "administrator");
	EXPECT_EQ(-ENOTCONN, dmring_send_wait(r, "x", 1, WAIT_MS));
	EXPECT_EQ(DMRING_STATE_DETACHED, dmring_state(r));
	EXPECT_EQ(DMRING_REASON_ADMIN, dmring_reason(r));
	expect_result(call, -ENOTCONN, "outcome is unknown");
}

static struct dmring_ev await_event(struct dmring *r, int fd)
{
	const struct dmring_msg *m;

	do {
		ASSERT_EQ(POLLIN, poll_events(fd, POLLIN, WAIT_MS));
	} while (dmring_next(r, &m, 0) == -ETIMEDOUT);

	ASSERT_NE(NULL, m);
	ASSERT_EQ(DMRING_REC_EVENT, m->type);
	return *(const struct dmring_ev *)m->data;
}

TEST(the_descriptor_outlives_the_ring)
{
	struct dmring *r;
	int fd;

	add_ring();
	r = connection(.flags = DMRING_EVENTS);
	fd = dmring_fd(r);
	EXPECT_EQ(POLLOUT, poll_events(fd, POLLIN | POLLOUT, 0));

	ASSERT_EQ(0, rig_ring_del(ring));
	EXPECT_EQ(DMRING_EV_DISCONNECTED, await_event(r, fd).what);
	EXPECT_EQ(-EAGAIN, dmring_send(r, "x", 1));
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));
	EXPECT_EQ(0, poll_events(fd, POLLIN | POLLOUT, 0));

	add_ring();
	EXPECT_EQ(POLLOUT, poll_events(fd, POLLOUT, WAIT_MS));
	EXPECT_EQ(DMRING_GAP_RECONNECTED, await_event(r, fd).reason);
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));

	ASSERT_OK(dmring_send(attach(0), "again", 5));
	ASSERT_EQ(POLLIN, poll_events(fd, POLLIN, WAIT_MS));
	expect_next(r, DMRING_REC_DATA, "again");
}

TEST(a_paused_connection_returns_only_replies)
{
	struct echo echo;
	struct dmring *r;

	add_ring();
	echo = start_echo(connection(SERVES("s")));
	r = connection();
	ASSERT_OK(dmring_pause(r, 1));
	ASSERT_OK(dmring_send(r, "message", 7));
	ASSERT_OK(dmring_call_queue(r, "s", "reply", 5, 42, 0, -1));

	ASSERT_EQ(POLLIN, poll_events(dmring_fd(r), POLLIN, WAIT_MS));
	EXPECT_EQ(42, expect_next(r, DMRING_REC_REPLY, "reply")->ref);
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));

	ASSERT_OK(dmring_pause(r, 0));
	ASSERT_EQ(POLLIN, poll_events(dmring_fd(r), POLLIN, WAIT_MS));
	expect_next(r, DMRING_REC_DATA, "message");
	stop_echo(echo);
}

TEST(the_functions_of_attached_handles_work)
{
	struct dmring_msg first, second;
	struct dmring *r;
	char text[8];
	void *buf;

	add_ring();
	r = connection();
	ASSERT_OK(dmring_reserve(r, 100, &buf));
	memcpy(buf, "one", 3);
	ASSERT_OK(dmring_commit(r, 3));
	ASSERT_OK(dmring_send(r, "two", 3));
	ASSERT_OK(dmring_send(r, "three", 5));
	ASSERT_OK(dmring_confirm(r, 1, dmring_accepted(r), WAIT_MS));
	EXPECT_EQ(3, dmring_stable(r));

	ASSERT_OK(dmring_peek(r, &first));
	ASSERT_OK(dmring_peek(r, &second));
	EXPECT_EQ(0, memcmp(first.data, "one", 3));
	EXPECT_EQ(0, memcmp(second.data, "two", 3));
	ASSERT_OK(dmring_release(r));

	EXPECT_EQ(-EMSGSIZE, dmring_recv(r, text, 4));
	EXPECT_EQ(5, dmring_recv(r, text, sizeof(text)));
	EXPECT_EQ(0, memcmp(text, "three", 5));
	EXPECT_EQ(-EAGAIN, dmring_recv(r, text, sizeof(text)));
	ASSERT_OK(dmring_detach(r));
}

TEST_HARNESS_MAIN
