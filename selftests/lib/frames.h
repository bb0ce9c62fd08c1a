/* SPDX-License-Identifier: GPL-2.0-only */
/* A check of the frame decoders, for the unit tests and the fuzzer */
#ifndef SELFTESTS_LIB_FRAMES_H
#define SELFTESTS_LIB_FRAMES_H

#include "wire.h"

static inline u32 receipts_recode(const u8 *head, u32 len, u8 *to)
{
	int count = dmring_wire_get_receipts(len, NULL);
	u32 index;

	for (int i = 0; i < count; i++) {
		u64 value = dmring_wire_get_receipt(head, i, &index);

		dmring_wire_put_receipt(to, i, index, value);
	}
	return count < 0 ? 0 : dmring_wire_put_receipts(to, count);
}

/* Decodes a head and encodes it again. Returns the length, or 0 if the head is invalid. */
static inline u32 frame_recode(const u8 *head, const struct dmring_frame *f, u8 *to)
{
	static struct dmring_hello hello;
	struct dmring_order_frame order;
	struct dmring_auth_frame auth;
	struct dmring_data data;
	struct dmring_beat beat;
	struct dmring_ack ack;
	u64 ordered;
	u16 count;

	if (f->type == DMRING_FRAME_HELLO && !dmring_wire_get_hello(head, f->head, &hello, NULL)) {
		dmring_wire_put_hello(to, &hello);
		put_unaligned_le16(hello.version, to + 12);
		return get_unaligned_le32(to);
	}
	if (f->type == DMRING_FRAME_AUTH && !dmring_wire_get_auth(head, f->head, &auth, NULL))
		return dmring_wire_put_auth(to, &auth);
	if (f->type == DMRING_FRAME_DATA && !dmring_wire_get_data(head, f->head, &data, NULL))
		return dmring_wire_put_data(to, &data);
	if (f->type == DMRING_FRAME_ORDER && !dmring_wire_get_order(head, f->head, &order, NULL))
		return dmring_wire_put_order(to, &order);
	if (f->type == DMRING_FRAME_BEAT && !dmring_wire_get_beat(head, f->head, &beat, NULL))
		return dmring_wire_put_beat(to, &beat);
	if (f->type == DMRING_FRAME_RECEIPT)
		return receipts_recode(head, f->head, to);
	if (f->type != DMRING_FRAME_ACK ||
	    dmring_wire_get_acks(head, f->head, &ordered, &count, NULL))
		return 0;
	dmring_wire_put_acks(to, ordered, count);
	for (u16 i = 0; i < count; i++) {
		dmring_wire_get_ack(head, i, &ack);
		dmring_wire_put_ack(to, i, &ack);
	}
	return DMRING_WIRE_ACKS + count * DMRING_WIRE_ACK;
}

/*
 * Returns false if a decoder has ignored a bit: the frame is accepted, but is encoded differently.
 * @head must have a valid common header, and the whole head of the frame.
 */
static inline bool frame_has_one_encoding(const u8 *head)
{
	u8 again[DMRING_WIRE_HEAD_MAX];
	struct dmring_frame f;
	u32 len;

	dmring_wire_frame(head, &f, NULL);
	len = frame_recode(head, &f, again);
	return !len || (len == f.head && !memcmp(again, head, len));
}

#endif /* SELFTESTS_LIB_FRAMES_H */
