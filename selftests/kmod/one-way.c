// SPDX-License-Identifier: GPL-2.0-only
/*
 * One-way requests as jobs: queues, deploys, handovers, and large requests to each server. Each
 * test runs on one host, and on three:
 *
 *	host 1: the sender, a worker ---+--- host 2: workers	each a network namespace
 *	                                '--- host 3: workers
 */
#include "call-hosts.h"

#define ONE_WAY	DMRING_REQUEST_ONE_WAY
#define TO_EACH	(DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH)
#define JOBS	1000
#define DEPLOYS	20

FIXTURE(jobs) {
	struct peer *sender;
};

FIXTURE_VARIANT(jobs) {
	int hosts;
};

FIXTURE_VARIANT_ADD(jobs, machine) { .hosts = 1 };
FIXTURE_VARIANT_ADD(jobs, network) { .hosts = HOSTS };

FIXTURE_SETUP(jobs)
{
	hosts = variant->hosts;
	for (int node = 1; node <= hosts; node++)
		add_host(node, 0);
	if (hosts > 1)
		ASSERT_EQ(0, rig_hosts_connect("r", HOSTS));

	self->sender = peer_connected("r", 0);
	self->sender->timeout_ms = -1;
}

FIXTURE_TEARDOWN(jobs)
{
	for (int node = 1; node <= hosts; node++) {
		EXPECT_EQ(0, rig_host_enter(node));
		EXPECT_EQ(0, rig_ring_del("r"));
	}
}

static struct peer *worker_on(int node)
{
	struct peer *w;

	on(node);
	w = peer_connected("r", 1);
	w->m.user->one_way_limit = 1;
	peer_offer(w, 0);
	sync_with(w, 1);
	return w;
}

static uint64_t work(struct peer *w)
{
	uint64_t cookie = peer_next(w).cookie;

	if (__atomic_load_n(&w->m.kern->seen_kick, __ATOMIC_SEQ_CST))
		ASSERT_EQ(0, rig_submit(&w->m));
	return cookie;
}

static uint64_t stat_of(int node, uint16_t stat)
{
	uint64_t value;

	on(node);
	value = rig_ring_stat("r", stat);
	on(1);
	return value;
}

static void send_jobs(struct peer *sender, int count, uint32_t len, uint32_t flags)
{
	uint64_t taken = sender->m.kern->one_way_taken + count;

	for (int i = 0; i < count; i++)
		peer_ask(sender, i, len, flags);
	ASSERT_TRUE(rig_within(WAIT_MS, sender->m.kern->one_way_taken == taken));
}

TEST_F(jobs, queue_waits_for_late_workers)
{
	struct peer *first = worker_on(2), *late[2];

	send_jobs(self->sender, 200, 10, ONE_WAY);
	EXPECT_EQ(0, work(first));
	peer_leave(self->sender);

	/* The first worker is busy, and the hosts keep only a few jobs for it. */
	late[0] = worker_on(1);
	for (int i = 0; i < 90; i++)
		work(late[0]);
	peer_leave(late[0]);

	late[1] = worker_on(3);
	for (int i = 0; i < 90; i++)
		work(late[1]);
}

static void run_once(struct peer *w, bool *has_run)
{
	uint64_t job = work(w);

	ASSERT_LT(job, JOBS);
	ASSERT_FALSE(has_run[job]);
	has_run[job] = true;
}

/* Half of the deploys stop the old worker first, so that the service has none for a moment. */
TEST_F(jobs, each_runs_once_through_deploys)
{
	struct peer *w = worker_on(2), *next;
	bool has_run[JOBS] = {};

	send_jobs(self->sender, JOBS, 10, ONE_WAY);
	peer_leave(self->sender);

	for (int deploy = 0; deploy < DEPLOYS; deploy++) {
		next = deploy % 2 ? worker_on(1 + deploy % HOSTS) : NULL;
		peer_leave(w);
		w = next ?: worker_on(1 + deploy % HOSTS);

		for (int i = 0; i < JOBS / DEPLOYS; i++)
			run_once(w, has_run);
	}

	for (int node = 1; node <= hosts; node++) {
		EXPECT_TRUE(rig_within(WAIT_MS, !stat_of(node, DMRING_A_STAT_CALLS_OPEN)));
		EXPECT_EQ(0, stat_of(node, DMRING_A_STAT_UNDELIVERED));
	}
	EXPECT_FALSE(peer_has_output(w));
}

