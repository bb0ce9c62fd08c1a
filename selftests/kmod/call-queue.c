// SPDX-License-Identifier: GPL-2.0-only
/*
 * Waiting requests, large ones, departing servers and paused clients. Each test runs on one host,
 * and on three:
 *
 *	host 1: clients ---+--- host 2: a server	each a network namespace
 *	                   '--- host 3: another server
 *
 * DMRING_RESTARTS  restarts in the test of a rolling deploy (100)
 */
#include "call-hosts.h"

#define HELD_LANES	1024
#define QUEUE_LEN	100

FIXTURE(queue) {
	struct peer *client;
	struct peer *attached;	/* another client */
};

FIXTURE_VARIANT(queue) {
	int hosts;
	uint32_t ring_flags;
};

FIXTURE_VARIANT_ADD(queue, machine) { .hosts = 1 };
FIXTURE_VARIANT_ADD(queue, network) { .hosts = HOSTS, .ring_flags = DMRING_RING_IDENTIFY };

FIXTURE_SETUP(queue)
{
	hosts = variant->hosts;
	for (int node = 1; node <= hosts; node++)
		add_host(node, variant->ring_flags);
	if (hosts > 1)
		ASSERT_EQ(0, rig_hosts_connect("r", HOSTS));

	self->client = peer_connected("r", 0);
	self->attached = peer_attached("r");
}

FIXTURE_TEARDOWN(queue)
{
	for (int node = 1; node <= hosts; node++) {
		EXPECT_EQ(0, rig_host_enter(node));
		EXPECT_EQ(0, rig_ring_del("r"));
	}
}

static struct record expect_end(struct peer *c, uint64_t cookie, uint32_t error)
{
	struct record r = peer_next(c);

	ASSERT_EQ(DMRING_REC_REPLY, r.type);
	ASSERT_EQ(error, r.error);
	ASSERT_EQ(cookie, r.cookie);
	return r;
}

static void finish(struct peer *s, struct record request, struct peer *c)
{
	peer_reply(s, &request, request.len);
	ASSERT_EQ(request.len, expect_end(c, request.cookie, 0).len);
}

static void await_stat(int node, uint16_t stat, uint64_t value)
{
	on(node);
	ASSERT_TRUE(rig_within(WAIT_MS, rig_ring_stat("r", stat) == value));
	on(1);
}

/*
 * Sizes
 */

static const uint32_t sizes[] = {
	10, 3072, 3073, 40000, DMRING_DIRECT_MAX, DMRING_DIRECT_MAX + 1, 300001, DMRING_MSG_MAX,
};

TEST_F(queue, all_sizes)
{
	struct peer *s = server_on(2, 2), *c = self->client;
	struct record r;

	EXPECT_TRUE(c->m.kern->marks & DMRING_MARK_QUEUES);
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		peer_ask(c, i, sizes[i], QUEUED);
		r = take(s, i);
		ASSERT_EQ(sizes[i], r.len);
		finish(s, r, c);

		peer_ask(c, i, sizes[i], DMRING_REQUEST_ONE_WAY);
		ASSERT_EQ(sizes[i], take(s, i).len);

		peer_ask(self->attached, i, 10, 0);
		r = take(s, i);
		r.len = sizes[i];
		finish(s, r, self->attached);
	}
	await_stat(1, DMRING_A_STAT_CALLS_OPEN, 0);
}

TEST_F(queue, large_request_needs_a_server_that_reassembles)
{
	struct peer *attached = server_on(2, ATTACHED), *s;

	peer_ask(self->client, 1, DMRING_MSG_MAX, QUEUED);
	expect_end(self->client, 1, EMSGSIZE);

	s = server_on(3, 1);
	for (int i = 0; i < 3; i++)
		peer_ask(self->client, i, 100000, QUEUED);
	for (int i = 0; i < 3; i++)
		finish(s, take(s, i), self->client);
	EXPECT_FALSE(peer_has_output(attached));
}

/* A short request follows each reply, so the server's space never has 55,000 bytes free by luck. */
static void expect_turn(struct peer *s, struct peer *busy, uint32_t flags)
{
	struct peer *c = peer_attached("r");
	struct record r;
	int next;

	for (next = 1; next <= 16; next++)
		peer_ask(busy, next, 2000, 0);
	r = take(s, 1);
	peer_ask(c, 0, 55000, flags);

	for (; r.cookie; r = peer_next(s)) {
		ASSERT_LT(next, 200);
		finish(s, r, busy);
		peer_ask(busy, next++, 2000, 0);
	}
	finish(s, r, c);
}

