// SPDX-License-Identifier: GPL-2.0-only
/*
 * Decoding received messages as a burst: from consecutive frames, or from one shared frame.
 *
 * Each loop takes @has_headers as a constant, so that plain messages do not pay for headers.
 */
#include "text.h"
#include "wire.h"

/* Are two DATA headers of @head bytes equal, apart from lengths and sequence number? */
static __always_inline bool same_stream(const u8 *a, const u8 *b, u32 head, bool has_headers)
{
	u32 type_and_flags = get_unaligned_le32(a + 36) ^ get_unaligned_le32(b + 36);

	if (has_headers)
		type_and_flags &= ~(DMRING_HEADERS_MASK << 16);
	if (type_and_flags || get_unaligned_le32(a + 4) != get_unaligned_le32(b + 4) ||
	    get_unaligned_le64(a + 8) != get_unaligned_le64(b + 8) ||
	    get_unaligned_le64(a + 16) != get_unaligned_le64(b + 16))
		return false;
	return head == DMRING_WIRE_DATA ||
	       !memcmp(a + DMRING_WIRE_DATA, b + DMRING_WIRE_DATA, DMRING_WIRE_IDENT);
}

/*
 * This is header prediction, as in TCP. Consecutive messages of one sender have nearly the same
 * header, so each header is compared with the last valid one instead of being decoded.
 */
static __always_inline u32 predict(const u8 *buf, u32 len, const struct dmring_data *last,
				   bool has_headers, struct dmring_burst *b)
{
	u8 model[DMRING_WIRE_DATA_MAX];
	u32 head = dmring_wire_put_data(model, last), at = 0;
	u64 seq = last->seq;

	while (len - at >= head && same_stream(buf + at, model, head, has_headers)) {
		u16 flags = get_unaligned_le16(buf + at + 38) & DMRING_HEADERS_MASK;
		u32 body = get_unaligned_le32(buf + at + 32);

		if (body > len - at - head || get_unaligned_le32(buf + at) != head + body ||
		    get_unaligned_le64(buf + at + 24) != ++seq)
			break;
		if (has_headers ? !dmring_burst_add_headers(b, at + head, body, flags) :
				  !dmring_burst_add(b, at + head, body))
			break;
		at += head + body;
	}
	return at;
}

u32 dmring_wire_get_burst(const u8 *buf, u32 len, const struct dmring_data *last,
			  struct dmring_burst *b)
{
	if (b->has_headers)
		return predict(buf, len, last, true, b);
	return predict(buf, len, last, false, b);
}

static __always_inline int unpack(const u8 *buf, u32 len, u64 skip, bool has_headers,
				  struct dmring_burst *b, char *why)
{
	u32 head = dmring_wire_pack_size(has_headers), at = 0;

	for (; skip && at + head <= len; skip--)
		at += head + get_unaligned_le16(buf + at);

	while (at + head <= len) {
		u16 flags = has_headers ? get_unaligned_le16(buf + at + DMRING_WIRE_LEN) : 0;
		u32 payload = get_unaligned_le16(buf + at);

		at += head;
		if (!dmring_headers_fit(flags, payload))
			return dmring_eproto(why, "message %u of a burst has invalid flags (%#x)",
					     b->count + 1, flags);
		if (has_headers ? !dmring_burst_add_headers(b, at, payload, flags) :
				  !dmring_burst_add(b, at, payload))
			return dmring_eproto(why,
					     "message %u of a burst exceeds a size limit or its origin's window",
					     b->count + 1);
		at += payload;
	}

	if (at != len)
		return dmring_eproto(why, "burst has an invalid length (%u bytes)", len);
	return 0;
}

int dmring_wire_unpack(const u8 *buf, u32 len, u64 skip, struct dmring_burst *b, char *why)
{
	if (b->has_headers)
		return unpack(buf, len, skip, true, b, why);
	return unpack(buf, len, skip, false, b, why);
}
