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

#include "requests.h"

#define EXPIRE_BUDGET	512			/* calls ended without releasing the lock */
#define REROUTE_PROBES	65536			/* full servers tried per departed server */
#define CHECK_INTERVAL_NS	NSEC_PER_MSEC

/*
 * Sending
 */

static int request_sending(struct dmring_ring *ring, struct dmring_member *m,
			   struct dmring_outgoing *o)
{
	struct dmring_exchange *x = &ring->rpc->exchange;
	struct dmring_call *c;

	if (!o->p.dest) {
		struct dmring_ident ident = dmring_member_ident(m);
		struct dmring_delivery d;

		dmring_delivery_init(&d, o->req.flags, o->req.deadline,
				     dmring_ring_ident(ring, &ident), &o->body,
				     o->len);
		dmring_delivery_each(ring, dmring_services_find(ring, o->req.service), m, &d);
		return DMRING_TAKEN_OUT;
	}
	/* choose_host() has just checked the quota for the destination host. */
	c = dmring_call_new(ring, m, &o->req);
	if (!c)
		return dmring_requests_too_many(ring, m, &o->req);
	c->spared_local = o->spares_local;
	dmring_exchange_send(x, c, &o->p, ktime_get_ns());
	return DMRING_TAKEN_OUT;
}

int dmring_unicasts_sending(struct dmring_ring *ring, struct dmring_member *m,
			    struct dmring_outgoing *o)
{
	lockdep_assert_held(&ring->lock);
	switch (o->p.kind) {
	case DMRING_UNICAST_REQUEST:
		return request_sending(ring, m, o);
	case DMRING_UNICAST_REPLY:
		if (o->p.flags & DMRING_REPLY_MORE && !dmring_call_is_ours(o->call))
			dmring_exchange_part_sent(o->call, o->len);
		dmring_exchange_sent(&ring->rpc->exchange, o->call, o->p.flags);
		break;
	case DMRING_UNICAST_OFFER:
		dmring_services_announced(ring, o->service, o->p.arg);
		break;
	default:
		if (o->status)
			list_del_init(&o->status->dirty_node);
		else
			dmring_services_gone_announced(ring, o->p.member);
	}
	return DMRING_TAKEN_OUT;
}

static void offer_due(struct dmring_ring *ring, struct dmring_outgoing *o,
		      struct dmring_service *service)
{
	o->service = service;
	o->p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_OFFER, .from = ring->cfg.node, .member = service->members,
		.arg = dmring_rpc_busy(service),
	};
	memcpy(o->p.name, service->name, sizeof(o->p.name));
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
		offer_due(ring, o, service);
		return true;
	}
	gone = dmring_services_gone_due(ring);
	if (gone >= 0) {
		gone_due(ring, o, gone);
		return true;
	}
	status = dmring_services_status_due(ring);
	if (status)
		status_due(ring, o, status);
	return status;
}

/*
 * The callbacks of struct dmring_exchange_ops, which core/rpc/exchange.h describes
 */

static int serve(void *ring, const struct dmring_unicast *p, u64 deadline, const void *payload,
		 struct dmring_call *c)
{
	struct dmring_service *service = dmring_services_find(ring, p->name);
	const struct dmring_payload *with = payload;
	struct dmring_delivery d;
	struct dmring_pick pick;

	/* The request arrived without its payload, and carries the error to fail it with. */
	if (p->error)
		return p->error;
	dmring_delivery_init(&d, p->flags, deadline, with->ident, &with->body, with->len);
	if (!p->dest)
		return dmring_delivery_each(ring, service, NULL, &d) ? EAGAIN : 0;
	pick = dmring_delivery_choose(ring, service, NULL, dmring_out_need(&d.out), !c);
	if (!pick.offer)
		return pick.err;
	dmring_delivery_put(ring, pick.offer, &d, c);
	return 0;
}

/*
 * Re-route a request that is still unread in a departed server's output space. After REROUTE_PROBES
 * full servers, the remaining requests fail as if all servers were full.
 */
