/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The gateway's end of WebSockets and forwarded TCP connections */
#ifndef RINGAPP_FORWARD_TUNNEL_H
#define RINGAPP_FORWARD_TUNNEL_H

#include "auth/peer.h"
#include "auth/ticket.h"
#include "protocol/part.h"
#include "socket/wire.h"
#include "load.h"

/*
 * Connects @w to the exchange that @reply names. Call hub_offer(&call_hub) first. Takes over @w and
 * the contents of @share and @user. @user is NULL if the client needs no permission.
 * Also takes over @ticket, which may be NULL. The tunnel ends when that expires.
 */
void tunnel_open(struct wire *w, const char *service, const struct part *reply,
		 struct load_share *share, struct peer_user *user, struct ticket *ticket);

/* Call it repeatedly during the shutdown, until it returns 0. It soon resets all tunnels. */
unsigned int tunnel_drain(void);

#endif /* RINGAPP_FORWARD_TUNNEL_H */
