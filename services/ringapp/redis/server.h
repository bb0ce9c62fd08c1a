/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The gateway for Redis clients */
#ifndef RINGAPP_REDIS_SERVER_H
#define RINGAPP_REDIS_SERVER_H

#include "socket/listen.h"

/* Accepts clients on @l, which is open and must stay valid. */
void redis_start(struct listener *l);

/* Closes the listener and all connections, if the gateway was started. */
void redis_stop(void);

#endif /* RINGAPP_REDIS_SERVER_H */
