// SPDX-License-Identifier: GPL-2.0-only
/*
 * Requests (RPC) in both scopes: routing, replies, capabilities and invalid arguments
 *
 *	c, d --- request ---> ring ---> s, t (serve "work")
 *	     <---- reply ----      <---
 */
#include "../../lib/calls.h"

FIXTURE(calls) {
	CALL_MEMBERS;
};

FIXTURE_SCOPES(calls);

FIXTURE_SETUP(calls)
{
	test_scope = variant->scope;
	set_up_calls(self);
}

FIXTURE_WITHOUT_TEARDOWN(calls)

TEST_F(calls, a_request_and_its_reply)
{
	const int timeout_ms = 60000;
	struct dmring_msg m;
	uint32_t handle;
	char buf[16];

	ASSERT_EQ(0, dmring_offer(self->s, "other", &handle));
	ASSERT_EQ(0, dmring_call_start(self->c, "other", "hello", 5, 7, DMRING_REQUEST_IDEMPOTENT,
				       timeout_ms));
	/* dmring_recv() does not consume a request. */
	EXPECT_EQ(-ENOMSG, recv_wait(self->s, buf, sizeof(buf)));
	EXPECT_EQ(-ENOMSG, dmring_recv(self->s, buf, sizeof(buf)));
	ASSERT_EQ(0, dmring_peek(self->s, &m));
	EXPECT_EQ(DMRING_REC_REQUEST, m.type);
	EXPECT_TRUE(m.len == 5 && !memcmp(m.data, "hello", 5));
	EXPECT_EQ(handle, m.service);
	EXPECT_EQ(DMRING_REQUEST_IDEMPOTENT, m.flags);
	EXPECT_NE(0, m.ref);
	EXPECT_TRUE(m.left_ms > timeout_ms / 2 && m.left_ms <= timeout_ms);
	ASSERT_EQ(0, dmring_reply(self->s, m.ref, "world", 5));
	ASSERT_EQ(0, dmring_release(self->s));
	ASSERT_EQ(0, dmring_wait(self->c, DMRING_WAIT_READ, 1, WAIT_MS));
	ASSERT_EQ(0, dmring_peek(self->c, &m));
	EXPECT_TRUE(m.type == DMRING_REC_REPLY && m.ref == 7 && !m.flags && !m.error && !m.left_ms);
	EXPECT_TRUE(m.len == 5 && !memcmp(m.data, "world", 5));
	ASSERT_EQ(0, dmring_release(self->c));
	expect_nothing(self->c);
	expect_nothing(self->d);
	EXPECT_STAT(1, self->name, CALLS_REPLIED);
	EXPECT_STAT(0, self->name, CALLS_OPEN);
	/* A broadcast has none of these fields set. */
	ASSERT_EQ(0, dmring_send(self->s, "m", 1));
	ASSERT_EQ(0, peek_wait(self->c, &m, DELIVERY_MS));
	EXPECT_TRUE(!m.ref && !m.service && !m.flags && !m.error && !m.left_ms);
}

TEST_F(calls, round_robin_among_local_servers)
{
	uint64_t i;

	ASSERT_EQ(0, dmring_offer(self->t, "work", NULL));
	for (i = 0; i < 10; i++)
		ASSERT_EQ(0, ask(self->c, "x", i, 0, WAIT_MS));
	for (i = 0; i < 10; i++) {
		/* The module starts with the oldest server, and process scope with the newest. */
		struct dmring *r = (i + in_process_scope()) % 2 ? self->t : self->s;
		const char *text = r == self->t ? "t" : "s";

		serve_request(r, "x", text);
		/* two servers are unordered until one's reply has been received */
		expect_reply(self->c, i, 0, text);
	}
}

