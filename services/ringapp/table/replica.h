/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The gateway's table replicas, opened on first use */
#ifndef RINGAPP_TABLE_REPLICA_H
#define RINGAPP_TABLE_REPLICA_H

#include <dmring_table.h>

#include "common/ev/member.h"
#include "common/proto/table-json.h"

/* One transaction, or a DMRING_TABLE_EV_* without entries */
struct change {
	unsigned int what;
	__u64 version;
	struct entries entries;
	char *why;		/* for DMRING_TABLE_EV_STALE */
};

struct replica {
	char *name;
	struct dmring_table *table;	/* invariant; usable by any thread */
	struct member member;	/* only tells whether the host has a quorum */
	GQueue watchers;
	struct change *pending;	/* owned by the table's thread */
	GAsyncQueue *changes;		/* from the table's thread to the loop */
	struct ev_async changed;
};

/* Linked into replica.watchers by @link. @changed must not remove any watcher. */
struct replica_watcher {
	GList link;
	void (*changed)(struct replica_watcher *w, const struct change *c);
};

/*
 * Opens the table if necessary. The replica may still be stale. Without a reference, it is valid
 * until the caller returns to the loop. Returns 0, or -errno with dmring_why() set.
 */
int replica_find(struct replica **r, const char *name);
struct replica *replica_get(struct replica *r);
void replica_put(struct replica *r);

/* Returns 0, or -ENOLINK with dmring_why() set. */
int replica_check_quorum(struct replica *r);

/* Passes the changes that are waiting for the loop to the watchers. */
void replica_flush(struct replica *r);

/*
 * Passes the changes of @prefix after @version to @w alone. Watchers may get some of them again.
 * Passes none if it returns -E2BIG, because they exceed @max bytes, or another library error.
 */
int replica_replay(struct replica *r, const GString *prefix, __u64 version, size_t max,
		   struct replica_watcher *w);

#endif /* RINGAPP_TABLE_REPLICA_H */
