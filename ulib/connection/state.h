/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the state of a connection's member, and its loss */
#ifndef DMRING_CONNECTION_STATE_H
#define DMRING_CONNECTION_STATE_H

#include "connection.h"

/* Give up the member. If it is still attached, this thread's error message says why. */
void dmring_conn_lose(struct connection *c);
/* The connection, which has no member, will not attach again. */
void dmring_conn_end(struct connection *c);
/* Whether what @needs names for a sender has come, or will never come */
bool dmring_conn_is_writable(struct connection *c, const struct needs *needs);
/* As dmring_member_outcome(), with or without a member */
int dmring_conn_outcome(struct connection *c, __u64 first, __u64 last);
/* Is there a member whose host has no quorum? This may change the thread's error message. */
bool dmring_conn_lacks_quorum(struct connection *c);
__u64 dmring_conn_unflushed(struct connection *c);
/* Has the ring taken the first @count one-way requests of the member? True without a member. */
bool dmring_conn_has_taken(struct connection *c, __u64 count);

static inline void check_member(struct connection *c)
{
	/* The usual case on the module needs no call. */
	if (c->kernel && !c->kernel->s.host && dmring_attached(c->kernel))
		return;

	if (c->member && !c->ops->is_attached(c->member, &c->checked_at))
		dmring_conn_lose(c);
}

/* Update and return c->one_way_losses. */
__u64 dmring_conn_one_way_losses(struct connection *c);

#endif /* DMRING_CONNECTION_STATE_H */