TEST_F(calls, partial_replies)
{
	struct dmring_msg m;
	uint64_t cap;

	ASSERT_EQ(0, ask(self->c, "q", 1, 0, -1));
	cap = expect_request(self->s, "q");
	ASSERT_EQ(0, dmring_reply_part(self->s, cap, "ab", 2));
	ASSERT_EQ(0, dmring_reply(self->s, cap, "cd", 2));
	ASSERT_EQ(0, peek_wait(self->c, &m, WAIT_MS));
	EXPECT_EQ(DMRING_REPLY_MORE, m.flags);
	ASSERT_EQ(0, dmring_release(self->c));
	expect_reply(self->c, 1, 0, "cd");
	expect_stale(self->s, dmring_reply(self->s, cap, "ef", 2));
	expect_nothing(self->c);
}

TEST_F(calls, rejected_by_the_server)
{
	ASSERT_EQ(0, ask(self->c, "q", 1, 0, -1));
	ASSERT_EQ(0, dmring_refuse(self->s, expect_request(self->s, "q"), EPERM));
	expect_reply(self->c, 1, -EPERM, "");
	ASSERT_EQ(0, ask(self->c, "q", 2, 0, -1));
	ASSERT_EQ(0, dmring_refuse_why(self->s, expect_request(self->s, "q"), EPERM, "why"));
	expect_reply(self->c, 2, -EPERM, "why");
}

TEST_F(calls, no_server)
{
	ASSERT_EQ(0, dmring_call_start(self->c, "nothing", "q", 1, 3, 0, -1));
	EXPECT_EQ(DMRING_REPLY_RING, expect_reply(self->c, 3, -ESRCH, ""));
	ASSERT_EQ(0, dmring_withdraw(self->s, "work"));
	EXPECT_EQ(-ENOENT, dmring_withdraw(self->s, "work"));
	EXPECT_FAILS(-ESRCH, dmring_call(self->c, "work", NULL, 0, NULL, 0, -1), "nobody");
	/* A member never gets its own requests. */
	ASSERT_EQ(0, dmring_offer(self->c, "work", NULL));
	ASSERT_EQ(0, ask(self->c, "q", 5, 0, -1));
	expect_reply(self->c, 5, -ESRCH, "");
}

TEST_F(calls, one_way)
{
	struct dmring_ev ev;

	ASSERT_EQ(0, ask(self->c, "job", 1, DMRING_REQUEST_ONE_WAY, -1));
	EXPECT_EQ(0, expect_request(self->s, "job"));
	ASSERT_EQ(0, dmring_withdraw(self->s, "work"));
	ASSERT_EQ(0, ask(self->c, "job", 4, DMRING_REQUEST_ONE_WAY, -1));
	ASSERT_EQ(0, ask(self->c, "job", 5, DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH, -1));
	ASSERT_EQ(0, ask(self->c, "q", 6, 0, -1));
	/* Reading the reply skips the two events, and queues them. */
	EXPECT_EQ(DMRING_REPLY_RING, expect_reply(self->c, 6, -ESRCH, ""));
	ev = expect_event(self->c, DMRING_EV_UNDELIVERED, ESRCH);
	EXPECT_EQ(4, ev.arg);
	EXPECT_EQ(0, ev.arg2);
	EXPECT_EQ(5, expect_event(self->c, DMRING_EV_UNDELIVERED, ESRCH).arg);
	EXPECT_EQ(-EAGAIN, dmring_event(self->c, &ev));
}

TEST_F(calls, capability_is_valid_once_and_for_its_holder)
{
	uint64_t first, second;
	int forged = 0;

	ASSERT_EQ(0, dmring_offer(self->t, "other", NULL));
	ASSERT_EQ(0, ask(self->c, "q", 1, 0, -1));
	first = expect_request(self->s, "q");
	expect_stale(self->t, dmring_reply(self->t, first, "evil", 4));
	expect_stale(self->c, dmring_reply(self->c, first, "evil", 4));
	for (uint64_t bit = 1; bit; bit <<= 1) {
		if (first == bit)
			continue;
		expect_stale(self->s, dmring_reply(self->s, first ^ bit, "evil", 4));
		forged++;
	}
	EXPECT_STAT(2 + forged, self->name, STALE);
	ASSERT_EQ(0, ask(self->c, "q", 2, 0, -1));
	second = expect_request(self->s, "q");
	ASSERT_EQ(0, dmring_refuse(self->s, second, -EPERM));
	ASSERT_EQ(0, dmring_reply(self->s, first, "good", 4));
	expect_stale(self->s, dmring_reply(self->s, first, "again", 5));
	expect_stale(self->s, dmring_reply_part(self->s, second, "again", 5));
	EXPECT_EQ(0, expect_reply(self->c, 2, -EPERM, ""));
	EXPECT_EQ(0, expect_reply(self->c, 1, 0, "good"));
	expect_nothing(self->c);
}

