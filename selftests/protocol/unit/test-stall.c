// SPDX-License-Identifier: GPL-2.0-only
/* Tests of what the sequencer of "order total" delivers after a stall. */
#include "express-fixture.h"

#define MS	DMRING_NS_PER_MS
#define BEAT	(50 * MS)
#define DEAD	(3 * BEAT)

/* The sequencer's clock. The clock of its links stands still, as during a suspend. */
static u64 now;

static void run_for(struct dmring_core *c, u64 ns)
{
	u64 end = now + ns;

	dmring_core_stall_tick(c, now);
	while (now < end) {
		now += BEAT;
		dmring_core_stall_tick(c, now);
	}
}

static struct dmring_core *start(void)
{
	star_start(DMRING_ORDER_TOTAL);
	run_for(star_core(0), 0);

	/* A steady sender asks for no confirmations. */
	star.mesh[0].express.own_at = star.now;
	return star_core(0);
}

/* Returns the number of records that the sequencer delivers. */
static u32 deliver(void)
{
	u32 count = 0;
	u64 no;

	if (dmring_core_must_check_stall(star_core(0)))
		dmring_core_check_stall(star_core(0), now);

	while (dmring_core_index(star_core(0), &no))
		count++;
	return count;
}

static u32 send_own(void)
{
	star_add(0, 0, 0);
	return deliver();
}

static u32 confirm(void)
{
	star_round();
	star_round();
	return deliver();
}

TEST(stall_counts_from_when_a_neighbour_can_time_out)
{
	start();
	now += DEAD - BEAT - MS;
	CHECK(send_own() == 1);

	now += MS;
	CHECK(!send_own());
	CHECK(confirm() == 1);
}

TEST(stall_limit_follows_the_shorter_timeout_of_a_neighbour)
{
	struct dmring_core *c = start();

	dmring_session_set_beat(&c->in, 150, 30);
	run_for(c, 0);
	now += 20 * MS;
	CHECK(!send_own());
}

TEST(stall_holds_a_copy_back_although_the_thread_has_run_since)
{
	struct dmring_core *c = start();

	now += DEAD;
	run_for(c, 10 * DEAD);

	star_add(1, 1, 0);
	CHECK(star_carry(1, 0) == 1);
	CHECK(!deliver());
	CHECK(confirm() == 1);
	CHECK(send_own() == 1);
}

TEST(stall_an_earlier_confirmation_proves_nothing)
{
	struct dmring_core *c = start();

	CHECK(send_own() == 1);
	now += DEAD;
	run_for(c, DEAD);

	dmring_order_set_stable(&c->retain, 1);
	CHECK(!send_own());
}

TEST(stall_doubt_lasts_until_the_ring_was_closed_for_a_dead_timeout)
{
	struct dmring_core *c = start();

	now += DEAD;
	c->closed = false;
	run_for(c, DEAD);

	c->closed = true;
	run_for(c, DEAD - BEAT);
	CHECK(!send_own());
	CHECK(confirm() == 1);
	CHECK(!send_own());

	run_for(c, BEAT);
	CHECK(send_own() == 2);
}

TEST(stall_a_broken_ring_is_none)
{
	struct dmring_core *c = start();

	c->closed = false;
	now = dmring_core_stall_tick(c, now);
	CHECK(send_own() == 1);
}

TEST(stall_matters_only_to_the_sequencer_of_order_total)
{
	start();
	CHECK(!star_core(1)->stall.is_watched);

	star_start(DMRING_ORDER_SAFE);
	CHECK(!star_core(0)->stall.is_watched);
}

TEST(stall_ends_with_hosts_of_every_version)
{
	for (u16 version = DMRING_WIRE_OLDEST; version <= DMRING_WIRE_NEWEST; version++) {
		struct ring *r = ring_new(&(struct ring_opts){
			.seed = 1, .hosts = 3, .order = DMRING_ORDER_TOTAL, .pipe = 8192,
			.max_msg = 100, .log = { 65536, 65536, 65536 }, .newest = { [1] = version },
		});
		struct dmring_core *c = &r->host[0].core;

		CHECK(!ring_settle(r));
		run_for(c, 0);
		now += DEAD;
		run_for(c, DEAD);
		CHECK(c->retain.order.awaits_stable);

		r->quiet = false;
		CHECK(!ring_steps(r, 100));
		CHECK(!ring_settle(r));
		dmring_core_check_stall(c, now);
		CHECK(!c->retain.order.awaits_stable);
		ring_free(r);
	}
}
