// SPDX-License-Identifier: GPL-2.0-only
/* Tests of receipts, and of the checks of ACK and HELLO in a ring with express copies. */
#include "host.h"

#define OWN	1	/* the index of host 2 */
#define ORDER	3	/* the index of the receipt for the total order */

static int receipt_in(u32 index, u64 value)
{
	dmring_wire_put_receipt(buf, 0, index, value);
	dmring_wire_put_receipts(buf, 1);
	return receive_frame(&c, DMRING_IN, buf);
}

/* Send all receipts that may be sent. Returns the one for @index, or 0. */
static u64 receipt_out(u32 index)
{
	u32 found, len = dmring_receipts_encode(&c.receipts, &c.ack, &c.retain, buf);

	for (int i = 0; i < dmring_wire_get_receipts(len, why); i++) {
		u64 value = dmring_wire_get_receipt(buf, i, &found);

		if (found == index)
			return value;
	}
	return 0;
}

/* The log has two messages of host 1 with their positions, and an own message. None is sent. */
static void start(void)
{
	join_with_copies();
	record_in(message(1, 1));
	record_in(message(1, 2));
	CHECK(!order_in((struct dmring_order_frame){
		.view = 1, .inc = 101, .count = 1, .run = { { 1, 2 } },
	}));
	dmring_core_add(&c, 0, 0, 10);
}

static void start_as_sequencer(void)
{
	join_with_copies();
	c.retain.order.sequencer = OWN;
	dmring_core_add(&c, 0, 0, 10);
}

TEST(receipt_invalid_frames)
{
	start();
	CHECK(receipt_in(ORDER + 1, 0) && says(act.why, "not on the ring"));
	start();
	CHECK(receipt_in(1 << 16, 0) && says(act.why, "not on the ring"));
	start();
	CHECK(!receipt_in(0, 2) && receipt_in(0, 3) && says(act.why, "RECEIPT is ahead"));
	start();
	CHECK(!receipt_in(ORDER, 2) && receipt_in(ORDER, 3) && says(act.why, "RECEIPT is ahead"));

	start();
	put_unaligned_le32(dmring_wire_put_receipts(buf, 1) + 1, buf);
	CHECK(receive_frame(&c, DMRING_IN, buf) && says(act.why, "invalid length"));
	dmring_wire_put_receipts(buf, 0);
	CHECK(dmring_wire_frame(buf, &f, why) && says(why, "invalid length"));
	dmring_wire_put_receipts(buf, DMRING_HOSTS_MAX + 2);
	CHECK(dmring_wire_frame(buf, &f, why) && says(why, "invalid length"));
}

TEST(receipt_frame_with_an_invalid_entry_changes_nothing)
{
	start();
	dmring_wire_put_receipt(buf, 0, OWN, 1);
	dmring_wire_put_receipt(buf, 1, 2, 1);
	dmring_wire_put_receipts(buf, 2);
	CHECK(receive_frame(&c, DMRING_IN, buf) == -EPROTO && !dmring_core_own_stable(&c));
}

TEST(receipt_counts_only_from_the_predecessor_in_a_running_ring_with_copies)
{
	join();
	CHECK(receipt_in(0, 0) && says(act.why, "unexpected RECEIPT"));
	start();
	CHECK(!receipt_in(0, 1) && receive_frame(&c, DMRING_OUT, buf) == -EPROTO);

	start();
	CHECK(!dmring_core_prepare(&c, 2, 1, false, 7, why));
	CHECK(!receipt_in(OWN, 1) && !dmring_core_own_stable(&c));
	c.change.phase = DMRING_PHASE_FILL;
	CHECK(receipt_in(OWN, 1) && says(act.why, "unexpected RECEIPT"));
}

TEST(receipt_proves_stability_only_where_it_started)
{
	start();
	CHECK(!receipt_in(0, 2) && !receipt_in(ORDER, 2));
	CHECK(!c.retain.origin[0].stable_seq && !c.retain.order.stable);

	start_as_sequencer();
	CHECK(!receipt_out(OWN));
	send_all();
	CHECK(dmring_core_put_order(&c, buf) && receipt_out(OWN) == 1);
	CHECK(!receipt_in(OWN, 1) && dmring_core_own_stable(&c) == 1 && !c.retain.order.stable);
	CHECK(!receipt_in(ORDER, 1) && c.retain.order.stable == 1);
}

TEST(receipt_waits_for_the_log_at_its_arrival_but_not_for_later_records)
{
	join_with_copies();
	record_in(message(1, 1));
	send_all();
	dmring_core_add(&c, 0, 0, 10);
	CHECK(!receipt_in(0, 1) && !receipt_out(0) && !receipt_out(0));

	send_all();
	record_in(message(1, 2));
	CHECK(!receipt_in(0, 2) && receipt_out(0) == 1 && !receipt_out(0));
	send_all();
	CHECK(receipt_out(0) == 2);
}

