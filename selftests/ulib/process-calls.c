// SPDX-License-Identifier: GPL-2.0-only
/*
 * Requests in process scope: full queues, deadlines, departures and threads
 *
 *	c --- ring ---> s, and in some tests t (offer "work")
 *	  <----------- a reply, a rejection, or an error from the ring
 */
#include "../lib/calls.h"

#define RING		"calls"
#define LONG_MS		60000
#define SHORT_MS	50
#define CLIENTS		4
#define SERVERS		3
#define CALLS		3000

#define join_server(...)	join_calls(RING, .services = SERVICES("work"), __VA_ARGS__)

FIXTURE(calls) {
	struct dmring *c, *s, *t;
};

FIXTURE_SETUP(calls)
{
	self->c = join(RING, .flags = DMRING_CALLS | DMRING_NO_ECHO);
	self->s = join_server();
}

FIXTURE_WITHOUT_TEARDOWN(calls)

/* Read and release the next record; returns its capability, or 0 if it is not a request */
static uint64_t next_cap(struct dmring *r)
{
	struct dmring_msg m;
	uint64_t cap = 0;

	if (!dmring_peek(r, &m) && m.type == DMRING_REC_REQUEST && m.len == 3 &&
	    !memcmp(m.data, "ask", 3))
		cap = m.ref;
	dmring_release(r);
	return cap;
}

/* Expects the reply to @cookie, without data and with these flags. */
#define EXPECT_END(r, cookie, error, flags) EXPECT_EQ(flags, expect_reply(r, cookie, error, ""))

struct caller {
	pthread_t thread;
	bool is_back;
};

/* Signal repeatedly, because the first signal may arrive before the wait starts. */
static void *interrupt(void *arg)
{
	struct caller *c = arg;

	while (!__atomic_load_n(&c->is_back, __ATOMIC_ACQUIRE)) {
		usleep(SHORT_MS * 1000);
		pthread_kill(c->thread, SIGUSR1);
	}
	return NULL;
}

/* The late reply to an interrupted call is discarded. */
TEST_F(calls, interrupted)
{
	struct caller me = { .thread = pthread_self() };
	struct dmring_msg m;
	pthread_t t;

	rig_interrupt_on(SIGUSR1);
	t = start_thread(interrupt, &me);
	EXPECT_EQ(-EINTR, dmring_call(self->c, "work", "ask", 3, NULL, 0, LONG_MS));
	__atomic_store_n(&me.is_back, true, __ATOMIC_RELEASE);
	pthread_join(t, NULL);
	EXPECT_EQ(0, dmring_reply(self->s, next_cap(self->s), "late", 4));
	EXPECT_EQ(0, dmring_send(self->s, "one", 3));
	ASSERT_EQ(0, dmring_peek(self->c, &m));
	EXPECT_EQ(DMRING_REC_DATA, m.type);
	EXPECT_EQ(0, dmring_release(self->c));
	EXPECT_EQ(-EAGAIN, dmring_peek(self->c, &m));
}

TEST_F(calls, full_servers_are_skipped)
{
	int i, of_a = 0;

	self->t = join_server(.queue_len = 2);
	for (i = 1; i <= 10; i++)
		EXPECT_EQ(0, ask(self->c, "ask", i, 0, -1));
	while (next_cap(self->s))
		of_a++;
	EXPECT_EQ(8, of_a);
	EXPECT_EQ(0, dmring_withdraw(self->s, "work"));
	EXPECT_EQ(-EAGAIN, ask(self->c, "ask", 11, 0, -1));
	EXPECT_EQ(-EAGAIN, ask(self->c, "ask", 11, DMRING_REQUEST_ONE_WAY, -1));
	EXPECT_EQ(-ETIMEDOUT, dmring_call(self->c, "work", NULL, 0, NULL, 0, SHORT_MS));
	EXPECT_NE(0, next_cap(self->t));
	EXPECT_EQ(0, ask(self->c, "ask", 11, 0, -1));
}

