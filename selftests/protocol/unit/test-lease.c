// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the quorum lease on host 2 of three. The simulator tests it across view changes. */
#include "host.h"

#define LEASE	(2300 * MS)

/* A lap arrives at @now. Returns the lap that the host then sends, or 0 if none is due. */
static u16 pass_lap(u16 lap, u64 now)
{
	struct dmring_beat b = { .lap = lap };

	CHECK(!beat_on(DMRING_OUT, b));
	dmring_core_lease_tick(&c, now);
	if (!dmring_core_beat_due(&c, DMRING_IN, 0))
		return 0;
	CHECK(!dmring_wire_get_beat(buf, dmring_core_put_beat(&c, DMRING_IN, buf), &b, why));
	return b.lap;
}

static void close_ring(void)
{
	join();
	dmring_core_lease_tick(&c, 10 * MS);
}

TEST(lease_counts_from_the_start_of_a_lap_so_a_late_lap_does_not_renew_it)
{
	close_ring();
	CHECK(pass_lap(1, 20 * MS) == 1 && c.lease.confirmed == 10 * MS);
	CHECK(pass_lap(2, 30 * MS) == 2 && c.lease.confirmed == 20 * MS);
	CHECK(!pass_lap(2, 900 * MS) && c.lease.confirmed == 20 * MS);
	CHECK(dmring_core_lease_tick(&c, 20 * MS + LEASE - 1) == 20 * MS + LEASE);
	CHECK(!c.lease.changes);
	/* The host was paused, and this lap has waited in its socket. */
	CHECK(pass_lap(3, 60000 * MS) == 3 && c.lease.changes == 1);
	CHECK(pass_lap(4, 60100 * MS) == 4 && c.lease.changes == 2);
	/* The lease ends and is renewed between two ticks. */
	CHECK(pass_lap(5, 60000 * MS + LEASE) == 5 && c.lease.changes == 4);
}

TEST(lease_only_consecutive_laps_from_the_successor_count)
{
	close_ring();
	CHECK(pass_lap(7, 20 * MS) == 7 && pass_lap(65535, 30 * MS) == 65535);
	CHECK(!pass_lap(0, 40 * MS) && c.lease.confirmed == 10 * MS);
	CHECK(pass_lap(1, 50 * MS) == 1 && c.lease.confirmed == 30 * MS);
	CHECK(beat_on(DMRING_IN, (struct dmring_beat){
		.chain = 3, .log = 65536, .rec = c.rec, .version = 9, .lap = 1 }) == -EPROTO);
}

TEST(lease_a_prepared_host_passes_no_lap_on)
{
	close_ring();
	CHECK(pass_lap(1, 20 * MS) == 1);
	CHECK(!dmring_core_prepare(&c, 2, 1, false, 1, why));
	CHECK(!pass_lap(2, 30 * MS) && c.lease.confirmed == 10 * MS);
}

TEST(lease_a_longer_dead_timeout_applies_only_after_a_renewal)
{
	close_ring();
	CHECK(pass_lap(1, 20 * MS) == 1 && pass_lap(2, 30 * MS) == 2);
	dmring_core_set_dead(&c, 60000);
	CHECK(dmring_core_lease_tick(&c, 40 * MS) == 20 * MS + LEASE);
	CHECK(dmring_core_lease_tick(&c, 9000 * MS) == ~0ULL && c.lease.changes == 1);
	CHECK(pass_lap(3, 9100 * MS) == 3 && c.lease.ms == 2300);
	CHECK(pass_lap(4, 9150 * MS) == 4 && c.lease.ms == 122000);
	dmring_core_set_dead(&c, 150);
	CHECK(dmring_core_lease_tick(&c, 9200 * MS) == 9100 * MS + LEASE && c.lease.ms == 2300);
}

/* Like pass_lap(), with a wish and a grant (ms). Returns the wish that the host passes on. */
static u32 pass_grant(u16 lap, u32 wish, u32 grant, u64 now)
{
	CHECK(!beat_on(DMRING_OUT, (struct dmring_beat){ .lap = lap, .log = wish, .rec = grant }));
	dmring_core_lease_tick(&c, now);
	return c.lease.lap.wish;
}

TEST(lease_a_longer_one_is_used_only_after_all_hosts_have_seen_its_grant)
{
	close_ring();
	dmring_core_set_dead(&c, 12000);
	CHECK(pass_grant(5, 2300, 2300, 20 * MS) == 26000);
	CHECK(pass_grant(6, 2300, 26000, 30 * MS) == 26000 && c.lease.ms == 2300);
	CHECK(pass_grant(7, 2300, 26000, 40 * MS) == 26000 && c.lease.ms == 26000);
	CHECK(beat_on(DMRING_OUT, (struct dmring_beat){ .lap = 8, .rec = ~0U }) == -EPROTO);
}

TEST(lease_the_fence_covers_another_hosts_lease_until_that_has_ended)
{
	u64 now = 100000 * MS, covered = now + DMRING_FENCE_MS(26000) * MS;
	u16 lap = 6;

	close_ring();
	CHECK(pass_grant(5, 2300, 26000, 20 * MS) == 2300 && c.lease.ms == 2300);
	for (; now < covered; now += 100 * MS)
		CHECK(pass_grant(lap++, 2300, 2300, now) == 2300 && c.lease.longest == 26000);
	CHECK(pass_grant(1, 2300, 2300, now - 1) == 26000);
	covered = now + 2 * DMRING_FENCE_MS(26000) * MS;
	for (lap = 2; now < covered; now += 100 * MS)
		pass_grant(lap++, 2300, 2300, now);
	CHECK(pass_grant(lap, 2300, 2300, now + 1000 * MS) && c.lease.longest == 2300);
}
