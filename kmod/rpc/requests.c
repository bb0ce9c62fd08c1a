// SPDX-License-Identifier: GPL-2.0-only
/*
 * Routing of requests: from the client's input space straight into a local server's output space,
 * or as unicasts to another host.
 *
 * A request that cannot be delivered now stays at the head of the client's input space. It blocks
 * the client's later input, except replies, which overtake it. A delivered request has a call entry
 * (core/rpc/calls.h) until it ends.
 *
 * When a server leaves, the requests it was serving end at once, except those whose replies are
 * still in its input. Unread requests are still in its output space. After the server is drained,
 * these go to another server if the client marked them idempotent.
 *
 * Locking: ring->lock. Headers are copied out of the input space once, then checked.
 */
#include <linux/ktime.h>

#include "requests.h"
#include "ring/user.h"

/* A request to all servers may copy at most this many bytes in total. */
#define EACH_BYTES	(2U << 20)
#define OFFER_COST	64U			/* cost of checking one offer, as bytes copied */
#define CANDIDATES	16U			/* servers whose loads are compared at most */

/*
 * Delivering a request to a local server
 */

void dmring_delivery_init(struct dmring_delivery *d, u32 flags, u64 deadline,
			  const struct dmring_ident *ident, const struct dmring_source *body,
			  u32 len)
{
	*d = (struct dmring_delivery){
		.deadline = deadline,
		.req = { .flags = flags },
		.out = {
			.type = DMRING_REC_REQUEST, .ident = ident, .head_len = sizeof(d->req),
			.body = *body, .len = len,
		},
	};
	d->out.head = &d->req;
}

/*
 * May the server take another call for this service? A member holds at most DMRING_CALLS_MAX calls.
 * If it offers several services, each gets only a share, so that one cannot starve the others.
 */
static bool may_hold(const struct dmring_offer *offer)
{
	const struct dmring_member *m = offer->member;
	u32 free = DMRING_CALLS_MAX - m->rpc.party.calls[DMRING_CALL_SERVER].count;

	if (list_is_singular(&m->rpc.offers))
		return free;
	return dmring_share_allows(offer->load.calls, free);
}

/*
 * Can the server take a request of @need bytes now? Not while replies to its own calls wait for its
 * output space, because new requests would starve those replies.
 */
static bool accepts(const struct dmring_offer *offer, u32 need, bool one_way)
{
	return !dmring_replies_congested(offer->member) &&
	       dmring_out_has_space(offer->member, need) && (one_way || may_hold(offer));
}

/*
 * Ask a full server to ring the doorbell when it has read. Then check it again, in case it read
 * just before it saw that request.
 */
static bool accepts_after_kick(const struct dmring_offer *offer, u32 need, bool one_way)
{
	return dmring_out_request_kick(offer->member) && accepts(offer, need, one_way);
}

/* The clock is read only for a server that has failed. */
static u64 now_for(const struct dmring_offer *offer)
{
	return unlikely(offer->load.avoid_until) ? ktime_get_ns() : 0;
}

/* @kicks: ask full servers to ring. @probes: the number of servers that were passed over */
struct search {
	const struct dmring_member *except;
	u32 need;
	bool one_way;
	bool kicks;
	u32 probes;
	struct dmring_pick best;
};

/* Make @offer the best server if it is. Returns true if it is healthy and has space. */
static __always_inline bool consider(struct search *s, struct dmring_offer *offer)
{
	u32 rank = dmring_load_rank(&offer->load, 1, now_for(offer));

	if (!dmring_out_fits(offer->member, s->need)) {
		s->best.err = s->best.err == ESRCH ? EMSGSIZE : s->best.err;
		return false;
	}
	s->best.err = EAGAIN;
	if (!accepts(offer, s->need, s->one_way) &&
	    !(s->kicks && accepts_after_kick(offer, s->need, s->one_way))) {
		rank = rank < DMRING_RANK_FULL ? DMRING_RANK_FULL : DMRING_RANK_NONE;
		offer = NULL;
	}
	if (rank < s->best.rank) {
		s->best.offer = offer;
		s->best.rank = rank;
	}
	return rank < DMRING_RANK_FULL;
}

/*
 * A service may have thousands of servers, so only the first CANDIDATES usable ones are compared.
 * The next search begins after them.
 */
static __always_inline void search(struct search *s, struct dmring_service *service)
{
	struct dmring_offer *offer;
	u32 candidates = 0;

	list_for_each_entry(offer, &service->offers, node) {
		if (candidates == CANDIDATES) {
			list_rotate_to_front(&offer->node, &service->offers);
			return;
		}
		if (offer->member != s->except && consider(s, offer))
			candidates++;
		else
			s->probes++;
		if (!s->best.rank)
			return;
	}
}