/* Events keep their order in the stream; dmring_event() does not overtake a reply. */
TEST_F(calls, events_in_order)
{
	struct dmring_msg m;
	struct dmring_ev ev;

	self->t = join(RING, .flags = DMRING_CALLS | DMRING_EVENTS);
	EXPECT_EQ(0, dmring_withdraw(self->s, "work"));
	EXPECT_EQ(0, ask(self->t, "ask", 1, DMRING_REQUEST_ONE_WAY, -1));
	EXPECT_EQ(0, ask(self->t, "ask", 2, 0, -1));
	EXPECT_EQ(0, ask(self->t, "ask", 3, DMRING_REQUEST_ONE_WAY, -1));
	ASSERT_EQ(0, dmring_peek(self->t, &m));
	EXPECT_EQ(DMRING_REC_EVENT, m.type);
	EXPECT_EQ(sizeof(ev), m.len);
	EXPECT_EQ(0, dmring_release(self->t));
	EXPECT_EQ(-EAGAIN, dmring_event(self->t, &ev));
	EXPECT_END(self->t, 2, -ESRCH, DMRING_REPLY_RING);
	ASSERT_EQ(0, dmring_event(self->t, &ev));
	EXPECT_EQ(3, ev.arg);
}

TEST_F(calls, deadline)
{
	struct dmring_msg m;
	uint64_t cap, i;

	EXPECT_EQ(-ETIMEDOUT, dmring_call(self->c, "work", "ask", 3, NULL, 0, SHORT_MS));
	EXPECT_FAILS(-ETIMEDOUT, dmring_call(self->c, "work", "ask", 3, NULL, 0, 0), "unknown");
	cap = next_cap(self->s);
	EXPECT_NE(0, cap);
	EXPECT_EQ(-ESTALE, dmring_reply(self->s, cap, NULL, 0));
	EXPECT_NE(0, next_cap(self->s));

	EXPECT_EQ(0, ask(self->c, "ask", 4, 0, LONG_MS));
	EXPECT_EQ(0, ask(self->c, "ask", 3, 0, 0));
	EXPECT_END(self->c, 3, -ETIMEDOUT, DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN);
	EXPECT_EQ(0, ask(self->c, "ask", 1, 0, SHORT_MS));
	EXPECT_EQ(0, ask(self->c, "ask", 2, 0, 2 * SHORT_MS));
	/* the deadline also ends a wait for several messages */
	for (i = 1; i <= 2; i++) {
		while (dmring_peek(self->c, &m) == -EAGAIN)
			EXPECT_EQ(0, dmring_wait(self->c, DMRING_WAIT_READ, 2, LONG_MS / 2));
		EXPECT_EQ(i, m.ref);
		EXPECT_EQ(-ETIMEDOUT, m.error);
		EXPECT_EQ(0, dmring_release(self->c));
	}
	EXPECT_EQ(-EAGAIN, dmring_peek(self->c, &m));
}

TEST_F(calls, the_server_leaves)
{
	const unsigned int one_way = DMRING_REQUEST_ONE_WAY, again = DMRING_REQUEST_IDEMPOTENT;
	struct dmring_ev ev;

	EXPECT_EQ(0, ask(self->c, "ask", 1, again, -1));
	EXPECT_NE(0, next_cap(self->s));
	EXPECT_EQ(0, ask(self->c, "ask", 2, 0, -1));
	EXPECT_EQ(0, ask(self->c, "ask", 3, again, -1));
	EXPECT_EQ(0, ask(self->c, "ask", 4, one_way, -1));
	EXPECT_EQ(0, ask(self->c, "ask", 5, one_way | again, -1));
	self->t = join_server();
	leave(&self->s);
	/* unread jobs and idempotent calls go to the other server */
	EXPECT_END(self->c, 2, -EOWNERDEAD, DMRING_REPLY_RING);
	EXPECT_END(self->c, 1, -EOWNERDEAD, DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN);
	EXPECT_EQ(0, dmring_reply(self->t, next_cap(self->t), NULL, 0));
	EXPECT_EQ(0, next_cap(self->t));
	EXPECT_EQ(0, next_cap(self->t));
	EXPECT_END(self->c, 3, 0, 0);
	EXPECT_EQ(-EAGAIN, dmring_event(self->c, &ev));
	/* the service disappears with its last server */
	leave(&self->t);
	EXPECT_EQ(-ESRCH, dmring_call(self->c, "work", NULL, 0, NULL, 0, -1));
}

TEST_F(calls, the_client_leaves)
{
	uint64_t cap;

	EXPECT_EQ(0, ask(self->c, "ask", 1, 0, LONG_MS));
	EXPECT_EQ(0, ask(self->c, "ask", 2, 0, LONG_MS));
	cap = next_cap(self->s);
	leave(&self->c);
	EXPECT_EQ(-ESTALE, dmring_reply(self->s, cap, NULL, 0));
	EXPECT_EQ(-ESTALE, dmring_reply(self->s, next_cap(self->s), NULL, 0));
}

