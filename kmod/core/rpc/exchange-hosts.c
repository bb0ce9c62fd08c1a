// SPDX-License-Identifier: GPL-2.0-only
/*
 * RPC between hosts: outgoing and incoming unicasts, flow control, and view changes. A call is
 * "ours" if its client is on this host. Each host has a quota of calls in flight to each other
 * host. Credit tells the server's host how many bytes of a reply in parts the client has consumed.
 */
#include "exchange-internal.h"

/*
 * To other hosts
 */

void dmring_exchange_reply_unicast(const struct dmring_exchange *x, const struct dmring_call *c,
				   u32 error, u32 flags, struct dmring_unicast *p)
{
	*p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_REPLY, .flags = flags, .error = error,
		.dest = c->node, .from = x->node,
	};
	if (c->flags & DMRING_REQUEST_EACH) {
		p->arg = c->cookie;
		p->member = c->peer_no;
	} else {
		p->no = c->peer_no;
		p->arg = flags & DMRING_REPLY_MORE ? c->no : 0;
	}
}

struct dmring_call *dmring_exchange_due(const struct dmring_exchange *x, struct dmring_unicast *p)
{
	struct dmring_call *c = x->calls.notify.head;

	if (c) {
		dmring_exchange_reply_unicast(x, c, c->error, c->end, p);
		return c;
	}
	c = x->calls.owed.head;
	if (c)
		*p = (struct dmring_unicast){
			.kind = DMRING_UNICAST_REPLY, .flags = DMRING_REPLY_MORE,
			.dest = c->node, .from = x->node, .no = c->server_no, .arg = c->ahead,
		};
	return c;
}

static void dequeue_result(struct dmring_exchange *x, struct dmring_call *c)
{
	if (c->state == DMRING_CALL_NOTIFY)
		dmring_calls_unlink(&x->calls.notify, c, DMRING_CALL_SERVER);
}

void dmring_exchange_sent(struct dmring_exchange *x, struct dmring_call *c, u32 flags)
{
	if (c->owed) {
		dmring_exchange_cancel_credit(x, c);
		/* The credit is sent. The value UNPACED stays, so that it is not sent again. */
		if (c->ahead != DMRING_EXCHANGE_UNPACED)
			c->ahead = 0;
		return;
	}
	dequeue_result(x, c);
	c->flags &= ~DMRING_REQUEST_IDEMPOTENT;
	c->started = true;
	if (!(flags & DMRING_REPLY_MORE))
		dmring_exchange_finish(x, c);
}

/*
 * Flow control for reply parts. A reply may have any number of parts, and the client's host must
 * buffer those that the client has not read.
 */

static u32 cost_of(u32 len)
{
	return DMRING_EXCHANGE_PART + len;
}

/*
 * A reply leaves half of what the others have borrowed. So the sum stays below twice the @growth,
 * and a client that does not read never takes all of it.
 */
bool dmring_exchange_may_part(struct dmring_exchange *x, const struct dmring_call *c, u32 len,
			      u32 growth)
{
	u32 wanted = dmring_exchange_borrowed(c->ahead + cost_of(len));
	u64 others;

	if (!c->ahead || !wanted)
		return true;

	others = dmring_exchange_use(x, c->node)->lent - dmring_exchange_borrowed(c->ahead);
	return 2ULL * wanted + others <= 2ULL * growth;
}

void dmring_exchange_part_sent(struct dmring_exchange *x, struct dmring_call *c, u32 len)
{
	/* The caller may send a part without credit after a long wait, so limit the count. */
	u32 ahead = min(c->ahead + cost_of(len), DMRING_EXCHANGE_LENT_MAX);

	dmring_exchange_set_ahead(x, c, c->unpaced ? 0 : ahead);
}

/*
 * Returns true if @p carries credit. Credit has the format of a reply part, with the number of
 * bytes in @p->arg. A real part has 0 or a call number there, which is larger than any credit.
 */
static bool is_credit(const struct dmring_unicast *p)
{
	return p->flags & DMRING_REPLY_MORE && p->arg && p->arg <= DMRING_EXCHANGE_UNPACED;
}

static void credit_arrived(struct dmring_exchange *x, struct dmring_call *c, u64 bytes)
{
	c->unpaced = c->unpaced || bytes == DMRING_EXCHANGE_UNPACED;
	dmring_exchange_set_ahead(x, c, c->ahead - min_t(u64, c->ahead, bytes));
	x->ops->retry(x->ring);
}

