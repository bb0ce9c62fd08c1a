// SPDX-License-Identifier: GPL-2.0-only
/*
 * The RPC checker: verifies how each request ended. The ledger knows what members do and observe,
 * which members die, and which hosts a view excludes. It does not know the implementation
 * (kmod/core/rpc/exchange.h).
 *
 * Each request ends once. A reply comes from the assigned server, complete and in order. A job
 * succeeds only after its server has finished it, and only an idempotent one runs again. Errors
 * need a cause:
 *
 *	EOWNERDEAD	the server died before it replied, and its earlier parts have arrived
 *	EHOSTDOWN	a view excluded the server's host, or the client's host lost messages
 *	ETIMEDOUT	the deadline passed
 *	ENOBUFS		a reply arrived and the client had no space for it
 *	other errors	the receiving host reported that error
 *
 * Whatever one member sends reaches each host in the order in which it was sent. A queued request
 * may arrive late, but not before an earlier record that was not queued.
 */
#include "sim.h"

void ledger_clear(struct ledger *b)
{
	b->actors = 0;
	b->calls = 0;
}

u32 ledger_actor(struct world *w, u16 host)
{
	struct ledger *b = w->ledger;

	if (b->actors + 1 == SIM_ACTORS)
		return 0;
	b->actor[++b->actors] = (struct actor){ .host = host };
	return b->actors;
}

u64 ledger_call(struct world *w, u32 client, u8 flags, u64 deadline)
{
	struct ledger *b = w->ledger;

	if (b->calls + 1 == SIM_CALLS)
		return 0;
	b->entry[++b->calls] = (struct entry){
		.client = client, .flags = flags, .deadline = deadline,
	};
	return b->calls;
}

struct entry *ledger_entry(struct world *w, u64 call)
{
	static struct entry dummy;

	if (call && call <= w->ledger->calls)
		return &w->ledger->entry[call];
	sim_fail(w, "unknown call", 0, "");
	return &dummy;
}

static void end(struct world *w, struct entry *e)
{
	if (e->ended)
		sim_fail(w, "a request ends twice", w->ledger->actor[e->client].host + 1, "");
	e->ended = true;
}

/* A lost host may still run such a job, so the ledger cannot tell which server has it. */
static bool is_repeatable(const struct entry *e)
{
	return e->queued && e->flags & DMRING_REQUEST_ONE_WAY &&
	       e->flags & DMRING_REQUEST_IDEMPOTENT;
}

void ledger_assigned(struct host *h, const struct load *load, u32 actor, bool moved)
{
	struct entry *e = ledger_entry(h->w, load->call);

	if (!moved) {
		if (e->runs++ > (is_repeatable(e) ? DMRING_JOB_REPEATS : 0) &&
		    !(e->flags & DMRING_REQUEST_EACH))
			sim_fail(h->w, "a request is executed twice", h->no + 1, "");
	} else if (!(e->flags & DMRING_REQUEST_IDEMPOTENT) || e->parts) {
		sim_fail(h->w, "a request is reassigned illegally", h->no + 1, "");
	}
	if (e->known && e->end == DMRING_REPLY_RING && !is_repeatable(e))
		sim_fail(h->w, "a request is executed after its rejection", h->no + 1, "");
	e->reached = true;
	e->holder = actor;
	e->views = h->calls.views;
	if (moved || e->flags & DMRING_REQUEST_EACH)
		return;

	if (!e->queued)
		ledger_received(h, load->actor, load->number);
	else if (e->number > h->calls.heard[load->actor])
		ledger_received(h, load->actor, e->number);
}

void ledger_rejected(struct world *w, u64 call, u32 error)
{
	ledger_entry(w, call)->refused = error;
}

void ledger_replied(struct host *h, u64 call, const struct load *load, u32 flags)
{
	struct entry *e = ledger_entry(h->w, call);

	if (load->call != call)
		sim_fail(h->w, "the reply to another request", h->no + 1, "");
	else if (load->actor != e->holder)
		sim_fail(h->w, "a reply from a member that is not the server", h->no + 1, "");
	else if (load->part != e->parts++)
		sim_fail(h->w, "a reply part is lost or duplicated", h->no + 1, "");
	else if (e->ended || e->known)
		sim_fail(h->w, "a reply after the end", h->no + 1, "");
	ledger_received(h, load->actor, load->number);
	if (flags & DMRING_REPLY_MORE)
		return;
	end(h->w, e);
	h->w->replies++;
}

