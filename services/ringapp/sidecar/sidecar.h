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

/* Without a command, only monitors the application. */
void manager_start(void);

/* The first step of shutdown: withdraws the service and disables restarts. */
void manager_withdraw(void);

/* Signals the program if it is running. SIGKILL goes to its whole process group. */
void manager_signal(int signo);

/* Returns 1 while the program is running. */
unsigned int manager_busy(void);

/* offer.c: The ring member that offers the application's service and publishes its status */

void offer_init(void);

/* Publishes and logs the state. Only OFFER_SERVING offers the service. @detail may be NULL. */
void offer_set(enum offer_state state, unsigned int restarts, const char *detail);

/* Reports to ringd-agent if ringapp is supervised. offer_set() also does this. */
void offer_report(const char *state, const char *detail);

/* health-check.c: Health checks of the application, by HTTP request or by connecting to its port */

/*
 * The initial state is down. @changed receives NULL for up, or the reason for down. It is called
 * again when @stranger changes, which means that the listener has failed listener_check().
 */
void health_start(void (*changed)(const char *reason, bool stranger));
void health_stop(void);

/* Marks the application as down after a request could not connect. */
void health_failed(const char *reason);

/* exchange.c: Server side of HTTP over the ring: each exchange is one request to the application */

void exchange_init(struct member *m);

/* Handles a request that starts an exchange. @cookie is a Set-Cookie header to add, or NULL. */
void exchange_take_first(const struct dmring_msg *msg, const char *cookie);

/* Handles any other record of the member. */
void exchange_take_other(const struct dmring_msg *msg);

/* Drops all exchanges after the member was detached. */
void exchange_drop_all(void);

unsigned int exchange_busy(void);

/* Call it repeatedly during the shutdown, until it returns 0. It ends what would never end. */
unsigned int exchange_drain(void);

/* The number of responses from the application so far */
__u64 exchange_answered(void);

/* relayed.c: The sidecar's end of relays: long responses, WebSockets and TCP connections */

/*
 * Continues the exchange @id on @t. Takes over @u, which is switched or has sent its head, and
 * was allocated with g_malloc().
 */
void outlet_start(struct upstream *u, struct trunk *t, __u64 id);

/* For the shutdown: ends the event streams, and with @reset also the connections. */
void outlet_end_all(bool reset);

unsigned int outlet_count(void);

#endif /* RINGAPP_SIDECAR_SIDECAR_H */
