/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the files about slow readers share. Each calls only those before it.
 *
 *   progress.c   whether a reader works
 *   lag.c        how far it is behind, its alerts, and the limit on lag (lag.h)
 *   skip.c       moving it ahead
 *   blame.c      naming the cause of a wait
 *   slow.c       the ring's policy, and its timeouts
 *
 * All functions need ring->lock. Times are in ns.
 */
#ifndef _DMRING_MSG_SLOW_H
#define _DMRING_MSG_SLOW_H

#include "flow.h"
#include "lag.h"
#include "topic/topics.h"

#define DMRING_HELD_GAP_NS	(250 * NSEC_PER_MSEC)	/* backpressure ends after such a pause */

/* The member to blame if the oldest record is unread, or NULL */
static inline struct dmring_member *dmring_slow_blocker(const struct dmring_ring *ring)
{
	struct dmring_subscriber *s = dmring_topics_blocker(ring);
	struct dmring_member *m = ring->slow.reader;

	if (dmring_retain_awaits_subscriber(&ring->core.retain))
		return s ? s->member : NULL;
	return m && m->reader.cursor < ring->log.published ? m : NULL;
}

/* Are senders under backpressure? A working reader ends it for a moment with each message. */
static inline bool dmring_slow_is_held(const struct dmring_ring *ring, u64 now)
{
	return ring->slow.held_at && now < ring->slow.held_at + DMRING_HELD_GAP_NS;
}

/* For how long they have been, or 0 */
static inline u64 dmring_slow_held_for(const struct dmring_ring *ring, u64 now)
{
	return dmring_slow_is_held(ring, now) ? ring->slow.held_at - ring->slow.held_since : 0;
}

/* progress.c */
bool dmring_reader_is_busy(struct dmring_member *m);
bool dmring_reader_has_read(const struct dmring_member *m);
bool dmring_reader_has_progressed(struct dmring_member *m);
void dmring_reader_sample(struct dmring_member *m, bool is_fresh);

/* skip.c */
bool dmring_reader_only_sends(const struct dmring_member *m, u64 now);
bool dmring_reader_is_skipped(struct dmring_member *m);
void dmring_skip_to(struct dmring_member *m, u64 target);
void dmring_skip_readers(struct dmring_ring *ring);
bool dmring_skip_events(struct dmring_ring *ring);
void dmring_skip_blockers(struct dmring_ring *ring);
void dmring_skip_early(struct dmring_ring *ring);

/* blame.c: tell the local senders and the other hosts why they wait. */
void dmring_blame_publish(struct dmring_ring *ring, u64 now);

#endif /* _DMRING_MSG_SLOW_H */
