// SPDX-License-Identifier: GPL-2.0-only
/*
 * The graceful shutdown of a connection
 */
#include "helpers.h"

static struct dmring *draining;

static void on_signal(int sig)
{
	dmring_drain(draining, WAIT_MS);
}

TEST(it_finishes_what_has_arrived)
{
	add_ring();
	signal(SIGUSR1, on_signal);

	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *client = connection(.scope = scope);
		struct dmring_result *call;
		__u64 cap;

		draining = connection(.services = (const char *[]){ "s", NULL }, .scope = scope);
		ASSERT_OK(dmring_subscribe(draining, "t", 1, 0));
		call = begin(client, "s", "request");
		publish(client, "t", "first");
		publish(client, "t", "second");

		raise(SIGUSR1);
		cap = expect_next(draining, DMRING_REC_REQUEST, "request")->ref;
		expect_next(draining, DMRING_REC_DATA, "first");
		ASSERT_OK(dmring_reply(draining, cap, "reply", 5));
		expect_next(draining, DMRING_REC_DATA, "second");
		ASSERT_OK(dmring_publish(draining, "u", 1, "", 0));

		EXPECT_EQ(-ESHUTDOWN, next_within(draining, -1));
		EXPECT_EQ(-ESHUTDOWN, next_within(draining, 0));
		EXPECT_EQ(1, dmring_stable(draining));
		expect_result(call, 0, "reply");
		expect_result(begin(client, "s", ""), -ESRCH, "nobody serves");
	}
}

TEST(the_last_server_finishes_the_queue_within_its_limit)
{
	struct dmring_result *calls[20];
	struct dmring *r, *client;

	add_ring();
	r = connection(SERVES("s"), .max_requests = 1);
	client = connection();
	for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
		calls[i] = begin(client, "s", "job");
	publish(client, "t", "the ring has the requests");

	ASSERT_OK(dmring_drain(r, WAIT_MS));
	for (size_t i = 0; i < ARRAY_SIZE(calls); i++) {
		__u64 cap = expect_next(r, DMRING_REC_REQUEST, "job")->ref;

		EXPECT_EQ(-ETIMEDOUT, next_within(r, 50));
		ASSERT_OK(dmring_reply(r, cap, "done", 4));
		expect_result(calls[i], 0, "done");
	}
	EXPECT_EQ(-ESHUTDOWN, next_within(r, WAIT_MS));
}

TEST(an_unanswered_request_makes_it_time_out)
{
	struct dmring *r;

	add_ring();
	r = connection(SERVES("s"));
	ASSERT_OK(dmring_call_queue(connection(), "s", "request", 7, 1, 0, -1));
	expect_next(r, DMRING_REC_REQUEST, "request");

	ASSERT_OK(dmring_drain(r, 200));
	EXPECT_EQ(-ETIME, next_within(r, -1));
	EXPECT_CONTAINS(dmring_why(), "timed out");
	EXPECT_EQ(-EOPNOTSUPP, dmring_drain(attach(0), 200));
}

TEST(it_ends_without_a_ring)
{
	struct dmring *r;

	add_ring();
	r = connection(SERVES("s"));
	ASSERT_EQ(0, rig_ring_del(ring));

	ASSERT_OK(dmring_drain(r, -1));
	EXPECT_EQ(-ESHUTDOWN, next_within(r, WAIT_MS));
	ASSERT_OK(dmring_detach(r));
}

TEST(its_deadline_ends_sends_and_calls)
{
	struct dmring *r;

	add_ring();
	r = connection();
	ASSERT_EQ(0, rig_ring_del(ring));
	EXPECT_EQ(-ETIMEDOUT, dmring_call(r, "s", "", 0, NULL, 0, 10));
	EXPECT_CONTAINS(dmring_why(), "was not sent");

	ASSERT_OK(dmring_drain(r, 100));
	EXPECT_EQ(-ETIME, dmring_send_wait(r, "", 0, -1));
	EXPECT_EQ(-ETIME, dmring_call(r, "s", "", 0, NULL, 0, -1));
	expect_result(begin(r, "s", ""), -ETIME, "drain");
}

static void handle(struct dmring *r, const struct dmring_msg *m, void *has_ended)
{
	if (m)
		CHECK(!dmring_reply(r, m->ref, m->data, m->len));
	else
		*(bool *)has_ended = true;
}

TEST(detaching_waits_for_the_dispatch_thread)
{
	struct dmring_result *call;
	struct dmring *r, *client;
	bool has_ended = false;

	add_ring();
	r = connection(SERVES("s"));
	client = connection();
	call = begin(client, "s", "last");
	publish(client, "t", "the request has arrived");

	ASSERT_OK(dmring_drain(r, WAIT_MS));
	ASSERT_OK(dmring_dispatch_start(r, handle, &has_ended));
	ASSERT_OK(dmring_detach(r));
	EXPECT_TRUE(has_ended);
	expect_result(call, 0, "last");
}

TEST(unread_messages_do_not_block_the_confirmation_at_closing)
{
	static char bulk[4000];
	struct dmring *r;
	int ret;

	add_ring_with(&(struct rig_conf){ .log = 1 << 20, .slow = DMRING_SLOW_BLOCK });
	r = connection(.backlog = 4096);
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));

	do {
		ret = dmring_send_wait(r, bulk, sizeof(bulk), 100);
	} while (!ret && dmring_accepted(r) < 10000);
	ASSERT_EQ(-ETIMEDOUT, ret);

	ASSERT_OK(dmring_linger(r, WAIT_MS));
	EXPECT_EQ(dmring_accepted(r), dmring_stable(r));
	ASSERT_OK(dmring_detach(r));
}