static bool reassign(void *of, struct dmring_call *c)
{
	struct dmring_ring *ring = of;
	struct dmring_member *m = container_of(c->server, struct dmring_member, rpc.party);
	struct dmring_source src = { m->slot.out, c->out_at, m->slot.out_size - 1 };
	struct dmring_ident ident;
	struct dmring_request req;
	struct dmring_delivery d;
	struct dmring_offer *offer;
	struct dmring_rec rec;
	bool identified;

	if (c->out_at < dmring_out_head(m) || ring->rpc->probes >= REROUTE_PROBES)
		return false;
	dmring_source_take(&src, &rec, sizeof(rec));
	identified = rec.flags & DMRING_REC_IDENT;
	if (identified)
		dmring_source_take(&src, &ident, sizeof(ident));
	dmring_source_take(&src, &req, sizeof(req));
	dmring_delivery_init(&d, req.flags, dmring_deadline_by(req.deadline, -m->proc.clock_ahead),
			     identified ? &ident : NULL, &src, rec.len - sizeof(req));
	offer = dmring_delivery_choose(ring, dmring_services_at(m, req.service),
				       dmring_call_client(c), dmring_out_need(&d.out), false).offer;
	if (offer)
		dmring_delivery_put(ring, offer, &d, c);
	return offer;
}

static int reply(void *ring, const struct dmring_call *c, u32 error, u32 flags, const void *payload)
{
	struct dmring_member *m = dmring_call_client(c);
	int err = dmring_replies_deliver(m, c, error, flags, payload, DMRING_END_SIZE);

	return err == -ENOBUFS ? dmring_replies_buffer(ring, m, c, error, flags, payload) : err;
}

static bool notify(void *ring, const struct dmring_call *c, u32 error, u32 flags)
{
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
	struct dmring_ev ev = {
		.what = DMRING_EV_UNDELIVERED, .reason = p->error, .arg = p->arg,
	};

	if (m && !dmring_out_event(m, &ev))
		ring->stats.events_lost++;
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

static u16 version(void *ring)
{
	return dmring_rpc_version(ring);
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
	.reassign = reassign,
	.reply = reply,
	.notify = notify,
	.wait_for_space = wait_for_space,
	.missed = missed,
	.retry = retry,
	.arm_timer = arm_timer,
	.due = due,
	.version = version,
	.alloc = alloc,
	.free = release,
};

/*
 * Events
 */

static void status_arrived(struct dmring_ring *ring, const struct dmring_unicast *p,
			   struct dmring_payload *payload)
{
	char text[DMRING_STATUS_SIZE] = "";

	/* The removal of a status has no text. */
	dmring_source_take(&payload->body, text, min_t(u32, payload->len, sizeof(text)));
	dmring_services_remote_status(ring, p, text);
}

void dmring_unicasts_arrived(struct dmring_ring *ring, const struct dmring_unicast *p,
			     const struct dmring_ident *ident, const struct dmring_source *body)
{
	struct dmring_payload payload = { .ident = ident, .body = *body, .len = p->len };
	struct dmring_exchange *x = &ring->rpc->exchange;

	lockdep_assert_held(&ring->lock);
	/*
	 * In a large ring, most unicasts are for other hosts. Return before reading the clock and
	 * drawing a random number.
	 */
	if (!dmring_exchange_concerns(x, p))
		return;
	if (p->kind == DMRING_UNICAST_STATUS)
		status_arrived(ring, p, &payload);
	else
		dmring_exchange_arrived(x, p, &payload, ktime_get_ns(), dmring_call_random());
}

void dmring_unicasts_left(struct dmring_ring *ring, struct dmring_member *m)
{
	bool held = m->rpc.party.calls[DMRING_CALL_SERVER].count;

	lockdep_assert_held(&ring->lock);
	dmring_services_left(ring, m);
	dmring_rpc_forget(m);
	dmring_exchange_left(&ring->rpc->exchange, &m->rpc.party);
	dmring_out_drop(m);
	/*
	 * Consuming the remaining input of @m may take long. So the calls that have no reply in
	 * that input end now.
	 */
	if (held && dmring_replies_mark_pending(ring, m))
		dmring_exchange_unanswered(&ring->rpc->exchange, &m->rpc.party);
}

void dmring_unicasts_drained(struct dmring_ring *ring, struct dmring_member *m)
{
	lockdep_assert_held(&ring->lock);
	ring->rpc->probes = 0;
	dmring_exchange_drained(&ring->rpc->exchange, &m->rpc.party);
	dmring_services_drained(ring, m);
	dmring_rpc_forget(m);
}

void dmring_unicasts_view(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	dmring_services_view(ring);
	dmring_mesh_view(ring->mesh);
	dmring_exchange_view(&ring->rpc->exchange);
}

u64 dmring_unicasts_expire(struct dmring_ring *ring)
{
	struct dmring_rpc *rpc;
	struct dmring_calls *t;
	u64 now, at;

	/* Pairs with dmring_rpc_prepare(). */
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
	if (at != U64_MAX)
		at = max(at, now + CHECK_INTERVAL_NS);
	rpc->check_at = at;
	dmring_ring_unlock(ring);
	return at;
}
