/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Requests, replies, services and statuses. ring->rpc must exist. Functions that may sleep take
 * ring->lock themselves. Most others run under that lock, and assert it.
 *
 * A unicast is a request, reply or announcement that travels between hosts. To "ring" is to call
 * DMRING_IOC_SUBMIT, the doorbell, which makes the pump look at a member again.
 */
#ifndef _DMRING_RPC_REQUESTS_H
#define _DMRING_RPC_REQUESTS_H

#include <linux/random.h>

#include "rpc.h"

/* A fragment takes at most SPACE bytes of an output space, of which HEADS are not payload. */
#define DMRING_FRAGMENT_SPACE	(32U << 10)
#define DMRING_FRAGMENT_HEADS	128U

/* A one-way request with DMRING_REQUEST_RETURN alone. Its sender expects that it may fail. */
#define DMRING_REQUEST_OPTIONAL	BIT(13)
/* These flags stay with a request and its call. No server and no other host sees them. */
#define DMRING_REQUEST_LOCAL	(DMRING_REQUEST_SELF | DMRING_REQUEST_RECEIPT | \
				 DMRING_REQUEST_OPTIONAL | DMRING_REQUEST_REPORTED | \
				 DMRING_CALL_JOB)

#define DMRING_SCAN_COST	16U	/* cost of checking one call, as bytes copied */
#define DMRING_OFFER_COST	64U	/* the same for one offer */

/* Is a request with these flags a job? This holds on any host, unlike DMRING_CALL_JOB. */
static inline bool dmring_is_job(u32 flags)
{
	return (flags & (DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH)) == DMRING_REQUEST_ONE_WAY;
}

/*
 * limits.c: the limits of servers
 */

/* Has @m set @flag, one of DMRING_SERVING_*? */
static inline bool dmring_member_serves(const struct dmring_member *m, u32 flag)
{
	return READ_ONCE(m->slot.user->serving) & flag;
}

/* The most requests of this service, and the most calls of all services together; 0 for any */
u32 dmring_limits_of_service(const struct dmring_offer *offer);
u32 dmring_limits_of_member(const struct dmring_member *m);
/* Has the service reached its limit of calls or of jobs, or the member its limit of calls? */
bool dmring_limits_stop_calls(const struct dmring_offer *offer);
bool dmring_limits_stop_jobs(const struct dmring_offer *offer);
bool dmring_limits_stop_member(const struct dmring_member *m);
/* The pump is serving @m: note changes of its limits. */
void dmring_limits_turn(struct dmring_ring *ring, struct dmring_member *m);

/*
 * services.c: the offers of local members
 */

/* Perform DMRING_IOC_OFFER. Returns 0, or -errno with a message in args->why. May sleep. */
int dmring_services_offer(struct dmring_member *m, struct dmring_ioc_offer *args);
/* Free an offer that is no longer listed. Its member must still exist. Any context. */
void dmring_services_free_offer(struct dmring_offer *offer);

struct dmring_service *dmring_services_find(struct dmring_ring *ring, const char *name);
/* The oldest service whose serial number is at least @serial, or NULL */
struct dmring_service *dmring_services_from(struct dmring_ring *ring, u64 serial);

/* @m has left: withdraw its offers. Once it is drained, free the offers. */
void dmring_services_left(struct dmring_ring *ring, struct dmring_member *m);
void dmring_services_drained(struct dmring_ring *ring, struct dmring_member *m);

/* A view was installed: announce all offers again for the hosts that joined. */
void dmring_services_view(struct dmring_ring *ring);

/* Announce significant changes of load to the other hosts. Returns the next check's time (ns). */
u64 dmring_services_check_load(struct dmring_ring *ring, u64 now);

/* Get the next service that must be announced, or NULL. Then build its offer, and mark it sent. */
struct dmring_service *dmring_services_due(struct dmring_ring *ring);
void dmring_services_describe(struct dmring_ring *ring, const struct dmring_service *service,
			      struct dmring_unicast *p);
void dmring_services_announced(struct dmring_ring *ring, struct dmring_service *service,
			       const struct dmring_unicast *p);
/* Note which new services all hosts know by now. */
void dmring_services_check_known(struct dmring_ring *ring);

/*
 * announce.c: when all hosts know a new service
 */

