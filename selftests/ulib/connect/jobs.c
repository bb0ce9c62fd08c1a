// SPDX-License-Identifier: GPL-2.0-only
/*
 * One-way requests on connections
 */
#include "helpers.h"

#define ONE_WAY	DMRING_REQUEST_ONE_WAY
#define JOBS	40

static struct dmring_result *begin_job(struct dmring *r, const char *text, unsigned int flags)
{
	return dmring_call_begin(r, "s", text, strlen(text), 0, ONE_WAY | flags, WAIT_MS);
}

static void send_jobs(struct dmring *r)
{
	char text[8];

	for (int i = 0; i < JOBS; i++) {
		snprintf(text, sizeof(text), "%d", i);
		expect_result(begin_job(r, text, 0), 0, "");
	}
}

/* Take @count jobs, and add them to the set *@done. */
static void work(struct dmring *r, int count, __u64 *done)
{
	const struct dmring_msg *m;

	while (count--) {
		__u64 job;

		ASSERT_OK(dmring_next(r, &m, WAIT_MS));
		ASSERT_EQ(0, m->ref);
		job = 1ULL << atoi(strndupa(m->data, m->len));
		ASSERT_FALSE(*done & job);
		*done |= job;
	}
}

TEST(a_one_way_call_ends_when_the_ring_has_it)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *r = connection(.scope = scope), *servers[2];

		expect_result(begin_job(r, "early", 0), -ESRCH, "nobody serves");
		for (int i = 0; i < 2; i++)
			servers[i] = connection(SERVES("s"), .scope = scope);

		expect_result(begin_job(r, "all", DMRING_REQUEST_EACH), 0, "");
		for (int i = 0; i < 2; i++)
			EXPECT_EQ(-1, expect_next(servers[i], DMRING_REC_REQUEST, "all")->left_ms);
	}
}

TEST(a_flush_reports_a_failed_job_once_and_waits_for_no_server)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *r = connection(.scope = scope);

		ASSERT_OK(dmring_call_start(r, "s", "lost", 4, 1, ONE_WAY, -1));
		EXPECT_EQ(-ECONNRESET, dmring_flush(r, WAIT_MS));
		EXPECT_CONTAINS(dmring_why(), "one-way requests may be lost");
		ASSERT_OK(dmring_flush(r, WAIT_MS));

		connection(SERVES("s"), .scope = scope);
		for (int i = 0; i < JOBS; i++)
			ASSERT_OK(dmring_call_start(r, "s", "job", 3, 1, ONE_WAY, -1));
		ASSERT_OK(dmring_flush(r, WAIT_MS));
	}
}

static void *flush_in_thread(void *r)
{
	return (void *)(long)dmring_flush(r, WAIT_MS);
}

TEST(the_flush_of_another_thread_hides_no_failed_job)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *r = connection(.scope = scope);
		pthread_t other;
		void *result;

		ASSERT_OK(dmring_call_start(r, "s", "lost", 4, 1, ONE_WAY, -1));
		ASSERT_EQ(0, pthread_create(&other, NULL, flush_in_thread, r));
		ASSERT_EQ(0, pthread_join(other, &result));
		EXPECT_EQ(-ECONNRESET, (long)result);

		EXPECT_EQ(-ECONNRESET, dmring_flush(r, WAIT_MS));
		ASSERT_OK(dmring_flush(r, WAIT_MS));
		EXPECT_EQ(1, dmring_one_way_losses(r));
	}
}

TEST(a_late_worker_gets_the_queue_of_a_sender_that_has_left)
{
	struct dmring *first, *sender;
	__u64 done = 0;

	add_ring();
	first = connection(SERVES("s"), .max_requests = 1);
	sender = connection();
	send_jobs(sender);
	dmring_detach(sender);

	work(connection(SERVES("s")), JOBS - 1, &done);
	work(first, 1, &done);
}

TEST(a_drain_leaves_unread_jobs_to_the_other_workers)
{
	struct dmring *old, *new;
	__u64 done = 0;

	add_ring();
	old = connection(SERVES("s"));
	send_jobs(connection());
	new = connection(SERVES("s"));

	/* A worker that is busy until the drain has begun */
	ASSERT_OK(dmring_pause_only(old, DMRING_PAUSE_REQUESTS));
	ASSERT_OK(dmring_drain(old, WAIT_MS));
	EXPECT_EQ(-ESHUTDOWN, next_within(old, WAIT_MS));
	dmring_detach(old);
	work(new, JOBS, &done);
}

TEST(the_last_worker_finishes_the_queue)
{
	struct dmring *r;
	__u64 done = 0;

	add_ring();
	r = connection(SERVES("s"), .max_requests = 1);
	send_jobs(connection());

	ASSERT_OK(dmring_drain(r, WAIT_MS));
	rig_sleep(1000);	/* longer than a queue of calls takes to arrive */
	work(r, JOBS, &done);
	EXPECT_EQ(-ESHUTDOWN, next_within(r, WAIT_MS));
}

TEST(a_large_request_reaches_each_server)
{
	static char text[DMRING_DIRECT_MAX + 2];
	struct dmring *servers[2], *r;

	add_ring();
	memset(text, 'x', sizeof(text) - 1);
	for (int i = 0; i < 2; i++)
		servers[i] = connection(SERVES("s"));

	r = connection();
	ASSERT_OK(dmring_call_start(r, "s", text, strlen(text), 1, ONE_WAY | DMRING_REQUEST_EACH,
				    -1));
	for (int i = 0; i < 2; i++)
		expect_next(servers[i], DMRING_REC_REQUEST, text);
}

/* Returns how many jobs the ring has taken before the last server withdrew. */
static int send_until_withdrawn(struct dmring *r)
{
	for (int count = 0; count < WAIT_MS / 50; count++) {
		ASSERT_OK(dmring_call_start(r, "s", "job", 3, 1, ONE_WAY, -1));
		if (dmring_flush(r, WAIT_MS))
			return count;
		usleep(50000);
	}
	return -1;
}

TEST(a_pause_in_the_drain_of_a_process_ring_loses_no_job)
{
	struct dmring *client, *server;
	int left;

	add_ring();
	client = connection(.scope = DMRING_PROCESS);
	server = connection(SERVES("s"), .scope = DMRING_PROCESS);
	for (int i = 0; i < 3; i++)
		expect_result(begin_job(client, "job", 0), 0, "");

	ASSERT_OK(dmring_drain(server, WAIT_MS));
	left = 2 + send_until_withdrawn(client);
	expect_next(server, DMRING_REC_REQUEST, "job");

	ASSERT_OK(dmring_pause(server, true));
	ASSERT_EQ(-ETIMEDOUT, next_within(server, 0));
	ASSERT_OK(dmring_pause(server, false));

	while (left--)
		expect_next(server, DMRING_REC_REQUEST, "job");
	EXPECT_EQ(-ESHUTDOWN, next_within(server, WAIT_MS));
}
