// SPDX-License-Identifier: GPL-2.0-only
/* Tests of received frames on one host: expected and unexpected, valid and corrupted. */
#include "host.h"

/* Each type of frame, in each state and direction */
TEST(core_unexpected_frames)
{
	static const u8 legal[2][5] = {
		[DMRING_OUT] = { 0, 0, 0, 0x86, 0x20 },
		[DMRING_IN] = { 0, 0, 0, 0x24, 0x78 },
	};
	struct dmring_session s;
	u8 dir, state, type;

	for (dir = 0; dir < 2; dir++) {
		dmring_session_init(&s, dir, 150);
		for (state = 0; state < 5; state++) {
			s.state = state;
			for (type = 0; type < 8; type++)
				CHECK(!dmring_session_check_type(&s, type, why) ==
				      !!(legal[dir][state] & (1U << type)));
		}
	}
	CHECK(strstr(why, "unexpected frame"));
	boot(&c, 2);
	dmring_wire_put_beat(buf, &(struct dmring_beat){ .log = 65536, .rec = 64 });
	CHECK(dmring_core_hello_hdr(&c, buf, &f, &act) == -EPROTO);
	CHECK(act.what == (DMRING_ACT_REFUSE | DMRING_ACT_CLOSE) && !c.in.err);
}

/* Check that the result @err of a received frame is a protocol error that closes the link. */
static void check_closes(int err, const char *text)
{
	CHECK(err && err == act.err && says(act.why, text) && act.reason == DMRING_AWAY_PROTOCOL);
	CHECK(act.what == (DMRING_ACT_CLOSE | DMRING_ACT_DOWN | DMRING_ACT_BROKEN));
}

static struct dmring_data unicast(u32 len, bool brief)
{
	struct dmring_data d = message(1, 1);

	d.type = DMRING_REC_UNICAST;
	d.len = len;
	d.brief = brief;
	return d;
}

static void message_error(struct dmring_data d, const char *text)
{
	join();
	check_closes(data_in(d), text);
}

TEST(core_bad_messages)
{
	struct dmring_data d;

	message_error(message(9, 1), "host 9, which is not on the ring");
	message_error(message(2, 1), "its own message");
	message_error(message(1, 2), "received message 2, expected 1");
	d = message(1, 1); d.view = 2;
	message_error(d, "DATA for view 2 received in view 1");
	d = message(1, 1); d.inc = 5;
	message_error(d, "host 1 was restarted");
	d = message(1, 1); d.flags = DMRING_REC_IDENT; d.ident.node = 1;
	message_error(d, "unexpected sender identity");
	d = message(1, 1); d.len = dmring_core_max_msg(&c) + 1;
	message_error(d, "message too large");
	d = message(1, 1); d.type = DMRING_REC_EVENT;
	message_error(d, "event has an invalid length (10 bytes)");
	d = message(1, 1); d.type = DMRING_REC_EVENT + 1;
	message_error(d, "invalid length, type or flags");
	join();
	c.sizes.final = false;
	d = message(1, 1);
	check_closes(data_in(d), "before all links of the ring were up");
	join();
	dmring_wire_put_data(buf, &d);
	check_closes(receive_frame(&c, DMRING_OUT, buf), "unexpected frame");
}

/* Receive an event. @text: the expected protocol error, or NULL. */
static void departure_in(struct dmring_ev ev, const char *text)
{
	struct dmring_data d = message(1, 1);
	struct dmring_ev got = {};
	u8 body[DMRING_WIRE_EV];
	int err;

	join();
	d.type = DMRING_REC_EVENT;
	d.len = dmring_wire_put_ev(body, &ev);
	CHECK(!data_in(d) && rx.what == DMRING_RX_DELIVER);
	err = dmring_core_ring_event(&c, 7 * MS, 0, &rx, body, &got, &act);
	CHECK(err == (text ? -EPROTO : 0));
	if (text) {
		check_closes(err, text);
		return;
	}
	CHECK(!act.what && !memcmp(&got, &ev, sizeof(ev)));
	CHECK(dmring_core_deliver(&c, &rx) == 0);
	/* It is forwarded as an event. */
	CHECK(dmring_core_data(&c, 0, DMRING_WIRE_EV, NULL, buf) == DMRING_WIRE_DATA);
	CHECK(!dmring_wire_get_data(buf, DMRING_WIRE_DATA, &d, why));
	CHECK(d.type == DMRING_REC_EVENT && d.node == 1 && d.seq == 1);
}

