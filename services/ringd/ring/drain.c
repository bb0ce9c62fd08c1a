// SPDX-License-Identifier: GPL-2.0-or-later
/* Draining: a host stops its senders, and leaves when the other hosts have their messages */
#include "common/util/log.h"
#include "managed-ring.h"

/* A member that ignores the drain, as those of release 1.4 do, must not hold the host back. */
#define SEND_GRACE	(5000 * DMRING_NS_PER_MS)

/* The file of a host that is itself being removed is outdated. */
u32 drain_find_omitter(const struct managed_ring *mr)
{
	const struct managed_ring *base = mr->base ?: mr;
	const struct host *host;

	for (host = base->hosts.of; host < base->hosts.of + base->hosts.count; host++)
		if (host->omits_self && (host->listed || base->open))
			return host->contact.node;
	return 0;
}

static bool has_reason(const struct managed_ring *mr)
{
	if (mr->drain.is_ordered || mr->drain.is_removed)
		return true;
	return mr->base ? has_reason(mr->base) : drain_find_omitter(mr);
}

void drain_spare_senders(struct daemon *daemon)
{
	for (struct managed_ring *o = daemon->draining; o; o = o->drain.next) {
		if (o->c->leaves || o->drain.is_forced)
			continue;

		o->drain.spares_senders = true;
		o->drain.sending = 0;
		o->drain.polled_at = 0;
		o->due = 0;
	}
}

void drain_unlink(struct managed_ring *mr)
{
	struct managed_ring **at = &mr->daemon->draining;

	while (*at && *at != mr)
		at = &(*at)->drain.next;
	if (*at)
		*at = mr->drain.next;
}

void drain_follow(struct managed_ring *mr)
{
	if (has_reason(mr) == !!mr->drain.since)
		return;

	if (mr->drain.since) {
		log_ring(mr->name, "this host is no longer drained");
		drain_unlink(mr);
		mr->drain = (struct drain){ 0 };
		mr->c->awaits_jobs = false;
		coordinator_set_leaving(mr->c, false);
	} else {
		mr->drain.since = loop_now();
		mr->drain.next = mr->daemon->draining;
		mr->daemon->draining = mr;
		drain_spare_senders(mr->daemon);
	}
	mr->due = 0;
	mr->losses.due = 0;

	/* No ring may stop its senders before the jobs of the others are known. */
	for (struct managed_ring *f = mr->followers; f; f = f->next_follower)
		drain_follow(f);
}

bool drain_waits(const struct drain *d, const struct coordinator *c)
{
	return d->since && !c->leaves;
}

bool drain_is_held(const struct coordinator *c, u16 i)
{
	return c->plan.voters.count && c->known[i].r.leaves && c->plan.role[i] == ROLE_STAYS;
}

bool drain_is_needed(const struct coordinator *c)
{
	const struct dmring_view *view = &c->votes.k.view;
	unsigned int others = 0;

	for (u16 i = 0; i < view->count; i++)
		others += view->node[i] != c->known[c->self].node &&
			  voters_has(&c->votes.disk.voters, view->node[i]);
	return c->votes.disk.voters.count && 2 * others <= c->votes.disk.voters.count;
}

bool drain_stops_senders(const struct drain *d, const struct coordinator *c, bool are_stopped)
{
	const struct kernel_view *k = &c->votes.k;

	if (d->since && !d->spares_senders && !d->is_needed && !drain_is_held(c, c->self))
		return true;

	/* A host that has left would lose its new messages when it rejoins. */
	return are_stopped && !(votes_live(&c->votes) && k->closed && k->phase == DMRING_PHASE_RUN);
}

/* The last own message that the host with roster index @i reports */
static u64 received_by(const struct coordinator *c, u16 i)
{
	const struct dmring_view *v = &c->votes.k.view;

	if (i == c->count || !c->known[i].r.live || !report_same_view(&c->known[i].r.view, v))
		return 0;
	return c->known[i].r.have[v->self];
}

/*
 * The module and the daemon of release 1.4 do not say what is stable.
 *
 * The predecessor is the last host on the ring, but may be the first to get an express copy. So the
 * other hosts count too, unless their ringd is silent.
 */
static u64 stable(const struct coordinator *c)
{
	const struct dmring_view *v = &c->votes.k.view;
	u64 least = received_by(c, roster_index(c, v->node[(v->self + v->count - 1) % v->count]));
	u16 o, i;

	for (o = 0; o < v->count; o++) {
		i = roster_index(c, v->node[o]);
		if (o != v->self && i < c->count && detector_is_reachable(c, i))
			least = min(least, received_by(c, i));
	}
	return least;
}

/* Time in which the log stands still does not use up the grace period. */
static void count_sending(struct drain *d, const struct coordinator *c)
{
	const struct kernel_view *k = &c->votes.k;

	if (d->polled_at && (!k->blocked || k->have[k->view.self] != d->sent))
		d->sending += c->now - d->polled_at;
	d->polled_at = c->now;
}

bool drain_is_done(struct drain *d, const struct coordinator *c)
{
	const struct kernel_view *k = &c->votes.k;
	bool in_grace = d->sending < SEND_GRACE, more;

	/* The host is already out of the ring. */
	if (!votes_live(&c->votes) || c->plan.base.number > k->view.number)
		return true;
	count_sending(d, c);
	more = k->departed || (in_grace && (k->blocked || k->unconfirmed));
	if (more || d->more || (in_grace && !k->drained) || d->view != k->view.number) {
		d->view = k->view.number;
		d->sent = k->have[k->view.self];
	}
	d->more = more;
	return !more && (k->tracks_senders ? k->stable : stable(c)) >= d->sent;
}
