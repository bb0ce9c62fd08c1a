// SPDX-License-Identifier: GPL-2.0-only
/*
 * Routing of requests: from the client's input space straight into a local server's output space,
 * or as unicasts to another host.
 *
 * A request that no server takes now moves to the ring's queue (queue.h). If that has no room for
 * it, it fails or stays at the head of the client's input. There it blocks the client's later
 * input, except replies, which overtake it.
 *
 * Locking: ring->lock. Headers are copied out of the input space once, then checked.
 */
#include <linux/ktime.h>

#include "jobs.h"
#include "ring/user.h"

/* A member's share of one lane, except for jobs (bytes). The second is for ordered calls. */
#define QUEUED_BYTES	(8U << 20)
#define ORDERED_BYTES	(512U << 10)

/*
 * A member with unread replies gets a lane for any name, even one that nobody serves. Each pass
 * visits all lanes, so such a member adds no request once the ring has this many.
 */
#define HELD_LANES	1024

/* After this host has joined the ring, jobs wait so long for a server. */
#define SERVERS_NS	(2 * NSEC_PER_SEC)

#define MODES		(DMRING_REQUEST_RETURN | DMRING_REQUEST_QUEUE | NO_REQUEST)
#define NO_REQUEST	(DMRING_REQUEST_CANCEL | DMRING_REQUEST_REPORT)
#define KNOWN_FLAGS	(DMRING_REQUEST_FLAGS | DMRING_REQUEST_SELF | DMRING_REQUEST_RECEIPT | \
			 DMRING_REQUEST_REPORTED)

/*
 * May @m have another entry of the call table?
 *
 * While the table is less than half full, or the user of @m holds fewer entries than are free, it
 * may. Otherwise the user must be within its share, and the limit applies to each member. The third
 * quarter of the table is divided equally among the members. In the last quarter, only a member
 * without any entry gets one. So a member almost always finds at least one entry. A member that has
 * left gets none under these limits.
 */
static bool has_share(const struct dmring_ring *ring, const struct dmring_member *m)
{
	u32 own = ring->rpc->exchange.own, quarter = DMRING_EXCHANGE_OWN / 4, share = 1;
	u32 held = m->user->caller.calls, free = DMRING_EXCHANGE_OWN - own;

	if (own < 2 * quarter || held < free)
		return true;
	if (dmring_user_is_limited(ring, m) && !dmring_share_allows(held, free))
		return false;
	if (own < 3 * quarter)
		share = max(quarter / max(ring->members.count, 1U), 1U);
	return m->attached && m->rpc.party.calls[DMRING_CALL_CLIENT].count < share;
}

/* A member that has left receives no reply, so its call has no client. */
static struct dmring_party *client_of(struct dmring_member *m)
{
	return m->attached ? &m->rpc.party : NULL;
}

static u64 cookie_of(const struct dmring_in_request *req)
{
	return req->flags & DMRING_REQUEST_RECEIPT ? 0 : req->cookie;
}

/* Allocate a call entry for @m. Returns NULL if there are too many, or without memory. */
static struct dmring_call *new_call(struct dmring_ring *ring, struct dmring_member *m,
				    const struct dmring_in_request *req)
{
	struct dmring_call *c;

	lockdep_assert_held(&ring->lock);
	if (!has_share(ring, m))
		return NULL;
	c = dmring_exchange_begin(&ring->rpc->exchange, client_of(m), cookie_of(req), req->flags,
				  req->deadline, dmring_call_random(ring));
	if (!c)
		return NULL;

	dmring_call_charge(c, &m->user->caller);
	if (req->flags & DMRING_REQUEST_ONE_WAY)
		return c;

	if (likely(m->attached))
		dmring_stats_begun(&ring->rpc->stats, c);
	else
		dmring_stats_refused(m, req->flags, ECANCELED);
	return c;
}

/*
 * Taking a request out of a client's input space
 */

