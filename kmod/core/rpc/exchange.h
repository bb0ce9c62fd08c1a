/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * RPC state machine, within one host and between hosts: how a call starts, which server receives
 * it, and how it ends exactly once.
 *
 *	client's host			server's host
 *	begin, send	-- REQUEST -->	arrived: serve or reject
 *	arrived		<-- REPLY --	reply_unicast or due, then sent
 *
 * A call ends with its reply, or fails because:
 *  - its server left and no other server took over (EOWNERDEAD),
 *  - its host was lost in a view change (EHOSTDOWN),
 *  - its deadline passed (ETIMEDOUT), or
 *  - no server on the remote host could accept it.
 * A local client gets the result at once, or later if its output space is full. A remote host gets
 * a unicast when the window allows. An ended call is freed. If its server is on another host,
 * however, it is freed only after that host confirms the end. This host thus counts every entry
 * that its calls occupy there, so the other host always has an entry for a call that may be sent.
 * Replies that arrive after the end are counted as stale.
 *
 * A reply may have any number of parts. The client's host must buffer unread parts, so the server's
 * host sends DMRING_EXCHANGE_AHEAD bytes beyond those reported as consumed. On a long link, a
 * reply borrows more. All replies to one host borrow at most DMRING_EXCHANGE_LENT_MAX together.
 *
 * A request that finds no free server waits, on either host. The caller stores it meanwhile. The
 * client's host keeps that copy until the reply begins, and sends the request elsewhere if the
 * server's host returns it.
 *
 * A job is a one-way request to one server. It is a call whose reply has no payload, and it may
 * outlive its client. Its deadline applies only until a server has seen it.
 *
 * The caller manages services, member spaces and sleeping, through the ops. Time (ns) and random
 * numbers are arguments. @load, the payload, is opaque and passed through. The ring lock protects
 * all state.
 */
#ifndef DMRING_CORE_RPC_EXCHANGE_H
#define DMRING_CORE_RPC_EXCHANGE_H

#include "calls.h"
#include "offers.h"
#include "../unicast.h"
#include "../view.h"

/* Calls in flight from local members, to all hosts together */
#define DMRING_EXCHANGE_OWN	262144U
/* Unfinished jobs of local members. They can wait for ever, so they do not count as such calls. */
#define DMRING_EXCHANGE_JOBS	1048576U
/* Calls in flight from one host to another. Every host accepts this many from every other. */
#define DMRING_EXCHANGE_QUOTA	32768U
/* Entries that only report a failure to another host */
#define DMRING_EXCHANGE_EXTRA	1024U

/* Announcements can be out of date. These limits keep a request from moving for ever. */
#define DMRING_MOVES_FOR_IDLE	3
#define DMRING_MOVES_MAX	7
/* A job may crash each server that runs it, so an idempotent one is repeated only so often. */
#define DMRING_JOB_REPEATS	3
/* After a deadline, only the server's host knows whether the call has run. It gets so long. */
#define DMRING_VERDICT_NS	(20 * DMRING_NS_PER_MS)
/* Size of the hash table of waiting requests from other hosts */
#define DMRING_EXCHANGE_BUCKETS	256U

/* Accounted overhead of a reply part: roughly the memory needed to buffer it */
#define DMRING_EXCHANGE_PART	256U
/* Smallest window for the parts of one reply that are in flight or unconsumed (bytes) */
#define DMRING_EXCHANGE_AHEAD	(2 * (DMRING_EXCHANGE_PART + DMRING_DIRECT_MAX))
/* What the replies from one host to another may exceed that by, together (bytes) */
#define DMRING_EXCHANGE_LENT_MAX	(16U << 20)
/* This credit turns off flow control for a reply. It is sent when no client waits for the parts. */
#define DMRING_EXCHANGE_UNPACED	(~0U)

/**
 * struct dmring_host_usage - resources used by one remote host; free if all counters are 0
 * @node: node ID
 * @sent: calls in flight to that host
 * @open: calls from that host
 * @extra: calls from that host that exceed its quota and will be rejected
 * @statuses: status entries of its members; maintained by the caller
 * @lent: bytes by which the replies to that host exceed DMRING_EXCHANGE_AHEAD
 * @in_channel: the calls to that host with that flag, linked through their server side
 */
