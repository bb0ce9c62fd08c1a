// SPDX-License-Identifier: GPL-2.0-only
/*
 * The window of a channel, on a model of a link with a rate and a delay
 *
 *	host 2 -- records --> bottleneck -- delay --> host 3
 *	       <-------------- delay -------- acks --'
 */
#include <stdlib.h>

#include "host.h"
#include "direct-links/mesh-internal.h"

#define SMALLEST	(256U << 10)
#define RECORD		32000U		/* bytes of payload */
#define FRAME		(DMRING_CHANNEL_HEAD + DMRING_WIRE_UNICAST + RECORD)
#define STEP		(MS / 10)
#define ACKS_MAX	1024U
#define ENDLESS		(~0U)
#define MBIT		125U		/* bytes in 1 ms */

static struct path {
	struct dmring_exchange x;
	struct dmring_mesh mesh;
	struct dmring_mesh_peer *peer;
	struct dmring_sender sender;
	struct dmring_channel far;	/* host 3, whose own queue has grown */
	u64 now;
	u64 round_trip;
	u32 rate;			/* bytes in 1 ms */
	u64 busy_until;			/* of the bottleneck */
	u64 longest_wait;		/* in front of the bottleneck */
	u32 unsent;			/* records */
	bool has_no_memory;
	u32 head, tail;
	struct {
		u64 at;
		u32 seq;
	} ack[ACKS_MAX];
} p;

static void nothing(void *ring)
{
	(void)ring;
}

static const struct dmring_exchange_ops ops = { .retry = nothing, .due = nothing };

static void start(u32 mbit, u32 round_trip_ms)
{
	free(p.peer ? p.peer->ch.queue : NULL);
	p = (struct path){
		.x.ops = &ops, .now = 1000 * MS, .rate = mbit * MBIT,
		.round_trip = round_trip_ms * MS,
	};
	boot(&c, 2);
	disable_copies(&c);
	c.sizes.final = true;

	dmring_mesh_init(&p.mesh, &c, &p.x, nothing, SMALLEST);
	p.peer = dmring_mesh_peer(&p.mesh, 3);
	p.far = p.peer->ch;
	p.far.size *= DMRING_MESH_GROWTH;

	dmring_mesh_up(&p.mesh, p.peer, &p, p.now, 60000);
	dmring_mesh_set_round_trip(p.peer, p.round_trip);
	dmring_mesh_set_queue(&p.mesh, p.peer, malloc(SMALLEST));
}

/* The record at the queue's position @at crosses the link. Its header must be intact. */
static void transmit(u64 at)
{
	struct dmring_channel_frame f;

	dmring_channel_peek(&p.peer->ch, at, false, &f);
	CHECK(f.len == FRAME && dmring_channel_receive(&p.far, &f, why) == 1);

	p.busy_until = max(p.busy_until, p.now);
	p.longest_wait = max(p.longest_wait, p.busy_until - p.now);
	p.busy_until += FRAME * MS / p.rate;
	if (!p.far.ack_due)
		return;

	p.far.ack_due = false;
	p.far.owed = 0;
	p.ack[p.tail % ACKS_MAX].at = p.busy_until + p.round_trip;
	p.ack[p.tail++ % ACKS_MAX].seq = p.far.have;
}

static void send_records(void)
{
	const struct dmring_unicast request = {
		.kind = DMRING_UNICAST_REQUEST, .from = 2, .dest = 3, .no = 1, .name = "work",
	};
	struct dmring_channel_output out;
	u64 at = p.peer->ch.gathered;

	for (; p.unsent && dmring_channel_has_space(&p.peer->ch, RECORD); p.unsent--)
		dmring_mesh_append(&p.mesh, &p.sender, p.peer, &request, NULL, RECORD);
	if (p.unsent)
		dmring_mesh_held_back(p.peer, p.now);

	dmring_mesh_gather(&p.mesh, p.peer, &out);
	for (; at != p.peer->ch.tail.at; at += FRAME) {
		p.peer->active = true;
		transmit(at);
	}
	dmring_mesh_sent(&p.mesh, p.peer);
}

static void take_acks(void)
{
	for (; p.head != p.tail && p.ack[p.head % ACKS_MAX].at <= p.now; p.head++) {
		CHECK(dmring_channel_ack(&p.peer->ch, p.ack[p.head % ACKS_MAX].seq, why) >= 0);
		if (dmring_mesh_probe_is_back(p.peer))
			dmring_mesh_adjust(&p.mesh, p.peer, p.now);
	}
}

static void tick(void)
{
	enum dmring_mesh_act act = dmring_mesh_tick(&p.mesh, p.peer, p.now, why);

	CHECK(act != DMRING_MESH_TIMED_OUT);
	p.peer->needed_from = p.peer->ch.tail.at;
	if (act == DMRING_MESH_FREE)
		free(dmring_mesh_set_queue(&p.mesh, p.peer, NULL));
	else if (act == DMRING_MESH_RESIZE && p.has_no_memory)
		dmring_mesh_keep_queue(&p.mesh, p.peer);
	else if (act == DMRING_MESH_RESIZE)
		free(dmring_mesh_move_queue(&p.mesh, p.peer, malloc(p.peer->window.queue_size)));
}

/* Offer @records, and let @ms pass. Returns the percentage of the link's rate that was used. */
static u32 run(u32 records, u32 ms)
{
	u64 end = p.now + ms * MS, before = p.peer->ch.acked.at;

	p.unsent = records;
	p.longest_wait = 0;
	for (; p.now < end; p.now += STEP) {
		take_acks();
		tick();
		send_records();
	}
	return 100 * (p.peer->ch.acked.at - before) / ((u64)p.rate * ms);
}