static int request_later(struct dmring_member *m, u64 until)
{
	dmring_rpc_wait_any(m, until);
	return DMRING_TAKEN_LATER;
}

static int not_its_turn(struct dmring_member *m, u64 until)
{
	m->rpc.waits_turn = true;
	return request_later(m, until);
}

/*
 * Until when may the request wait (ns)? Returns 0 if it must fail now. After its client has left, a
 * request waits for at most the slow-reader timeout.
 */
static u64 wait_limit(struct dmring_ring *ring, struct dmring_member *m,
		      const struct dmring_in_request *req)
{
	u64 until = req->deadline ?: U64_MAX;

	if (m->attached)
		return until;
	until = min(until, m->left_at + dmring_slow_ns(ring));
	return ktime_get_ns() < until ? until : 0;
}

/* A host that is joining has yet to get the others' offers, and its own workers back. */
static bool expects_servers(const struct dmring_ring *ring)
{
	if (!ring->joined_at)
		return ring->cfg.flags & DMRING_RING_COORDINATED;
	return ktime_get_ns() < ring->joined_at + SERVERS_NS;
}

int dmring_requests_fail(struct dmring_ring *ring, struct dmring_member *m,
			 const struct dmring_in_request *req, u32 error)
{
	bool one_way = req->flags & DMRING_REQUEST_ONE_WAY;
	bool as_event = one_way && !(req->flags & DMRING_REQUEST_RECEIPT);

	lockdep_assert_held(&ring->lock);
	if (error == ESRCH && dmring_is_job(req->flags) && expects_servers(ring)) {
		u64 until = wait_limit(ring, m, req);

		if (until)
			return request_later(m, until);
	}

	if (m->attached &&
	    !dmring_replies_end(m, req->cookie, as_event, error, DMRING_REPLY_RING)) {
		dmring_replies_want_space(ring, m);
		return DMRING_TAKEN_LATER;
	}

	if (one_way)
		dmring_handover_refused(m, req, error);
	else
		dmring_stats_refused(m, req->flags, error);
	ring->rpc->exchange.begun++;
	if (one_way || error != ESRCH || !(req->flags & DMRING_REQUEST_SELF))
		ring->rpc->exchange.failed++;
	return DMRING_TAKEN;
}

/* Are the further flags of @req the length of headers that fit into its @len bytes? */
static noinline bool has_valid_headers(const struct dmring_in_request *req, u32 len)
{
	return !(req->flags & ~(KNOWN_FLAGS | DMRING_CALL_HEADERS_MASK)) &&
	       DMRING_CALL_HEADERS_LEN(req->flags) <= len;
}

static bool reserved_zero(const struct dmring_in_request *req)
{
	return !req->reserved[0] && !req->reserved[1] && !req->reserved[2];
}

static noinline void parse_one_way(struct dmring_outgoing *o)
{
	bool has_receipt = o->req.flags & DMRING_REQUEST_RECEIPT;

	if (o->mode == DMRING_REQUEST_RETURN && !has_receipt)
		o->req.flags |= DMRING_REQUEST_OPTIONAL;
	/* Its sender cannot repeat a pipelined job, so that waits at a limit. */
	if (o->mode & DMRING_REQUEST_QUEUE && !has_receipt)
		o->mode &= ~DMRING_REQUEST_RETURN;

	if (o->req.flags & DMRING_REQUEST_EACH)
		o->mode &= NO_REQUEST;
	else
		o->req.flags |= DMRING_CALL_JOB;
}

/* Copy the header of @in to @o, and check it. Returns 0 or -errno. */
static int parse_request(const struct dmring_member *m, const struct dmring_input *in,
			 struct dmring_outgoing *o)
{
	struct dmring_in_request *req = &o->req;

	if (in->len < sizeof(*req))
		return -EINVAL;

	o->body = in->src;
	o->big = in->big;
	dmring_source_take(&o->body, req, sizeof(*req));
	req->deadline = dmring_deadline_by(req->deadline, -m->proc.clock_ahead);
	o->mode = req->flags & MODES;
	req->flags &= ~MODES;

