// SPDX-License-Identifier: GPL-2.0-only
/*
 * How many calls a sequential server takes in advance. One thread is its client, too.
 * The tests use a daemon, because no server is fast in an emulated guest.
 */
#include "helpers.h"

#define CALLS		48
#define ROUNDS		2000	/* a busy machine makes a fast server slow for a while */
#define SLOW_US		5000
#define STALL_US	2000000

static struct dmring *client, *server;

static void start(size_t max_requests)
{
	name_daemon();
	start_daemon();
	server = connection(SERVES("s"), .max_requests = max_requests);
	client = connection();
}

/* The flush returns when the ring has taken the requests before the message. */
static void send_calls(void)
{
	for (int i = 1; i <= CALLS; i++)
		ASSERT_OK(dmring_call_queue(client, "s", "", 0, i, 0, -1));
	publish(client, "nobody", "");
}

static void take_replies(void)
{
	for (int i = 0; i < CALLS; i++)
		ASSERT_OK(expect_next(client, DMRING_REC_REPLY, "")->error);
}

/* The first @slow calls take @work_us each. */
static void serve_queue(int slow, int work_us)
{
	send_calls();
	for (int i = 0; i < CALLS; i++) {
		__u64 cap = expect_next(server, DMRING_REC_REQUEST, "")->ref;

		if (i < slow)
			usleep(work_us);
		ASSERT_OK(dmring_reply(server, cap, "", 0));
		publish(server, "nobody", "");
	}
	take_replies();
}

static int answer_all(struct dmring *r)
{
	const struct dmring_msg *m;
	int count;

	for (count = 0; !dmring_next(r, &m, 0); count++) {
		ASSERT_OK(dmring_reply(r, m->ref, "", 0));
		publish(r, "nobody", "");
	}
	return count;
}

/* Returns how many calls of a new queue a worker that starts later cannot get. */
static int count_taken(void)
{
	struct dmring *late;
	int shared, taken;

	send_calls();
	late = connection(SERVES("s"));
	publish(late, "nobody", "");
	shared = answer_all(late);
	ASSERT_OK(dmring_detach(late));

	taken = answer_all(server);
	ASSERT_EQ(CALLS, shared + taken);
	take_replies();
	return taken;
}

static void speed_up(void)
{
	int rounds = 0;

	do {
		ASSERT_GT(ROUNDS, rounds++);
		serve_queue(0, 0);
	} while (count_taken() <= 2);
}

/* The check in speed_up() takes so long that the prefetch may have ended. */
static void start_prefetching(void)
{
	start(0);
	speed_up();
	for (int i = 0; i < 10; i++)
		serve_queue(0, 0);
}

TEST(a_server_takes_calls_in_advance_only_while_it_is_fast)
{
	start(0);
	ASSERT_EQ(2, count_taken());

	speed_up();
	serve_queue(CALLS, SLOW_US);
	EXPECT_EQ(2, count_taken());
}

TEST(an_idle_server_stops_taking_calls_in_advance)
{
	int seconds = 0;

	start(0);
	speed_up();

	do {
		ASSERT_GT(8, seconds);
		ASSERT_EQ(-ETIMEDOUT, next_within(server, 1000 * ++seconds));
	} while (count_taken() > 2);
}

TEST(a_slow_call_among_fast_ones_causes_a_back_off)
{
	start(0);
	speed_up();
	serve_queue(1, STALL_US);

	for (int i = 0; i < 10; i++)
		serve_queue(0, 0);
	EXPECT_EQ(2, count_taken());
}

TEST(a_free_worker_gets_the_calls_behind_a_slow_one)
{
	struct dmring *worker;
	__u64 cap;

	start_prefetching();
	send_calls();
	cap = expect_next(server, DMRING_REC_REQUEST, "")->ref;

	worker = connection(SERVES("s"));
	for (int i = 2; i < CALLS; i++)
		ASSERT_OK(dmring_reply(worker, expect_next(worker, DMRING_REC_REQUEST, "")->ref,
				       "", 0));

	ASSERT_OK(dmring_reply(server, cap, "", 0));
	EXPECT_EQ(1, answer_all(server));
	take_replies();
	EXPECT_EQ(0, answer_all(worker));
}

/* The client does not flush, because its input may wait for the server. */
static void stall_and_expect_order(typeof(dmring_call_start) *call, int count, __u32 last_flags)
{
	start_prefetching();
	for (int i = 1; i <= count; i++) {
		char text[] = { '0' + i, 0 };

		ASSERT_OK(call(client, "s", text, 1, i, i == count ? last_flags : 0, -1));
	}

	for (int i = 1; i <= count; i++) {
		char text[] = { '0' + i, 0 };
		__u64 cap = expect_next(server, DMRING_REC_REQUEST, text)->ref;

		if (i == 1)
			usleep(STALL_US / 10);
		if (cap)
			ASSERT_OK(dmring_reply(server, cap, "", 0));
	}
}

TEST(returned_calls_keep_their_order)
{
	stall_and_expect_order(dmring_call_queue, CALLS, 0);
	take_replies();
}

/* So few calls are all prefetched, and the one-way request arrives behind them. */
TEST(nothing_overtakes_the_ordered_calls_behind_a_slow_one)
{
	stall_and_expect_order(dmring_call_start, 4, DMRING_REQUEST_ONE_WAY);
}

TEST(a_fast_server_keeps_its_max_requests)
{
	start(3);

	for (int i = 0; i < 10; i++)
		serve_queue(0, 0);
	EXPECT_EQ(3, count_taken());
}
