/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the backlog of a connection. Only the member of a kernel ring has one. */
#ifndef DMRING_CONNECTION_BACKLOG_H
#define DMRING_CONNECTION_BACKLOG_H

#include "inbox.h"

static inline bool has_backlog(const struct connection *c)
{
	return c->backlog.added != c->backlog.taken;
}

/* Has the ring skipped the member since the backlog began? */
static inline bool is_backlog_stale(const struct connection *c)
{
	return load_relaxed(&c->kernel->s.kernel->dropped) != c->backlog.dropped_seen;
}

void dmring_conn_set_queued(struct connection *c, __u32 count, __u64 since);
void dmring_conn_add_backlog(struct connection *c, struct item *item, __u64 now);
/* Move its first item to the inbox. Returns false if the member has a gap to report instead. */
bool dmring_conn_take_backlog(struct connection *c);
/* The program wants none of its items. */
void dmring_conn_skip_backlog(struct connection *c);
/* The member is gone, and so are its unread messages. */
void dmring_conn_clear_backlog(struct connection *c);

#endif /* DMRING_CONNECTION_BACKLOG_H */
