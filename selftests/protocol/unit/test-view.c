// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of view changes on one host, number 2 of three: the steps, and the validation of input from
 * coordinators and neighbours. The simulator (../sim) tests complete view changes.
 */
#include "host.h"

#define INC 777ULL	/* the incarnation under which host 2 would join */

/* Host 2 has sent one message and received two from host 1. */
static void in_view_1(u8 order)
{
	struct dmring_core_cfg cfg = config(2);
	u16 o;

	cfg.order = order;
	boot_cfg(&c, &cfg, 3);
	for (o = 0; o < 3; o++)
		c.view.inc[o] = 101 + o;
	c.sizes.final = true;
	c.gate = true;
	dmring_core_add(&c, 0, 0, 10);
	dmring_retain_add(&c.retain, 0, 0, 0, 64);
	dmring_retain_add(&c.retain, 0, 0, 0, 64);
}

/* Hosts 1 and 2 stay, and host 3 is dead. The cut includes a third message from host 1. */
static struct dmring_view_record record(void)
{
	struct dmring_view_record rec = {
		.number = 2, .attempt = 5, .prev = 1, .sequencer = 1, .quorum = true,
		.count = 2, .cuts = 3,
		.host = { { 1, true, 101 }, { 2, true, 102 } },
		.cut = { { 1, 0, 3 }, { 2, 0, 1 }, { 3, DMRING_AWAY_SILENT, 0 } },
	};

	return rec;
}

/* Only host 2 stays. It already has the whole cut. */
static struct dmring_view_record record_alone(u64 base)
{
	struct dmring_view_record rec = record();

	rec.count = 1;
	rec.host[0] = rec.host[1];
	rec.sequencer = 2;
	rec.cut[0].seq = 2;
	rec.base = base;
	return rec;
}

/* Host 2 joins view 9 as its only host. */
static struct dmring_view_record record_joining(u32 attempt, u64 base)
{
	return (struct dmring_view_record){
		.number = 9, .attempt = attempt, .prev = 8, .sequencer = 2, .quorum = true,
		.base = base, .count = 1, .host = { { 2, false, INC } },
	};
}

static void check_err(int err, int expected, const char *text)
{
	CHECK(err == expected);
	CHECK(says(why, text));
}

static void prepared(u8 order)
{
	in_view_1(order);
	CHECK(!dmring_core_prepare(&c, 2, 5, false, INC, why));
}

TEST(view_prepare_needs_the_next_number_and_a_higher_attempt)
{
	bool kick;
	u64 no;

	in_view_1(DMRING_ORDER_FIFO);
	check_err(dmring_core_prepare(&c, 1, 1, false, INC, why), -EINVAL, "must be at least 2");
	check_err(dmring_core_prepare(&c, 2, 0, false, INC, why), -EINVAL, "attempt at least 1");
	check_err(dmring_core_prepare(&c, 3, 1, false, INC, why), -ESTALE,
		  "does not follow view 1");
	CHECK(c.gate && c.change.phase == DMRING_PHASE_RUN);
	CHECK(!dmring_core_prepare(&c, 2, 5, false, INC, why));
	/* All traffic stops. */
	CHECK(dmring_core_space(&c, 10, &kick) == -EAGAIN);
	CHECK(dmring_core_event_space(&c, 24) == -ENOSPC);
	CHECK(!dmring_core_index(&c, &no) && !dmring_core_next(&c, &no));
	CHECK(!dmring_core_acks_due(&c) && !dmring_core_put_order(&c, buf));
	/* A lower attempt, the same attempt, and a higher attempt */
	check_err(dmring_core_prepare(&c, 2, 4, false, INC, why), -ESTALE,
		  "attempt 5 was already prepared");
	check_err(dmring_core_prepare(&c, 2, 5, false, INC, why), -ESTALE,
		  "attempt 5 was already prepared");
	CHECK(!dmring_core_prepare(&c, 2, 6, false, INC, why) && c.change.attempt == 6);
	check_err(dmring_core_set_hosts(&c, NULL, 0, 0, why), -EBUSY, "hosts are set by views");
}

