/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The ring's queue: requests that wait for a server.
 *
 *	input space --+-- a server is free ---------+--> output space of a local server
 *	              |                             |
 *	other host ---+--> lane --> dispatch.c -----+--> other host
 *	                    ^                                 |
 *	                    '---- returned, or never seen ----'
 *
 * A waiting request is "stored" in kernel memory, and has a call entry. Requests that can use the
 * same servers form a "lane", so only the first of each lane needs to be tried. After any change,
 * the pump makes a "pass" over the lanes, oldest request first. A request that still has to wait
 * "claims" its servers until the next pass ends, so that no later request takes what it waits for.
 *
 * A request of more than DMRING_DIRECT_MAX bytes is "large". It is always stored, and moves in
 * fragments. While those go to another host, it is a "transfer".
 *
 * Locking: ring->lock.
 */
#ifndef _DMRING_RPC_QUEUE_H
#define _DMRING_RPC_QUEUE_H

#include "requests.h"

/* What the requests of one lane have in common */
struct dmring_lane_key {
	char name[DMRING_NAME_SIZE];
	u32 sender;			/* tag of the only sender, or 0 if the lane is shared */
	bool one_way;
	bool is_large;
	bool stays;			/* they cannot go to another host */
	bool is_each;			/* they are for each server */
	bool is_copy;			/* as in struct dmring_stored */
	bool is_unlimited;		/* likewise */
	bool is_held;			/* they wait until the sender has read its replies */
};

/* It exists while it has requests. */
struct dmring_lane {
	struct list_head node;		/* queue->ready or ->blocked */
	struct hlist_node hash_node;	/* queue->by_name */
	struct list_head requests;	/* oldest first */
	struct dmring_lane_key key;
	u32 count;			/* of @requests */
	u64 bytes;			/* their cost */
	bool is_limited;		/* they have waited for a server's limit */
	bool is_unserved;		/* their service has no server; none of them is ordered */
	u64 served_at;			/* ns: when a local server last got one, or 0 */
};

/* A copy of a request. At most one of @lane, @server and @is_transfer is set. */
struct dmring_stored {
	struct list_head node;		/* lane->requests, or queue->sending or ->stalled */
	struct list_head owner_node;	/* one of the lists in owner->rpc */
	struct list_head backlog_node;	/* backlog->jobs */
	struct dmring_member *owner;	/* its sender, or NULL */
	u64 *sum;			/* includes its cost: the owner's, or one of the queue's */
	struct dmring_backlog *backlog;	/* of an unfinished job of this host; else NULL */
	struct dmring_account *account;	/* pays for it */
	struct dmring_call *call;	/* NULL once that has ended */
	struct dmring_lane *lane;	/* where it waits */
	struct dmring_member *server;	/* who is getting its fragments */
	struct dmring_big *big;		/* the buffer of the payload, if that is not in @data */
	u64 serial;			/* its place in the queue */
	u64 deadline;			/* ns, by the host's clock; 0 for none */
	u64 follows;			/* a group's job: its message's number, plus 1; else 0 */
	union {
		u64 since;		/* with @lane: when it entered that (ns) */
		u64 no;			/* with @server or @is_transfer: the call's number */
	};
	struct dmring_ident ident;	/* the sender */
	char name[DMRING_NAME_SIZE];
	u32 flags;			/* those of its delivery, with _RETURN and _QUEUE */
	u32 len;			/* of the payload, with the headers */
	u32 end;			/* of what its server or host gets, perhaps no headers */
	u32 done;			/* bytes that were received, sent or delivered */
	u32 handle;			/* with @server: of its offer */
	bool is_transfer;
	bool is_ordered;		/* it is in owner->rpc.unsent or ->unpushed */
	bool is_cancelled;
	bool is_counted;		/* in its owner's one_way_queued */
	bool is_unlimited;		/* one-way: its sender's next record waits for it */
	bool is_copy;			/* of a request to each server, for the host @each.node */
	bool has_missed;		/* for each server: one of them cannot take it */
	struct {
		u32 node;		/* the last host that has got a copy */
		u64 visited;		/* serial number of the last offer that has got it */
		u64 last;		/* that of the last offer that will; 0 until the first */
	} each;				/* see each.c */
	u8 *data[];			/* a short payload, or the pieces of a longer one */
};

static inline bool dmring_is_large(u32 len)
{
	return len > DMRING_DIRECT_MAX;
}

/*
 * stored.c: the memory of stored requests
 */

/*
 * Copy the request @d at the cost of @owner, or of the ring if that is NULL. If the payload is in
 * @big, that buffer is used instead. Returns NULL beyond a limit, or without memory.
 */
struct dmring_stored *dmring_stored_new(struct dmring_ring *ring, struct dmring_member *owner,
					const struct dmring_delivery *d, struct dmring_big *big);
/* Allocate a request of @len bytes. The caller then appends the payload, and sets the header. */
struct dmring_stored *dmring_stored_alloc(struct dmring_ring *ring, struct dmring_member *owner,
					  u32 len);
