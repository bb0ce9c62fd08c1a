// SPDX-License-Identifier: GPL-2.0-only
/* Tests of bursts: they must accept no more than single records do, and leave the same state. */
#include "host.h"

#define FRAMES	80
#define LEN_MAX	700

static u8 stream[FRAMES * (DMRING_WIRE_DATA_MAX + LEN_MAX)];
static u32 starts[FRAMES + 1];
static struct dmring_burst burst;

static void make_stream(u64 *seed, u32 len_max, bool identify)
{
	struct dmring_data d = {
		.node = 1, .view = 1, .inc = 101, .type = DMRING_REC_DATA,
		.flags = identify ? DMRING_REC_IDENT : 0, .ident = { .pid = 7, .node = 1 },
	};
	u32 i;

	for (i = 0; i < FRAMES; i++) {
		d.seq = i + 1;
		d.len = rnd_below(seed, len_max);
		starts[i + 1] = starts[i] + dmring_wire_put_data(stream + starts[i], &d) + d.len;
	}
}

static bool receive_single(u32 at)
{
	if (receive_frame(&c, DMRING_IN, stream + at) || rx.what != DMRING_RX_DELIVER)
		return false;
	dmring_core_deliver(&c, &rx);
	return true;
}

static void begin(bool identify)
{
	join();
	c.cfg.identify = identify;
	CHECK(receive_single(0));
}

/* Parse a burst from frame @first up to byte @end. Returns the offset at which it stops. */
static u32 receive_burst(u32 first, u32 end)
{
	u32 at = starts[first];

	dmring_burst_init(&burst, rx.data.type, ~0U, 1U << 20);
	return at + dmring_core_deliver_burst(&c, &rx, stream + at, end - at, &burst);
}

static void same_as_singles(bool identify, u32 end)
{
	struct dmring_entry entries[FRAMES];
	struct dmring_retain retain = c.retain;
	struct dmring_ident ident = rx.data.ident;
	u32 i;

	memcpy(entries, c.retain.table, sizeof(entries));
	begin(identify);
	CHECK(end == starts[burst.count + 1]);
	for (i = 0; i < burst.count; i++) {
		CHECK(receive_single(starts[i + 1]) && rx.data.type == DMRING_REC_DATA);
		CHECK(burst.msg[i].at == starts[i + 1] + f.head - starts[1]);
		CHECK(burst.msg[i].len == f.body && !memcmp(&ident, &rx.data.ident, sizeof(ident)));
	}
	CHECK(!memcmp(&retain, &c.retain, sizeof(retain)));
	CHECK(!memcmp(entries, c.retain.table, (burst.count + 1) * sizeof(*entries)));
}

/* Flip each header bit, with random truncation and full windows. */
TEST(burst_accepts_no_more_than_single_records_do)
{
	u32 i, end, taken = 0;
	u64 seed = 9;

	for (i = 0; i < 8 * 8 * DMRING_WIRE_DATA_MAX; i++) {
		u32 bit = i / 8, len;
		bool identify = i & 1;

		make_stream(&seed, i & 2 ? LEN_MAX : 100, identify);
		stream[starts[1 + rnd_below(&seed, 60)] + bit / 8] ^= 1 << bit % 8;
		len = starts[FRAMES] - (i & 4 ? rnd_below(&seed, starts[FRAMES] - starts[1]) : 0);
		begin(identify);
		end = receive_burst(1, len);
		CHECK(end <= len);
		same_as_singles(identify, end);
		taken += burst.count;
	}
	CHECK(taken > 15 * i);
}

TEST(burst_accepts_valid_frames_only_within_a_view)
{
	u64 seed = 3;

	make_stream(&seed, 100, false);
	begin(false);
	CHECK(receive_burst(1, starts[FRAMES]) == starts[DMRING_BURST_MAX + 1]);
	CHECK(receive_burst(DMRING_BURST_MAX + 1, starts[FRAMES]) == starts[FRAMES]);
	CHECK(c.retain.origin[0].have_seq == FRAMES);

	begin(false);
	c.change.phase = DMRING_PHASE_FILL;
	CHECK(receive_burst(1, starts[FRAMES]) == starts[1]);
	begin(false);
	rx.what = DMRING_RX_DISCARD;
	CHECK(receive_burst(1, starts[FRAMES]) == starts[1]);
}