TEST(core_events_of_other_hosts)
{
	const struct dmring_ev left = {
		.what = DMRING_EV_LEFT, .reason = DMRING_REASON_KILLED, .node = 1,
		.arg = 4095, .arg2 = 0x123456789abcdef0ULL,
	};
	struct dmring_ev ev = left;

	departure_in(left, NULL);
	ev.node = 2;
	departure_in(ev, "host 1 sent invalid event 1 about host 2");
	departure_in((struct dmring_ev){ .what = DMRING_EV_MISSED, .node = 2 }, "about host 2");
	ev = left; ev.what = DMRING_EV_MISSED;
	departure_in(ev, "invalid event 9");
	ev = left; ev.what = DMRING_EV_GAP;
	departure_in(ev, "invalid event 64");
	ev = left; ev.reason = DMRING_REASON_RESERVED + 1;
	departure_in(ev, "invalid departure event");
	ev = left; ev.reason = DMRING_REASON_NONE;
	departure_in(ev, "invalid departure event");
	ev = left; ev.arg = DMRING_SLOTS_MAX;
	departure_in(ev, "invalid departure event");
}

/* Receive a full or brief unicast for host @dest. @on: bytes forwarded; 0 expects a rejection. */
static void unicast_in(u32 dest, bool brief, u32 len, u32 on)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REQUEST, .dest = dest, .from = 1, .no = 7, .name = "work",
	};
	struct dmring_data d = unicast(len, brief);
	u8 body[DMRING_WIRE_UNICAST];

	join();
	dmring_unicast_put(body, &p);
	CHECK(!data_in(d) && rx.what == DMRING_RX_DELIVER);
	CHECK(get_unaligned_le32(buf) == DMRING_WIRE_DATA + (brief ? DMRING_WIRE_UNICAST : len));
	/* Its cost includes the payload on every host. */
	CHECK(rx.cost == dmring_cost(len, 0) && !rx.arrives);
	if (!on) {
		CHECK(dmring_core_unicast(&c, 7 * MS, 0, &rx, body, &p, &act) == -EPROTO);
		CHECK(strstr(act.why, "has no payload"));
		CHECK(act.what == (DMRING_ACT_CLOSE | DMRING_ACT_DOWN | DMRING_ACT_BROKEN));
		return;
	}
	CHECK(!dmring_core_unicast(&c, 7 * MS, 0, &rx, body, &p, &act) && !act.what);
	CHECK(rx.arrives == (dest == 2));
	CHECK(dmring_core_deliver(&c, &rx) == 0 && dmring_core_body(&c, 0, len) == on);
	CHECK(dmring_core_data(&c, 0, len, NULL, buf) == DMRING_WIRE_DATA);
	CHECK(get_unaligned_le32(buf) == DMRING_WIRE_DATA + on);
	CHECK(!dmring_wire_get_data(buf, DMRING_WIRE_DATA, &d, why));
	CHECK(d.type == DMRING_REC_UNICAST && d.len == len && d.brief == (on != len));
	/* During a fill, a host that has the payload forwards it. */
	c.change.phase = DMRING_PHASE_FILL;
	CHECK(dmring_core_body(&c, 0, len) == (brief ? DMRING_WIRE_UNICAST : len));
	c.change.phase = DMRING_PHASE_RUN;
}

/* Hosts 1 to 5, seen from host 3: which hosts has a unicast from @origin already passed? */
TEST(core_hosts_on_the_path_of_a_unicast)
{
	static const bool through[5][6] = {
		{ false, true, true, false, false, false },
		{ false, false, true, false, false, false },
		{ false },
		{ false, true, true, false, true, true },
		{ false, true, true, false, false, true },
	};
	u16 origin;
	u32 dest;

	join();
	c.view.count = 5;
	c.view.self = 2;
	for (dest = 0; dest < 5; dest++)
		c.view.node[dest] = dest + 1;
	for (origin = 0; origin < 5; origin++)
		for (dest = 0; dest <= 5 && origin != 2; dest++)
			CHECK(dmring_core_may_be_brief(&c, origin, dest) ==
			      (through[origin][dest] || (dest == origin + 1U)));
	CHECK(!dmring_core_may_be_brief(&c, 0, 6));
}

/* The buffer ends with the header, so the missing payload must not be read. */
TEST(core_a_status_without_its_text)
{
	const struct dmring_unicast p = { .kind = DMRING_UNICAST_STATUS, .from = 1 };
	u8 *body = malloc(DMRING_WIRE_UNICAST);
	struct dmring_unicast q;

	join();
	dmring_unicast_put(body, &p);
	CHECK(!data_in(unicast(DMRING_WIRE_UNICAST + DMRING_STATUS_SIZE, true)));
	CHECK(dmring_core_unicast(&c, 7 * MS, 0, &rx, body, &q, &act) == -EPROTO);
	CHECK(strstr(act.why, "has no payload"));
	free(body);
}

