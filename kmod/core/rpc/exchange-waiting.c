// SPDX-License-Identifier: GPL-2.0-only
/*
 * Requests that wait on the server's host, and their way back to the client's host.
 *
 *	client's host				server's host
 *	describe, send	-- DATA ... REQUEST -->	store: wait for a server
 *	control		-- CANCEL or PUSH -->	obey
 *	take_back	<-- ESRCH, EMSGSIZE or EBUSY --
 *
 * Such a rejection says that no server has seen the request, so sending it again is safe. No client
 * repeats a job, so that is queued again after EAGAIN too.
 */
#include "exchange-internal.h"

/* A rejection overrules the host's last announcement for this long. */
#define REFUSED_NS	(100 * DMRING_NS_PER_MS)

/*
 * On the client's host
 */

void dmring_exchange_control(const struct dmring_exchange *x, const struct dmring_call *c,
			     enum dmring_unicast_sub sub, struct dmring_unicast *p)
{
	*p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_REPLY, .flags = DMRING_REPLY_MORE, .dest = c->node,
		.from = x->node, .no = c->no, .arg = c->sent_len + 1, .name[DMRING_SUB_AT] = sub,
	};
}

static void note_rejection(const struct dmring_call *c, u32 error, u64 now)
{
	struct dmring_host_offer *h = c->offer;

	if (error == EBUSY) {
		dmring_call_window_close(dmring_call_window_of(c), now);
		h->flags &= ~DMRING_SERVERS_IDLE;
		return;
	}

	h->refused_len = error == EMSGSIZE ? c->sent_len : 0;
	h->refused_until = now + REFUSED_NS;
}

bool dmring_exchange_take_back(struct dmring_exchange *x, struct dmring_call *c, u32 error, u64 now)
{
	if (!c->stored || !c->is_copied || !(c->no & DMRING_NO_COPIED))
		return false;
	if (error == EAGAIN && c->flags & DMRING_CALL_JOB)
		error = EBUSY;
	if (error != ESRCH && error != EMSGSIZE && error != EBUSY)
		return false;

	if (c->offer)
		note_rejection(c, error, now);
	dmring_exchange_detach(x, c);

	/* A job survives any number of deploys. The back-off keeps it from spinning. */
	c->moves = c->flags & DMRING_CALL_JOB ? 1 : c->moves + 1;

	x->ops->requeue(x->ring, c);
	x->ops->retry(x->ring);
	return true;
}

/*
 * On the server's host
 */

/* After one piece is lost, the later ones must not be stored. */
static void add_payload(struct dmring_exchange *x, struct dmring_call *c,
			const struct dmring_unicast *p, const void *load)
{
	if (c->extra)
		c->error = EAGAIN;
	if (!c->error)
		c->error = p->error ?: -x->ops->store(x->ring, c, p, load);
}

void dmring_exchange_store(struct dmring_exchange *x, struct dmring_call *c,
			   const struct dmring_unicast *p, const void *load, u64 deadline)
{
	c->partial = false;
	c->flags = p->flags;
	dmring_exchange_set_waiting(x, c, true);
	dmring_exchange_set_deadline(x, c, deadline);

	add_payload(x, c, p, load);
	if (c->error == EAGAIN)
		dmring_exchange_return(x, c);
	else if (c->error)
		dmring_exchange_end(x, c, c->error, DMRING_REPLY_RING);
}

void dmring_exchange_obey(struct dmring_exchange *x, struct dmring_call *c,
			  const struct dmring_unicast *p, const void *load)
{
	u8 sub = p->name[DMRING_SUB_AT];

	if (sub == DMRING_SUB_CANCEL)
		dmring_exchange_end(x, c, ECANCELED, DMRING_REPLY_RING);
	else if (sub == DMRING_SUB_DATA && c->partial)
		add_payload(x, c, p, load);
	else if (sub == DMRING_SUB_PUSH && !c->partial)
		x->ops->push(x->ring, c);
}

void dmring_exchange_return(struct dmring_exchange *x, struct dmring_call *c)
{
	u32 error = dmring_call_peer_says(c, DMRING_NO_COPIED) ? EBUSY : EAGAIN;

	dmring_exchange_end(x, c, error, DMRING_REPLY_RING);
}

bool dmring_exchange_idle_elsewhere(const struct dmring_exchange *x, const char *name, u32 len)
{
	u32 wanted = DMRING_SERVERS_IDLE | (len > DMRING_DIRECT_MAX ? DMRING_SERVERS_LARGE : 0);
	const struct dmring_host_offer *h = dmring_offers_first(&x->offers, name);

	while (h && (h->flags & wanted) != wanted)
		h = dmring_offers_next(h);
	return h;
}

/* A host without a copy cannot try another server, but its client does so after EAGAIN. */
u32 dmring_exchange_unserved(const struct dmring_exchange *x, const struct dmring_call *c,
			     const char *name)
{
	bool has_copy = dmring_call_peer_says(c, DMRING_NO_COPIED);

	return !has_copy && dmring_offers_first(&x->offers, name) ? EAGAIN : ESRCH;
}
