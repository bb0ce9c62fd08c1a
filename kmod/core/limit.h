/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A limit on data in flight that follows a path's bandwidth and delay
 *
 * The sender times one amount of data in each round trip, the probe. The limit becomes the amount
 * that would take a target time, which is somewhat more than the round trip without a queue. It
 * rises only if it has held data back, and falls only after a lasting excess.
 *
 * flight.h applies this to the ring's messages, and direct-links/mesh-window.c to calls. Amounts
 * are in bytes, and times in ns. The ring lock protects all state.
 */
#ifndef _DMRING_CORE_LIMIT_H
#define _DMRING_CORE_LIMIT_H

#include "types.h"

/**
 * struct dmring_probe - the data that is being timed
 * @end: its position in the sender's stream, or 0 if there is no probe
 * @sent_at: when the timing began
 * @load: what was in flight up to @end
 * @was_limited: the limit has held data back since
 */
struct dmring_probe {
	u64 end;
	u64 sent_at;
	u32 load;
	bool was_limited;
};

/**
 * struct dmring_limit_excess - consecutive probes that have missed the target
 * @count: their number
 * @since: when the first one returned
 * @best: the highest limit that any of them has suggested
 */
struct dmring_limit_excess {
	u32 count;
	u64 since;
	u32 best;
};

/**
 * struct dmring_limit - the limit of one sender
 * @bytes: its value, from @least to @most
 * @least: (invariant)
 * @most: (invariant)
 * @probe: the caller starts and ends it
 * @excess: the last probes, if they took too long
 */
struct dmring_limit {
	u32 bytes;
	u32 least;
	u32 most;
	struct dmring_probe probe;
	struct dmring_limit_excess excess;
};

static inline void dmring_limit_init(struct dmring_limit *l, u32 least, u32 most)
{
	*l = (struct dmring_limit){ .bytes = least, .least = least, .most = most };
}

/* The time from the start of the probe until @now, from 1 ns to a minute */
u64 dmring_limit_elapsed(const struct dmring_limit *l, u64 now);

/* The probe has returned at @now, after the time @took. Steer that time towards @target. */
void dmring_limit_steer(struct dmring_limit *l, u64 target, u64 took, u64 now);

#endif /* _DMRING_CORE_LIMIT_H */