static bool may_send(u32 len)
{
	dmring_burst_init(&burst, DMRING_REC_DATA, 1, ~0U);
	dmring_core_limit_burst(&c, c.view.self, &burst);
	return dmring_burst_add(&burst, 0, len);
}

TEST(burst_respects_the_senders_window)
{
	u64 seed = 4;
	bool kick;
	u32 i;

	boot(&c, 2);
	CHECK(!may_send(0));
	join();
	CHECK(!may_send(~0U) && !may_send(dmring_core_max_msg(&c) + 1));
	for (i = 0; i < 1000; i++) {
		u32 len = rnd_below(&seed, LEN_MAX);

		CHECK(may_send(len) == !dmring_core_space(&c, len, &kick));
		dmring_core_add_burst(&c, 1, 0, &burst);
	}
	CHECK(!may_send(0));
}

/*
 * Bursts in one frame
 */

/* Build a frame of @count messages of @len bytes from host 1. Returns its header. */
static struct dmring_data pack(u64 seq, u32 count, u16 len)
{
	struct dmring_data d = {
		.node = 1, .view = 1, .inc = 101, .seq = seq, .type = DMRING_REC_DATA,
		.burst = true, .len = count * (DMRING_WIRE_LEN + len),
	};
	u8 *p = stream + dmring_wire_put_data(stream, &d);

	while (count--)
		p = dmring_wire_pack(p, len) + len;
	return d;
}

static int unpack(void)
{
	return receive_frame(&c, DMRING_IN, stream) ?:
	       dmring_core_unpack(&c, 0, 0, &rx, stream + f.head, &burst, &act);
}

/* The frame closes the link, and none of its messages is added. */
static bool is_rejected(const char *text)
{
	u64 next = dmring_core_next_no(&c);

	return unpack() == -EPROTO && act.what & DMRING_ACT_CLOSE && strstr(act.why, text) &&
	       dmring_core_next_no(&c) == next;
}

TEST(burst_one_frame_carries_several_messages)
{
	join();
	pack(1, DMRING_BURST_MAX, 100);
	CHECK(!unpack() && burst.count == DMRING_BURST_MAX && burst.msg[2].at == 206);
	CHECK(c.retain.origin[0].have_seq == 64 && c.retain.origin[0].have_cost == 64 * 128);
	/* The size limit is for each message, not for the frame. */
	c.sizes.rec = DMRING_COST_MIN;
	pack(65, 10, 48);
	CHECK(!unpack() && burst.bytes == 480 && index_all() == 74);
	pack(75, 1, 49);
	CHECK(is_rejected("message 1 of a burst exceeds"));
}

/* Bursts of one message have consecutive sequence numbers, as single messages do. */
TEST(burst_is_not_predicted_as_a_message)
{
	join();
	pack(1, 1, 0);
	CHECK(!unpack());

	pack(2, 1, 0);
	CHECK(receive_burst(0, DMRING_WIRE_DATA + DMRING_WIRE_LEN) == 0);
}

TEST(burst_a_malformed_frame_is_rejected_as_a_whole)
{
	struct dmring_data d[6];
	u32 i;

	for (i = 0; i < ARRAY_SIZE(d); i++)
		d[i] = pack(1, 2, 11);
	d[0].len--;
	d[1].len++;
	d[2].len = 0;
	d[3].len = DMRING_WIRE_BURST_MAX + 1;
	d[4].type = DMRING_REC_UNICAST;
	d[5].brief = true;
	for (i = 0; i < ARRAY_SIZE(d); i++) {
		join();
		dmring_wire_put_data(stream, &d[i]);
		CHECK(is_rejected(i < 2 ? "burst has an invalid length" : "type or flags"));
	}
	join();
	pack(1, DMRING_BURST_MAX + 1, 0);
	CHECK(is_rejected("message 65 of a burst"));
}

