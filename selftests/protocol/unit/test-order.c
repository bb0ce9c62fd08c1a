// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of total order on one host: validating and forwarding ORDER frames, delivery and retention.
 * The host is number 2 of three. Host 1 is the sequencer unless a test changes that.
 */
#include "host.h"

static struct dmring_core_cfg ordered(u32 node, u8 order)
{
	struct dmring_core_cfg cfg = config(node);

	cfg.order = order;
	return cfg;
}

static void s_total(struct dmring_hello *h) { h->order = DMRING_ORDER_TOTAL; }
static void s_safe(struct dmring_hello *h) { h->order = DMRING_ORDER_SAFE; }

static void join_ordered(u8 order)
{
	struct dmring_core_cfg cfg = ordered(2, order);
	void (*spoil)(struct dmring_hello *h) = order == DMRING_ORDER_SAFE ? s_safe : s_total;

	boot_cfg(&c, &cfg, 3);
	CHECK(!greet(1, spoil) && !greet(3, spoil));
	beat_in(3, false);
	CHECK(c.gate && c.closed);
	disable_copies(&c);
}

static struct dmring_order_frame order_of(u64 from, u32 node, u32 count)
{
	return (struct dmring_order_frame){
		.view = 1, .inc = 101, .from = from, .count = 1, .run = { { node, count } },
	};
}

/* Receive an ACK that says that all hosts know the order up to @position. */
static int ordered_in(u64 position)
{
	return acks_in(position, (struct dmring_ack){ .node = 1 });
}

/* Send all records and their order to the successor. */
static void send_order(void)
{
	u8 frame[DMRING_WIRE_ORDER_MAX];

	send_all();
	while (dmring_core_put_order(&c, frame))
		;
}

/* The next delivered message as origin * 100 + sequence number; 0 if none */
static u64 next_msg(void)
{
	u64 no;

	if (!dmring_core_index(&c, &no))
		return 0;
	return c.view.node[dmring_retain_entry(&c.retain, no)->origin] * 100 +
	       dmring_retain_seq(&c.retain, no);
}

/* Messages are delivered only once ordered, and in that order rather than arrival order. */
TEST(order_delivered_in_order_not_on_arrival)
{
	struct dmring_order_frame runs = order_of(0, 1, 1);

	join_ordered(DMRING_ORDER_TOTAL);
	dmring_core_add(&c, 7, 0, 10);
	record_in(message(1, 1));
	record_in(message(3, 1));
	dmring_core_add(&c, 7, 0, 10);
	record_in(message(1, 2));
	CHECK(!next_msg());
	CHECK(!order_in(runs) && act.what == DMRING_ACT_PUMP);
	CHECK(next_msg() == 101 && !next_msg());
	runs = (struct dmring_order_frame){
		.view = 1, .inc = 101, .from = 1, .count = 3,
		.run = { { 3, 1 }, { 1, 1 }, { 2, 2 } },
	};
	CHECK(!order_in(runs));
	CHECK(next_msg() == 301 && next_msg() == 102 && next_msg() == 201);
	CHECK(next_msg() == 202 && !next_msg());
	CHECK(c.retain.order.index == 5);
}

/* Local events are delivered at once, between the messages. */
TEST(order_local_events_at_once)
{
	u64 no;

	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	dmring_core_add_event(&c, 24);
	CHECK(dmring_core_index(&c, &no) && no == 1 && dmring_core_index_pos(&c) == 0);
	dmring_core_read(&c, 1);
	CHECK(!dmring_core_advance(&c, 9) && !dmring_core_slow(&c));
	CHECK(!order_in(order_of(0, 1, 1)) && next_msg() == 101);
	CHECK(dmring_core_index_pos(&c) == 1);
}