TEST_F(calls, to_each)
{
	const unsigned int each = DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH;
	struct dmring_msg m;

	ASSERT_EQ(0, dmring_offer(self->t, "work", NULL));
	ASSERT_EQ(0, dmring_offer(self->c, "work", NULL));
	ASSERT_EQ(0, ask(self->c, "all", 1, each, -1));
	ASSERT_EQ(0, peek_wait(self->s, &m, DELIVERY_MS));
	EXPECT_TRUE(m.type == DMRING_REC_REQUEST && m.len == 3 && !memcmp(m.data, "all", 3));
	EXPECT_TRUE(m.flags == each && !m.ref);
	expect_request(self->t, "all");
	/* but not to the sender */
	expect_nothing(self->c);
	EXPECT_EQ(-EINVAL, ask(self->c, "all", 1, DMRING_REQUEST_EACH, -1));
}

/* Requests and broadcasts of one sender arrive in the order in which they were sent. */
TEST_F(calls, fifo_with_broadcasts)
{
	const int n = 60;
	struct dmring_msg m;
	int i, value;

	for (i = 0; i < n; i++) {
		int ret = i % 3 ? dmring_send(self->c, &i, sizeof(i)) :
				  dmring_call_start(self->c, "work", &i, sizeof(i), i,
						    DMRING_REQUEST_ONE_WAY, -1);

		ASSERT_EQ(0, ret);
	}
	for (i = 0; i < n; i++) {
		ASSERT_EQ(0, peek_wait(self->s, &m, WAIT_MS));
		ASSERT_EQ(i % 3 ? DMRING_REC_DATA : DMRING_REC_REQUEST, m.type);
		memcpy(&value, m.data, sizeof(value));
		ASSERT_EQ(i, value);
		ASSERT_EQ(0, dmring_release(self->s));
	}
}

/* The attach either offers all listed services or fails. */
TEST_F(calls, offered_at_attach)
{
	const char *const *two = SERVICES("first", "second"), *const *twice = SERVICES("a", "a");
	struct dmring *r = join_calls(self->name, .services = two);

	for (int i = 0; i < 2; i++) {
		ASSERT_EQ(0, dmring_call_start(self->c, two[i], two[i], strlen(two[i]), i, 0, -1));
		serve_request(r, two[i], "");
		expect_reply(self->c, i, 0, "");
	}
	leave(&r);
	EXPECT_FAILS(-EEXIST, try_attach(&r, self->name, .flags = DMRING_CALLS, .services = twice),
		     "\"a\"");
	EXPECT_EQ(NULL, r);
	/* The attach failed, so "a" has no server. */
	ASSERT_EQ(0, dmring_call_start(self->c, "a", "", 0, 2, 0, -1));
	expect_reply(self->c, 2, -ESRCH, "");
	EXPECT_EQ(-EOPNOTSUPP, try_attach(&r, self->name, .services = twice));
	EXPECT_EQ(NULL, r);
}

