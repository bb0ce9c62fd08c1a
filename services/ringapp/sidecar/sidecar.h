/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The sidecar, which supervises an application and offers it as a service on the ring
 *
 * An exchange is one request from a gateway together with the application's response. A relay is a
 * byte stream to the gateway that continues an exchange.
 */
#ifndef RINGAPP_SIDECAR_SIDECAR_H
#define RINGAPP_SIDECAR_SIDECAR_H

#include "relay/trunk.h"
#include "upstream.h"

/* manager.c: Supervision of the managed program; its service is offered while it is healthy */

/* Starts the program and its health checks. Without a command, it only checks the application. */
void manager_start(void);

/* Withdraws the service and disables restarts. This is the first step of a shutdown. */
void manager_withdraw(void);

/* Signals the program if it is running. SIGKILL goes to its whole process group. */
void manager_signal(int signo);

/* Returns 1 while the program is running. */
unsigned int manager_busy(void);

/* offer.c: The ring member that offers the application's service and publishes its status */

void offer_init(void);

/* Publishes and logs the state. Only OFFER_SERVING offers the service. @detail may be NULL. */
void offer_set(enum offer_state state, unsigned int restarts, const char *detail);

/* Reports the state to ringd-agent, if that supervises ringapp. offer_set() also does this. */
void offer_report(const char *state, const char *detail);

/* health-check.c: Health checks of the application, by HTTP request or by connecting to its port */

/*
 * The initial state is down. @changed receives NULL for up, or the reason for down. @untrusted
 * means that another user listens at the address. A change of @untrusted also calls @changed.
 */
void health_start(void (*changed)(const char *reason, bool untrusted));
void health_stop(void);

/* Marks the application as down after a request could not connect. */
void health_failed(const char *reason);

/* exchange.c: Server side of HTTP over the ring: each exchange is one request to the application */

void exchange_init(struct member *m);

/* Handles a request that starts an exchange. @cookie is a Set-Cookie header to add, or NULL. */
void exchange_take_first(const struct dmring_msg *msg, const char *cookie);

/* Handles a later call of an exchange, or a record that belongs to the relays. */
void exchange_take_other(const struct dmring_msg *msg);

/* Drops all exchanges after the member was detached. */
void exchange_drop_all(void);

unsigned int exchange_busy(void);

/* Returns the work left. Poll it at shutdown: it ends event streams and, later, connections. */
unsigned int exchange_drain(void);

/* Returns the number of responses from the application so far. */
__u64 exchange_answered(void);

/* relayed.c: The sidecar's end of relays: long responses, WebSockets and TCP connections */

/*
 * Continues the exchange @id as a relay on @t, and takes over @u. @u has either switched protocols,
 * or its response head has been sent to the gateway.
 */
void relayed_start(struct upstream *u, struct trunk *t, __u64 id);

/*
 * Ends the event streams at shutdown. With @reset, it also resets WebSockets and TCP connections.
 */
void relayed_end_all(bool reset);

unsigned int relayed_count(void);

#endif /* RINGAPP_SIDECAR_SIDECAR_H */
