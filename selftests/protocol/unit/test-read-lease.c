// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of the read lease on one host of three. The simulator checks the reads themselves.
 *
 *	a lap:  host 1 --> host 3 --> host 2 --> host 1
 */
#include "host.h"

#define ASK		DMRING_LAP_ASK
#define PROMISE		DMRING_LAP_PROMISE
#define REST(ms)	((ms) << DMRING_LAP_REST_SHIFT)
#define LEASE		(600 * MS)
#define FENCE		(750 * MS)
#define INC		777ULL

static void start(u8 order, u16 version)
{
	struct dmring_core_cfg cfg = config(2);

	cfg.order = order;
	join_cfg(&cfg, version);
	dmring_core_lease_tick(&c, 10 * MS);
}

/* Returns the heartbeat for the predecessor after a tick at @now. */
static struct dmring_beat tick(u64 now)
{
	dmring_core_lease_tick(&c, now);
	dmring_core_put_beat(&c, DMRING_IN, buf);
	return (struct dmring_beat){
		.version = get_unaligned_le16(buf + 20), .lap = get_unaligned_le16(buf + 22),
	};
}

/* Host 2 gets a lap at @now. Returns the bits that it passes on. */
static u16 pass_lap(u16 lap, u16 reads, u64 now)
{
	CHECK(!beat_on(DMRING_OUT, (struct dmring_beat){ .lap = lap, .version = reads }));
	return tick(now).version;
}

/* Get a record of view 2 that keeps host 2 and host @node. */
static void fill_with(u32 node, u64 now)
{
	struct dmring_view_record rec = {
		.number = 2, .attempt = 1, .prev = 1, .sequencer = 2, .quorum = true, .count = 2,
		.cuts = 3, .base = c.view.base + 1, .ordered = c.retain.order.have,
		.cut = { { 1 }, { 2 }, { 3 } },
	};

	rec.host[node > 2] = (struct dmring_next_host){ node, true, 100 + node };
	rec.host[node < 2] = (struct dmring_next_host){ 2, true, 102 };
	CHECK(!dmring_core_prepare(&c, 2, 1, false, INC, why));
	CHECK(!dmring_core_fill(&c, &rec, now, why));
	dmring_core_lease_tick(&c, now);
}

/* Get a record with which host 2 joins view @number beside host 1. */
static void fill_to_join(u32 number, u32 attempt, bool other_stays, u64 now)
{
	struct dmring_view_record rec = {
		.number = number, .attempt = attempt, .prev = number - 1, .sequencer = 2,
		.quorum = true, .count = 2, .base = 100,
		.host = { { 1, other_stays, 101 }, { 2, false, INC } },
	};

	CHECK(!dmring_core_prepare(&c, number, attempt, true, INC, why));
	dmring_core_lease_tick(&c, now);
	CHECK(!dmring_core_fill(&c, &rec, now, why));
	dmring_core_lease_tick(&c, now);
}

static void install(bool all_prepared, u64 now)
{
	dmring_core_exclude_readers(&c, all_prepared);
	dmring_core_install(&c, 64, now);
	dmring_core_lease_tick(&c, now);
}

TEST(read_lease_needs_a_complete_lap_with_the_promise)
{
	start(DMRING_ORDER_SAFE, 10);
	pass_lap(1, 0, 20 * MS);
	CHECK(!dmring_core_current_until(&c));

	pass_lap(2, PROMISE, 30 * MS);
	CHECK(dmring_core_current_until(&c) == 20 * MS + LEASE && !dmring_core_read_until(&c));

	pass_lap(3, 0, 40 * MS);
	CHECK(dmring_core_read_until(&c) == 30 * MS + LEASE);

	pass_lap(4, 0, 50 * MS);
	CHECK(dmring_core_current_until(&c) == 40 * MS + LEASE && !dmring_core_read_until(&c));
}