TEST(window_fills_a_long_link_and_queues_about_one_round_trip)
{
	static const u32 links[][2] = { { 100, 50 }, { 500, 50 }, { 1000, 20 }, { 5000, 2 } };

	for (u32 i = 0; i < ARRAY_SIZE(links); i++) {
		start(links[i][0], links[i][1]);
		run(ENDLESS, 1000);
		CHECK(run(ENDLESS, 1000) >= 97 && p.peer->ch.window > SMALLEST);
		CHECK(p.longest_wait < p.round_trip * 3 / 2 + 10 * MS);
	}
}

TEST(window_of_a_short_or_slow_link_stays_smallest)
{
	static const u32 links[][2] = { { 100, 1 }, { 100, 2 }, { 10, 20 }, { 10000, 0 } };

	for (u32 i = 0; i < ARRAY_SIZE(links); i++) {
		start(links[i][0], links[i][1]);
		run(ENDLESS, 1000);
		CHECK(p.peer->ch.window == SMALLEST && p.peer->ch.size == SMALLEST);
	}
}

TEST(window_grows_until_a_burst_needs_no_acknowledgement)
{
	start(1000, 20);
	for (u32 i = 0; i < 5; i++)
		run(33, 200);

	run(33, 1);
	CHECK(!p.unsent && p.peer->ch.size == 8 * SMALLEST);
}

TEST(window_has_an_upper_limit)
{
	start(10000, 50);
	run(ENDLESS, 1000);
	CHECK(p.peer->ch.window == DMRING_MESH_GROWTH * SMALLEST);
	CHECK(p.peer->ch.size == p.peer->ch.window);
}

TEST(window_shrinks_with_the_link_even_if_it_never_fills)
{
	start(5000, 2);
	run(ENDLESS, 100);
	run(0, 100);
	CHECK(p.peer->ch.window > 40 * FRAME);

	p.rate = 100 * MBIT;
	for (u32 i = 0; i < 10; i++)
		run(33, 100);
	CHECK(p.peer->ch.window == SMALLEST);
}

TEST(window_returns_the_memory_that_it_does_not_use)
{
	start(1000, 20);
	run(ENDLESS, 500);
	CHECK(p.peer->ch.size > SMALLEST);

	for (u64 end = p.now + DMRING_MESH_IDLE_NS * 5 / 2; p.now < end; p.now += 990 * MS) {
		run(1, 25);
		/* The peer's tick sends the deferred ACK. */
		dmring_channel_ack(&p.peer->ch, p.far.have, why);
	}
	CHECK(p.peer->ch.queue && p.peer->ch.size == SMALLEST && p.peer->ch.window == SMALLEST);
}

TEST(window_starts_again_on_a_new_link_and_loses_no_record)
{
	struct dmring_channel *ch;
	struct dmring_relay r;
	u32 seq;

	start(1000, 20);
	run(ENDLESS, 500);
	ch = &p.peer->ch;
	dmring_mesh_down(&p.mesh, p.peer, p.now, -ECONNRESET);
	CHECK(ch->window == SMALLEST && dmring_channel_load(ch) > SMALLEST);

	/* The queue must stay until its records fit into a smaller one, and are not being sent. */
	CHECK(!dmring_mesh_tick_window(&p.mesh, p.peer, p.now));
	for (seq = ch->acked.seq; dmring_mesh_next_relay(&p.mesh, &r); seq++) {
		CHECK(r.f.seq == seq + 1);
		dmring_mesh_relayed(&p.mesh, &r);
	}
	CHECK(seq == ch->tail.seq && dmring_channel_ack(ch, seq, why) > 0);

	ch->sending = true;
	CHECK(!dmring_mesh_tick_window(&p.mesh, p.peer, p.now));
	ch->sending = false;
	CHECK(dmring_mesh_tick_window(&p.mesh, p.peer, p.now));
	CHECK(p.peer->window.queue_size == SMALLEST);
}

TEST(window_without_memory_keeps_working_and_grows_later)
{
	start(1000, 20);
	p.has_no_memory = true;
	CHECK(run(ENDLESS, 500) >= 5 && p.peer->ch.window == SMALLEST);

	p.has_no_memory = false;
	run(ENDLESS, 500);
	CHECK(run(ENDLESS, 500) >= 97);
}

TEST(window_ignores_an_unknown_round_trip_and_its_own_queue)
{
	start(100, 1);
	dmring_mesh_set_round_trip(p.peer, 20 * MS);
	CHECK(p.peer->window.base == MS);

	dmring_mesh_up(&p.mesh, p.peer, &p, p.now, 60000);
	dmring_mesh_set_round_trip(p.peer, ~0U * 1000ULL);
	run(ENDLESS, 200);
	CHECK(!p.peer->window.base && p.peer->ch.window == SMALLEST);
}

TEST(window_moves_a_wrapped_queue_with_all_that_is_still_needed)
{
	u8 small[64], large[256], back[64];
	struct dmring_channel ch = { .queue = small, .size = sizeof(small), .tail.at = 266 };

	for (u32 i = 0; i < sizeof(small); i++)
		small[i] = i;
	dmring_channel_copy(&ch, ch.tail.at - sizeof(small), large, sizeof(large));
	for (u32 at = ch.tail.at - sizeof(small); at < ch.tail.at; at++)
		CHECK(large[at % sizeof(large)] == at % sizeof(small));

	ch.queue = large;
	ch.size = sizeof(large);
	dmring_channel_copy(&ch, ch.tail.at - sizeof(back), back, sizeof(back));
	CHECK(!memcmp(back, small, sizeof(small)));
}
