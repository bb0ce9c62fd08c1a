/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the graceful shutdown of a connection */
#ifndef DMRING_CONNECTION_DRAIN_H
#define DMRING_CONNECTION_DRAIN_H

#include "intake.h"

/* Go on with a drain. Returns its result, or 0 while it lasts. */
int dmring_conn_drain_result(struct connection *c);
/* The program has read everything before the REC_END. */
void dmring_conn_reach_end(struct connection *c);
/* Return c->drained, with its message. */
int dmring_conn_drain_error(struct connection *c);

/* Whether a read would return something */
static inline bool is_readable(struct connection *c)
{
	if (load_relaxed(&c->drain_until) && dmring_conn_drain_result(c))
		return true;
	return dmring_conn_fetch(c) || has_ended(c);
}

/* Is a job unread or in progress, or was one read since c->serving.has_one_way was cleared? */
bool dmring_conn_has_one_way_work(struct connection *c);

#endif /* DMRING_CONNECTION_DRAIN_H */
