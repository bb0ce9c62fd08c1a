// SPDX-License-Identifier: GPL-2.0-only
/*
 * Choosing the server of a request, and writing the request to a local server's output space.
 * queue.h explains claims.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>

#include "queue.h"
#include "ring/user.h"

/* A request to all servers may copy at most this many bytes in total. */
#define EACH_BYTES	(2U << 20)
#define CANDIDATES	16U			/* servers whose loads are compared at most */
#define TURN_FRAGMENTS	2			/* written in one turn of their server */

/*
 * A server without space for a request of this length is full. A longer request must wait for its
 * turn instead of being repeated, or shorter ones would always take the space first.
 */
#define SHORT_MAX	1024U

/*
 * The state of one server
 */

enum verdict {
	FREE,
	NO_SHARE,	/* it has too many calls for this service, or too many jobs */
	OFFER_FULL,	/* this service is at its own limit */
	NO_CALLS,	/* it has DMRING_CALLS_MAX calls */
	AT_LIMIT,	/* it has its call_limit, or an older request gets its next call */
	CLOSED,		/* it has set is_full or is_paused */
	BEHIND,		/* it has a call_limit, and has not read the requests that have expired */
	CLAIMED,	/* an older request gets its space */
	NO_SPACE,
};

/* The output space for @len bytes of @d in one record */
static __always_inline u32 record_size(const struct dmring_delivery *d, u32 len)
{
	u32 heads = sizeof(struct dmring_rec) + sizeof(struct dmring_request);

	if (d->payload.ident)
		heads += sizeof(struct dmring_ident);
	return ALIGN(heads + len, DMRING_ALIGN);
}

/* The output space that @d needs. For a large request, that is the least for one fragment. */
static __always_inline u32 need_of(const struct dmring_delivery *d)
{
	if (dmring_is_large(d->payload.len))
		return DMRING_SPACE_MIN / 2;
	return record_size(d, d->payload.len);
}

static u32 len_without_headers(const struct dmring_delivery *d)
{
	return d->payload.len - DMRING_CALL_HEADERS_LEN(d->flags);
}

static __always_inline bool loses_headers(const struct dmring_offer *offer,
					  const struct dmring_delivery *d)
{
	return unlikely(d->flags & DMRING_CALL_HEADERS_MASK) && !offer->takes_headers;
}

/* Is @d one record for this server once it loses its headers, even if it is large with them? */
static noinline bool is_shortened(const struct dmring_offer *offer, const struct dmring_delivery *d)
{
	return loses_headers(offer, d) && !dmring_is_large(len_without_headers(d)) &&
	       dmring_out_fits(offer->member, record_size(d, len_without_headers(d)));
}

bool dmring_delivery_has_fragments(const struct dmring_offer *offer,
				   const struct dmring_delivery *d)
{
	return dmring_is_large(d->payload.len) && !is_shortened(offer, d);
}

/*
 * @since: claims count from this pass on. @asks: ask servers to ring, and claim them. @probes: the
 * number of servers that were passed over
 */
struct search {
	const struct dmring_delivery *d;
	struct dmring_pick *best;
	u64 since;
	u32 need;
	u32 probes;
	bool asks;
};

static noinline bool has_space_if_shortened(const struct search *s,
					    const struct dmring_offer *offer)
{
	return dmring_out_has_space(offer->member, record_size(s->d, len_without_headers(s->d)));
}

static __always_inline bool has_space(const struct search *s, const struct dmring_offer *offer)
{
	if (loses_headers(offer, s->d) && is_shortened(offer, s->d))
		return has_space_if_shortened(s, offer);
	return dmring_out_has_space(offer->member, s->need);
}

/* A pushed request, and one to each server, cannot wait for another server. */
static __always_inline bool ignores_pause(const struct dmring_delivery *d)
{
	return d->is_pushed || d->is_unlimited || d->flags & DMRING_REQUEST_EACH;
}

static noinline bool is_offer_full(const struct search *s, const struct dmring_offer *offer)
{
	if (ignores_pause(s->d))
		return false;
	if (s->d->flags & DMRING_REQUEST_ONE_WAY)
		return dmring_limits_stop_jobs(offer);
	return offer->claim >= s->since || dmring_limits_stop_calls(offer);
}

/* The server holds at least as many requests as its call_limit says. */
static noinline enum verdict judge_limit(const struct search *s, const struct dmring_offer *offer,
					 u32 limit)
{
	offer->member->rpc.call_limit = limit;
	if (dmring_limits_stop_member(offer->member))
		return AT_LIMIT;
	return is_offer_full(s, offer) ? OFFER_FULL : FREE;
}