struct dmring_pick dmring_delivery_choose(struct dmring_ring *ring, struct dmring_service *service,
					  const struct dmring_member *except, u32 need,
					  bool one_way)
{
	struct search s = {
		except, need, one_way, .best = { .rank = DMRING_RANK_NONE, .err = ESRCH },
	};

	lockdep_assert_held(&ring->lock);
	if (!service)
		return s.best;
	search(&s, service);
	s.kicks = !s.best.offer && s.best.err == EAGAIN;
	if (s.kicks)
		search(&s, service);
	ring->pump.cost += s.probes * OFFER_COST;
	ring->rpc->probes += s.probes;
	return s.best;
}

void dmring_delivery_put(struct dmring_ring *ring, struct dmring_offer *offer,
			 struct dmring_delivery *d, struct dmring_call *c)
{
	struct dmring_rpc *rpc = ring->rpc;
	struct dmring_member *m = offer->member;
	u64 at;

	lockdep_assert_held(&ring->lock);
	d->req.service = offer->handle;
	d->req.deadline = dmring_deadline_by(d->deadline, m->proc.clock_ahead);
	d->req.cap = c ? c->no : 0;
	at = dmring_out_put(m, &d->out);
	rpc->exchange.served++;
	/* Servers with equal loads take turns. */
	list_move_tail(&offer->node, &offer->service->offers);
	if (!c)
		return;
	dmring_exchange_assign(c, &m->rpc.party, at);
	dmring_call_count_in(c, &offer->load, now_for(offer));
	dmring_services_busy(ring);
}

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