/* ORDER and ACK frames that a correct predecessor never sends */
TEST(order_invalid_frames)
{
	struct dmring_order_frame runs;

	join_ordered(DMRING_ORDER_TOTAL);
	CHECK(order_in(order_of(1, 1, 1)) &&
	      says(act.why, "ORDER starts at position 1, expected 0"));
	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	CHECK(order_in(order_of(0, 1, 2)) &&
	      says(act.why, "ORDER for 2 messages from host 1, but only 1 are unordered"));
	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	record_in(message(3, 1));
	runs = (struct dmring_order_frame){
		.view = 1, .inc = 101, .count = 3, .run = { { 1, 1 }, { 3, 1 }, { 1, 1 } },
	};
	CHECK(order_in(runs) &&
	      says(act.why, "ORDER for 1 messages from host 1, but only 0 are unordered"));
	CHECK(!c.retain.order.have && c.retain.order.queue[0].count == 1);
	join_ordered(DMRING_ORDER_TOTAL);
	CHECK(order_in(order_of(0, 9, 1)) &&
	      says(act.why, "ORDER for host 9, which is not on the ring"));
	join_ordered(DMRING_ORDER_TOTAL);
	runs = order_of(0, 1, 1);
	runs.view = 2;
	CHECK(order_in(runs) && says(act.why, "ORDER for view 2 received in view 1"));
	join_ordered(DMRING_ORDER_TOTAL);
	runs.view = 0;
	CHECK(!order_in(runs) && !(act.what & ~DMRING_ACT_PUMP) && !c.retain.order.have);
	runs.view = 1;
	runs.inc = 999;
	CHECK(order_in(runs) && says(act.why, "host 1 was restarted"));
	join();
	CHECK(order_in(order_of(0, 1, 1)) && says(act.why, "ORDER on a ring with \"order fifo\""));
	join_ordered(DMRING_ORDER_TOTAL);
	CHECK(ordered_in(1) && says(act.why, "ACK is ahead of the known order"));
	/* The position is known here, but was not sent, so the successor cannot know it. */
	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	CHECK(!order_in(order_of(0, 1, 1)));
	CHECK(ordered_in(1) && says(act.why, "ACK is ahead of the known order"));
	join_ordered(DMRING_ORDER_TOTAL);
	CHECK(order_in(order_of(0, 1, DMRING_ORDER_MESSAGES + 1)) &&
	      says(act.why, "too many messages (4097)"));
}

/* The sequencer delivers at once and rejects ORDER frames. */
TEST(order_the_sequencer)
{
	struct dmring_order_frame runs;

	join_ordered(DMRING_ORDER_TOTAL);
	c.retain.order.sequencer = c.view.self;
	dmring_core_add(&c, 7, 0, 10);
	record_in(message(1, 1));
	CHECK(next_msg() == 201 && next_msg() == 101 && !next_msg());
	CHECK(!dmring_core_put_order(&c, buf));		/* records not sent yet */
	for (u32 pos = 0; pos < 2; pos++) {
		send_all();
		CHECK(dmring_core_put_order(&c, buf) == DMRING_WIRE_ORDER + DMRING_WIRE_RUN);
		CHECK(!dmring_wire_get_order(buf, DMRING_WIRE_ORDER + DMRING_WIRE_RUN, &runs, why));
		CHECK(runs.from == pos && runs.inc == 102 && runs.run[0].node == 2 - pos);
	}
	CHECK(!dmring_core_put_order(&c, buf));
	CHECK(ordered_in(3) && says(act.why, "ACK is ahead of the known order"));
	join_ordered(DMRING_ORDER_TOTAL);
	c.retain.order.sequencer = c.view.self;
	record_in(message(1, 1));
	runs = order_of(0, 1, 1);
	runs.inc = 102;
	CHECK(order_in(runs) && says(act.why, "the sequencer received an ORDER"));
}

/* The order follows its messages, in as many frames as needed. Only "safe" lets it lag so far. */
TEST(order_forwarded_after_its_messages)
{
	struct dmring_order_frame runs;
	u64 no, i;

	join_ordered(DMRING_ORDER_SAFE);
	for (i = 1; i <= DMRING_ORDER_RUNS; i++) {
		record_in(message(1, i));
		dmring_core_add(&c, 7, 0, 10);
		CHECK(!order_in(order_of(2 * i - 2, 1, 1)));
		CHECK(!order_in(order_of(2 * i - 1, 2, 1)));
	}
	CHECK(c.retain.order.have == 2 * DMRING_ORDER_RUNS && !dmring_core_put_order(&c, buf));
	for (i = 0; i < 3; i++) {
		CHECK(dmring_core_next(&c, &no) && no == i);
		dmring_core_sent(&c, no);
	}
	CHECK(dmring_core_put_order(&c, buf) == DMRING_WIRE_ORDER + 3 * DMRING_WIRE_RUN);
	send_all();
	CHECK(dmring_core_put_order(&c, buf) == DMRING_WIRE_ORDER_MAX);
	CHECK(!dmring_wire_get_order(buf, DMRING_WIRE_ORDER_MAX, &runs, why) && runs.from == 3);
	CHECK(dmring_core_put_order(&c, buf) && !dmring_core_put_order(&c, buf));
	CHECK(c.retain.order.link == 2 * DMRING_ORDER_RUNS);
}

