/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the changes of subscriptions that a program does not wait for */
#ifndef DMRING_CONNECTION_CHANGES_H
#define DMRING_CONNECTION_CHANGES_H

#include "connection.h"

static inline bool has_changes(struct connection *c)
{
	return !cds_list_empty(&c->changes);
}

/* @flags: DMRING_SUBSCRIBE_PREFIX and _END. Returns 0 or -ENOMEM. */
int dmring_conn_queue_change(struct connection *c, const void *topic, size_t len,
			     unsigned int flags, __u64 cookie);
/* Apply up to @max of them. It needs settings_lock instead of the lock. @member may be NULL. */
void dmring_conn_apply_changes(struct connection *c, struct dmring *member, size_t max);
/* A child of fork() keeps the changes, but their results are the parent's. */
void dmring_conn_mute_changes(struct connection *c);
void dmring_conn_free_changes(struct connection *c);

#endif /* DMRING_CONNECTION_CHANGES_H */