/*
 * A member holds at most DMRING_CALLS_MAX calls, and as many jobs. It has @held of one kind. If it
 * offers several services, each gets only a share, so that one cannot starve the others.
 */
static __always_inline bool has_share(const struct dmring_offer *offer, u32 own, u32 held)
{
	return list_is_singular(&offer->member->rpc.offers) ||
	       dmring_share_allows(own, DMRING_CALLS_MAX - held);
}

static noinline enum verdict judge_one_way(const struct search *s, const struct dmring_offer *offer)
{
	u32 held = offer->member->rpc.party.jobs;

	if (s->d->flags & DMRING_REQUEST_EACH)
		return FREE;
	if (is_offer_full(s, offer))
		return OFFER_FULL;
	if (held >= DMRING_CALLS_MAX || !has_share(offer, offer->load.jobs, held))
		return NO_SHARE;
	return FREE;
}

static __always_inline enum verdict judge_calls(const struct search *s,
						const struct dmring_offer *offer)
{
	struct dmring_member *m = offer->member;
	u32 held = m->rpc.party.calls[DMRING_CALL_SERVER].count, calls = held - m->rpc.party.jobs;
	u32 limit = READ_ONCE(m->slot.user->call_limit);
	enum verdict verdict;

	/* This comes first, because it claims nothing that the other services need. */
	if (unlikely(offer->call_limit || offer->claim >= s->since) && is_offer_full(s, offer))
		return OFFER_FULL;

	if (calls >= DMRING_CALLS_MAX)
		return NO_CALLS;
	if (!has_share(offer, offer->load.calls - offer->load.jobs, calls))
		return NO_SHARE;
	if (m->rpc.call_claim >= s->since)
		return AT_LIMIT;
	if (!limit || s->d->is_pushed)
		return FREE;

	verdict = held >= limit ? judge_limit(s, offer, limit) : FREE;
	if (verdict != FREE)
		return verdict;
	return offer->load.failures && dmring_out_head(m) != m->out.tail ? BEHIND : FREE;
}

/* While replies to a server's own calls wait for its space, new requests would starve them. */
static __always_inline enum verdict judge(const struct search *s, const struct dmring_offer *offer)
{
	struct dmring_member *m = offer->member;
	enum verdict verdict;

	verdict = s->d->flags & DMRING_REQUEST_ONE_WAY ? judge_one_way(s, offer) :
							 judge_calls(s, offer);
	if (verdict != FREE)
		return verdict;

	if (unlikely(READ_ONCE(m->slot.user->is_full))) {
		m->rpc.is_full = true;
		return CLOSED;
	}

	if (unlikely(m->rpc.is_paused) && !ignores_pause(s->d))
		return CLOSED;

	if (m->rpc.incoming || m->rpc.space_claim >= s->since)
		return CLAIMED;
	return !dmring_replies_congested(m) && has_space(s, offer) ? FREE : NO_SPACE;
}

/*
 * Ask a server that must read to ring the doorbell when it has. Then check it again, in case it
 * read just before it saw that request.
 */
static enum verdict judge_and_ask(const struct search *s, const struct dmring_offer *offer)
{
	enum verdict verdict = judge(s, offer);

	if (verdict != NO_SPACE && verdict != BEHIND)
		return verdict;
	return dmring_out_request_kick(offer->member) ? judge(s, offer) : verdict;
}

static void claim(const struct dmring_delivery *d, struct dmring_offer *offer, enum verdict verdict)
{
	struct dmring_member *m = offer->member;
	u64 pass = m->ring->rpc->queue.pass;

	if (verdict == NO_CALLS || verdict == AT_LIMIT || verdict == BEHIND)
		m->rpc.call_claim = pass;
	else if (verdict != FREE && verdict != NO_SHARE && verdict != OFFER_FULL)
		m->rpc.space_claim = pass;
	else if (verdict != FREE && d->precedes_calls)
		offer->claim = pass;
}

/* Like judge_and_ask(), and note what the request would wait for. */
static noinline enum verdict judge_and_claim(const struct search *s, struct dmring_offer *offer)
{
	enum verdict verdict = judge_and_ask(s, offer);

	s->best->is_limited |= verdict == AT_LIMIT || verdict == CLOSED || verdict == BEHIND ||
			       verdict == OFFER_FULL;
	s->best->is_busy |= s->best->is_limited || verdict == CLAIMED;
	s->best->is_busy |= verdict == NO_SPACE && s->d->payload.len > SHORT_MAX;

	if (s->d->claims)
		claim(s->d, offer, verdict);
	return verdict;
}

