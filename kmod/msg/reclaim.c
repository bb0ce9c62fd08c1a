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
	struct dmring_member *m = dmring_member_of(ring, sender);

	if (!m)
		return;
	m->send.stable += count;
	/* Local subscribers can see the messages first. Pairs with the sender's load-acquire. */
	smp_store_release(&m->slot.kern->stable, m->send.stable);
	dmring_member_touch(m);
}

/* Returns how many records from @no on, before @end, are known to have the same origin. */
static u32 count_same_origin(struct dmring_retain *r, u64 no, u64 end)
{
	u32 count = min_t(u64, end - no, DMRING_BURST_MAX / 2);
	const struct dmring_entry *first = dmring_retain_entry(r, no);
	const struct dmring_entry *last = dmring_retain_entry(r, no + count - 1);

	return dmring_entries_are_run(first, last, count - 1) ? count : 1;
}

/* Credit those of the @count own records from @no on that have the first one's sender. */
static u32 credit_run(struct dmring_ring *ring, u64 no, u32 count)
{
	struct dmring_retain *r = &ring->core.retain;
	u32 sender = dmring_retain_entry(r, no)->sender, n = 1;

	while (n < count && dmring_retain_entry(r, no + n)->sender == sender)
		n++;

	credit_stable(ring, sender, n);
	return n;
}

/* This must run before records are freed, because it reads their table entries. */
bool dmring_flow_report_stable(struct dmring_ring *ring)
{
	struct dmring_retain *r = &ring->core.retain;
	u64 stable = dmring_core_own_stable(&ring->core), no, end;

	lockdep_assert_held(&ring->lock);
	if (ring->cfg.scope == DMRING_SCOPE_MACHINE || ring->stream.stable_seen == stable)
		return true;

	/* Freed records were either reported already or came from other hosts. */
	no = max(ring->stream.stable_next, r->first);
	end = min(no + FREE_BUDGET, r->next);
	while (no < end) {
		const struct dmring_entry *e = dmring_retain_entry(r, no);
		s32 left = (u32)stable - e->seq + 1;

		if (e->origin != r->self)
			no += count_same_origin(r, no, end);
		else if (left > 0)
			no += credit_run(ring, no, min_t(u32, left, count_same_origin(r, no, end)));
		else
			break;
	}

	ring->stream.stable_next = no;
	if (no == end && end != r->next)
		return false;

	ring->stream.stable_seen = stable;
	return true;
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
