/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Protection against gateways of different rings sharing a port */
#ifndef RINGAPP_SOCKET_CLAIM_H
#define RINGAPP_SOCKET_CLAIM_H

#include "options/options.h"

/* Claims the port of @url for this ring and @at's protocol. Logs errors; returns an exit status. */
int claim_take(struct ev_io *claim, const struct endpoint *at, const char *url);

/* Call it also after a failure. It does nothing if @claim->fd is negative. */
void claim_drop(struct ev_io *claim);

#endif /* RINGAPP_SOCKET_CLAIM_H */