TEST(core_unicasts_past_their_destination)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REQUEST, .from = 1, .member = 5, .name = "work",
		.flags = DMRING_REQUEST_EACH | DMRING_REQUEST_ONE_WAY,
	};
	struct dmring_data d = unicast(1000, true);
	u8 body[DMRING_WIRE_UNICAST];

	/* Before its destination, and at it */
	unicast_in(3, false, 1000, 1000);
	unicast_in(2, false, 1000, DMRING_WIRE_UNICAST);
	unicast_in(2, true, 1000, 0);
	/* Brief, although it has not reached its destination */
	unicast_in(3, true, 1000, 0);
	/* No payload to omit */
	unicast_in(2, false, DMRING_WIRE_UNICAST, DMRING_WIRE_UNICAST);

	/* A unicast for all hosts is never brief. */
	join();
	CHECK(!data_in(d));
	dmring_unicast_put(body, &p);
	CHECK(dmring_core_unicast(&c, 7 * MS, 0, &rx, body, &p, &act) == -EPROTO);
	CHECK(strstr(act.why, "has no payload"));

	/* A unicast that arrives brief is forwarded brief. */
	join();
	CHECK(!data_in(d) && rx.data.brief && !rx.arrives);
	CHECK(dmring_core_deliver(&c, &rx) == 0);
	CHECK(dmring_core_body(&c, 0, 1000) == DMRING_WIRE_UNICAST);

	/* Invalid frames */
	message_error(unicast(DMRING_WIRE_UNICAST, true), "invalid length, type or flags");
	message_error(unicast(dmring_core_max_msg(&c) + 1, true), "message too large");
	message_error(unicast(~0U - 8, true), "message too large");
	d.type = DMRING_REC_DATA;
	message_error(d, "invalid length, type or flags");
	d = unicast(1000, true);
	join();
	dmring_wire_put_data(buf, &d);
	put_unaligned_le32(get_unaligned_le32(buf) + 1, buf);
	check_closes(receive_frame(&c, DMRING_IN, buf), "invalid length, type or flags");
}

/* A local departure event is sequenced and counts against the window, like a message. */
TEST(core_own_events_for_all_hosts)
{
	struct dmring_data d;
	u64 no;

	join();
	CHECK(dmring_core_add_ring_event(&c) == 0 && c.retain.origin[c.view.self].have_seq == 1);
	CHECK(c.retain.origin[c.view.self].have_cost == 64);
	CHECK(dmring_core_next(&c, &no) && no == 0);
	dmring_core_data(&c, no, DMRING_WIRE_EV, NULL, buf);
	CHECK(!dmring_wire_get_data(buf, DMRING_WIRE_DATA, &d, why));
	CHECK(d.type == DMRING_REC_EVENT && d.node == 2 && !d.flags);
	CHECK(dmring_core_add(&c, 5, 0, 10) == 1);
	dmring_core_data(&c, 1, 10, NULL, buf);
	CHECK(!dmring_wire_get_data(buf, DMRING_WIRE_DATA, &d, why) && d.type == DMRING_REC_DATA);
}

TEST(core_good_messages)
{
	struct dmring_data d = message(1, 1);

	join();
	CHECK(!data_in(d) && rx.what == DMRING_RX_DELIVER && rx.cost == 64);
	CHECK(dmring_core_deliver(&c, &rx) == 0);
	CHECK(!data_in(d) && rx.what == DMRING_RX_DISCARD);
	d.view = 0;
	d.seq = 9;
	CHECK(!data_in(d) && rx.what == DMRING_RX_DISCARD);
	d = (struct dmring_data){ .node = 3, .view = 1, .inc = 103, .seq = 1, .type = 1 };
	CHECK(!data_in(d) && dmring_core_deliver(&c, &rx) == 1);
	CHECK(c.retain.origin[0].have_seq == 1 && c.retain.origin[2].have_seq == 1);
}

static void beat_error(enum dmring_dir dir, struct dmring_beat b, const char *text)
{
	join();
	check_closes(beat_on(dir, b), text);
}

