// SPDX-License-Identifier: GPL-2.0-only
/* Tests of when express copies are sent, of what they prove, and of their links. */
#include "express-fixture.h"

#define MS	DMRING_NS_PER_MS

/*
 * Content and stability
 */

TEST(express_frame_has_the_causes_of_a_message_once)
{
	star_start(DMRING_ORDER_FIFO);
	star_add(2, 1, 0);
	CHECK(!star_put(2, 0));

	star_add(2, 2, 0);
	CHECK(star_carry(2, 0) == 2 && star_carry(0, 3) == 2);
	CHECK(dmring_retain_entry(&star_core(3)->retain, 0)->origin == 1);

	star_add(3, 3, 0);
	CHECK(star_put(3, 0) == DMRING_EXPRESS_HEAD + DMRING_WIRE_DATA);
}

TEST(express_new_link_repeats_what_the_last_one_may_have_lost)
{
	star_start(DMRING_ORDER_FIFO);
	star_add(0, 0, 0);
	star_add(1, 1, 0);
	CHECK(star_put(0, 1) && star_put(1, 0));

	star_connect(1);
	CHECK(star_carry(1, 0) == 1 && star_carry(0, 1) == 1);
}

TEST(express_copies_resume_when_the_ring_has_spread_a_long_message)
{
	star_start(DMRING_ORDER_FIFO);
	star_add(1, 1, DMRING_EXPRESS_COST);
	star_add(1, 1, 0);
	CHECK(!star_put(1, 0));

	star_add(0, 1, DMRING_EXPRESS_COST);
	dmring_retain_set_stable(&star_core(1)->retain, 1, 1);
	CHECK(star_carry(1, 0) == 1);
}

/* Host 1 sends a message of a steady load, and all hosts get a copy. */
static void spread(u8 order)
{
	star_start(order);
	star.mesh[1].express.own_at = star.now;
	star_add(1, 1, 0);
	star_round();
}

TEST(express_message_after_a_pause_is_confirmed_at_once)
{
	star_start(DMRING_ORDER_FIFO);
	star_add(1, 1, 0);
	star_round();
	star_round();
	CHECK(dmring_core_own_stable(star_core(1)) == 1);
}

TEST(express_hosts_confirm_at_once_only_if_somebody_waits)
{
	spread(DMRING_ORDER_FIFO);
	CHECK(!star_put(2, 0));

	CHECK(dmring_core_await(star_core(1), 1));
	star_round();
	CHECK(!dmring_core_own_stable(star_core(1)));
	star_round();
	CHECK(dmring_core_own_stable(star_core(1)) == 1);
}

TEST(express_stability_needs_all_hosts)
{
	spread(DMRING_ORDER_SAFE);
	dmring_mesh_down(&star.mesh[0], star_peer(0, 3), star.now, -ECONNRESET);
	CHECK(!star_carry(1, 0) && !star_carry(2, 0));
	CHECK(!star_stream(0, 1)->stable_seq && !star_core(0)->retain.order.stable);

	spread(DMRING_ORDER_SAFE);
	CHECK(!star_carry(1, 0) && !star_carry(3, 0));
	CHECK(!star_stream(0, 1)->stable_seq && !star_core(0)->retain.order.stable);
	star_round();
	CHECK(star_stream(1, 1)->stable_seq == 1 && star_core(3)->retain.order.stable == 1);
}

TEST(express_confirmation_covers_only_the_frames_that_arrived)
{
	spread(DMRING_ORDER_SAFE);
	star_add(0, 0, 0);
	for (u16 i = 1; i < STAR_HOSTS; i++)
		CHECK(star_put(0, i) && !star_carry(i, 0));
	CHECK(star_core(0)->retain.order.stable == 1);
}

/*
 * Limits
 */

/* The budget saves up 128 ms at 512 ns for each byte. A record counts 192 bytes beyond its cost. */
TEST(express_load_above_the_budget_stays_on_the_ring)
{
	u32 fits = 128 * MS / 512 / (1024 + 192), len = dmring_cost_payload(1024, 0);

	star_start(DMRING_ORDER_FIFO);
	for (u32 i = 0; i <= fits; i++) {
		star_add(0, 0, len);
		star_round();
	}
	CHECK(star_stream(1, 0)->have_seq == fits);

	star.now += MS;
	CHECK(star_carry(0, 1) == 1);
}