/* If the position were lost, a view change could order the effect first. */
TEST(order_position_of_a_cause_precedes_its_effect)
{
	u64 no, effect;

	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	CHECK(!order_in(order_of(0, 1, 1)) && next_msg() == 101);
	effect = dmring_core_add(&c, 7, 0, 10);

	send_all();
	CHECK(c.retain.sent == effect && dmring_core_put_order(&c, buf));
	CHECK(dmring_core_next(&c, &no) && no == effect);
}

/* The cause is the successor's own record, which the link skips. */
TEST(order_position_of_a_cause_interrupts_a_stream)
{
	u64 effect;

	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	record_in(message(1, 2));
	record_in(message(3, 1));
	effect = record_in(message(1, 3));
	CHECK(!order_in(order_of(0, 1, 2)) && !order_in(order_of(2, 3, 1)));
	CHECK(!order_in(order_of(3, 1, 1)));

	send_all();
	CHECK(c.retain.sent == effect && dmring_core_put_order(&c, buf));
	send_all();
	CHECK(c.retain.sent == effect + 1);
}

TEST(order_position_of_a_cause_splits_a_burst)
{
	u64 no;

	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(3, 1));
	for (u64 seq = 1; seq <= 4; seq++)
		record_in(message(1, seq));

	CHECK(!order_in(order_of(0, 1, 2)));
	CHECK(dmring_core_next(&c, &no) && dmring_core_packable(&c, no) == 4);
	CHECK(!order_in(order_of(2, 3, 1)) && !order_in(order_of(3, 1, 2)));
	CHECK(dmring_core_packable(&c, no) == 2);
}

/* A frame covers at most DMRING_ORDER_MESSAGES messages, which bounds the lock hold time. */
TEST(order_message_limit_per_frame)
{
	static struct dmring_entry many[8192];
	static struct dmring_place their[8192];
	static const u32 nodes[] = { 2, 3 };
	struct dmring_core_cfg cfg = ordered(1, DMRING_ORDER_TOTAL);
	struct dmring_order_frame runs;
	u32 i;

	cfg.log = 1 << 19;
	CHECK(!dmring_core_init(&c, &cfg, many, their, ARRAY_SIZE(many), why));
	CHECK(!dmring_core_set_hosts(&c, nodes, 2, 0, why));
	c.out.state = DMRING_SESSION_STREAM;
	for (i = 0; i < DMRING_ORDER_MESSAGES + 5; i++)
		dmring_core_add(&c, 7, 0, 10);
	send_all();
	CHECK(dmring_core_put_order(&c, buf) == DMRING_WIRE_ORDER + DMRING_WIRE_RUN);
	CHECK(!dmring_wire_get_order(buf, DMRING_WIRE_ORDER + DMRING_WIRE_RUN, &runs, why));
	CHECK(runs.run[0].count == DMRING_ORDER_MESSAGES);
	CHECK(dmring_core_put_order(&c, buf) && !dmring_core_put_order(&c, buf));
	CHECK(c.retain.order.link == DMRING_ORDER_MESSAGES + 5);
}

/* Known positions are skipped, even within a run. */
TEST(order_duplicate_positions)
{
	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	record_in(message(1, 2));
	record_in(message(1, 3));
	CHECK(!order_in(order_of(0, 1, 2)) && c.retain.order.have == 2);
	CHECK(!order_in(order_of(0, 1, 2)) && c.retain.order.have == 2);
	CHECK(!order_in(order_of(1, 1, 2)) && c.retain.order.have == 3);
	CHECK(next_msg() == 101 && next_msg() == 102 && next_msg() == 103 && !next_msg());
}