	if (unlikely(req->flags & ~KNOWN_FLAGS) && !has_valid_headers(req, in->len - sizeof(*req)))
		return -EINVAL;
	if (!reserved_zero(req))
		return -EINVAL;
	if (o->mode == DMRING_REQUEST_QUEUE)
		return -EINVAL;
	if (req->flags & DMRING_REQUEST_ONE_WAY)
		parse_one_way(o);
	else if (req->flags & (DMRING_REQUEST_EACH | DMRING_REQUEST_RECEIPT))
		return -EINVAL;

	o->len = in->len - sizeof(*req);
	return dmring_is_large(o->len) && !in->big ? -EMSGSIZE : 0;
}

static __always_inline struct dmring_delivery delivery_of(const struct dmring_member *m,
							  const struct dmring_outgoing *o,
							  const struct dmring_ident *ident)
{
	return (struct dmring_delivery){
		.name = o->req.service, .sender = m, .flags = o->req.flags,
		.is_queued = o->mode & DMRING_REQUEST_QUEUE, .deadline = o->req.deadline,
		.payload = { dmring_ring_ident(m->ring, ident), o->body, o->len },
	};
}

static void request_out(struct dmring_ring *ring, struct dmring_outgoing *o)
{
	o->p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_REQUEST, .flags = o->req.flags & DMRING_REQUEST_FLAGS,
		.from = ring->cfg.node, .headers = DMRING_CALL_HEADERS_LEN(o->req.flags),
	};
	memcpy(o->p.name, o->req.service, sizeof(o->p.name));
}

/* May a service get another entry of the call table? @service and @lane may be NULL. */
static bool service_has_share(const struct dmring_ring *ring, const struct dmring_service *service,
			      const struct dmring_lane *lane)
{
	const struct dmring_exchange *x = &ring->rpc->exchange;

	return !dmring_exchange_is_crowded(x) ||
	       dmring_exchange_service_fits(x, (service ? dmring_rpc_busy(service) : 0) +
					       (lane ? lane->count : 0));
}

/* The call table or the queue has no room for the request. */
static int no_room(struct dmring_ring *ring, struct dmring_member *m,
		   const struct dmring_outgoing *o)
{
	u64 until = wait_limit(ring, m, &o->req);

	if (o->mode & DMRING_REQUEST_RETURN || !until)
		return dmring_requests_fail(ring, m, &o->req, EAGAIN);

	dmring_rpc_wait(m, until);
	return DMRING_TAKEN_LATER;
}

/* A member's requests are not counted for each lane, so the smaller sum serves as a bound. */
static bool lane_has_room(struct dmring_ring *ring, const struct dmring_member *m,
			  const struct dmring_delivery *d, u32 mode)
{
	const struct dmring_lane *lane = dmring_queue_lane(ring, d, false);
	bool one_way = d->flags & DMRING_REQUEST_ONE_WAY;
	u32 share = one_way || mode & DMRING_REQUEST_QUEUE ? QUEUED_BYTES : ORDERED_BYTES;

	/* A sender that has left can no longer be slowed down, nor be told of a failure. */
	if (one_way && !m->attached)
		share = U32_MAX;
	if (ring->rpc->queue.users >= HELD_LANES && dmring_replies_backed_up(m))
		return false;
	if (d->flags & DMRING_CALL_JOB)
		return true;
	if (lane && min(lane->bytes, m->rpc.stored_bytes) >= share)
		return false;
	return service_has_share(ring, dmring_services_find(ring, d->name), lane);
}

