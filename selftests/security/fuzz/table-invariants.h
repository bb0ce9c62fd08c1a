/* SPDX-License-Identifier: GPL-2.0-only */
/* What holds for the state of a table, whatever it was built from */
#ifndef SELFTESTS_FUZZ_TABLE_INVARIANTS_H
#define SELFTESTS_FUZZ_TABLE_INVARIANTS_H

#include <sys/param.h>

#include "services/tables/lib/store/lookup.h"
#include "table-input.h"

/* The seed of the hash must not differ between runs. */
ssize_t __wrap_getrandom(void *buf, size_t size, unsigned int flags)
{
	memset(buf, 1, size);
	return size;
}

/* @last: the entry before the subtree. Returns the memory that its entries take. */
static __u64 check_tree(const struct dmt_node *n, const struct dmt_entry **last)
{
	const struct dmt_entry *e = dmt_get(&n->entry);
	struct dmt_node sum = {
		.count = 1, .newest = e->version, .soonest = e->expires ?: DMT_NEVER,
		.leased = !!e->owner,
	};
	__u64 bytes = dmt_entry_size(e->key_len, e->len);

	for (int i = 0; i < 2; i++) {
		const struct dmt_node *child = dmt_get(&n->child[i]);

		if (i) {
			FUZZ_ASSERT(!*last || dmt_compare(dmt_key(*last), dmt_key(e)) < 0);
			*last = e;
		}
		if (!child)
			continue;
		bytes += check_tree(child, last);
		sum.count += child->count;
		sum.newest = MAX(sum.newest, child->newest);
		sum.soonest = MIN(sum.soonest, child->soonest);
		sum.leased |= child->leased;
	}
	FUZZ_ASSERT(dmt_sizes_valid(e->key_len, e->len) && e->version);
	FUZZ_ASSERT(!e->data[e->key_len] && !e->data[e->key_len + 1 + e->len]);
	FUZZ_ASSERT(n->count == sum.count && n->newest == sum.newest);
	FUZZ_ASSERT(n->soonest == sum.soonest && n->leased == sum.leased);
	return bytes;
}

static void check_snapshot(const struct dmt_revision *step)
{
	const struct dmt_node *root = dmt_root(step);
	const struct dmt_entry *last = NULL;

	FUZZ_ASSERT(step->bytes == (root ? check_tree(root, &last) : 0));
	FUZZ_ASSERT(!root || root->newest <= step->version);
}

/* The index agrees with the published tree. */
static int check_lookup(const struct dmt_entry *e, void *arena)
{
	const struct dmt_arena *a = arena;

	FUZZ_ASSERT(dmt_index_find(a->header, dmt_key(e)) ==
		    dmt_tree_find(dmt_root(dmt_published(a)), dmt_key(e)));
	return 0;
}

/* The steps never go back, and lead through the published one to the head. */
static void check_steps(struct dmt_arena *a)
{
	const struct dmt_revision *next, *step = dmt_get(&a->header->first);
	bool published = step == dmt_published(a);

	for (; (next = dmt_get(&step->next)); step = next) {
		FUZZ_ASSERT(next->seq > step->seq && next->version >= step->version);
		FUZZ_ASSERT(next->position >= step->position);
		published |= next == dmt_published(a);
		for (__u32 i = 0; i < next->count; i++)
			check_lookup(dmt_get(&next->change[i].entry), a);
	}
	FUZZ_ASSERT(published && step == dmt_get(&a->header->head));
}

static int check_owner(const struct dmt_entry *e, void *state)
{
	const struct dmt_member *owner = dmt_state_member(state, e->owner);

	FUZZ_ASSERT(owner && owner->leases);
	return 0;
}

static void check_members(const struct dmt_state *s)
{
	unsigned int replicas = 0;
	struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list) {
		FUZZ_ASSERT(m->session && dmt_state_member(s, m->session) == m);
		replicas += !!(m->flags & (DMT_SERVES | DMT_CLIENT));
	}
	FUZZ_ASSERT(replicas == s->replicas);
	dmt_tree_each_lease(dmt_state_root(s), check_owner, (void *)s);
}

/* ASan does not see into an arena. Calls can return the version as an int64_t. */
static void check_state(const struct dmt_state *s)
{
	const struct dmt_revision *head = dmt_journal_head(&s->store.journal);
	struct dmt_arena *arena = dmt_state_arena(s);

	FUZZ_ASSERT(dmt_journal_used(&s->store.journal) <= arena->size);
	FUZZ_ASSERT(dmt_root(head) == dmt_state_root(s) && head->version == s->version);
	FUZZ_ASSERT(s->version <= INT64_MAX);
	check_steps(arena);
	check_snapshot(head);
	check_snapshot(dmt_published(arena));
	dmt_tree_each(dmt_root(dmt_published(arena)), DMT_EMPTY, check_lookup, arena);
	check_members(s);
}

/* ---- what is encoded loads again ---- */

struct original {
	const struct dmt_node *loaded;
	enum dmt_stream_kind dialect;
	__u32 count;
};

static int check_loaded(const struct dmt_entry *e, void *arg)
{
	struct original *o = arg;
	const struct dmt_entry *twin = dmt_tree_find(o->loaded, dmt_key(e));

	if (e->owner && o->dialect == DMT_FOR_FILE)
		return 0;
	FUZZ_ASSERT(twin && twin->version == e->version && twin->owner == e->owner);
	FUZZ_ASSERT(!dmt_compare(dmt_value(twin), dmt_value(e)));
	FUZZ_ASSERT(!twin->expires == !e->expires);
	o->count++;
	return 0;
}

static void check_same(const struct dmt_revision *step, const struct dmt_revision *loaded,
		       enum dmt_stream_kind dialect)
{
	struct original o = { dmt_root(loaded), dialect };

	dmt_tree_each(dmt_root(step), DMT_EMPTY, check_loaded, &o);
	FUZZ_ASSERT(o.count == dmt_tree_count(o.loaded) && step->version == loaded->version);
	FUZZ_ASSERT(dmt_origin(step)->id == dmt_origin(loaded)->id);
}

static void check_same_voters(const struct dmt_voters *v, const struct dmt_voters *loaded)
{
	const size_t head = offsetof(struct dmt_voters, gap);

	FUZZ_ASSERT(!memcmp(v, loaded, head));
	FUZZ_ASSERT(!memcmp(v->voter, loaded->voter, v->count * sizeof(*v->voter)));
}

/* The file at TABLE_PATH has @step and @voters. */
static void check_file(const struct dmt_revision *step, const struct dmt_voters *voters)
{
	struct dmt_state s;
	struct dmt_file f;

	dmt_state_init(&s);
	FUZZ_ASSERT(!dmt_file_open(&f, TABLE_PATH, TABLE_NAME, false) && !dmt_file_load(&f, &s));
	check_state(&s);
	check_same(step, dmt_journal_head(&s.store.journal), DMT_FOR_FILE);
	check_same_voters(voters, &s.voters);
	dmt_file_close(&f);
	dmt_state_clear(&s);
}

#endif /* SELFTESTS_FUZZ_TABLE_INVARIANTS_H */
