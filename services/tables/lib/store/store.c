// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A replica's memory: publishing revisions to readers, and compacting the append-only arena
 *
 * Compaction starts when the garbage could be as large as the table, so its amortized cost for each
 * change is constant. It keeps the most recent revisions, so that watches can resume from them.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include "store.h"

#define GARBAGE_MIN	(4 << 20)	/* bytes */
#define HISTORY		0x100000	/* bytes of recent revisions that compaction keeps */
#define EMPTY_SIZE	(16 << 20)	/* bytes of address space */
#define SLICE_NODES	16384
#define STEP_NODES	16
#define SLICE_REVS	512
#define PUT_BYTES	64	/* a guess at the size of a put in a transaction */

int dmt_store_create(struct dmt_store *s, struct dmt_snapshot from, bool shared)
{
	struct dmt_compaction *c = &s->compaction;

	*s = (struct dmt_store){ .id = dmt_random(), .shared = shared };
	if (!from.arena)
		return dmt_journal_create(&s->journal, EMPTY_SIZE, shared, NULL);
	if (dmt_compaction_begin(c, from, 0, 2 * dmt_live_size(from.rev), shared) ||
	    dmt_compaction_copy(c, SIZE_MAX) < 0)
		return -ENOMEM;
	s->journal = c->to;
	s->compacted = dmt_journal_used(&s->journal);
	c->to = (struct dmt_journal){ 0 };
	dmt_compaction_free(c);
	return 0;
}

void dmt_store_free(struct dmt_store *s)
{
	dmt_journal_free(&s->journal);
	dmt_compaction_free(&s->compaction);
	*s = (struct dmt_store){ 0 };
}

/* ---- compacting ---- */

/* The revisions before a mass deletion are not kept, because they hold all that was deleted. */
static const struct dmt_revision *oldest_recent(const struct dmt_journal *j)
{
	const struct dmt_revision *rev = dmt_get(&j->arena->header->first);
	__u64 size_max = 2 * dmt_live_size(dmt_journal_head(j)) + GARBAGE_MIN;

	while (rev->next.delta &&
	       (j->heap.next - (__u8 *)rev > HISTORY || dmt_live_size(rev) > size_max))
		rev = dmt_get(&rev->next);
	return rev;
}

static int begin_compaction(struct dmt_store *s, __u64 need)
{
	const struct dmt_journal *j = &s->journal;
	const struct dmt_revision *recent = oldest_recent(j), *published = dmt_published(j->arena);
	struct dmt_snapshot from = { j->arena, recent < published ? recent : published };
	__u64 later = j->heap.next - (__u8 *)from.rev, open = j->heap.next - j->heap.frozen;

	dmt_compaction_free(&s->compaction);
	s->compaction.recent = recent;
	return dmt_compaction_begin(&s->compaction, from, later + need,
				    2 * dmt_live_size(dmt_journal_head(j)) + open, s->shared);
}

/* Switches to the new arena. The old one stays valid for readers that have not moved yet. */
static void end_compaction(struct dmt_store *s)
{
	struct dmt_compaction *c = &s->compaction;
	struct dmt_header *to = c->to.arena->header;
	const struct dmt_header *from = s->journal.arena->header;
	__u64 position = dmt_published(s->journal.arena)->position, futexes = s->futexes;
	struct dmt_journal old = s->journal;

	dmt_journal_repeat_open(&c->to, &s->journal);
	to->status = from->status;
	to->complete_from = c->recent->seq;
	s->journal = c->to;
	s->index = NULL;
	s->compacted = dmt_journal_used(&s->journal);
	c->to = old;
	dmt_compaction_free(c);
	dmt_store_publish(s, position);
	s->futexes = futexes;
}

/* Does one slice of the compaction. Returns 1 if it is finished, 0 if not, or -errno. */
static int compact(struct dmt_store *s, size_t nodes, size_t revs)
{
	int ret = dmt_compaction_copy(&s->compaction, nodes);

	if (ret > 0)
		ret = dmt_compaction_replay(&s->compaction, revs);
	if (ret > 0)
		end_compaction(s);
	return ret;
}

/* Until a deletion is durable and published, a compaction has to keep what it deletes. */
static bool has_shrunk(const struct dmt_journal *j)
{
	const struct dmt_revision *published = dmt_published(j->arena);

	return published == dmt_journal_head(j) &&
	       dmt_journal_used(j) > 3 * dmt_live_size(published) + 2 * GARBAGE_MIN;
}

/* A compaction would copy both a large transaction that is not published and what it replaces. */
static bool has_much_pending(const struct dmt_journal *j)
{
	const struct dmt_revision *published = dmt_published(j->arena);

	return (__u8 *)dmt_journal_head(j) - (__u8 *)published > GARBAGE_MIN;
}

