/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the limits of single services of a connection */
#ifndef DMRING_CONNECTION_SERVICE_LIMITS_H
#define DMRING_CONNECTION_SERVICE_LIMITS_H

#include "connection.h"

/* How many requests to @service may be in progress, by its own limit or max_requests; 0 for any */
unsigned int dmring_conn_places(const struct connection *c, __u32 service);
/* Call this after a change of the limits, the member, the services or the drain. */
void dmring_conn_show_service_limits(struct connection *c);
/* Returns true if that is a change. */
bool dmring_conn_set_service_full(struct connection *c, __u32 service, bool is_full);
/* False in process scope, on a host of release 1.4, and with more limits than the ring takes */
bool dmring_conn_ring_keeps_limits(const struct connection *c);

#endif /* DMRING_CONNECTION_SERVICE_LIMITS_H */