/* The server's space holds less than half, and the sender does not wait for it. */
TEST_F(jobs, full_server_and_departed_sender_lose_none)
{
	struct peer *s = server_on(2, ATTACHED);

	for (int i = 0; i < 1000; i++)
		peer_ask(self->sender, i, 100, ONE_WAY);
	peer_leave(self->sender);
	rig_sleep(3 * SLOW_MS);

	for (int i = 0; i < 1000; i++)
		take(s, i);
}

TEST_F(jobs, later_records_keep_their_order_and_do_not_wait)
{
	struct peer *w = worker_on(2);

	send_jobs(self->sender, 20, 10, ONE_WAY);
	peer_ask(self->sender, 20, 10, 0);
	for (int i = 0; i <= 20; i++)
		ASSERT_EQ(i, work(w));

	send_jobs(self->sender, 20, 10, QUEUED | ONE_WAY);
	sync_with(self->sender, 2);
	for (int i = 0; i < 20; i++)
		ASSERT_EQ(i, work(w));

	send_jobs(self->sender, 50, 10, ONE_WAY);
	sync_with(self->sender, 2);
	EXPECT_EQ(91, stat_of(2, DMRING_A_STAT_SERVED));
}

TEST_F(jobs, queue_and_calls_do_not_block_each_other)
{
	struct peer *w = worker_on(2), *c = peer_connected("r", 0);
	struct record held;

	peer_ask(c, 100, 10, QUEUED);
	held = take(w, 100);
	peer_ask(c, 101, 10, QUEUED);
	send_jobs(self->sender, 50, 10, QUEUED | ONE_WAY);
	ASSERT_TRUE(rig_within(WAIT_MS, stat_of(2, DMRING_A_STAT_SERVED) == 2));

	peer_reply(w, &held, 10);
	ASSERT_TRUE(rig_within(WAIT_MS, stat_of(2, DMRING_A_STAT_SERVED) == 3));
	EXPECT_EQ(0, work(w));
	EXPECT_EQ(101, work(w));
}

static void expect_handover(struct peer *sender, uint64_t cookie, uint32_t len, uint32_t error)
{
	struct record r;

	peer_ask(sender, cookie, len, QUEUED | ONE_WAY | DMRING_REQUEST_RECEIPT);
	r = peer_next(sender);
	ASSERT_EQ(DMRING_REC_REPLY, r.type);
	ASSERT_EQ(cookie, r.cookie);
	ASSERT_EQ(error, r.error);
}

TEST_F(jobs, handovers)
{
	struct peer *w;

	expect_handover(self->sender, 1, 10, ESRCH);
	expect_handover(self->sender, 2, DMRING_MSG_MAX, ESRCH);

	w = worker_on(2);
	for (int i = 0; i < 10; i++)
		expect_handover(self->sender, i, i < 8 ? 10 : DMRING_MSG_MAX, 0);
	for (int i = 0; i < 8; i++)
		EXPECT_GT(10, work(w));
	EXPECT_EQ(0, stat_of(1, DMRING_A_STAT_UNDELIVERED));
}

TEST_F(jobs, dropped_ones_are_counted)
{
	send_jobs(self->sender, 3, 10, ONE_WAY);
	send_jobs(self->sender, 1, 10, ONE_WAY | DMRING_REQUEST_RETURN);
	EXPECT_EQ(4, self->sender->m.kern->undelivered);
	EXPECT_EQ(3, stat_of(1, DMRING_A_STAT_UNDELIVERED_RECENT));

	/* The first job fills the limit. The others expire after the sender has left. */
	worker_on(1);
	send_jobs(self->sender, 1, 10, ONE_WAY);
	self->sender->timeout_ms = 300;
	send_jobs(self->sender, 2, 10, ONE_WAY);
	peer_leave(self->sender);
	EXPECT_TRUE(rig_within(WAIT_MS, stat_of(1, DMRING_A_STAT_UNDELIVERED) == 5));
}

/* Reads from all servers, because those of one host get the request in turn. */
static void expect_at_each(struct peer **servers, int count, uint64_t cookie, uint32_t len)
{
	uint32_t missing = (1 << count) - 1;
	int64_t end = rig_ms() + WAIT_MS;
	struct record r;

	for (int i = 0; missing; i = (i + 1) % count) {
		ASSERT_LT(rig_ms(), end);
		if (missing & 1 << i && peer_read(servers[i], &r)) {
			ASSERT_EQ(cookie, r.cookie);
			ASSERT_EQ(len, r.len);
			missing &= ~(1 << i);
		} else if (!i) {
			rig_sleep(1);
		}
	}
}

