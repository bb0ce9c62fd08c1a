/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: a replica's memory: its current arena, what is published, and when to compact.
 * Used only by the replica's thread. After -ENOMEM, a store can only be freed.
 */
#ifndef LIBDMRING_TABLE_STORE_STORE_H
#define LIBDMRING_TABLE_STORE_STORE_H

#include "compact.h"
#include "index.h"

/**
 * struct dmt_store - all zero for none
 * @id: random; the steps of stores with the same ID continue each other
 * @shared: other processes may map its arenas
 * @index: may be incomplete, or NULL
 * @compacted: bytes that were in use after the last compaction
 * @bells: the set of bells that are due
 */
struct dmt_store {
	struct dmt_journal journal;
	__u64 id;
	bool shared;
	struct dmt_index *index;
	struct dmt_compaction compaction;
	size_t compacted;
	__u64 bells;
};

/* Begin with a copy of @from as the first step. If that is none, the store has no step yet. */
int dmt_store_create(struct dmt_store *s, struct dmt_snapshot from, bool shared);
void dmt_store_free(struct dmt_store *s);

/* Is there room in the open step, as dmt_journal_need() counts it? */
bool dmt_store_has_room(const struct dmt_store *s, size_t puts, size_t bytes);
/* Make that room, before the step's first change. May replace the arena. -ENOMEM */
int dmt_store_reserve(struct dmt_store *s, size_t puts, size_t bytes);
/* Append the open step. @outcome may be NULL. -ENOMEM */
int dmt_store_append(struct dmt_store *s, __u64 version, __u64 mark,
		     const struct dmt_outcome *outcome);
/* Show readers the steps up to @mark */
void dmt_store_publish(struct dmt_store *s, __u64 mark);
/* Do a slice of compacting or indexing. May replace the arena. Returns 1 if more is due; -ENOMEM */
int dmt_store_work(struct dmt_store *s);

#endif /* LIBDMRING_TABLE_STORE_STORE_H */
