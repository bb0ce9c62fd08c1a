/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the requests that a connection is serving */
#ifndef DMRING_CONNECTION_SERVING_H
#define DMRING_CONNECTION_SERVING_H

#include "connection.h"

/* The capability of an own call is its cookie and this bit, which no ring sets. */
#define LOOPBACK_CAP	0x2000000000000000ULL

/*
 * Claim a request for the program. Returns 0, -ETIMEDOUT, -ENOTCONN or -ENOMEM. After -ETIMEDOUT,
 * the caller must end request->job, if there is one.
 */
int dmring_conn_begin_serving(struct connection *c, struct item *request);
/* The request in progress with this capability, or NULL */
struct served *dmring_conn_find_served(const struct connection *c, __u64 cap);
void dmring_conn_end_serving(struct connection *c, __u64 cap);
/* Whether the client of @cap is to get its timeout, instead of a handler's failure */
bool dmring_conn_is_too_late(const struct connection *c, __u64 cap);
/* How many requests of other members are in progress */
unsigned int dmring_conn_count_from_ring(const struct connection *c);
/* max_requests holds back the own calls to @service up to this serial, which may be 0. */
__u64 dmring_conn_last_held_call(struct connection *c, __u32 service);
/* Note whether the reply to @cap lacks DMRING_ROOM_REPLY. */
void dmring_conn_mark_blocked(struct connection *c, __u64 cap, bool is_blocked);
bool dmring_conn_has_blocked_reply(struct connection *c);
/* Whether a request that has not expired is in progress */
bool dmring_conn_is_serving(struct connection *c);
/* Call this after a change of c->paused, the member, the services or the drain. */
void dmring_conn_show_paused(struct connection *c);
/* Store in the user page of @member how many requests it takes. */
void dmring_conn_write_limit(const struct connection *c, struct dmring_member *member);
/* The same for the connection's member, if it has one, and tell the ring. */
void dmring_conn_show_limit(struct connection *c);

#endif /* DMRING_CONNECTION_SERVING_H */