static u16 next_chain(void)
{
	struct dmring_beat b;

	CHECK(!dmring_wire_get_beat(buf, dmring_core_put_beat(&c, DMRING_OUT, buf), &b, why));
	return b.chain;
}

TEST(view_a_host_that_stays_prepared_breaks_the_chain)
{
	int i;

	join();
	for (i = 0; i < 10; i++)
		CHECK(next_chain() == 3);
	CHECK(!dmring_core_prepare(&c, 2, 1, false, INC, why));
	for (i = 0; i < DMRING_BEATS_PER_DEAD; i++)
		CHECK(next_chain() == 3);
	CHECK(next_chain() == 0);
	/* Another attempt does not hide the stall. */
	CHECK(!dmring_core_prepare(&c, 2, 3, false, INC, why));
	for (i = 0; i < 300; i++)
		CHECK(next_chain() == 0);
}

TEST(view_a_joiner_keeps_its_incarnation_across_attempts)
{
	in_view_1(DMRING_ORDER_FIFO);
	CHECK(!dmring_core_prepare(&c, 9, 1, true, INC, why) && c.change.next_inc == INC);
	/* The incarnation is kept across attempts at one view, but not across views. */
	CHECK(!dmring_core_prepare(&c, 9, 2, true, INC + 1, why) && c.change.next_inc == INC);
	CHECK(!dmring_core_prepare(&c, 10, 1, true, INC + 1, why) && c.change.next_inc == INC + 1);
}

/* A host of a coordinated ring, from creation to its first view */
TEST(view_a_coordinated_ring_starts_without_a_view)
{
	struct dmring_core_cfg cfg = config(2);
	struct dmring_view_record rec = record_joining(4, 1000);
	u32 peer = 1;
	bool kick;
	u64 no;

	cfg.coordinated = true;
	cfg.order = DMRING_ORDER_TOTAL;
	init(&c, &cfg);
	CHECK(dmring_core_space(&c, 10, &kick) == -EAGAIN && !dmring_core_index(&c, &no));
	CHECK(dmring_core_event_space(&c, 24) == -ENOSPC && !dmring_core_accepted(&c));
	check_err(dmring_core_set_hosts(&c, &peer, 1, 0, why), -EBUSY, "hosts are set by views");
	check_err(dmring_core_prepare(&c, 2, 1, false, INC, why), -ESTALE,
		  "not in a view yet, so it can only join");
	check_err(dmring_core_fill(&c, &rec, 0, why), -ESTALE,
		  "prepared: host 2 is not in a view yet");
	CHECK(!dmring_core_prepare(&c, 9, 4, true, INC, why));
	check_err(dmring_core_prepare(&c, 2, 1, false, INC, why), -ESTALE,
		  "not in a view yet, so it can only join");
	CHECK(!dmring_core_fill(&c, &rec, 0, why) && dmring_core_complete(&c));
	CHECK(!dmring_core_check_install(&c, 9, 4, why));
	CHECK(dmring_core_install(&c, 24, 0) == 0 && index_all() == 1);
	CHECK(c.view.number == 9 && c.cfg.inc == INC && !dmring_core_space(&c, 10, &kick));
	check_err(dmring_core_set_hosts(&c, &peer, 1, 0, why), -EBUSY, "latest: view 9");
	CHECK(!dmring_core_prepare(&c, 10, 1, false, INC, why));
}

TEST(view_none_in_machine_scope)
{
	struct dmring_core_cfg cfg = config(2);

	cfg.network = false;
	init(&c, &cfg);
	check_err(dmring_core_prepare(&c, 2, 1, false, INC, why), -EOPNOTSUPP, "scope machine");
}

static void add_host(struct dmring_view_record *rec, u32 node, bool stays, u64 inc)
{
	rec->host[rec->count++] = (struct dmring_next_host){ node, stays, inc };
}

