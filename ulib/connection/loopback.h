/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the calls that a connection serves itself */
#ifndef DMRING_CONNECTION_LOOPBACK_H
#define DMRING_CONNECTION_LOOPBACK_H

#include "results.h"

/* The sender of an own call and of its reply; NULL unless the ring has "identify" */
static inline const struct dmring_ident *dmring_loopback_ident(const struct connection *c)
{
	return c->kernel && c->kernel->s.kernel->has_ident ? &c->kernel->s.kernel->ident : NULL;
}

/* May the connection get its own call to @service? If so, this sets the service's *@number. */
bool dmring_loopback_serves(struct connection *c, const char *service, __u32 *number);
/* Such a call is in the queue, and goes to the ring. */
void dmring_loopback_add(struct connection *c, struct own_call *call);
void dmring_loopback_remove(struct connection *c, struct own_call *call);
/* Must @call wait in the connection's queue, until the program takes it from there? */
bool dmring_loopback_skips_ring(const struct connection *c, const struct own_call *call);
/* The ring has failed @call with @m. Returns true if the connection will serve it instead. */
bool dmring_loopback_take_back(struct connection *c, struct own_call *call,
			       const struct dmring_msg *m);
/* The program wants to read. Returns the own request that is in the inbox for it, or NULL. */
struct item *dmring_loopback_fetch(struct connection *c);
/* The program has read that request. */
void dmring_loopback_start(struct connection *c);
/* Call this regularly. */
void dmring_loopback_renew_recalls(struct connection *c);

#endif /* DMRING_CONNECTION_LOOPBACK_H */