/* A service has got its first server on this host, and its announcement is due. */
void dmring_announce_new(struct dmring_ring *ring);

/* While this is true, the pump must run after each ack, and call dmring_services_check_known(). */
static inline bool dmring_announce_is_pending(const struct dmring_ring *ring)
{
	return ring->mesh && ring->rpc->announcing.is_pending;
}

/* End the round if it is over. Returns true if any announcement must be repeated first. */
bool dmring_announce_end_round(struct dmring_ring *ring);
/* No announcement is due. Begin a round if one is needed. */
void dmring_announce_begin_round(struct dmring_ring *ring);

/*
 * status.c: the statuses of local and remote members
 */

/* Perform DMRING_IOC_STATUS with valid @args. Returns 0, -ENOMEM or -ENOTCONN. May sleep. */
int dmring_status_update(struct dmring_member *m, const struct dmring_ioc_status *args);

/*
 * Copy the next status, in order of host and member, and advance *@next, which starts at 0. Returns
 * false at the end. A status that exists throughout the iteration is returned once.
 */
bool dmring_status_next(struct dmring_ring *ring, u64 *next, struct dmring_status *now);

/* Store or remove the status of a remote member, as the announcement @p says. */
void dmring_status_arrived(struct dmring_ring *ring, const struct dmring_unicast *p,
			   const char *text);

/* @m has left: remove its status. */
void dmring_status_left(struct dmring_ring *ring, struct dmring_member *m);
/* A view was installed: drop the statuses of excluded hosts, and announce the local ones again. */
void dmring_status_view(struct dmring_ring *ring);

/*
 * The ID of a member whose status was removed but not announced yet, or -1. Removals are announced
 * before updates.
 */
int dmring_status_gone_due(struct dmring_ring *ring);
void dmring_status_gone_announced(struct dmring_ring *ring, u32 member);
struct dmring_status *dmring_status_due(struct dmring_ring *ring);

/*
 * requests.c: requests from local members
 */

enum dmring_taken {
	DMRING_TAKEN,		/* done: delivered, or it has ended */
	DMRING_TAKEN_LATER,	/* blocked: it stays in the input and is retried */
	DMRING_TAKEN_OUT,	/* to be sent as a unicast */
	DMRING_TAKEN_BACK,	/* only from dmring_replies_take(): the server returns o->call */
};

/*
 * Process the next record of @m: a request, a reply, or a message while m->rpc.has_ordered is set.
 * Returns an enum dmring_taken, or -errno to reject the record. With DMRING_TAKEN_OUT, @o has the
 * unicast. With o->is_partial, the record stays in the input for the next step.
 */
int dmring_requests_take(struct dmring_ring *ring, struct dmring_member *m,
			 const struct dmring_input *in, struct dmring_outgoing *o);

struct dmring_pick;

/*
 * Move the request @o to the ring's queue. @pick is why no server takes it, or NULL if none was
 * asked. Returns an enum dmring_taken.
 */
int dmring_requests_queue(struct dmring_ring *ring, struct dmring_member *m,
			  const struct dmring_outgoing *o, const struct dmring_pick *pick);

/* dmring_unicasts_sending() for a request from the input of @m */
int dmring_requests_sending(struct dmring_ring *ring, struct dmring_member *m,
			    struct dmring_outgoing *o);
/*
 * Fail a request that has no call entry. Returns DMRING_TAKEN, or DMRING_TAKEN_LATER if the error
 * does not fit in the client's output space yet.
 */
int dmring_requests_fail(struct dmring_ring *ring, struct dmring_member *m,
			 const struct dmring_in_request *req, u32 error);

/*
 * delivery.c: choosing the server of a request, and writing to its output space
 */

/* The payload of a request or reply, after its header */
struct dmring_payload {
	const struct dmring_ident *ident;
	struct dmring_source body;
	u32 len;
	bool is_fragment;		/* a reply part that the server did not end here */
	u16 headers;			/* of a reply: its last bytes that are headers */
};