/* The valid record is rejected after @change, and the host stays prepared. */
#define REJECTED(damage, err, text) do {				\
	struct dmring_view_record rec = record();			\
	damage;								\
	check_err(dmring_core_fill(&c, &rec, 0, why), err, text);	\
	CHECK(c.change.phase == DMRING_PHASE_PREPARED);			\
} while (0)

TEST(view_invalid_records)
{
	struct dmring_view_record rec = record();

	in_view_1(DMRING_ORDER_FIFO);
	check_err(dmring_core_fill(&c, &rec, 0, why), -ESTALE, "no view is prepared");
	prepared(DMRING_ORDER_FIFO);
	REJECTED(rec.count = 0, -EINVAL, "1 to 128 hosts");
	REJECTED(rec.count = DMRING_HOSTS_MAX + 1, -EINVAL, "1 to 128 hosts");
	REJECTED(rec.cuts = DMRING_HOSTS_MAX + 1, -EINVAL, "1 to 128 hosts");
	REJECTED(rec.number = 3, -ESTALE, "attempt 5 at view 2 is");
	REJECTED(rec.attempt = 4, -ESTALE, "not attempt 4 at view 2");
	REJECTED(rec.prev = 7, -EINVAL, "follow the previous view");
	REJECTED(rec.host[1] = rec.host[0], -EINVAL, "host 1 is listed twice");
	REJECTED(add_host(&rec, 1, true, 101), -EINVAL, "out of order");
	REJECTED(rec.host[0].node = 0, -EINVAL, "host 0 is listed");
	REJECTED(rec.host[0].inc = 0, -EINVAL, "without an incarnation");
	REJECTED(add_host(&rec, 9, true, 109), -EINVAL, "host 9 cannot stay");
	REJECTED(rec.sequencer = 3, -EINVAL, "the sequencer, host 3");
	REJECTED(rec.count = 1, -EINVAL, "host 2 is not in");
	REJECTED(rec.host[1].stays = false, -EINVAL, "was prepared to stay");
	REJECTED(rec.host[1].inc = 5, -ESTALE, "wrong incarnation for host 2");
	REJECTED(rec.host[0].inc = 5, -ESTALE, "host 1 was restarted");
	REJECTED(add_host(&rec, 3, false, 103), -EINVAL, "with its current incarnation");
	REJECTED(rec.cuts = 2, -EINVAL, "has 2 cuts");
	REJECTED(rec.cut[2].node = 4, -EINVAL, "host 3 of view 1 has no cut");
	REJECTED(rec.cut[0].seq = 1, -EINVAL, "this host has received 2");
	REJECTED(rec.cut[0].seq = 1ULL << 40, -EINVAL, "this host has received 2");
	REJECTED(rec.cut[1].seq = 2, -EINVAL, "host 2 sent 1 messages, not 2");
	REJECTED(rec.base = 5, -EINVAL, "must begin at position 0");
	REJECTED(rec.ordered = 1, -EINVAL, "from 0 to 0");
	CHECK(!dmring_core_fill(&c, &rec, 0, why));
	check_err(dmring_core_fill(&c, &rec, 0, why), -EALREADY, "already has a view record");
}

TEST(view_invalid_order_positions)
{
	struct dmring_view_record rec = record();

	prepared(DMRING_ORDER_TOTAL);
	check_err(dmring_core_fill(&c, &rec, 0, why), -EINVAL, "must begin at position 5, not 0");
	/* three messages of host 1, one of host 2, and the view */
	rec.base = 5;
	rec.ordered = 5;
	check_err(dmring_core_fill(&c, &rec, 0, why), -EINVAL, "from 0 to 4");
	rec.ordered = 4;
	CHECK(!dmring_core_fill(&c, &rec, 0, why));
}

