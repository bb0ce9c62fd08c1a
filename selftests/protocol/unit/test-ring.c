// SPDX-License-Identifier: GPL-2.0-only
/* Tests of whole rings: exactly-once, in-order delivery despite link cuts and stalls. */
#include "ring.h"

/* Rounds of each random test */
static u32 rounds(u32 n)
{
	const char *percent = getenv("DMRING_ROUNDS");

	return percent ? n * atoi(percent) / 100 + 1 : n;
}

static u64 total_sent(const struct ring *r)
{
	u64 n = 0;
	u16 i;

	for (i = 0; i < r->o.hosts; i++)
		n += r->host[i].sent;
	return n;
}

static void check_ok(const char *violation)
{
	if (violation)
		check_failed(__FILE__, __LINE__, violation);
}

/* Totals that show that the random tests exercised something */
static u64 messages, cuts, full;

/* Run for @steps, then let it settle. Something must have been sent. */
static void run(const struct ring_opts *o, u64 steps)
{
	struct ring *r = ring_new(o);
	const char *wrong = ring_steps(r, steps);

	check_ok(wrong ? wrong : ring_settle(r));
	CHECK(wrong || total_sent(r) >= o->hosts);
	messages += total_sent(r);
	cuts += r->cut_count;
	full += r->full;
	ring_free(r);
}

static void report(void)
{
	printf("# %llu messages, %llu cuts, %llu full windows\n", messages, cuts, full);
	CHECK(messages && full);
}

/* Some rings have a host of release 1.4. The period of 11 is that of no other option. */
static struct ring_opts options(u64 seed, u16 hosts)
{
	struct ring_opts o = { .seed = seed, .hosts = hosts, .max_msg = 2000, .pipe = 8192 };
	u16 i;

	for (i = 0; i < hosts; i++)
		o.log[i] = 65536;
	if (seed % 11 % 2)
		o.newest[0] = DMRING_WIRE_OLDEST;
	return o;
}

TEST_SLOW(ring_2_to_8_hosts_undisturbed)
{
	u16 n;

	for (n = 2; n <= 8 && !kself_has_failed(); n++) {
		struct ring_opts o = options(n, n);

		run(&o, 20000);
	}
	report();
}

TEST_SLOW(ring_links_cut_at_any_byte)
{
	u32 i;

	for (i = 0; i < rounds(30) && !kself_has_failed(); i++) {
		struct ring_opts o = options(1000 + i, 2 + i % 7);

		o.cuts = i % 2 ? 500 : 3000;
		run(&o, 30000);
	}
	report();
}

TEST_SLOW(ring_stalled_hosts_and_readers)
{
	u32 i;

	for (i = 0; i < rounds(20) && !kself_has_failed(); i++) {
		struct ring_opts o = options(2000 + i, 2 + i % 7);

		o.stalls = 200 + i * 50;
		run(&o, 30000);
	}
	report();
}

/* Everything at once: sizes, logs, identity, narrow pipes. */
TEST_SLOW(ring_mixed_faults_and_sizes)
{
	u32 i;
	u16 k;

	for (i = 0; i < rounds(30) && !kself_has_failed(); i++) {
		struct ring_opts o = options(3000 + i, 2 + i % 7);
		u64 s = i;

		o.identify = i % 2;
		o.max_msg = i % 3 ? i % 5 * 100 : 0;
		o.cfg_max = i % 4 ? 0 : 1500;
		o.pipe = 2200 + rnd_below(&s, 20000);
		o.cuts = 300 + rnd_below(&s, 5000);
		o.stalls = 300 + rnd_below(&s, 5000);
		for (k = 0; k < o.hosts; k++)
			o.log[k] = 65536 << rnd_below(&s, 3);
		run(&o, 30000);
	}
	report();
}

/* All hosts deliver the same sequence despite link faults. With "safe", never too early. */
static void ordered_ring(u8 order)
{
	u32 i;

	for (i = 0; i < rounds(40) && !kself_has_failed(); i++) {
		struct ring_opts o = options(3500 + i, 1 + i % 8);
		u64 s = i;

		o.order = order;
		o.identify = i % 2;
		o.max_msg = i % 3 ? i % 5 * 100 : 0;
		o.pipe = 2200 + rnd_below(&s, 20000);
		o.cuts = i % 4 ? 300 + rnd_below(&s, 5000) : 0;
		o.stalls = i % 3 ? 300 + rnd_below(&s, 5000) : 0;
		if (o.hosts > 1)
			run(&o, 30000);
	}
	report();
}

TEST_SLOW(ring_order_total_one_sequence_on_all_hosts)
{
	ordered_ring(DMRING_ORDER_TOTAL);
}

TEST_SLOW(ring_order_safe_delivered_only_when_all_hosts_have_it)
{
	ordered_ring(DMRING_ORDER_SAFE);
}