TEST(receipt_follows_the_positions)
{
	start();
	send_all();
	CHECK(!receipt_in(ORDER, 2) && !receipt_out(ORDER));
	CHECK(dmring_core_put_order(&c, buf) && receipt_out(ORDER) == 2);
}

TEST(receipt_is_urgent_until_its_origin_knows_the_result)
{
	start();
	CHECK(!receipt_in(0, 2) && dmring_core_acks_alone(&c, 0));
	CHECK(!ack_in(.node = 1, .stable = 2) && !dmring_core_acks_alone(&c, 0));
}

/*
 * ACK
 */

TEST(copies_last_host_does_not_declare_stability)
{
	struct dmring_ack m;

	start();
	record_in(message(3, 1));
	dmring_ack_out(&c.ack, &c.view, &c.retain, &c.window, c.view.succ, &m);
	CHECK(!m.stable);
}

TEST(copies_ack_may_be_ahead_of_the_link_but_not_of_its_source)
{
	struct dmring_ack none = { .node = 1 };

	start();
	CHECK(!acks_in(2, none) && c.retain.order.link == 2);
	CHECK(acks_in(3, none) && says(act.why, "ahead of the known order"));
	start_as_sequencer();
	CHECK(acks_in(1, none) && says(act.why, "ahead of the known order"));

	start();
	dmring_retain_set_stable(&c.retain, OWN, 1);
	CHECK(!ack_in(.node = 2, .stable = 1));
	start();
	send_all();
	CHECK(ack_in(.node = 2, .stable = 1) && says(act.why, "ahead of that host's messages"));
}

/*
 * HELLO
 */

static struct claim {
	u64 first;	/* messages of host 1 */
	u64 own;	/* messages of host 2 */
	u64 ordered;
} claim;

static void s_claim(struct dmring_hello *h)
{
	h->order = c.cfg.order;
	h->hosts[0].have = claim.first;
	h->hosts[OWN].have = claim.own;
	h->ordered = claim.ordered;
}

/* The neighbour @node reconnects, and reports what it has. */
static int reconnect(u32 node, u64 first, u64 own, u64 ordered)
{
	claim = (struct claim){ first, own, ordered };
	dmring_core_down(&c, node == 1 ? DMRING_IN : DMRING_OUT, 0, 0, -ECONNRESET, &act);
	c.out.retry_at = 0;
	return greet(node, s_claim);
}

TEST(copies_predecessor_must_have_what_its_receipts_said)
{
	start();
	CHECK(!receipt_in(0, 1) && !receipt_in(ORDER, 1));
	CHECK(!reconnect(1, 1, 1, 1));
	CHECK(reconnect(1, 0, 1, 1) && says(act.why, "lost message 1"));
	CHECK(reconnect(1, 1, 1, 0) && says(act.why, "lost the message order"));
}

TEST(copies_neighbours_cannot_have_what_does_not_exist)
{
	for (u32 node = 1; node <= 3; node += 2) {
		start_as_sequencer();
		CHECK(!reconnect(node, 0, 1, 1));
		CHECK(reconnect(node, 0, 2, 1) && says(act.why, "reports message 2"));
		CHECK(reconnect(node, 0, 1, 2) && says(act.why, "reports order position 2"));
	}
}

TEST(copies_successor_may_be_ahead_but_must_have_what_is_stable)
{
	start();
	CHECK(!acks_in(1, (struct dmring_ack){ .node = 1, .stable = 1 }));
	CHECK(reconnect(3, 0, 0, 1) && says(act.why, "lost message 1"));
	CHECK(reconnect(3, 1, 0, 0) && says(act.why, "lost the message order"));

	CHECK(!reconnect(3, 1, 1, 1) && c.retain.sent == 1);
	CHECK(!reconnect(3, 5, 0, 5) && c.retain.sent == 2 && !dmring_core_put_order(&c, buf));
}

TEST(copies_successors_hello_may_be_older_than_its_confirmations)
{
	static const u64 nothing[3];

	start();
	dmring_retain_connecting(&c.retain);
	CHECK(!acks_in(2, (struct dmring_ack){ .node = 1, .stable = 2 }));

	CHECK(!dmring_order_check_resume(&c.retain, 0, why));
	CHECK(!dmring_retain_resume(&c.retain, &c.view, nothing, why) && c.retain.sent == 2);
	dmring_order_resume(&c.retain, 0);
	CHECK(c.retain.order.link == 2);
}

TEST(receipt_is_repeated_behind_the_retransmitted_records)
{
	join_with_copies();
	record_in(message(1, 1));
	send_all();
	CHECK(!receipt_in(0, 1) && receipt_out(0) == 1);

	CHECK(!reconnect(3, 0, 0, 0) && !receipt_out(0));
	send_all();
	CHECK(receipt_out(0) == 1);
}