TEST(view_too_many_hosts_for_the_log)
{
	struct dmring_view_record rec = record();
	u16 i;

	prepared(DMRING_ORDER_FIFO);
	c.cfg.max_msg = 20000;
	for (i = 3; i < 7; i++)
		add_host(&rec, 10 + i, false, 200 + i);
	check_err(dmring_core_fill(&c, &rec, 0, why), -EMSGSIZE, "too small for messages of");
	/* The view event of a joining host also lists the hosts that leave. */
	prepared(DMRING_ORDER_FIFO);
	CHECK(!dmring_core_prepare(&c, 9, 5, true, 77, why));
	rec = record();
	rec.number = 9;
	rec.prev = 8;
	rec.host[1] = (struct dmring_next_host){ 2, false, 77 };
	for (rec.cuts = 0; rec.cuts < 65; rec.cuts++)
		rec.cut[rec.cuts] = (struct dmring_cut){ .node = rec.cuts == 0 ? 1 : 9 + rec.cuts };
	check_err(dmring_core_fill(&c, &rec, 0, why), -EMSGSIZE, "supports at most 64 hosts");
	rec.cuts = 64;
	CHECK(!dmring_core_fill(&c, &rec, 0, why));
}

/* The fill predecessor connects and sends its HELLO. */
static int greet_fill(u32 view, u32 attempt)
{
	struct dmring_hello h = hello_from(&c);

	h.node = 1;
	h.inc = 101;
	h.view = view;
	h.attempt = attempt;
	h.newest = attempt ? 0 : DMRING_WIRE_NEWEST;
	h.hosts[0].have = 3;
	return dmring_core_hello(&c, 0, &no_auth, buf, dmring_wire_put_hello(buf, &h), &act);
}

/* The fill predecessor completes its handshake with a heartbeat, and sends message @seq. */
static int fill_in(u64 seq)
{
	beat_in(0, false);
	return data_in(message(1, seq));
}

TEST(view_fill_install_and_delivery)
{
	struct dmring_view_record rec = record();
	u64 no;

	prepared(DMRING_ORDER_FIFO);
	check_err(dmring_core_check_install(&c, 2, 5, why), -EAGAIN, "all messages of view 1");
	/* An early peer is kept pending. An outdated peer is rejected. */
	CHECK(greet_fill(1, 5) == -EAGAIN && !act.what);
	CHECK(greet_fill(2, 0) == -EAGAIN && !act.what);
	CHECK(!dmring_core_fill(&c, &rec, 0, why) && !dmring_core_accepted(&c));
	CHECK(dmring_core_succ(&c) == 1 && dmring_core_pred(&c) == 1);
	CHECK(greet_fill(1, 0) == -ESTALE && act.what & DMRING_ACT_REFUSE);
	CHECK(greet_fill(1, 4) == -ESTALE && greet_fill(1, 6) == -EAGAIN);
	CHECK(!greet_fill(1, 5) && act.what & DMRING_ACT_HELLO);
	check_err(dmring_core_check_install(&c, 2, 5, why), -EAGAIN, "all messages of view 1");
	CHECK(!fill_in(3) && rx.what == DMRING_RX_DELIVER);
	dmring_core_deliver(&c, &rx);
	CHECK(dmring_core_complete(&c) && dmring_core_accepted(&c)->attempt == 5);
	CHECK(!dmring_core_index(&c, &no));
	check_err(dmring_core_check_install(&c, 2, 6, why), -ESTALE, "attempt 5 at view 2");
	CHECK(!dmring_core_check_install(&c, 2, 5, why));
	CHECK(dmring_core_install(&c, 24, 0) == 4 && index_all() == 5);
	CHECK(c.view.number == 2 && c.view.count == 2 && !dmring_core_own_seq(&c));
	/* A peer that has not installed the view yet is rejected without an event. */
	CHECK(greet_fill(1, 5) == -ESTALE && act.what == (DMRING_ACT_REFUSE | DMRING_ACT_CLOSE));
	check_err(dmring_core_check_install(&c, 2, 5, why), -ESTALE, "no view is prepared");
	check_err(dmring_core_prepare(&c, 2, 9, false, INC, why), -ESTALE, "view 2 is outdated");
}

