// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The replicated state machine of a table
 *
 * Every replica gets the same messages and events in the same order. All must arrive at the same
 * entries and versions. So neither may depend on a clock, a local limit or the shape of a tree.
 * That also holds for apply.c and sessions.c.
 */
#include <stdlib.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "state.h"

__u64 dmt_lock_hash(struct dmt_bytes key)
{
	return XXH64(key.data, key.len, 0);
}

void dmt_state_init(struct dmt_state *s)
{
	memset(s, 0, sizeof(*s));
	CDS_INIT_LIST_HEAD(&s->members);
}

void dmt_state_clear(struct dmt_state *s)
{
	struct dmt_member *m, *next;

	cds_list_for_each_entry_safe(m, next, &s->members, list) {
		dmt_parts_drop(m);
		free(m);
	}
	dmt_store_free(&s->store);
	dmt_state_init(s);
}

int dmt_state_seal(struct dmt_state *s, const struct dmt_outcome *outcome)
{
	struct dmt_journal *j = &s->store.journal;
	__u64 position = dmt_position(&s->voters, s->version);

	if (!outcome && position == dmt_journal_head(j)->position && !j->changes.len)
		return 0;
	if (!j->changes.len && dmt_store_reserve(&s->store, 0, 0))
		return -ENOMEM;
	if (s->origin_changed)
		dmt_journal_set_origin(j, &s->origin);
	s->origin_changed = false;
	s->has_new_outcome |= !!outcome;
	return dmt_store_append(&s->store, s->version, position, outcome);
}

static int delete_entry(const struct dmt_entry *e, void *journal)
{
	dmt_journal_del(journal, dmt_key(e));
	return 0;
}

static int begin_store(struct dmt_state *s, struct dmt_snapshot old, bool shared)
{
	if (dmt_store_create(&s->store, old, shared))
		return -ENOMEM;
	if (old.arena)
		return dmt_store_reserve(&s->store, 0, 0);
	dmt_journal_set_origin(&s->store.journal, &s->origin);
	return dmt_store_append(&s->store, 0, 0, NULL);
}

int dmt_state_found(struct dmt_state *s, struct dmt_snapshot old, const struct dmt_voters *voters,
		    bool shared)
{
	if (begin_store(s, old, shared))
		return -ENOMEM;
	s->voters = *voters;
	s->version = voters->began;
	s->origin.began = voters->began;
	s->origin.id = old.arena ? dmt_origin(old.rev)->id : 0;
	s->origin.resumed = s->origin.id ? old.rev->version : 0;
	s->origin_changed = true;
	dmt_tree_each_lease(dmt_state_root(s), delete_entry, &s->store.journal);
	return dmt_state_seal(s, NULL);
}
