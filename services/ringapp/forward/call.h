/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The gateway's asynchronous RPC calls, all made through one member */
#ifndef RINGAPP_FORWARD_CALL_H
#define RINGAPP_FORWARD_CALL_H

#include "common/ev/member.h"
#include "common/util/backoff.h"
#include "relay/relay.h"

/**
 * struct call - a reusable handle for one request at a time
 * @reply: receives each part of the reply, or the error; never called from within call_start().
 *         It may start the next request or free the call
 * @data: the request
 * @service: the destination
 * @deadline: on the clock of now()
 * @cookie: 0 while no request is in flight
 * @backoff: the delay between attempts
 * @timer: fires for the next attempt or for the deadline
 */
struct call {
	void (*reply)(struct call *c, const struct dmring_msg *msg);
	GString *data;
	char service[DMRING_NAME_SIZE];
	double deadline;
	__u64 cookie;
	struct backoff backoff;
	struct ev_timer timer;
};

extern struct member call_member;
extern struct hub call_hub;

/* Offers the gateway's own name, which a relay needs. Returns an error message or NULL. */
const char *call_prepare_relay(void);

void call_init(struct call *c, void (*reply)(struct call *c, const struct dmring_msg *msg));
void call_free(struct call *c);

/* Sends c->data to c->service. Retries while the ring or all servers are full. */
void call_start(struct call *c);

/* Like call_start(), after a back-off */
void call_retry(struct call *c);

/* Discards any further reply to the request in flight. */
void call_stop(struct call *c);

/* Sends the request one-way, if that is possible without waiting. */
void call_notify(struct call *c);

#endif /* RINGAPP_FORWARD_CALL_H */
