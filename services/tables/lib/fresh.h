/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The local check: does a handle's arena show every commit that was acknowledged before a read?
 *
 * A commit becomes visible through one record of the ring. With order safe, every host of the view
 * knows that record's position before any host delivers it. So the arena is fresh if no view has
 * excluded this host, and if its writer has applied what the host knew when the read began.
 * Documentation/internals/table-protocol.rst has the whole argument.
 *
 * Call these functions under RCU, which protects the group page and the arena. They are inline,
 * because every read runs them.
 */
#ifndef DMT_FRESH_H
#define DMT_FRESH_H

#include "base/clock.h"
#include "table.h"

/**
 * struct dmt_target - what this host knew when a read began
 * @group: the page from which the next three come; see struct dmring_group_page
 * @tail: the index position up to which the writer must read; ~0 until @known is delivered
 * @session: the handle's session, which lasts no longer than @group
 */
struct dmt_target {
	const struct dmring_group_page *group;
	__u32 view;
	__u64 known;
	__u64 watermark;
	__u64 tail;
	__u64 session;
};

/* fresh.c: may a revision after @rev, up to @position, change @key? An empty key stands for all. */
bool dmt_may_change(const struct dmt_revision *rev, struct dmt_bytes key, __u64 position);
/* Finds a position beyond which no commit is visible. Fails unless the writer has applied it. */
bool dmt_find_horizon(const struct dmt_header *h, const struct dmt_target *to, __u64 *horizon);
/* Has the arena's writer published all changes of @key that any host may show? */
bool dmt_has_reached_watermark(const struct dmt_header *h, const struct dmt_target *to,
			       struct dmt_bytes key);
/* Extends t->attached_until if the handle is still on its ring. This may make a system call. */
void dmt_check_attached(struct dmring_table *t);

/*
 * Fills in *@to. Returns false if the host has no read lease, or the handle cannot use it.
 *
 * Load the page before the session, and the arena after both. If they then belong to different
 * rings, the arena's session has joined the table during this read, and is fresh anyway.
 */
static inline bool dmt_aim(const struct dmring_table *t, struct dmt_target *to)
{
	const struct dmring_group_page *group = load_acquire(&t->link.group);
	__u64 now = dmt_time_bound();

	to->session = load_acquire(&t->live);
	if (!group || !to->session || now >= load_relaxed(&t->attached_until))
		return false;

	to->group = group;
	to->view = load_acquire(&group->view);
	if (now - load_relaxed(&t->link.boottime_offset) >= load_acquire(&group->read_until))
		return false;

	to->known = load_acquire(&group->known);
	to->watermark = load_acquire(&group->watermark);
	to->tail = ~0ULL;
	return true;
}

/* A new view may have dropped records, and has another watermark. */
static inline bool dmt_is_same_view(const struct dmt_target *to)
{
	return load_relaxed(&to->group->view) == to->view;
}

/* Does a read of @key in @arena now see all that @to stands for? An empty key stands for all. */
static inline bool dmt_has_reached(const struct dmt_arena *arena, struct dmt_target *to,
				   struct dmt_bytes key)
{
	const struct dmt_header *h = arena->header;

	if (arena->is_1_4)
		return false;

	if (to->tail == ~0ULL && load_acquire(&to->group->delivered) >= to->known)
		to->tail = load_acquire(&to->group->index_tail);

	/* Pairs with publish_progress(). */
	if (load_acquire(&h->progress.position) < to->tail &&
	    !dmt_has_reached_watermark(h, to, key))
		return false;
	return dmt_is_same_view(to);
}

#endif /* DMT_FRESH_H */