/* Store @o, which @d describes, and begin its call. Returns NULL at a limit, or without memory. */
static struct dmring_stored *store(struct dmring_member *m, const struct dmring_outgoing *o,
				   const struct dmring_delivery *d, struct dmring_big *big)
{
	struct dmring_stored *s = dmring_stored_new(m->ring, m, d, big);
	struct dmring_call *c;

	if (!s)
		return NULL;

	if (d->flags & DMRING_CALL_JOB)
		c = dmring_jobs_begin(s, client_of(m), cookie_of(&o->req));
	else
		c = new_call(m->ring, m, &o->req);
	if (!c) {
		dmring_stored_free(m->ring, s);
		return NULL;
	}

	s->flags |= o->mode;
	dmring_stored_attach(s, c);
	if (d->flags & DMRING_REQUEST_ONE_WAY)
		dmring_handover_taken(m, &o->req);
	return s;
}

/* A job is stored even if it does not enter the queue. */
static noinline struct dmring_call *accept_job(struct dmring_member *m,
					       const struct dmring_outgoing *o,
					       const struct dmring_delivery *d)
{
	struct dmring_stored *s = store(m, o, d, NULL);

	return s ? s->call : NULL;
}

/*
 * A stored request can also stay in the input until it leaves the queue. Its sender thus notices
 * that the servers are full. A server's limit is no such reason.
 */
static int await_head(struct dmring_member *m)
{
	m->rpc.head_is_stored = m->attached && !list_empty(&m->rpc.unsent);
	if (!m->rpc.head_is_stored)
		return DMRING_TAKEN;

	dmring_rpc_wait_until(m, U64_MAX);
	return DMRING_TAKEN_LATER;
}

int dmring_requests_queue(struct dmring_ring *ring, struct dmring_member *m,
			  const struct dmring_outgoing *o, const struct dmring_pick *pick)
{
	struct dmring_big *big = dmring_is_large(o->len) ? o->big : NULL;
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_delivery d = delivery_of(m, o, &ident);
	struct dmring_stored *s;

	if (!dmring_handover_fit(ring, m, &o->req))
		return DMRING_TAKEN_LATER;

	s = lane_has_room(ring, m, &d, o->mode) ? store(m, o, &d, big) : NULL;
	if (!s)
		return no_room(ring, m, o);

	dmring_stored_order(s);
	if (!dmring_queue_add(ring, s)) {
		dmring_exchange_return(&ring->rpc->exchange, s->call);
		return DMRING_TAKEN;
	}

	s->lane->is_limited |= pick && pick->is_limited;
	if (big)
		big->is_stored = true;
	if (big || o->mode || s->lane->is_limited)
		return DMRING_TAKEN;
	return await_head(m);
}

/* No local or remote server can take the request now. */
static int no_server(struct dmring_ring *ring, struct dmring_member *m,
		     const struct dmring_outgoing *o, const struct dmring_pick *pick)
{
	if (pick->err != EAGAIN && pick->err != EBUSY)
		return dmring_requests_fail(ring, m, &o->req, pick->err);
	if (o->mode & DMRING_REQUEST_QUEUE || pick->is_busy || (!o->mode && pick->err == EAGAIN))
		return dmring_requests_queue(ring, m, o, pick);
	return no_room(ring, m, o);
}

/* Must the request go through the queue, even if a server is free? */
static bool must_queue(struct dmring_ring *ring, const struct dmring_delivery *d, u32 mode)
{
	if (dmring_is_large(d->payload.len))
		return true;
	if (mode & DMRING_REQUEST_QUEUE && dmring_replies_backed_up(d->sender))
		return true;
	return ring->rpc->queue.users && dmring_queue_lane(ring, d, false);
}

/* The sender of a one-way request learns only of those failures in time that precede the queue. */
static noinline int to_queue(struct dmring_ring *ring, struct dmring_member *m,
			     const struct dmring_outgoing *o, const struct dmring_delivery *d)
{
	int err = d->flags & DMRING_REQUEST_ONE_WAY ? dmring_delivery_probe(ring, d) : 0;

	if (err)
		return dmring_requests_fail(ring, m, &o->req, err);
	return dmring_requests_queue(ring, m, o, NULL);
}

