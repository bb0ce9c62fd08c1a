/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A ring's state for requests, services and statuses. It is allocated when the first member
 * attaches with DMRING_ATTACH_CALLS or sets a status, or when the first unicast arrives. It lives
 * as long as the ring.
 *
 * ring/member.h describes the wait lists.
 */
#ifndef _DMRING_RPC_H
#define _DMRING_RPC_H

#include <linux/ktime.h>
#include <linux/rbtree.h>
#include <linux/siphash.h>

#include "ring/member.h"
#include "stats.h"

#define DMRING_STATUS_MAX	4096	/* remote statuses; divided among the hosts */
#define DMRING_SERVICE_BUCKETS	512U
#define DMRING_LANE_BUCKETS	64U

/* What the job of a queue group has beyond its message (bytes) */
#define DMRING_GROUP_HEADER_MAX	ALIGN(DMRING_TOPIC_LINE_MAX, DMRING_ALIGN)

#define DMRING_LOAD_INTERVAL_NS	(250 * NSEC_PER_MSEC)	/* between checks of busy servers */

/* A service that local members offer. Protected by ring->lock. */
struct dmring_service {
	struct list_head node;		/* rpc->services */
	struct hlist_node hash_node;	/* rpc->by_name */
	struct list_head dirty_node;	/* in rpc->dirty_services */
	struct list_head offers;	/* its servers, in round-robin order */
	char name[DMRING_NAME_SIZE];
	u64 serial;			/* rises along rpc->services */
	struct dmring_call_stats *stats;	/* of that name once it was_served, or NULL */
	u32 members;
	u32 leaving;			/* departed servers that are not drained yet */
	u32 busy_announced;		/* requests being served, as last announced */
	u32 capacity_announced;		/* the sum of the call limits, likewise */
	u8 flags_announced;		/* DMRING_SERVERS_*, likewise */
	bool listed;			/* a reservation names it, not just a prefix */
	kuid_t last_user;		/* the user of the server that was removed last */
};

/* One member's offer of one service. Protected by ring->lock. */
struct dmring_offer {
	struct list_head node;		/* service->offers */
	struct list_head member_node;	/* member->rpc.offers */
	struct dmring_service *service;
	struct dmring_member *member;
	u64 serial;			/* rises along member->rpc.offers */
	u32 handle;
	u32 flags;			/* DMRING_OFFER_* */
	bool takes_headers;		/* a copy, which the member cannot change */
	bool is_full;			/* from offer_limits, at the member's last turn */
	u16 call_limit;			/* the same, for all its requests; 0 for none */
	u16 job_limit;			/* the same, for its jobs */
	u64 claim;			/* the last pass in which an ordered job waited for it */
	struct dmring_call_load load;	/* the calls that it holds for this service */
};

/* The status of a local or remote member. Protected by ring->lock. */
struct dmring_status {
	struct rb_node node;		/* rpc->statuses */
	struct list_head dirty_node;	/* rpc->dirty: not announced yet */
	u32 host;
	u32 member;
	u32 state;
	u32 progress;
	char text[DMRING_STATUS_SIZE];
	bool announced;			/* it is local, and is announced to other hosts */
};

/*
 * A unicast to be sent: a request, a reply or an announcement to other hosts. Only the member that
 * belongs to its kind is valid among the last four.
 */
struct dmring_outgoing {
	struct dmring_unicast p;
	struct dmring_source body;
	u32 len;			/* of the body */
	u32 headers;			/* of a reply: its last bytes that are headers */
	bool spares_local;		/* a local server could take this request too */
	bool is_partial;		/* the input record needs further steps after this one */
	u32 mode;			/* of a request: DMRING_REQUEST_RETURN and _QUEUE */
	struct dmring_big *big;		/* of a request: the buffer of @body, or NULL */
	struct dmring_mesh_peer *peer;	/* whose direct link it takes, or NULL for the ring */
	struct dmring_sender *order;	/* what it must not overtake */
	struct dmring_stored *stored;	/* the request, if this comes from the queue; else NULL */
	struct dmring_in_request req;	/* of a request */
	struct dmring_call *call;	/* of a reply */
	struct dmring_service *service;	/* of an offer */
	struct dmring_status *status;	/* of a status */
};