/* With "safe", a message waits until all hosts know its position and therefore have it. */
TEST(order_safe)
{
	join_ordered(DMRING_ORDER_SAFE);
	record_in(message(1, 1));
	record_in(message(1, 2));
	CHECK(!order_in(order_of(0, 1, 2)) && !next_msg());
	CHECK(!ack_in(.node = 1, .stable = 2) && !next_msg());
	send_order();
	CHECK(!ordered_in(1));
	CHECK(next_msg() == 101 && !next_msg());
	CHECK(!ordered_in(2));
	CHECK(next_msg() == 102 && !next_msg());
}

/* A record is kept until every host knows its position. Only then can a reader pin it. */
TEST(order_records_are_kept_until_all_hosts_know_it)
{
	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	record_in(message(1, 2));
	send_all();
	CHECK(!ack_in(.node = 1, .stable = 2));
	dmring_core_read(&c, ~0ULL);
	CHECK(dmring_retain_pin(&c.retain) == DMRING_PIN_ORDER && !dmring_core_advance(&c, 9));
	CHECK(!order_in(order_of(0, 1, 2)) && index_all() == 2);
	CHECK(dmring_retain_pin(&c.retain) == DMRING_PIN_ORDER && !dmring_core_advance(&c, 9));
	send_order();
	CHECK(!ordered_in(1));
	CHECK(dmring_core_advance(&c, 9) == 64);
	dmring_core_read(&c, 1);
	CHECK(!ordered_in(2));
	CHECK(dmring_retain_pin(&c.retain) == DMRING_PIN_READER && !dmring_core_advance(&c, 9));
	dmring_core_read(&c, 2);
	CHECK(dmring_core_advance(&c, 9) == 64);
}

static void unicast_in(u32 node, u64 seq)
{
	struct dmring_data d = message(node, seq);

	d.type = DMRING_REC_UNICAST;
	d.len = DMRING_WIRE_UNICAST;
	record_in(d);
}

/* A unicast has an order position but no index position: it waits for hosts, not readers. */
TEST(order_unicasts)
{
	join_ordered(DMRING_ORDER_TOTAL);
	unicast_in(1, 1);
	record_in(message(1, 2));
	unicast_in(1, 3);
	CHECK(!order_in(order_of(0, 1, 3)));
	CHECK(next_msg() == 101 && c.retain.order.index == 0);
	CHECK(next_msg() == 102 && c.retain.order.index == 1);
	CHECK(next_msg() == 103 && c.retain.order.index == 1 && !next_msg());
	send_order();
	CHECK(!ack_in(.node = 1, .stable = 3));
	dmring_core_read(&c, 0);
	CHECK(dmring_retain_pin(&c.retain) == DMRING_PIN_ORDER && !dmring_core_advance(&c, 9));
	CHECK(!ordered_in(1));
	CHECK(dmring_core_advance(&c, 9) == 80);
	CHECK(!ordered_in(2));
	CHECK(dmring_retain_pin(&c.retain) == DMRING_PIN_READER);
	dmring_core_read(&c, 1);
	CHECK(dmring_core_advance(&c, 9) == 64);
	CHECK(dmring_retain_pin(&c.retain) == DMRING_PIN_ORDER);
	CHECK(!ordered_in(3));
	CHECK(dmring_core_advance(&c, 9) == 80);
}

static u64 next_order, next_have = 2;

static void s_ordered(struct dmring_hello *h)
{
	s_total(h);
	h->ordered = next_order;
	h->hosts[0].have = next_have;
}

/* Reconnect to a successor that reports order position @from. */
static int resume(u64 from)
{
	next_order = from;
	dmring_core_down(&c, DMRING_OUT, 0, 0, -ECONNRESET, &act);
	c.out.retry_at = 0;
	return greet(3, s_ordered);
}