struct dmring_host_usage {
	u32 node;
	u32 sent;
	u32 open;
	u32 extra;
	u32 statuses;
	u64 lent;
	struct dmring_call_list in_channel;
};

#define DMRING_SERVE_LATER	4096	/* a result of the callback "serve" that is no errno */

/* Callbacks. @ring is the pointer given to dmring_exchange_init(). */
struct dmring_exchange_ops {
	/*
	 * Deliver a remote request to one server, or to each server if requested. If @c is not
	 * NULL, report the chosen server with dmring_exchange_assign(). Returns 0 or a positive
	 * errno, or DMRING_SERVE_LATER if the request is to wait. @store is then called.
	 */
	int (*serve)(void *ring, const struct dmring_unicast *p, u64 deadline, const void *load,
		     struct dmring_call *c);
	/*
	 * Add the payload of @p to c->stored. @p is a control with DMRING_SUB_DATA, or the request,
	 * which then waits for a server. Returns 0 or -errno.
	 */
	int (*store)(void *ring, struct dmring_call *c, const struct dmring_unicast *p,
		     const void *load);
	/* Deliver a waiting request even beyond a server's call limit, or else end it. */
	void (*push)(void *ring, struct dmring_call *c);
	/* Let c->stored wait for a server again: a host has returned it, or it is repeated. */
	void (*requeue)(void *ring, struct dmring_call *c);
	/* The call no longer needs c->stored. Set that to NULL. */
	void (*release)(void *ring, struct dmring_call *c);
	/* Give a request that its departed server had not read to another one; false on failure. */
	bool (*reassign)(void *ring, struct dmring_call *c);
	/* The deadline of @c has passed. Is it certain that its server will never start it? */
	bool (*is_unstarted)(void *ring, const struct dmring_call *c);
	/*
	 * Deliver a reply to a local client. Returns the @err for dmring_exchange_replied(), or 1
	 * if the reply is buffered; dmring_exchange_consumed() is then called once it is delivered.
	 */
	int (*reply)(void *ring, struct dmring_call *c, u32 error, u32 flags,
		     const void *load);
	/* Report the result to a local client. Returns false if the client has no space. */
	bool (*notify)(void *ring, struct dmring_call *c, u32 error, u32 flags);
	/* The client had no space for a result. Call dmring_exchange_flush() after it has read. */
	void (*wait_for_space)(void *ring, struct dmring_party *client);
	/*
	 * Report that a remote host could not deliver a request that was for each server. Such a
	 * request has no entry in the call table.
	 */
	void (*missed)(void *ring, const struct dmring_unicast *p);
	/*
	 * The one-way request @c of this host has ended, whether or not it has a client. Without
	 * DMRING_REPLY_RING in @flags, @error is that of its server.
	 */
	void (*one_way_ended)(void *ring, struct dmring_call *c, u32 error, u32 flags);
	/* Retry waiting requests: a server, a table entry or remote quota may be available. */
	void (*retry)(void *ring);
	/* Arm a timer that calls dmring_exchange_expire() at @when. */
	void (*arm_timer)(void *ring, u64 when);
	/* A unicast for another host is pending; see dmring_exchange_due(). */
	void (*due)(void *ring);
	/* See struct dmring_memory. */
	void *(*alloc)(void *ring, size_t size);
	void (*free)(void *p);
};

/**
 * struct dmring_exchange - the calls of one host
 * @mem: the allocator of @calls and @offers
 * @ops: (invariant)
 * @ring: argument for the ops (invariant)
 * @node: this host's node ID (invariant)
 * @view: the current view, owned by the caller (the pointer is invariant)
 * @own: calls in flight from local members, without @jobs
 * @jobs: their unfinished jobs
 * @own_waiting: how many of both wait on this host
 * @extra: remote calls beyond their hosts' quotas
 * @use: usage per remote host
 * @view_due: a view is installed, but its record is not yet delivered
 * @kept_count: number of entries in @kept
 * @kept: the hosts that stayed, without losing messages, through all views that are not yet
 *        delivered. Only their calls survive.
 * @begun: total calls started by local members
 * @replied: how many of those ended with a reply
 * @failed: how many of those ended without a reply
 * @served: total requests delivered to local members
 * @stale: replies that no client waited for, or from a member that did not hold the request
 * @dropped: remote requests dropped for lack of an entry
 * @waiting: the remote calls that wait, hashed by their number on the client's host
 * @calls: the call table
 * @offers: services of other hosts
 */