struct dmring_call *dmring_call_new(struct dmring_ring *ring, struct dmring_member *m,
				    const struct dmring_in_request *req)
{
	struct dmring_call *c;

	lockdep_assert_held(&ring->lock);
	if (!has_share(ring, m))
		return NULL;
	/* A member that has left receives no reply, so its call has no client. */
	c = dmring_exchange_begin(&ring->rpc->exchange, m->attached ? &m->rpc.party : NULL,
				  req->cookie, req->flags, req->deadline, dmring_call_random());
	if (c)
		dmring_call_charge(c, &m->user->caller);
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

int dmring_requests_fail(struct dmring_ring *ring, struct dmring_member *m,
			 const struct dmring_in_request *req, u32 error)
{
	bool one_way = req->flags & DMRING_REQUEST_ONE_WAY;

	lockdep_assert_held(&ring->lock);
	if (m->attached && !dmring_replies_end(m, req->cookie, one_way, error, DMRING_REPLY_RING)) {
		dmring_replies_want_space(ring, m);
		return DMRING_TAKEN_LATER;
	}
	ring->rpc->exchange.begun++;
	ring->rpc->exchange.failed++;
	return DMRING_TAKEN;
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

/* All local servers are full. Make the request wait for one, or fail it if it may not wait. */
static int all_full(struct dmring_ring *ring, struct dmring_member *m,
		    struct dmring_service *service, const struct dmring_in_request *req)
{
	bool one_way = req->flags & DMRING_REQUEST_ONE_WAY;
	u64 until = wait_limit(ring, m, req);

	if (!until)
		return dmring_requests_fail(ring, m, req, EAGAIN);
	dmring_rpc_wait_for(m, service, one_way ? DMRING_WAIT_ONE_WAY : DMRING_WAIT_CALL, until);
	return DMRING_TAKEN_LATER;
}

int dmring_requests_too_many(struct dmring_ring *ring, struct dmring_member *m,
			     const struct dmring_in_request *req)
{
	u64 until = wait_limit(ring, m, req);

	lockdep_assert_held(&ring->lock);
	if (!until)
		return dmring_requests_fail(ring, m, req, EAGAIN);
	dmring_rpc_wait(m, &ring->rpc->table_waiters, until);
	return DMRING_TAKEN_LATER;
}

static bool reserved_zero(const struct dmring_in_request *req)
{
	return !req->reserved[0] && !req->reserved[1] && !req->reserved[2];
}

static int check_request(const struct dmring_in_request *req, u32 len)
{
	if (req->flags & ~DMRING_REQUEST_FLAGS || !reserved_zero(req))
		return -EINVAL;
	if (req->flags & DMRING_REQUEST_EACH && !(req->flags & DMRING_REQUEST_ONE_WAY))
		return -EINVAL;
	return len - sizeof(*req) > DMRING_DIRECT_MAX ? -EMSGSIZE : 0;
}

static void request_out(struct dmring_ring *ring, struct dmring_outgoing *o)
{
	o->p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_REQUEST, .flags = o->req.flags, .from = ring->cfg.node,
	};
	memcpy(o->p.name, o->req.service, sizeof(o->p.name));
}

/*
 * Choose a host that is better than the @local server. Returns false if there is none. If hosts
 * serve the name, but each has too many of our requests in flight, @local->err becomes EBUSY,
 * unless it is EAGAIN.
 */
static bool choose_host(struct dmring_ring *ring, const struct dmring_member *m,
			struct dmring_outgoing *o, struct dmring_pick *local)
{
	struct dmring_caller *limited = dmring_user_is_limited(ring, m) ? &m->user->caller : NULL;
	struct dmring_choice choice = { .now = ktime_get_ns(), .rank = local->rank };
	u32 node = dmring_exchange_choose(&ring->rpc->exchange, o->req.service, limited, &choice);

	if (!node) {
		local->err = choice.served && local->err != EAGAIN ? EBUSY : local->err;
		return false;
	}
	request_out(ring, o);
	o->p.dest = node;
	o->spares_local = local->offer;
	return true;
}

/* No local or remote server can take the request, for reason @err. */
static int no_server(struct dmring_ring *ring, struct dmring_member *m,
		     struct dmring_service *service, const struct dmring_in_request *req, int err)
{
	if (err == EAGAIN)
		return all_full(ring, m, service, req);
	if (err == EBUSY)
		return dmring_requests_too_many(ring, m, req);
	return dmring_requests_fail(ring, m, req, err);
}

/* May a local service get another entry of the call table? */
static bool service_has_share(const struct dmring_ring *ring, const struct dmring_service *service)
{
	const struct dmring_exchange *x = &ring->rpc->exchange;

	return !dmring_exchange_is_crowded(x) ||
	       dmring_exchange_service_fits(x, dmring_rpc_busy(service));
}

/* Send to one server. Returns an enum dmring_taken. */
static int to_one(struct dmring_ring *ring, struct dmring_member *m,
		  struct dmring_service *service, struct dmring_outgoing *o,
		  struct dmring_delivery *d)
{
	bool one_way = o->req.flags & DMRING_REQUEST_ONE_WAY;
	struct dmring_call *c = NULL;
	struct dmring_pick local;

	local = dmring_delivery_choose(ring, service, m, dmring_out_need(&d->out), one_way);
	if (local.rank && ring->rpc->exchange.offers.oldest && choose_host(ring, m, o, &local))
		return DMRING_TAKEN_OUT;
	if (!local.offer)
		return no_server(ring, m, service, &o->req, local.err);
	if (!one_way) {
		c = service_has_share(ring, service) ? dmring_call_new(ring, m, &o->req) : NULL;
		if (!c)
			return dmring_requests_too_many(ring, m, &o->req);
	}
	dmring_delivery_put(ring, local.offer, d, c);
	return DMRING_TAKEN;
}

/* Does every local server that can ever fit the request have space now? */
static bool each_has_space(struct dmring_service *service, const struct dmring_member *m, u32 need)
{
	struct dmring_offer *offer;

	if (!service)
		return true;
	list_for_each_entry(offer, &service->offers, node) {
		if (offer->member == m || !dmring_out_fits(offer->member, need))
			continue;
		if (!accepts(offer, need, true) &&
		    !accepts_after_kick(offer, need, true))
			return false;
	}
	return true;
}

/*
 * Would a copy for each server be too much work? All copies are made without releasing ring->lock,
 * so their total size is limited.
 */
static bool each_is_too_much(const struct dmring_service *service, u32 need)
{
	return service && (u64)need * service->members > EACH_BYTES;
}

u32 dmring_delivery_each(struct dmring_ring *ring, struct dmring_service *service,
			 const struct dmring_member *except, struct dmring_delivery *d)
{
	u32 need = dmring_out_need(&d->out), left = service ? service->members : 0, missed = 0;
	struct dmring_offer *offer, *next;

	lockdep_assert_held(&ring->lock);
	if (!service)
		return 0;
	if (each_is_too_much(service, need))
		return service->members;
	/* Delivery moves a server to the end of the list, so stop after one round. */
	list_for_each_entry_safe(offer, next, &service->offers, node) {
		if (!left--)
			break;
		if (offer->member == except)
			continue;
		if (dmring_out_fits(offer->member, need) && accepts(offer, need, true))
			dmring_delivery_put(ring, offer, d, NULL);
		else
			missed++;
	}
	ring->pump.cost += missed * OFFER_COST;
	return missed;
}

static int to_each(struct dmring_ring *ring, struct dmring_member *m,
		   struct dmring_service *service, struct dmring_outgoing *o,
		   struct dmring_delivery *d)
{
	bool has_local = service && service->members;

	if (each_is_too_much(service, dmring_out_need(&d->out)))
		return dmring_requests_fail(ring, m, &o->req, EMSGSIZE);
	/* Charge the pump's budget for checking each server. */
	ring->pump.cost += has_local ? service->members * OFFER_COST : 0;
	if (!each_has_space(service, m, dmring_out_need(&d->out)))
		return all_full(ring, m, service, &o->req);
	if (dmring_offers_first(&ring->rpc->exchange.offers, o->req.service)) {
		request_out(ring, o);
		o->p.arg = o->req.cookie;
		o->p.member = m->sender;
		return DMRING_TAKEN_OUT;
	}
	if (!has_local)
		return dmring_requests_fail(ring, m, &o->req, ESRCH);
	if (dmring_delivery_each(ring, service, m, d))
		return dmring_requests_fail(ring, m, &o->req, EMSGSIZE);
	return DMRING_TAKEN;
}

/*
 * Must @m read before it may send this request? It must if its replies or errors no longer fit in
 * its output space. Otherwise a client that keeps sending would lose replies, or fill the call
 * table with unread errors.
 */
static bool is_over_limit(struct dmring_ring *ring, struct dmring_member *m,
			  const struct dmring_in_request *req)
{
	return m->rpc.party.ended.count >= DMRING_CALLS_MAX ||
	       (m->rpc.congested_at && !(req->flags & DMRING_REQUEST_ONE_WAY) &&
		dmring_replies_wait(ring, m));
}

static int take_request(struct dmring_ring *ring, struct dmring_member *m,
			const struct dmring_source *src, u32 len, struct dmring_outgoing *o)
{
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_service *service;
	struct dmring_delivery d;
	bool fail_fast;
	u64 until;
	int err;

	if (len < sizeof(o->req))
		return -EINVAL;
	o->body = *src;
	dmring_source_take(&o->body, &o->req, sizeof(o->req));
	o->req.deadline = dmring_deadline_by(o->req.deadline, -m->proc.clock_ahead);
	/* DMRING_REQUEST_RETURN means to fail instead of waiting. The server does not see it. */
	fail_fast = o->req.flags & DMRING_REQUEST_RETURN;
	o->req.flags &= ~DMRING_REQUEST_RETURN;
	err = check_request(&o->req, len);
	if (err)
		return err;
	/* The name needs validating only if it is not that of a local service. */
	service = dmring_services_find(ring, o->req.service);
	if (!service && !dmring_service_name_ok(o->req.service))
		return -EINVAL;
	until = o->req.deadline ?: U64_MAX;
	if (o->req.deadline && ktime_get_ns() >= o->req.deadline)
		return dmring_requests_fail(ring, m, &o->req, ETIMEDOUT);
	if (!dmring_rpc_is_its_turn(m))
		return not_its_turn(m, until);
	if (m->attached && is_over_limit(ring, m, &o->req))
		return fail_fast ? dmring_requests_fail(ring, m, &o->req, EAGAIN) :
				   request_later(m, until);
	o->len = len - sizeof(o->req);
	dmring_delivery_init(&d, o->req.flags, o->req.deadline,
			     dmring_ring_ident(ring, &ident), &o->body, o->len);
	if (o->req.flags & DMRING_REQUEST_EACH)
		return to_each(ring, m, service, o, &d);
	err = to_one(ring, m, service, o, &d);
	if (err == DMRING_TAKEN_LATER && fail_fast)
		return dmring_requests_fail(ring, m, &o->req, EAGAIN);
	return err;
}

int dmring_requests_take(struct dmring_ring *ring, struct dmring_member *m, u16 type,
			 const struct dmring_source *src, u32 len, struct dmring_outgoing *o)
{
	int ret;

	lockdep_assert_held(&ring->lock);
	o->len = 0;
	if (type == DMRING_REC_REQUEST) {
		ring->rpc->payer = m->proc.memcg;
		ret = take_request(ring, m, src, len, o);
		ring->rpc->payer = NULL;
		if (ret != DMRING_TAKEN_LATER)
			dmring_rpc_unblock(m);
		return ret;
	}
	ret = dmring_replies_take(ring, m, src, len, o);
	if (ret != DMRING_TAKEN_LATER) {
		m->rpc.reply_since = 0;
		dmring_rpc_unblock_reply(m);
	}
	return ret;
}