TEST_F(calls, no_request_to_self)
{
	const unsigned int one_way = DMRING_REQUEST_ONE_WAY, again = DMRING_REQUEST_IDEMPOTENT;
	struct dmring_msg m;
	struct dmring_ev ev;
	int i;

	EXPECT_EQ(-ESRCH, dmring_call(self->s, "work", NULL, 0, NULL, 0, -1));
	self->t = join_server();
	for (i = 1; i <= 4; i++)
		EXPECT_EQ(0, ask(self->s, "ask", i, again, -1));
	EXPECT_EQ(0, ask(self->s, "ask", 5, one_way | again, -1));
	EXPECT_EQ(0, ask(self->s, "ask", 6, one_way | DMRING_REQUEST_EACH, -1));
	/* nor after the other server has left */
	leave(&self->t);
	for (i = 1; i <= 4; i++)
		EXPECT_END(self->s, i, -EOWNERDEAD, DMRING_REPLY_RING);
	EXPECT_EQ(0, dmring_event(self->s, &ev));
	EXPECT_EQ(6, ev.arg);
	EXPECT_EQ(-EAGAIN, dmring_peek(self->s, &m));

	/* the job waits for the next server */
	self->t = join_server();
	EXPECT_EQ(0, dmring_peek(self->t, &m));
	EXPECT_EQ(one_way | again, m.flags);
}

TEST_F(calls, to_each_reaches_all_or_none)
{
	const unsigned int each = DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH;
	struct dmring_msg m;

	self->t = join_server(.queue_len = 2);
	EXPECT_EQ(0, ask(self->c, "ask", 1, each, -1));
	EXPECT_EQ(0, ask(self->c, "ask", 2, each, -1));
	EXPECT_EQ(-EAGAIN, ask(self->c, "ask", 3, each, -1));
	EXPECT_EQ(0, expect_request(self->s, "ask"));
	EXPECT_EQ(0, expect_request(self->s, "ask"));
	EXPECT_EQ(-EAGAIN, dmring_peek(self->s, &m));
	EXPECT_EQ(0, dmring_peek(self->t, &m));
	EXPECT_EQ(0, dmring_release(self->t));
	EXPECT_EQ(0, ask(self->c, "ask", 3, each, -1));
}

/* A client that does not read does not block the server. */
TEST_F(calls, no_space_for_the_reply)
{
	self->t = join_calls(RING, .queue_len = 1);
	EXPECT_EQ(0, ask(self->t, "ask", 1, 0, -1));
	EXPECT_EQ(0, ask(self->t, "ask", 2, 0, -1));
	EXPECT_EQ(0, dmring_reply(self->s, next_cap(self->s), NULL, 0));
	EXPECT_EQ(0, dmring_reply(self->s, next_cap(self->s), NULL, 0));
	EXPECT_END(self->t, 1, 0, 0);
	EXPECT_END(self->t, 2, -ENOBUFS, DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN);
}

TEST_F(calls, limits)
{
	int i;

	for (i = 1; i <= DMRING_CALLS_MAX; i++)
		ASSERT_EQ(0, dmring_call_start(self->c, "work", NULL, 0, i, 0, -1));
	EXPECT_EQ(-EAGAIN, dmring_call_start(self->c, "work", NULL, 0, i, 0, -1));
	/* the server is at its request limit too, although its queue has space */
	while (!dmring_peek(self->s, &(struct dmring_msg){}))
		;
	EXPECT_EQ(0, dmring_release(self->s));
	self->t = join_calls(RING);
	EXPECT_EQ(-EAGAIN, dmring_call_start(self->t, "work", NULL, 0, 1, 0, -1));

	/* the client still reaches the other services */
	EXPECT_EQ(0, dmring_offer(self->t, "other", NULL));
	EXPECT_EQ(0, dmring_call_start(self->c, "other", NULL, 0, 1, 0, -1));
}

static void reply_to_all(struct dmring *r, const struct dmring_msg *m, void *arg)
{
	if (m && m->type == DMRING_REC_REQUEST && m->len)
		dmring_reply(r, m->ref, m->data, m->len);
}

struct ends {
	int last;
	int busy;
};

