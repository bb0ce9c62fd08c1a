/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: filling the backlog of a connection */
#ifndef DMRING_CONNECTION_SPILL_H
#define DMRING_CONNECTION_SPILL_H

#include "connection.h"

static inline bool has_alert(const struct connection *c)
{
	return c->kernel && load_relaxed(&c->kernel->s.kernel->alerts) !=
			    load_relaxed(&c->kernel->s.user->alerts_seen);
}

/* Act on the member's alert, in the background thread. It releases the lock. */
void dmring_conn_spill(struct connection *c);

#endif /* DMRING_CONNECTION_SPILL_H */
