// SPDX-License-Identifier: GPL-2.0-only
/*
 * Calls to a connection's own services
 */
#include "helpers.h"

#define QUIET_MS	100	/* in which no request may arrive */
#define RACES		1000
#define POLLS		200

static struct dmring_result *begin_job(struct dmring *r)
{
	return dmring_call_begin(r, "s", "job", 3, 0, DMRING_REQUEST_ONE_WAY, WAIT_MS);
}

static __u64 take(struct dmring *r, const char *text)
{
	return expect_next(r, DMRING_REC_REQUEST, text)->ref;
}

static void answer(struct dmring *r, __u64 cap, struct dmring_result *call)
{
	ASSERT_OK(dmring_reply(r, cap, "done", 4));
	expect_result(call, 0, "done");
}

static void await_withdrawal(struct dmring *client, const char *service)
{
	ssize_t ret;

	do {
		ret = dmring_call(client, service, "", 0, NULL, 0, 10);
	} while (ret == -ETIMEDOUT);
	ASSERT_EQ(-ESRCH, ret);
}

/* A server whose only place is taken by @call, which has the capability @cap */
struct replica {
	struct dmring *r;
	struct dmring_result *call;
	__u64 cap;
};

static struct replica full_replica(__u32 scope)
{
	struct replica full = { .r = connection(SERVES("s"), .scope = scope, .max_requests = 1) };

	full.call = begin(connection(.scope = scope), "s", "outer");
	full.cap = take(full.r, "outer");
	return full;
}

TEST(a_connection_serves_itself_if_nobody_else_does)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *r = connection(SERVES("s"), .scope = scope), *other;
		struct echo echo = start_echo(r);
		struct dmring_result *call;
		char reply[3];

		EXPECT_EQ(3, dmring_call(r, "s", "own", 3, reply, 3, WAIT_MS));
		EXPECT_EQ(0, memcmp(reply, "own", 3));

		other = connection(SERVES("s"), .scope = scope);
		for (int i = 0; i < 4; i++) {
			call = begin(r, "s", "question");
			ASSERT_OK(dmring_reply(other, expect_next(other, DMRING_REC_REQUEST,
								  "question")->ref, "other", 5));
			expect_result(call, 0, "other");
		}
		stop_echo(echo);
	}
}

TEST(a_connection_that_does_not_reconnect_serves_itself_too)
{
	struct dmring_result *call;
	struct dmring *r;

	add_ring();
	r = connection(.services = (const char *[]){ "s", NULL }, .flags = DMRING_NO_RECONNECT);
	call = begin(r, "s", "own");
	answer(r, take(r, "own"), call);
}

TEST(own_calls_nest_beyond_every_limit)
{
	static struct dmring_result *calls[DMRING_CALLS_MAX + 10];
	static __u64 caps[ARRAY_SIZE(calls)];

	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *r = connection(SERVES("s"), .scope = scope, .max_requests = 1);

		for (size_t i = 0; i < ARRAY_SIZE(calls); i++) {
			calls[i] = begin(r, "s", "nested");
			caps[i] = expect_next(r, DMRING_REC_REQUEST, "nested")->ref;
		}
		for (size_t i = ARRAY_SIZE(calls); i--;) {
			ASSERT_OK(dmring_reply_wait(r, caps[i], "done", 4, WAIT_MS));
			expect_result(calls[i], 0, "done");
		}

		expect_result(begin_job(r), 0, "");
		expect_next(r, DMRING_REC_REQUEST, "job");
	}
}

