// SPDX-License-Identifier: LGPL-2.1-or-later
/* The parts of the local check (fresh.h) that a read of an idle table does not need */
#include <sys/param.h>

#include "fresh.h"

#define CHANGES_MAX	256	/* a read looks for its key among this many pending changes */
/* For this long after the handle's ring has ended, no ring of the same name has a table. */
#define ATTACHED_MS	(DMT_NEW_RING_MS * 3 / 4)

static bool changes_key(const struct dmt_revision *rev, struct dmt_bytes key)
{
	__u32 i;

	for (i = 0; i < rev->count; i++) {
		if (!key.len || !dmt_compare(dmt_key(dmt_get(&rev->change[i].entry)), key))
			return true;
	}
	return false;
}

/* Compare keys and not values: another host may show the state between a put and its deletion. */
bool dmt_may_change(const struct dmt_revision *rev, struct dmt_bytes key, __u64 position)
{
	__u32 left = CHANGES_MAX;

	while (rev->position < position) {
		rev = dmt_load(&rev->next);
		if (!rev || rev->count >= left || changes_key(rev, key))
			return true;
		left -= rev->count + 1;
	}
	return false;
}

/*
 * A commit is visible only after a keeper has reported it, so none beyond the watermark is. After a
 * departure, however, other keepers may count, and so the writer must have seen every event. A view
 * resets the watermark, but the reports from before it still count towards a majority.
 */
bool dmt_find_horizon(const struct dmt_header *h, const struct dmt_target *to, __u64 *horizon)
{
	__u64 covered;

	/* The loads of the progress pair with publish_progress(). */
	if (load_acquire(&h->progress.position) < load_acquire(&to->group->event_end))
		return false;

	covered = load_acquire(&h->progress.covered);
	if (!covered || covered < to->watermark)
		return false;

	*horizon = MAX(to->watermark, load_acquire(&h->progress.reported));
	return true;
}

bool dmt_has_reached_watermark(const struct dmt_header *h, const struct dmt_target *to,
			       struct dmt_bytes key)
{
	__u64 horizon;

	return dmt_find_horizon(h, to, &horizon) &&
	       !dmt_may_change(dmt_load(&h->published), key, horizon);
}

/* The page of a ring that has ended no longer changes, and a lone host's lease never expires. */
void dmt_check_attached(struct dmring_table *t)
{
	__u64 now = dmt_time_bound();

	if (now >= load_relaxed(&t->attached_until) && dmt_link_is_attached(&t->link))
		store_relaxed(&t->attached_until, now + ATTACHED_MS * 1000000ULL);
}