/*
 * Choosing
 */

/* The clock is read only for a server that has failed. */
static u64 now_for(const struct dmring_offer *offer)
{
	return unlikely(offer->load.avoid_until) ? ktime_get_ns() : 0;
}

static __always_inline bool can_ever_take(const struct search *s, const struct dmring_offer *offer)
{
	if (dmring_is_large(s->d->payload.len) ? dmring_member_reassembles(offer->member) :
						 dmring_out_fits(offer->member, s->need))
		return true;
	return is_shortened(offer, s->d);
}

/* Make @offer the best server if it is. Returns true if it is healthy and has space. */
static __always_inline bool consider(struct search *s, struct dmring_offer *offer)
{
	u32 rank = dmring_load_rank(&offer->load, 1, now_for(offer));

	if (!can_ever_take(s, offer)) {
		s->best->err = s->best->err == ESRCH ? EMSGSIZE : s->best->err;
		return false;
	}
	s->best->err = EAGAIN;
	if ((s->asks ? judge_and_claim(s, offer) : judge(s, offer)) != FREE) {
		rank = rank < DMRING_RANK_FULL ? DMRING_RANK_FULL : DMRING_RANK_NONE;
		offer = NULL;
	}
	if (rank < s->best->rank) {
		s->best->offer = offer;
		s->best->rank = rank;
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
		if (offer->member != s->d->sender && consider(s, offer))
			candidates++;
		else
			s->probes++;
		if (!s->best->rank)
			return;
	}
}

void dmring_delivery_choose(struct dmring_ring *ring, struct dmring_service *service,
			    const struct dmring_delivery *d, struct dmring_pick *pick)
{
	const struct dmring_call_queue *q = &ring->rpc->queue;
	struct search s = { d, pick, d->in_pass ? q->pass : q->done, need_of(d) };

	lockdep_assert_held(&ring->lock);
	*pick = (struct dmring_pick){ .rank = DMRING_RANK_NONE, .err = ESRCH };
	if (!service)
		return;
	if (d->is_pushed)
		s.since = U64_MAX;

	search(&s, service);
	s.asks = !pick->offer && pick->err == EAGAIN;
	if (s.asks)
		search(&s, service);
	ring->pump.cost += s.probes * DMRING_OFFER_COST;
}

void dmring_delivery_choose_host(struct dmring_ring *ring, const struct dmring_delivery *d,
				 struct dmring_pick *pick)
{
	const struct dmring_caller *limited = NULL;
	struct dmring_choice choice = {
		.now = ktime_get_ns(), .rank = pick->rank, .len = len_without_headers(d),
		.one_way = d->flags & DMRING_REQUEST_ONE_WAY, .moved = d->is_moved,
	};

	choice.unlimited = d->is_unlimited;
	if (d->sender && dmring_user_is_limited(ring, d->sender))
		limited = &d->sender->user->caller;
	pick->node = dmring_exchange_choose(&ring->rpc->exchange, d->name, limited, &choice);
	if (pick->node)
		return;

	pick->is_limited |= choice.limited;
	pick->is_busy |= choice.limited;
	if (choice.limited)
		pick->err = EAGAIN;
	else if (choice.served && pick->err != EAGAIN)
		pick->err = EBUSY;
	else if (choice.too_large && pick->err == ESRCH)
		pick->err = EMSGSIZE;
}

void dmring_delivery_choose_self(struct dmring_ring *ring, const struct dmring_delivery *d,
				 struct dmring_pick *pick)
{
	struct dmring_delivery own = *d;

	if (!(d->flags & DMRING_REQUEST_SELF) || !(d->flags & DMRING_REQUEST_ONE_WAY) || !d->sender)
		return;

	/* The sender's handover follows the request into the same output space. */
	if (d->flags & DMRING_REQUEST_RECEIPT && !d->in_pass) {
		pick->err = dmring_delivery_probe(ring, d) ?: EAGAIN;
		pick->is_busy = true;
		return;
	}

	own.sender = NULL;
	dmring_delivery_choose(ring, dmring_services_find(ring, d->name), &own, pick);
}

bool dmring_delivery_try(struct dmring_ring *ring, struct dmring_offer *offer,
			 const struct dmring_delivery *d)
{
	const struct search s = { d, .since = ring->rpc->queue.pass, .need = need_of(d) };
	enum verdict verdict = judge_and_ask(&s, offer);

	claim(d, offer, verdict);
	return verdict == FREE;
}