struct dmring_exchange {
	struct dmring_memory mem;
	const struct dmring_exchange_ops *ops;
	void *ring;
	u32 node;
	const struct dmring_view *view;
	u32 own;
	u32 jobs;
	u32 own_waiting;
	u32 extra;
	struct dmring_host_usage use[DMRING_HOSTS_MAX];
	bool view_due;
	u16 kept_count;
	u32 kept[DMRING_HOSTS_MAX];
	u64 begun;
	u64 replied;
	u64 failed;
	u64 served;
	u64 stale;
	u64 dropped;
	struct dmring_call_list waiting[DMRING_EXCHANGE_BUCKETS];
	struct dmring_calls calls;
	struct dmring_offers offers;
};

void dmring_exchange_init(struct dmring_exchange *x, const struct dmring_exchange_ops *ops,
			  void *ring, u32 node, const struct dmring_view *view);
/* Free the tables. No member may refer to a call any more. */
void dmring_exchange_destroy(struct dmring_exchange *x);

/*
 * Allocate what the next dmring_exchange_arrived() may need. If this returns false, the unicast
 * must wait: a request without an entry would never end.
 */
static inline bool dmring_exchange_reserve(struct dmring_exchange *x)
{
	return dmring_calls_reserve(&x->calls) && dmring_offers_reserve(&x->offers);
}

/* Returns true if dmring_exchange_reserve() would succeed without allocating. */
static inline bool dmring_exchange_has_reserve(const struct dmring_exchange *x)
{
	return x->calls.partial && x->offers.spare;
}

/* Returns the number of other hosts, but at least 1. */
static inline u32 dmring_exchange_others(const struct dmring_exchange *x)
{
	return x->view->count > 2 ? x->view->count - 1 : 1;
}

/* Find or allocate the usage counters of host @node. Returns NULL if there are too many hosts. */
struct dmring_host_usage *dmring_exchange_use(struct dmring_exchange *x, u32 node);

/* Was the call started on this host? */
static inline bool dmring_call_is_ours(const struct dmring_call *c)
{
	return !c->peer_no;
}

/*
 * Calls of local members
 */

/*
 * Start a call. @m: the client, or NULL if it has left and gets no result. Returns NULL if too many
 * calls are in flight, or if there is no memory.
 */
struct dmring_call *dmring_exchange_begin(struct dmring_exchange *x, struct dmring_party *m,
					  u64 cookie, u32 flags, u64 deadline, u64 rnd);
/* Charge a call that has just begun to @caller, which must stay valid while it has calls. */
static inline void dmring_call_charge(struct dmring_call *c, struct dmring_caller *caller)
{
	c->caller = caller;
	if (c->flags & DMRING_CALL_JOB)
		caller->jobs++;
	else
		caller->calls++;
}

/*
 * One service may hold a quarter of the DMRING_EXCHANGE_OWN calls that other services do not hold.
 * No service can reach that limit until the exchange is "crowded", so its calls need no counting
 * before. dmring_exchange_service_fits() returns true if a service with @held calls may get
 * another.
 */
static inline bool dmring_exchange_is_crowded(const struct dmring_exchange *x)
{
	return x->own >= DMRING_EXCHANGE_OWN / 4;
}

static inline bool dmring_exchange_service_fits(const struct dmring_exchange *x, u32 held)
{
	return 3 * held < DMRING_EXCHANGE_OWN - x->own;
}

/* Does the quota allow another call to host @node? */
bool dmring_exchange_may_send(struct dmring_exchange *x, u32 node);

/**
 * struct dmring_choice - the choice of a destination for one request; see balance.h
 * @now: the time (ns)
 * @rank: the rank of the best destination so far, or DMRING_RANK_NONE
 * @len: length of the request (bytes)
 * @one_way: the request wants no reply, so it is subject to the window for such requests
 * @unlimited: it is subject to no window
 * @moved: a host has returned the request, so hosts with an idle server are preferred
 * @served: set if another host serves the name, and can take a request of this length
 * @too_large: set if another host serves the name, but cannot
 * @limited: set if a host was passed over because of its servers' call limits
 */
