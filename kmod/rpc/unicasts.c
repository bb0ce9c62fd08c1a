// SPDX-License-Identifier: GPL-2.0-only
/*
 * Unicasts: requests, replies and announcements between hosts. core/rpc/exchange.h defines their
 * meaning, and all that ends a call without a reply. This file connects those rules to the ring's
 * members, services, output spaces and clock.
 *
 * A unicast takes a direct link (paths.c), or is sent like a message in its host's stream. A reply
 * that the kernel generates waits in its call entry for space.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>
#include <linux/slab.h>

#include "jobs.h"

#define EXPIRE_BUDGET	512			/* calls ended without releasing the lock */
#define CHECK_INTERVAL_NS	NSEC_PER_MSEC

/*
 * Sending
 */

static void reply_sending(struct dmring_ring *ring, const struct dmring_outgoing *o)
{
	if (dmring_unicast_is_control(&o->p)) {
		dmring_stored_unorder(o->call->stored);
		return;
	}

	if (o->p.flags & DMRING_REPLY_MORE && !dmring_call_is_ours(o->call))
		dmring_exchange_part_sent(&ring->rpc->exchange, o->call, o->len);
	dmring_exchange_sent(&ring->rpc->exchange, o->call, o->p.flags);
}

int dmring_unicasts_sending(struct dmring_ring *ring, struct dmring_member *m,
			    struct dmring_outgoing *o)
{
	lockdep_assert_held(&ring->lock);
	if (o->stored) {
		dmring_dispatch_sending(ring, o);
		return DMRING_TAKEN_OUT;
	}

	switch (o->p.kind) {
	case DMRING_UNICAST_REQUEST:
		return dmring_requests_sending(ring, m, o);
	case DMRING_UNICAST_REPLY:
		reply_sending(ring, o);
		break;
	case DMRING_UNICAST_OFFER:
		dmring_services_announced(ring, o->service, &o->p);
		break;
	default:
		if (o->status)
			list_del_init(&o->status->dirty_node);
		else
			dmring_status_gone_announced(ring, o->p.member);
	}
	return DMRING_TAKEN_OUT;
}

static void gone_due(struct dmring_ring *ring, struct dmring_outgoing *o, u32 member)
{
	o->status = NULL;
	o->p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_STATUS, .flags = DMRING_STATUS_GONE, .from = ring->cfg.node,
		.member = member,
	};
}

static void status_due(struct dmring_ring *ring, struct dmring_outgoing *o,
		       struct dmring_status *s)
{
	o->status = s;
	o->p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_STATUS, .from = ring->cfg.node, .member = s->member,
		.arg = s->state | (u64)s->progress << 32,
	};
	o->body = (struct dmring_source){ .base = (const u8 *)s->text, .mask = U64_MAX };
	o->len = sizeof(s->text);
}

bool dmring_unicasts_due(struct dmring_ring *ring, struct dmring_outgoing *o)
{
	struct dmring_service *service;
	struct dmring_status *status;
	int gone;

	lockdep_assert_held(&ring->lock);
	o->len = 0;
	o->call = dmring_exchange_due(&ring->rpc->exchange, &o->p);
	if (o->call)
		return true;
	service = dmring_services_due(ring);
	if (service) {
		o->service = service;
		dmring_services_describe(ring, service, &o->p);
		return true;
	}
	gone = dmring_status_gone_due(ring);
	if (gone >= 0) {
		gone_due(ring, o, gone);
		return true;
	}
	status = dmring_status_due(ring);
	if (status)
		status_due(ring, o, status);
	return status;
}

/*
 * The callbacks of struct dmring_exchange_ops, which core/rpc/exchange.h describes
 */

/*
 * Is a request to wait for the servers of @pick? No client repeats a one-way request, so that waits
 * even for a full server.
 */
static bool should_wait(const struct dmring_unicast *p, const struct dmring_pick *pick)
{
	return p->no & DMRING_NO_QUEUES || pick->is_busy || p->flags & DMRING_REQUEST_ONE_WAY;
}