static int probe_hosts(struct dmring_ring *ring, const struct dmring_delivery *d)
{
	const struct dmring_offers *offers = &ring->rpc->exchange.offers;
	const struct dmring_host_offer *h = dmring_offers_first(offers, d->name);
	int err = h ? EMSGSIZE : ESRCH;

	for (; h; h = dmring_offers_next(h))
		if (!dmring_is_large(len_without_headers(d)) || h->flags & DMRING_SERVERS_LARGE)
			return 0;
	return err;
}

int dmring_delivery_probe(struct dmring_ring *ring, const struct dmring_delivery *d)
{
	const struct dmring_service *service = dmring_services_find(ring, d->name);
	const struct search s = { d, .need = need_of(d) };
	const struct dmring_offer *offer;
	int err = probe_hosts(ring, d);

	if (!err || !service)
		return err;

	list_for_each_entry(offer, &service->offers, node) {
		ring->pump.cost += DMRING_OFFER_COST;
		if (offer->member == d->sender && !(d->flags & DMRING_REQUEST_SELF))
			continue;
		if (can_ever_take(&s, offer))
			return 0;
		err = EMSGSIZE;
	}
	return err;
}

/*
 * Writing
 */

/* Write one record, for which there is space. Returns its position. */
static __always_inline u64 put_record(struct dmring_member *m, const struct dmring_delivery *d,
				      u32 handle, u64 cap, bool may_return)
{
	struct dmring_request req = {
		.cap = cap, .service = handle, .flags = d->flags & ~DMRING_REQUEST_LOCAL,
		.deadline = dmring_deadline_by(d->deadline, m->proc.clock_ahead),
		.may_return = may_return,
	};
	struct dmring_out out = {
		.type = DMRING_REC_REQUEST, .ident = d->payload.ident, .head = &req,
		.head_len = sizeof(req), .body = d->payload.body, .len = d->payload.len,
	};

	return dmring_out_put(m, &out);
}

static __always_inline void assign(struct dmring_ring *ring, struct dmring_offer *offer,
				   struct dmring_call *c, u64 out_at)
{
	ring->rpc->exchange.served++;
	/* Servers with equal loads take turns. */
	list_move_tail(&offer->node, &offer->service->offers);
	if (!c)
		return;

	dmring_exchange_assign(c, &offer->member->rpc.party, out_at);
	dmring_call_count_in(c, &offer->load, now_for(offer));
	dmring_rpc_busy_changed(ring);
}

/* The capability that the server of @offer gets for @c, which may be NULL */
static __always_inline u64 cap_for(const struct dmring_offer *offer, struct dmring_call *c)
{
	if (!c || !(c->flags & DMRING_REQUEST_ONE_WAY))
		return c ? c->no : 0;

	c->ends_when_seen = !dmring_member_serves(offer->member, DMRING_SERVING_ENDS_JOBS);
	if (!c->ends_when_seen)
		return c->no;

	dmring_unseen_watch(offer->member);
	return 0;
}

static noinline u64 put_payload(const struct dmring_offer *offer, const struct dmring_delivery *d,
				u64 cap, bool may_return)
{
	struct dmring_delivery bare = *d;

	bare.payload.len = len_without_headers(d);
	bare.flags &= ~DMRING_CALL_HEADERS_MASK;
	return put_record(offer->member, &bare, offer->handle, cap, may_return);
}

/* Nothing that the client has sent later depends on the place of such a call. */
static bool is_unordered(const struct dmring_delivery *d, const struct dmring_call *c)
{
	return dmring_call_is_ours(c) ? d->is_queued : dmring_call_peer_says(c, DMRING_NO_QUEUES);
}

void dmring_delivery_put(struct dmring_ring *ring, struct dmring_offer *offer,
			 const struct dmring_delivery *d, struct dmring_call *c)
{
	u64 cap = cap_for(offer, c);
	bool may_return = cap && dmring_member_reassembles(offer->member) && is_unordered(d, c);
	u64 at = loses_headers(offer, d) ? put_payload(offer, d, cap, may_return) :
		 put_record(offer->member, d, offer->handle, cap, may_return);

	assign(ring, offer, c, at);
}

/* Write the next @len bytes of @s to its server. Returns the record's position. */
static u64 put_fragment(struct dmring_ring *ring, struct dmring_stored *s, u32 len)
{
	struct dmring_delivery d;

	dmring_stored_describe(ring, s, &d);
	d.payload.body.off += s->done;
	d.payload.len = len;

	s->done += len;
	if (s->done < s->end)
		d.flags |= DMRING_FRAGMENT;
	/* The last fragment has the length of all headers, if the server gets them. */
	if (s->done < s->len)
		d.flags &= ~DMRING_CALL_HEADERS_MASK;
	return put_record(s->server, &d, s->handle, s->no, false);
}

