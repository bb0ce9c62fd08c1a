// SPDX-License-Identifier: GPL-2.0-only
/*
 * Members that send a stream. While the ring's thread is coalescing, the last such member needs no
 * doorbell: it is "watched", and its DMRING_MARK_WAKEUP is clear. Its input is collected when the
 * interval ends, and before another member could notice the delay.
 *
 * Only one member is watched at a time. The order of two members' sends would otherwise be unknown.
 *
 * Locking: ring->lock.
 */
#include "streams.h"

#define STREAM_MIN	16		/* messages that count as a stream */
#define LONG_RUN	256		/* after so many, one sleep does not end a stream */

/*
 * Has the sender slept since its last turn, other than for log space or after a long run? A change
 * of the sending thread counts too. In dmring-host, the sender is the task that takes doorbells.
 */
static bool has_paused(struct dmring_member *m, u64 sent_before)
{
	unsigned long sleeps = READ_ONCE(m->send.sleeps);
	bool was_busy;

	if (sleeps == m->send.sleeps_seen)
		return false;

	was_busy = m->send.was_stalled || sent_before - m->send.count_at_sleep >= LONG_RUN;
	m->send.sleeps_seen = sleeps;
	m->send.count_at_sleep = sent_before;
	m->send.was_stalled = false;
	return !was_busy;
}

/*
 * Is @m streaming: has it sent STREAM_MIN messages without reading or pausing? Such a member is not
 * waiting for an answer, and sends as fast as it can. So waking its readers may be deferred.
 */
static bool streams(struct dmring_member *m, u64 sent_before)
{
	u64 read = READ_ONCE(m->slot.user->out_head) + dmring_member_log_head(m) +
		   READ_ONCE(m->slot.user->topic_head);

	if (has_paused(m, sent_before) || read != m->send.read_seen)
		m->send.stream_start = sent_before;
	m->send.read_seen = read;
	return m->attached && m->send.count != sent_before &&
	       m->send.count - m->send.stream_start >= STREAM_MIN;
}

/*
 * With "slow drop", a message that is collected late could cause a gap long after its send has
 * returned. So the log must have room for a whole input space of the shortest messages.
 */
static bool may_cause_gap(struct dmring_ring *ring, const struct dmring_member *m)
{
	u64 most = (u64)m->in.size * (DMRING_COST_MIN / DMRING_ALIGN);

	if (ring->cfg.slow != DMRING_SLOW_DROP)
		return false;
	if (ring->core.retain.used + most > ring->core.window.limit)
		dmring_flow_reclaim(ring);
	return ring->core.retain.used + most > ring->core.window.limit;
}

bool dmring_streams_poll(struct dmring_ring *ring)
{
	struct dmring_member *m = ring->members.watched;

	lockdep_assert_held(&ring->lock);
	if (!m || READ_ONCE(m->slot.user->in_tail) == m->in.head)
		return false;
	dmring_idset_set(&ring->active, m->id);
	return true;
}

bool dmring_streams_unwatch(struct dmring_ring *ring)
{
	bool has_input;

	if (!ring->members.watched)
		return false;
	dmring_member_mark(ring->members.watched, DMRING_MARK_WAKEUP, 0);
	/* Store the mark before reading in_tail. Pairs with the sender's full barrier. */
	smp_mb();
	has_input = dmring_streams_poll(ring);
	WRITE_ONCE(ring->members.watched, NULL);
	return has_input;
}

static void watch(struct dmring_ring *ring, struct dmring_member *m)
{
	dmring_streams_unwatch(ring);
	WRITE_ONCE(ring->members.watched, m);
	WRITE_ONCE(ring->log.group->uncollected, 1);
	/* A sender that skips the doorbell has seen both stores. Pairs with its is_watched(). */
	dmring_member_mark(m, 0, DMRING_MARK_WAKEUP);
}

void dmring_streams_note(struct dmring_member *m, u64 sent, struct dmring_pump_batch *batch)
{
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
	if (may_cause_gap(ring, m))
		dmring_streams_unwatch(ring);
	else if (ring->members.watched != m)
		watch(ring, m);
}