TEST(burst_a_frame_needs_a_running_view_new_messages_and_a_window)
{
	u64 seq = 1;

	pack(1, 2, 0);
	join();
	c.change.phase = DMRING_PHASE_FILL;
	CHECK(is_rejected("unexpected burst"));
	join();
	CHECK(!unpack());
	pack(2, 2, 0);
	CHECK(is_rejected("burst repeats message 2"));
	join();
	for (pack(seq, 50, 0); seq < SLOTS && !unpack(); pack(seq, 50, 0))
		seq += 50;
	CHECK(strstr(act.why, "window") && c.retain.used == (seq - 1) * DMRING_COST_MIN);
	CHECK(c.retain.used <= 3 * c.sizes.window);
}

static u64 add_own(u32 count, u16 flags, u32 len)
{
	u64 first = dmring_core_next_no(&c);

	while (count--)
		dmring_core_add(&c, 0, flags, len);
	return first;
}

TEST(burst_only_short_messages_of_one_origin_share_a_frame)
{
	join();
	CHECK(dmring_core_packable(&c, add_own(70, 0, 0)) == DMRING_BURST_MAX);
	add_own(1, DMRING_ENTRY_UNICAST, 64);
	CHECK(dmring_core_packable(&c, 67) == 3 && !dmring_core_packable(&c, 70));
	CHECK(!dmring_core_packable(&c, add_own(2, DMRING_ENTRY_EVENT, 24)));
	CHECK(!dmring_core_packable(&c, add_own(2, 0, 600)));
	CHECK(dmring_core_packable(&c, add_own(20, 0, 496)) == DMRING_WIRE_BURST_MAX / 512);
	pack(1, 2, 0);
	CHECK(!unpack() && dmring_core_packable(&c, dmring_core_next_no(&c) - 5) == 3);
}

TEST(burst_ends_at_another_record_inside_a_stream)
{
	join();
	add_own(10, 0, 0);
	pack(1, 2, 0);
	CHECK(!unpack());
	add_own(60, 0, 0);
	CHECK(dmring_core_packable(&c, 0) == 10);
	add_own(1, DMRING_ENTRY_TOPIC, 16);
	add_own(10, 0, 0);
	CHECK(dmring_core_packable(&c, 12) == 60);
	CHECK(dmring_core_packable(&c, add_own(64, 0, 128)) == DMRING_WIRE_BURST_MAX / 144);
}

static void pack_topics(u64 seq, u32 count)
{
	struct dmring_data d = pack(seq, count, 16);

	d.type = DMRING_REC_TOPIC;
	dmring_wire_put_data(stream, &d);
}

TEST(burst_of_topics)
{
	join();
	pack_topics(1, 3);
	CHECK(!unpack() && c.retain.table[2].flags & DMRING_ENTRY_TOPIC);
	CHECK(!dmring_core_index_burst(&c, &burst) && dmring_core_packable(&c, 0) == 3);
}

TEST(burst_never_mixes_messages_with_and_without_a_topic)
{
	join();
	pack(1, 40, 0);
	CHECK(!unpack());
	pack_topics(41, 40);
	CHECK(!unpack() && dmring_core_packable(&c, 0) == 40);
	pack(81, 40, 0);
	CHECK(!unpack() && dmring_core_packable(&c, 40) == 40);
}

TEST(burst_of_topics_is_freed_only_up_to_an_unread_message)
{
	join();
	add_own(16, DMRING_ENTRY_TOPIC, 16);
	index_all();
	dmring_core_sent(&c, 15);
	c.retain.origin[c.view.self].stable_seq = 16;

	dmring_retain_set_unread(&c.retain, 5, true);
	dmring_core_advance(&c, 100);
	CHECK(dmring_core_first(&c) == 5);
}

