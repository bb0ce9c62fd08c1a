// SPDX-License-Identifier: GPL-2.0-only
/*
 * The life cycle of an RPC: start, assignment, result, member exit and timeout. A call is "ours" if
 * its client is on this host. Each host has a quota of calls in flight to each other host. Credit
 * tells the server's host how many bytes of a reply in parts the client has consumed.
 */
#include "exchange-internal.h"

void dmring_exchange_init(struct dmring_exchange *x, const struct dmring_exchange_ops *ops,
			  void *ring, u32 node, const struct dmring_view *view)
{
	memset(x, 0, sizeof(*x));
	x->mem = (struct dmring_memory){ .alloc = ops->alloc, .free = ops->free, .owner = ring };
	dmring_calls_init(&x->calls, &x->mem);
	dmring_offers_init(&x->offers, &x->mem);
	x->ops = ops;
	x->ring = ring;
	x->node = node;
	x->view = view;
}

void dmring_exchange_destroy(struct dmring_exchange *x)
{
	dmring_calls_destroy(&x->calls);
	dmring_offers_destroy(&x->offers);
}

struct dmring_host_usage *dmring_exchange_use(struct dmring_exchange *x, u32 node)
{
	struct dmring_host_usage *use, *unused = NULL;

	for (use = x->use; use < x->use + DMRING_HOSTS_MAX; use++) {
		if (use->node == node)
			return use;
		if (!unused && !use->sent && !use->open && !use->extra && !use->statuses)
			unused = use;
		/* The remaining entries have never been used. */
		if (!use->node)
			break;
	}
	if (unused)
		unused->node = node;
	return unused;
}

/*
 * Lists
 */

void dmring_exchange_set_buffered(struct dmring_call *c, bool buffered)
{
	if (c->buffered == buffered)
		return;
	c->buffered = buffered;
	if (buffered)
		dmring_calls_link(&c->client->parts, c, DMRING_CALL_DUE);
	else
		dmring_calls_unlink(&c->client->parts, c, DMRING_CALL_DUE);
}

static void drop_client(struct dmring_call *c)
{
	if (!c->client)
		return;
	if (c->state == DMRING_CALL_ENDED)
		dmring_calls_unlink(&c->client->ended, c, DMRING_CALL_DUE);
	dmring_exchange_set_buffered(c, false);
	dmring_calls_unlink(&c->client->calls[DMRING_CALL_CLIENT], c, DMRING_CALL_CLIENT);
	c->client = NULL;
}

static void drop_server(struct dmring_call *c)
{
	if (!c->server)
		return;
	dmring_calls_unlink(&c->server->calls[DMRING_CALL_SERVER], c, DMRING_CALL_SERVER);
	c->server->jobs -= c->flags & DMRING_REQUEST_ONE_WAY;
	if (c->load) {
		c->load->calls--;
		c->load->jobs -= c->flags & DMRING_REQUEST_ONE_WAY;
	}
	c->load = NULL;
	c->server = NULL;
}

void dmring_exchange_set_waiting(struct dmring_exchange *x, struct dmring_call *c, bool waits)
{
	if (c->waits == waits)
		return;

	c->waits = waits;
	drop_server(c);

	if (dmring_call_is_ours(c))
		x->own_waiting += waits ? 1 : -1;
	else if (waits)
		dmring_calls_link(dmring_exchange_bucket(x, c->peer_no), c, DMRING_CALL_CLIENT);
	else
		dmring_calls_unlink(dmring_exchange_bucket(x, c->peer_no), c, DMRING_CALL_CLIENT);
}

static void leave_channel(struct dmring_host_usage *use, struct dmring_call *c)
{
	c->in_channel = false;
	dmring_calls_unlink(&use->in_channel, c, DMRING_CALL_SERVER);
}

void dmring_exchange_leave_channel(struct dmring_exchange *x, struct dmring_call *c)
{
	leave_channel(dmring_exchange_use(x, c->node), c);
}

/* No further server will get the request. */
static inline void drop_request(struct dmring_exchange *x, struct dmring_call *c)
{
	if (c->waits)
		dmring_exchange_set_waiting(x, c, false);
	if (c->in_channel)
		dmring_exchange_leave_channel(x, c);
	if (c->stored)
		x->ops->release(x->ring, c);
}

/*
 * Credit for reply parts
 */

void dmring_exchange_queue_credit(struct dmring_exchange *x, struct dmring_call *c)
{
	if (c->owed)
		return;
	c->owed = true;
	dmring_calls_link(&x->calls.owed, c, DMRING_CALL_SERVER);
	x->ops->due(x->ring);
}

