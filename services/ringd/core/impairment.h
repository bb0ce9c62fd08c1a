/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ways in which a running host can be far slower than the other hosts */
#ifndef RINGD_CORE_IMPAIRMENT_H
#define RINGD_CORE_IMPAIRMENT_H

#include "types.h"

/* The values are sent in messages. A later kind can cause the earlier ones. */
enum impairment_kind {
	IMPAIRMENT_NONE,
	IMPAIRMENT_DELAY,	/* the shortest round trip (us) */
	IMPAIRMENT_STALLS,	/* the longest stall (us) */
	IMPAIRMENT_LOSS,	/* lost round trips, per thousand */
	IMPAIRMENT_HEAVY_LOSS,	/* the same, where TCP cannot keep a link up */
	IMPAIRMENT_RATE,	/* the capacity (kbit/s) */
	IMPAIRMENT_KINDS
};

/**
 * struct impairment - what is wrong with one host
 * @node: its node ID
 * @kind: enum impairment_kind, which gives the unit of the figures
 * @figure: of the path to that host
 * @usual: the same figure of the paths to other hosts
 */
struct impairment {
	u32 node;
	u8 kind;
	u32 figure;
	u32 usual;
};

static inline bool impairment_is_loss(const struct impairment *i)
{
	return i->kind == IMPAIRMENT_LOSS || i->kind == IMPAIRMENT_HEAVY_LOSS;
}

#endif /* RINGD_CORE_IMPAIRMENT_H */