/* Returns false if the payload becomes too long, or if there is no memory. */
bool dmring_stored_append(struct dmring_ring *ring, struct dmring_stored *s,
			  const struct dmring_payload *more);
void dmring_stored_set_header(struct dmring_ring *ring, struct dmring_stored *s,
			      const struct dmring_delivery *d);
/* The opposite of dmring_stored_new(). @d is valid as long as @s. */
void dmring_stored_describe(struct dmring_ring *ring, const struct dmring_stored *s,
			    struct dmring_delivery *d);
/* Free @s, which neither waits nor is being sent or delivered. Its call goes on. */
void dmring_stored_free(struct dmring_ring *ring, struct dmring_stored *s);
/* What a request of @len bytes counts against the limits (bytes) */
u32 dmring_stored_cost(u32 len);
/* Are @m and its user so far below their limits that a few more requests can be stored? */
bool dmring_stored_has_room(const struct dmring_member *m);
/* The most that the ring pays for stored requests (bytes) */
u64 dmring_stored_ring_limit(const struct dmring_ring *ring);
/* Separate @s from its owner, whose user goes on paying for it. */
void dmring_stored_disown(struct dmring_ring *ring, struct dmring_stored *s);
/* The same for all requests of the departed member @m */
void dmring_stored_disown_all(struct dmring_member *m);
/* The owner has just sent the request @s; see fifo.c. */
void dmring_stored_order(struct dmring_stored *s);
/* All of @s has left for another host. */
void dmring_stored_sent(struct dmring_stored *s);
/* Count @s in the one_way_queued of its owner, if it has one, or stop that. */
void dmring_stored_count(struct dmring_stored *s, bool is_queued);
/* The owner's later records no longer depend on @s. */
void dmring_stored_unorder(struct dmring_stored *s);

static inline void dmring_stored_attach(struct dmring_stored *s, struct dmring_call *c)
{
	s->call = c;
	c->stored = s;
}

/*
 * queue.c: lanes
 */

/* The lane in which @d would wait, if it exists. @stays: the request is from another host. */
struct dmring_lane *dmring_queue_lane(struct dmring_ring *ring, const struct dmring_delivery *d,
				      bool stays);
/* Let @s, which has a call, wait in its lane. Returns false if there is no memory. */
bool dmring_queue_add(struct dmring_ring *ring, struct dmring_stored *s);
/* The same for a request that has left its lane before. If it cannot wait, its call ends. */
void dmring_queue_again(struct dmring_ring *ring, struct dmring_stored *s);
/* The same, but @s keeps its order among the records of its sender. */
void dmring_queue_move(struct dmring_ring *ring, struct dmring_stored *s);
/* Take @s out of its lane, or end its transfer. */
void dmring_queue_remove(struct dmring_ring *ring, struct dmring_stored *s);
/* Move @lane to its place in @list, which is queue->ready or ->blocked. */
void dmring_queue_sort_in(struct dmring_lane *lane, struct list_head *list);
/* The call of @s no longer needs it. */
void dmring_queue_release(struct dmring_ring *ring, struct dmring_stored *s);
/* May a request with these @flags stay stored although its sender has left? */
bool dmring_queue_takes_orphan(const struct dmring_ring *ring, u32 flags);
/* The input of the departed member @m is consumed: end or disown its stored requests. */
void dmring_queue_drained(struct dmring_ring *ring, struct dmring_member *m);
/* Free all lanes and requests, after the ring's last reference is gone. Needs no lock. */
void dmring_queue_destroy(struct dmring_ring *ring);

static inline struct hlist_head *dmring_queue_bucket(struct dmring_ring *ring, const char *name)
{
	return &ring->rpc->queue.by_name[dmring_name_hash(name) % DMRING_LANE_BUCKETS];
}

/* How many requests wait for the service @name? */
static inline u32 dmring_queue_count(struct dmring_ring *ring, const char *name)
{
	const struct dmring_lane *lane;
	u32 count = 0;

	lockdep_assert_held(&ring->lock);
	hlist_for_each_entry(lane, dmring_queue_bucket(ring, name), hash_node)
		if (!memcmp(lane->key.name, name, DMRING_NAME_SIZE))
			count += lane->count;
	return count;
}

static inline struct dmring_stored *dmring_lane_first(const struct dmring_lane *lane)
{
	return list_first_entry(&lane->requests, struct dmring_stored, node);
}

/* Must @s wait until its sender has read more replies? */
static inline bool dmring_stored_is_held(const struct dmring_stored *s)
{
	return s->owner && s->flags & DMRING_REQUEST_QUEUE && dmring_replies_backed_up(s->owner);
}

/* A message of a local member was delivered. */
static inline void dmring_queue_message_delivered(struct dmring_ring *ring)
{
	if (unlikely(ring->rpc->queue.awaits_message)) {
		ring->rpc->queue.awaits_message = false;
		dmring_rpc_retry_queue(ring);
	}
}

