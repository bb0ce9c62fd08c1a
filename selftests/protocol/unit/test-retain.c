// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the retention table and of acks on one host. */
#include "unit.h"

#define SLOTS 1024
#define WINDOW 16384

static char why[DMRING_WHY_SIZE];
static struct dmring_entry table[SLOTS];
static struct dmring_retain r;
static struct dmring_view v;
static struct dmring_window w;
static struct dmring_ack_state a;

/* Host 2 of 1 to @hosts. It has index 1, and its successor index 2 (or 0). */
static void start(u16 hosts)
{
	static const u32 nodes[] = { 1, 2, 3, 4, 5 };

	dmring_view_set(&v, 2, 1, nodes, hosts, why);
	dmring_retain_init(&r, table, SLOTS, 0);
	dmring_order_init(&r.order, DMRING_ORDER_FIFO, NULL);
	dmring_retain_set_view(&r, &v);
	memset(&w, 0, sizeof(w));
	memset(&a, 0, sizeof(a));
	w.limit = WINDOW;
	r.read = ~0ULL;
}

/* Add a record and deliver it at once. */
static u64 add(struct dmring_retain *t, u16 origin, u32 sender, u16 flags, u32 cost)
{
	u64 no, n = dmring_retain_add(t, origin, sender, flags, cost);

	CHECK(dmring_retain_deliver(t, &no) && no == n && !dmring_retain_deliver(t, &no));
	return n;
}

static void send_all(void)
{
	u64 no;

	while (dmring_retain_next(&r, &no))
		dmring_retain_sent(&r, no);
}

TEST(retain_unsent_counts_only_what_the_successor_needs)
{
	start(3);
	add(&r, 1, 0, 0, 64);
	add(&r, 0, 0, 0, 192);
	CHECK(dmring_retain_unsent(&r) == 256);

	add(&r, 2, 0, 0, 128);
	CHECK(dmring_retain_unsent(&r) == 256);

	send_all();
	CHECK(dmring_retain_unsent(&r) == 0);
}

TEST(retain_what_pins_a_record)
{
	start(3);
	r.read = 0;
	CHECK(dmring_retain_pin(&r) == DMRING_PIN_NOTHING);
	CHECK(add(&r, 1, 0, 0, 64) == 0);
	CHECK(dmring_retain_pin(&r) == DMRING_PIN_LINK);
	send_all();
	CHECK(dmring_retain_pin(&r) == DMRING_PIN_STABLE);
	r.origin[1].stable_seq = 1;
	CHECK(dmring_retain_pin(&r) == DMRING_PIN_READER && !dmring_retain_advance(&r, 9));
	r.read = 1;
	CHECK(dmring_retain_pin(&r) == DMRING_PIN_NOTHING);
	CHECK(dmring_retain_advance(&r, 9) == 64 && r.first == 1 && !r.used);
	CHECK(r.origin[1].freed_seq == 1 && r.origin[1].freed_cost == 64);
}

/* The successor's records need no link. Local events need neither link nor stability. */
TEST(retain_what_needs_no_link_and_no_stability)
{
	u64 no;

	start(3);
	add(&r, 2, 0, 0, 64);
	add(&r, DMRING_ORIGIN_EVENT, 0, 0, 80);
	CHECK(!dmring_retain_next(&r, &no) && r.event_used == 80);
	CHECK(dmring_retain_pin(&r) == DMRING_PIN_STABLE);
	r.origin[2].stable_seq = 1;
	CHECK(dmring_retain_advance(&r, 9) == 144 && !r.event_used && r.sent == 2);
	add(&r, DMRING_ORIGIN_EVENT, 0, 0, 80);
	CHECK(dmring_retain_advance(&r, 9) == 80 && r.sent == 3);
	add(&r, 0, 0, 0, 64);
	CHECK(dmring_retain_next(&r, &no) && no == 3);
}

TEST(retain_freed_in_order_only)
{
	start(3);
	add(&r, 1, 0, 0, 64);
	add(&r, 0, 0, 0, 64);
	send_all();
	r.origin[0].stable_seq = 1;
	CHECK(!dmring_retain_advance(&r, 9));
	r.origin[1].stable_seq = 1;
	CHECK(dmring_retain_advance(&r, 1) == 64 && dmring_retain_advance(&r, 9) == 64);
}

