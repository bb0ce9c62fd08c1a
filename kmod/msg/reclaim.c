// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tracking readers, and freeing the log space that they have passed.
 *
 * Each member's cursor is read from its memory. The slowest reader is searched again only when it
 * has moved. The list of readers is sorted by m->reader.floor, a lower bound of the cursor. Members
 * that never read get a high floor when they are skipped, so the search ends before it reaches
 * them. Senders are told how far their messages are stable before anything is freed, while the
 * entries are still in the table.
 *
 * Locking: ring->lock.
 */
#include "flow.h"
#include "topic/topics.h"

#define FREE_BUDGET	4096		/* records freed at a time */

static void find_slowest(struct dmring_ring *ring)
{
	u64 least = U64_MAX;
	struct dmring_member *m;

	ring->slow.reader = NULL;
	list_for_each_entry(m, &ring->members.reading, reader.node) {
		u64 cursor;

		if (m->reader.floor >= least)
			break;
		cursor = dmring_member_cursor(m);
		ring->pump.cost += DMRING_READER_COST;
		if (cursor < least) {
			ring->slow.reader = m;
			least = cursor;
		}
	}
	dmring_core_read(&ring->core, least);
}

/* Tell the local sender with this tag that @count more of its messages have reached every host. */
static void credit_stable(struct dmring_ring *ring, u32 sender, u32 count)
{
	struct dmring_member *m = count ? dmring_member_of(ring, sender) : NULL;

	if (!m)
		return;
	m->send.stable += count;
	WRITE_ONCE(m->slot.kern->stable, m->send.stable);
	dmring_member_touch(m);
}

/* This must run before records are freed, because it reads their table entries. */
bool dmring_flow_report_stable(struct dmring_ring *ring)
{
	struct dmring_retain *r = &ring->core.retain;
	u64 stable = dmring_core_own_stable(&ring->core), no;
	u32 budget = FREE_BUDGET, sender = 0, count = 0;

	lockdep_assert_held(&ring->lock);
	if (ring->cfg.scope == DMRING_SCOPE_MACHINE || ring->stream.stable_seen == stable)
		return true;
	/* Freed records were either reported already or came from other hosts. */
	for (no = max(ring->stream.stable_next, r->first); budget && no < r->next; budget--, no++) {
		const struct dmring_entry *e = dmring_retain_entry(r, no);

		if (e->origin != r->self)
			continue;
		if ((s32)(e->seq - (u32)stable) > 0)
			break;
		if (e->sender != sender) {
			credit_stable(ring, sender, count);
			sender = e->sender;
			count = 0;
		}
		count++;
	}
	credit_stable(ring, sender, count);
	ring->stream.stable_next = no;
	if (budget)
		ring->stream.stable_seen = stable;
	return budget;
}

void dmring_flow_reclaim(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	/* Search all readers only when the slowest one has moved. */
	if (!ring->slow.reader || dmring_member_cursor(ring->slow.reader) != ring->core.retain.read)
		find_slowest(ring);
	if (ring->topics)
		dmring_topics_reclaim(ring, FREE_BUDGET);
	if (dmring_flow_report_stable(ring))
		dmring_core_advance(&ring->core, FREE_BUDGET);
	else
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
}
