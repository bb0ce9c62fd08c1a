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

/*
 * The end of a job
 */

/* The ring has ended the jobs of a member when it has left. */
static void await_flush(struct dmring *r, int result)
{
	ASSERT_TRUE(rig_within(WAIT_MS, dmring_flush(r, WAIT_MS) == result));
}

static __u64 keep_next(struct dmring *r, const char *text)
{
	__u64 cap;

	expect_next(r, DMRING_REC_REQUEST, text);
	cap = dmring_keep_job(r);
	ASSERT_NE(0, cap);
	return cap;
}

TEST(a_worker_that_leaves_with_an_unfinished_job_fails_the_flush)
{
	struct dmring *r, *worker;

	add_ring();
	r = connection();
	worker = connection(SERVES("s"));
	expect_result(begin_job(r, "finished", 0), 0, "");
	expect_next(worker, DMRING_REC_REQUEST, "finished");
	dmring_detach(worker);

	worker = connection(SERVES("s"));
	expect_result(begin_job(r, "unfinished", 0), 0, "");
	keep_next(worker, "unfinished");
	ASSERT_OK(dmring_flush(r, WAIT_MS));

	dmring_detach(worker);
	await_flush(r, -ECONNRESET);
	EXPECT_EQ(1, dmring_one_way_losses(r));
}

TEST(an_idempotent_job_is_offered_again_three_times)
{
	struct dmring *r, *worker;

	add_ring();
	r = connection();
	worker = connection(SERVES("s"));
	expect_result(begin_job(r, "poison", DMRING_REQUEST_IDEMPOTENT), 0, "");

	for (int i = 0; i < 3; i++) {
		keep_next(worker, "poison");
		dmring_detach(worker);
		worker = connection(SERVES("s"));
	}
	keep_next(worker, "poison");
	ASSERT_OK(dmring_flush(r, WAIT_MS));

	dmring_detach(worker);
	await_flush(r, -ECONNRESET);
}

TEST(a_worker_without_a_limit_takes_16_jobs_and_still_answers_calls)
{
	const struct dmring_msg *m;
	struct dmring_result *call;
	struct dmring *r, *worker;
	__u64 done = 0;

	add_ring();
	r = connection();
	worker = connection(SERVES("s"));
	send_jobs(r);

	for (int i = 0; i < 16; i++) {
		work(worker, 1, &done);
		ASSERT_NE(0, dmring_keep_job(worker));
	}

	call = begin(r, "s", "call");
	m = expect_next(worker, DMRING_REC_REQUEST, "call");
	ASSERT_OK(dmring_reply(worker, m->ref, "", 0));
	expect_result(call, 0, "");
	work(connection(SERVES("s")), JOBS - 16, &done);
}

TEST(a_limit_applies_to_each_service)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *worker = connection(SERVES("s"), .max_requests = 1, .scope = scope);
		struct dmring *r = connection(.scope = scope);
		struct dmring_result *calls[3];
		__u64 slow, fast;

		ASSERT_OK(dmring_offer(worker, "stock", NULL));
		calls[0] = begin(r, "s", "slow");
		calls[1] = begin(r, "s", "waits");
		slow = expect_next(worker, DMRING_REC_REQUEST, "slow")->ref;
		calls[2] = begin(r, "stock", "fast");
		fast = expect_next(worker, DMRING_REC_REQUEST, "fast")->ref;

		ASSERT_OK(dmring_reply(worker, fast, "", 0));
		ASSERT_OK(dmring_reply(worker, slow, "", 0));
		for (int i = 0; i < 3; i++)
			dmring_call_end(calls[i]);
	}
}

TEST(a_member_that_attaches_returns_the_jobs_that_it_has_not_read)
{
	struct dmring *worker;
	__u64 done = 0;

	add_ring();
	worker = attach(DMRING_CALLS | DMRING_SEND_ONLY);
	ASSERT_OK(dmring_offer(worker, "s", NULL));
	send_jobs(connection());

	work(worker, 1, &done);
	dmring_detach(worker);
	work(connection(SERVES("s")), JOBS - 1, &done);
}

static int outcome_of_unread_call(struct dmring *r)
{
	struct dmring_result *call = dmring_call_begin(r, "s", "late", 4, 0, 0, 20);
	int outcome;

	ASSERT_OK(dmring_call_wait(call, WAIT_MS));
	EXPECT_EQ(-ETIMEDOUT, call->error);

	outcome = dmring_outcome(call->error, call->flags);
	dmring_call_end(call);
	return outcome;
}

/* If the ring's timer is very late, the library's own one says that the outcome is unknown. */
TEST(a_call_that_its_server_has_not_read_is_not_executed)
{
	struct dmring *worker, *r;

	add_ring();
	worker = connection(SERVES("s"), .max_requests = DMRING_CALLS_MAX);
	r = connection();

	ASSERT_TRUE(rig_within(WAIT_MS, outcome_of_unread_call(r) == DMRING_NOT_EXECUTED));
	EXPECT_EQ(-ETIMEDOUT, next_within(worker, 0));
}

/*
 * Limits at acceptance
 */

static char large[DMRING_MSG_MAX / 4];

/* Send jobs until the queue is full, and leave. Returns how many the ring has taken. */
static int fill_and_leave(void)
{
	struct dmring *r = connection();
	int count = -1, error = 0;

	for (; !error; count++) {
		struct dmring_result *call = dmring_call_begin(r, "s", large, sizeof(large), 0,
							       ONE_WAY, 200);

		ASSERT_OK(dmring_call_wait(call, WAIT_MS));
		error = call->error;
		dmring_call_end(call);
	}

	EXPECT_EQ(-ETIMEDOUT, error);
	dmring_detach(r);
	return count;
}

TEST(the_jobs_of_senders_that_have_left_count_against_the_limit)
{
	const int limit = (64 << 20) / sizeof(large);
	struct dmring *worker;
	const struct dmring_msg *m;
	int accepted = 0;

	add_ring();
	worker = connection(SERVES("s"), .max_requests = 1);
	for (int senders = 0; accepted < limit - 1 && senders < 100; senders++)
		accepted += fill_and_leave();

	EXPECT_LE(accepted + fill_and_leave(), limit);
	while (accepted--) {
		ASSERT_OK(dmring_next(worker, &m, WAIT_MS));
		ASSERT_EQ(sizeof(large), m->len);
	}
}

TEST(pipelined_jobs_wait_at_the_limit_and_the_flush_reports_a_refusal)
{
	struct dmring *r, *worker;
	const struct dmring_msg *m;
	int sent = 0, ret = 0;

	add_ring();
	r = connection();
	ASSERT_OK(dmring_call_queue(r, "s", "lost", 4, 0, ONE_WAY, -1));
	EXPECT_EQ(-ECONNRESET, dmring_flush(r, WAIT_MS));

	worker = connection(SERVES("s"));
	while (!ret && sent < 100000) {
		ret = dmring_call_queue(r, "s", large, 4096, 0, ONE_WAY, -1);
		sent += !ret;
		if (ret == -EAGAIN && sent < (8 << 20) / 8192)
			ret = dmring_wait(r, DMRING_WAIT_WRITE, 4096, WAIT_MS);
	}
	ASSERT_EQ(-EAGAIN, ret);

	while (sent--)
		ASSERT_OK(dmring_next(worker, &m, WAIT_MS));
	ASSERT_OK(dmring_flush(r, WAIT_MS));
}