static int serve(void *of, const struct dmring_unicast *p, u64 deadline, const void *payload,
		 struct dmring_call *c)
{
	struct dmring_ring *ring = of;
	struct dmring_service *service = dmring_services_find(ring, p->name);
	struct dmring_delivery d = {
		.name = p->name, .flags = p->flags | DMRING_CALL_HEADERS_FLAGS(p->headers),
		.deadline = deadline,
		.payload = *(const struct dmring_payload *)payload,
	};
	struct dmring_pick pick;

	/* The request arrived without its payload, and carries the error to fail it with. */
	if (p->error)
		return p->error;
	if (!p->dest)
		return dmring_delivery_each(ring, service, &d) ? EAGAIN : 0;
	if (ring->rpc->queue.users && dmring_queue_lane(ring, &d, true))
		return DMRING_SERVE_LATER;
	/* The next pass returns it. */
	if (unlikely(ring->drains_jobs) && p->flags & DMRING_REQUEST_ONE_WAY)
		return DMRING_SERVE_LATER;

	dmring_delivery_choose(ring, service, &d, &pick);
	if (pick.offer) {
		dmring_delivery_put(ring, pick.offer, &d, c);
		return 0;
	}

	if (pick.err == ESRCH)
		return dmring_exchange_unserved(&ring->rpc->exchange, c, p->name);
	return pick.err == EAGAIN && should_wait(p, &pick) ? DMRING_SERVE_LATER : pick.err;
}

/* The request @p has completed c->stored. */
static int queue_remote(struct dmring_ring *ring, struct dmring_call *c,
			const struct dmring_unicast *p, const struct dmring_payload *payload)
{
	struct dmring_delivery d = {
		.name = p->name, .flags = p->flags, .deadline = c->deadline, .payload = *payload,
	};
	const struct dmring_lane *lane;

	if (c->stored->done != c->stored->len)
		return -EPROTO;

	d.payload.len = c->stored->len;
	d.flags |= c->stored->flags & DMRING_CALL_HEADERS_MASK;
	if (p->flags & DMRING_REQUEST_ONE_WAY && dmring_is_large(d.payload.len))
		d.flags |= c->stored->flags & DMRING_REQUEST_EACH;

	/* One stuck service must leave room for others. */
	lane = dmring_queue_lane(ring, &d, true);
	if (lane && lane->bytes >= dmring_stored_ring_limit(ring) / 2)
		return -EAGAIN;

	dmring_stored_set_header(ring, c->stored, &d);
	return dmring_queue_add(ring, c->stored) ? 0 : -EAGAIN;
}

static int store(void *ring, struct dmring_call *c, const struct dmring_unicast *p,
		 const void *payload)
{
	bool is_last = p->kind == DMRING_UNICAST_REQUEST;
	u64 len = is_last ? p->len : p->arg - 1;
	struct dmring_stored *s;

	if (len > DMRING_MSG_MAX + DMRING_GROUP_HEADER_MAX)
		return -EPROTO;

	s = c->stored ?: dmring_stored_alloc(ring, NULL, len);
	if (!s)
		return -EAGAIN;

	/* The first piece says how long the request is, and how long its headers are. */
	if (!c->stored)
		s->flags = DMRING_CALL_HEADERS_FLAGS(p->headers);

	dmring_stored_attach(s, c);
	if (!is_last && p->name[DMRING_EACH_AT])
		s->flags |= DMRING_REQUEST_EACH;
	if (!dmring_stored_append(ring, s, payload))
		return -EAGAIN;
	return is_last ? queue_remote(ring, c, p, payload) : 0;
}

static void push(void *ring, struct dmring_call *c)
{
	dmring_dispatch_push(ring, c->stored);
}

static void requeue(void *ring, struct dmring_call *c)
{
	dmring_queue_again(ring, c->stored);
}

static void release_stored(void *ring, struct dmring_call *c)
{
	dmring_queue_release(ring, c->stored);
}

static bool reassign(void *ring, struct dmring_call *c)
{
	return dmring_reroute_idempotent(ring, c);
}

static bool is_unstarted(void *ring, const struct dmring_call *c)
{
	return dmring_unseen_stays_unstarted(c);
}