/* Send to one server. Returns an enum dmring_taken. */
static int to_one(struct dmring_ring *ring, struct dmring_member *m,
		  struct dmring_service *service, struct dmring_outgoing *o,
		  const struct dmring_delivery *d)
{
	struct dmring_call *c = NULL;
	struct dmring_pick pick;

	if (must_queue(ring, d, o->mode))
		return to_queue(ring, m, o, d);

	dmring_delivery_choose(ring, service, d, &pick);
	if (pick.rank && ring->rpc->exchange.offers.oldest)
		dmring_delivery_choose_host(ring, d, &pick);
	if (pick.node) {
		request_out(ring, o);
		o->p.dest = pick.node;
		o->spares_local = pick.offer;
		return DMRING_TAKEN_OUT;
	}
	if (!pick.offer && pick.err == ESRCH)
		dmring_delivery_choose_self(ring, d, &pick);
	if (!pick.offer)
		return no_server(ring, m, o, &pick);

	if (d->flags & DMRING_CALL_JOB)
		c = accept_job(m, o, d);
	else if (service_has_share(ring, service, NULL))
		c = new_call(ring, m, &o->req);
	if (!c)
		return no_room(ring, m, o);

	dmring_delivery_put(ring, pick.offer, d, c);
	return DMRING_TAKEN;
}

static int large_to_each(struct dmring_ring *ring, struct dmring_member *m,
			 struct dmring_service *service, struct dmring_outgoing *o,
			 const struct dmring_delivery *d)
{
	int err = dmring_each_check(ring, service, d);

	if (err)
		return dmring_requests_fail(ring, m, &o->req, -err);
	return dmring_requests_queue(ring, m, o, NULL);
}

static int to_each(struct dmring_ring *ring, struct dmring_member *m,
		   struct dmring_service *service, struct dmring_outgoing *o,
		   const struct dmring_delivery *d)
{
	int err = dmring_delivery_check_each(ring, service, d);
	u64 until = wait_limit(ring, m, &o->req);

	if (err == -EAGAIN && until)
		return request_later(m, until);
	if (err)
		return dmring_requests_fail(ring, m, &o->req, -err);

	if (dmring_offers_first(&ring->rpc->exchange.offers, o->req.service)) {
		request_out(ring, o);
		o->p.arg = d->flags & DMRING_REQUEST_RECEIPT ? 0 : o->req.cookie;
		o->p.member = m->sender;
		return DMRING_TAKEN_OUT;
	}

	if (!service || !service->members)
		return dmring_requests_fail(ring, m, &o->req, ESRCH);
	if (dmring_delivery_each(ring, service, d))
		return dmring_requests_fail(ring, m, &o->req, EMSGSIZE);

	dmring_handover_taken(m, &o->req);
	return DMRING_TAKEN;
}

static struct dmring_stored *find_stored(struct dmring_ring *ring, struct dmring_member *m,
					 const struct dmring_in_request *req)
{
	struct dmring_call *c = m->rpc.party.calls[DMRING_CALL_CLIENT].head;

	for (; c; c = c->next[DMRING_CALL_CLIENT]) {
		ring->pump.cost += DMRING_SCAN_COST;
		if (c->cookie != req->cookie)
			continue;

		if (c->in_channel)
			dmring_sent_save(ring, c);
		if (c->stored && !memcmp(c->stored->name, req->service, DMRING_NAME_SIZE))
			return c->stored;
	}
	return NULL;
}

static noinline int cancel(struct dmring_ring *ring, struct dmring_member *m,
			   struct dmring_outgoing *o)
{
	struct dmring_stored *s = find_stored(ring, m, &o->req);
	struct dmring_exchange *x = &ring->rpc->exchange;

	if (!s)
		return DMRING_TAKEN;

	s->is_cancelled = true;
	if (s->lane || s->is_transfer) {
		dmring_exchange_end(x, s->call, ECANCELED, DMRING_REPLY_RING);
		return DMRING_TAKEN;
	}
	if (!s->call->node)
		return DMRING_TAKEN;