/* These two also accept a ring without ring->rpc. */
static inline bool dmring_queue_has_work(const struct dmring_ring *ring)
{
	return ring->rpc && unlikely(ring->rpc->queue.has_work);
}

static inline void dmring_queue_begin_batch(struct dmring_ring *ring)
{
	if (!ring->rpc)
		return;

	ring->rpc->stats.taking_at = DMRING_STATS_NO_TIME;
	if (unlikely(ring->rpc->queue.needs_log)) {
		ring->rpc->queue.needs_log = false;
		dmring_rpc_retry_queue(ring);
	}
}

/*
 * dispatch.c: from lanes to servers and hosts
 */

/* Try one lane or transfer. Returns true if the caller must try to send @o. */
bool dmring_dispatch_step(struct dmring_ring *ring, struct dmring_outgoing *o);
/* There is space for that unicast, and it will be sent. */
void dmring_dispatch_sending(struct dmring_ring *ring, struct dmring_outgoing *o);
/* Deliver the waiting request @s now, or reject it. */
void dmring_dispatch_push(struct dmring_ring *ring, struct dmring_stored *s);
/* Do the periodic work, if it is due. Returns the next time for this function (ns). */
u64 dmring_dispatch_check(struct dmring_ring *ring, u64 now);

#define DMRING_QUEUE_CHECK_NS	(100 * NSEC_PER_MSEC)

/*
 * each.c: large requests to each server
 */

/* Can all servers take @d, as far as this host knows? Returns 0, -ESRCH or -EMSGSIZE. */
int dmring_each_check(struct dmring_ring *ring, const struct dmring_service *service,
		      const struct dmring_delivery *d);
/* Pass @s, the first of its lane, to its next host or server. After the last, its call ends. */
void dmring_each_step(struct dmring_ring *ring, struct dmring_stored *s);
/* The host to which the copy @s can be sent now. With 0, it waits or its call has ended. */
u32 dmring_each_destination(struct dmring_ring *ring, struct dmring_stored *s);

/*
 * sent.c: copies of the calls that have gone to other hosts
 */

/* Store @d as the request of @c, as far as the limits allow. @mode: DMRING_REQUEST_QUEUE or 0 */
void dmring_sent_store(struct dmring_ring *ring, struct dmring_member *owner, struct dmring_call *c,
		       struct dmring_delivery *d, u32 mode);
/* Store the request of @c, which has c->in_channel. */
void dmring_sent_save(struct dmring_ring *ring, struct dmring_call *c);
/* The same for all requests before position @end of the queue to @peer */
void dmring_sent_save_before(struct dmring_ring *ring, struct dmring_mesh_peer *peer, u64 end);
/* The same for all ordered requests of @m */
void dmring_sent_save_ordered(struct dmring_member *m);

/*
 * fifo.c: the order of what one member sends
 */

/*
 * May the next record of @m proceed? @d describes it if it is a request, and is NULL for a message.
 * Returns DMRING_TAKEN if so. After DMRING_TAKEN_OUT, the caller sends @o and asks again.
 */
int dmring_fifo_check(struct dmring_ring *ring, struct dmring_member *m,
		      const struct dmring_delivery *d, struct dmring_outgoing *o);

/*
 * unseen.c: the requests that a server has not seen yet
 */

/* The position from which @m has seen nothing; U64_MAX if it does not report that */
static inline u64 dmring_unseen_from(const struct dmring_member *m)
{
	return READ_ONCE(m->slot.user->out_seen) - 1;
}

static inline bool dmring_call_is_unseen(const struct dmring_call *c, u64 from)
{
	return c->out_at >= from && !c->answered && !c->started;
}

/* Make sure that @c has a stored request. Returns false if that is impossible. */
bool dmring_unseen_restore(struct dmring_ring *ring, struct dmring_call *c);
/* @m has got a job with ends_when_seen: ask it to ring when it has seen that. */
void dmring_unseen_watch(struct dmring_member *m);
/* End those of its jobs that @m has seen. */
void dmring_unseen_end_jobs(struct dmring_member *m);
/* The callback dmring_exchange_ops.is_unstarted */
bool dmring_unseen_stays_unstarted(const struct dmring_call *c);
/* @offer is about to be freed, although its member stays. */
void dmring_unseen_withdrawn(struct dmring_ring *ring, struct dmring_offer *offer);

/*
 * reroute.c: the requests of a server that has left
 */

/* @m has just left: queue the requests that it has not seen. */
void dmring_reroute_unseen(struct dmring_ring *ring, struct dmring_member *m);
/* The server of @c has sent DMRING_REPLY_UNSEEN. Returns DMRING_TAKEN or -EINVAL. */
int dmring_reroute_returned(struct dmring_ring *ring, struct dmring_call *c);
/* Queue an idempotent request that its departed server has not read. Returns false on failure. */
bool dmring_reroute_idempotent(struct dmring_ring *ring, struct dmring_call *c);

#endif /* _DMRING_RPC_QUEUE_H */