/* Account for a reply part. It was delivered to the client, or is waiting if @buffered is true. */
static void part_arrived(struct dmring_exchange *x, struct dmring_call *c,
			 const struct dmring_unicast *p, bool buffered)
{
	if (!p->arg || c->ahead == DMRING_EXCHANGE_UNPACED)
		return;
	c->server_no = p->arg;
	c->ahead += cost_of(p->len);
	if (c->state != DMRING_CALL_OPEN || !c->client)
		dmring_exchange_unpace(x, c);
	else if (buffered)
		dmring_exchange_set_buffered(c, true);
	else if (c->ahead >= DMRING_EXCHANGE_AHEAD / 4)
		dmring_exchange_queue_credit(x, c);
}

/*
 * The buffered reply parts of client @m are gone. If it has @taken them, return the credit.
 * Otherwise they were dropped, and their calls fail with ENOBUFS.
 */
static void settle_parts(struct dmring_exchange *x, struct dmring_party *m, bool taken)
{
	struct dmring_call *c;

	while ((c = m->parts.head)) {
		dmring_exchange_set_buffered(c, false);
		if (!c->node || !c->ahead)
			continue;
		if (taken)
			dmring_exchange_queue_credit(x, c);
		else
			dmring_exchange_end(x, c, ENOBUFS, DMRING_END_UNKNOWN);
	}
}

void dmring_exchange_consumed(struct dmring_exchange *x, struct dmring_party *m)
{
	settle_parts(x, m, true);
}

void dmring_exchange_lost_parts(struct dmring_exchange *x, struct dmring_party *m)
{
	settle_parts(x, m, false);
}

/*
 * From other hosts
 */

/*
 * Allocate an entry for a request of host @node. If the host has used up its quota, *@extra becomes
 * true. Such an entry only serves to report a failure, and there is a separate limit for them.
 */
static struct dmring_call *remote_entry(struct dmring_exchange *x, u32 node, bool *extra, u64 rnd)
{
	struct dmring_host_usage *use = dmring_exchange_use(x, node);
	struct dmring_call *c;

	if (!use)
		return NULL;
	*extra = *extra || use->open >= DMRING_EXCHANGE_QUOTA;
	if (*extra && (x->extra >= DMRING_EXCHANGE_EXTRA ||
		       use->extra >= DMRING_EXCHANGE_EXTRA / dmring_exchange_others(x)))
		return NULL;
	c = dmring_calls_add(&x->calls, rnd);
	if (!c)
		return NULL;
	use->open += !*extra;
	use->extra += *extra;
	x->extra += *extra;
	return c;
}

/* Create the entry for a remote request, whose result must be sent to the client's host. */
static struct dmring_call *remote_call(struct dmring_exchange *x, const struct dmring_unicast *p,
				       u64 rnd)
{
	/* The sending host does not count requests to each server, so they do not use its quota. */
	bool extra = !p->dest;
	struct dmring_call *c = remote_entry(x, p->from, &extra, rnd);

	if (!c) {
		x->dropped++;
		return NULL;
	}
	c->extra = extra;
	c->node = p->from;
	c->flags = p->flags;
	c->peer_no = p->dest ? p->no : p->member;
	c->cookie = p->dest ? 0 : p->arg;
	return c;
}

/* The waiting call that the request or control @p is about, or NULL */
static struct dmring_call *find_waiting(struct dmring_exchange *x, const struct dmring_unicast *p)
{
	struct dmring_call *c = dmring_exchange_bucket(x, p->no)->head;

	while (c && (c->peer_no != p->no || c->node != p->from))
		c = c->next[DMRING_CALL_CLIENT];
	return c;
}

/* Returns the time @left after @now, or 0 for no deadline. A sum that overflows counts as none. */
static u64 deadline_of(u64 left, u64 now)
{
	return left && left <= ~0ULL - now ? now + left : 0;
}

/* Such a request has no entry, unless its failure must be reported. */
static void each_arrived(struct dmring_exchange *x, const struct dmring_unicast *p,
			 const void *load, u64 rnd)
{
	u32 err = x->ops->serve(x->ring, p, 0, load, NULL);
	struct dmring_call *c = err ? remote_call(x, p, rnd) : NULL;

	if (c)
		dmring_exchange_end(x, c, err, DMRING_REPLY_RING);
}