/* A request on its way to a server */
struct dmring_delivery {
	const char *name;		/* the service */
	const struct dmring_member *sender;	/* is passed over; NULL if remote or gone */
	u32 flags;			/* DMRING_REQUEST_FLAGS, _LOCAL, and its headers */
	bool is_pushed;			/* it ignores call limits and claims */
	bool is_unlimited;		/* a job that ignores the limits of its service */
	bool precedes_calls;		/* a job that no later call of its service may overtake */
	bool in_pass;			/* it is from the queue: only claims of this pass count */
	bool claims;			/* it waits, so it claims the servers that are not free */
	bool is_moved;			/* another host has returned it */
	bool is_queued;			/* a local member has sent it with DMRING_REQUEST_QUEUE */
	u64 deadline;			/* ns, by the host's clock */
	struct dmring_payload payload;
};

/**
 * struct dmring_pick - the best destination for a request
 * @offer: the best local server that is free, or NULL
 * @rank: its rank (core/rpc/balance.h); without @offer, DMRING_RANK_FULL or DMRING_RANK_NONE
 * @node: a host that is better than that, or 0
 * @err: without either: ESRCH if the service has no server, EMSGSIZE if the request is too large
 *       for all servers, EAGAIN if none is free, or EBUSY if only quotas are in the way
 * @is_busy: a server is not free, but not full either, so that even DMRING_REQUEST_RETURN waits
 * @is_limited: a server is not free because of its own call_limit or is_full
 */
struct dmring_pick {
	struct dmring_offer *offer;
	u32 rank;
	u32 node;
	int err;
	bool is_busy;
	bool is_limited;
};

/* Choose a local server of @service, which may be NULL. Full servers are asked to ring. */
void dmring_delivery_choose(struct dmring_ring *ring, struct dmring_service *service,
			    const struct dmring_delivery *d, struct dmring_pick *pick);
/* Look for a host that is better than the local choice in @pick. */
void dmring_delivery_choose_host(struct dmring_ring *ring, const struct dmring_delivery *d,
				 struct dmring_pick *pick);
/* After @pick has found no server at all: choose the sender, if @d allows that. */
void dmring_delivery_choose_self(struct dmring_ring *ring, const struct dmring_delivery *d,
				 struct dmring_pick *pick);
/* Can the server of @offer take @d now? If not, it is asked to ring, and claimed. */
bool dmring_delivery_try(struct dmring_ring *ring, struct dmring_offer *offer,
			 const struct dmring_delivery *d);
/* Could any server on any host ever take @d? Returns 0, ESRCH or EMSGSIZE. */
int dmring_delivery_probe(struct dmring_ring *ring, const struct dmring_delivery *d);
/* Deliver to the server of @offer, which has space. @c is NULL for a request to each server. */
void dmring_delivery_put(struct dmring_ring *ring, struct dmring_offer *offer,
			 const struct dmring_delivery *d, struct dmring_call *c);
/* Does the server of @offer get @d in fragments? That may depend on whether it takes headers. */
bool dmring_delivery_has_fragments(const struct dmring_offer *offer,
				   const struct dmring_delivery *d);
/* Begin to deliver the large request @s in fragments. It is in no lane. */
void dmring_delivery_begin(struct dmring_ring *ring, struct dmring_offer *offer,
			   struct dmring_stored *s);
/* Can every local server take the request now? Returns 0, -EAGAIN or -EMSGSIZE. */
int dmring_delivery_check_each(struct dmring_ring *ring, struct dmring_service *service,
			       const struct dmring_delivery *d);
/* Deliver to every local server. Returns how many had no space. */
u32 dmring_delivery_each(struct dmring_ring *ring, struct dmring_service *service,
			 const struct dmring_delivery *d);
/*
 * Continue m->rpc.incoming. If that is complete now and has further servers to visit, it is
 * returned, and the caller must queue it.
 */
struct dmring_stored *dmring_delivery_continue(struct dmring_ring *ring, struct dmring_member *m);
/* dispatch.c: the pump is serving @m, so note its limits and its seen jobs, and do that. */
void dmring_dispatch_turn(struct dmring_ring *ring, struct dmring_member *m);

static inline bool dmring_delivery_needs_turn(const struct dmring_member *m)
{
	return m->rpc.call_limit != READ_ONCE(m->slot.user->call_limit) || m->rpc.is_full ||
	       m->rpc.is_paused != READ_ONCE(m->slot.user->is_paused) ||
	       m->rpc.offer_limits_serial != READ_ONCE(m->slot.user->offer_limits_serial) ||
	       m->rpc.incoming || m->rpc.has_unseen_jobs;
}

