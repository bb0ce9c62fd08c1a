// SPDX-License-Identifier: GPL-2.0-only
/*
 * Skipping members. To skip one is to move its read position ahead, so that it gets a gap.
 *
 * That is not limited to "slow drop" and to lossy members. A member that has never asked for a
 * message is skipped once the timeout has passed since it attached. A member that waits for a reply
 * or is serving a request is skipped instead of evicted, and then immediately, until it reads
 * again. Events that a member ignores are skipped without a gap.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>

#include "slow.h"

#define MANY_MEMBERS	512U	/* from this many members on, idle ones skip the whole log */
#define EVENTS_AT_ONCE	1024U
#define EARLY_SKIPS	8	/* in one pass of the thread */

/* Under a limit on lag: the time in which a new member can begin to read */
static u64 start_ns(const struct dmring_ring *ring)
{
	u64 limit = (u64)ring->cfg.lag_ms * NSEC_PER_MSEC;

	return ring->cfg.slow == DMRING_SLOW_BLOCK ? limit : min(limit, dmring_slow_ns(ring));
}

/* Its first message may still wait for the space that @m itself pins. */
static bool has_sent(const struct dmring_member *m)
{
	return m->send.count || READ_ONCE(m->slot.user->in_tail);
}

/*
 * Does @m only send? That is assumed if it has never asked for a message, although it has had the
 * slow-reader timeout to start. Under "slow block", a member that has not sent anything either may
 * still be starting, and is waited for. A ring with a limit on lag waits only for the latter, and
 * only if it was not busy when the member attached. A running stream has no start to miss.
 */
bool dmring_reader_only_sends(const struct dmring_member *m, u64 now)
{
	u64 since = READ_ONCE(m->reader.may_read_since);
	const struct dmring_ring *ring = m->ring;

	if (dmring_member_is_reader(m))
		return false;
	if (dmring_lag_limit_ms(m))
		return !since || has_sent(m) || m->reader.joined_stream ||
		       now - since >= start_ns(ring);
	if (ring->cfg.slow == DMRING_SLOW_BLOCK && !m->in.head && !m->send.count)
		return false;
	return !since || now - since >= dmring_slow_ns(ring);
}

/* Is @m skipped when the log is full, instead of blocking senders? */
bool dmring_reader_is_skipped(struct dmring_member *m)
{
	if (dmring_lag_is_lossy(m))
		return true;

	switch ((enum dmring_slow)m->ring->cfg.slow) {
	case DMRING_SLOW_EVICT:
		return dmring_reader_only_sends(m, ktime_get_ns()) ||
		       (m->reader.spared && dmring_reader_is_busy(m) && !dmring_reader_has_read(m));
	case DMRING_SLOW_BLOCK:
		return dmring_reader_only_sends(m, ktime_get_ns());
	case DMRING_SLOW_DROP:
		return true;
	}
	WARN_ON_ONCE(1);
	return false;
}

/*
 * A member that does not read never withdraws a request to ring. Each of its turns would count as
 * that doorbell and wake the ring's thread, so its messages would never be batched.
 */
static void end_kick(struct dmring_member *m, u64 target)
{
	if (m->slot.kern->kick_at > target)
		return;

	WRITE_ONCE(m->slot.kern->kick_at, U64_MAX);
	/* Its input may have been waiting for this position. */
	if (m->attached)
		dmring_idset_set(&m->ring->active, m->id);
}

static void move_base(struct dmring_member *m, u64 target)
{
	end_kick(m, target);
	WRITE_ONCE(m->reader.cursor, target);
	/* Pairs with the reader, which loads gap_end after log_base. */
	smp_store_release(&m->slot.kern->log_base, target);
	/*
	 * Store log_base before the records below it are overwritten. Pairs with the barrier of a
	 * reader that checks log_base when it releases a message.
	 */
	smp_wmb();
}

void dmring_skip_to(struct dmring_member *m, u64 target)
{
	dmring_member_count_dropped(m, target - m->reader.cursor);
	WRITE_ONCE(m->slot.kern->gap_end, target);
	move_base(m, target);
}

bool dmring_flow_skip(struct dmring_member *m, u64 target)
{
	lockdep_assert_held(&m->ring->lock);
	if (!dmring_reader_only_sends(m, ktime_get_ns()))
		return false;
	dmring_skip_to(m, max(target, m->reader.cursor));
	return true;
}

/*
 * Skip a member that never reads to index position @floor. Its cursor can be ahead of the stored
 * value only because of its own messages, with DMRING_ATTACH_NO_ECHO.
 */
static void skip_idle(struct dmring_member *m, u64 floor)
{
	m->reader.floor = floor;
	if ((m->flags & DMRING_ATTACH_NO_ECHO ? dmring_member_cursor(m) : m->reader.cursor) < floor)
		dmring_skip_to(m, floor);
}