TEST_F(queue, long_request_gets_its_turn)
{
	expect_turn(server_on(2, ATTACHED), self->attached, 0);
}

TEST_F(queue, long_request_that_must_not_block_gets_its_turn)
{
	expect_turn(server_on(2, ATTACHED), self->attached, DMRING_REQUEST_RETURN);
}

TEST_F(queue, expired_request_is_completed)
{
	struct peer *s = server_on(2, 0);

	self->client->timeout_ms = 1000;
	do {
		peer_ask(self->client, 1, 200000, QUEUED);
		expect_end(self->client, 1, ETIMEDOUT);
	} while (!peer_has_output(s));

	peer_ask(self->attached, 2, 10, 0);
	EXPECT_EQ(200000, take(s, 1).len);
	finish(s, take(s, 2), self->attached);
}

/*
 * Limits
 */

/* A request that has waited on another host for 100 ms may move, and is then overtaken. */
static void finish_queue(struct peer *s, struct peer *c, int from)
{
	bool is_done[QUEUE_LEN] = {};

	for (int i = from; i < QUEUE_LEN; i++) {
		struct record r = hosts == 1 || i == from ? take(s, i) : peer_next(s);

		ASSERT_EQ(DMRING_REC_REQUEST, r.type);
		ASSERT_LE(from, r.cookie);
		ASSERT_GT(QUEUE_LEN, r.cookie);
		ASSERT_FALSE(is_done[r.cookie]);

		is_done[r.cookie] = true;
		finish(s, r, c);
	}
}

static void expect_shared_queue(struct peer *c, uint32_t flags)
{
	struct peer *first = server_on(2, 2);

	for (int i = 0; i < QUEUE_LEN; i++)
		peer_ask(c, i, 100, flags);
	await_stat(1, DMRING_A_STAT_CALLS, QUEUE_LEN);
	await_stat(2, DMRING_A_STAT_SERVED, 2);

	finish_queue(server_on(3, 2), c, 2);
	for (int i = 0; i < 2; i++)
		finish(first, take(first, i), c);
}

TEST_F(queue, late_worker_shares_the_queue)
{
	expect_shared_queue(self->client, QUEUED);
}

TEST_F(queue, late_worker_shares_the_queue_of_an_attached_client)
{
	expect_shared_queue(self->attached, 0);
}

/* The server is busy with a request from its own host, which host 1 cannot know. */
static struct peer *busy_server(struct record *held)
{
	struct peer *s = server_on(2, 1);

	on(2);
	peer_ask(peer_attached("r"), 999, 10, 0);
	on(1);
	*held = take(s, 999);
	return s;
}

TEST_F(queue, idle_worker_gets_what_waits_on_another_host)
{
	struct record held;
	struct peer *idle;

	busy_server(&held);
	peer_ask(self->attached, 1, 10, 0);
	idle = server_on(3, 1);
	finish(idle, take(idle, 1), self->attached);
}

TEST_F(queue, limit_and_full_flag)
{
	struct peer *s = server_on(2, 1), *c = self->client;

	for (int i = 0; i < 3; i++)
		peer_ask(c, i, 10, QUEUED);
	take(s, 0);
	sync_with(c, 2);
	EXPECT_FALSE(peer_has_output(s));

	s->m.user->call_limit = 3;
	ASSERT_EQ(0, rig_submit(&s->m));
	take(s, 1);
	take(s, 2);

	s->m.user->is_full = 1;
	peer_ask(c, 3, 10, QUEUED | DMRING_REQUEST_ONE_WAY);
	sync_with(c, 2);
	EXPECT_FALSE(peer_has_output(s));
	s->m.user->is_full = 0;
	ASSERT_EQ(0, rig_submit(&s->m));
	take(s, 3);
}

TEST_F(queue, hung_server_gets_no_pile)
{
	struct peer *s = server_on(2, 2);

	self->client->timeout_ms = 30;
	for (int i = 0; i < 10; i++) {
		peer_ask(self->client, i, 10, QUEUED);
		expect_end(self->client, i, ETIMEDOUT);
	}

	on(2);
	EXPECT_GE(2, rig_ring_stat("r", DMRING_A_STAT_SERVED));
	peer_ask(self->attached, 10, 10, 0);
	while (peer_next(s).cookie != 10)
		;
}

