// SPDX-License-Identifier: GPL-2.0-only
/*
 * Requests on connections: sizes, signals, cancellation, deadlines, order and limits
 */
#include "helpers.h"

static char request[DMRING_MSG_MAX + 1], response[DMRING_MSG_MAX];

static void expect_echo(struct dmring *r, size_t len)
{
	for (size_t i = 0; i < len; i++)
		request[i] = (i + len) % 251;

	ASSERT_EQ((ssize_t)len, dmring_call(r, "s", request, len, response, len, WAIT_MS))
		TH_LOG("%s", dmring_why());
	ASSERT_EQ(0, memcmp(request, response, len));
}

TEST(default_attached_handles_hold_the_documented_size)
{
	struct dmring *server;
	struct echo echo;

	add_ring();
	server = attach(DMRING_CALLS);
	ASSERT_OK(dmring_offer(server, "s", NULL));
	echo = start_echo(server);

	expect_echo(attach(DMRING_CALLS), DMRING_DIRECT_MAX);
	stop_echo(echo);
}

TEST(requests_and_replies_have_up_to_a_mebibyte)
{
	const size_t sizes[] = { 0, 10, DMRING_DIRECT_MAX, DMRING_DIRECT_MAX + 1, DMRING_MSG_MAX };

	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct echo echo = start_echo(connection(SERVES("s"), .scope = scope));
		struct dmring *r = connection(.scope = scope);

		for (size_t i = 0; i < ARRAY_SIZE(sizes); i++)
			expect_echo(r, sizes[i]);
		EXPECT_EQ(-EMSGSIZE, dmring_call(r, "s", request, sizeof(request), NULL, 0, -1));
		stop_echo(echo);
	}
}

/* The calls move the requests out of the ring, past the messages that precede them. */
TEST(calls_from_a_handler_keep_the_order_of_the_stream)
{
	struct dmring *r, *client;
	const struct dmring_msg *held;
	struct echo echo;

	add_ring();
	echo = start_echo(connection(SERVES("s")));
	r = connection(.services = (const char *[]){ "front", NULL }, .max_requests = 3);
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));

	client = attach(DMRING_CALLS | DMRING_SEND_ONLY);
	ASSERT_OK(dmring_call_start(client, "front", "1", 1, 1, 0, -1));
	ASSERT_OK(dmring_send(client, "2", 1));
	ASSERT_OK(dmring_call_start(client, "front", "3", 1, 3, 0, -1));
	publish(client, "t", "4");
	ASSERT_OK(dmring_call_start(client, "front", "5", 1, 5, 0, -1));
	publish(client, "t", "6");

	held = expect_next(r, DMRING_REC_REQUEST, "1");
	for (int i = 0; i < 10; i++)
		expect_echo(r, 40000);
	EXPECT_EQ('1', *(const char *)held->data);

	for (char text[] = "2"; *text <= '6'; ++*text)
		expect_next(r, *text % 2 ? DMRING_REC_REQUEST : DMRING_REC_DATA, text);
	stop_echo(echo);
}

static void *call_once(void *r)
{
	char reply[8];

	CHECK(dmring_call(r, "s", "ping", 4, reply, sizeof(reply), WAIT_MS) == 4);
	CHECK(!memcmp(reply, "pong", 4));
	return NULL;
}

TEST(a_signal_does_not_lose_a_call)
{
	const struct dmring_msg *m;
	struct dmring *server;
	pthread_t caller;

	add_ring();
	rig_interrupt_on(SIGUSR1);
	server = connection(SERVES("s"));
	ASSERT_EQ(0, pthread_create(&caller, NULL, call_once, connection()));

	m = expect_next(server, DMRING_REC_REQUEST, "ping");
	for (int i = 0; i < 50; i++) {
		pthread_kill(caller, SIGUSR1);
		rig_sleep(1);
	}
	ASSERT_OK(dmring_reply(server, m->ref, "pong", 4));
	ASSERT_EQ(0, pthread_join(caller, NULL));
	EXPECT_EQ(-ETIMEDOUT, next_within(server, 0));
}