TEST(read_lease_is_asked_for_only_with_order_safe_and_protocol_10)
{
	static const struct {
		u8 order;
		u16 version, reads;
	} cases[] = {
		{ DMRING_ORDER_SAFE, 10, ASK }, { DMRING_ORDER_SAFE, 9, 0 },
		{ DMRING_ORDER_TOTAL, 10, 0 }, { DMRING_ORDER_FIFO, 10, 0 },
	};

	for (u32 i = 0; i < ARRAY_SIZE(cases); i++) {
		start(cases[i].order, cases[i].version);
		CHECK(!pass_lap(1, 0, 20 * MS));
		c.reads.is_wanted = true;
		CHECK(pass_lap(2, 0, 30 * MS) == cases[i].reads);
	}
	CHECK(beat_on(DMRING_OUT, (struct dmring_beat){ .version = PROMISE }) == -EPROTO);
}

TEST(read_lease_ends_with_the_prepare_step_and_needs_laps_of_the_next_view)
{
	start(DMRING_ORDER_SAFE, 10);
	pass_lap(1, PROMISE, 20 * MS);
	pass_lap(2, PROMISE, 30 * MS);
	CHECK(dmring_core_read_until(&c));

	fill_with(1, 40 * MS);
	CHECK(!dmring_core_read_until(&c) && !dmring_core_current_until(&c));
	install(true, 50 * MS);
	CHECK(!dmring_core_read_until(&c) && !dmring_core_current_until(&c));
}

TEST(read_lease_grows_with_the_quorum_lease_and_never_ends_on_a_lone_host)
{
	struct dmring_core_cfg cfg = config(2);

	start(DMRING_ORDER_SAFE, 10);
	dmring_core_set_dead(&c, 11000);
	pass_lap(1, 0, 20 * MS);
	pass_lap(2, 0, 30 * MS);
	pass_lap(3, 0, 40 * MS);
	CHECK(dmring_core_current_until(&c) == (30 + 4000) * MS);
	fill_with(1, 50 * MS);
	install(false, 50 * MS);
	CHECK(dmring_core_excluded_until(&c) == (40 + 5000) * MS);

	init(&c, &cfg);
	CHECK(dmring_core_read_until(&c) == ~0ULL && dmring_core_current_until(&c) == ~0ULL);
	boot(&c, 2);
	dmring_core_lease_tick(&c, 10 * MS);
	CHECK(!dmring_core_read_until(&c) && !dmring_core_current_until(&c));
}

TEST(read_lease_delays_an_exclusion_only_after_a_promise)
{
	start(DMRING_ORDER_SAFE, 10);
	pass_lap(1, ASK, 20 * MS);
	fill_with(1, 30 * MS);
	CHECK(!dmring_core_may_install_at(&c, false));
	install(false, 30 * MS);
	CHECK(dmring_core_excluded_until(&c) == 20 * MS + FENCE);

	/* Host 3 may use the promise of lap 1, but none of a later lap. */
	start(DMRING_ORDER_SAFE, 10);
	pass_lap(1, PROMISE, 20 * MS);
	pass_lap(2, 0, 200 * MS);
	pass_lap(3, 0, 400 * MS);
	fill_with(1, 410 * MS);
	CHECK(dmring_core_may_install_at(&c, false) == 200 * MS + FENCE);
}

TEST(read_lease_of_a_host_that_has_prepared_delays_nothing)
{
	start(DMRING_ORDER_SAFE, 10);
	pass_lap(1, PROMISE, 20 * MS);
	fill_with(1, 30 * MS);
	CHECK(dmring_core_may_install_at(&c, false) == 20 * MS + FENCE);
	CHECK(!dmring_core_may_install_at(&c, true));
	install(true, 30 * MS);
	CHECK(!dmring_core_excluded_until(&c));
}

/* Host 2 leads in a ring with hosts 3 and 4, which return each lap at once. */
static void start_as_first(void)
{
	static const u32 nodes[] = { 2, 3, 4 };
	struct dmring_core_cfg cfg = config(2);

	cfg.order = DMRING_ORDER_SAFE;
	init(&c, &cfg);
	CHECK(!dmring_core_set_hosts(&c, nodes, 3, 0, why));
	c.sizes.final = true;
	c.out.state = DMRING_SESSION_STREAM;
}