TEST_F(queue, cancelled_requests_never_run)
{
	struct record held;
	struct peer *s = busy_server(&held), *c = self->client;

	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		peer_ask(c, i, sizes[i], QUEUED);
		peer_ask(c, i, 0, DMRING_REQUEST_CANCEL);
		EXPECT_EQ(DMRING_REPLY_RING, expect_end(c, i, ECANCELED).flags);
	}

	peer_reply(s, &held, 10);
	peer_ask(c, 100, 10, QUEUED);
	held = take(s, 100);
	peer_ask(c, 100, 0, DMRING_REQUEST_CANCEL);
	finish(s, held, c);
	await_stat(2, DMRING_A_STAT_CALLS_OPEN, 0);
}

/* The ring is then deleted with a full queue. */
TEST_F(queue, share_is_bounded)
{
	struct record r;

	server_on(2, 1);
	for (int i = 0; i < 12; i++)
		peer_ask(self->client, i, DMRING_MSG_MAX, QUEUED);

	r = peer_next(self->client);
	EXPECT_EQ(EAGAIN, r.error);
	EXPECT_EQ(DMRING_REPLY_RING, r.flags);
	EXPECT_LE(8, r.cookie);
}

TEST_F(queue, message_does_not_overtake_a_waiting_request)
{
	struct record held;
	struct peer *s = busy_server(&held);
	struct rig_member reader = {};
	char text[8];

	on(2);
	ASSERT_EQ(0, rig_join(&reader, "r", 0));
	peer_ask(self->attached, 1, 10, 0);
	ASSERT_EQ(0, rig_send(&self->attached->m, "after", 5));

	/* On one host the message waits. Between hosts, the request exceeds the limit instead. */
	if (hosts == 1) {
		sync_with(self->client, 2);
		ASSERT_EQ(1, rig_get(&reader, text, sizeof(text)));
		peer_reply(s, &held, 10);
	}

	ASSERT_TRUE(rig_within(WAIT_MS, rig_get(&reader, text, sizeof(text)) == 5));
	ASSERT_TRUE(peer_has_output(s));
	take(s, 1);
}

/*
 * Departures
 */

TEST_F(queue, unseen_requests_move)
{
	struct peer *s = server_on(2, 0), *c = self->attached, *next;
	uint64_t moved = 0;

	peer_ask(c, 0, 10, 0);
	take(s, 0);
	peer_ask(c, 1, 5000, 0);
	peer_ask(c, 2, 10, DMRING_REQUEST_ONE_WAY);
	await_stat(2, DMRING_A_STAT_SERVED, 3);
	peer_ask(self->client, 3, DMRING_MSG_MAX, QUEUED);
	await_stat(2, DMRING_A_STAT_SERVED, 4);

	next = server_on(2, 0);
	peer_offer(s, DMRING_OFFER_END);
	peer_leave(s);
	EXPECT_TRUE(expect_end(c, 0, EOWNERDEAD).flags & DMRING_REPLY_UNKNOWN);

	for (int i = 0; i < 3; i++) {
		struct record r = peer_next(next);

		moved |= 1 << r.cookie;
		if (r.cap)
			finish(next, r, r.cookie == 3 ? self->client : c);
	}
	EXPECT_EQ(0xe, moved);
}

TEST_F(queue, unseen_one_way_request_waits_for_the_next_server)
{
	for (int node = 1; node <= 2; node++) {
		struct peer *s = server_on(node, 0), *c = self->attached, *next;

		peer_ask(c, 1, 10, DMRING_REQUEST_ONE_WAY);
		ASSERT_TRUE(rig_within(WAIT_MS, peer_has_output(s)));
		peer_leave(s);
		peer_ask(c, 2, 10, 0);
		expect_end(c, 2, ESRCH);

		next = server_on(2, 0);
		EXPECT_EQ(0, take(next, 1).cap);
		peer_offer(next, DMRING_OFFER_END);
		sync_with(next, 1);
	}
}

TEST_F(queue, unseen_requests_move_to_another_host)
{
	struct peer *s = server_on(2, 0), *next;

	peer_ask(self->attached, 1, 5000, 0);
	await_stat(2, DMRING_A_STAT_SERVED, 1);
	next = server_on(3, 0);
	on(2);
	ASSERT_EQ(0, rig_evict("r", s->m.at.id));
	finish(next, take(next, 1), self->attached);

	peer_ask(self->attached, 2, 10, 0);
	ASSERT_TRUE(rig_within(WAIT_MS, peer_has_output(next)));
	peer_leave(next);
	EXPECT_EQ(DMRING_REPLY_RING, expect_end(self->attached, 2, ESRCH).flags);
}