/* The requests that wait for a server; see queue.h. Protected by ring->lock. */
struct dmring_call_queue {
	bool is_due;			/* something has changed since the last pass began */
	bool has_work;			/* a pass is due or in progress */
	bool needs_log;			/* a request found no log space */
	bool awaits_message;		/* a job waits for the delivery of its message */
	u32 users;			/* lanes and transfers */
	u64 ring_bytes;			/* the cost of the requests that the ring pays for */
	u64 job_bytes;			/* that of the jobs without an owner */
	u64 orphan_bytes;		/* that of the other requests whose owner has left */
	u64 groups_slow_until;		/* ns: see dmring_groups_are_slow(); or 0 */
	struct dmring_sender groups_order;	/* what the next job of a group must not overtake */
	u64 serial;			/* of the newest stored request */
	u64 pass;			/* number of the last pass that has begun */
	u64 done;			/* number of the last pass that has ended */
	u64 check_at;			/* ns: next dmring_dispatch_check(); U64_MAX if unused */
	struct list_head ready;		/* lanes that this pass will try, oldest request first */
	struct list_head blocked;	/* the other lanes, in the same order */
	struct list_head sending;	/* transfers that this pass will try */
	struct list_head stalled;	/* the other transfers */
	struct hlist_head by_name[DMRING_LANE_BUCKETS];	/* the lanes */
	struct hlist_head backlogs[DMRING_LANE_BUCKETS];	/* see jobs.h */
	char topic_header[DMRING_GROUP_HEADER_MAX];	/* a buffer of groups.c */
};

/* The new services that other hosts may not know yet; see announce.c. Protected by ring->lock. */
struct dmring_announcing {
	bool is_pending;		/* there are some */
	bool is_repeat;			/* the round is in its second half */
	u64 made;			/* counts the new services */
	u64 covered;			/* @made when the round began */
	u64 no;				/* the round waits for the record before this one, or 0 */
};

/* The state of dmring_call_random() */
struct dmring_call_numbers {
	siphash_key_t key;		/* is replaced whenever @count is 0 */
	u32 count;
	u64 bits;
};

/* Protected by ring->lock */
struct dmring_rpc {
	struct dmring_outgoing out;	/* the unicast being taken from an input space */
	struct list_head services;	/* oldest first */
	u64 serial;			/* of the newest service or offer */
	u32 names;			/* the length of @services */
	struct list_head dirty_services;	/* changed since their last announcement */
	struct dmring_announcing announcing;
	struct list_head waiting;	/* members whose request waits for something else */
	struct list_head table_waiters;	/* members that wait for a call entry or a quota */
	struct list_head timed;		/* members that wait for log space, or for the queue */
	struct list_head replying;	/* members whose next reply is blocked */
	u32 waiters;			/* members in these four lists */
	u64 waiting_until;		/* ns: no waiter is due before this */
	u64 buffered_until;		/* ns: no buffered reply expires before this */
	u64 check_at;			/* ns: the thread's next deadline check */
	u64 busy_at;			/* ns: next check of server load; U64_MAX if idle */
	u64 starved_until;		/* ns: delivery waits for memory; U64_MAX if not */
	struct mem_cgroup *payer;	/* of the member whose request is being taken, or NULL */
	size_t charged;			/* bytes of @exchange in the ring's account */
	u64 trim_at;			/* ns: the call table shrinks next; U64_MAX if small */
	struct list_head dirty;		/* local statuses whose change is not announced yet */
	DECLARE_BITMAP(gone, DMRING_SLOTS_MAX);	/* removed statuses that are not announced yet */
	u32 gone_count;
	u32 status_count;		/* of other hosts */
	u32 announced_count;		/* local statuses that other hosts learn of */
	struct rb_root statuses;	/* by host and member */
	struct hlist_head by_name[DMRING_SERVICE_BUCKETS];	/* the services */
	struct dmring_drops drops;
	struct dmring_drops deaths;	/* the same for those whose outcome is unknown */
	u64 jobs_recent_until;		/* ns: see dmring_jobs_are_recent() */
	struct dmring_call_numbers numbers;
	struct dmring_stats_table stats;
	struct dmring_call_queue queue;
	struct dmring_exchange exchange;
};

/*
 * Allocate ring->rpc if needed. It may sleep, and returns 0 or -ENOMEM. A member calls
 * dmring_unicasts_enable() instead.
 */
