// SPDX-License-Identifier: GPL-2.0-only
/*
 * Requests (RPC) in the module: deadlines, departures and full spaces. Each request ends exactly
 * once, whatever happens to its server. ../ulib/scopes/calls.c tests routing and replies.
 *
 *	c, d --- request ---> ring "calls" ---> s, t (serve "work")
 *	     <---- reply ----             <----
 */

#include "../lib/calls.h"

FIXTURE(calls) {
	CALL_MEMBERS;
};

FIXTURE_SETUP(calls)
{
	set_up_calls(self);
}

FIXTURE_WITHOUT_TEARDOWN(calls)

TEST_F(calls, deadline_passes)
{
	uint64_t cap;

	ASSERT_EQ(0, ask(self->c, "q", 1, 0, 1000));
	cap = expect_request(self->s, "q");
	expect_reply(self->c, 1, -ETIMEDOUT, "");
	expect_stale(self->s, dmring_reply(self->s, cap, "late", 4));
	expect_nothing(self->c);
	/* a deadline that has already passed */
	ASSERT_EQ(0, ask(self->c, "q", 2, 0, 0));
	expect_reply(self->c, 2, -ETIMEDOUT, "");
	expect_nothing(self->s);
}

TEST_F(calls, the_server_leaves)
{
	ASSERT_EQ(0, ask(self->c, "read", 1, 0, -1));
	ASSERT_EQ(0, ask(self->c, "unread", 2, 0, -1));
	expect_request(self->s, "read");
	ASSERT_TRUE(are_open(self->name, 2));
	leave(&self->s);
	expect_reply(self->c, 1, -EOWNERDEAD, "");
	expect_reply(self->c, 2, -EOWNERDEAD, "");
	ASSERT_EQ(0, ask(self->c, "q", 3, 0, -1));
	expect_reply(self->c, 3, -ESRCH, "");
	EXPECT_EQ(0, rig_ring_stat(self->name, DMRING_A_STAT_CALLS_OPEN));
}

TEST_F(calls, last_reply_of_a_departed_server)
{
	ASSERT_EQ(0, ask(self->c, "q", 1, 0, -1));
	serve_request(self->s, "q", "last");
	leave(&self->s);
	expect_reply(self->c, 1, 0, "last");
	expect_nothing(self->c);
}

TEST_F(calls, idempotent_requests_are_rerouted)
{
	const unsigned int again = DMRING_REQUEST_IDEMPOTENT;

	ASSERT_EQ(0, ask(self->c, "read", 1, again, -1));
	ASSERT_EQ(0, ask(self->c, "moves", 2, again, -1));
	ASSERT_EQ(0, ask(self->c, "stays", 3, 0, -1));
	expect_request(self->s, "read");
	ASSERT_TRUE(are_open(self->name, 3));
	ASSERT_EQ(0, dmring_offer(self->t, "work", NULL));
	leave(&self->s);
	expect_reply(self->c, 3, -EOWNERDEAD, "");
	/* it may have executed the request that it had read */
	expect_reply(self->c, 1, -EOWNERDEAD, "");
	serve_request(self->t, "moves", "ok");
	expect_reply(self->c, 2, 0, "ok");
}

TEST_F(calls, the_client_leaves)
{
	uint64_t cap;

	ASSERT_EQ(0, ask(self->c, "q", 1, 0, -1));
	cap = expect_request(self->s, "q");
	leave(&self->c);
	EXPECT_EQ(1, rig_ring_stat(self->name, DMRING_A_STAT_CALLS_OPEN));
	ASSERT_EQ(0, dmring_reply(self->s, cap, "for nobody", 10));
	EXPECT_TRUE(are_open(self->name, 0));
}

/* Requests that fit the output space of s are delivered; the others wait until s reads. */
TEST_F(calls, a_full_server_is_waited_for)
{
	char text[512] = "";
	struct dmring_msg m;
	uint64_t n = 40, i;

	memset(text, 'x', sizeof(text) - 1);
	for (i = 0; i < n; i++)
		ASSERT_EQ(0, ask(self->c, text, i, 0, WAIT_MS));
	/* a later broadcast must not overtake them */
	ASSERT_EQ(0, dmring_send(self->c, "end", 3));
	for (i = 0; i < n; i++)
		serve_request(self->s, text, "");
	ASSERT_EQ(0, peek_wait(self->s, &m, WAIT_MS));
	EXPECT_EQ(DMRING_REC_DATA, m.type);
	ASSERT_EQ(0, dmring_release(self->s));
	for (i = 0; i < n; i++)
		expect_reply(self->c, i, 0, "");
}