/* Is @error justified? If so, store the expected reply flags in *@outcome. */
static bool may_end(const struct host *h, const struct entry *e, u32 error, u32 *outcome)
{
	const struct world *w = h->w;

	*outcome = DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN;
	switch (error) {
	case EOWNERDEAD:
		return e->holder && w->ledger->actor[e->holder].gone && !e->answered &&
		       e->parts >= e->parts_sent;
	case EHOSTDOWN:
		return e->dest && (h->calls.lossy || h->calls.lost[e->dest - 1]);
	case ETIMEDOUT:
		return e->deadline && w->now >= e->deadline;
	case ENOBUFS:
		return e->clogged;
	case EMSGSIZE:
		if (e->too_large)
			return true;
		break;
	case 0:
		*outcome = 0;
		return e->flags & DMRING_REQUEST_ONE_WAY && e->answered;
	}
	*outcome = DMRING_REPLY_RING;
	if (e->queued && !e->reached)
		return error == ESRCH || error == EMSGSIZE || error == EAGAIN || error == ECANCELED;
	return e->refused == error && !e->reached;
}

static bool expired_unstarted(const struct entry *e, u32 error, u32 flags)
{
	return !e->started && error == ETIMEDOUT && flags == DMRING_REPLY_RING;
}

static void check_result(const struct host *h, const struct entry *e, u32 error, u32 flags)
{
	u32 outcome;
	char text[32];

	snprintf(text, sizeof(text), "error %u, flags %x", error, flags);
	if (e->ended || e->known)
		sim_fail(h->w, "a request ends twice", h->no + 1, text);
	else if (error && is_repeatable(e))
		return;
	else if (!may_end(h, e, error, &outcome))
		sim_fail(h->w, "a request fails without cause", h->no + 1, text);
	else if (outcome != flags && !expired_unstarted(e, error, flags))
		sim_fail(h->w, "wrong reply flags", h->no + 1, text);
}

void ledger_result(struct host *h, u64 call, u32 error, u32 flags, bool now)
{
	struct entry *e = ledger_entry(h->w, call);

	if (!now || !e->known)
		check_result(h, e, error, flags);
	else if (e->error != error || e->end != flags)
		sim_fail(h->w, "the result has changed", h->no + 1, "");
	e->known = true;
	e->error = error;
	e->end = flags;
	if (!now)
		return;
	end(h->w, e);
	h->w->ends++;
}

void ledger_stale(struct host *h, u64 call, u32 actor)
{
	const struct world *w = h->w;
	const struct entry *e = ledger_entry(h->w, call);

	if (is_repeatable(e))
		return;

	/* A view delivered since then may have excluded the client's host. */
	if (e->holder == actor && e->views == h->calls.views && !e->ended && !e->known &&
	    !w->ledger->actor[e->client].gone && !(e->deadline && w->now >= e->deadline))
		sim_fail(h->w, "an expected reply is rejected", h->no + 1, "");
}

void ledger_failed(struct world *w, u64 call)
{
	struct entry *e = ledger_entry(w, call);

	if (e->reached || e->known)
		sim_fail(w, "a request fails after it has started",
			 w->ledger->actor[e->client].host + 1, "");
	end(w, e);
}

void ledger_missed(struct host *h, u64 call, u32 actor, u32 from)
{
	struct entry *e = ledger_entry(h->w, call);

	if (e->client != actor || !(e->flags & DMRING_REQUEST_EACH) ||
	    !(e->missed & HOST_BIT(from - 1)))
		sim_fail(h->w, "a miss is reported that did not occur", h->no + 1, "");
	e->missed &= ~HOST_BIT(from - 1);
}

/*
 * @h has crashed, or a view separates it from other hosts. Missed requests need not be reported
 * across that separation.
 */
void ledger_separated(const struct host *h, bool crashed)
{
	struct ledger *b = h->w->ledger;
	u128 lost = 0;
	u32 i;

	for (i = 0; i < h->w->o.hosts; i++)
		lost |= crashed || h->calls.lossy || h->calls.lost[i] ? HOST_BIT(i) : 0;
	for (i = 1; i <= b->calls; i++) {
		struct entry *e = &b->entry[i];
		u16 at = b->actor[e->client].host;

		if (lost & HOST_BIT(at))
			e->parted |= HOST_BIT(h->no);
		if (at == h->no)
			e->parted |= lost;
	}
}

void ledger_received(struct host *h, u32 actor, u64 number)
{
	if (number <= h->calls.heard[actor] && number)
		sim_fail(h->w, "overtaken by a later record", h->no + 1, "");
	h->calls.heard[actor] = number;
}

bool ledger_complete(const struct world *w)
{
	const struct ledger *b = w->ledger;
	u32 i;

	for (i = 1; i <= b->calls; i++)
		if ((!b->entry[i].ended || b->entry[i].missed & ~b->entry[i].parted) &&
		    !b->actor[b->entry[i].client].gone)
			return false;
	return true;
}
