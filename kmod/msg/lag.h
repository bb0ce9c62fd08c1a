/* SPDX-License-Identifier: GPL-2.0-only */
/* The lag of a reader: the age of its oldest unread record. All functions need ring->lock. */
#ifndef _DMRING_MSG_LAG_H
#define _DMRING_MSG_LAG_H

#include "ring/member.h"

#define DMRING_BACKLOG_MS	250U	/* the time in which a member can act on its alert */

/* The limit on lag that applies to @m, or 0 */
static inline u32 dmring_lag_limit_ms(const struct dmring_member *m)
{
	u32 limit = m->ring->cfg.lag_ms;

	return limit && READ_ONCE(m->slot.user->loss) == DMRING_LOSS_DEFAULT ? limit : 0;
}

/* Has @m exceeded that limit, and not kept up since? */
static inline bool dmring_lag_is_demoted(const struct dmring_member *m)
{
	return m->reader.lagged_at && dmring_lag_limit_ms(m);
}

static inline bool dmring_lag_is_lossy(const struct dmring_member *m)
{
	return READ_ONCE(m->slot.user->loss) == DMRING_LOSS_ALWAYS || dmring_lag_is_demoted(m);
}

void __dmring_lag_tick(struct dmring_ring *ring);

/* Call this before delivering records. */
static inline void dmring_lag_tick(struct dmring_ring *ring)
{
	if (unlikely(!time_before64(get_jiffies_64(), ring->ages.until)))
		__dmring_lag_tick(ring);
}

/* The lag of @m, which is not send-only, without its backlog */
u32 dmring_lag_in_log_ms(struct dmring_member *m);
/* The whole lag of any member. If it has kept up for long enough, it becomes lossless again. */
u32 dmring_lag_review(struct dmring_member *m, u64 now);

/* Make @m lossy, if it is a reader and a limit on lag applies to it. */
void dmring_lag_demote(struct dmring_member *m);

/*
 * The thread's look at all readers, which have held senders back for @held_ns. Call
 * dmring_wake_alerted() after the unlock.
 */
void dmring_lag_look(struct dmring_ring *ring, u64 now, u64 held_ns);

#endif /* _DMRING_MSG_LAG_H */
