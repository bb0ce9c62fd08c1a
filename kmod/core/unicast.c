// SPDX-License-Identifier: GPL-2.0-only
/* Encoding, decoding and validation of unicast headers. */
#include "unicast.h"

/* The length of the headers replaces the errno of a request, and part of the name of a reply. */
#define REQUEST_HEADERS_AT	2
#define REPLY_HEADERS_AT	40

/* Returns true if @text has no control character, and is padded with NUL to @size bytes. */
static bool is_text(const char *text, u32 size)
{
	static const char zeros[DMRING_STATUS_SIZE];
	u32 i, len = strnlen(text, size);

	if (len == size)
		return false;
	for (i = 0; i < len; i++)
		if ((u8)text[i] < 0x20 || text[i] == 0x7f)
			return false;
	return !memcmp(text + len, zeros, size - len);
}

bool dmring_status_text_ok(const char *text)
{
	return is_text(text, DMRING_STATUS_SIZE);
}

bool dmring_service_name_ok(const char *name)
{
	return name[0] && is_text(name, DMRING_NAME_SIZE);
}

u32 dmring_unicast_put(u8 *buf, const struct dmring_unicast *p)
{
	buf[0] = p->kind;
	buf[1] = p->flags;
	put_unaligned_le16(p->error, buf + 2);
	put_unaligned_le32(p->dest, buf + 4);
	put_unaligned_le32(p->from, buf + 8);
	put_unaligned_le32(p->member, buf + 12);
	put_unaligned_le64(p->no, buf + 16);
	put_unaligned_le64(p->arg, buf + 24);
	memcpy(buf + 32, p->name, DMRING_NAME_SIZE);
	if (p->headers && p->kind == DMRING_UNICAST_REQUEST)
		put_unaligned_le16(p->headers, buf + REQUEST_HEADERS_AT);
	else if (p->headers)
		put_unaligned_le16(p->headers, buf + REPLY_HEADERS_AT);
	return DMRING_WIRE_UNICAST;
}

static void get_fields(const u8 *buf, struct dmring_unicast *p)
{
	p->kind = buf[0];
	p->flags = buf[1];
	p->error = get_unaligned_le16(buf + 2);
	p->dest = get_unaligned_le32(buf + 4);
	p->from = get_unaligned_le32(buf + 8);
	p->member = get_unaligned_le32(buf + 12);
	p->no = get_unaligned_le64(buf + 16);
	p->arg = get_unaligned_le64(buf + 24);
	memcpy(p->name, buf + 32, DMRING_NAME_SIZE);
	p->headers = 0;
	p->len = 0;

	if (p->kind == DMRING_UNICAST_REQUEST) {
		p->headers = p->error;
		p->error = 0;
	} else if (p->kind == DMRING_UNICAST_REPLY) {
		p->headers = get_unaligned_le16(buf + REPLY_HEADERS_AT);
		put_unaligned_le16(0, (u8 *)p->name + REPLY_HEADERS_AT - 32);
	}
}

/* Do the flags of a record have room for this length, and does the payload of @len bytes? */
static bool headers_ok(const struct dmring_unicast *p, u32 len)
{
	if (DMRING_CALL_HEADERS_LEN(DMRING_CALL_HEADERS_FLAGS(p->headers)) != p->headers)
		return false;
	if (p->kind == DMRING_UNICAST_REPLY && dmring_unicast_is_control(p))
		return p->headers < p->arg;
	return p->headers <= len;
}

/*
 * A request to one server has a destination and a call number. A request to each server has
 * neither, and has the ID of the sending member instead.
 */
static bool request_ok(const struct dmring_unicast *p, u32 len)
{
	bool each = p->flags & DMRING_REQUEST_EACH;

	return dmring_service_name_ok(p->name) && !(p->flags & ~DMRING_REQUEST_FLAGS) &&
	       each == !p->dest && each == !p->no && each == !!p->member &&
	       len <= DMRING_DIRECT_MAX;
}

static bool reply_ok(const struct dmring_unicast *p, u32 len)
{
	/* A reply part comes from the server and carries no result. */
	if (p->flags & DMRING_REPLY_MORE &&
	    (p->error || p->flags != DMRING_REPLY_MORE || p->member))
		return false;
	/* A reply has a call number, or else the member whose request to each server failed. */
	return !p->name[0] && p->dest && !p->no == !!p->member &&
	       p->error < 4096 && len <= DMRING_DIRECT_MAX &&
	       !(p->flags & ~(DMRING_REPLY_MORE | DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN));
}

static bool offer_ok(const struct dmring_unicast *p, u32 len)
{
	const u32 known = DMRING_SERVERS_LARGE | DMRING_SERVERS_IDLE | DMRING_SERVERS_PAUSED;

	return dmring_service_name_ok(p->name) && !p->error && !p->dest && !(p->flags & ~known) &&
	       p->no <= (u64)p->member * DMRING_CALLS_MAX &&
	       p->arg <= ~0U && p->member <= DMRING_SLOTS_MAX && !len;
}

static bool status_ok(const struct dmring_unicast *p, const u8 *text, u32 len)
{
	if (p->name[0] || p->error || p->dest || p->no || p->member >= DMRING_SLOTS_MAX)
		return false;
	if (p->flags)
		return p->flags == DMRING_STATUS_GONE && !p->arg && !len;
	return len == DMRING_STATUS_SIZE && dmring_status_text_ok((const char *)text);
}

int dmring_unicast_get_head(const u8 *buf, struct dmring_unicast *p)
{
	get_fields(buf, p);
	return p->kind && p->kind < DMRING_UNICAST_KINDS ? 0 : -EPROTO;
}

int dmring_unicast_get(const u8 *buf, u32 len, struct dmring_unicast *p, char *why)
{
	bool ok = false;

	if (len < DMRING_WIRE_UNICAST)
		return dmring_eproto(why, "unicast too short (%u bytes)", len);
	get_fields(buf, p);
	len -= DMRING_WIRE_UNICAST;
	if (p->kind == DMRING_UNICAST_REQUEST)
		ok = request_ok(p, len);
	else if (p->kind == DMRING_UNICAST_REPLY)
		ok = reply_ok(p, len);
	else if (p->kind == DMRING_UNICAST_OFFER)
		ok = offer_ok(p, len);
	else if (p->kind == DMRING_UNICAST_STATUS)
		ok = status_ok(p, buf + DMRING_WIRE_UNICAST, len);
	if (!ok || (p->headers && !headers_ok(p, len)))
		return dmring_eproto(why, "invalid unicast of kind %u", p->kind);
	return 0;
}