void dmring_exchange_cancel_credit(struct dmring_exchange *x, struct dmring_call *c)
{
	if (!c->owed)
		return;
	c->owed = false;
	dmring_calls_unlink(&x->calls.owed, c, DMRING_CALL_SERVER);
}

void dmring_exchange_set_ahead(struct dmring_exchange *x, struct dmring_call *c, u32 ahead)
{
	u64 before = dmring_exchange_borrowed(c->ahead), after = dmring_exchange_borrowed(ahead);

	c->ahead = ahead;
	if (after != before)
		dmring_exchange_use(x, c->node)->lent += after - before;
}

void dmring_exchange_unpace(struct dmring_exchange *x, struct dmring_call *c)
{
	if (!dmring_call_is_ours(c) || !c->node || !c->ahead ||
	    c->ahead == DMRING_EXCHANGE_UNPACED)
		return;
	c->ahead = DMRING_EXCHANGE_UNPACED;
	dmring_exchange_queue_credit(x, c);
}

/*
 * Releasing entries
 */

void dmring_exchange_detach(struct dmring_exchange *x, struct dmring_call *c)
{
	struct dmring_host_usage *use;

	if (!c->node)
		return;
	use = dmring_exchange_use(x, c->node);
	dmring_exchange_cancel_credit(x, c);
	if (c->ahead && !dmring_call_is_ours(c))
		dmring_exchange_set_ahead(x, c, 0);
	if (use && dmring_call_is_ours(c)) {
		use->sent--;
		if (c->in_channel)
			leave_channel(use, c);
		if (c->caller)
			c->caller->sent[use - x->use]--;
	} else if (use && c->extra) {
		use->extra--;
		x->extra--;
	} else if (use) {
		use->open--;
	}
	if (dmring_call_is_ours(c) && c->offer) {
		c->offer->load.jobs -= c->flags & DMRING_REQUEST_ONE_WAY;
		dmring_offers_put(&x->offers, c->offer);
		c->offer = NULL;
	}
	c->node = 0;
}

static void uncount(struct dmring_exchange *x, const struct dmring_call *c)
{
	if (c->flags & DMRING_CALL_JOB) {
		x->jobs--;
		if (c->caller)
			c->caller->jobs--;
		return;
	}

	x->own -= dmring_call_is_ours(c);
	if (c->caller)
		c->caller->calls--;
}

static void free_call(struct dmring_exchange *x, struct dmring_call *c)
{
	dmring_exchange_detach(x, c);
	uncount(x, c);
	dmring_calls_del(&x->calls, c);
}

/* Free the call, and retry the blocked requests, which may wait for its entry or its server. */
void dmring_exchange_finish(struct dmring_exchange *x, struct dmring_call *c)
{
	drop_request(x, c);
	drop_server(c);
	drop_client(c);
	free_call(x, c);
	x->ops->retry(x->ring);
}

void dmring_exchange_set_deadline(struct dmring_exchange *x, struct dmring_call *c, u64 deadline)
{
	if (dmring_calls_set_deadline(&x->calls, c, deadline))
		x->ops->arm_timer(x->ring, deadline);
}

/*
 * Results
 */

static void count_end(struct dmring_exchange *x, u32 flags)
{
	if (flags & DMRING_REPLY_RING)
		x->failed++;
	else
		x->replied++;
}

static void set_result(struct dmring_call *c, u8 state, u32 error, u32 flags)
{
	c->state = state;
	c->error = error;
	c->end = flags;
}

/*
 * The client has its result. A call on a remote host keeps its entry until that host reports the
 * outcome, because the call still counts against the quota there.
 */
static void result_delivered(struct dmring_exchange *x, struct dmring_call *c)
{
	if (!c->node) {
		dmring_exchange_finish(x, c);
		return;
	}
	drop_client(c);
	c->state = DMRING_CALL_OVER;
	x->ops->retry(x->ring);
}

/* Report the result to a local client, now or when it has space. */
static void end_local(struct dmring_exchange *x, struct dmring_call *c, u32 error, u32 flags)
{
	if (c->flags & DMRING_REQUEST_ONE_WAY) {
		/* An earlier server may have run a repeated job. */
		if (c->repeats && flags & DMRING_REPLY_RING)
			flags |= DMRING_REPLY_UNKNOWN;

		x->ops->one_way_ended(x->ring, c, error, flags);
		/* A sender never learns of its server's error. */
		error = flags & DMRING_REPLY_RING ? error : 0;
	}

	drop_request(x, c);
	dmring_exchange_unpace(x, c);
	if (error || !(c->flags & DMRING_REQUEST_ONE_WAY))
		count_end(x, flags);
	if (!c->client || x->ops->notify(x->ring, c, error, flags)) {
		result_delivered(x, c);
		return;
	}
	drop_server(c);
	set_result(c, DMRING_CALL_ENDED, error, flags);
	dmring_exchange_set_buffered(c, false);
	dmring_calls_link(&c->client->ended, c, DMRING_CALL_DUE);
	x->ops->retry(x->ring);
	x->ops->wait_for_space(x->ring, c->client);
}