static void request_arrived(struct dmring_exchange *x, const struct dmring_unicast *p,
			    const void *load, u64 now, u64 rnd)
{
	u64 deadline = deadline_of(p->arg, now);
	struct dmring_call *c = find_waiting(x, p);
	u32 err;

	if (c && c->partial) {
		dmring_exchange_store(x, c, p, load, deadline);
		return;
	}

	c = remote_call(x, p, rnd);
	if (!c)
		return;

	err = c->extra ? EAGAIN : x->ops->serve(x->ring, p, deadline, load, c);
	if (!err)
		dmring_exchange_set_deadline(x, c, deadline);
	else if (err == DMRING_SERVE_LATER)
		dmring_exchange_store(x, c, p, load, deadline);
	else
		dmring_exchange_end(x, c, err, DMRING_REPLY_RING);
}

static void control_arrived(struct dmring_exchange *x, const struct dmring_unicast *p,
			    const void *load, u64 rnd)
{
	struct dmring_call *c = find_waiting(x, p);

	/* The first piece of a large request begins its call. The flags come with the last. */
	if (!c && p->name[DMRING_SUB_AT] == DMRING_SUB_DATA) {
		c = remote_call(x, p, rnd);
		if (!c)
			return;

		c->flags = 0;
		c->partial = true;
		dmring_exchange_set_waiting(x, c, true);
	}

	if (c)
		dmring_exchange_obey(x, c, p, load);
}

/*
 * Handle a reply to a call that has already ended on this host. The final reply has detached the
 * call from the server's host (@c->node is 0), so the entry is no longer needed for that host.
 */
static void late_reply(struct dmring_exchange *x, struct dmring_call *c,
		       const struct dmring_unicast *p)
{
	x->stale += !(p->flags & DMRING_REPLY_RING);
	if (c->node) {
		part_arrived(x, c, p, false);
		return;
	}
	if (c->state == DMRING_CALL_OVER)
		dmring_exchange_finish(x, c);
	else
		x->ops->retry(x->ring);
}

/* What does the result @p of the open call @c say about the servers of its host? */
static void judge_host(const struct dmring_call *c, const struct dmring_unicast *p, u64 now)
{
	struct dmring_call_load *load = &c->offer->load;

	if (!p->flags)
		dmring_call_window_replied(dmring_call_window_of(c), now);

	if (p->flags & DMRING_REPLY_RING && p->error == ETIMEDOUT)
		dmring_load_timed_out(load, now);
	else if (p->flags == DMRING_REPLY_RING && p->error != ECANCELED)
		dmring_load_rejected(load, now);
	else if (!(p->flags & (DMRING_REPLY_RING | DMRING_REPLY_MORE)))
		dmring_load_replied(load, p->error, now);
}

/*
 * The servers of a host may have left, or may be too small. That must not fail a call for good if a
 * local server could have taken it. Clients repeat a request after EAGAIN.
 */
static u32 error_of(const struct dmring_call *c, const struct dmring_unicast *p)
{
	/* The other host has relied on a copy of the request for which there was no memory. */
	bool lacks_copy = c->no & DMRING_NO_COPIED && (p->error == EBUSY || p->error == ESRCH);

	if (p->flags != DMRING_REPLY_RING || p->error == ETIMEDOUT || p->error == ECANCELED)
		return p->error;

	return c->spared_local || lacks_copy ? EAGAIN : p->error;
}

