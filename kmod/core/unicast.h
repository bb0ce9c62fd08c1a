/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Unicasts: records between hosts that are hidden from members. They carry requests, replies, and
 * service and status announcements. Sequence numbers, windows, order, stability and view cuts apply
 * as for any record, with two differences. The bytes are stored outside the log, where no member
 * can read them. And a unicast takes no index position, so it wakes no reader.
 *
 * Requests and replies take the ring only if they cannot take a direct link; see
 * direct-links/mesh.h. Announcements, and requests to each server of a service, have the
 * destination 0, which means all hosts.
 *
 * Past its destination a unicast is "brief": only its header is forwarded. Every host accounts for
 * the record, but none needs the payload. Any host that may have to retransmit it to the
 * destination lies between origin and destination, and has the payload.
 *
 * All functions are pure. The byte layouts are in Documentation/internals/protocol.rst.
 */
#ifndef DMRING_CORE_UNICAST_H
#define DMRING_CORE_UNICAST_H

#include "wire.h"

enum dmring_unicast_kind {
	DMRING_UNICAST_REQUEST = 1,
	DMRING_UNICAST_REPLY,
	DMRING_UNICAST_OFFER,
	DMRING_UNICAST_STATUS,
	DMRING_UNICAST_KINDS
};

#define DMRING_STATUS_GONE	1	/* the member has left */

/* Flags of an offer */
#define DMRING_SERVERS_LARGE	1	/* a server takes requests in fragments */
#define DMRING_SERVERS_IDLE	2	/* a server has nothing to do */
#define DMRING_SERVERS_PAUSED	4	/* all have paused */

/*
 * The subtype of a reply is in this byte of its unused name. From DMRING_SUB_DATA on, the record
 * is a "control": the client's host sends it about a request.
 */
#define DMRING_SUB_AT		1
/* With DMRING_SUB_DATA, this byte is 1 if the request is for each server of its destination. */
#define DMRING_EACH_AT		2

enum dmring_unicast_sub {
	DMRING_SUB_FRAGMENT = 1,	/* this reply part continues in the next one */
	DMRING_SUB_DATA,		/* bytes that precede the request's payload */
	DMRING_SUB_CANCEL,		/* end the request if it still waits */
	DMRING_SUB_PUSH,		/* deliver or reject the request now, if it still waits */
};

/**
 * struct dmring_unicast - header of a unicast
 * @kind: enum dmring_unicast_kind
 * @flags: request: DMRING_REQUEST_*; reply: DMRING_REPLY_*; status: 0, or DMRING_STATUS_GONE
 *         without a payload; offer: DMRING_SERVERS_*
 * @error: reply: errno or 0
 * @dest: destination host; 0 for all
 * @from: source host
 * @no: request and reply: call number on the client's host; 0 with DMRING_REQUEST_EACH;
 *      offer: the sum of the servers' call limits, or 0 if one of them has none
 * @arg: request: time left (ns), 0 for no deadline; request with EACH, and its reply: the cookie;
 *       reply part: call number on the server's host; credit sent to that number: bytes consumed;
 *       status: state, with progress in the upper half; offer: requests being served;
 *       control: the length of the whole request plus 1
 * @member: request with EACH, and its reply: the sender's ID on its host; status: the member's ID;
 *          offer: number of servers
 * @name: request and offer: the service; else NUL, but see DMRING_SUB_AT
 * @headers: request and reply: how many of the payload's last bytes are headers. DMRING_SUB_DATA:
 *           the same for the whole request, whose last piece then has 0
 * @len: payload length; not part of the header, so the decoder sets 0 and the caller fills it in
 */
struct dmring_unicast {
	u8 kind;
	u8 flags;
	u16 error;
	u32 dest;
	u32 from;
	u32 member;
	u64 no;
	u64 arg;
	char name[DMRING_NAME_SIZE];
	u32 headers;
	u32 len;
};

/* Is this reply a control? */
static inline bool dmring_unicast_is_control(const struct dmring_unicast *p)
{
	return (u8)p->name[DMRING_SUB_AT] >= DMRING_SUB_DATA;
}

/* Encode the header. Returns DMRING_WIRE_UNICAST, the size of @buf. */
u32 dmring_unicast_put(u8 *buf, const struct dmring_unicast *p);
/* Decode and validate. @len: the record's payload, header included. Returns 0 or -EPROTO. */
int dmring_unicast_get(const u8 *buf, u32 len, struct dmring_unicast *p, char *why);

/* Returns the destination from a header that is not validated yet; 0 means all hosts. */
static inline u32 dmring_unicast_dest(const u8 *buf)
{
	return get_unaligned_le32(buf + 4);
}

/* Decode a header that was validated earlier. */
int dmring_unicast_get_head(const u8 *buf, struct dmring_unicast *p);

/* A valid service name is not empty, printable, and padded with NUL to DMRING_NAME_SIZE bytes. */
bool dmring_service_name_ok(const char *name);
/* A valid status text is printable, and padded with NUL to DMRING_STATUS_SIZE bytes. */
bool dmring_status_text_ok(const char *text);

#endif /* DMRING_CORE_UNICAST_H */
