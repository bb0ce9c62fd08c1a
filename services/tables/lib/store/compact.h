/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: tables: copying a table into a new arena. Used only by the replica's thread. */
#ifndef LIBDMRING_TABLE_STORE_COMPACT_H
#define LIBDMRING_TABLE_STORE_COMPACT_H

#include "journal.h"

/**
 * struct dmt_compaction - all zero while none is running
 * @to: the new arena
 * @nodes: a stack of subtrees that are still to be copied
 * @step: the last step that is in @to, once @nodes is empty
 * @recent: earlier steps that only carry an outcome are dropped
 */
struct dmt_compaction {
	struct dmt_journal to;
	struct dmt_buf nodes;
	const struct dmt_step *step;
	const struct dmt_step *recent;
};

/* The memory that a fresh copy of @step takes, with its index (bytes) */
__u64 dmt_live_size(const struct dmt_step *step);

/* Begin with the snapshot @from, which the caller keeps mapped. @extra: free space. -ENOMEM */
int dmt_compaction_begin(struct dmt_compaction *c, struct dmt_snapshot from, __u64 extra,
			 bool shared);
/* Copy up to @nodes nodes. Returns 1 once the snapshot is the first step of c->to; -ENOMEM */
int dmt_compaction_copy(struct dmt_compaction *c, size_t nodes);
/* Then repeat up to @steps later steps. 1: none is left; -ENOMEM; -ENOSPC: c->to is full */
int dmt_compaction_replay(struct dmt_compaction *c, size_t steps);
void dmt_compaction_free(struct dmt_compaction *c);

#endif /* LIBDMRING_TABLE_STORE_COMPACT_H */