static int reply(void *ring, struct dmring_call *c, u32 error, u32 flags, const void *payload)
{
	int ret = dmring_replies_arrived(ring, c, error, flags, payload);

	if (ret >= 0)
		dmring_stats_ended(ring, c, error, flags);
	return ret;
}

static bool notify(void *ring, struct dmring_call *c, u32 error, u32 flags)
{
	/* Only the ring ends a call in this way, whatever another host has claimed. */
	dmring_stats_ended(ring, c, error, DMRING_REPLY_RING | (flags & DMRING_REPLY_UNKNOWN));
	return dmring_replies_end_call(dmring_call_client(c), c, error, flags);
}

static void wait_for_space(void *ring, struct dmring_party *client)
{
	dmring_replies_want_space(ring, container_of(client, struct dmring_member, rpc.party));
}

static void missed(void *of, const struct dmring_unicast *p)
{
	struct dmring_ring *ring = of;
	struct dmring_member *m = dmring_member_of(ring, p->member);

	dmring_handover_dropped(ring, NULL, DMRING_REQUEST_EACH, p->error);
	if (m && !dmring_replies_undelivered(m, p->arg, p->error, 0))
		ring->stats.events_lost++;
}

static void one_way_ended(void *ring, struct dmring_call *c, u32 error, u32 flags)
{
	const struct dmring_stored *s = c->stored;

	/* A client cancels its request on purpose. */
	if (c->flags & DMRING_CALL_JOB)
		dmring_jobs_end(ring, c, error, flags);
	else if (error && (error != ECANCELED || !s || !s->is_cancelled))
		dmring_handover_dropped(ring, s ? s->name : NULL, c->flags, error);
}

static void retry(void *ring)
{
	dmring_rpc_retry(ring);
}

static void arm_timer(void *ring, u64 when)
{
	dmring_rpc_schedule(ring, when);
}

