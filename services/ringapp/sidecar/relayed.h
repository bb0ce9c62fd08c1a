/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The sidecar's end of relays: long responses, WebSockets and TCP connections */
#ifndef RINGAPP_SIDECAR_RELAYED_H
#define RINGAPP_SIDECAR_RELAYED_H

#include "relay/trunk.h"
#include "upstream.h"

/*
 * Continues the exchange @id on @t. Takes over @u, which is switched or has sent its head, and
 * was allocated with g_malloc().
 */
void outlet_start(struct upstream *u, struct trunk *t, __u64 id);

/* For the shutdown: ends the event streams, and with @reset also the connections. */
void outlet_end_all(bool reset);

unsigned int outlet_count(void);

#endif /* RINGAPP_SIDECAR_RELAYED_H */
