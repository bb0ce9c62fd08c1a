/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the subscriptions of a multiplexer */
#ifndef DMRING_MUX_SUBSCRIPTIONS_H
#define DMRING_MUX_SUBSCRIPTIONS_H

#include "mux.h"

/* The arguments are valid ones of dmring_mux_subscribe(). It does not tell the ring. 0, -ENOMEM. */
int dmring_mux_add_subscription(struct dmring_mux *m, __u64 id, const void *topic, size_t len,
				unsigned int flags);
/* Pass the message @msg to each subscription that it matches. */
void dmring_mux_deliver(struct dmring_mux *m, const struct dmring_msg *msg, __u64 now);
void dmring_mux_free_subscriptions(struct dmring_mux *m);

#endif /* DMRING_MUX_SUBSCRIPTIONS_H */