static void count_ends(struct dmring *r, const struct dmring_msg *m, void *arg)
{
	struct ends *e = arg;

	if (!m || m->type != DMRING_REC_REPLY)
		return;
	e->busy = dmring_call(r, "work", NULL, 0, NULL, 0, 0);
	__atomic_store_n(&e->last, m->error ? m->error : (int)m->len, __ATOMIC_RELEASE);
}

static int end_of(struct ends *e)
{
	int ret;

	rig_within(LONG_MS, ret = __atomic_exchange_n(&e->last, 0, __ATOMIC_ACQ_REL));
	return ret;
}

TEST_F(calls, dispatch)
{
	static struct ends e;

	ASSERT_EQ(0, dmring_dispatch_start(self->s, reply_to_all, NULL));
	ASSERT_EQ(0, dmring_dispatch_start(self->c, count_ends, &e));
	EXPECT_EQ(0, ask(self->c, "ask", 1, 0, -1));
	EXPECT_EQ(3, end_of(&e));
	EXPECT_EQ(-EBUSY, e.busy);
	EXPECT_EQ(-EBUSY, dmring_call(self->c, "work", NULL, 0, NULL, 0, 0));
	/* a sleeping dispatch thread notices a new deadline */
	EXPECT_EQ(0, dmring_call_start(self->c, "work", NULL, 0, 1, 0, SHORT_MS));
	EXPECT_EQ(-ETIMEDOUT, end_of(&e));
}

/* Client threads keep calling while servers attach and detach, one at a time. */
struct work {
	struct dmring *r;
	bool *stop;
	unsigned int good, dead, odd;
};

static void *call_on(void *arg)
{
	struct work *w = arg;
	uint64_t n, back;
	ssize_t ret;

	for (n = 1; n <= CALLS; n++) {
		back = 0;
		ret = dmring_call(w->r, "work", &n, sizeof(n), &back, sizeof(back), LONG_MS);
		if (ret == sizeof(n) && back == n)
			w->good++;
		else if (ret == -EOWNERDEAD)
			w->dead++;
		else
			w->odd++;
	}
	return NULL;
}

static void *churn(void *arg)
{
	struct work *w = arg;

	while (!__atomic_load_n(w->stop, __ATOMIC_ACQUIRE)) {
		struct dmring *r;
		int err = try_attach(&r, RING, .flags = DMRING_CALLS);

		if (err || dmring_offer(r, "work", NULL) ||
		    dmring_dispatch_start(r, reply_to_all, NULL))
			w->odd++;
		usleep(500);
		if (r && dmring_detach(r))
			w->odd++;
	}
	return NULL;
}

TEST_F(calls, every_call_completes_once)
{
	struct work clients[CLIENTS] = {}, servers[SERVERS] = {};
	pthread_t of_clients[CLIENTS], of_servers[SERVERS];
	bool stop = false;
	int i;

	ASSERT_EQ(0, dmring_dispatch_start(self->s, reply_to_all, NULL));
	for (i = 0; i < CLIENTS; i++) {
		clients[i].r = join(RING, .flags = DMRING_CALLS | DMRING_SEND_ONLY);
		of_clients[i] = start_thread(call_on, &clients[i]);
	}
	for (i = 0; i < SERVERS; i++) {
		servers[i].stop = &stop;
		of_servers[i] = start_thread(churn, &servers[i]);
	}
	for (i = 0; i < CLIENTS; i++) {
		pthread_join(of_clients[i], NULL);
		EXPECT_EQ(CALLS, clients[i].good + clients[i].dead);
		EXPECT_EQ(0, clients[i].odd);
		EXPECT_EQ(-EAGAIN, dmring_recv(clients[i].r, NULL, 0));
	}
	__atomic_store_n(&stop, true, __ATOMIC_RELEASE);
	for (i = 0; i < SERVERS; i++) {
		pthread_join(of_servers[i], NULL);
		EXPECT_EQ(0, servers[i].odd);
	}
}

