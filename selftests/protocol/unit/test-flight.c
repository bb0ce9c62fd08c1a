// SPDX-License-Identifier: GPL-2.0-only
/* The limit on data in flight, for a stream through one bottleneck */
#include "unit.h"

#define TICK		100000ULL	/* ns */
#define MSEC		DMRING_NS_PER_MS
#define WINDOW		(64U << 20)
#define QUEUE_MAX	(1U << 16)

/* @rate: bytes a second. @lap: the round trip without the bottleneck. Times are in ns. */
static struct path {
	u64 rate;
	u64 lap;
	u32 cost;
	u16 speedup;

	struct dmring_retain r;
	struct dmring_flight f;
	u64 now;
	u64 busy_until;
	u64 stable_at[QUEUE_MAX];
} p;

struct outcome {
	u64 percent;	/* of the bottleneck's rate */
	u64 queue_ms;	/* the longest wait for it */
};

static void start(u64 rate, u64 lap_ms, u32 cost)
{
	p = (struct path){ rate, lap_ms * MSEC, cost, .r.hosts = 5, .now = 1000 * MSEC };
	dmring_flight_init(&p.f, &p.r);
}

static bool try_send(void)
{
	struct dmring_origin *own = p.r.origin;

	if ((own->have_seq - own->stable_seq + 1) * p.cost > WINDOW)
		return false;
	if (own->have_cost + p.cost > p.f.free_until &&
	    dmring_flight_admit(&p.f, &p.r, p.cost, WINDOW, p.now) == DMRING_FLIGHT_WAIT)
		return false;

	p.busy_until = max(p.busy_until, p.now) + p.cost * 1000 * MSEC / p.rate;
	p.stable_at[own->have_seq++ % QUEUE_MAX] = p.busy_until + p.lap;
	own->have_cost += p.cost;
	return true;
}

static void acknowledge(void)
{
	struct dmring_origin *own = p.r.origin;

	while (own->stable_seq < own->have_seq && p.stable_at[own->stable_seq % QUEUE_MAX] <= p.now)
		own->stable_seq++;

	if (p.f.limit.probe.end && p.f.limit.probe.end <= own->stable_seq)
		dmring_flight_adjust(&p.f, p.now / (200 * MSEC), p.speedup ?: 1, p.now);
}

static struct outcome stream(u64 seconds)
{
	u64 end = p.now + seconds * 1000 * MSEC, before = p.r.origin->stable_seq;
	struct outcome o = { };

	for (; p.now < end; p.now += TICK) {
		acknowledge();
		while (try_send())
			o.queue_ms = max(o.queue_ms, (p.busy_until - p.now) / MSEC);
	}

	o.percent = 100 * (p.r.origin->stable_seq - before) * p.cost / seconds / p.rate;
	return o;
}

TEST(flight_keeps_a_narrow_link_full_and_its_queue_short)
{
	struct outcome o;

	start(12500000, 3, 1024);
	o = stream(60);
	CHECK(o.percent >= 98 && o.queue_ms <= 30);
}

TEST(flight_fills_a_long_path)
{
	start(125000000, 50, 4096);
	stream(1);
	CHECK(stream(20).percent >= 97);
}

TEST(flight_is_not_misled_by_express_copies)
{
	start(125000000, 20, 4096);
	p.speedup = 5;
	stream(1);

	p.lap *= 5;
	p.speedup = 1;
	stream(1);
	CHECK(stream(2).percent >= 80);
}

TEST(flight_follows_a_changing_path)
{
	start(125000000, 3, 4096);
	stream(5);

	p.rate /= 10;
	stream(3);
	CHECK(stream(10).queue_ms <= 35);

	p.lap = 100 * MSEC;
	stream(10);
	CHECK(stream(10).percent >= 90);
}

TEST(flight_has_a_large_message_for_each_link)
{
	start(12500000, 3, 1024);
	stream(5);

	p.cost = 1U << 20;
	p.lap = 3 * 84 * MSEC;
	stream(1);
	CHECK(stream(30).percent >= 90);
}

TEST(flight_lets_senders_continue_in_an_outage)
{
	start(12500000, 100000, 4096);
	stream(1);
	CHECK(p.r.origin->have_cost < 1 << 20);

	stream(1);
	CHECK(p.r.origin->have_cost >> 20 == 2);
}

static u64 sent_in_outage(u64 rate)
{
	start(rate, 3, 4096);
	stream(10);

	p.lap = 100000 * MSEC;
	stream(5);
	return (p.r.origin->have_seq - p.r.origin->stable_seq) * p.cost;
}

TEST(flight_sends_in_an_outage_what_the_links_can_soon_carry)
{
	CHECK(sent_in_outage(1250000) < 2 * 1250000);
	CHECK(sent_in_outage(125000000) > 32 << 20);
}

/* On this link, the 2 MiB of a new stream would take over 3 s. */
TEST(flight_remembers_a_narrow_link_in_the_next_view)
{
	start(625000, 3, 4096);
	stream(10);

	p.r.origin->stable_seq = p.r.origin->have_seq;
	dmring_flight_init(&p.f, &p.r);
	p.lap = 100000 * MSEC;
	CHECK(stream(5).queue_ms < 2000);
}