TEST_F(queue, request_moves_after_much_other_traffic)
{
	struct peer *c = self->client, *next;
	struct record held;
	struct peer *s = busy_server(&held);

	/* More than the queue of the direct link holds follows the request. */
	for (int i = 0; i < 10; i++) {
		if (i == 2) {
			await_stat(1, DMRING_A_STAT_CALLS_OPEN, hosts == 1);
			peer_ask(c, 100, 5000, QUEUED);
		}
		peer_ask(c, i, 50000, QUEUED | DMRING_REQUEST_ONE_WAY);
		take(s, i);
	}

	next = server_on(3, 0);
	peer_leave(s);
	finish(next, take(next, 100), c);
}

TEST_F(queue, jobs_outlive_their_sender)
{
	struct peer *s = server_on(2, 0);

	for (int i = 0; i < 3; i++)
		peer_ask(self->client, i, DMRING_MSG_MAX, QUEUED | DMRING_REQUEST_ONE_WAY);
	peer_leave(self->client);
	for (int i = 0; i < 3; i++)
		EXPECT_EQ(DMRING_MSG_MAX, take(s, i).len);
}

struct deploy {
	struct peer *client;
	struct peer *server[2];
	int limit;
	uint32_t asked, ended;
	uint8_t *runs;
};

#define BURST	8U	/* requests for each restart */

static void serve_all(struct deploy *d, struct peer *s)
{
	struct record r;

	while (peer_read(s, &r)) {
		ASSERT_EQ(0, d->runs[r.cookie]++) TH_LOG("a request runs twice");
		peer_reply(s, &r, r.len);
	}
}

static uint32_t size_of(const struct deploy *d, uint32_t cookie)
{
	return d->limit == ATTACHED ? 10 : sizes[cookie * 2654435761U >> 29];
}

/*
 * The ring keeps no copy of a queued request after its last fragment. If the server leaves before
 * it has seen that fragment, the client must repeat the request, as the library does.
 */
static void end_or_repeat(struct deploy *d, const struct record *r)
{
	uint32_t size = size_of(d, r->cookie);

	if (r->error == EAGAIN && size > DMRING_SPACE_MIN) {
		peer_ask(d->client, r->cookie, size, QUEUED);
		return;
	}

	ASSERT_EQ(0, r->error);
	ASSERT_EQ(size, r->len);
	d->ended++;
}

static bool work_until(struct deploy *d, uint32_t open)
{
	struct record r;

	serve_all(d, d->server[0]);
	serve_all(d, d->server[1]);

	while (peer_read(d->client, &r))
		end_or_repeat(d, &r);
	return d->asked - d->ended <= open;
}

/* Some requests are on their way to the server when it withdraws. */
static void restart(struct deploy *d, int which)
{
	for (uint32_t i = 0; i < BURST; i++, d->asked++) {
		if (i == BURST / 2)
			peer_offer(d->server[which], DMRING_OFFER_END);
		peer_ask(d->client, d->asked, size_of(d, d->asked),
			 d->limit == ATTACHED ? 0 : QUEUED);
	}

	serve_all(d, d->server[which]);
	peer_leave(d->server[which]);
	d->server[which] = server_on(2 + which, d->limit);
}

static void roll(struct peer *client, int limit)
{
	uint32_t restarts = rig_knob("DMRING_RESTARTS", 100);
	struct deploy d = {
		.client = client, .server = { server_on(2, limit), server_on(3, limit) },
		.limit = limit, .runs = calloc(restarts, BURST),
	};

	for (uint32_t i = 0; i < restarts; i++) {
		restart(&d, i % 2);
		ASSERT_TRUE(rig_await(WAIT_MS, work_until(&d, BURST / 2), usleep(200)))
			TH_LOG("%u of %u calls have ended", d.ended, d.asked);
	}

	ASSERT_TRUE(rig_within(WAIT_MS, work_until(&d, 0)));
	for (int node = 1; node <= hosts; node++)
		await_stat(node, DMRING_A_STAT_CALLS_OPEN, 0);
	free(d.runs);
}

TEST_F(queue, rolling_restarts)
{
	roll(self->client, 2);
}

TEST_F(queue, rolling_restarts_of_attached_handles)
{
	roll(self->attached, ATTACHED);
}