TEST(core_bad_heartbeats_and_acks)
{
	u32 rec;

	join();
	rec = c.rec;
	beat_error(DMRING_IN, (struct dmring_beat){ 4, 0, 65536, rec, 10 }, "invalid sizes");
	beat_error(DMRING_IN, (struct dmring_beat){ 1, 0, 65535, rec, 10 }, "invalid sizes");
	beat_error(DMRING_IN, (struct dmring_beat){ 1, 0, 65536, 65, 10 }, "invalid sizes");
	beat_error(DMRING_IN, (struct dmring_beat){ 1, 0, 65536, 32768, 10 }, "is too small for");
	beat_error(DMRING_IN, (struct dmring_beat){ 1, 1, 65536, 64, 10 },
		   "contradicts the ring's sizes");
	beat_error(DMRING_IN, (struct dmring_beat){ 1, 1, 131072, rec, 10 },
		   "contradicts the ring's sizes");
	beat_error(DMRING_OUT, (struct dmring_beat){ 3, 0, 0, 0, 0 }, "is not empty");
	beat_error(DMRING_IN, (struct dmring_beat){ 1, 0, 65536, rec, 11 }, "protocol version 11");
	beat_error(DMRING_IN, (struct dmring_beat){ 1, 0, 65536, rec, 8 }, "protocol version 8");
	beat_error(DMRING_IN, (struct dmring_beat){ 1, 0, 65536, rec, 0 }, "protocol version 0");
	beat_error(DMRING_OUT, (struct dmring_beat){ 0, 0, 0, 0, 5 }, "invalid read lease");
	join();
	check_closes(ack_in(.node = 1, .stable = 1), "ahead of that host's messages");
	join();
	check_closes(ack_in(.node = 9), "host 9, which is not on the ring");
}

/* An invalid ack after a valid one: no entry of the frame is applied. */
TEST(core_an_ack_frame_is_applied_atomically)
{
	struct dmring_ack m = { .node = 1, .want = 5 };

	join();
	dmring_wire_put_acks(buf, 0, 2);
	dmring_wire_put_ack(buf, 0, &m);
	m = (struct dmring_ack){ .node = 3, .stable = 5 };
	dmring_wire_put_ack(buf, 1, &m);
	check_closes(receive_frame(&c, DMRING_IN, buf), "ahead");
	CHECK(!c.ack.up[0].want);
}

/* The local window fills up, and "want" is sent round the ring. */
TEST(core_own_window)
{
	bool kick;
	u32 n = 0;

	join();
	while (!dmring_core_space(&c, 1000, &kick) && ++n)
		dmring_core_add(&c, 1, 0, 1000);
	CHECK(index_all() == n);
	CHECK(n == c.sizes.window / 1024 && kick && c.window.want);
	CHECK(dmring_core_space(&c, 1000, &kick) == -EAGAIN && !kick);
	send_all();
	CHECK(dmring_core_acks_due(&c) && dmring_core_acks(&c, buf));
	CHECK(!ack_in(.node = 2, .stable = n) && act.what == DMRING_ACT_PUMP);
	CHECK(dmring_core_own_stable(&c) == n && dmring_core_slow(&c));
	dmring_core_read(&c, 2);
	CHECK(dmring_core_advance(&c, 99) == 2048 && !dmring_core_slow(&c));
	CHECK(!ack_in(.node = 2, .stable = n, .released = 2048));
	CHECK(!dmring_core_space(&c, 1000, &kick));
}

/* Corrupted frames on an established link are accepted or rejected, but never corrupt state. */
TEST_SLOW(core_100000_corrupted_frames)
{
	u64 seed = 5;
	u32 i, k, len, down = 0;

	for (i = 0; i < 100000; i++) {
		struct dmring_data d = message(1, 1);
		struct dmring_ack m = { .node = 1 + i % 3 };
		enum dmring_dir dir = rnd_below(&seed, 2);

		if (i % 16 == 0 || c.in.state != DMRING_SESSION_STREAM ||
		    c.out.state != DMRING_SESSION_STREAM)
			join();
		len = dmring_wire_put_data(buf, &d);
		if (i % 3 == 1) {
			dmring_wire_put_acks(buf, 0, 1);
			dmring_wire_put_ack(buf, 0, &m);
			len = DMRING_WIRE_ACKS + DMRING_WIRE_ACK;
		}
		if (i % 3 == 2)
			len = dmring_wire_put_beat(buf, &c.pred_beat);
		for (k = rnd_below(&seed, 4); k; k--)
			buf[rnd_below(&seed, len)] = next_random(&seed);
		if (dmring_core_frame(&c, dir, 0, 0, buf, &f, &act) || f.head > len) {
			down++;
			continue;
		}
		down += !!dmring_core_head(&c, dir, 0, 0, &f, buf, &rx, &act);
		CHECK(!c.retain.origin[0].have_seq && !c.retain.origin[0].stable_seq);
		CHECK(c.sizes.log == 65536 && c.ack.up[0].want <= c.sizes.window);
		CHECK(!c.window.released && c.view.inc[0] == 101);
	}
	CHECK(down > 10000 && down < 99000);
}