TEST(order_resumed)
{
	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	record_in(message(1, 2));
	CHECK(!order_in(order_of(0, 1, 2)) && index_all() == 2);
	send_all();
	CHECK(dmring_core_put_order(&c, buf) && c.retain.order.link == 2);
	CHECK(!resume(1) && c.retain.order.link == 1);
	CHECK(dmring_core_put_order(&c, buf) && c.retain.order.link == 2);
	/* A rejected HELLO changes nothing, including the retransmission point. */
	next_have = 1;
	CHECK(resume(3) == -EPROTO && strstr(act.why, "reports order position 3, but was sent"));
	CHECK(c.retain.origin[0].link_seq == 2 && c.retain.order.link == 2);
	next_have = 2;
	CHECK(!ordered_in(1));
	CHECK(resume(0) == -EPROTO && strstr(act.why, "lost the message order from position 0 on"));
	/* Positions that the predecessor may report */
	next_order = 1;
	CHECK(greet(1, s_ordered) == -EPROTO &&
	      strstr(act.why, "lost the message order from position 1 on"));
	next_order = 2;
	CHECK(!greet(1, s_ordered));
	c.retain.order.sequencer = c.view.self;
	next_order = 3;
	CHECK(greet(1, s_ordered) == -EPROTO && strstr(act.why, "which was never sent"));
}

/* Acks to the sequencer report the local position. Other acks forward the sequencer's. */
TEST(order_acks)
{
	u64 ordered;
	u16 count;
	u32 len;

	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	record_in(message(1, 2));
	send_all();
	CHECK(!order_in(order_of(0, 1, 2)) && dmring_core_put_order(&c, buf));
	len = dmring_core_acks(&c, buf);
	CHECK(!len && !dmring_core_acks_due(&c));
	CHECK(!ordered_in(1));
	CHECK(dmring_core_acks_due(&c));
	len = dmring_core_acks(&c, buf);
	CHECK(!dmring_wire_get_acks(buf, len, &ordered, &count, why) && ordered == 1 && !count);
	CHECK(!dmring_core_acks_due(&c) && !dmring_core_acks(&c, buf));
	CHECK(!resume(2) && dmring_core_acks_due(&c));
	join_ordered(DMRING_ORDER_TOTAL);
	record_in(message(1, 1));
	CHECK(!order_in(order_of(0, 1, 1)));
	c.retain.order.sequencer = c.view.succ;		/* pretend that the successor is it */
	len = dmring_core_acks(&c, buf);
	CHECK(!dmring_wire_get_acks(buf, len, &ordered, &count, why) && ordered == 1);
	send_all();
	CHECK(!dmring_core_put_order(&c, buf));
}

static void s_knows(struct dmring_hello *h) { h->ordered = 1; }

/* Rings with order fifo or scope machine exchange no order. */
TEST(order_none)
{
	struct dmring_core_cfg cfg = ordered(2, DMRING_ORDER_SAFE);

	boot(&c, 2);
	CHECK(greet(1, s_knows) == -EPROTO &&
	      strstr(act.why, "reports an order position, but the ring has \"order fifo\""));
	cfg.network = false;
	init(&c, &cfg);
	dmring_core_add(&c, 1, 0, 10);
	CHECK(index_all() == 1);
}

/* Corrupted ORDER frames are applied completely or rejected, and never corrupt state. */
TEST_SLOW(order_100000_corrupted_frames)
{
	u64 seed = 9;
	u32 i, k, len, down = 0, taken = 0;

	for (i = 0; i < 100000; i++) {
		struct dmring_order_frame runs;

		if (i % 16 == 0 || c.in.state != DMRING_SESSION_STREAM) {
			join_ordered(DMRING_ORDER_TOTAL);
			for (k = 1; k <= 8; k++) {
				record_in(message(1, k));
				record_in(message(3, k));
			}
		}
		runs = order_of(c.retain.order.have, 1 + 2 * rnd_below(&seed, 2), 1);
		len = dmring_wire_put_order(buf, &runs);
		for (k = rnd_below(&seed, 3); k; k--)
			buf[rnd_below(&seed, len)] = next_random(&seed);
		if (dmring_core_frame(&c, DMRING_IN, 0, 0, buf, &f, &act) || f.head > len ||
		    dmring_core_head(&c, DMRING_IN, 0, 0, &f, buf, &rx, &act)) {
			down++;
			continue;
		}
		taken += index_all();
		CHECK(c.retain.order.have <= 16 && c.retain.order.delivered == c.retain.order.have);
		CHECK(c.retain.order.have + c.retain.order.queue[0].count +
		      c.retain.order.queue[2].count == 16);
	}
	CHECK(down > 10000 && taken > 10000);
}