void dmring_delivery_begin(struct dmring_ring *ring, struct dmring_offer *offer,
			   struct dmring_stored *s)
{
	struct dmring_call *c = s->flags & DMRING_REQUEST_EACH ? NULL : s->call;

	lockdep_assert_held(&ring->lock);
	s->call->fragmented = true;
	s->no = cap_for(offer, c);
	s->end = s->len - (offer->takes_headers ? 0 : DMRING_CALL_HEADERS_LEN(s->flags));
	s->handle = offer->handle;
	s->server = offer->member;
	s->server->rpc.incoming = s;
	assign(ring, offer, c, U64_MAX);

	/* The first fragment must be there before the server can withdraw its offer. */
	put_fragment(ring, s, DMRING_SPACE_MIN / 2 - DMRING_FRAGMENT_HEADS);
	dmring_idset_set(&ring->active, s->server->id);
}

/* The last fragment of @s is at @out_at. */
static void end_incoming(struct dmring_ring *ring, struct dmring_stored *s, u64 out_at)
{
	struct dmring_member *m = s->server;
	struct dmring_call *c = s->call;

	if (c)
		c->out_at = out_at;
	if (c && c->ends_when_seen)
		dmring_unseen_watch(m);

	s->server = NULL;
	m->rpc.incoming = NULL;
	dmring_stored_unorder(s);
	dmring_rpc_retry(ring);

	/* In case the server never sees the request, a copy stays unless the client has one. */
	if (!c || (!s->backlog && (!s->owner || s->flags & DMRING_REQUEST_QUEUE)))
		dmring_stored_free(ring, s);
}

/* @s is for each server, and has not ended. */
static struct dmring_stored *leave_server(struct dmring_ring *ring, struct dmring_stored *s)
{
	s->server->rpc.incoming = NULL;
	s->server = NULL;
	dmring_rpc_retry(ring);
	return s;
}

struct dmring_stored *dmring_delivery_continue(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_stored *s = m->rpc.incoming;
	int i;

	for (i = 0; i < TURN_FRAGMENTS; i++) {
		u32 len = min(s->end - s->done, dmring_fragment_for(m));
		u64 at;

		if (!dmring_out_has_space(m, len + DMRING_FRAGMENT_HEADS)) {
			dmring_replies_want_space(ring, m);
			return NULL;
		}

		at = put_fragment(ring, s, len);
		if (s->done < s->end)
			continue;
		if (s->call && s->flags & DMRING_REQUEST_EACH)
			return leave_server(ring, s);

		end_incoming(ring, s, at);
		return NULL;
	}

	dmring_idset_set(&ring->active, m->id);
	return NULL;
}

/*
 * Short requests to each server. They are never stored, and ignore claims.
 */

/*
 * Would a copy for each server be too much work? All copies are made without releasing ring->lock,
 * so their total size is limited.
 */
static bool each_is_too_much(const struct dmring_service *service, u32 need)
{
	return service && (u64)need * service->members > EACH_BYTES;
}

int dmring_delivery_check_each(struct dmring_ring *ring, struct dmring_service *service,
			       const struct dmring_delivery *d)
{
	const struct search s = { d, .since = U64_MAX, .need = need_of(d) };
	struct dmring_offer *offer;

	if (each_is_too_much(service, s.need))
		return -EMSGSIZE;
	if (!service)
		return 0;

	ring->pump.cost += service->members * DMRING_OFFER_COST;
	list_for_each_entry(offer, &service->offers, node) {
		if (offer->member == d->sender || !can_ever_take(&s, offer))
			continue;
		if (judge_and_ask(&s, offer) != FREE)
			return -EAGAIN;
	}
	return 0;
}

u32 dmring_delivery_each(struct dmring_ring *ring, struct dmring_service *service,
			 const struct dmring_delivery *d)
{
	const struct search s = { d, .since = U64_MAX, .need = need_of(d) };
	u32 left = service ? service->members : 0, missed = 0;
	struct dmring_offer *offer, *next;

	lockdep_assert_held(&ring->lock);
	if (!service)
		return 0;
	if (each_is_too_much(service, s.need))
		return service->members;
	/* Delivery moves a server to the end of the list, so stop after one round. */
	list_for_each_entry_safe(offer, next, &service->offers, node) {
		if (!left--)
			break;
		if (offer->member == d->sender)
			continue;
		if (judge_and_ask(&s, offer) == FREE)
			dmring_delivery_put(ring, offer, d, NULL);
		else
			missed++;
	}
	ring->pump.cost += missed * DMRING_OFFER_COST;
	return missed;
}