TEST_F(calls, a_full_server_and_a_deadline)
{
	uint64_t n = 40, i, ended = 0;
	char text[512] = "";
	struct dmring_msg m;

	memset(text, 'x', sizeof(text) - 1);
	for (i = 0; i < n; i++)
		ASSERT_EQ(0, ask(self->c, text, i, 0, 100));
	/* delivered and undelivered requests expire alike */
	for (i = 0; i < n; i++) {
		ASSERT_EQ(0, peek_wait(self->c, &m, WAIT_MS));
		ASSERT_EQ(DMRING_REC_REPLY, m.type);
		ASSERT_EQ(-ETIMEDOUT, m.error);
		ASSERT_LT(m.ref, n);
		ASSERT_EQ(0, ended & 1ULL << m.ref) TH_LOG("twice");
		ended |= 1ULL << m.ref;
		ASSERT_EQ(0, dmring_release(self->c));
	}
	expect_nothing(self->c);
	EXPECT_EQ(n, rig_ring_stat(self->name, DMRING_A_STAT_CALLS_FAILED));
}

TEST_F(calls, full_servers_are_skipped)
{
	char text[512] = "";
	uint64_t i;

	memset(text, 'x', sizeof(text) - 1);
	for (i = 0; i < 14; i++)
		ASSERT_EQ(0, ask(self->c, text, i, 0, WAIT_MS));
	settle(self->c);
	ASSERT_EQ(0, dmring_offer(self->t, "work", NULL));
	/* s has space for at most one; all further requests go to t */
	for (; i < 24; i++)
		ASSERT_EQ(0, ask(self->c, text, i, 0, WAIT_MS));
	for (i = 0; i < 9; i++)
		expect_request(self->t, text);
}

/* Reply to all pending requests; a reply may be too late. */
static void answer_all(struct dmring *s)
{
	struct dmring_msg m;

	while (!dmring_peek(s, &m)) {
		uint64_t cap = m.type == DMRING_REC_REQUEST ? m.ref : 0;

		ASSERT_EQ(0, dmring_release(s));
		if (cap)
			dmring_reply(s, cap, "done", 4);
	}
}

static bool have_ended(const char *name, uint64_t n)
{
	return rig_ring_stat(name, DMRING_A_STAT_CALLS) == n &&
	       !rig_ring_stat(name, DMRING_A_STAT_CALLS_OPEN);
}

/*
 * Many clients wait for one server that has space for a few requests. Some time out and some leave;
 * the others must still be served.
 */
TEST_F(calls, many_wait_for_one)
{
	struct dmring *many[60] = {};
	char text[512] = "";
	int i, n = 60;

	memset(text, 'x', sizeof(text));
	for (i = 0; i < n; i++) {
		many[i] = join_calls(self->name, .out_size = 4096);
		/* a third have a short deadline; all fill the server first */
		ASSERT_EQ(0, dmring_call_start(many[i], "work", text, sizeof(text), i, 0,
					       i % 3 == 1 ? 1000 : -1));
	}
	for (i = 0; i < n; i += 3)
		leave(&many[i]);
	for (i = 1; i < n; i += 3)
		expect_reply(many[i], i, -ETIMEDOUT, "");
	/* its queue also has requests of departed clients, and expired ones */
	ASSERT_TRUE(rig_await(6 * WAIT_MS, have_ended(self->name, n), ({
		dmring_wait(self->s, DMRING_WAIT_READ, 1, 20);
		answer_all(self->s);
	})));
	for (i = 2; i < n; i += 3) {
		expect_reply(many[i], i, 0, "done");
		expect_nothing(many[i]);
	}
	for (i = 0; i < n; i++)
		leave(&many[i]);
	EXPECT_EQ(0, rig_ring_stat(self->name, DMRING_A_STAT_CALLS_OPEN));
}

/* One-way requests have no reply, so free space is the only thing that wakes the waiters. */
TEST_F(calls, many_wait_one_way)
{
	struct dmring *many[60] = {};
	char text[512] = "";
	int i, n = 60;

	memset(text, 'x', sizeof(text) - 1);
	for (i = 0; i < n; i++) {
		many[i] = join_calls(self->name, .out_size = 4096);
		ASSERT_EQ(0, dmring_call_start(many[i], "work", text, strlen(text), i,
					       DMRING_REQUEST_ONE_WAY, -1));
	}
	for (i = 0; i < n; i++)
		expect_request(self->s, text);
	expect_nothing(self->s);
}

/* Timeout for a departed member's requests, long enough for any machine */
#define PATIENT_MS	60000U

