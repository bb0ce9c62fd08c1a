/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: waiting on a connection */
#ifndef DMRING_CONNECTION_WAIT_H
#define DMRING_CONNECTION_WAIT_H

#include "connection.h"

/* A wait of the program. One that takes no time has a deadline in the past. */
static inline struct waiter waiter_for(const struct connection *c, condition_fn *is_done,
				       unsigned int what, int timeout_ms)
{
	return (struct waiter){
		.is_done = is_done, .needs.what = what,
		.deadline = timeout_ms ? deadline_in(timeout_ms) : 1,
		.ends_with_drain = true, .is_interruptible = c->r.flags & DMRING_INTERRUPT,
	};
}

/* Returns 0 when @w is done, -ETIMEDOUT, -ETIME or -EINTR. It releases the lock. */
int dmring_conn_wait(struct connection *c, struct waiter *w);
/* The state has changed outside a wait: wake those whom that concerns. */
void dmring_conn_notify(struct connection *c);
void dmring_conn_submit(struct connection *c);
/* How many connections of this process have a thread; atomic */
extern unsigned int dmring_conn_threads;

/* Has the program no other thread? This needs no lock. */
bool dmring_conn_is_only_thread(void);

#endif /* DMRING_CONNECTION_WAIT_H */
