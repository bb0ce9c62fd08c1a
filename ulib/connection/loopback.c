// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the calls that a connection serves itself
 *
 * A call to one of the connection's own services goes to the ring like any other. If no other
 * server takes it, it comes back, and the program reads it as a request. That needs neither an
 * offer nor a free place in the ring, so it works at max_requests and in a drain.
 *
 *	sent ---- no other server ------------------------> returned --read--> served
 *	  '-- handlers may wait for it --> recalled -- still queued --^
 *
 * Replicas cannot deadlock: one that others may be waiting for never stays in the ring's queue for
 * its own services.
 */
#include "inbox.h"
#include "loopback.h"
#include "service-limits.h"
#include "serving.h"
#include "settings.h"

bool dmring_loopback_serves(struct connection *c, const char *service, __u32 *number)
{
	if (!c->loopback.is_promised && c->drained)
		return false;
	return dmring_conn_find_service(c, service, number);
}

void dmring_loopback_add(struct connection *c, struct own_call *call)
{
	call->loop = LOOP_IN_RING;
	cds_list_add_tail(&call->loop_node, &c->loopback.sent);
	c->loopback.count++;
}

void dmring_loopback_remove(struct connection *c, struct own_call *call)
{
	struct loopback *l = &c->loopback;

	if (l->request && l->next == call)
		dmring_conn_discard(c, l->request);
	cds_list_del(&call->loop_node);
	l->count--;
}

/*
 * Getting calls back from the ring
 */

static bool can_serve(const struct connection *c)
{
	return c->member && !is_dormant(c) && left_ms(load_relaxed(&c->drain_until));
}

/*
 * The last server cannot refuse calls while it empties the queue, so nobody may call it back.
 * A ring that ignores the limits of services would pass the call to a full replica, beyond recall.
 */
bool dmring_loopback_skips_ring(const struct connection *c, const struct own_call *call)
{
	if (call->queued.head.flags & DMRING_REQUEST_ONE_WAY)
		return false;
	if (!c->loopback.is_promised || !can_serve(c))
		return false;
	return c->drain_step == DRAIN_FETCHING ||
	       (c->limits.full && !dmring_conn_ring_keeps_limits(c));
}

static bool keep(struct connection *c, struct own_call *call)
{
	if (!dmring_queue_take_over(&c->queue, &call->queued))
		return false;

	call->loop = LOOP_RETURNED;
	cds_list_del(&call->loop_node);
	cds_list_add_tail(&call->loop_node, &c->loopback.returned);
	return true;
}

bool dmring_loopback_take_back(struct connection *c, struct own_call *call,
			       const struct dmring_msg *m)
{
	if (!dmring_was_unseen(m) || (m->error != -ESRCH && m->error != -ECANCELED))
		return false;

	/* The sender of a one-way request does not expect to wait for a reader. */
	if (call->queued.head.flags & DMRING_REQUEST_ONE_WAY && !c->loopback.is_promised)
		return false;
	return can_serve(c) && keep(c, call);
}

/* The ring ends the call with ECANCELED only if no server has it. False: try again later. */
static bool recall(struct connection *c, struct own_call *call)
{
	struct dmring_in_request head = call->queued.head;
	bool is_call = !(head.flags & DMRING_REQUEST_ONE_WAY);

	/* A kernel ring has a queue for one-way requests, so their senders do not wait. */
	if (!call->queued.is_sent && (is_call || !c->kernel))
		return keep(c, call);

	head.flags = DMRING_REQUEST_CANCEL;
	if (is_call && c->kernel && c->ops->request(c->member, &head, NULL, 0))
		return false;

	cds_list_del(&call->loop_node);
	cds_list_add_tail(&call->loop_node, &c->loopback.recalled);
	return true;
}

/*
 * The default limit of a replica grows with its load, so a connection that has that limit itself
 * gives the replicas some time.
 */
