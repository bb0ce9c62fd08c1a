// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Building a replica's state from an untrusted stream of records: a copy or a file
 *
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include "state.h"

static int begin_store(struct dmt_loader *l)
{
	struct dmt_store *store = &l->state->store;

	return store->journal.arena ? 0 :
	       dmt_store_create(store, (struct dmt_snapshot){ 0 }, l->shared);
}

static int close_revision(struct dmt_loader *l)
{
	struct dmt_state *s = l->state;

	if (begin_store(l))
		return -ENOMEM;
	if (s->origin_changed || !s->store.journal.origin)
		dmt_journal_set_origin(&s->store.journal, &s->origin);
	s->origin_changed = false;
	if (dmt_store_append(&s->store, l->version, l->position, NULL))
		return -ENOMEM;
	dmt_store_publish(&s->store, l->published);
	return dmt_store_reserve(&s->store, 0, 0);
}

/*
 * The table's size is not known in advance, and only an arena with a revision can grow. So the
 * first snapshot may become several revisions. Later ones stay whole, as watches report them.
 */
static int make_room(struct dmt_loader *l, size_t bytes)
{
	struct dmt_store *store = &l->state->store;

	if (begin_store(l))
		return -ENOMEM;
	if (dmt_store_has_room(store, 1, bytes))
		return 0;
	if (l->position == l->published && close_revision(l))
		return -ENOMEM;
	return dmt_store_reserve(store, 1, bytes);
}

static bool had_expired(const struct dmt_loader *l, const struct dmring_entry *e)
{
	const struct dmt_entry *old;

	if (!l->expires || !dmt_view_hides(l->earlier))
		return false;

	old = dmt_tree_find(l->earlier.root, DMT_BYTES(e->key, e->key_len));
	return old && old->version == e->version && dmt_is_expired(old, l->earlier.now);
}

int dmt_load_entry(struct dmt_loader *l, const struct dmring_entry *e)
{
	struct dmt_entry like = { .version = e->version, .owner = e->owner, .expires = l->expires };

	if (!dmt_sizes_valid(e->key_len, e->len) || !e->version)
		return -EBADMSG;
	if (make_room(l, e->key_len + e->len))
		return -ENOMEM;

	if (had_expired(l, e))
		like.expires = 1;
	dmt_journal_put(&l->state->store.journal, DMT_BYTES(e->key, e->key_len),
			DMT_BYTES(e->value, e->len), &like);
	l->expires = 0;
	return 0;
}

static int read_entry(struct dmt_loader *l, struct dmt_reader *r)
{
	__u64 version = dmt_read(r, 8);
	__u64 owner = dmt_read(r, 8);
	struct dmt_bytes key = dmt_read_bytes(r, 2);
	struct dmt_bytes value = dmt_read_bytes(r, 4);
	struct dmring_entry e = { key.data, key.len, value.data, value.len, version, owner };

	return r->bad ? -EAGAIN : dmt_load_entry(l, &e);
}

static int read_expiry(struct dmt_loader *l, struct dmt_reader *r)
{
	__u64 expires = dmt_read(r, 8) - (l->clock_shift ?: dmt_clock_shift(l->dialect));

	if (r->bad)
		return -EAGAIN;
	l->expires = dmt_valid_expiry(expires);
	return 0;
}

static int read_delete(struct dmt_loader *l, struct dmt_reader *r)
{
	struct dmt_bytes key = dmt_read_bytes(r, 2);

	if (r->bad)
		return -EAGAIN;
	if (make_room(l, 0))
		return -ENOMEM;
	dmt_journal_del(&l->state->store.journal, key);
	return 0;
}

/* A copy has exactly one origin record. A file has one for each commit, and the last one counts. */
static int read_origin(struct dmt_loader *l, struct dmt_reader *r)
{
	struct dmring_table_origin origin = { 0 };
	__u64 version = dmt_read(r, 8);
	__u32 i;

	origin.id = dmt_read(r, 8);
	origin.began = dmt_read(r, 8);
	origin.resumed = dmt_read(r, 8);
	origin.keepers = dmt_read(r, 4);
	if ((l->has_origin && l->dialect != DMT_FOR_FILE) || version > DMT_VERSION_MAX ||
	    origin.began > DMT_VERSION_MAX || origin.keepers > DMRING_HOSTS_MAX)
		return -EBADMSG;
	for (i = 0; i < origin.keepers; i++)
		origin.keeper[i] = dmt_read(r, 4);
	if (r->bad)
		return -EAGAIN;
	l->state->version = version;
	l->state->origin = origin;
	l->state->origin_changed = true;
	l->has_origin = true;
	return 0;
}