	o->call = s->call;
	dmring_exchange_control(x, s->call, DMRING_SUB_CANCEL, &o->p);
	return DMRING_TAKEN_OUT;
}

/*
 * Must @m read before it may send this request? It must if its replies or errors no longer fit in
 * its output space. Otherwise a client that keeps sending would lose replies, or fill the call
 * table with unread errors. With DMRING_REQUEST_QUEUE, the queue holds the request back instead.
 */
static bool is_over_limit(struct dmring_ring *ring, struct dmring_member *m,
			  const struct dmring_outgoing *o)
{
	return m->rpc.party.ended.count >= DMRING_CALLS_MAX ||
	       (m->rpc.congested_at && !(o->req.flags & DMRING_REQUEST_ONE_WAY) &&
		!(o->mode & DMRING_REQUEST_QUEUE) && dmring_replies_wait(ring, m));
}

/* Without a server, waiting for room would not help. */
static noinline int refuse_job(struct dmring_ring *ring, struct dmring_member *m,
			       const struct dmring_outgoing *o, const struct dmring_delivery *d)
{
	int err = dmring_delivery_probe(ring, d);

	return err ? dmring_requests_fail(ring, m, &o->req, err) : no_room(ring, m, o);
}

static int route(struct dmring_ring *ring, struct dmring_member *m, struct dmring_service *service,
		 struct dmring_outgoing *o)
{
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_delivery d = delivery_of(m, o, &ident);
	int ret = DMRING_TAKEN;

	if (m->rpc.has_ordered && !o->mode &&
	    (d.flags & DMRING_REQUEST_ONE_WAY || !list_empty(&m->rpc.unsent)))
		ret = dmring_fifo_check(ring, m, &d, o);
	if (ret != DMRING_TAKEN)
		return ret;

	if (d.flags & DMRING_CALL_JOB && !dmring_jobs_have_room(m, &o->req))
		return refuse_job(ring, m, o, &d);
	if (!(d.flags & DMRING_REQUEST_EACH))
		return to_one(ring, m, service, o, &d);
	if (dmring_is_large(o->len))
		return large_to_each(ring, m, service, o, &d);
	return to_each(ring, m, service, o, &d);
}

/* Returns false if @name is invalid. */
static bool select_stats(const struct dmring_member *m, struct dmring_service *service,
			 const char *name, u64 now)
{
	if (service && dmring_stats_reselect(&m->ring->rpc->stats, service->stats, now))
		return true;
	return dmring_stats_select(m, service, name, now);
}

static int take_request(struct dmring_ring *ring, struct dmring_member *m,
			const struct dmring_input *in, struct dmring_outgoing *o)
{
	int err = parse_request(m, in, o);
	struct dmring_service *service;
	u64 now, until;

	if (err)
		return err;

	now = o->req.deadline ? ktime_get_ns() : dmring_rpc_batch_time(ring);
	service = dmring_services_find(ring, o->req.service);
	if (!select_stats(m, service, o->req.service, now))
		return -EINVAL;
	if (o->mode & DMRING_REQUEST_REPORT)
		return dmring_stats_report(m, &o->req, &o->body, o->len) ?: DMRING_TAKEN;
	if (o->mode & DMRING_REQUEST_CANCEL)
		return o->len ? -EINVAL : cancel(ring, m, o);

	until = o->req.deadline ?: U64_MAX;
	if (now >= until)
		return dmring_requests_fail(ring, m, &o->req, ETIMEDOUT);
	if (!dmring_rpc_is_its_turn(m))
		return not_its_turn(m, until);
	if (m->attached && is_over_limit(ring, m, o))
		return o->mode ? no_room(ring, m, o) : request_later(m, until);

	if (unlikely(o->req.flags & DMRING_REQUEST_RECEIPT)) {
		if (!dmring_handover_fit(ring, m, &o->req))
			return DMRING_TAKEN_LATER;
		o->req.deadline = 0;
	}
	return route(ring, m, service, o);
}

