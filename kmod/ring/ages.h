/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The ages of delivered records. A time in each record would cost every message a clock read. So
 * the ring stamps its two indexes with the time, once for each interval in which it delivers. Older
 * stamps are thinned out. An age is never too high, and too low by at most an interval and 1/8.
 *
 * Times are in jiffies. ring->lock protects all state.
 */
#ifndef _DMRING_RING_AGES_H
#define _DMRING_RING_AGES_H

#include <linux/jiffies.h>
#include <linux/types.h>

#define DMRING_AGES_INTERVAL_MS	20
#define DMRING_AGES_STAMPS	192U	/* enough for half an hour */

enum dmring_index_kind { DMRING_INDEX_GROUP, DMRING_INDEX_TOPICS, DMRING_INDEX_KINDS };

/* All positions below @end were delivered by the time @at. */
struct dmring_stamp {
	u64 at;
	u64 end[DMRING_INDEX_KINDS];
};

struct dmring_ages {
	u64 until;	/* end of the current interval */
	u32 count;
	struct dmring_stamp stamp[DMRING_AGES_STAMPS];	/* oldest first */
};

/* Begin the next interval. The arguments are the ends of the two indexes. */
void dmring_ages_stamp(struct dmring_ages *a, u64 group_end, u64 topic_end);

/* The age (ms) of the delivered position @pos */
u32 dmring_ages_ms(const struct dmring_ages *a, enum dmring_index_kind kind, u64 pos);

#endif /* _DMRING_RING_AGES_H */