TEST(the_only_reader_does_not_wait_for_itself)
{
	struct dmring *r;
	struct echo echo;

	add_ring();
	r = connection(SERVES("s"));
	EXPECT_EQ(-ESRCH, dmring_call(r, "s", "", 0, NULL, 0, -1));
	EXPECT_CONTAINS(dmring_why(), "cannot read while it waits");

	/* A thread that does not read this connection changes nothing, also after a read. */
	echo = start_echo(connection());
	EXPECT_EQ(-ESRCH, dmring_call(r, "s", "", 0, NULL, 0, WAIT_MS));
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));
	EXPECT_EQ(-ESRCH, dmring_call(r, "s", "", 0, NULL, 0, WAIT_MS));
	EXPECT_CONTAINS(dmring_why(), "cannot read while it waits");

	/* The same in a handler. The failed calls have left no request behind. */
	expect_result(begin_job(r), 0, "");
	expect_next(r, DMRING_REC_REQUEST, "job");
	EXPECT_EQ(-ESRCH, dmring_call(r, "s", "", 0, NULL, 0, -1));
	stop_echo(echo);
}

static void *read_once(void *r)
{
	CHECK(next_within(r, 0) == -ETIMEDOUT);
	return NULL;
}

TEST(a_call_does_not_wait_for_a_reader_that_has_exited)
{
	struct echo unrelated;
	pthread_t reader;
	struct dmring *r;

	add_ring();
	unrelated = start_echo(connection());
	r = connection(SERVES("s"));
	ASSERT_EQ(0, pthread_create(&reader, NULL, read_once, r));
	ASSERT_EQ(0, pthread_join(reader, NULL));

	EXPECT_EQ(-ESRCH, dmring_call(r, "s", "", 0, NULL, 0, WAIT_MS));
	stop_echo(unrelated);
}

TEST(the_promise_of_the_only_thread_does_not_make_it_wait)
{
	struct dmring *r;

	add_ring();
	r = connection(SERVES("s"));
	ASSERT_OK(dmring_serve_self(r));
	EXPECT_EQ(-ESRCH, dmring_call(r, "s", "", 0, NULL, 0, WAIT_MS));
}

TEST(two_full_replicas_serve_their_own_calls)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct replica a = full_replica(scope), b = full_replica(scope);
		struct dmring_result *call;

		ASSERT_OK(dmring_serve_self(a.r));
		ASSERT_OK(dmring_serve_self(b.r));
		call = begin(a.r, "s", "of a");
		ASSERT_OK(dmring_call_start(b.r, "s", "of b", 4, 7, 0, WAIT_MS));

		answer(a.r, take(a.r, "of a"), call);
		ASSERT_OK(dmring_reply(b.r, take(b.r, "of b"), "done", 4));
		EXPECT_EQ(7, expect_next(b.r, DMRING_REC_REPLY, "done")->ref);

		/* A free replica comes first. It gets no copy of a recalled call. */
		answer(b.r, b.cap, b.call);
		call = begin(a.r, "s", "for b");
		EXPECT_EQ(-ETIMEDOUT, next_within(a.r, QUIET_MS));
		answer(b.r, take(b.r, "for b"), call);
	}
}

TEST(a_server_with_free_places_does_not_wait_for_its_full_caller)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct replica full = full_replica(scope);

		for (__u32 limit = 0; limit <= 8; limit += 8) {
			struct dmring_result *middle, *inner;
			struct dmring *r;
			__u64 cap;

			r = connection(SERVES("s"), .scope = scope, .max_requests = limit);
			ASSERT_OK(dmring_serve_self(r));
			middle = begin(full.r, "s", "middle");
			cap = take(r, "middle");

			inner = begin(r, "s", "inner");
			answer(r, take(r, "inner"), inner);
			answer(r, cap, middle);
			dmring_detach(r);
		}
	}
}

TEST(without_the_promise_a_full_pool_waits_for_its_replica)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct replica a = full_replica(scope), b = full_replica(scope);
		struct dmring_result *call = begin(a.r, "s", "for b");

		EXPECT_EQ(-ETIMEDOUT, next_within(a.r, QUIET_MS));
		answer(b.r, b.cap, b.call);
		answer(b.r, take(b.r, "for b"), call);
	}
}

static void *call_without_deadline(void *r)
{
	CHECK(dmring_call(r, "s", "inner", 5, NULL, 0, -1) >= 0);
	return NULL;
}

