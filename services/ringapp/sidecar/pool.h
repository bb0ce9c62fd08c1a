/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Idle keep-alive connections to the application */
#ifndef RINGAPP_SIDECAR_POOL_H
#define RINGAPP_SIDECAR_POOL_H

#include "socket/wire.h"

/* The most recently used connection, or NULL. The caller sets its owner. */
struct wire *pool_get(void);

/* Takes ownership of @w, which has neither input nor output left. */
void pool_put(struct wire *w);

/* Closes them all, so that they do not delay the application's shutdown. */
void pool_clear(void);

#endif /* RINGAPP_SIDECAR_POOL_H */