/* The payload of one fragment for @m (bytes). Two fit, so it reads while the kernel writes. */
static inline u32 dmring_fragment_for(const struct dmring_member *m)
{
	return min(m->slot.out_size / 2, DMRING_FRAGMENT_SPACE) - DMRING_FRAGMENT_HEADS;
}

/* The largest payload of a unicast (bytes) */
static inline u32 dmring_unicast_max(const struct dmring_ring *ring)
{
	u32 most = dmring_core_max_msg(&ring->core);

	return most - min(most, DMRING_WIRE_UNICAST);
}

/* The payload of one fragment for another host (bytes) */
static inline u32 dmring_fragment_for_host(const struct dmring_ring *ring)
{
	return clamp(dmring_unicast_max(ring), 1U, DMRING_FRAGMENT_SPACE - DMRING_FRAGMENT_HEADS);
}

/* The client, if it is a local member */
static inline struct dmring_member *dmring_call_client(const struct dmring_call *c)
{
	return c->client ? container_of(c->client, struct dmring_member, rpc.party) : NULL;
}

/*
 * The random part of a call's number, which keeps a late reply from matching a later call in the
 * same table entry. It must not tell a server how many other calls there were. 32 bits are enough,
 * and half of a keyed hash costs a third of get_random_u32().
 */
static inline u64 dmring_call_random(struct dmring_ring *ring)
{
	struct dmring_call_numbers *n = &ring->rpc->numbers;

	lockdep_assert_held(&ring->lock);
	if (unlikely(!n->count))
		get_random_bytes(&n->key, sizeof(n->key));

	n->bits = n->count % 2 ? n->bits >> 32 : siphash_1u32(n->count, &n->key);
	n->count++;
	return (u64)(u32)n->bits << 24;
}

/*
 * handover.c: what the sender and the operator learn about one-way requests
 */

/* Does the handover for @req fit? If not, the pump returns to @m when it has read. */
bool dmring_handover_fit(struct dmring_ring *ring, struct dmring_member *m,
			 const struct dmring_in_request *req);
/* The one-way request @req of @m is delivered, sent or queued. Its handover fits. */
void dmring_handover_taken(struct dmring_member *m, const struct dmring_in_request *req);
/* @req has failed in the input of @m, which has been told. */
void dmring_handover_refused(struct dmring_member *m, const struct dmring_in_request *req,
			     u32 error);
/* Log a request with these @flags that was dropped, or whose outcome is unknown. */
void dmring_handover_lost(struct dmring_ring *ring, const char *name, u32 flags, u32 error);
/* The same for one that is no accepted job, and count it for its service. @name may be NULL. */
void dmring_handover_dropped(struct dmring_ring *ring, const char *name, u32 flags, u32 error);

/*
 * replies.c: replies, and errors that end a request, for local clients
 */

/* Process the next reply of @m. Returns as dmring_requests_take() does. */
int dmring_replies_take(struct dmring_ring *ring, struct dmring_member *m,
			const struct dmring_input *in, struct dmring_outgoing *o);

/* The pump is serving @m: deliver the replies and errors that did not fit earlier. */
void dmring_replies_turn(struct dmring_ring *ring, struct dmring_member *m);

static inline bool dmring_replies_need_turn(const struct dmring_member *m)
{
	return m->slot.kern->out_kick != U64_MAX || m->out.buffered || m->rpc.party.ended.head;
}

/*
 * Is @m congested? That begins when a reply does not fit in its output space. It ends when the
 * member has read half of what the space held at that time.
 */
static inline bool dmring_replies_congested(struct dmring_member *m)
{
	if (m->rpc.congested_at && dmring_out_head(m) >= m->rpc.congested_to)
		m->rpc.congested_at = 0;
	return m->rpc.congested_at;
}

/* Has @m left so many replies unread that its queued requests must wait? */
static inline bool dmring_replies_backed_up(const struct dmring_member *m)
{
	return m->out.buffered_bytes + m->out.kept_bytes > 2 * DMRING_MSG_MAX;
}

/* Are replies still waiting for space? If so, the member is asked to ring when it reads. */
bool dmring_replies_wait(struct dmring_ring *ring, struct dmring_member *m);

/* Pass on a reply from another host. Returns as the callback dmring_exchange_ops.reply does. */
int dmring_replies_arrived(struct dmring_ring *ring, const struct dmring_call *c, u32 error,
			   u32 flags, const struct dmring_payload *payload);