TEST_F(calls, service_names)
{
	char too_long[DMRING_SERVICE_MAX + 2] = { }, name[DMRING_NAME_SIZE];

	memset(too_long, 'x', DMRING_SERVICE_MAX + 1);
	EXPECT_EQ(0, dmring_offer(self->t, too_long + 1, NULL));
	EXPECT_EQ(-ENAMETOOLONG, dmring_offer(self->t, too_long, NULL));
	EXPECT_EQ(-EINVAL, dmring_offer(self->t, NULL, NULL));
	EXPECT_EQ(-EINVAL, dmring_offer(self->t, "", NULL));
	EXPECT_EQ(-EINVAL, dmring_offer(self->t, "a\tb", NULL));
	EXPECT_EQ(-EINVAL, dmring_offer(self->t, "a\nb", NULL));
	EXPECT_EQ(-ENOENT, dmring_withdraw(self->t, "work"));
	EXPECT_EQ(-ENAMETOOLONG, dmring_call_start(self->c, too_long, NULL, 0, 1, 0, -1));
	EXPECT_EQ(-EINVAL, dmring_call_start(self->c, "", NULL, 0, 1, 0, -1));
	EXPECT_EQ(-EINVAL, dmring_call_start(self->c, "a\nb", "", 0, 1, 0, -1));
	for (unsigned int i = 2; i < DMRING_OFFERS_MAX; i++) {
		snprintf(name, sizeof(name), "service %u", i);
		ASSERT_EQ(0, dmring_offer(self->t, name, NULL)) TH_LOG("%s", dmring_why());
	}
	EXPECT_EQ(-ENOSPC, dmring_offer(self->t, "one more", NULL));
	EXPECT_EQ(0, dmring_withdraw(self->t, name));
	EXPECT_EQ(0, dmring_offer(self->t, "one more", NULL));
	EXPECT_EQ(-EEXIST, dmring_offer(self->t, "one more", NULL));
}

TEST_F(calls, invalid_arguments)
{
	static char big[DMRING_DIRECT_MAX + 1];
	struct dmring *c = self->c;
	void *buf;

	EXPECT_EQ(-EINVAL, ask(c, "q", 1, DMRING_REQUEST_FLAGS + 1, -1));
	EXPECT_EQ(-EINVAL, ask(c, "q", 1ULL << 63, 0, -1));
	EXPECT_EQ(-EMSGSIZE, dmring_call_start(c, "work", big, sizeof(big), 1, 0, -1));
	EXPECT_EQ(-EMSGSIZE, dmring_reply(c, 1, big, sizeof(big)));
	EXPECT_EQ(-EINVAL, dmring_reply(c, 0, "a", 1));
	EXPECT_EQ(-EINVAL, dmring_refuse(c, 1, 0));
	EXPECT_EQ(-EINVAL, dmring_refuse(c, 1, 4096));
	EXPECT_EQ(-EINVAL, dmring_refuse(c, 1, -4096));
	EXPECT_EQ(-EINVAL, dmring_refuse_with(c, 1, DMRING_EAPPLICATION, NULL, "no code", 0, NULL));

	EXPECT_EQ(0, dmring_reserve(c, 1, &buf));
	EXPECT_EQ(-EBUSY, ask(c, "q", 1, 0, -1));
	EXPECT_EQ(-EBUSY, dmring_reply(c, 1, NULL, 0));
	EXPECT_EQ(-EBUSY, dmring_call(c, "work", NULL, 0, NULL, 0, 0));
	EXPECT_EQ(0, dmring_discard(c));
}

TEST_F(calls, without_the_flag)
{
	struct dmring *r = join(self->name);

	EXPECT_EQ(-EOPNOTSUPP, dmring_offer(r, "work", NULL));
	EXPECT_EQ(-EOPNOTSUPP, dmring_withdraw(r, "work"));
	EXPECT_EQ(-EOPNOTSUPP, ask(r, "q", 1, 0, -1));
	EXPECT_EQ(-EOPNOTSUPP, dmring_call(r, "work", NULL, 0, NULL, 0, 0));
	EXPECT_EQ(-EOPNOTSUPP, dmring_reply(r, 1, NULL, 0));
	EXPECT_EQ(0, dmring_status_set(r, 1, 50, "half"));
}

/* Echoes request @m, in two parts if it is long. Rejects the request "no". */
static int echo(struct dmring *s, const struct dmring_msg *m)
{
	size_t first = m->len > 8 ? 8 : 0;
	const char *text = m->data;

	if (m->len == 2 && !memcmp(text, "no", 2))
		return dmring_refuse_why(s, m->ref, EDOM, "not today");
	if (first)
		CHECK(!dmring_reply_part(s, m->ref, text, first));
	return dmring_reply_wait(s, m->ref, text + first, m->len - first, -1);
}