static void answer_inner(struct dmring *r, bool has_deadline)
{
	const struct dmring_msg *m = expect_next(r, DMRING_REC_REQUEST, "inner");

	EXPECT_EQ(has_deadline, m->left_ms >= 0);
	EXPECT_EQ(true, m->left_ms <= 10000);
	ASSERT_OK(dmring_reply(r, m->ref, "done", 4));
}

TEST(a_call_that_could_deadlock_replicas_gets_a_deadline)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *full = full_replica(scope).r;
		struct dmring *idle = connection(SERVES("s"), .scope = scope);
		struct dmring_result *call = dmring_call_begin(full, "s", "inner", 5, 0, 0, -1);
		pthread_t handler;

		answer_inner(idle, true);
		expect_result(call, 0, "done");

		ASSERT_EQ(0, pthread_create(&handler, NULL, call_without_deadline, full));
		answer_inner(idle, true);
		ASSERT_EQ(0, pthread_join(handler, NULL));

		/* With the promise, the connection can serve the call if the replica is busy. */
		ASSERT_OK(dmring_serve_self(full));
		call = dmring_call_begin(full, "s", "inner", 5, 0, 0, -1);
		answer_inner(idle, false);
		expect_result(call, 0, "done");
	}
}

TEST(parallel_own_calls_keep_the_limit)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *r = full_replica(scope).r;
		struct dmring_result *first = begin(r, "s", "1"), *second = begin(r, "s", "2");
		__u64 cap = take(r, "1");

		EXPECT_EQ(-ETIMEDOUT, next_within(r, QUIET_MS));
		answer(r, cap, first);
		answer(r, take(r, "2"), second);
	}
}

/* Only in scope process is the call back before its deadline on any machine. */
TEST(an_unread_own_call_expires_unexecuted)
{
	struct dmring_result *call;
	struct dmring *r;

	add_ring();
	r = connection(SERVES("s"), .scope = DMRING_PROCESS);
	call = dmring_call_begin(r, "s", "", 0, 0, 0, QUIET_MS);

	ASSERT_OK(dmring_call_wait(call, WAIT_MS));
	EXPECT_EQ(-ETIMEDOUT, call->error);
	EXPECT_EQ(DMRING_NOT_EXECUTED, dmring_outcome(call->error, call->flags));
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));
}

TEST(a_draining_handler_calls_its_withdrawn_service)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *client = connection(.scope = scope);
		struct replica a = full_replica(scope);
		struct dmring_result *call;

		ASSERT_OK(dmring_drain(a.r, WAIT_MS));
		await_withdrawal(client, "s");

		call = begin(a.r, "s", "inner");
		answer(a.r, take(a.r, "inner"), call);
		answer(a.r, a.cap, a.call);
		EXPECT_EQ(-ESHUTDOWN, next_within(a.r, WAIT_MS));
		expect_result(begin(a.r, "s", "late"), -ESRCH, "nobody serves");
	}
}

TEST(a_draining_server_takes_a_call_beside_its_own)
{
	struct dmring_result *own, *call;
	struct dmring *r, *client;
	__u64 cap;

	add_ring();
	r = connection(SERVES("s"), .max_requests = 1);
	client = connection();
	own = begin(r, "s", "own");
	cap = take(r, "own");
	call = begin(client, "s", "other");
	ASSERT_OK(dmring_wait(r, DMRING_WAIT_READ, 0, WAIT_MS));

	ASSERT_OK(dmring_drain(r, WAIT_MS));
	await_withdrawal(client, "s");
	answer(r, take(r, "other"), call);
	answer(r, cap, own);
}

/* Its successor might call back, and that call would wait behind the queue. */
TEST(the_last_server_keeps_its_own_calls_while_it_takes_the_queue)
{
	struct dmring *client, *successor;
	struct dmring_result *call;
	struct replica a;
	__u32 number;

	add_ring();
	a = full_replica(DMRING_KERNEL);
	client = connection();
	ASSERT_OK(dmring_serve_self(a.r));
	ASSERT_OK(dmring_offer(a.r, "inner", &number));
	for (int i = 0; i < 40; i++)
		expect_result(begin_job(client), 0, "");

	ASSERT_OK(dmring_drain(a.r, WAIT_MS));
	await_withdrawal(client, "inner");
	while (!dmring_wait(a.r, DMRING_WAIT_READ, 0, 0))
		rig_sleep(1);

	successor = connection(SERVES("inner"));
	call = begin(a.r, "inner", "own");
	ASSERT_EQ(-ETIMEDOUT, next_within(successor, QUIET_MS));
	answer(a.r, take(a.r, "own"), call);
}