static bool must_recall(const struct connection *c, const struct own_call *call)
{
	if (c->paused & DMRING_PAUSE_REQUESTS || c->drain_step == DRAIN_FETCHING)
		return true;
	if (c->limits.full)
		return true;
	if (!c->serving.count)
		return false;
	return c->opts.max_requests || call->queued.serial <= c->loopback.overdue;
}

static void recall_all(struct connection *c)
{
	struct own_call *call, *next;
	bool has_asked = false;

	cds_list_for_each_entry_safe(call, next, &c->loopback.sent, loop_node) {
		if (!must_recall(c, call) || !recall(c, call))
			break;
		has_asked = true;
	}

	/* The next submit then notices that the member is lost. */
	if (has_asked && c->ops->submit(c->member) == -ENOTCONN)
		store_relaxed(&c->is_unsubmitted, true);
}

/* A call is queued again if its server leaves without reading it. */
void dmring_loopback_renew_recalls(struct connection *c)
{
	struct loopback *l = &c->loopback;

	if (!l->count || now_ns() < l->renew_at)
		return;

	l->renew_at = deadline_in(LOOK_MS);
	l->overdue = l->newest;
	l->newest = c->queue.serial;

	cds_list_splice(&l->recalled, &l->sent);
	CDS_INIT_LIST_HEAD(&l->recalled);
}

/*
 * Handing them to the program
 */

static struct own_call *first_within_limit(struct connection *c)
{
	struct own_call *call, *before = NULL;
	__u64 last_held = 0;

	cds_list_for_each_entry(call, &c->loopback.returned, loop_node) {
		if (!before || before->service != call->service)
			last_held = dmring_conn_last_held_call(c, call->service);
		if (call->queued.serial > last_held)
			return call;
		before = call;
	}
	return NULL;
}

static struct dmring_msg request_of(const struct connection *c, const struct own_call *call)
{
	const struct dmring_queued *p = &call->queued;
	struct dmring_msg m = {
		.type = DMRING_REC_REQUEST, .data = p->len ? p->data : "", .len = p->len,
		.service = call->service, .ident = dmring_loopback_ident(c),
		.flags = p->head.flags & (DMRING_REQUEST_FLAGS | HEADERS_MASK),
	};

	if (!(m.flags & DMRING_REQUEST_ONE_WAY)) {
		m.ref = LOOPBACK_CAP | p->head.cookie;
		m.flags |= DMRING_REQUEST_SELF;
	}
	return m;
}

/* It follows the messages that have arrived. Without memory, the next read tries again. */
static void push_request(struct connection *c, struct own_call *call)
{
	struct dmring_msg m = request_of(c, call);
	struct loopback *l = &c->loopback;

	if (!dmring_conn_copy(c, &l->request, &m))
		return;

	l->next = call;
	l->request->owner = &l->request;
	l->request->deadline = m.ref ? call->queued.head.deadline : 0;
	l->request->place.after = c->backlog.added;
	c->ops->find_end(c->member, &l->request->place);
	dmring_conn_push(c, l->request, false);
}

struct item *dmring_loopback_fetch(struct connection *c)
{
	struct loopback *l = &c->loopback;
	struct own_call *call;

	if (l->is_paused || !is_ready(c))
		return NULL;
	if (l->is_promised && can_serve(c))
		recall_all(c);

	call = l->request ? NULL : first_within_limit(c);
	if (call)
		push_request(c, call);
	return l->request;
}

void dmring_loopback_start(struct connection *c)
{
	struct own_call *call = c->loopback.next;

	c->loopback.next = NULL;
	call->loop = LOOP_SERVED;
	cds_list_del_init(&call->loop_node);
	if (call->queued.head.flags & DMRING_REQUEST_ONE_WAY)
		c->loopback.handover = call->queued.head.cookie;
}

int dmring_serve_self(struct dmring *r)
{
	int ret = check_connection(r, __func__);

	if (ret)
		return ret;

	lock_connection(r)->loopback.is_promised = true;
	return unlock_with(connection_of(r), 0);
}