/* Deleting the ring frees all requests, in every state. */
TEST_F(calls, ring_del)
{
	const char *name = add_ring(.slow_ms = PATIENT_MS);
	struct dmring *c = join_calls(name), *w = join_calls(name);
	char text[3000] = "";
	uint64_t i;

	join_calls(name, .out_size = 4096, .services = SERVICES("work"));
	for (i = 0; i < 3; i++)
		ASSERT_EQ(0, dmring_call_start(c, "work", text, sizeof(text), i, 0, -1));
	/* a departed member with a blocked request */
	for (i = 0; i < 3; i++)
		ASSERT_EQ(0, dmring_call_start(w, "work", text, sizeof(text), i,
					       DMRING_REQUEST_ONE_WAY, -1));
	leave(&w);
	delete_ring(name);
}

/* The accepted requests of a dead sender are still delivered once there is space. */
TEST_F(calls, a_dead_senders_jobs)
{
	char text[3000] = "";
	uint64_t i;

	set_up_calls(self, .slow_ms = PATIENT_MS);
	memset(text, 'x', sizeof(text) - 1);
	for (i = 0; i < 6; i++)
		ASSERT_EQ(0, ask(self->c, text, i, DMRING_REQUEST_ONE_WAY, -1));
	leave(&self->c);
	for (i = 0; i < 6; i++)
		expect_request(self->s, text);
	expect_nothing(self->s);
}

/* Give a long reply to every pending request. */
static void serve_at_length(struct dmring *s)
{
	static const char text[1500];
	struct dmring_msg m;

	while (!dmring_peek(s, &m)) {
		dmring_reply(s, m.ref, text, sizeof(text));
		dmring_release(s);
	}
	dmring_wait(s, DMRING_WAIT_READ, 1, 10);
}

/*
 * A client that sends until it is blocked, and only then reads, gets all replies. When replies do
 * not fit, its further requests are blocked (backpressure); otherwise it would lose replies.
 */
TEST_F(calls, backpressure_on_a_client_that_keeps_sending)
{
	const uint32_t slow_ms = 3000;
	uint64_t begin, i, n = 0;
	struct dmring_msg m;
	struct dmring *c;
	int err = 0;

	set_up_calls(self, .slow_ms = slow_ms);
	c = join_calls(self->name, .in_size = 4096, .out_size = 4096);
	for (begin = rig_ms(); !err && rig_ms() - begin < 2 * slow_ms; n += !err) {
		err = ask(c, "q", n, 0, -1);
		serve_at_length(self->s);
	}
	EXPECT_EQ(-EAGAIN, err);
	for (i = 0; i < n; i++) {
		ASSERT_TRUE(rig_await(WAIT_MS, !dmring_peek(c, &m), serve_at_length(self->s)));
		EXPECT_EQ(0, m.error) TH_LOG("%zu of %zu", (size_t)i, (size_t)n);
		ASSERT_EQ(0, dmring_release(c));
	}
}

/* A client that does not read blocks the server only briefly. */
TEST_F(calls, a_client_that_does_not_read)
{
	/* one timeout in total, not one per reply; measurable even on a slow machine */
	const uint32_t slow_ms = 4000;
	struct dmring *lazy;
	char text[1500] = "";
	struct dmring_msg m;
	uint64_t i, n = 8, caps[8], begin;
	int failed = 0;

	set_up_calls(self, .slow_ms = slow_ms);
	lazy = join_calls(self->name, .out_size = 4096);
	for (i = 0; i < n; i++)
		ASSERT_EQ(0, ask(lazy, "q", i, 0, -1));
	/* requests of different clients have no order */
	for (i = 0; i < n; i++)
		caps[i] = expect_request(self->s, "q");
	ASSERT_EQ(0, ask(self->d, "q", 99, 0, -1));
	begin = rig_ms();
	for (i = 0; i < n; i++)
		ASSERT_EQ(0, dmring_reply(self->s, caps[i], text, sizeof(text)));
	serve_request(self->s, "q", "");
	expect_reply(self->d, 99, 0, "");
	EXPECT_GE(rig_ms() - begin, slow_ms);
	EXPECT_LT(rig_ms() - begin, 3 * slow_ms);
	for (i = 0; i < n; i++) {
		ASSERT_EQ(0, peek_wait(lazy, &m, WAIT_MS));
		ASSERT_EQ(DMRING_REC_REPLY, m.type);
		failed += m.error == -ENOBUFS;
		EXPECT_TRUE(m.error || m.len == sizeof(text));
		ASSERT_EQ(0, dmring_release(lazy));
	}
	EXPECT_EQ(n - 2, failed);
	expect_nothing(lazy);
}