TEST(retain_machine_scope)
{
	start(0);
	r.order.alone = true;
	r.read = 0;
	add(&r, 0, 7, 0, 64);
	CHECK(dmring_retain_entry(&r, 0)->sender == 7);
	CHECK(dmring_retain_pin(&r) == DMRING_PIN_READER);
	r.read = 1;
	CHECK(dmring_retain_advance(&r, 9) == 64);
}

TEST(retain_received_records)
{
	u64 seq;

	start(3);
	CHECK(dmring_retain_accept(&r, 1, 1, 64, WINDOW, why) == DMRING_ACCEPT_INVALID);
	CHECK(strstr(why, "its own message"));
	CHECK(dmring_retain_accept(&r, 0, 2, 64, WINDOW, why) == DMRING_ACCEPT_INVALID);
	CHECK(strstr(why, "received message 2, expected 1"));
	CHECK(dmring_retain_accept(&r, 0, 1, WINDOW + 16, WINDOW, why) == DMRING_ACCEPT_INVALID);
	CHECK(strstr(why, "exceeds its origin's window"));
	for (seq = 1; seq <= WINDOW / 64; seq++) {
		CHECK(dmring_retain_accept(&r, 0, seq, 64, WINDOW, why) == DMRING_ACCEPT_NEW);
		add(&r, 0, 0, 0, 64);
	}
	CHECK(dmring_retain_accept(&r, 0, seq, 64, WINDOW, why) == DMRING_ACCEPT_INVALID);
	CHECK(dmring_retain_accept(&r, 0, 1, 64, WINDOW, why) == DMRING_ACCEPT_DUPLICATE);
	CHECK(r.duplicates == 1);
	send_all();
	r.origin[0].stable_seq = 1;
	dmring_retain_advance(&r, 9);
	CHECK(dmring_retain_accept(&r, 0, seq, 64, WINDOW, why) == DMRING_ACCEPT_NEW);
	CHECK(dmring_retain_accept(&r, 0, seq, 80, WINDOW, why) == DMRING_ACCEPT_INVALID);
	CHECK(dmring_retain_accept(&r, 0, 1, 64, WINDOW, why) == DMRING_ACCEPT_DUPLICATE);
}

/* Sequence numbers may exceed 32 bits. */
TEST(retain_sequences_beyond_32_bits)
{
	u64 no;

	start(3);
	r.origin[1].have_seq = 0xfffffffeULL;
	r.origin[1].freed_seq = 0xfffffffeULL;
	for (no = 0; no < 4; no++)
		add(&r, 1, 0, 0, 64);
	for (no = 0; no < 4; no++)
		CHECK(dmring_retain_seq(&r, no) == 0xffffffffULL + no);
}

/* Records as origin:seq, all sent: 1:1 0:1 event 2:1 1:2 0:2. Index 2 is the successor. */
static void fill(void)
{
	start(3);
	add(&r, 1, 0, 0, 64);
	add(&r, 0, 0, 0, 64);
	add(&r, DMRING_ORIGIN_EVENT, 0, 0, 64);
	add(&r, 2, 0, 0, 64);
	add(&r, 1, 0, 0, 64);
	add(&r, 0, 0, 0, 64);
	send_all();
}

static u64 resume(u64 have0, u64 have1)
{
	u64 have[3] = { have0, have1, 0 };
	u64 no = ~0ULL;

	fill();
	if (!dmring_retain_resume(&r, &v, have, why))
		dmring_retain_next(&r, &no);
	CHECK(no == ~0ULL || (r.origin[0].link_seq == have0 && r.origin[1].link_seq == have1));
	return no;
}

TEST(retain_resume)
{
	CHECK(resume(0, 0) == 0 && resume(0, 1) == 1 && resume(1, 1) == 4);
	CHECK(resume(1, 2) == 5 && resume(2, 2) == 6);
	CHECK(resume(1, 0) == ~0ULL && strstr(why, "not a prefix of those sent"));
	CHECK(resume(2, 1) == ~0ULL && r.sent == 6 && r.origin[1].link_seq == 2);
	CHECK(resume(3, 2) == ~0ULL && strstr(why, "message 3 from host 1, which was never sent"));
	fill();
	r.origin[1].stable_seq = 1;
	dmring_retain_advance(&r, 9);
	CHECK(dmring_retain_resume(&r, &v, (u64[]) { 2, 0, 0 }, why) == -EPROTO);
	CHECK(strstr(why, "has lost message 1 from host 2"));
	CHECK(!dmring_retain_resume(&r, &v, (u64[]) { 0, 1, 9 }, why) && r.sent == 1);
}

