// SPDX-License-Identifier: GPL-2.0-only
/*
 * Members that send a stream. While the ring's thread is coalescing, they need no doorbell: their
 * DMRING_MARK_WAKEUP is clear, and they are "watched" in ring->members.streaming. Their input is
 * collected when the interval ends, and before a reader is told that there is nothing to read.
 *
 * Locking: ring->lock.
 */
#include "streams.h"

#define STREAM_MIN	16		/* messages that count as a stream */

/*
 * Is @m streaming: has it sent STREAM_MIN messages without reading? Such a member is not waiting
 * for an answer, so waking its readers may be deferred.
 */
static bool streams(struct dmring_member *m, u64 sent_before)
{
	u64 read = READ_ONCE(m->slot.user->out_head) + dmring_member_log_head(m) +
		   READ_ONCE(m->slot.user->topic_head);

	if (read != m->send.read_seen)
		m->send.count_at_read = sent_before;
	m->send.read_seen = read;
	return m->attached && m->send.count != sent_before &&
	       m->send.count - m->send.count_at_read >= STREAM_MIN;
}

/*
 * With "slow drop", a message that is collected late could cause a gap long after its send has
 * returned. So the log must have room for a whole input space of the shortest messages.
 */
static bool may_cause_gap(struct dmring_ring *ring, const struct dmring_member *m)
{
	u64 most = (u64)m->slot.in_size * (DMRING_COST_MIN / DMRING_ALIGN);

	if (ring->cfg.slow != DMRING_SLOW_DROP)
		return false;
	if (ring->core.retain.used + most > ring->core.window.limit)
		dmring_flow_reclaim(ring);
	return ring->core.retain.used + most > ring->core.window.limit;
}

/* Give @m a turn if it has input. Returns true if it has. */
static bool poll_member(struct dmring_member *m)
{
	if (READ_ONCE(m->slot.user->in_tail) == m->in.head)
		return false;
	dmring_idset_set(&m->ring->active, m->id);
	return true;
}

static void watch(struct dmring_member *m)
{
	list_add(&m->send.poll_node, &m->ring->members.streaming);
	WRITE_ONCE(m->ring->log.group->uncollected, 1);
	dmring_member_mark(m, 0, DMRING_MARK_WAKEUP);
}

/* Make @m ring the doorbell again. Returns true if it has input. */
static bool unwatch(struct dmring_member *m)
{
	list_del_init(&m->send.poll_node);
	dmring_member_mark(m, DMRING_MARK_WAKEUP, 0);
	/* Store the mark before reading in_tail. Pairs with the sender's full barrier. */
	smp_mb();
	return poll_member(m);
}

void dmring_streams_note(struct dmring_member *m, u64 sent, struct dmring_pump_batch *batch)
{
	bool is_watched = !list_empty(&m->send.poll_node), may_watch;
	struct dmring_ring *ring = m->ring;

	lockdep_assert_held(&ring->lock);
	if (!streams(m, sent)) {
		batch->urgent |= m->send.count != sent || !batch->streamed;
		return;
	}
	WRITE_ONCE(m->send.streamed, true);
	batch->streamed = true;
	if (!atomic_read(&ring->pace.coalesce) || m->flags & DMRING_ATTACH_POLL)
		return;
	may_watch = !may_cause_gap(ring, m);
	if (may_watch && !is_watched)
		watch(m);
	else if (is_watched && !may_watch)
		unwatch(m);
}

void dmring_streams_poll(struct dmring_ring *ring)
{
	struct dmring_member *m;

	lockdep_assert_held(&ring->lock);
	list_for_each_entry(m, &ring->members.streaming, send.poll_node)
		poll_member(m);
}

int dmring_streams_end(struct dmring_ring *ring)
{
	struct dmring_member *m, *next;
	int found = 0;

	dmring_ring_lock(ring);
	list_for_each_entry_safe(m, next, &ring->members.streaming, send.poll_node)
		found += unwatch(m);
	/* The caller runs the pump, so it needs no kick. */
	spin_unlock(&ring->lock);
	return found;
}