static void *serve(void *s)
{
	const struct dmring_msg *m;
	int err;

	while (!(err = dmring_next(s, &m, -1))) {
		err = m->type == DMRING_REC_REQUEST ? echo(s, m) : 0;
		/* A request may expire before its reply. */
		CHECK(!err || err == -ESTALE);
	}
	CHECK(err == -ECANCELED);
	return NULL;
}

static void stop_serving(struct dmring *s, pthread_t thread)
{
	ASSERT_EQ(0, dmring_wake(s));
	join_thread(thread);
}

TEST_F(calls, blocking_call)
{
	pthread_t thread = start_thread(serve, self->s);
	char buf[16];

	for (int i = 0; i < 1000; i++) {
		memset(buf, 0, sizeof(buf));
		ASSERT_EQ(5, dmring_call(self->c, "work", "hello", 5, buf, sizeof(buf), WAIT_MS))
			TH_LOG("%s", dmring_why());
		ASSERT_EQ(0, memcmp(buf, "hello", 5));
	}
	EXPECT_EQ(0, dmring_call(self->c, "work", NULL, 0, NULL, 0, -1));
	/* Replies of one part and of two parts that exceed the buffer */
	EXPECT_EQ(4, dmring_call(self->c, "work", "long", 4, buf, 2, WAIT_MS));
	EXPECT_EQ(20, dmring_call(self->c, "work", "hello, I say, hello!", 20, buf, 16, -1));
	EXPECT_EQ(0, memcmp(buf, "hello, I say, he", 16));
	EXPECT_FAILS(-EDOM, dmring_call(self->c, "work", "no", 2, buf, 16, WAIT_MS), "not today");
	EXPECT_CONTAINS(dmring_why(), "\"work\"");
	EXPECT_EQ(-ESRCH, dmring_call(self->c, "nothing", "", 0, buf, sizeof(buf), WAIT_MS));
	stop_serving(self->s, thread);
}

/* Messages that arrive during a call stay queued, and the descriptor stays readable. */
TEST_F(calls, other_messages_stay_queued)
{
	pthread_t thread;
	char buf[16];

	ASSERT_EQ(0, dmring_send(self->s, "one", 3));
	thread = start_thread(serve, self->s);
	for (int i = 0; i < 3; i++)
		EXPECT_EQ(2, dmring_call(self->c, "work", "hi", 2, buf, sizeof(buf), WAIT_MS));
	EXPECT_TRUE(rig_readable(dmring_fd(self->c), 0));
	EXPECT_EQ(3, dmring_recv(self->c, buf, sizeof(buf)));
	EXPECT_EQ(2, dmring_call(self->c, "work", "hi", 2, buf, sizeof(buf), WAIT_MS));
	EXPECT_EQ(-EAGAIN, dmring_recv(self->c, buf, sizeof(buf)));
	EXPECT_FALSE(rig_readable(dmring_fd(self->c), 0));
	stop_serving(self->s, thread);
}

#define QUEUED	3000	/* more requests than may be in flight */

/* Expects one reply to each cookie up to QUEUED. Only the request QUEUED may have timed out. */
static void expect_queued_replies(struct dmring *c)
{
	bool ended[QUEUED + 1] = {};
	const struct dmring_msg *m;

	for (int n = 0; n <= QUEUED; n++) {
		do {
			ASSERT_EQ(0, dmring_next(c, &m, WAIT_MS));
		} while (m->type != DMRING_REC_REPLY);
		ASSERT_TRUE(m->ref <= QUEUED && !ended[m->ref]);
		ended[m->ref] = true;
		if (m->ref == QUEUED)
			continue;
		ASSERT_EQ(0, m->error) TH_LOG("request %zu", (size_t)m->ref);
		ASSERT_EQ(0, memcmp(&m->ref, m->data, sizeof(m->ref)));
	}
}