/*
 * Skip the readers that pin the oldest record, where the policy allows it, by a quarter of their
 * unread records. With a smaller step, this would run again for each message.
 *
 * All members that never read are skipped too, or this would run once for each of them. They move
 * further in a ring with more members, so that walking the list costs little for each record.
 */
void dmring_skip_readers(struct dmring_ring *ring)
{
	u64 from = ring->slow.reader->reader.cursor, left = ring->log.published - from;
	u64 target = from + max(left / 4, 1ULL), now = ktime_get_ns();
	u32 members = min(ring->members.count, MANY_MEMBERS);
	u64 floor = max(target, from + left * members / MANY_MEMBERS);
	struct dmring_member *m, *next;

	list_for_each_entry_safe(m, next, &ring->members.reading, reader.node) {
		ring->pump.cost += DMRING_READER_COST;
		if (dmring_member_skips_index(m))
			continue;
		if (dmring_reader_only_sends(m, now)) {
			skip_idle(m, floor);
			continue;
		}
		m->reader.floor = 0;
		list_move(&m->reader.node, &ring->members.reading);
		if (dmring_member_cursor(m) == from && dmring_reader_is_skipped(m))
			dmring_skip_to(m, target);
	}
}

/* Skip the subscribers that pin the oldest record by a quarter of their unread records. */
static void skip_subscribers(struct dmring_ring *ring)
{
	struct dmring_topics *t = ring->topics;
	struct dmring_subscriber *s;

	list_for_each_entry(s, &t->behind, behind_node)
		if (dmring_topics_is_below(s, t->least + 1) && dmring_reader_is_skipped(s->member))
			dmring_topics_skip(s, dmring_topics_part(t, 4));
}

/* dmring_slow_blocker() is to be skipped, and so are those at the same place. */
void dmring_skip_blockers(struct dmring_ring *ring)
{
	if (dmring_topics_blocker(ring)) {
		skip_subscribers(ring);
		return;
	}

	dmring_skip_readers(ring);
	ring->slow.reader = NULL;
}

/* The end of the events from index position @from on that announce no gap */
static u64 end_of_events(const struct dmring_log *log, u64 from)
{
	u64 end = min(log->published, from + EVENTS_AT_ONCE);

	for (; from < end; from++) {
		const struct dmring_rec *rec = dmring_log_rec(log, from);

		if (rec->type != DMRING_REC_EVENT || dmring_log_follows_gap(log, rec))
			break;
	}
	return from;
}

static bool ignores_events(const struct dmring_member *m)
{
	return READ_ONCE(m->slot.user->ignores_events);
}

/* If the slowest reader is at events that it ignores, move all such readers on and return true. */
bool dmring_skip_events(struct dmring_ring *ring)
{
	struct dmring_member *m = ring->slow.reader;
	u64 from, end;

	if (!m || dmring_topics_blocker(ring) || !ignores_events(m))
		return false;

	from = m->reader.cursor;
	end = end_of_events(&ring->log, from);
	if (end == from)
		return false;

	list_for_each_entry(m, &ring->members.reading, reader.node) {
		ring->pump.cost += DMRING_READER_COST;
		if (ignores_events(m) && dmring_member_cursor(m) < end && m->reader.cursor >= from)
			move_base(m, end);
	}
	return true;
}

/* A reader that keeps up may hold much of a fast stream for a moment. */
static bool is_skipped_early(struct dmring_member *m)
{
	u32 grace_ms = READ_ONCE(m->slot.user->has_backlog_room) ? DMRING_BACKLOG_MS : 0;

	if (dmring_lag_limit_ms(m) && dmring_reader_only_sends(m, ktime_get_ns()))
		return dmring_lag_in_log_ms(m);
	if (!dmring_lag_is_lossy(m))
		return false;

	return dmring_lag_in_log_ms(m) > grace_ms;
}

static bool is_nearly_full(const struct dmring_core *core)
{
	u32 level = core->sizes.window / 4 * 3;

	return core->retain.used > level && dmring_retain_pin(&core->retain) == DMRING_PIN_READER &&
	       dmring_core_fullest(core) > level;
}

/* A sender with a full window waits for a whole lap. So skip before any window is full. */
void dmring_skip_early(struct dmring_ring *ring)
{
	int left;

	for (left = EARLY_SKIPS; left && is_nearly_full(&ring->core); left--) {
		struct dmring_member *m = dmring_slow_blocker(ring);

		if (!dmring_skip_events(ring)) {
			if (!m || !is_skipped_early(m))
				return;
			dmring_skip_blockers(ring);
		}
		dmring_flow_reclaim(ring);
	}
}