/* Receive one random frame: valid, corrupted, late or fabricated. */
static void any_frame(u64 *seed, u64 *seq)
{
	struct dmring_ack m = { .node = 1 + rnd_below(seed, 3) };
	u32 k, len, node = 1 + 2 * rnd_below(seed, 2);
	struct dmring_order_frame runs;
	struct dmring_data d = message(node, seq[node] + 1);

	switch (rnd_below(seed, 4)) {
	case 0:
		len = dmring_wire_put_data(buf, &d);
		break;
	case 1:
		runs = order_of(c.retain.order.have - rnd_below(seed, 2), node,
				1 + rnd_below(seed, 8));
		len = dmring_wire_put_order(buf, &runs);
		break;
	case 2:
		m.stable = c.retain.origin[m.node - 1].have_seq - rnd_below(seed, 2);
		dmring_wire_put_acks(buf, c.retain.order.link, 1);
		dmring_wire_put_ack(buf, 0, &m);
		len = DMRING_WIRE_ACKS + DMRING_WIRE_ACK;
		break;
	default:
		dmring_wire_put_acks(buf, rnd_below(seed, 99), 1);
		dmring_wire_put_ack(buf, 0, &m);
		len = DMRING_WIRE_ACKS + DMRING_WIRE_ACK;
		break;
	}
	for (k = rnd_below(seed, 20) ? 0 : 2; k; k--)
		buf[rnd_below(seed, len)] = next_random(seed);
	if (dmring_core_frame(&c, DMRING_IN, 0, 0, buf, &f, &act) || f.head > len ||
	    dmring_core_head(&c, DMRING_IN, 0, 0, &f, buf, &rx, &act))
		return;
	if (rx.what != DMRING_RX_DELIVER)
		return;
	dmring_core_deliver(&c, &rx);
	seq[c.view.node[rx.origin]]++;
}

static void any_local(u64 *seed)
{
	bool kick;
	u64 no;

	switch (rnd_below(seed, 6)) {
	case 0:
		if (!dmring_core_space(&c, 10, &kick))
			dmring_core_add(&c, 7, 0, 10);
		break;
	case 1:
		if (!dmring_core_event_space(&c, 24))
			dmring_core_add_event(&c, 24);
		break;
	case 2:
		if (dmring_core_next(&c, &no))
			dmring_core_sent(&c, no);
		break;
	case 3:
		dmring_core_put_order(&c, buf);
		break;
	case 4:
		dmring_core_read(&c, c.retain.order.index);
		dmring_core_advance(&c, 99);
		break;
	default:
		dmring_core_acks(&c, buf);
	}
	index_all();
}

/* The tables stay consistent whatever a faulty predecessor sends. */
static void hostile(u8 order)
{
	u64 seq[4] = { }, seed = 11, freed = 0;
	u32 i;

	for (i = 0; i < 300000; i++) {
		const struct dmring_ordering *o = &c.retain.order;

		if (!i || c.in.state != DMRING_SESSION_STREAM) {
			freed += i ? c.retain.first : 0;
			join_ordered(order);
			memset(seq, 0, sizeof(seq));
		}
		any_frame(&seed, seq);
		any_local(&seed);
		CHECK(o->stable <= o->link && o->link <= o->have && o->delivered <= o->have);
		CHECK(o->have - o->stable <= c.retain.next - c.retain.first);
		CHECK(c.retain.next - c.retain.first <= SLOTS && c.retain.sent <= c.retain.next);
		if (kself_has_failed())
			return;
	}
	CHECK(freed > 1000);
}

TEST_SLOW(order_total_with_a_faulty_predecessor)
{
	hostile(DMRING_ORDER_TOTAL);
}

TEST_SLOW(order_safe_with_a_faulty_predecessor)
{
	hostile(DMRING_ORDER_SAFE);
}