static void reply_arrived(struct dmring_exchange *x, const struct dmring_unicast *p,
			  const void *load, u64 now)
{
	struct dmring_call *c = dmring_calls_find(&x->calls, p->no);
	bool one_way;
	int err = 0;

	/* The call may be gone: credit can arrive after the last part of its reply. */
	if (is_credit(p)) {
		if (c && !dmring_call_is_ours(c) && c->node == p->from)
			credit_arrived(x, c, p->arg);
		return;
	}
	if (!c || !dmring_call_is_ours(c) || c->node != p->from) {
		x->stale++;
		return;
	}
	one_way = c->flags & DMRING_REQUEST_ONE_WAY;
	if (p->flags & DMRING_REPLY_MORE && one_way)
		return;
	if (c->offer && c->state == DMRING_CALL_OPEN)
		judge_host(c, p, now);
	if (p->flags == DMRING_REPLY_RING && dmring_exchange_take_back(x, c, p->error, now))
		return;
	if (!(p->flags & DMRING_REPLY_MORE))
		dmring_exchange_detach(x, c);
	if (c->state != DMRING_CALL_OPEN) {
		late_reply(x, c, p);
		return;
	}
	if (p->flags & DMRING_REPLY_RING || one_way) {
		dmring_exchange_end(x, c, error_of(c, p), p->flags);
		return;
	}
	if (c->client)
		err = x->ops->reply(x->ring, c, p->error, p->flags, load);
	if (dmring_exchange_replied(x, c, p->flags, min(err, 0)))
		dmring_exchange_end(x, c, EMSGSIZE, DMRING_END_UNKNOWN);
	/* The entry stays valid until the last part arrives. */
	if (p->flags & DMRING_REPLY_MORE)
		part_arrived(x, c, p, err > 0);
}

static void set_window(struct dmring_call_window *w, const struct dmring_unicast *offer)
{
	w->capacity = offer->no;
	if (offer->flags & DMRING_SERVERS_IDLE)
		dmring_call_window_open(w);
}

static void offer_arrived(struct dmring_exchange *x, const struct dmring_unicast *p)
{
	struct dmring_host_offer *h;

	dmring_offers_set(&x->offers, p->from, p->name, p->member, p->arg);
	h = dmring_offers_find(&x->offers, p->from, p->name);
	if (h) {
		h->flags = p->flags;
		h->refused_until = 0;
		set_window(&h->window[false], p);
		set_window(&h->window[true], p);
	}

	/* A request may be waiting for this service, which has appeared or disappeared. */
	x->ops->retry(x->ring);
}

void dmring_exchange_arrived(struct dmring_exchange *x, const struct dmring_unicast *p,
			     const void *load, u64 now, u64 rnd)
{
	if (!dmring_exchange_concerns(x, p))
		return;
	if (p->kind == DMRING_UNICAST_REQUEST) {
		if (p->dest)
			request_arrived(x, p, load, now, rnd);
		else
			each_arrived(x, p, load, rnd);
	} else if (p->kind == DMRING_UNICAST_REPLY && p->no) {
		if (dmring_unicast_is_control(p))
			control_arrived(x, p, load, rnd);
		else
			reply_arrived(x, p, load, now);
	} else if (p->kind == DMRING_UNICAST_REPLY) {
		x->ops->missed(x->ring, p);
	} else if (p->kind == DMRING_UNICAST_OFFER) {
		offer_arrived(x, p);
	}
}

/*
 * Views
 */

bool dmring_exchange_stays(const struct dmring_exchange *x, u32 node)
{
	u16 i;

	for (i = 0; i < x->kept_count; i++)
		if (x->kept[i] == node)
			return true;
	return false;
}

void dmring_exchange_new_view(struct dmring_exchange *x, const struct dmring_view_record *rec,
			      bool lossy)
{
	u16 i, n = 0;

	for (i = 0; i < rec->count && !lossy; i++) {
		u32 node = rec->host[i].node;

		/*
		 * The host must also have stayed in the previous view, if that is still
		 * undelivered.
		 */
		if (rec->host[i].stays && (!x->view_due || dmring_exchange_stays(x, node)))
			x->kept[n++] = node;
	}
	x->kept_count = n;
	x->view_due = true;
}

/* End a call to or from a host that did not stay in the view. */
static void lose_host(struct dmring_exchange *x, struct dmring_call *c)
{
	dequeue_result(x, c);
	dmring_exchange_detach(x, c);
	if (!dmring_call_is_ours(c) || c->state == DMRING_CALL_OVER)
		dmring_exchange_finish(x, c);
	else if (c->state == DMRING_CALL_OPEN)
		dmring_exchange_end(x, c, EHOSTDOWN, DMRING_END_UNKNOWN);
}

void dmring_exchange_view(struct dmring_exchange *x)
{
	struct dmring_call *c;
	u32 at = 0;

	while ((c = dmring_calls_each(&x->calls, &at)))
		if (c->node && !dmring_exchange_stays(x, c->node))
			lose_host(x, c);
	dmring_offers_keep(&x->offers, x->kept, x->kept_count);
	x->view_due = false;
	/* A request may have been waiting behind messages that were lost with the view. */
	x->ops->retry(x->ring);
}
