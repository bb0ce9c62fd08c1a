// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the format of EXPRESS frames: what is rejected, and how long they get. */
#include "express-fixture.h"

#define LEN	10
#define DATA	DMRING_EXPRESS_HEAD			/* offset of the first record */
#define ORDER	(DATA + DMRING_WIRE_DATA + LEN)		/* and of its position */

/* Encode a frame with one message. @from is 0 or 1, and the other of the two receives it. */
static void put_message(u16 from)
{
	star_start(DMRING_ORDER_TOTAL);
	star_add(from, from, LEN);
	CHECK(star_put(from, !from));
}

static bool is_rejected(u16 from, const char *phrase)
{
	return star_take(from, !from) == -EPROTO && says(star.why, phrase);
}

static const struct patch {
	u16 from;
	u8 at;
	u8 value;
	const char *why;
} patches[] = {
	{ 0, EXPRESS_FLAGS, DMRING_EXPRESS_COMPLETE | 8, "header" },
	{ 1, EXPRESS_FLAGS, DMRING_EXPRESS_COMPLETE | DMRING_EXPRESS_COVERED, "header" },
	{ 0, EXPRESS_FLAGS, 0, "header" },
	{ 0, EXPRESS_FLAGS + 2, 1, "header" },
	{ 0, EXPRESS_RECEIVED + 7, 1, "header" },
	{ 1, EXPRESS_STABLE, 1, "header" },
	{ 1, EXPRESS_ORDERED, 1, "header" },
	{ 0, EXPRESS_RECEIVED, 1, "bytes that were never sent" },
	{ 1, EXPRESS_RECEIVED + 3, 255, "bytes that were never sent" },
	{ 1, EXPRESS_SYNC_POS, 1, "records that were never sent" },
	{ 0, EXPRESS_STABLE, 1, "ahead of the messages" },
	{ 0, EXPRESS_ORDERED, 2, "ahead of the messages" },
	{ 1, DATA, DMRING_WIRE_DATA + LEN + 1, "content at offset 40" },
	{ 1, DATA, DMRING_WIRE_DATA + LEN - 1, "content at offset 89" },
	{ 1, DATA, 0, "content at offset 40" },
	{ 1, DATA + 4, DMRING_FRAME_RECEIPT, "content at offset 40" },
	{ 1, DATA + 5, DMRING_FRAME_BURST, "content at offset 40" },
	{ 1, DATA + 8, 9, "not on the ring" },
	{ 1, DATA + 12, 0, "earlier view" },
	{ 1, DATA + 12, 2, "DATA for view 2" },
	{ 1, DATA + 24, 2, "message 2, expected 1" },
	{ 0, ORDER + DMRING_WIRE_ORDER + 4, 2, "only 1 are unordered" },
};

TEST(express_each_invalid_field_has_its_error_message)
{
	for (const struct patch *p = patches; p < patches + ARRAY_SIZE(patches); p++) {
		put_message(p->from);
		star.frame[p->at] = p->value;
		EXPECT_TRUE(is_rejected(p->from, p->why)) TH_LOG("patch %td", p - patches);
	}
}

TEST(express_incomplete_frame_has_only_flow_control)
{
	static const u8 fields[] = {
		EXPRESS_FLAGS, EXPRESS_SYNC_POS, EXPRESS_STABLE, EXPRESS_ORDERED,
	};

	star_start(DMRING_ORDER_TOTAL);
	star.len = DMRING_EXPRESS_HEAD;
	CHECK(!star_take(0, 1));

	for (u32 i = 0; i < ARRAY_SIZE(fields); i++) {
		star.frame[fields[i]] = DMRING_EXPRESS_URGENT;
		CHECK(is_rejected(0, "header"));
		star.frame[fields[i]] = 0;
	}
}

TEST(express_frame_of_an_invalid_length_changes_nothing)
{
	put_message(0);
	star.len--;
	CHECK(is_rejected(0, "invalid content"));
	star.len = DMRING_EXPRESS_HEAD - 1;
	CHECK(is_rejected(0, "invalid length"));
	star.len = DMRING_EXPRESS_MAX + 1;
	CHECK(is_rejected(0, "invalid length"));
	CHECK(!star_stream(1, 0)->have_seq);
}

TEST(express_copy_needs_the_identity_that_the_ring_needs)
{
	put_message(0);
	star_core(1)->cfg.identify = true;
	CHECK(is_rejected(0, "no sender identity"));
}

TEST(express_only_links_of_the_sequencer_carry_copies)
{
	put_message(1);
	dmring_mesh_up(&star.mesh[2], star_peer(2, 1), &star, star.now, star_core(1)->cfg.dead_ms);
	CHECK(star_take(1, 2) == -EPROTO && says(star.why, "carries no copies"));

	star_core(0)->retain.express = false;
	star_connect(1);
	CHECK(is_rejected(1, "carries no copies"));
}

/* The shortest records have the most headers, and alternating origins have the most runs. */
TEST(express_largest_frame_fits_the_buffers)
{
	star_start(DMRING_ORDER_TOTAL);
	for (u32 i = 0; i < DMRING_EXPRESS_RECORDS; i++)
		star_add(0, i % 2, dmring_cost_payload(DMRING_COST_MIN, 0));

	CHECK(star_carry(0, 2) == DMRING_EXPRESS_RECORDS);
	CHECK(star_core(2)->retain.order.have == DMRING_EXPRESS_RECORDS);
	CHECK(dmring_channel_frame_len(star.frame, star.why) == (int)star.len);

	star_add(0, 0, 0);
	CHECK(star_carry(0, 3) == DMRING_EXPRESS_RECORDS && !star.frame[EXPRESS_FLAGS]);
	CHECK(star_carry(0, 3) == 1 && star.frame[EXPRESS_FLAGS] & DMRING_EXPRESS_COMPLETE);
	CHECK(star_core(3)->retain.order.have == DMRING_EXPRESS_RECORDS + 1);
}
