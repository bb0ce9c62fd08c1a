// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the quorum lease on host 2 of three. The simulator tests it across view changes. */
#include "host.h"
#include "test.h"

#define LEASE	(2300 * MS)

static int hear(enum dmring_dir dir, struct dmring_beat b)
{
	dmring_wire_put_beat(buf, &b);
	CHECK(!dmring_core_frame(&c, dir, 6 * MS, 0, buf, &f, &act));
	return dmring_core_head(&c, dir, 6 * MS, 0, &f, buf, &rx, &act);
}

/* A lap arrives at @now. Returns the lap that the host then sends, or 0 if none is due. */
static u16 pass_lap(u16 lap, u64 now)
{
	struct dmring_beat b = { .lap = lap };

	CHECK(!hear(DMRING_OUT, b));
	dmring_core_lease_tick(&c, now);
	if (!dmring_core_beat_due(&c, DMRING_IN, 0))
		return 0;
	CHECK(!dmring_wire_get_beat(buf, dmring_core_put_beat(&c, DMRING_IN, buf), &b, why));
	return b.lap;
}

static void close_ring(u16 version)
{
	boot(&c, 2);
	CHECK(!greet(1, NULL) && !greet(3, NULL));
	CHECK(!hear(DMRING_IN, (struct dmring_beat){
		.chain = 3, .log = 65536, .rec = c.rec, .version = version }));
	dmring_core_lease_tick(&c, 10 * MS);
}

static void late_lap(void)
{
	close_ring(6);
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

static void lap_numbers(void)
{
	close_ring(6);
	CHECK(pass_lap(7, 20 * MS) == 7 && pass_lap(65535, 30 * MS) == 65535);
	CHECK(!pass_lap(0, 40 * MS) && c.lease.confirmed == 10 * MS);
	CHECK(pass_lap(1, 50 * MS) == 1 && c.lease.confirmed == 30 * MS);
	CHECK(hear(DMRING_IN, (struct dmring_beat){
		.chain = 3, .log = 65536, .rec = c.rec, .version = 6, .lap = 1 }) == -EPROTO);
}

static void prepared(void)
{
	close_ring(6);
	CHECK(pass_lap(1, 20 * MS) == 1);
	CHECK(!dmring_core_prepare(&c, 2, 1, false, 1, why));
	CHECK(!pass_lap(2, 30 * MS) && c.lease.confirmed == 10 * MS);
}

static void longer_timeout(void)
{
	close_ring(6);
	CHECK(pass_lap(1, 20 * MS) == 1 && pass_lap(2, 30 * MS) == 2);
	dmring_core_set_dead(&c, 60000, false);
	CHECK(dmring_core_lease_tick(&c, 40 * MS) == 20 * MS + LEASE);
	CHECK(dmring_core_lease_tick(&c, 9000 * MS) == ~0ULL && c.lease.changes == 1);
	CHECK(pass_lap(3, 9100 * MS) == 3 && c.lease.ms == 122000);
	dmring_core_set_dead(&c, 150, false);
	CHECK(dmring_core_lease_tick(&c, 9200 * MS) == ~0ULL && c.lease.ms == 2300);
}

static void version_5(void)
{
	close_ring(0);
	CHECK(c.lease.confirmed == DMRING_CONFIRMED_UNKNOWN);
	CHECK(dmring_core_lease_tick(&c, 60000 * MS) == ~0ULL && !c.lease.changes);
	CHECK(hear(DMRING_OUT, (struct dmring_beat){ .lap = 1 }) == -EPROTO);
}

const struct test lease_tests[] = {
	{ "lease: counts from the start of a lap, so a late lap does not renew it", late_lap },
	{ "lease: only consecutive laps from the successor count", lap_numbers },
	{ "lease: a prepared host passes no lap on", prepared },
	{ "lease: a longer dead timeout applies only after a renewal", longer_timeout },
	{ "lease: unknown while a host has version 5", version_5 },
	{ NULL, NULL },
};
