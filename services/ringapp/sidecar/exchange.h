/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Server side of HTTP over the ring: each exchange is one request to the application */
#ifndef RINGAPP_SIDECAR_EXCHANGE_H
#define RINGAPP_SIDECAR_EXCHANGE_H

#include "common/ev/member.h"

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

#endif /* RINGAPP_SIDECAR_EXCHANGE_H */
