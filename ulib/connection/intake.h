/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: taking records from a connection's member */
#ifndef DMRING_CONNECTION_INTAKE_H
#define DMRING_CONNECTION_INTAKE_H

#include "entry.h"
#include "inbox.h"
#include "serving.h"

/* What the program does not get now: DMRING_PAUSE_* */
static inline unsigned int withheld(const struct connection *c)
{
	if (c->drain_step == DRAIN_NONE)
		return c->paused;

	/* The ring no longer keeps the limit. */
	if (c->opts.max_requests && dmring_conn_count_from_ring(c) >= c->opts.max_requests)
		return PAUSE_ALL;
	return c->drain_step == DRAIN_FLUSHING ? PAUSE_ALL : c->paused;
}

static inline bool withholds_messages(const struct connection *c)
{
	return withheld(c) & DMRING_PAUSE_MESSAGES;
}

/* Do the prefetched requests wait until a job of the multiplexer has ended? */
static inline bool awaits_place(const struct connection *c)
{
	return c->serving.lacks_place && (c->prefetch.count > JOBS_MAX || c->prefetch.has_surplus);
}

/* Reading a request claims all earlier ones, so none from the ring may overtake a parked one. */
static inline bool lacks_place_for(const struct connection *c, const struct item *item)
{
	return item->m.type == DMRING_REC_REQUEST && awaits_place(c) && item != c->loopback.request;
}

/* Has the program got everything before @first, the inbox's first item? */
static inline bool is_next(const struct connection *c, const struct item *first)
{
	return first->place.is_due && first->place.after <= c->backlog.taken;
}

/* Take all private records. Returns false if the inbox is too full for that. */
bool dmring_conn_collect(struct connection *c);
/* Copy and release @record, from dmring_ops.read. *@item may become NULL, or a gap. 0 or -errno. */
int dmring_conn_take_in_turn(struct connection *c, struct record *record, struct item **item);
/* The next item for the program, which stays in the inbox; or NULL */
struct item *dmring_conn_fetch(struct connection *c);

/* The same, right after a wait that has probably fetched it */
static inline struct item *fetch_again(struct connection *c)
{
	struct item *first = first_item(&c->inbox.items);

	if (first && is_next(c, first) && is_ready(c) && !withheld(c) && !awaits_place(c))
		return first;
	return dmring_conn_fetch(c);
}

#endif /* DMRING_CONNECTION_INTAKE_H */
