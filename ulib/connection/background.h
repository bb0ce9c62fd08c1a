/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the background thread of a connection */
#ifndef DMRING_CONNECTION_BACKGROUND_H
#define DMRING_CONNECTION_BACKGROUND_H

#include "state.h"

int dmring_conn_start(struct connection *c);
/* Let the thread try now what it has to do, and wait for that until @deadline (ns; 0 for never). */
void dmring_conn_await_attempt(struct connection *c, __u64 deadline);
/* The same, but not while dmring-host is stopped. @error is then -ETIMEDOUT. */
void dmring_conn_try_once(struct connection *c, __u64 deadline);
/* Is the member's dmring-host stopped? It releases the lock. */
bool dmring_conn_is_host_stopped(struct connection *c);
/* There is no member. Returns -EAGAIN, -ENOTCONN, or 0 if there is one after all. */
int dmring_conn_missing_member(struct connection *c);
/* The program reads, so end dormancy. */
void dmring_conn_rouse(struct connection *c);
/* Make the descriptor readable or writable, if it should be. */
void dmring_conn_update_descriptor(struct connection *c);
/* The descriptor or the calls have changed, so the thread may have more to wait for. */
void dmring_conn_review(struct connection *c);
/* Without the lock: leave the ring, and call @free now or later. */
void dmring_conn_stop(struct connection *c, void (*free)(struct connection *c));

/* Returns 0 if there is a member, else -EAGAIN or -ENOTCONN. */
static inline int require_member(struct connection *c)
{
	check_member(c);
	return c->member ? 0 : dmring_conn_missing_member(c);
}

#endif /* DMRING_CONNECTION_BACKGROUND_H */