TEST(express_debt_of_a_stream_is_limited)
{
	star_start(DMRING_ORDER_FIFO);
	for (u32 i = 0; i < 100; i++)
		star_add(0, 0, DMRING_EXPRESS_COST);
	dmring_retain_set_stable(&star_core(0)->retain, 0, 100);
	star_add(0, 0, 0);
	CHECK(!star_put(0, 1));

	star.now += 128 * MS - 1;
	CHECK(!star_put(0, 1));
	star.now++;
	CHECK(star_put(0, 1) > DMRING_EXPRESS_HEAD);
}

TEST(express_link_has_64_kib_in_flight)
{
	star_start(DMRING_ORDER_FIFO);
	star_peer(1, 0)->express.flow = (struct dmring_express_flow){ .sent = -9, .acked = -9 };
	star_peer(0, 1)->express.flow.received = -9;
	star_peer(0, 1)->express.flow.reported = -9;

	for (u32 i = 0; i <= 8; i++) {
		star_add(1, 1, 8192 - DMRING_EXPRESS_HEAD - DMRING_WIRE_DATA);
		CHECK(star_carry(1, 0) == (i < 8 ? 1 : -ENODATA));
	}
	CHECK(!star_carry(0, 1) && star_carry(1, 0) == 1);
}

TEST(express_copies_pause_only_if_most_links_are_late)
{
	for (u16 late = 1; late <= 2; late++) {
		star_start(DMRING_ORDER_FIFO);
		for (u16 i = 0; i < late; i++)
			star.mesh[0].peer[i].express.flow.sent += 16 << 10;
		dmring_express_poll(&star.mesh[0], star.now);

		star.now += 100 * MS;
		star_add(0, 0, 0);
		CHECK((star_carry(0, 3) == 1) == (late == 1));
	}
}

/*
 * Cover
 */

static bool defers(u16 i)
{
	dmring_express_poll(&star.mesh[i], star.now);
	return dmring_core_defers(star_core(i), star.now);
}

TEST(express_ring_defers_covered_records_for_a_limited_time)
{
	struct dmring_core *c;

	spread(DMRING_ORDER_TOTAL);
	c = star_core(2);
	CHECK(defers(0) && defers(1) && defers(2) && c->deferred_for == DMRING_COVERED_DELAY);
	CHECK(dmring_core_defers(c, c->out.last_tx + DMRING_COVERED_DELAY - 1));
	CHECK(!dmring_core_defers(c, c->out.last_tx + DMRING_COVERED_DELAY));
}

TEST(express_broken_ring_defers_nothing)
{
	spread(DMRING_ORDER_FIFO);
	CHECK(defers(2));

	star_core(2)->closed = false;
	CHECK(!defers(2));
}

TEST(express_ring_does_not_defer_what_copies_leave_out)
{
	spread(DMRING_ORDER_TOTAL);
	CHECK(defers(1) && defers(2) && defers(3));

	star_add(2, 1, 0);
	CHECK(!dmring_core_defers(star_core(2), star.now) && !defers(2));
	star_core(3)->receipts.of[1].up = 1;
	CHECK(!defers(3));
	star_core(1)->window.want = 1;
	CHECK(!defers(1));
}

/* The next frame has only the short message. */
TEST(express_cover_ends_with_a_long_message_behind_a_short_one)
{
	spread(DMRING_ORDER_FIFO);
	star_add(0, 0, 0);
	CHECK(star_put(0, 1) && star.mesh[0].express.covers);

	star_add(0, 0, 0);
	star_add(0, 0, DMRING_EXPRESS_COST);
	CHECK(star_put(0, 1) && !star.mesh[0].express.covers);
}

