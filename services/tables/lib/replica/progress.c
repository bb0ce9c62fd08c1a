// SPDX-License-Identifier: LGPL-2.1-or-later
/* Publishing revisions together with the replica's progress, on which the local check relies */
#include <sys/param.h>

#include "replica.h"

/*
 * Must each further commit be reported with a watermark before it becomes visible? That holds if a
 * majority of the voters runs and sends watermarks, because any other majority overlaps that one.
 */
static bool has_watermarks(const struct dmt_state *s)
{
	const struct dmt_member *m;

	if (!dmt_voters_wait_for_disks(&s->voters) || s->voters.flags & DMT_NOSYNC ||
	    dmt_voters_stall(&s->voters))
		return false;

	cds_list_for_each_entry(m, &s->members, list) {
		if (m->flags & DMT_DISK && !(m->flags & DMT_WATERMARKS))
			return false;
	}
	return true;
}

/* A later revision may change the voters, for example to a set that waits for no disk. */
static __u64 covered_position(const struct dmt_replica *r)
{
	if (!r->link->process_page && !has_watermarks(&r->state))
		return 0;
	return dmt_journal_head(&r->state.store.journal)->position;
}

static __u64 highest_report(const struct dmt_voters *v)
{
	const struct dmt_voter *k;
	__u64 highest = 0;

	dmt_for_each_voter(k, v)
		highest = MAX(highest, k->stored);
	return highest;
}

/* Store these after the published revision. They pair with the loads in fresh.h and fresh.c. */
static void publish_progress(struct dmt_replica *r)
{
	struct dmt_progress *p = &dmt_state_arena(&r->state)->header->progress;

	store_release(&p->reported, highest_report(&r->state.voters));
	store_release(&p->covered, covered_position(r));
	if (r->link->reader_position)
		store_release(&p->position, *r->link->reader_position);
}

void dmt_publish_revisions(struct dmt_replica *r)
{
	struct dmt_state *s = &r->state;
	__u64 visible = dmt_voters_visible(&s->voters);

	if (r->link->process_page)
		dmt_process_page_raise(r->link->process_page,
				       MIN(visible, dmt_journal_head(&s->store.journal)->position));

	dmt_store_publish(&s->store, visible);
	publish_progress(r);

	/* Clients cannot write to the arena, so they cannot say whether a read waits. */
	if (r->server.count || load_relaxed(&r->link->waiting_reads))
		dmt_futex_notify(&dmt_state_arena(s)->header->progress.futex);
}