struct dmring_choice {
	u64 now;
	u32 rank;
	u32 len;
	bool one_way;
	bool unlimited;
	bool moved;
	bool served;
	bool too_large;
	bool limited;
};

/*
 * Choose the best host that serves @name, has quota left, and has a lower rank than @choice->rank.
 * Equal hosts take turns. Returns the node ID, or 0. The service gets only its share of each host's
 * quota, and so does @limited, unless it is NULL.
 */
u32 dmring_exchange_choose(struct dmring_exchange *x, const char *name,
			   const struct dmring_caller *limited, struct dmring_choice *choice);
/* Account a call to host @p->dest, which must have quota left, and complete the header @p. */
void dmring_exchange_send(struct dmring_exchange *x, struct dmring_call *c,
			  struct dmring_unicast *p, u64 now);
/* Put the call's number and remaining time into the header @p of its request. */
static inline void dmring_call_stamp(const struct dmring_call *c, struct dmring_unicast *p, u64 now)
{
	p->no = c->no;
	p->arg = 0;
	if (c->deadline)
		p->arg = c->deadline > now ? c->deadline - now : 1;
}

/* Assign the call to server @m. The request is at @out_at in the server's output space. */
void dmring_exchange_assign(struct dmring_call *c, struct dmring_party *m, u64 out_at);

/* Count a call that was just assigned in @load, for as long as its server holds it. */
static inline void dmring_call_count_in(struct dmring_call *c, struct dmring_call_load *load,
					u64 now)
{
	c->load = load;
	dmring_load_add(load, c->flags & DMRING_REQUEST_ONE_WAY, now);
}

/*
 * The local server of @c has sent a reply. @now matters only with an @error. That counts only once,
 * however often the caller tries to pass the reply on.
 */
static inline void dmring_call_judge(struct dmring_call *c, u32 flags, u32 error, u64 now)
{
	if (!c->load || flags & DMRING_REPLY_MORE || (error && c->error))
		return;

	c->error = error;
	dmring_load_replied(c->load, error, now);
}

/* Detach the calls of server @m from @load, which is about to be freed. */
void dmring_exchange_uncount(struct dmring_party *m, const struct dmring_call_load *load);
/* Look up call @no for a reply from @m. If @m does not hold it, count it stale and return NULL. */
struct dmring_call *dmring_exchange_held(struct dmring_exchange *x, u64 no,
					 const struct dmring_party *m);
/*
 * A reply or reply part was offered to the local client. @err: 0 if delivered; -ENOBUFS if the
 * client had no space; -EMSGSIZE if it can never fit, which changes nothing. Returns 0 or
 * -EMSGSIZE.
 */
int dmring_exchange_replied(struct dmring_exchange *x, struct dmring_call *c, u32 flags, int err);
/* End the call with this result, unless that makes an idempotent job wait for a server again. */
void dmring_exchange_end(struct dmring_exchange *x, struct dmring_call *c, u32 error, u32 flags);
/* Report the results for which @m had no space earlier. */
void dmring_exchange_flush(struct dmring_exchange *x, struct dmring_party *m);
/* @m has consumed all reply parts that were buffered for it. */
void dmring_exchange_consumed(struct dmring_exchange *x, struct dmring_party *m);
/* @m is not reading and its buffered reply parts were dropped: fail their calls. */
void dmring_exchange_lost_parts(struct dmring_exchange *x, struct dmring_party *m);

/*
 * Waiting requests
 */

/* The request begins to wait on this host, and loses its server if it has one. Or it stops. */
void dmring_exchange_set_waiting(struct dmring_exchange *x, struct dmring_call *c, bool waits);

/*
 * Describe a request of @len bytes before dmring_exchange_send(). Set c->is_copied or c->in_channel
 * first. @queues: it has DMRING_REQUEST_QUEUE.
 */
static inline void dmring_call_describe(struct dmring_call *c, u32 len, bool queues)
{
	c->sent_len = len;
	c->no &= ~(DMRING_NO_COPIED | DMRING_NO_MOVABLE);
	if (queues)
		c->no |= DMRING_NO_QUEUES;
	if (!c->is_copied && !c->in_channel)
		return;

	if (c->moves < DMRING_MOVES_MAX)
		c->no |= DMRING_NO_COPIED;
	if (c->moves < DMRING_MOVES_FOR_IDLE)
		c->no |= DMRING_NO_MOVABLE;
}