/* Queue the result for the client's host. */
static void end_remote(struct dmring_exchange *x, struct dmring_call *c, u32 error, u32 flags)
{
	drop_request(x, c);
	drop_server(c);
	set_result(c, DMRING_CALL_NOTIFY, error, flags);
	dmring_calls_link(&x->calls.notify, c, DMRING_CALL_SERVER);
	x->ops->retry(x->ring);
	x->ops->due(x->ring);
}

static bool is_repeated(const struct dmring_call *c, u32 error, u32 flags)
{
	if (!(c->flags & DMRING_CALL_JOB) || !(c->flags & DMRING_REQUEST_IDEMPOTENT))
		return false;
	return flags & DMRING_REPLY_RING && (error == EOWNERDEAD || error == EHOSTDOWN) &&
	       c->repeats < DMRING_JOB_REPEATS;
}

static void repeat(struct dmring_exchange *x, struct dmring_call *c)
{
	c->repeats++;
	x->ops->requeue(x->ring, c);
	x->ops->retry(x->ring);
}

void dmring_exchange_end(struct dmring_exchange *x, struct dmring_call *c, u32 error, u32 flags)
{
	if (is_repeated(c, error, flags))
		repeat(x, c);
	else if (dmring_call_is_ours(c))
		end_local(x, c, error, flags);
	else
		end_remote(x, c, error, flags);
}

void dmring_exchange_flush(struct dmring_exchange *x, struct dmring_party *m)
{
	struct dmring_call *c;

	while ((c = m->ended.head) && x->ops->notify(x->ring, c, c->error, c->end))
		result_delivered(x, c);
	if (c)
		x->ops->wait_for_space(x->ring, m);
}

/*
 * Calls of local members
 */

struct dmring_call *dmring_exchange_begin(struct dmring_exchange *x, struct dmring_party *m,
					  u64 cookie, u32 flags, u64 deadline, u64 rnd)
{
	u32 limit = flags & DMRING_CALL_JOB ? DMRING_EXCHANGE_JOBS : DMRING_EXCHANGE_OWN;
	u32 *count = flags & DMRING_CALL_JOB ? &x->jobs : &x->own;
	struct dmring_call *c = *count < limit ? dmring_calls_add(&x->calls, rnd) : NULL;

	if (!c)
		return NULL;

	++*count;
	c->cookie = cookie;
	c->flags = flags;
	if (m) {
		c->client = m;
		dmring_calls_link(&m->calls[DMRING_CALL_CLIENT], c, DMRING_CALL_CLIENT);
	}
	x->begun++;
	dmring_exchange_set_deadline(x, c, deadline);
	return c;
}

/* Returns how many more calls may be sent to a host. @use is NULL if it has no counters. */
static u32 quota_left(const struct dmring_exchange *x, const struct dmring_host_usage *use)
{
	/* Until the view record is delivered, it is unknown which calls in flight survive. */
	if (!use || x->view_due || use->sent >= DMRING_EXCHANGE_QUOTA)
		return 0;
	return DMRING_EXCHANGE_QUOTA - use->sent;
}

bool dmring_exchange_may_send(struct dmring_exchange *x, u32 node)
{
	return quota_left(x, dmring_exchange_use(x, node));
}

/*
 * Returns true if another call may go to the service and host of offer @h. One service must not use
 * up the host's quota. Nor may it use up the share that the user @limited has of that quota, so
 * that this user can still call other services. Calls are not counted for each pair of user and
 * service, so the smaller of the two counts serves as an upper bound.
 */
static bool has_share(struct dmring_exchange *x, const struct dmring_host_offer *h,
		      const struct dmring_caller *limited)
{
	const struct dmring_host_usage *use = dmring_exchange_use(x, h->node);
	u32 left = quota_left(x, use), sent = h->load.calls, held;

	/* A request beyond what the servers can hold would fail on their host, so it waits here. */
	if (!dmring_share_allows(sent, left) || sent / DMRING_CALLS_MAX >= h->members)
		return false;
	if (!limited)
		return true;
	held = limited->sent[use - x->use];
	return dmring_share_allows(min(held, sent), dmring_share_left(held, left));
}