/* Queued requests wait for a full server without blocking the sender's other traffic. */
TEST_F(calls, queued_requests)
{
	struct dmring *small = join(self->name, .flags = DMRING_CALLS | DMRING_SEND_ONLY,
				    .out_size = DMRING_SPACE_MIN, .services = SERVICES("small"),
				    .queue_len = in_process_scope() ? 2 : 0);
	const struct dmring_msg *m;
	pthread_t thread;
	char buf[8];
	uint64_t i;

	EXPECT_EQ(-1, dmring_until(self->c));
	for (i = 0; i < QUEUED; i++)
		ASSERT_EQ(0, dmring_call_queue(self->c, "small", &i, sizeof(i), i, 0, -1));
	EXPECT_TRUE(dmring_until(self->c) >= 0 && dmring_until(self->c) <= 50);
	ASSERT_EQ(0, ask(self->c, "now", 5000, 0, -1));
	ASSERT_EQ(0, dmring_send_wait(self->c, "at once", 7, DELIVERY_MS));
	i = expect_request(self->s, "now");
	EXPECT_EQ(7, recv_wait(self->s, buf, sizeof(buf)));
	ASSERT_EQ(0, dmring_reply(self->s, i, "", 0));
	do {
		ASSERT_EQ(0, dmring_next(self->c, &m, WAIT_MS));
	} while (m->type != DMRING_REC_REPLY);
	EXPECT_TRUE(m->ref == 5000 && !m->error);
	ASSERT_EQ(0, dmring_call_queue(self->c, "small", "late", 4, QUEUED, 0, 30));
	thread = start_thread(serve, small);
	expect_queued_replies(self->c);
	/* The deadline of "late" stays set until it has passed, even if a reply came in time. */
	EXPECT_EQ(-ETIMEDOUT, dmring_next(self->c, &m, 40));
	EXPECT_EQ(-1, dmring_until(self->c));
	stop_serving(small, thread);

	ASSERT_EQ(0, dmring_call_queue(self->c, "none", "", 0, 5, 0, -1));
	ASSERT_EQ(0, dmring_next(self->c, &m, DELIVERY_MS));
	EXPECT_TRUE(m->ref == 5 && m->error == -ESRCH);
	EXPECT_EQ(-EINVAL, dmring_call_queue(self->c, "", "", 0, 5, 0, -1));
	/* The detach frees the requests that are still queued. */
	for (i = 0; i < 10; i++)
		ASSERT_EQ(0, dmring_call_queue(self->c, "small", &i, sizeof(i), i, 0, -1));
	leave(&self->c);
}

/* A server that makes a call of its own before it replies keeps the original request. */
TEST_F(calls, nested_call)
{
	struct dmring *r = join_calls(self->name, .services = SERVICES("front"));
	pthread_t thread = start_thread(serve, self->s);
	const struct dmring_msg *m;
	char buf[16];
	int i;

	/* These two would not read the broadcasts. */
	leave(&self->d);
	leave(&self->t);
	for (i = 0; i < 3000; i++) {
		/* a message before the request, or after it */
		if (i % 3 == 1)
			ASSERT_EQ(0, dmring_send_wait(self->c, "x", 1, WAIT_MS));
		ASSERT_EQ(0, dmring_call_start(self->c, "front", &i, sizeof(i), i, 0, WAIT_MS));
		if (i % 3 == 2)
			ASSERT_EQ(0, dmring_send_wait(self->c, "x", 1, WAIT_MS));
		do {
			ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS)) TH_LOG("%d", i);
		} while (m->type != DMRING_REC_REQUEST);
		ASSERT_EQ(4, dmring_call(r, "work", m->data, m->len, buf, sizeof(buf), WAIT_MS))
			TH_LOG("%d: %s", i, dmring_why());
		ASSERT_EQ(0, memcmp(buf, m->data, 4));
		ASSERT_EQ(0, dmring_reply_wait(r, m->ref, m->data, m->len, WAIT_MS));
		do {
			ASSERT_EQ(0, dmring_next(self->c, &m, WAIT_MS));
		} while (m->type != DMRING_REC_REPLY);
		ASSERT_EQ(i, m->ref);
		ASSERT_EQ(0, memcmp(m->data, &i, sizeof(i)));
	}
	stop_serving(self->s, thread);
}