static int read_member(struct dmt_loader *l, struct dmt_reader *r)
{
	__u64 session = dmt_read(r, 8);
	struct dmt_join join = { 0 };

	join.node = dmt_read(r, 4);
	join.member = dmt_read(r, 4);
	join.flags = dmt_read(r, 4);
	if (r->bad)
		return -EAGAIN;
	if (!session || l->dialect == DMT_FOR_FILE || dmt_state_member(l->state, session))
		return -EBADMSG;
	return dmt_state_add_member(l->state, session, &join);
}

/* Checks that a revision with these numbers may follow the open one. Watches rely on that order. */
static bool may_precede(const struct dmt_loader *l, __u64 version, __u64 position)
{
	const struct dmt_node *root = dmt_state_arena(l->state) ? dmt_state_root(l->state) : NULL;

	return version >= l->version && position >= l->position &&
	       (!root || root->newest <= l->version);
}

static int read_revision(struct dmt_loader *l, struct dmt_reader *r)
{
	bool first = !l->state->store.journal.arena;
	__u64 version = dmt_read(r, 8);
	__u64 position = dmt_read(r, 8);

	if (r->bad)
		return -EAGAIN;
	if (l->dialect != DMT_FOR_REPLICA || version > l->state->version ||
	    !may_precede(l, version, position))
		return -EBADMSG;
	if (first ? begin_store(l) : close_revision(l))
		return -ENOMEM;
	l->version = version;
	l->position = position;
	l->published = first ? position : l->published;
	return 0;
}

static int read_voters(struct dmt_loader *l, struct dmt_reader *r)
{
	l->has_voters = dmt_voters_read(r, &l->state->voters);
	if (l->has_voters)
		return 0;
	return r->bad ? -EAGAIN : -EBADMSG;
}

static int read_fence_word(struct dmt_loader *l, struct dmt_reader *r)
{
	unsigned int word = dmt_read(r, 1) % DMT_FENCE_WORDS;

	l->state->fence[word] |= dmt_read(r, 8);
	l->state->fence_raised = true;
	return r->bad ? -EAGAIN : 0;
}

static int read_part(struct dmt_loader *l, struct dmt_reader *r)
{
	struct dmt_member *m = dmt_state_member(l->state, dmt_read(r, 8));
	__u64 total = dmt_read(r, 8);
	struct dmt_bytes bytes = dmt_read_bytes(r, 4);

	if (r->bad)
		return -EAGAIN;
	if (!m || !bytes.len || bytes.len >= total || total > DMT_PARTS_MAX)
		return -EBADMSG;
	if (m->parts && (m->parts->total != total || m->parts->ops.len >= total - bytes.len))
		return -EBADMSG;

	return dmt_parts_append(m, total, bytes);
}

static int find_owner(const struct dmt_entry *e, void *state)
{
	struct dmt_member *owner = dmt_state_member(state, e->owner);

	if (!owner)
		return -EBADMSG;
	owner->leases = true;
	return 0;
}

/* Closes the last revision. A stream without revision records becomes a single revision. */
int dmt_load_end(struct dmt_loader *l)
{
	struct dmt_state *s = l->state;
	const struct dmt_node *root;

	if (!l->has_voters)
		dmt_voters_from_origin(&s->voters, &s->origin);
	if (l->expires || l->position > dmt_position(&s->voters, s->version))
		return -EBADMSG;
	l->version = s->version;
	l->position = dmt_position(&s->voters, s->version);
	if (l->dialect != DMT_FOR_REPLICA)
		l->published = l->position;
	if (close_revision(l))
		return -ENOMEM;
	root = dmt_state_root(s);
	if (!l->has_origin || (root && root->newest > s->version))
		return -EBADMSG;
	return dmt_tree_each_lease(root, find_owner, s);
}

static int read_end(struct dmt_loader *l, struct dmt_reader *r)
{
	(void)r;
	if (l->dialect == DMT_FOR_FILE)
		return -EBADMSG;
	return dmt_load_end(l) ?: 1;
}

int dmt_load_record(struct dmt_loader *l, struct dmt_reader *r)
{
	static int (*const readers[])(struct dmt_loader *l, struct dmt_reader *r) = {
		[DMT_REC_ORIGIN] = read_origin,
		[DMT_REC_MEMBER] = read_member,
		[DMT_REC_ENTRY] = read_entry,
		[DMT_REC_END] = read_end,
		[DMT_REC_EXPIRY] = read_expiry,
		[DMT_REC_DELETE] = read_delete,
		[DMT_REC_REVISION] = read_revision,
		[DMT_REC_VOTERS] = read_voters,
		[DMT_REC_FENCE] = read_fence_word,
		[DMT_REC_PART] = read_part,
	};
	unsigned int kind = dmt_read(r, 1);

	if (r->bad)
		return -EAGAIN;
	return kind && kind < ARRAY_SIZE(readers) ? readers[kind](l, r) : -EBADMSG;
}