TEST(with_the_promise_own_calls_outlast_the_drain)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring *r = connection(SERVES("s"), .scope = scope);
		struct dmring_result *call;

		ASSERT_OK(dmring_serve_self(r));
		ASSERT_OK(dmring_drain(r, WAIT_MS));
		ASSERT_EQ(-ESHUTDOWN, next_within(r, WAIT_MS));

		call = begin(r, "s", "late");
		answer(r, take(r, "late"), call);
		call = begin_job(r);
		EXPECT_EQ(0, take(r, "job"));
		EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));
		expect_result(call, 0, "");
	}
}

TEST(only_a_full_pause_holds_own_calls_and_a_cancelled_one_never_runs)
{
	struct dmring_result *cancelled, *call;
	struct dmring *r;

	add_ring();
	r = connection(SERVES("s"));
	ASSERT_OK(dmring_pause(r, true));
	cancelled = begin(r, "s", "cancelled");
	call = begin(r, "s", "own");
	EXPECT_EQ(-ETIMEDOUT, next_within(r, QUIET_MS));

	ASSERT_OK(dmring_pause_only(r, DMRING_PAUSE_MESSAGES | DMRING_PAUSE_REQUESTS));
	ASSERT_OK(dmring_wait(r, DMRING_WAIT_READ, 0, WAIT_MS));
	dmring_call_end(cancelled);
	answer(r, take(r, "own"), call);
}

/* The ring can return the call before it publishes the message. Polling finds that moment. */
TEST(an_own_call_never_overtakes_an_own_message)
{
	const struct dmring_msg *m;
	struct dmring *r;
	int ret;

	add_ring();
	r = connection(.services = (const char *[]){ "s", NULL }, .flags = DMRING_BATCH);
	for (int i = 0; i < RACES; i++) {
		struct dmring_result *call;

		ASSERT_OK(dmring_send_wait(r, "first", 5, WAIT_MS));
		call = dmring_call_begin(r, "s", "own", 3, 0, 0, WAIT_MS);
		ret = -ETIMEDOUT;
		for (int polls = POLLS; polls >= 0 && ret == -ETIMEDOUT; polls--)
			ret = dmring_next(r, &m, polls ? 0 : WAIT_MS);

		ASSERT_OK(ret);
		ASSERT_EQ(DMRING_REC_DATA, m->type);
		answer(r, take(r, "own"), call);
	}
}

TEST(an_own_call_has_its_sender_and_headers_and_follows_the_messages)
{
	const struct dmring_msg *m;
	struct dmring_result *call;
	struct dmring_ident sender;
	struct dmring *r;

	add_ring_with(&(struct rig_conf){ .flags = DMRING_RING_IDENTIFY });
	r = connection(.services = (const char *[]){ "s", NULL });
	ASSERT_OK(dmring_send_wait(r, "first", 5, WAIT_MS));
	call = dmring_call_begin_with(r, "s", "own", 3, 0, 0, WAIT_MS, "a: 1\n");

	sender = *expect_next(r, DMRING_REC_DATA, "first")->ident;
	m = expect_next(r, DMRING_REC_REQUEST, "own");
	ASSERT_TRUE(m->ident && !memcmp(m->ident, &sender, sizeof(sender)));
	EXPECT_STREQ("a: 1\n", dmring_headers(r, m));

	ASSERT_OK(dmring_reply_with(r, m->ref, "done", 4, WAIT_MS, "b: 2\n"));
	ASSERT_OK(dmring_call_wait(call, WAIT_MS));
	EXPECT_STREQ("b: 2\n", call->headers);
	expect_result(call, 0, "done");
}