static bool is_compaction_due(const struct dmt_store *s)
{
	__u64 live = dmt_live_size(dmt_journal_head(&s->journal));

	if (has_much_pending(&s->journal))
		return false;
	return dmt_journal_used(&s->journal) - s->compacted > live + GARBAGE_MIN ||
	       dmt_journal_free_space(&s->journal) < live || has_shrunk(&s->journal);
}

bool dmt_store_has_room(const struct dmt_store *s, size_t puts, size_t bytes)
{
	return dmt_journal_need(&s->journal, puts, bytes) <= dmt_journal_free_space(&s->journal);
}

int dmt_store_reserve(struct dmt_store *s, size_t puts, size_t bytes)
{
	int ret;

	if (dmt_store_has_room(s, puts, bytes))
		return 0;

	ret = begin_compaction(s, dmt_journal_need(&s->journal, puts, bytes));
	while (!ret)
		ret = compact(s, STEP_NODES, 1);
	return ret < 0 ? -ENOMEM : 0;
}

/* Compacting now frees the old arena before the parts and the new entries need their memory. */
void dmt_store_prepare(struct dmt_store *s, __u64 bytes)
{
	const struct dmt_journal *j = &s->journal;
	__u64 live = dmt_live_size(dmt_journal_head(j));
	__u64 need = bytes + dmt_journal_need(j, bytes / PUT_BYTES, 0);

	if (bytes < GARBAGE_MIN || need + 2 * live > DMT_ARENA_MAX)
		return;
	if (need <= dmt_journal_free_space(j) && dmt_journal_used(j) < 3 * live / 2 + GARBAGE_MIN)
		return;

	/* The guess may be too high. dmt_store_reserve() reports a real lack of memory. */
	if (begin_compaction(s, need))
		dmt_compaction_free(&s->compaction);
}

/* ---- publishing ---- */

int dmt_store_append(struct dmt_store *s, __u64 version, __u64 position,
		     const struct dmt_outcome *outcome)
{
	const struct dmt_revision *head = dmt_journal_head(&s->journal);
	struct dmt_revision like = {
		.seq = head ? head->seq + 1 : 1, .version = version, .position = position,
	};

	if (outcome)
		like.outcome = *outcome;
	return dmt_journal_append(&s->journal, &like);
}

static const struct dmt_revision *last_up_to(const struct dmt_revision *rev, __u64 position)
{
	const struct dmt_revision *next;

	while ((next = dmt_get(&rev->next)) && next->position <= position)
		rev = next;
	return rev;
}

void dmt_store_publish(struct dmt_store *s, __u64 position)
{
	struct dmt_header *h = s->journal.arena->header;
	const struct dmt_revision *rev = dmt_get(&h->published), *last = last_up_to(rev, position);
	bool indexed = h->index.delta;

	if (rev == last)
		return;
	dmt_store(&h->index, NULL);
	dmt_store(&h->published, last);
	s->futexes |= 1;
	while (rev != last) {
		rev = dmt_get(&rev->next);
		if (s->index && !dmt_index_apply(s->index, h, rev))
			s->index = NULL;
		if (rev->outcome.session)
			s->futexes |= 1ULL << dmt_futex_of(rev->outcome.session);
	}
	if (indexed)
		dmt_store(&h->index, s->index);
}

/*
 * Fills one slice of the hash index, and returns true if more slices remain. If the arena has no
 * room for an index, there is none until the next compaction.
 */
static bool build_index(struct dmt_store *s)
{
	struct dmt_header *h = s->journal.arena->header;
	const struct dmt_node *root = dmt_root(dmt_get(&h->published));
	size_t size;

	if (h->index.delta)
		return false;
	size = dmt_index_size(dmt_tree_count(root));
	if (!s->index && size > dmt_journal_free_space(&s->journal))
		return false;
	if (!s->index)
		s->index = dmt_index_init(dmt_alloc(&s->journal.heap, size), dmt_tree_count(root));
	if (!dmt_index_fill(s->index, root))
		return true;
	dmt_store(&h->index, s->index);
	return false;
}

int dmt_store_work(struct dmt_store *s)
{
	int ret = 0;

	if (!s->compaction.to.arena && is_compaction_due(s))
		ret = begin_compaction(s, 0);
	if (!ret && s->compaction.to.arena)
		ret = compact(s, SLICE_NODES, SLICE_REVS);
	if (ret == -ENOSPC)
		ret = begin_compaction(s, 0);
	if (ret < 0)
		return ret;
	return build_index(s) || s->compaction.to.arena;
}