/* Can the host of @h ever take the request? The answer is also noted in @choice. */
static bool can_take(const struct dmring_host_offer *h, struct dmring_choice *choice)
{
	if (choice->now < h->refused_until && choice->len >= h->refused_len) {
		choice->too_large |= h->refused_len > 0;
		return false;
	}
	if (choice->len > DMRING_DIRECT_MAX && !(h->flags & DMRING_SERVERS_LARGE)) {
		choice->too_large = true;
		return false;
	}

	choice->served = true;
	return true;
}

static bool is_window_full(struct dmring_host_offer *h, const struct dmring_choice *choice)
{
	u32 sent = choice->one_way ? h->load.jobs : h->load.calls - h->load.jobs;

	return !choice->unlimited &&
	       dmring_call_window_is_full(&h->window[choice->one_way], sent, choice->now);
}

/* A host whose window is full ranks like a local server without space. */
static u32 rank_of(struct dmring_host_offer *h, struct dmring_choice *choice)
{
	u32 rank = dmring_load_rank(&h->load, h->members, choice->now);

	if (h->flags & DMRING_SERVERS_PAUSED && rank < DMRING_RANK_AVOIDED)
		rank += DMRING_RANK_AVOIDED;

	if (!is_window_full(h, choice))
		return rank + (choice->moved && !(h->flags & DMRING_SERVERS_IDLE));

	choice->limited = true;
	return rank < DMRING_RANK_FULL ? DMRING_RANK_FULL : DMRING_RANK_NONE;
}

u32 dmring_exchange_choose(struct dmring_exchange *x, const char *name,
			   const struct dmring_caller *limited, struct dmring_choice *choice)
{
	struct dmring_host_offer *h = dmring_offers_first(&x->offers, name), *best = NULL;
	u32 rank, to_beat = choice->rank;

	if (dmring_exchange_is_crowded(x) &&
	    !dmring_exchange_service_fits(x, dmring_offers_sent(&x->offers, name)))
		to_beat = 0;

	choice->served = false;
	for (; h && (to_beat || !choice->served); h = dmring_offers_next(h)) {
		rank = can_take(h, choice) ? rank_of(h, choice) : DMRING_RANK_NONE;
		if (rank < to_beat && has_share(x, h, limited)) {
			best = rank == DMRING_RANK_FULL ? NULL : h;
			to_beat = rank;
		}
	}

	if (!best)
		return 0;
	dmring_offers_chosen(&x->offers, best);
	return best->node;
}

void dmring_exchange_send(struct dmring_exchange *x, struct dmring_call *c,
			  struct dmring_unicast *p, u64 now)
{
	struct dmring_host_usage *use = dmring_exchange_use(x, p->dest);

	c->node = p->dest;
	use->sent++;
	if (c->in_channel)
		dmring_calls_link(&use->in_channel, c, DMRING_CALL_SERVER);
	if (c->caller)
		c->caller->sent[use - x->use]++;
	c->offer = dmring_offers_find(&x->offers, p->dest, p->name);
	if (c->offer)
		dmring_load_add(&c->offer->load, c->flags & DMRING_REQUEST_ONE_WAY, now);
	dmring_call_stamp(c, p, now);
}

void dmring_exchange_assign(struct dmring_call *c, struct dmring_party *m, u64 out_at)
{
	/* The call may still be assigned to a server that has left. */
	drop_server(c);
	c->out_at = out_at;
	c->answered = false;
	c->server = m;
	m->jobs += c->flags & DMRING_REQUEST_ONE_WAY;
	dmring_calls_link(&m->calls[DMRING_CALL_SERVER], c, DMRING_CALL_SERVER);
}

void dmring_exchange_uncount(struct dmring_party *m, const struct dmring_call_load *load)
{
	struct dmring_call *c;

	for (c = m->calls[DMRING_CALL_SERVER].head; c; c = c->next[DMRING_CALL_SERVER])
		if (c->load == load)
			c->load = NULL;
}

struct dmring_call *dmring_exchange_held(struct dmring_exchange *x, u64 no,
					 const struct dmring_party *m)
{
	struct dmring_call *c = dmring_calls_find(&x->calls, no);

	if (c && c->state == DMRING_CALL_OPEN && c->server == m)
		return c;
	x->stale++;
	return NULL;
}

int dmring_exchange_replied(struct dmring_exchange *x, struct dmring_call *c, u32 flags, int err)
{
	if (err == -ENOBUFS) {
		end_local(x, c, ENOBUFS, DMRING_END_UNKNOWN);
		return 0;
	}
	if (err)
		return err;
	/* Once the client has seen a reply part, no other server may restart the call. */
	c->flags &= ~DMRING_REQUEST_IDEMPOTENT;
	if (flags & DMRING_REPLY_MORE) {
		c->started = true;
		drop_request(x, c);
		return 0;
	}
	count_end(x, flags);
	dmring_exchange_finish(x, c);
	return 0;
}