/*
 * Paused clients
 */

static void pause_with_replies(struct peer *s, struct peer *paused, uint32_t len)
{
	struct peer *other = peer_attached("r");
	struct record r[20];

	for (int i = 0; i < 20; i++) {
		peer_ask(paused, i, 10, 0);
		r[i] = take(s, i);
	}
	for (int i = 0; i < 20; i++)
		peer_reply(s, &r[i], len);

	/* The server gets past those replies, although none of them is read or dropped. */
	peer_ask(other, 20, 10, 0);
	finish(s, take(s, 20), other);
	rig_sleep(3 * SLOW_MS);
	for (int i = 0; i < 20; i++)
		ASSERT_EQ(len, expect_end(paused, i, 0).len);
}

TEST_F(queue, paused_client_loses_nothing)
{
	struct peer *s = server_on(2, 0);

	pause_with_replies(s, self->attached, 40000);
	self->attached->timeout_ms = -1;
	pause_with_replies(s, self->attached, 40000);
	pause_with_replies(s, self->client, DMRING_MSG_MAX);
}

/* Leaves @c with so many unread replies that its next requests are held back. */
static void back_up(struct peer *s, struct peer *c)
{
	struct record r;

	for (int i = 0; i < 3; i++) {
		peer_ask(c, i, 10, QUEUED);
		r = take(s, i);
		peer_reply(s, &r, i ? DMRING_MSG_MAX : 100000);
	}
	sync_with(s, 1);
}

TEST_F(queue, paused_client_cannot_add_lanes_without_limit)
{
	struct peer *c = self->client;

	back_up(server_on(2, 2), c);
	for (int i = 0; i < HELD_LANES; i++) {
		snprintf(c->service, sizeof(c->service), "nobody%d", i);
		peer_ask(c, 3, 10, QUEUED);
	}
	sync_with(c, 2);

	/* The next request stays in the input. */
	peer_ask(c, 4, 10, QUEUED);
	EXPECT_EQ(-ETIMEDOUT, rig_enter(&c->m, DMRING_ENTER_WRITE, c->m.at.in_size, SLOW_MS));

	for (int i = 0; i < 3; i++)
		expect_end(c, i, 0);
	for (int i = 0; i <= HELD_LANES; i++)
		ASSERT_NE(0, peer_next(c).error);
}

TEST_F(queue, paused_client_is_held_back)
{
	struct peer *s = server_on(2, 2), *c = self->client;

	back_up(s, c);
	peer_ask(c, 3, 10, QUEUED);
	sync_with(c, 2);
	peer_ask(self->attached, 4, 10, 0);
	finish(s, take(s, 4), self->attached);

	for (int i = 0; i < 3; i++)
		expect_end(c, i, 0);
	finish(s, take(s, 3), c);
}

TEST(private_wait)
{
	const char *ring = add_ring();
	struct peer c = { .timeout_ms = 50 };

	ASSERT_EQ(0, rig_join(&c.m, ring, DMRING_ATTACH_CALLS | DMRING_ATTACH_UNWILLING));
	ASSERT_EQ(0, rig_send(&c.m, "", 1));
	ASSERT_EQ(0, rig_enter(&c.m, DMRING_ENTER_READ, 0, WAIT_MS));
	EXPECT_EQ(-ETIMEDOUT, rig_enter(&c.m, DMRING_ENTER_PRIVATE, 0, 10));
	EXPECT_EQ(0, rig_enter(&c.m, DMRING_ENTER_PRIVATE | DMRING_ENTER_WRITE, 0, WAIT_MS));
	EXPECT_EQ(-EINVAL, rig_enter(&c.m, DMRING_ENTER_ALONE, 0, 0));

	ASSERT_EQ(0, rig_enter(&c.m, DMRING_ENTER_WAKE, 0, 0));
	EXPECT_EQ(0, rig_enter(&c.m, DMRING_ENTER_PRIVATE, 0, WAIT_MS));
	EXPECT_EQ(-ETIMEDOUT, rig_enter(&c.m, DMRING_ENTER_PRIVATE, 0, 0));

	peer_offer(peer_attached(ring), 0);
	peer_ask(&c, 1, 10, QUEUED);
	EXPECT_EQ(0, rig_enter(&c.m, DMRING_ENTER_PRIVATE | DMRING_ENTER_SPIN, 0, -1));
	EXPECT_TRUE(peer_has_output(&c));
}

TEST_HARNESS_MAIN