TEST(each_result_has_its_own_error_text)
{
	struct dmring_result *unserved, *refused, *invalid;
	const struct dmring_msg *m;
	struct dmring *r, *server;

	add_ring();
	server = connection(SERVES("s"));
	r = connection();
	unserved = begin(r, "nobody", "");
	refused = begin(r, "s", "question");
	invalid = begin(r, "", "");
	m = expect_next(server, DMRING_REC_REQUEST, "question");
	ASSERT_OK(dmring_refuse_why(server, m->ref, EDOM, "not today"));

	expect_result(refused, -EDOM, "not today");
	expect_result(invalid, -EINVAL, "name is empty");
	expect_result(unserved, -ESRCH, "nobody serves");
	expect_result(begin(attach(DMRING_CALLS), "s", ""), -EOPNOTSUPP, "dmring_connect()");
}

TEST(a_call_is_announced_unless_it_was_ended)
{
	struct dmring_result *ended, *kept;
	struct dmring *r;

	add_ring();
	r = connection();
	ended = dmring_call_begin(r, "nobody", "", 0, 1, 0, -1);
	kept = dmring_call_begin(r, "nobody", "", 0, 2, 0, -1);
	expect_result(ended, -ESRCH, "nobody serves");

	EXPECT_EQ(2, expect_next(r, DMRING_REC_REPLY, "")->ref);
	expect_result(kept, -ESRCH, "nobody serves");
}

TEST(cancelled_calls_never_start)
{
	struct dmring_result *calls[400];
	const struct dmring_msg *m;
	struct dmring *r, *server;

	add_ring();
	server = connection(SERVES("s"), .max_requests = 1);
	r = connection();
	for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
		calls[i] = begin(r, "s", "cancelled");
	m = expect_next(server, DMRING_REC_REQUEST, "cancelled");

	for (size_t i = 0; i < ARRAY_SIZE(calls); i++) {
		dmring_call_cancel(calls[i]);
		expect_result(calls[i], -ECANCELED, "cancelled");
	}
	publish(r, "t", "the ring has seen the cancellations");

	ASSERT_OK(dmring_reply(server, m->ref, "", 0));
	ASSERT_OK(dmring_call_queue(r, "s", "wanted", 6, 1, 0, -1));
	expect_next(server, DMRING_REC_REQUEST, "wanted");
}

TEST(expired_requests_are_skipped)
{
	struct dmring *r, *server;

	add_ring();
	server = connection(SERVES("s"), .max_requests = 100);
	r = connection();
	for (int i = 0; i < 5; i++)
		EXPECT_EQ(-ETIMEDOUT, dmring_call(r, "s", "old", 3, NULL, 0, 50));

	ASSERT_OK(dmring_call_queue(r, "s", "new", 3, 1, 0, -1));
	expect_next(server, DMRING_REC_REQUEST, "new");
}

TEST(a_new_worker_gets_the_queue)
{
	struct dmring_result *calls[100];
	struct dmring *r, *busy;
	struct echo echo;

	add_ring();
	busy = connection(SERVES("s"));
	r = connection();
	for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
		calls[i] = begin(r, "s", "job");
	expect_next(busy, DMRING_REC_REQUEST, "job");

	echo = start_echo(connection(SERVES("s")));
	for (size_t i = 2; i < ARRAY_SIZE(calls); i++)
		expect_result(calls[i], 0, "job");

	ASSERT_OK(dmring_detach(busy));
	expect_result(calls[0], -EOWNERDEAD, "outcome is unknown");
	expect_result(calls[1], 0, "job");
	stop_echo(echo);
}

TEST(the_default_limit_grows_for_a_concurrent_server)
{
	struct dmring *r, *server;

	add_ring();
	server = connection(SERVES("s"));
	r = connection();
	for (int i = 0; i < 300; i++)
		ASSERT_OK(dmring_call_queue(r, "s", "job", 3, i, 0, -1));

	for (int i = 0; i < 300; i++)
		expect_next(server, DMRING_REC_REQUEST, "job");
}