/* A burst has no flag for that. Tables would take the messages for those of a user who may read. */
TEST(burst_never_has_messages_of_a_write_only_sender)
{
	struct dmring_data d = {
		.node = 1, .view = 1, .inc = 101, .type = DMRING_REC_DATA,
		.flags = DMRING_REC_WRITE_ONLY,
	};

	for (d.seq = 1; d.seq <= 2; d.seq++)
		starts[d.seq] = d.seq * dmring_wire_put_data(stream + starts[d.seq - 1], &d);
	join();
	CHECK(receive_single(0) && receive_burst(1, starts[2]) == starts[1]);
	CHECK(receive_single(starts[1]) && c.retain.table[1].flags & DMRING_REC_WRITE_ONLY);
	CHECK(!dmring_core_packable(&c, 0));
}

/* Two frames of 8 bytes of payload, and 32 bytes of headers */
static void make_stream_with_headers(u16 type)
{
	struct dmring_data d = { .node = 1, .view = 1, .inc = 101, .type = type, .len = 8 };

	for (d.seq = 1; d.seq <= 2; d.seq++) {
		starts[d.seq] = d.seq * (dmring_wire_put_data(stream + starts[d.seq - 1], &d) + 40);
		dmring_wire_add_headers(stream + starts[d.seq - 1], DMRING_HEADERS_FLAGS(32));
	}
}

TEST(frames_with_headers_are_predicted_if_the_headers_fit)
{
	static const u16 lengths[] = { 32, 16, 0, 48 };

	for (u32 i = 0; i < ARRAY_SIZE(lengths); i++) {
		u16 flags = DMRING_HEADERS_FLAGS(lengths[i]);
		bool fits = lengths[i] <= 40;

		make_stream_with_headers(DMRING_REC_DATA);
		put_unaligned_le16(flags, stream + starts[1] + 38);
		join();
		CHECK(receive_single(0) && rx.data.len == 40);
		CHECK(DMRING_HEADERS_LEN(rx.data.flags) == 32);

		CHECK(receive_burst(1, starts[2]) == starts[1 + fits]);
		CHECK(!fits || (burst.has_headers && burst.headers[0] == flags));
		CHECK(!fits || c.retain.table[1].flags == DMRING_ENTRY_HEADERS);
	}
}

TEST(a_plain_frame_predicts_none_with_headers)
{
	make_stream_with_headers(DMRING_REC_DATA);
	put_unaligned_le16(0, stream + 38);
	join();
	CHECK(receive_single(0) && receive_burst(1, starts[2]) == starts[1]);
}

/* A frame of three messages of 40 bytes. The second one has @flags. */
static void pack_headers(u64 seq, u16 frame_flags, u16 flags)
{
	struct dmring_data d = {
		.node = 1, .view = 1, .inc = 101, .seq = seq, .type = DMRING_REC_DATA,
		.burst = true, .len = 3 * (DMRING_WIRE_LENS + 40), .flags = frame_flags,
	};
	u8 *p = stream + dmring_wire_put_data(stream, &d);

	p = dmring_wire_pack_headers(p, 40, DMRING_HEADERS_FLAGS(32)) + 40;
	p = dmring_wire_pack_headers(p, 40, 0);
	put_unaligned_le16(flags, p - 2);
	dmring_wire_pack_headers(p + 40, 40, 0);
}

static void join_with_version(u16 version)
{
	join();
	c.sizes.version = version;
}

TEST(burst_has_the_length_of_each_messages_headers)
{
	join_with_version(10);
	pack_headers(1, DMRING_WIRE_EACH_HEADERS, DMRING_HEADERS_FLAGS(16));
	CHECK(!unpack() && burst.has_headers && burst.count == 3 && burst.bytes == 120);
	CHECK(burst.msg[1].at == 48 && DMRING_HEADERS_LEN(burst.headers[0]) == 32);
	CHECK(DMRING_HEADERS_LEN(burst.headers[1]) == 16 && !burst.headers[2]);
	CHECK(dmring_core_packable(&c, 0) == 3 && dmring_core_may_have_headers(&c, 0));

	dmring_core_put_burst(&c, 0, 132, NULL, stream);
	CHECK(get_unaligned_le16(stream + 38) == DMRING_WIRE_EACH_HEADERS);
}