/* Fail the buffered replies of idle members with ENOBUFS. Call after rpc->buffered_until. */
void dmring_replies_expire(struct dmring_ring *ring, u64 now);

/*
 * Tell client @m that a request has ended without a reply from a server. Returns false if its
 * output space is full. The caller then uses dmring_replies_want_space(), which makes the pump
 * return to @m once it has read.
 */
bool dmring_replies_end(struct dmring_member *m, u64 cookie, bool one_way, u32 error, u32 flags);
/* Send DMRING_EV_UNDELIVERED. Returns false if the output space is full. */
bool dmring_replies_undelivered(struct dmring_member *m, u64 cookie, u32 error, u32 flags);
bool dmring_replies_end_call(struct dmring_member *m, const struct dmring_call *c, u32 error,
			     u32 flags);
void dmring_replies_want_space(struct dmring_ring *ring, struct dmring_member *m);

/*
 * @m has left: mark the calls with replies in its pending input as answered. Returns false if that
 * input is too long to scan now.
 */
bool dmring_replies_mark_pending(struct dmring_ring *ring, const struct dmring_member *m);

/*
 * unicasts.c: traffic between hosts, and the glue to the core's call rules
 */

/* Callbacks of the call rules, for dmring_rpc_prepare() */
extern const struct dmring_exchange_ops dmring_unicasts_ops;

/*
 * Prepare the ring for a member's requests or status. Returns 0, -EMSGSIZE if unicasts do not fit
 * the ring's "max", or -ENOMEM. @why gets the message. May sleep.
 */
int dmring_unicasts_enable(struct dmring_ring *ring, char *why);

/*
 * Do the bookkeeping for a unicast of @m, or of the kernel if @m is NULL, once there is space for
 * it. Returns an enum dmring_taken. The caller must send it only after DMRING_TAKEN_OUT.
 */
int dmring_unicasts_sending(struct dmring_ring *ring, struct dmring_member *m,
			    struct dmring_outgoing *o);
/*
 * Fill @o with the next unicast that the kernel itself must send: an error reply or an
 * announcement. Returns false if there is none.
 */
bool dmring_unicasts_due(struct dmring_ring *ring, struct dmring_outgoing *o);

/* Handle a unicast whose turn in the delivery order has come. @body is its payload. */
void dmring_unicasts_arrived(struct dmring_ring *ring, const struct dmring_unicast *p,
			     const struct dmring_ident *ident, const struct dmring_source *body);

/* Call the first when @m has left, and the second when all its accepted input is consumed. */
void dmring_unicasts_left(struct dmring_ring *ring, struct dmring_member *m);
void dmring_unicasts_drained(struct dmring_ring *ring, struct dmring_member *m);

/* A new view was installed: update the services, the direct links and the open calls. */
void dmring_unicasts_view(struct dmring_ring *ring);

/* Handle expired deadlines. Returns the time of the next check (ns). Takes ring->lock. */
u64 dmring_unicasts_expire(struct dmring_ring *ring);

/*
 * names.c: the rules about who may offer which service name
 */

struct dmring_reservation {
	char name[DMRING_NAME_SIZE];	/* a prefix, if it ends with "*" */
	kuid_t uid;
};

/* The reservations of one source. They are replaced as a whole, and never changed. */
struct dmring_reservations {
	u32 count;
	struct dmring_reservation entry[];
};

/*
 * May @m offer @args->service? @service is that service, or NULL if it is new on this host. Returns
 * 0, or -EACCES or -ENOSPC with a message.
 */
int dmring_names_admit(const struct dmring_member *m, const struct dmring_service *service,
		       struct dmring_ioc_offer *args);

/*
 * Does @m serve a name that it may no longer offer? Checks only some offers, from the serial number
 * *@next on. Start at 0, and repeat while *@next is not 0.
 */
bool dmring_names_has_forbidden(const struct dmring_member *m, u64 *next);

/* Does a reservation name @name, exactly or as an alias? A reserved prefix does not count. */
bool dmring_names_is_listed(const struct dmring_ring *ring, const char *name);

/* Does an offer of @name by @m take the name from other users? Any context. */
bool dmring_names_displaces(const struct dmring_member *m, const char *name);

#endif /* _DMRING_RPC_REQUESTS_H */