TEST(a_server_may_reply_to_a_one_way_request)
{
	struct dmring *server, *client;
	__u64 cap;

	add_ring();
	server = connection(SERVES("s"));
	client = connection(.flags = DMRING_SEND_ONLY);
	ASSERT_OK(dmring_call_start(client, "s", "job", 3, 1, DMRING_REQUEST_ONE_WAY, -1));
	cap = expect_next(server, DMRING_REC_REQUEST, "job")->ref;
	ASSERT_OK(dmring_reply_part(server, cap, "part", 4));
	ASSERT_OK(dmring_reply_wait(server, cap, "done", 4, WAIT_MS));
	ASSERT_OK(dmring_refuse_why(server, cap, EIO, "failed"));

	ASSERT_OK(dmring_call_start(client, "s", "call", 4, 2, 0, -1));
	cap = expect_next(server, DMRING_REC_REQUEST, "call")->ref;
	ASSERT_OK(dmring_reply(server, cap, "first", 5));
	EXPECT_EQ(2, expect_next(client, DMRING_REC_REPLY, "first")->ref);
}

TEST(only_idempotent_calls_are_repeated_after_a_reconnect)
{
	struct dmring_result *once, *again;
	struct dmring *r, *server;
	const struct dmring_msg *m;

	add_ring();
	server = connection(SERVES("s"));
	r = connection();
	once = begin(r, "s", "once");
	again = dmring_call_begin(r, "s", "again", 5, 0, DMRING_REQUEST_IDEMPOTENT, -1);
	expect_next(server, DMRING_REC_REQUEST, "once");
	m = expect_next(server, DMRING_REC_REQUEST, "again");

	recreate_ring();
	ASSERT_OK(dmring_reply(server, m->ref, "late", 4));
	await_reconnects(server, 1);
	expect_result(once, -ECONNRESET, "outcome is unknown");

	m = expect_next(server, DMRING_REC_REQUEST, "again");
	ASSERT_OK(dmring_reply(server, m->ref, "done", 4));
	expect_result(again, 0, "done");
}

/* A new server joins, and @server leaves while it works on the request "job". */
static struct dmring *replace_busy(struct dmring *server)
{
	struct dmring *next;

	expect_next(server, DMRING_REC_REQUEST, "job");
	next = connection(SERVES("s"));
	dmring_detach(server);
	return next;
}

static struct dmring_result *begin_idempotent(struct dmring *r)
{
	return dmring_call_begin(r, "s", "job", 3, 0, DMRING_REQUEST_IDEMPOTENT, -1);
}

TEST(an_idempotent_call_outlives_one_server)
{
	struct dmring_result *call;
	struct dmring *r, *server;
	const struct dmring_msg *m;

	add_ring();
	server = connection(SERVES("s"));
	r = connection();
	ASSERT_LE(0, dmring_fd(r));	/* its own thread now takes the replies */

	call = begin_idempotent(r);
	server = replace_busy(server);
	m = expect_next(server, DMRING_REC_REQUEST, "job");
	ASSERT_OK(dmring_reply(server, m->ref, "done", 4));
	expect_result(call, 0, "done");

	call = begin_idempotent(r);
	server = replace_busy(replace_busy(server));
	expect_result(call, -EOWNERDEAD, "outcome is unknown");

	call = begin_idempotent(r);
	expect_next(server, DMRING_REC_REQUEST, "job");
	dmring_detach(server);
	expect_result(call, -EOWNERDEAD, "outcome is unknown");
}

/* If each call searched the paused messages, this would time out. */
TEST(calls_on_a_process_ring_skip_many_paused_messages)
{
	struct dmring *r;
	struct echo echo;

	strcpy(ring, "private");
	r = connection(.scope = DMRING_PROCESS, .out_size = 1 << 30, .queue_len = 1 << 20);
	echo = start_echo(connection(.scope = DMRING_PROCESS, SERVES("echo")));
	for (int i = 0; i < 500000; i++)
		ASSERT_OK(dmring_send(r, &i, sizeof(i)));

	for (int i = 0; i < 20000; i++) {
		const struct dmring_msg *m;

		ASSERT_OK(dmring_pause_only(r, DMRING_PAUSE_MESSAGES));
		ASSERT_OK(dmring_call_start(r, "echo", "x", 1, 1, 0, -1));
		expect_next(r, DMRING_REC_REPLY, "x");

		ASSERT_OK(dmring_pause_only(r, 0));
		ASSERT_OK(dmring_next(r, &m, 0));
		ASSERT_EQ(i, *(const int *)m->data);
	}
	stop_echo(echo);
}