/* In the fill phase the HELLO omits the newest version, because "have" is validated. */
TEST(view_no_newest_version_in_hello_during_a_fill)
{
	struct dmring_view_record rec = record();
	struct dmring_hello h;

	prepared(DMRING_ORDER_FIFO);
	h = hello_from(&c);
	CHECK(h.newest == 10 && h.hosts[1].have == 1);
	CHECK(!dmring_core_fill(&c, &rec, 0, why));
	h = hello_from(&c);
	CHECK(!h.newest && h.hosts[1].have == 1);
}

/* Without that version, a neighbour offers none in its heartbeats. Final sizes always have one. */
TEST(view_no_version_in_heartbeats_during_a_fill)
{
	struct dmring_view_record rec = record();
	struct dmring_beat b = { .log = 65536 };

	prepared(DMRING_ORDER_FIFO);
	c.sizes.final = false;
	b.rec = c.rec;
	CHECK(!dmring_core_fill(&c, &rec, 0, why) && !greet_fill(1, 5));
	CHECK(!beat_on(DMRING_IN, b) && c.in.state == DMRING_SESSION_STREAM);

	b.final = true;
	CHECK(beat_on(DMRING_IN, b) == -EPROTO && says(act.why, "protocol version 0"));
}

/* Messages beyond the cut and acks are protocol errors during a fill. */
TEST(view_invalid_frames_during_a_fill)
{
	struct dmring_view_record rec = record();

	prepared(DMRING_ORDER_FIFO);
	rec.cut[0].seq = 2;
	CHECK(!dmring_core_fill(&c, &rec, 0, why) && !greet_fill(1, 5));
	CHECK(fill_in(3) == -EPROTO && strstr(act.why, "beyond the cut"));
	CHECK(!greet_fill(1, 5) && fill_in(2) == 0 && rx.what == DMRING_RX_DISCARD);
	CHECK(ack_in(.node = 1, .stable = 1) == -EPROTO);
	CHECK(strstr(act.why, "ACK during a view change"));
}

/* A host remembers a completed record across prepares, until it receives another record. */
TEST(view_a_host_remembers_a_completed_record)
{
	struct dmring_view_record rec = record();

	prepared(DMRING_ORDER_FIFO);
	rec.cut[0].seq = 2;
	CHECK(!dmring_core_fill(&c, &rec, 0, why) && dmring_core_complete(&c));
	CHECK(!dmring_core_prepare(&c, 2, 6, false, INC, why));
	CHECK(dmring_core_accepted(&c) && dmring_core_accepted(&c)->attempt == 5);
	CHECK(!dmring_core_prepare(&c, 2, 7, false, INC, why) && dmring_core_accepted(&c));
	rec.attempt = 7;
	rec.cut[0].seq = 3;
	CHECK(!dmring_core_fill(&c, &rec, 0, why) && !dmring_core_accepted(&c));
	CHECK(!dmring_core_prepare(&c, 2, 8, false, INC, why) && !dmring_core_accepted(&c));
}

/* In a view of one host, records of the old view count against the window until read. */
TEST(view_old_records_count_until_they_are_read)
{
	struct dmring_view_record rec = record_alone(0);
	bool kick;

	prepared(DMRING_ORDER_FIFO);
	dmring_core_read(&c, 0);
	CHECK(!dmring_core_fill(&c, &rec, 0, why));
	CHECK(!dmring_core_check_install(&c, 2, 5, why));
	dmring_core_install(&c, 24, 0);
	CHECK(c.gate && index_all() == 4 && !dmring_core_advance(&c, 99));
	while (!dmring_core_space(&c, 10, &kick))
		dmring_core_add(&c, 0, 0, 10);
	CHECK(dmring_core_own_stable(&c) == c.window.limit / 64 - 3 && dmring_core_slow(&c));
	dmring_core_read(&c, 1);
	CHECK(dmring_core_advance(&c, 99) == 64 && !dmring_core_space(&c, 10, &kick));
	CHECK(dmring_core_space(&c, 64, &kick) == -EAGAIN && dmring_core_slow(&c));
	CHECK(index_all() == dmring_core_own_stable(&c));
	dmring_core_read(&c, 4 + dmring_core_own_stable(&c));
	CHECK(dmring_core_advance(&c, c.window.limit) && !c.retain.used);
}

