/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * burst: ordinary messages of one sender that lie one behind the other, in an input space or in
 * what a link has read. They are checked, copied and counted together. In the log and on the wire
 * each is a record like any other, so nothing else knows of bursts.
 *
 * A burst never refuses anything: it ends before the first record that is not plainly in order,
 * and that one takes the way of single records, which knows why.
 */
#ifndef _DMRING_CORE_BURST_H
#define _DMRING_CORE_BURST_H

#include "window.h"

#define DMRING_BURST_MAX	64U

/**
 * struct dmring_burst - its limits, and what it holds
 * @flags: DMRING_REC_IDENT or 0
 * @max_count: at most DMRING_BURST_MAX
 * @max_len: of one payload (bytes)
 * @max_cost: of all
 * @count: messages
 * @cost: of all
 * @bytes: of all payloads
 * @msg: where each payload begins in the source, its length (bytes), and the cost
 */
struct dmring_burst {
	u16 flags;
	u32 max_count;
	u32 max_len;
	u32 max_cost;
	u32 count;
	u32 cost;
	u32 bytes;
	struct {
		u32 at;
		u32 len;
		u32 cost;
	} msg[DMRING_BURST_MAX];
};

static inline void dmring_burst_init(struct dmring_burst *b, u32 max_count, u32 max_cost)
{
	b->max_count = min(max_count, DMRING_BURST_MAX);
	b->max_cost = max_cost;
	b->count = 0;
	b->cost = 0;
	b->bytes = 0;
}

/* False if it would exceed a limit. @len may be anything. */
static inline bool dmring_burst_add(struct dmring_burst *b, u32 at, u32 len)
{
	u32 cost = dmring_cost(len, b->flags), sum = b->cost + cost, i = b->count;

	if (len > b->max_len || sum > b->max_cost || i == b->max_count)
		return false;
	b->msg[i].at = at;
	b->msg[i].len = len;
	b->msg[i].cost = cost;
	b->count = i + 1;
	b->cost = sum;
	b->bytes += len;
	return true;
}

#endif /* _DMRING_CORE_BURST_H */