TEST(express_cover_ends_on_all_hosts_when_a_link_fails)
{
	spread(DMRING_ORDER_TOTAL);
	dmring_mesh_down(&star.mesh[0], star_peer(0, 3), star.now, -ECONNRESET);
	CHECK(!defers(0) && defers(1));
	CHECK(!star_carry(0, 1) && !defers(1));
	CHECK(!star_put(0, 1));
}

/* Its confirmation would overtake the long message. */
TEST(express_cover_ends_when_a_host_cannot_confirm)
{
	spread(DMRING_ORDER_SAFE);
	star_add(3, 3, DMRING_EXPRESS_COST);
	star_round();
	CHECK(!defers(0) && !defers(1) && !star_core(0)->retain.order.stable);
}

/*
 * The link of host 1
 */

static enum dmring_mesh_act tick_after(u64 delay)
{
	star.now += delay;
	dmring_express_poll(&star.mesh[1], star.now);
	return dmring_mesh_tick(&star.mesh[1], star_peer(1, 0), star.now, star.why);
}

TEST(express_link_without_acknowledgements_is_closed_and_retried)
{
	u64 dead;

	star_start(DMRING_ORDER_FIFO);
	dead = star_core(1)->out.dead;
	CHECK(!tick_after(10 * dead));
	star_add(1, 1, 0);
	CHECK(star_put(1, 0));

	star.scheduled = 0;
	CHECK(!tick_after(2 * dead - 1) && !star.scheduled);
	CHECK(tick_after(1) == DMRING_MESH_TIMED_OUT && star.scheduled);
	CHECK(!tick_after(2 * dead - 1) && tick_after(1) == DMRING_MESH_CONNECT);
}

TEST(express_link_that_always_has_a_frame_in_flight_is_not_stalled)
{
	struct dmring_express_flow *flow;

	spread(DMRING_ORDER_FIFO);
	flow = &star_peer(1, 0)->express.flow;
	for (u32 i = 0; i < 10; i++) {
		CHECK(!tick_after(star_core(1)->out.dead / 2));
		CHECK(star_put(0, 1) == DMRING_EXPRESS_HEAD);

		/* A further frame leaves before the ack arrives. */
		flow->sent += DMRING_EXPRESS_HEAD;
		CHECK(!star_take(0, 1));
		star_peer(0, 1)->express.flow.received = flow->sent;
		CHECK(!star_put(0, 1));
	}
}

static enum dmring_path route_request(void)
{
	struct dmring_unicast p = { .kind = DMRING_UNICAST_REQUEST, .from = 2, .dest = 1 };
	struct dmring_sender sender = { };
	struct dmring_mesh_peer *peer;

	return dmring_mesh_route(&star.mesh[1], &sender, &p, 0, &peer);
}

TEST(express_link_stays_open_and_has_a_queue_only_for_requests)
{
	struct dmring_mesh *m = &star.mesh[1];
	u8 queue[STAR_QUEUE];

	star_start(DMRING_ORDER_FIFO);
	for (u32 i = 0; i < 2; i++) {
		CHECK(!tick_after(0) && dmring_mesh_deadline(m, star.now) == ~0ULL);

		star.scheduled = 0;
		CHECK(route_request() == DMRING_PATH_WAIT && star.scheduled);
		CHECK(tick_after(0) == DMRING_MESH_ALLOC);
		dmring_mesh_set_queue(m, star_peer(1, 0), queue);
		CHECK(route_request() == DMRING_PATH_DIRECT && !tick_after(0));

		CHECK(tick_after(DMRING_MESH_IDLE_NS) == DMRING_MESH_FREE && m->links == 1);
		dmring_mesh_set_queue(m, star_peer(1, 0), NULL);
	}
}

TEST(express_link_without_a_queue_asks_for_a_tick_when_a_request_arrives)
{
	struct dmring_channel_frame f = { .type = DMRING_CHANNEL_RECORD, .seq = 1, .len = 100 };

	star_start(DMRING_ORDER_FIFO);
	star.scheduled = 0;
	CHECK(dmring_mesh_receive(&star.mesh[1], star_peer(1, 0), &f, star.why) == 1);
	CHECK(star.scheduled && tick_after(0) == DMRING_MESH_ALLOC);
}