/* Clear c->in_channel, which is set. */
void dmring_exchange_leave_channel(struct dmring_exchange *x, struct dmring_call *c);
/* Build a control about @c, which was sent to another host and has no reply yet. */
void dmring_exchange_control(const struct dmring_exchange *x, const struct dmring_call *c,
			     enum dmring_unicast_sub sub, struct dmring_unicast *p);
/* End a request that no server has seen, so that its client or that client's host tries again. */
void dmring_exchange_return(struct dmring_exchange *x, struct dmring_call *c);
/* Has another host announced an idle server of @name for a request of @len bytes? */
bool dmring_exchange_idle_elsewhere(const struct dmring_exchange *x, const char *name, u32 len);
/* The errno with which to reject the remote call @c, because this host does not serve @name */
u32 dmring_exchange_unserved(const struct dmring_exchange *x, const struct dmring_call *c,
			     const char *name);

/*
 * Member exit, in this order:
 *   left        detach the calls in which @m is the client
 *   answered    mark a call to which @m replied before it left
 *   unanswered  fail the calls of @m that have no reply and cannot be reassigned
 *   drained     the input of @m is drained: reassign or fail the rest, and drop all references
 */
void dmring_exchange_left(struct dmring_exchange *x, struct dmring_party *m);
void dmring_exchange_answered(struct dmring_exchange *x, u64 no, const struct dmring_party *m);
void dmring_exchange_unanswered(struct dmring_exchange *x, struct dmring_party *m);
void dmring_exchange_drained(struct dmring_exchange *x, struct dmring_party *m);
/* Drop all references to @m. This replaces dmring_exchange_drained() if the ring is deleted. */
void dmring_exchange_dropped(struct dmring_party *m);

/*
 * Between hosts
 */

/* Build the unicast header for a reply or result of a remote call. */
void dmring_exchange_reply_unicast(const struct dmring_exchange *x, const struct dmring_call *c,
				   u32 error, u32 flags, struct dmring_unicast *p);
/*
 * dmring_exchange_may_part() returns true if flow control allows a reply part of @len bytes now.
 * The reply may borrow up to @growth bytes, which is at most half of DMRING_EXCHANGE_LENT_MAX. Call
 * dmring_exchange_part_sent() for each part that is sent.
 */
bool dmring_exchange_may_part(struct dmring_exchange *x, const struct dmring_call *c, u32 len,
			      u32 growth);
void dmring_exchange_part_sent(struct dmring_exchange *x, struct dmring_call *c, u32 len);
/*
 * Return the next call whose result or credit must be sent to another host, and build that unicast
 * in @p. Returns NULL if nothing is pending.
 */
struct dmring_call *dmring_exchange_due(const struct dmring_exchange *x, struct dmring_unicast *p);
/* A reply, result or credit for @c was sent with @flags. */
void dmring_exchange_sent(struct dmring_exchange *x, struct dmring_call *c, u32 flags);

/* Is this delivered unicast from another host and addressed to this one? */
static inline bool dmring_exchange_concerns(const struct dmring_exchange *x,
					    const struct dmring_unicast *p)
{
	return p->from != x->node && (!p->dest || p->dest == x->node);
}

/* Handle a delivered request, reply or offer. Ignores those that do not concern this host. */
void dmring_exchange_arrived(struct dmring_exchange *x, const struct dmring_unicast *p,
			     const void *load, u64 now, u64 rnd);

/*
 * View changes. Call dmring_exchange_new_view() before the view is installed; @lossy: messages
 * of the old view may be lost. Call dmring_exchange_view() when the view record is delivered. It
 * ends the calls of all hosts that did not stay without loss (dmring_exchange_stays()).
 */
void dmring_exchange_new_view(struct dmring_exchange *x, const struct dmring_view_record *rec,
			      bool lossy);
bool dmring_exchange_stays(const struct dmring_exchange *x, u32 node);
void dmring_exchange_view(struct dmring_exchange *x);

/* Fail at most @budget expired calls. Call again at calls.next_deadline. */
void dmring_exchange_expire(struct dmring_exchange *x, u64 now, u32 budget);

#endif /* DMRING_CORE_RPC_EXCHANGE_H */
