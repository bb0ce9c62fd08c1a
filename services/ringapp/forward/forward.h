/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Forwarding of a client's HTTP request or TCP connection to one server of a service */
#ifndef RINGAPP_FORWARD_FORWARD_H
#define RINGAPP_FORWARD_FORWARD_H

#include "auth/ticket.h"
#include "call.h"

/* Forwards @req to @service. @path is the part of req->path after the service name. */
void forward_open(struct request *req, const char *service, const char *path);

/* Ends the forwarded event streams at shutdown. Clients reconnect, perhaps to another gateway. */
void forward_end_events(void);

/* port.c: The option "forward": each TCP connection to a port goes to one server of a service */

/* Opens the ports, which may need privileges. Logs errors and returns an exit status. */
int ports_open(void);

void ports_start(void);
void ports_stop(void);

/* Returns the number of connections that wait for a server. */
unsigned int ports_busy(void);

/* tunnel.c: The gateway's end of WebSockets and forwarded TCP connections */

/*
 * Joins the client's socket @w to the sidecar's connection that @reply names. Call
 * hub_offer(&call_hub) first. Takes over @w, @ticket, and the contents of @share and @user. @user
 * is NULL if the client needs no permission. With a @ticket, the tunnel ends when that expires.
 */
void tunnel_open(struct wire *w, const char *service, const struct part *reply,
		 struct load_share *share, struct peer_user *user, struct ticket *ticket);

/* Returns the number of tunnels. Poll it at shutdown: it resets all after PIPE_DRAIN_S. */
unsigned int tunnel_drain(void);

#endif /* RINGAPP_FORWARD_FORWARD_H */
