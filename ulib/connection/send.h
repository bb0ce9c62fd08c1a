/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: what messages, requests and waits for space share on a connection */
#ifndef DMRING_CONNECTION_SEND_H
#define DMRING_CONNECTION_SEND_H

#include "connection.h"

/* The member has returned @ret for a send of @len bytes. Returns the program's result. */
int dmring_conn_failed_send(struct connection *c, int ret, size_t len);

static inline int timed_out_without_ring(const struct connection *c)
{
	return dmring_fail(-ETIMEDOUT, "timed out without a ring: %s", c->why);
}

/* dmring_call_queue.send */
int dmring_conn_send_request(struct dmring *r, struct dmring_queued *p);
/* The calling thread is about to send a one-way request. Returns 0 or -ENOMEM. */
int dmring_conn_expect_losses(struct connection *c);

/* As dmring_confirm(), but the program need not get the result */
int dmring_conn_await_outcome(struct connection *c, __u64 first, __u64 last, int timeout_ms);
/* Wait until the ring has taken the one-way requests. Stores the time left after a success. */
int dmring_conn_await_one_way(struct connection *c, int *timeout_ms);

#endif /* DMRING_CONNECTION_SEND_H */