TEST(next_returns_every_type_of_record)
{
	struct dmring *a = join("types", .flags = DMRING_CALLS | DMRING_EVENTS | DMRING_NO_ECHO);
	struct dmring *b = join_calls("types");
	const struct dmring_msg *m = NULL;
	static char big[100000];

	CHECK(!dmring_offer(b, "s", NULL));
	CHECK(!dmring_send(a, "one", 3) && !dmring_send(a, big, sizeof(big)));
	CHECK(!dmring_call_start(a, "s", "ask", 3, 7, 0, -1));
	CHECK(!dmring_next(b, &m, 0) && m->type == DMRING_REC_DATA);
	CHECK(m->len == 3 && !memcmp(m->data, "one", 3));
	/* unlike dmring_recv(), it needs no buffer of the right size */
	CHECK(!dmring_next(b, &m, 0) && m->len == sizeof(big));
	CHECK(!dmring_next(b, &m, 0) && m->type == DMRING_REC_REQUEST && m->len == 3);
	/* reply with the request's data, in place */
	CHECK(!dmring_reply_wait(b, m->ref, m->data, m->len, 0));
	CHECK(dmring_next(b, &m, 0) == -ETIMEDOUT && !m);
	CHECK(!dmring_next(a, &m, 0) && m->type == DMRING_REC_REPLY && m->ref == 7);
	CHECK(m->len == 3 && !memcmp(m->data, "ask", 3));
	CHECK(!dmring_call_start(a, "none", "", 0, 8, DMRING_REQUEST_ONE_WAY, -1));
	CHECK(!dmring_next(a, &m, 0) && m->type == DMRING_REC_EVENT);
	CHECK(((const struct dmring_ev *)m->data)->what == DMRING_EV_UNDELIVERED);
	CHECK(dmring_next(a, &m, 0) == -ETIMEDOUT);
}

static int request(struct dmring *r, const char *service)
{
	return dmring_call_start(r, service, "x", 1, 1, 0, -1);
}

/* Requests are blocked, although messages have space, until @does has run. */
#define WAITS_UNTIL(r, service, does) do {						\
	CHECK(request(r, service) == -EAGAIN);						\
	CHECK(dmring_wait(r, DMRING_WAIT_WRITE, 1, 20) == -ETIMEDOUT);			\
	CHECK(does);									\
	CHECK(!dmring_wait(r, DMRING_WAIT_WRITE, 1, 0) && !request(r, service));		\
} while (0)

TEST(a_write_wait_applies_to_the_blocked_request)
{
	struct dmring *client = join_calls("hands", .queue_len = 2000);
	struct dmring *few = join("hands", .flags = DMRING_CALLS | DMRING_SEND_ONLY,
				  .queue_len = 2);
	struct dmring *many = join_calls("hands", .queue_len = 2000);
	const struct dmring_msg *m;
	int i;

	CHECK(!dmring_offer(few, "few", NULL) && !dmring_offer(many, "many", NULL));
	CHECK(!request(client, "few") && !request(client, "few"));
	WAITS_UNTIL(client, "few", !dmring_next(few, &m, 0) && !dmring_next(few, &m, 0));
	WAITS_UNTIL(client, "few", !dmring_withdraw(few, "few"));
	leave(&few);
	for (i = 0; i < DMRING_CALLS_MAX; i++)
		CHECK(!request(client, "many") && !dmring_next(many, &m, 0));
	WAITS_UNTIL(client, "many", !dmring_reply(many, m->ref, "", 0));
}

/* Two threads share a handle. A page fault stops the first one in the middle of its send. */
static struct {
	struct dmring *r;
	char *page;
	int step;
	int send;
	int request;
} two;

static void in_the_middle(int sig)
{
	__atomic_store_n(&two.step, 1, __ATOMIC_RELEASE);
	while (__atomic_load_n(&two.step, __ATOMIC_ACQUIRE) == 1)
		;
	mprotect(two.page, 1, PROT_READ);
}

static void *send_too(void *arg)
{
	while (!__atomic_load_n(&two.step, __ATOMIC_ACQUIRE))
		sched_yield();
	two.send = dmring_send(two.r, "b", 1);
	two.request = request(two.r, "s");
	__atomic_store_n(&two.step, 2, __ATOMIC_RELEASE);
	return arg;
}

TEST(a_concurrent_sender_on_one_handle_gets_ebusy)
{
	struct sigaction sa = { .sa_handler = in_the_middle }, old;
	pthread_t thread;
	char buf[1];

	two.r = join_calls("two");
	two.page = mmap(NULL, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	sigaction(SIGSEGV, &sa, &old);
	thread = start_thread(send_too, NULL);
	CHECK(!dmring_send(two.r, two.page, 1));
	pthread_join(thread, NULL);
	sigaction(SIGSEGV, &old, NULL);
	CHECK(two.send == -EBUSY && two.request == -EBUSY);
	CHECK(dmring_recv(two.r, buf, 1) == 1 && !buf[0]);
	CHECK(!dmring_send(two.r, "b", 1));
	munmap(two.page, 1);
}