TEST_SLOW(ring_128_hosts)
{
	struct ring_opts o = options(4000, DMRING_HOSTS_MAX);
	u16 i;

	for (i = 0; i < o.hosts; i++)
		o.log[i] = DMRING_HOSTS_MAX * DMRING_LOG_HOST;
	o.max_msg = 200;
	run(&o, 200000);
	o.cuts = 2000;
	if (!kself_has_failed())
		run(&o, 200000);
	report();
}

static u32 slow_hosts(const struct ring *r)
{
	u32 mask = 0;
	u16 i;

	for (i = 0; i < r->o.hosts; i++)
		mask |= (u32)r->host[i].slow << i;
	return mask;
}

/* A reader that never reads stalls the ring. Only its host reports a slow reader. */
TEST_SLOW(ring_a_reader_that_never_reads)
{
	u16 n;

	for (n = 2; n <= 8 && !kself_has_failed(); n++) {
		struct ring_opts o = options(5000 + n, n);
		struct ring *r = ring_new(&o);
		u64 sent;

		r->host[n - 1].reader_stalled = ~0ULL;
		CHECK(!ring_steps(r, 60000));
		CHECK(slow_hosts(r) == 1U << (n - 1));
		sent = total_sent(r);
		CHECK(!ring_steps(r, 20000));
		CHECK(total_sent(r) == sent);
		CHECK(!ring_settle(r));
		ring_free(r);
	}
}

/* No reader is reported as slow while a link is down, and the ring recovers afterwards. */
TEST_SLOW(ring_a_stalled_host)
{
	struct ring_opts o = options(6000, 4);
	struct ring *r = ring_new(&o);

	CHECK(!ring_steps(r, 20000));
	r->host[2].stalled = r->now + 1000000000000ULL;
	CHECK(!ring_steps(r, 60000));
	CHECK(!r->host[0].core.closed && !r->host[1].core.closed);
	CHECK(!(slow_hosts(r) & 7));
	CHECK(!ring_settle(r));
	ring_free(r);
}

/* No message is sequenced before all hosts are connected. */
TEST_SLOW(ring_nothing_is_sent_before_the_ring_has_closed)
{
	struct ring_opts o = options(7000, 4);
	struct ring *r = ring_new(&o);
	u16 i;

	r->host[2].stalled = r->now + 1000000000000ULL;
	CHECK(!ring_steps(r, 40000));
	CHECK(!total_sent(r));
	r->host[2].stalled = 0;
	CHECK(!ring_steps(r, 40000));
	for (i = 0; i < 4; i++)
		CHECK(r->host[i].sent);
	CHECK(!ring_settle(r));
	ring_free(r);
}

/* Hosts agree on the newest common protocol version, also while links are cut. */
TEST_SLOW(ring_mixed_protocol_versions)
{
	u64 s = 1;
	u32 i;
	u16 k;

	for (i = 0; i < 60 && !kself_has_failed(); i++) {
		struct ring_opts o = options(9000 + i, 2 + i % 5);
		u16 least = ~0;
		struct ring *r;

		o.cuts = i % 2 ? 0 : 500;
		for (k = 0; k < o.hosts; k++) {
			o.newest[k] = DMRING_WIRE_NEWEST - !rnd_below(&s, 4);
			least = min(least, o.newest[k]);
		}
		r = ring_new(&o);
		for (k = 0; k < o.hosts; k++)
			CHECK(!dmring_core_has_protocol_10(&r->host[k].core));
		check_ok(ring_steps(r, 5000));
		check_ok(ring_settle(r));
		for (k = 0; k < o.hosts; k++)
			CHECK(dmring_core_has_protocol_10(&r->host[k].core) == (least == 10));
		CHECK(total_sent(r));
		ring_free(r);
	}
}

static bool all_stale(const struct ring *r)
{
	return r->host[0].core.out.err == -ESTALE && r->host[1].core.in.err == -ESTALE &&
	       r->host[1].core.out.err == -ESTALE && r->host[2].core.in.err == -ESTALE;
}

/* A restarted host is permanently rejected on both links, with an error message. */
TEST_SLOW(ring_a_restarted_host_is_rejected)
{
	struct ring_opts o = options(8000, 3);
	struct ring *r = ring_new(&o);
	u16 i;

	CHECK(!ring_steps(r, 20000));
	ring_restart(r, 1);
	check_ok(ring_steps(r, 60000));
	/* The latest attempt may have hit one of the fixture's random connection failures. */
	for (i = 0; i < 600 && !all_stale(r); i++)
		check_ok(ring_steps(r, 100));
	for (i = 0; i < 3; i++)
		CHECK(!r->host[i].core.closed);
	CHECK(all_stale(r));
	CHECK(strstr(r->host[0].core.out.why, "host 2 was restarted"));
	CHECK(strstr(r->host[1].core.in.why, "host 2 was restarted"));
	CHECK(strstr(r->host[1].core.out.why, "host 2 was restarted"));
	CHECK(strstr(r->host[2].core.in.why, "host 2 was restarted"));
	CHECK(!r->host[1].sent);
	ring_free(r);
}