int dmring_rpc_prepare(struct dmring_ring *ring, const struct dmring_exchange_ops *ops);
/* The same for express copies. It leaves ring->uses_rpc clear, which saves the pump some work. */
int dmring_rpc_prepare_state(struct dmring_ring *ring, const struct dmring_exchange_ops *ops);
void dmring_rpc_free(struct dmring_ring *ring);
/* Initialize m->rpc, which is zeroed. Any context. */
void dmring_rpc_init_member(struct dmring_member *m);
/* Current memory use (bytes) */
size_t dmring_rpc_bytes(const struct dmring_ring *ring);

/* Allocate memory for the call and offer tables without sleeping. Any context. */
void *dmring_rpc_alloc(struct dmring_ring *ring, size_t size);
/* Give back unused memory, if that is due. Returns the next time for this function (ns). */
u64 dmring_rpc_check_memory(struct dmring_ring *ring, u64 now);
/*
 * An allocation has failed. Make the ring's thread try again in a few milliseconds: it then runs
 * the pump and reads the direct links.
 */
void dmring_rpc_out_of_memory(struct dmring_ring *ring);

/*
 * Reserve the memory for one dmring_unicasts_arrived(), which must follow before ring->lock is
 * released. Returns false if there is none. The unicast must then wait, and the ring's thread tries
 * again in a few milliseconds.
 */
static inline bool dmring_rpc_can_receive(struct dmring_ring *ring)
{
	if (likely(dmring_exchange_reserve(&ring->rpc->exchange)))
		return true;
	dmring_rpc_out_of_memory(ring);
	return false;
}

/* The time for the statistics (ns). The calls of one batch of the pump share a reading. */
static inline u64 dmring_rpc_batch_time(struct dmring_ring *ring)
{
	if (!ring->pump.is_running || ring->rpc->stats.taking_at == DMRING_STATS_NO_TIME)
		ring->rpc->stats.taking_at = ktime_get_ns();
	return ring->rpc->stats.taking_at;
}

/* Number of requests that the local servers are serving */
u32 dmring_rpc_busy(const struct dmring_service *service);

/* Schedule a check of the servers' load: one has got a request, or has changed its limits. */
void dmring_rpc_busy_changed(struct dmring_ring *ring);
void dmring_rpc_limit_changed(struct dmring_ring *ring);

/* Make the thread check deadlines no later than @when (ns). */
void dmring_rpc_schedule(struct dmring_ring *ring, u64 when);

/*
 * Block the next request of @m in rpc->table_waiters, until time @until (ns) at the latest. A
 * change wakes only the first few members of that list, and each one that proceeds wakes the next.
 * This avoids a thundering herd for the one entry that a finished request frees. Waiters may need
 * different things, so each also retries about seven times a second.
 */
void dmring_rpc_wait(struct dmring_member *m, u64 until);
/* Block the next request until anything changes, at most @until. */
void dmring_rpc_wait_any(struct dmring_member *m, u64 until);
/* Block the next request until the log has space or dmring_rpc_wake() is called, at most @until. */
void dmring_rpc_wait_until(struct dmring_member *m, u64 until);
void dmring_rpc_wake(struct dmring_member *m);
void dmring_rpc_unblock(struct dmring_member *m);
/* Block the next reply until anything changes, at most @until (ns). */
void dmring_rpc_reply_waits(struct dmring_member *m, u64 until);
void dmring_rpc_unblock_reply(struct dmring_member *m);
/* Remove the member from all wait lists. */
void dmring_rpc_forget(struct dmring_member *m);
/* Something has changed: retry the waiters and the queue. */
void dmring_rpc_retry(struct dmring_ring *ring);
/* Make the pump begin another pass over the queue. */
void dmring_rpc_retry_queue(struct dmring_ring *ring);
/* The pump has finished with @m, which rpc->table_waiters had woken. Pass the turn on. */
void dmring_rpc_end_turn(struct dmring_member *m);
/* Retry the waiters that are due. */
void dmring_rpc_retry_late(struct dmring_ring *ring, u64 now);

/*
 * May the next request or reply of @m be delivered? It must not overtake the member's earlier
 * broadcasts, so those must have been delivered.
 */
static inline bool dmring_rpc_is_its_turn(const struct dmring_member *m)
{
	return !m->send.last_no || dmring_core_delivered(&m->ring->core, m->send.last_no - 1);
}

/* Resume the departed members whose earlier messages have now been delivered. */
void dmring_rpc_resume_departed(struct dmring_ring *ring);

#endif /* _DMRING_RPC_H */
