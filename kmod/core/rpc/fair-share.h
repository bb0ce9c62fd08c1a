/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The rule that keeps one user, or one service, from using up a table that all of them share.
 */
#ifndef DMRING_CORE_RPC_FAIR_SHARE_H
#define DMRING_CORE_RPC_FAIR_SHARE_H

#include "../types.h"

/*
 * Returns true if a user who holds @held entries may take one of the @free ones. A user may hold
 * less than three times as many as would then remain free. That is three quarters of the entries
 * that the other users do not hold. Only a user who holds nothing may take the last entry.
 */
static inline bool dmring_share_allows(u32 held, u32 free)
{
	return free && (!held || held < 3 * (free - 1));
}

/* Returns how many more of the @free entries dmring_share_allows() would let the user take. */
static inline u32 dmring_share_left(u32 held, u32 free)
{
	if (!dmring_share_allows(held, free))
		return 0;
	return max((3 * free - held) / 4, 1U);
}

/**
 * struct dmring_caller - the call entries of one user, including those of departed members
 * @calls: entries in the call table, without @jobs
 * @jobs: entries of jobs
 * @sent: calls in flight to each host, indexed like dmring_exchange.use
 */
struct dmring_caller {
	u32 calls;
	u32 jobs;
	u16 sent[DMRING_HOSTS_MAX];
};

#endif /* DMRING_CORE_RPC_FAIR_SHARE_H */