TEST(burst_with_invalid_headers_is_rejected)
{
	join_with_version(10);
	pack_headers(1, DMRING_WIRE_EACH_HEADERS, DMRING_HEADERS_FLAGS(48));
	CHECK(is_rejected("message 2 of a burst has invalid flags"));

	join_with_version(10);
	pack_headers(1, DMRING_WIRE_EACH_HEADERS, DMRING_REC_WATERMARK);
	CHECK(is_rejected("message 2 of a burst has invalid flags"));

	join_with_version(10);
	pack_headers(1, DMRING_HEADERS_FLAGS(16), 0);
	CHECK(is_rejected("type or flags"));
}

TEST(burst_has_no_headers_beside_a_host_of_version_9)
{
	join_with_version(9);
	CHECK(!dmring_core_packable(&c, add_own(70, DMRING_ENTRY_HEADERS, 32)));
	pack_headers(1, DMRING_WIRE_EACH_HEADERS, 0);
	CHECK(is_rejected("unexpected burst with headers"));
}

/* A plain burst would make the headers part of the payload. */
TEST(burst_of_plain_messages_ends_before_headers)
{
	join_with_version(10);
	add_own(10, 0, 32);
	add_own(70, DMRING_ENTRY_HEADERS, 32);
	CHECK(dmring_core_packable(&c, 0) == 10);
	CHECK(dmring_core_packable(&c, 10) == DMRING_BURST_MAX);
}

TEST(headers_need_a_message_that_holds_them)
{
	char why[DMRING_WHY_SIZE];
	struct dmring_data d;

	make_stream_with_headers(DMRING_REC_UNICAST);
	CHECK(dmring_wire_get_data(stream, DMRING_WIRE_DATA, &d, why) == -EPROTO);

	make_stream_with_headers(DMRING_REC_DATA);
	put_unaligned_le16(DMRING_HEADERS_FLAGS(48), stream + 38);
	CHECK(dmring_wire_get_data(stream, DMRING_WIRE_DATA, &d, why) == -EPROTO);
}

static void make_stream_with_watermarks(u16 type, u32 len, u16 more)
{
	struct dmring_data d = {
		.node = 1, .view = 1, .inc = 101, .type = type, .len = len,
		.flags = DMRING_REC_WATERMARK | more,
	};

	for (d.seq = 1; d.seq <= 2; d.seq++) {
		u32 head = dmring_wire_put_data(stream + starts[d.seq - 1], &d);

		starts[d.seq] = d.seq * (head + len);
	}
}

/* A burst has no flag for that. A later host would miss the watermark, and serve a stale read. */
TEST(messages_with_watermarks_form_no_burst)
{
	make_stream_with_watermarks(DMRING_REC_DATA, 8, 0);
	join();
	CHECK(receive_single(0) && receive_burst(1, starts[2]) == starts[1]);
	CHECK(receive_single(starts[1]) && c.retain.table[1].flags == DMRING_REC_WATERMARK);
	CHECK(!dmring_core_packable(&c, 0));
}

TEST(a_watermark_needs_a_plain_message_that_holds_it)
{
	char why[DMRING_WHY_SIZE];
	struct dmring_data d;

	make_stream_with_watermarks(DMRING_REC_DATA, 7, 0);
	CHECK(dmring_wire_get_data(stream, DMRING_WIRE_DATA, &d, why) == -EPROTO);

	make_stream_with_watermarks(DMRING_REC_TOPIC, 24, 0);
	CHECK(dmring_wire_get_data(stream, DMRING_WIRE_DATA, &d, why) == -EPROTO);

	make_stream_with_watermarks(DMRING_REC_DATA, 8, DMRING_REC_WRITE_ONLY);
	CHECK(dmring_wire_get_data(stream, DMRING_WIRE_DATA, &d, why) == -EPROTO);
}
