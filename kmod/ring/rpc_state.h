/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A member's state for requests and replies, which the code in rpc/ maintains. It is defined here
 * because members embed it.
 */
#ifndef _DMRING_RING_RPC_STATE_H
#define _DMRING_RING_RPC_STATE_H

#include <linux/types.h>

#include "core/direct-links/mesh.h"

/* m->rpc. Protected by ring->lock, unless noted. Times are in ns. */
struct dmring_member_rpc {
	struct dmring_party party;	/* its calls, as client and as server */
	struct dmring_sender order;	/* the earlier records that its next one must follow */
	struct dmring_status *status;	/* the status that it has published, or NULL */

	/* its services */
	struct list_head offers;
	u32 next_offer;			/* handle of the next service that it offers */
	bool has_offered;		/* since its last unicast; set without the lock */

	/* as a server */
	u32 call_limit;			/* from the user page, at its last turn or refusal */
	bool is_full;			/* a request has found that flag in the user page */
	u32 is_paused;			/* from the user page, at its last turn */
	u32 offer_limits_serial;	/* the same */
	u64 call_claim;			/* the last pass in which a request waited for its limit */
	u64 space_claim;		/* the last pass in which one waited for its space */
	struct dmring_stored *incoming;	/* the request that it is getting in fragments, or NULL */
	u32 reply_done;			/* bytes of its next reply that were sent as fragments */
	bool has_unseen_jobs;		/* one of its calls may have ends_when_seen */

	/* the stored requests that it pays for, oldest first; see rpc/fifo.c */
	struct list_head unsent;	/* ordered ones that wait on this host */
	struct list_head unpushed;	/* ordered ones that may wait on another host */
	struct list_head stored;	/* the others */
	u64 stored_bytes;		/* the cost of all of them */
	bool has_ordered;		/* an ordered request may be waiting on any host */
	bool has_unpushed_call;		/* one that wants a reply may wait on another host */
	bool head_is_stored;		/* the next input record is the last one of @unsent */

	/* its next request or reply is blocked; member.h lists the wait lists */
	bool waits_turn;		/* until its earlier broadcasts are delivered */
	struct list_head wait_node;	/* in the wait list of the blocked request */
	bool waits_for_table;		/* that list is ring->rpc->table_waiters */
	bool woken_for_table;		/* that list has just woken the member */
	u64 wait_until;			/* when to retry the request at the latest */
	struct list_head reply_node;	/* in ring->rpc->replying */
	u64 reply_until;		/* when to retry the reply at the latest */
	u64 reply_since;		/* since when the reply is blocked, or 0 */

	/* it is a congested client: replies do not fit in its output space */
	u64 congested_at;		/* since when, or 0 if it is not congested */
	u64 congested_to;		/* the congestion ends when out_head gets here */
	u32 congested_need;		/* bytes that the last reply needed */
	u64 idle_since;			/* since when it has neither read nor sent */
	u64 idle_at;			/* sum of its out_head and in_tail at that time */
	u64 kept_until;			/* the latest deadline of its buffered replies, or 0 */
};

#endif /* _DMRING_RING_RPC_STATE_H */