TEST_F(calls, too_long)
{
	static char data[20000];
	uint64_t cap;

	/* it can never fit the output space of s */
	ASSERT_EQ(0, dmring_call_start(self->c, "work", data, sizeof(data), 2, 0, -1));
	expect_reply(self->c, 2, -EMSGSIZE, "");
	/* a reply that is too large for the client can be sent again, shorter */
	ASSERT_EQ(0, dmring_offer(self->c, "big", NULL));
	ASSERT_EQ(0, dmring_call_start(self->s, "big", "q", 1, 3, 0, -1));
	cap = expect_request(self->c, "q");
	ASSERT_EQ(0, dmring_reply(self->c, cap, data, sizeof(data)));
	expect_event(self->c, DMRING_EV_REJECTED, EMSGSIZE);
	ASSERT_EQ(0, dmring_reply(self->c, cap, "short", 5));
	expect_reply(self->s, 3, 0, "short");
}

/* The limit of unanswered requests is per server and does not affect other members. */
TEST_F(calls, a_flood_of_requests)
{
	struct dmring *big = join_calls(self->name, .out_size = 1 << 20);
	uint64_t i, n = DMRING_CALLS_MAX + 10;
	uint64_t *cap = calloc(n, sizeof(*cap));

	ASSERT_EQ(0, dmring_withdraw(self->s, "work"));
	ASSERT_EQ(0, dmring_offer(big, "work", NULL));
	ASSERT_EQ(0, dmring_offer(self->t, "else", NULL));
	/* The input space fills up if the ring's thread has the lock meanwhile. */
	for (i = 0; i < n; i++)
		while (dmring_call_start(self->c, "work", "f", 1, i, 0, -1) == -EAGAIN)
			ASSERT_EQ(0, dmring_wait(self->c, DMRING_WAIT_WRITE, 128, WAIT_MS));
	EXPECT_TRUE(are_open(self->name, DMRING_CALLS_MAX));
	ASSERT_EQ(0, dmring_call_start(self->d, "else", "q", 1, 1, 0, WAIT_MS));
	serve_request(self->t, "q", "r");
	expect_reply(self->d, 1, 0, "r");
	EXPECT_EQ(DMRING_CALLS_MAX, rig_ring_stat(self->name, DMRING_A_STAT_CALLS_OPEN));
	for (i = 0; i < n; i++) {
		cap[i] = expect_request(big, "f");
		ASSERT_EQ(0, dmring_reply(big, cap[i], "", 0));
		expect_reply(self->c, i, 0, "");
	}
	free(cap);
}

/* A client with many requests at a stuck server still reaches another, also through the queue. */
TEST_F(calls, a_stuck_server_delays_no_other)
{
	struct dmring *stuck = join_calls(self->name, .out_size = 1 << 20);
	const struct dmring_msg *m;
	uint64_t i;

	ASSERT_EQ(0, dmring_offer(stuck, "stuck", NULL));
	for (i = 0; i < DMRING_CALLS_MAX; i++)
		ASSERT_TRUE(rig_within(WAIT_MS,
				       !dmring_call_start(self->c, "stuck", "", 0, i, 0, -1)));
	for (; i < 20 * DMRING_CALLS_MAX; i++)
		ASSERT_EQ(0, dmring_call_queue(self->c, "stuck", "", 0, i, 0, -1));
	ASSERT_EQ(0, dmring_call_queue(self->c, "work", "q", 1, i, 0, -1));
	ASSERT_TRUE(rig_within(WAIT_MS, dmring_next(self->c, &m, 0) == -ETIMEDOUT &&
			       !dmring_wait(self->s, DMRING_WAIT_READ, 1, 0)));
	serve_request(self->s, "q", "r");
	ASSERT_EQ(0, dmring_next(self->c, &m, WAIT_MS));
	EXPECT_TRUE(m->ref == i && !m->error);
}

static int ask_for_long(void *name)
{
	struct dmring *r;
	char buf[8];

	if (try_attach(&r, name, .flags = DMRING_CALLS) ||
	    dmring_call(r, "work", "long", 4, buf, sizeof(buf), -1) != 4)
		return 1;
	return memcmp(buf, "done", 4) ? 2 : dmring_detach(r);
}

/* A client that is stopped and continued while it waits still gets its reply. */
TEST_F(calls, the_client_is_stopped)
{
	pid_t pid = rig_child(ask_for_long, (void *)self->name);
	uint64_t cap = expect_request(self->s, "long");
	int i;

	for (i = 0; i < 5; i++) {
		ASSERT_TRUE(rig_within(WAIT_MS, rig_is_waiting(pid)));
		ASSERT_TRUE(rig_stop(pid) && rig_continue(pid));
	}
	ASSERT_EQ(0, dmring_reply(self->s, cap, "done", 4));
	EXPECT_EQ(0, rig_wait(pid));
}

TEST_HARNESS_MAIN
