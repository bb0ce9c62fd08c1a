// SPDX-License-Identifier: GPL-2.0-only
/*
 * Showing subscribers which messages this host has received, but not delivered
 *
 * A host acknowledges a message as soon as the message is in its log. The sender may therefore see
 * it confirmed while it still waits for its turn here. A subscriber that must not miss a confirmed
 * message compares two log positions in the group page: the last message of its topic, and the
 * first one that waits. A view counts for all topics, because it may bring a gap.
 *
 * With a total order, a message is shown even if it has not waited. Whether it waits depends on its
 * origin, which readers must not learn.
 *
 * Locking: ring->lock, which also keeps the ack from leaving first.
 */
#include "topics.h"

#define SHOWN	(DMRING_ENTRY_TOPIC | DMRING_ENTRY_VIEW)

static const struct dmring_rec *record(struct dmring_ring *ring, u64 no)
{
	return dmring_log_at(&ring->log, dmring_retain_entry(&ring->core.retain, no)->at, false);
}

static __u64 *word_for(struct dmring_ring *ring, const struct dmring_rec *rec)
{
	struct dmring_group_page *group = ring->log.group;
	u32 len;

	if (rec->type != DMRING_REC_TOPIC)
		return &group->view_due;

	len = dmring_topic_length(&ring->log, rec);
	return &group->topic_due[dmring_topic_bucket(dmring_topic_name(ring, rec, len), len)];
}

static void show_arrival(struct dmring_ring *ring, u64 no)
{
	const struct dmring_rec *rec = record(ring, no);
	struct dmring_topics_due *due = &ring->topics->due;

	if (due->waiting == due->end)
		due->waiting = no;
	due->end = no + 1;
	due->end_pos = rec->pos + 1;
	WRITE_ONCE(*word_for(ring, rec), due->end_pos);
}

static bool is_waiting(struct dmring_retain *r, u64 no)
{
	return !dmring_retain_delivered(r, no) && dmring_retain_entry(r, no)->flags & SHOWN;
}

static void show_deliveries(struct dmring_ring *ring)
{
	struct dmring_topics_due *due = &ring->topics->due;
	u64 pos = due->end_pos;

	while (due->waiting != due->end && !is_waiting(&ring->core.retain, due->waiting))
		due->waiting++;
	if (due->waiting != due->end)
		pos = record(ring, due->waiting)->pos;
	if (pos == ring->log.group->topics_delivered)
		return;

	dmring_log_publish(&ring->log);
	/* After the tails. Pairs with has_undelivered() in the library. */
	smp_store_release(&ring->log.group->topics_delivered, pos);
}

void __dmring_topics_show_due(struct dmring_ring *ring)
{
	struct dmring_topics_due *due = &ring->topics->due;
	struct dmring_retain *r = &ring->core.retain;
	u64 no = max(due->seen, dmring_retain_is_fifo(r) ? r->order.delivered : r->first);

	lockdep_assert_held(&ring->lock);
	for (; no < r->next; no++)
		if (dmring_retain_entry(r, no)->flags & SHOWN)
			show_arrival(ring, no);
	due->seen = r->next;

	if (due->waiting != due->end)
		show_deliveries(ring);
}

void dmring_topics_init_due(struct dmring_ring *ring, struct dmring_topics *t)
{
	lockdep_assert_held(&ring->lock);
	t->due.seen = ring->core.retain.next;
	/* Log positions do not start at 0, so this is before all records. */
	WRITE_ONCE(ring->log.group->topics_delivered, 1);
}
