/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Clients and servers of the service "work" on the raw interface, so that no retry of the library
 * hides what the kernel does. Every payload begins with its call's cookie, and is verified.
 */
#ifndef SELFTESTS_KMOD_CALL_PEER_H
#define SELFTESTS_KMOD_CALL_PEER_H

#include "../lib/fixture.h"

#define QUEUED		(DMRING_REQUEST_RETURN | DMRING_REQUEST_QUEUE)
#define COOKIES		1024	/* replies that a peer can be assembling at once */

/* A whole request or reply */
struct record {
	uint16_t type;
	uint64_t cookie;
	uint64_t cap;
	uint32_t len;
	uint32_t error;
	uint32_t flags;
};

struct peer {
	struct rig_member m;
	char service[DMRING_NAME_SIZE];	/* that it calls or offers */
	int timeout_ms;			/* of its requests */
	struct record request;		/* what has arrived of the next request */
	uint32_t reply_len[COOKIES];	/* what has arrived of each reply */
};

/* A peer that behaves like an attached handle, and one that behaves like a connection */
struct peer *peer_attached(const char *ring);
struct peer *peer_connected(const char *ring, uint32_t call_limit);
void peer_leave(struct peer *p);
void peer_offer(struct peer *p, uint32_t flags);

/* These wait for input space. @len is at least 8, or 0 with DMRING_REQUEST_CANCEL. */
void peer_ask(struct peer *p, uint64_t cookie, uint32_t len, uint32_t flags);
void peer_reply(struct peer *p, const struct record *request, uint32_t len);

bool peer_has_output(const struct peer *p);
/* Reads what has arrived. Returns true when a request or reply is complete. */
bool peer_read(struct peer *p, struct record *r);
struct record peer_next(struct peer *p);

#endif /* SELFTESTS_KMOD_CALL_PEER_H */