/* A host that is prepared to join keeps its earlier promise until it receives a record. */
TEST(view_a_promise_survives_a_prepare_to_join)
{
	struct dmring_view_record rec = record_joining(2, 1);
	struct dmring_order_frame runs = { .count = 1, .run = { { 1, 2 } } };

	in_view_1(DMRING_ORDER_TOTAL);
	CHECK(!dmring_order_apply(&c.retain, &c.view, &runs, why));
	CHECK(!dmring_core_prepare(&c, 2, 5, false, INC, why));
	CHECK(!dmring_core_prepare(&c, 9, 1, true, INC, why));
	check_err(dmring_core_prepare(&c, 2, 5, false, 1, why), -ESTALE,
		  "attempt 5 was already prepared");
	CHECK(!dmring_core_prepare(&c, 2, 6, false, 1, why));
	CHECK(!dmring_core_prepare(&c, 9, 2, true, INC, why));
	check_err(dmring_core_prepare(&c, 9, 2, true, INC, why), -ESTALE,
		  "attempt 2 was already prepared");
	rec.base = 0;
	check_err(dmring_core_fill(&c, &rec, 0, why), -EINVAL, "invalid base 0: must be");
	rec.base = ~0ULL;
	check_err(dmring_core_fill(&c, &rec, 0, why), -EINVAL,
		  "invalid base 18446744073709551615: the position is too large");
	rec.base = 1;
	CHECK(!dmring_core_fill(&c, &rec, 0, why) && !dmring_core_succ(&c));
	check_err(dmring_core_prepare(&c, 2, 7, false, 1, why), -ESTALE, "has left view 1");
	CHECK(!dmring_core_check_install(&c, 9, 2, why));
	/* Undelivered records do not fit below the base: they are dropped and freed. */
	dmring_core_install(&c, 24, 0);
	CHECK(index_all() == 1 && c.cfg.inc == INC && c.view.number == 9 && c.gate);
	dmring_core_read(&c, 1);
	CHECK(dmring_core_advance(&c, 99) == 4 * 64);
	CHECK(!dmring_core_prepare(&c, 10, 1, false, 1, why));
}

/* An undelivered view record is dropped and freed with the other undelivered records. */
TEST(view_an_undelivered_view_record_is_freed)
{
	struct dmring_view_record alone = record_alone(4), rec = record_joining(2, 1);

	prepared(DMRING_ORDER_TOTAL);
	CHECK(!dmring_core_fill(&c, &alone, 0, why) && dmring_core_complete(&c));
	dmring_core_install(&c, 24, 0);
	CHECK(c.view.number == 2);
	CHECK(!dmring_core_prepare(&c, 9, 2, true, INC, why) &&
	      !dmring_core_fill(&c, &rec, 0, why));
	dmring_core_install(&c, 24, 0);
	CHECK(index_all() == 1 && c.view.number == 9);
	dmring_core_read(&c, 1);
	CHECK(dmring_core_advance(&c, 99) == 5 * 64 && c.retain.first == c.retain.next);
	CHECK(!c.retain.used && !c.retain.event_used);
}

/* A prepared host has reported its state, so it accepts no more messages or acks. */
TEST(view_a_prepared_host_discards_input)
{
	join();
	record_in(message(1, 1));
	CHECK(!dmring_core_prepare(&c, 2, 1, false, INC, why));
	CHECK(!data_in(message(1, 2)) && rx.what == DMRING_RX_DISCARD);
	CHECK(c.retain.origin[0].have_seq == 1);
	CHECK(!ack_in(.node = 1, .stable = 1) && !c.retain.origin[0].stable_seq);
	/* The links still detect failed neighbours. */
	CHECK(c.in.state == DMRING_SESSION_STREAM && c.out.state == DMRING_SESSION_STREAM);
	dmring_core_down(&c, DMRING_IN, 0, 0, -ECONNRESET, &act);
	CHECK(!(act.what & DMRING_ACT_DOWN) && c.in.state == DMRING_SESSION_IDLE);
	CHECK(!c.chain.chain && c.beat_now);
	dmring_core_tick(&c, DMRING_OUT, 1000 * MS, 0, &act);
	CHECK(act.what & DMRING_ACT_DOWN && act.reason == DMRING_AWAY_SILENT);
	CHECK(c.out.state == DMRING_SESSION_IDLE);
	dmring_core_tick(&c, DMRING_OUT, 90000 * MS, 0, &act);
	CHECK(!act.what);
}

