// SPDX-License-Identifier: GPL-2.0-or-later
/* Segmentation and reassembly of long messages */
#include <assert.h>

#include "transport.h"

/*
 * MESSAGE_SEGMENT: version (1), kind (1), length of the whole message (2), index (1), zero (3), and
 * PAYLOAD bytes of the message. The last segment has the rest.
 */
#define HEADER_SIZE	8
#define PAYLOAD		(SEGMENT_MAX - HEADER_SIZE)

static_assert(MESSAGE_MAX <= 16 * PAYLOAD, "each segment has a bit in struct partial");

/* The bytes of a message of @len bytes that are in segment @index */
static size_t payload_len(size_t len, size_t index)
{
	return index * PAYLOAD < len ? min_t(size_t, len - index * PAYLOAD, PAYLOAD) : 0;
}

size_t segment_put(u8 *buf, const u8 *message, size_t len, unsigned int index)
{
	size_t part = payload_len(len, index);

	if (!part)
		return 0;
	memset(buf, 0, HEADER_SIZE);
	buf[0] = MESSAGE_VERSION;
	buf[1] = MESSAGE_SEGMENT;
	put_unaligned_le16(len, buf + 2);
	buf[4] = index;
	memcpy(buf + HEADER_SIZE, message + index * PAYLOAD, part);
	return HEADER_SIZE + part;
}

bool segment_is(const u8 *buf, size_t len)
{
	return len > HEADER_SIZE && buf[1] == MESSAGE_SEGMENT;
}

static struct partial *find(struct reassembly *r, u64 session)
{
	struct partial *p;

	for (p = r->of; p < r->of + DMRING_HOSTS_MAX; p++)
		if (p->session == session)
			return p;
	return NULL;
}

/* Sessions that have ended can leave entries behind, so a full table reuses each in turn. */
static struct partial *get(struct reassembly *r, u64 session, u64 count, u16 len)
{
	struct partial *p = find(r, session) ?: find(r, 0) ?: &r->of[r->next++ % DMRING_HOSTS_MAX];

	if (p->session != session || p->count != count || p->len != len)
		p->has = 0;
	p->session = session;
	p->count = count;
	p->len = len;
	return p;
}

size_t segment_add(struct reassembly *r, u64 session, u64 count, const u8 *buf, size_t len,
		   u8 *message)
{
	size_t whole = get_unaligned_le16(buf + 2), index = buf[4];
	struct partial *p;

	if (whole > MESSAGE_MAX || len - HEADER_SIZE != payload_len(whole, index))
		return 0;
	p = get(r, session, count, whole);
	memcpy(p->data + index * PAYLOAD, buf + HEADER_SIZE, len - HEADER_SIZE);
	p->has |= 1 << index;
	if (p->has != (1 << (whole + PAYLOAD - 1) / PAYLOAD) - 1)
		return 0;
	p->session = 0;
	memcpy(message, p->data, whole);
	return whole;
}