int dmring_requests_take(struct dmring_ring *ring, struct dmring_member *m,
			 const struct dmring_input *in, struct dmring_outgoing *o)
{
	int ret;

	lockdep_assert_held(&ring->lock);
	o->len = 0;
	o->stored = NULL;
	o->is_partial = false;
	if (in->type == DMRING_REC_REPLY) {
		ret = dmring_replies_take(ring, m, in, o);
		return ret == DMRING_TAKEN_BACK ? dmring_reroute_returned(ring, o->call) : ret;
	}

	if (in->type != DMRING_REC_REQUEST) {
		o->is_partial = true;
		ret = dmring_fifo_check(ring, m, NULL, o);
	} else if (m->rpc.head_is_stored) {
		ret = await_head(m);
	} else {
		ring->rpc->payer = m->proc.memcg;
		ret = take_request(ring, m, in, o);
		ring->rpc->payer = NULL;
	}

	if (ret != DMRING_TAKEN_LATER && !list_empty(&m->rpc.wait_node))
		dmring_rpc_unblock(m);
	return ret;
}

/*
 * Sending a request from the input to other hosts
 */

/* No direct link has the request @o. Store it for @c, or deliver it here if it is for each. */
static noinline void use_payload(struct dmring_ring *ring, struct dmring_member *m,
				 const struct dmring_outgoing *o, struct dmring_call *c)
{
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_delivery d = delivery_of(m, o, &ident);

	if (!c) {
		dmring_delivery_each(ring, dmring_services_find(ring, d.name), &d);
		return;
	}

	dmring_sent_save_ordered(m);
	dmring_sent_store(ring, m, c, &d, o->mode & DMRING_REQUEST_QUEUE);
}

static struct dmring_call *begin_call(struct dmring_ring *ring, struct dmring_member *m,
				      const struct dmring_outgoing *o)
{
	struct dmring_call *c = new_call(ring, m, &o->req);
	bool is_ordered = !(o->mode & DMRING_REQUEST_QUEUE);

	if (!c)
		return NULL;
	if (!o->peer || !m->attached) {
		use_payload(ring, m, o, c);
		return c;
	}

	c->in_channel = true;
	c->sent_at = o->peer->ch.tail.at;
	m->rpc.has_ordered |= is_ordered;
	m->rpc.has_unpushed_call |= is_ordered;
	return c;
}

static noinline struct dmring_call *begin_job(struct dmring_member *m,
					      const struct dmring_outgoing *o)
{
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_delivery d = delivery_of(m, o, &ident);
	struct dmring_call *c;

	/* The member's ordered requests must be listed in their order. */
	if (!(o->mode & DMRING_REQUEST_QUEUE))
		dmring_sent_save_ordered(m);

	c = accept_job(m, o, &d);
	if (!c)
		return NULL;

	c->is_copied = true;
	dmring_stored_order(c->stored);
	dmring_stored_sent(c->stored);
	return c;
}

int dmring_requests_sending(struct dmring_ring *ring, struct dmring_member *m,
			    struct dmring_outgoing *o)
{
	bool one_way = o->req.flags & DMRING_REQUEST_ONE_WAY;
	struct dmring_call *c;

	if (one_way && !dmring_handover_fit(ring, m, &o->req))
		return DMRING_TAKEN_LATER;

	if (!o->p.dest) {
		dmring_handover_taken(m, &o->req);
		use_payload(ring, m, o, NULL);
		return DMRING_TAKEN_OUT;
	}

	/* The choice of the host has just checked its quota. */
	c = one_way ? begin_job(m, o) : begin_call(ring, m, o);
	if (!c)
		return no_room(ring, m, o);

	c->spared_local = o->spares_local;
	dmring_call_describe(c, o->len, o->mode & DMRING_REQUEST_QUEUE);
	dmring_exchange_send(&ring->rpc->exchange, c, &o->p, ktime_get_ns());
	return DMRING_TAKEN_OUT;
}