/* Host 1, the fill successor, reports @have of its own messages and order position @ordered. */
static int claim(u64 have, u64 ordered, u64 stable)
{
	struct dmring_view_record rec = record();
	struct dmring_hello h;

	prepared(DMRING_ORDER_TOTAL);
	rec.base = 5;
	rec.ordered = 2;
	c.retain.origin[0].stable_seq = stable;
	CHECK(!dmring_core_fill(&c, &rec, 0, why));
	dmring_core_tick(&c, DMRING_OUT, 0, 0, &act);
	CHECK(act.what == DMRING_ACT_CONNECT);
	dmring_core_connected(&c, 0, &no_auth.seed, &act);
	h = hello_from(&c);
	CHECK(h.attempt == 5);
	h.node = 1;
	h.inc = 101;
	h.hosts[0].have = have;
	h.ordered = ordered;
	dmring_wire_put_hello(buf, &h);
	return receive_frame(&c, DMRING_OUT, buf);
}

TEST(view_invalid_hello_from_the_fill_successor)
{
	u64 no;

	CHECK(!claim(1, 0, 0) && dmring_core_next(&c, &no) && no == 2);
	CHECK(!claim(3, 2, 0));
	CHECK(!claim(1, 0, 1) && claim(1, 0, 2) == -EPROTO &&
	      strstr(act.why, "has lost message 2"));
	CHECK(claim(4, 0, 0) == -EPROTO && strstr(act.why, "beyond the cut at 3"));
	CHECK(claim(1ULL << 60, 0, 0) == -EPROTO && act.what & DMRING_ACT_REFUSE);
	CHECK(claim(1, 3, 0) == -EPROTO && strstr(act.why, "invalid order position (3)"));
	CHECK(c.change.phase == DMRING_PHASE_FILL && c.out.state == DMRING_SESSION_WAIT);
}

/* During a fill, the order must not extend beyond the agreed position. */
TEST(view_order_beyond_the_agreed_position)
{
	struct dmring_view_record rec = record();
	struct dmring_order_frame runs = {
		.view = 1, .inc = 101, .count = 1, .run = { { 1, 2 } },
	};

	prepared(DMRING_ORDER_TOTAL);
	rec.base = 4;
	rec.cut[0].seq = 2;
	rec.ordered = 1;
	CHECK(!dmring_core_fill(&c, &rec, 0, why) && !greet_fill(1, 5));
	beat_in(0, false);
	CHECK(order_in(runs) == -EPROTO);
	CHECK(strstr(act.why, "reaches position 2, beyond the cut at 1"));
}

/* Without quorum no message is accepted. "safe" delivers only what all hosts had ordered. */
TEST(view_without_quorum)
{
	struct dmring_view_record rec = record_alone(4);
	bool kick;

	prepared(DMRING_ORDER_SAFE);
	rec.quorum = false;
	CHECK(!dmring_core_fill(&c, &rec, 0, why));
	CHECK(!dmring_core_check_install(&c, 2, 5, why));
	dmring_core_install(&c, 24, 0);
	CHECK(index_all() == 1 && c.retain.order.have == 4);
	CHECK(!c.gate && dmring_core_space(&c, 10, &kick) == -EAGAIN);
	dmring_core_read(&c, 1);
	CHECK(dmring_core_advance(&c, 99) && c.retain.first == c.retain.next);
}