static void check_start(u16 returned, u16 reads, u64 now, u16 next, u16 next_reads)
{
	struct dmring_beat b;

	CHECK(!beat_on(DMRING_OUT, (struct dmring_beat){ .lap = returned, .version = reads }));
	b = tick(now);
	CHECK(b.lap == next && b.version == next_reads);
}

TEST(read_lease_the_first_host_answers_a_request_with_two_laps_at_once)
{
	start_as_first();
	check_start(0, 0, 10 * MS, 1, 0);
	check_start(1, 0, 11 * MS, 2, 0);
	check_start(2, 0, 12 * MS, 2, 0);
	check_start(2, 0, 200 * MS, 3, REST(188));

	check_start(3, ASK, 201 * MS, 4, PROMISE);
	check_start(4, ASK | PROMISE, 202 * MS, 5, PROMISE);
	check_start(5, ASK | PROMISE, 203 * MS, 5, PROMISE);
	CHECK(dmring_core_read_until(&c) == 202 * MS + LEASE);

	check_start(5, ASK | PROMISE, 400 * MS, 6, PROMISE | REST(197));
	check_start(6, PROMISE, 600 * MS, 7, 0);
}

TEST(read_lease_a_lap_that_starts_after_a_failure_does_not_extend_the_wait)
{
	struct dmring_view_record *rec = &c.change.record;

	start_as_first();
	c.reads.is_wanted = true;
	check_start(0, 0, 10 * MS, 1, ASK | PROMISE);
	check_start(1, ASK | PROMISE, 11 * MS, 2, ASK | PROMISE);
	check_start(2, ASK | PROMISE, 12 * MS, 2, ASK | PROMISE);
	check_start(2, ASK | PROMISE, 200 * MS, 3, ASK | PROMISE | REST(188));

	*rec = (struct dmring_view_record){ .count = 2, .host = { { 2, true }, { 3, true } } };
	CHECK(dmring_core_may_install_at(&c, false) == 12 * MS + FENCE);

	/* Host 1 can confirm this lap without another one from host 2. */
	start(DMRING_ORDER_SAFE, 10);
	pass_lap(1, PROMISE | REST(188), 200 * MS);
	fill_with(3, 210 * MS);
	CHECK(dmring_core_may_install_at(&c, false) == 200 * MS + FENCE);
}

TEST(read_lease_joining_hosts_wait_from_their_first_record_if_no_host_stays)
{
	start(DMRING_ORDER_SAFE, 10);
	fill_to_join(9, 1, false, 1000 * MS);
	fill_to_join(9, 2, false, 1200 * MS);
	CHECK(dmring_core_may_install_at(&c, false) == 1000 * MS + FENCE);
	CHECK(!dmring_core_may_install_at(&c, true));
}

TEST(read_lease_no_host_can_have_one_before_the_first_view)
{
	struct dmring_core_cfg cfg = config(2);

	cfg.order = DMRING_ORDER_SAFE;
	cfg.coordinated = true;
	init(&c, &cfg);
	CHECK(!dmring_core_current_until(&c) && !dmring_core_read_until(&c));

	fill_to_join(2, 1, false, 1000 * MS);
	CHECK(!dmring_core_may_install_at(&c, false));
	install(false, 1000 * MS);
	CHECK(!dmring_core_excluded_until(&c));
}

TEST(read_lease_a_joining_host_waits_later_if_no_staying_host_has_installed_its_view)
{
	start(DMRING_ORDER_SAFE, 10);
	fill_to_join(9, 1, true, 1000 * MS);
	CHECK(!dmring_core_may_install_at(&c, false));
	install(true, 1000 * MS);
	CHECK(dmring_core_excluded_until(&c) == 1000 * MS + FENCE);

	CHECK(!dmring_core_prepare(&c, 10, 1, false, INC, why));
	CHECK(dmring_core_may_install_at(&c, true) == 1000 * MS + FENCE);
	c.sizes.final = true;
	CHECK(!dmring_core_may_install_at(&c, true));
}