static struct dmring_ack out(u16 o)
{
	struct dmring_ack m;

	dmring_ack_out(&a, &v, &r, &w, o, &m);
	return m;
}

/* Outgoing acks: for the own stream, forwarded, and to the origin */
TEST(ack_outgoing_values)
{
	fill();
	w.want = 5;
	r.origin[1].stable_seq = 1;
	r.origin[1].freed_cost = 64;
	a.up[0] = (struct dmring_ack){ .stable = 1, .released = 200, .want = 300 };
	a.up[2] = (struct dmring_ack){ .stable = 0, .released = 10, .want = 0 };
	r.origin[0].freed_cost = 100;
	r.origin[2].freed_cost = 64;
	CHECK(out(1).stable == 1 && out(1).released == 64 && out(1).want == 5);
	CHECK(out(0).stable == 1 && out(0).released == 100 && out(0).want == 300);
	CHECK(out(2).stable == 1 && out(2).released == 10 && out(2).node == 3);
	start(2);
	add(&r, 0, 0, 0, 64);
	CHECK(out(0).stable == 1 && !out(0).released);
}

TEST(ack_only_changes_and_all_after_a_restart)
{
	u8 buf[DMRING_WIRE_ACKS_MAX];
	u64 ordered;
	u16 count;

	fill();
	CHECK(dmring_ack_pending(&a, &v, &r, &w) && dmring_ack_owed(&a, &v, &r, &w));
	CHECK(dmring_ack_encode(&a, &v, &r, &w, buf) == DMRING_WIRE_ACKS + DMRING_WIRE_ACK);
	CHECK(!dmring_ack_pending(&a, &v, &r, &w) && !dmring_ack_encode(&a, &v, &r, &w, buf));
	w.want = 1;
	CHECK(!dmring_ack_owed(&a, &v, &r, &w));
	CHECK(dmring_ack_pending(&a, &v, &r, &w) && dmring_ack_encode(&a, &v, &r, &w, buf));
	dmring_ack_restart(&a);
	CHECK(dmring_ack_encode(&a, &v, &r, &w, buf) == DMRING_WIRE_ACKS + 2 * DMRING_WIRE_ACK);
	CHECK(!dmring_wire_get_acks(buf, DMRING_WIRE_ACKS + 2 * DMRING_WIRE_ACK, &ordered,
				    &count, why));
}

static int check(u32 node, u64 stable, u64 released, u64 want)
{
	struct dmring_ack m = {
		.node = node, .stable = stable, .released = released, .want = want,
	};

	return dmring_ack_check(&v, &r, &m, WINDOW, why);
}

TEST(ack_invalid_values_are_rejected)
{
	fill();
	CHECK(!check(1, 2, 128, 128 + WINDOW) && check(1, 3, 0, 0) && check(1, 0, 129, 0));
	CHECK(strstr(why, "ahead of that host's messages") && check(1, 0, 0, 129 + WINDOW));
	CHECK(!check(2, 2, 0, ~0ULL) && check(2, 3, 0, 0) && check(2, 0, 1, 0));
	CHECK(check(9, 0, 0, 0) && strstr(why, "host 9, which is not on the ring"));
	r.origin[1].link_seq = 1;
	CHECK(check(2, 2, 0, 0) && !check(2, 1, 0, 0));
	r.origin[1].freed_cost = 64;
	CHECK(!check(2, 1, 64, 0));
}

TEST(ack_values_are_applied_monotonically)
{
	struct dmring_ack m = { .node = 1, .stable = 2, .released = 128, .want = 200 };

	fill();
	dmring_ack_apply(&a, &v, &r, &w, &m);
	CHECK(r.origin[0].stable_seq == 2 && a.up[0].stable == 2 && a.up[0].released == 128);
	m = (struct dmring_ack){ .node = 1, .stable = 1, .released = 64, .want = 100 };
	dmring_ack_apply(&a, &v, &r, &w, &m);
	CHECK(r.origin[0].stable_seq == 2 && a.up[0].released == 128 && a.up[0].want == 200);
	m = (struct dmring_ack){ .node = 2, .stable = 2, .released = 64, .want = 9 };
	dmring_ack_apply(&a, &v, &r, &w, &m);
	CHECK(r.origin[1].stable_seq == 2 && w.released == 64 && !w.want);
	m.stable = 1;
	m.released = 1;
	dmring_ack_apply(&a, &v, &r, &w, &m);
	CHECK(r.origin[1].stable_seq == 2 && w.released == 64);
}