TEST_F(jobs, large_request_reaches_each_server_once_and_in_order)
{
	const uint32_t sizes[] = { DMRING_DIRECT_MAX + 1, DMRING_MSG_MAX, 300001 };
	struct peer *servers[5];

	for (size_t i = 0; i < ARRAY_SIZE(servers); i++)
		servers[i] = worker_on(1 + i % HOSTS);
	peer_offer(self->sender, 0);

	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		peer_ask(self->sender, 2 * i, sizes[i], TO_EACH);
		expect_at_each(servers, ARRAY_SIZE(servers), 2 * i, sizes[i]);
		peer_ask(self->sender, 2 * i + 1, 10, TO_EACH);
		expect_at_each(servers, ARRAY_SIZE(servers), 2 * i + 1, 10);
	}

	peer_ask(self->sender, 6, 100000, TO_EACH);
	peer_ask(self->sender, 7, 10, TO_EACH);
	expect_at_each(servers, ARRAY_SIZE(servers), 6, 100000);
	expect_at_each(servers, ARRAY_SIZE(servers), 7, 10);
	EXPECT_FALSE(peer_read(self->sender, &(struct record){ }));
}

TEST_F(jobs, large_request_to_each_outlasts_a_server_and_its_sender)
{
	struct peer *stuck = worker_on(2), *servers[] = { worker_on(2), worker_on(3) };

	peer_ask(self->sender, 1, DMRING_MSG_MAX, TO_EACH);
	peer_leave(self->sender);
	ASSERT_TRUE(rig_within(WAIT_MS, peer_has_output(stuck)));
	peer_leave(stuck);

	expect_at_each(servers, ARRAY_SIZE(servers), 1, DMRING_MSG_MAX);
}

TEST_F(jobs, large_request_to_each_fails_if_a_server_cannot_take_it)
{
	struct peer *w = worker_on(1);

	server_on(2, ATTACHED);
	send_jobs(self->sender, 1, DMRING_MSG_MAX, TO_EACH);
	EXPECT_EQ(1, self->sender->m.kern->undelivered);
	EXPECT_FALSE(peer_has_output(w));
}

TEST_HARNESS_MAIN

/* The first offer of a member has the handle 0. */
static void limit_first_offer(struct peer *w, uint16_t calls, bool is_full)
{
	w->m.user->offer_limits[0] = (struct dmring_offer_limit){ 0, calls, is_full };
	__atomic_add_fetch(&w->m.user->offer_limits_serial, 1, __ATOMIC_RELEASE);
	ASSERT_EQ(0, rig_submit(&w->m));
	sync_with(w, 1);
}

/* Returns when @w has answered a call to a second service. No other request may precede that. */
static void use_other_service(struct peer *w)
{
	struct peer *client = peer_connected("r", 0);
	struct record request;

	strcpy(client->service, "other");
	strcpy(w->service, "other");
	peer_offer(w, 0);
	sync_with(w, 1);

	peer_ask(client, JOBS, 10, QUEUED);
	request = take(w, JOBS);
	peer_reply(w, &request, 10);
	ASSERT_EQ(0, peer_next(client).error);
}

TEST_F(jobs, a_full_offer_keeps_its_jobs_in_the_queue)
{
	struct peer *w = server_on(2, 8);

	limit_first_offer(w, 1, true);
	send_jobs(self->sender, 20, 10, ONE_WAY);
	use_other_service(w);

	limit_first_offer(w, 1, false);
	for (int i = 0; i < 20; i++)
		take(w, i);
}

TEST_F(jobs, calls_beyond_the_limit_of_an_offer_go_to_a_late_server)
{
	struct peer *w = server_on(2, 8), *late;

	limit_first_offer(w, 1, false);
	for (int i = 0; i < 5; i++)
		peer_ask(self->sender, i, 10, QUEUED);
	take(w, 0);
	use_other_service(w);

	late = server_on(3, 8);
	for (int i = 1; i < 5; i++) {
		struct record request = peer_next(late);

		peer_reply(late, &request, 10);
	}
	EXPECT_FALSE(peer_has_output(w));
}

TEST_F(jobs, limits_of_unknown_offers_are_ignored)
{
	struct peer *w = server_on(2, 8);

	memset(w->m.user->offer_limits, 0xff, sizeof(w->m.user->offer_limits));
	__atomic_add_fetch(&w->m.user->offer_limits_serial, 1, __ATOMIC_RELEASE);
	sync_with(w, 1);

	send_jobs(self->sender, 1, 10, ONE_WAY);
	take(w, 0);
}