static void due(void *ring)
{
	dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

static void *alloc(void *ring, size_t size)
{
	return dmring_rpc_alloc(ring, size);
}

static void release(void *p)
{
	kfree(p);
}

const struct dmring_exchange_ops dmring_unicasts_ops = {
	.serve = serve,
	.store = store,
	.push = push,
	.requeue = requeue,
	.release = release_stored,
	.reassign = reassign,
	.is_unstarted = is_unstarted,
	.reply = reply,
	.notify = notify,
	.wait_for_space = wait_for_space,
	.missed = missed,
	.one_way_ended = one_way_ended,
	.retry = retry,
	.arm_timer = arm_timer,
	.due = due,
	.alloc = alloc,
	.free = release,
};

static int prepare(struct dmring_ring *ring)
{
	return dmring_rpc_prepare(ring, &dmring_unicasts_ops);
}

int dmring_unicasts_enable(struct dmring_ring *ring, char *why)
{
	u32 least = DMRING_WIRE_UNICAST + DMRING_STATUS_SIZE;
	int err;

	if (dmring_ring_is_network(ring) && dmring_core_max_msg(&ring->core) < least)
		return dmring_why(why, -EMSGSIZE,
				  "requests and statuses between hosts need a \"max\" of at least %u bytes",
				  least);

	/* Pairs with dmring_rpc_prepare(). */
	if (smp_load_acquire(&ring->uses_rpc))
		return 0;

	err = dmring_ring_grow(ring, prepare);
	return err ? dmring_no_memory(why, err, "charge requests to the ring's creator") : 0;
}

/*
 * Events
 */

static void status_arrived(struct dmring_ring *ring, const struct dmring_unicast *p,
			   struct dmring_payload *payload)
{
	char text[DMRING_STATUS_SIZE] = "";

	/* The removal of a status has no text. */
	dmring_source_take(&payload->body, text, min_t(u32, payload->len, sizeof(text)));
	dmring_status_arrived(ring, p, text);
}

/* The other host may be returning a request, which must then be stored. */
static noinline void rejection_arrives(struct dmring_ring *ring, const struct dmring_unicast *p)
{
	struct dmring_call *c = dmring_calls_find(&ring->rpc->exchange.calls, p->no);

	if (c && c->in_channel && p->flags == DMRING_REPLY_RING)
		dmring_sent_save(ring, c);
}

/* Only a request or a control can begin a call. */
static u64 random_for(struct dmring_ring *ring, const struct dmring_unicast *p)
{
	if (p->kind == DMRING_UNICAST_REQUEST || dmring_unicast_is_control(p))
		return dmring_call_random(ring);
	return 0;
}

void dmring_unicasts_arrived(struct dmring_ring *ring, const struct dmring_unicast *p,
			     const struct dmring_ident *ident, const struct dmring_source *body)
{
	struct dmring_payload payload = {
		.ident = ident, .body = *body, .len = p->len, .headers = p->headers,
		.is_fragment = p->name[DMRING_SUB_AT] == DMRING_SUB_FRAGMENT,
	};
	struct dmring_exchange *x = &ring->rpc->exchange;

	lockdep_assert_held(&ring->lock);
	/*
	 * In a large ring, most unicasts are for other hosts. Return before reading the clock and
	 * drawing a random number.
	 */
	if (!dmring_exchange_concerns(x, p))
		return;
	if (unlikely(p->error))
		rejection_arrives(ring, p);
	if (p->kind == DMRING_UNICAST_OFFER)
		dmring_stats_note_offer(&ring->rpc->stats, p->name);
	if (p->kind == DMRING_UNICAST_STATUS)
		status_arrived(ring, p, &payload);
	else
		dmring_exchange_arrived(x, p, &payload, ktime_get_ns(), random_for(ring, p));
}

void dmring_unicasts_left(struct dmring_ring *ring, struct dmring_member *m)
{
	bool held = m->rpc.party.calls[DMRING_CALL_SERVER].count, is_marked;

	lockdep_assert_held(&ring->lock);
	dmring_status_left(ring, m);
	dmring_services_left(ring, m);
	dmring_rpc_forget(m);
	dmring_sent_save_ordered(m);
	dmring_stats_left(m);
	dmring_exchange_left(&ring->rpc->exchange, &m->rpc.party);
	dmring_out_drop(m);

	is_marked = held && dmring_replies_mark_pending(ring, m);
	dmring_reroute_unseen(ring, m);
	/*
	 * Consuming the remaining input of @m may take long. So the calls that have no reply in
	 * that input end now.
	 */
	if (is_marked)
		dmring_exchange_unanswered(&ring->rpc->exchange, &m->rpc.party);
}

void dmring_unicasts_drained(struct dmring_ring *ring, struct dmring_member *m)
{
	lockdep_assert_held(&ring->lock);
	dmring_exchange_drained(&ring->rpc->exchange, &m->rpc.party);
	dmring_services_drained(ring, m);
	dmring_rpc_forget(m);
	dmring_queue_drained(ring, m);
}

void dmring_unicasts_view(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	dmring_status_view(ring);
	dmring_services_view(ring);
	dmring_mesh_view(ring->mesh);
	dmring_exchange_view(&ring->rpc->exchange);
}

u64 dmring_unicasts_expire(struct dmring_ring *ring)
{
	struct dmring_rpc *rpc;
	struct dmring_calls *t;
	u64 now, at;

	/* Pairs with dmring_rpc_prepare_state(). */
	rpc = smp_load_acquire(&ring->rpc);
	if (!rpc)
		return U64_MAX;
	t = &rpc->exchange.calls;
	dmring_ring_lock(ring);
	now = ktime_get_ns();
	if (now >= t->next_deadline)
		dmring_exchange_expire(&rpc->exchange, now, EXPIRE_BUDGET);
	if (now >= rpc->waiting_until)
		dmring_rpc_retry_late(ring, now);
	if (now >= rpc->buffered_until)
		dmring_replies_expire(ring, now);
	at = min3(t->next_deadline, rpc->waiting_until, dmring_services_check_load(ring, now));
	at = min3(at, rpc->buffered_until, dmring_rpc_check_memory(ring, now));
	at = min(at, dmring_dispatch_check(ring, now));
	if (at != U64_MAX)
		at = max(at, now + CHECK_INTERVAL_NS);
	rpc->check_at = at;
	dmring_ring_unlock(ring);
	return at;
}