/*
 * Member exit
 */

void dmring_exchange_left(struct dmring_exchange *x, struct dmring_party *m)
{
	struct dmring_call *c;

	/*
	 * No client waits for these calls any more, but local or remote servers still hold them.
	 * Local calls are cancelled if more than half of the allowed calls are in flight, so that
	 * departed clients cannot fill the table. The caller limits the stored ones.
	 */
	while ((c = m->calls[DMRING_CALL_CLIENT].head)) {
		drop_client(c);
		dmring_exchange_unpace(x, c);
		if (c->state == DMRING_CALL_ENDED && c->node)
			c->state = DMRING_CALL_OVER;
		else if (c->state == DMRING_CALL_ENDED)
			free_call(x, c);
		else if (!c->node && !c->stored && x->own > DMRING_EXCHANGE_OWN / 2)
			end_local(x, c, ECANCELED, DMRING_REPLY_RING);
	}
	x->ops->retry(x->ring);
}

static bool reassign(struct dmring_exchange *x, struct dmring_call *c)
{
	return c->flags & DMRING_REQUEST_IDEMPOTENT && x->ops->reassign(x->ring, c);
}

/*
 * Returns true if the call can fail as soon as its server leaves. It cannot if the server's reply
 * is still to be processed. An idempotent call may get another server, but that copies the request,
 * so it waits until the departed server's input is drained.
 */
static bool ends_early(const struct dmring_call *c)
{
	return !c->answered && !(c->flags & DMRING_REQUEST_IDEMPOTENT);
}

static void end_held(struct dmring_exchange *x, struct dmring_party *m, bool all)
{
	struct dmring_call *c, *next;

	for (c = m->calls[DMRING_CALL_SERVER].head; c; c = next) {
		next = c->next[DMRING_CALL_SERVER];
		if ((all || ends_early(c)) && !reassign(x, c))
			dmring_exchange_end(x, c, EOWNERDEAD, DMRING_END_UNKNOWN);
	}
}

void dmring_exchange_answered(struct dmring_exchange *x, u64 no, const struct dmring_party *m)
{
	struct dmring_call *c = dmring_calls_find(&x->calls, no);

	if (c && c->server == m)
		c->answered = true;
}

void dmring_exchange_unanswered(struct dmring_exchange *x, struct dmring_party *m)
{
	end_held(x, m, false);
}

void dmring_exchange_drained(struct dmring_exchange *x, struct dmring_party *m)
{
	end_held(x, m, true);
}

void dmring_exchange_dropped(struct dmring_party *m)
{
	struct dmring_call *c;

	while ((c = m->calls[DMRING_CALL_SERVER].head))
		drop_server(c);
}

/*
 * Timeouts
 */

static void time_out(struct dmring_exchange *x, struct dmring_call *c, u64 now, u32 flags)
{
	if (c->server && c->load)
		dmring_load_timed_out(c->load, now);
	else if (!c->server && c->offer)
		dmring_load_timed_out(&c->offer->load, now);

	dmring_exchange_end(x, c, ETIMEDOUT, flags);
}

static bool awaits_verdict(const struct dmring_call *c)
{
	return dmring_call_is_ours(c) && c->node && !c->started && !c->is_overdue;
}

static void expire(struct dmring_exchange *x, struct dmring_call *c, u64 now)
{
	if (c->waits) {
		dmring_exchange_end(x, c, ETIMEDOUT, DMRING_REPLY_RING);
	} else if (c->server && x->ops->is_unstarted(x->ring, c)) {
		time_out(x, c, now, DMRING_REPLY_RING);
	} else if (c->flags & DMRING_CALL_JOB || (c->server && c->flags & DMRING_REQUEST_ONE_WAY)) {
		/* The job runs, or another host enforces its deadline. */
		c->deadline = 0;
	} else if (awaits_verdict(c)) {
		c->is_overdue = true;
		dmring_exchange_set_deadline(x, c, now + DMRING_VERDICT_NS);
	} else {
		time_out(x, c, now, DMRING_END_UNKNOWN);
	}
}

void dmring_exchange_expire(struct dmring_exchange *x, u64 now, u32 budget)
{
	struct dmring_call *c;
	u32 at = 0;

	while (budget-- && (c = dmring_calls_expired(&x->calls, now, &at)))
		expire(x, c, now);
}
