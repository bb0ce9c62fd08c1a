// SPDX-License-Identifier: GPL-2.0-only
/*
 * The checker for read leases. It applies the rules of the readers, and knows nothing about laps.
 *
 *  - With order safe, a host knows every position that any host has delivered, until read_until.
 *  - When a host of a later view has waited for its excluded_until, current_until is over.
 *  - Where no member asks, no view that was running delays an exclusion.
 *
 * The readers of a paused or crashed host keep running, as they do beside a daemon.
 */
#include "sim.h"

/* The schedules with impaired hosts have time limits that allow for no lease. */
static bool has_askers(const struct world *w)
{
	return w->o.seed % 13 % 2 && !w->o.impaired && !w->o.counts_hops;
}

static u64 true_time(const struct host *h, u64 time)
{
	return links_true_time(&h->links, time);
}

/* The clocks have the extreme rates that DMRING_FENCE_MS() allows for. */
void reads_boot(struct host *h)
{
	bool is_fast = h->w->o.seed / 13 >> h->no % 8 & 1;

	h->links.drift = 0;
	if (has_askers(h->w))
		h->links.drift = is_fast ? 10 : -10;

	h->outdated_at = SIM_NEVER;
	h->install_at = 0;
}

/* The readers of a lone host look for their daemon, because their lease never ends. */
void reads_crash(struct host *h)
{
	const struct dmring_core *c = &h->core;

	if (c->view.count == 1 || !dmring_core_current_until(c))
		return;

	h->old_page = (struct old_page){
		.view = c->view.number, .known = c->retain.order.have,
		.current_until = true_time(h, dmring_core_current_until(c)),
		.read_until = true_time(h, dmring_core_read_until(c)),
	};
}

/* Either all hosts ask, or one at a time, with periods in which none does. */
void reads_ask(struct host *h)
{
	const struct world *w = h->w;
	u64 turn = (w->o.seed + w->now / (300 * MS)) % (w->o.hosts + 2);

	h->core.reads.is_wanted = has_askers(w) && (w->o.seed % 13 >= 7 || turn == h->no);
}

/*
 * Installs
 */

int reads_check_install(struct host *h, bool all_prepared, char *why)
{
	const struct dmring_core *c = &h->core;

	h->install_at = true_time(h, dmring_core_may_install_at(c, all_prepared));
	if (h->w->now >= h->install_at)
		return 0;

	if (!c->change.joins && c->sizes.final && (all_prepared || !has_askers(h->w)))
		sim_fail(h->w, "an install waits for a lease that nobody uses", h->no + 1, "");
	return dmring_why(why, -EAGAIN, "a read lease lasts");
}

u32 reads_install_wait(const struct host *h)
{
	if (h->w->now >= h->install_at || h->core.change.phase != DMRING_PHASE_FILL)
		return 0;

	return (h->install_at - h->w->now) / MS + 1;
}

/* The install can confirm a message, whose sender then waits for excluded_until. */
void reads_note_install(struct host *h)
{
	struct world *w = h->w;
	u64 waited = max(w->now, true_time(h, dmring_core_excluded_until(&h->core)));
	u32 number = h->core.view.number;
	struct host *other;

	h->outdated_at = h->superseded_at;
	if (!h->core.view.quorum)
		return;

	for (other = w->host; other < w->host + w->o.hosts; other++) {
		const struct old_page *old = &other->old_page;

		if (other->core.view.number < number)
			other->outdated_at = min(other->outdated_at, waited);
		if (old->view < number && waited < old->current_until && !w->history.decree)
			sim_fail(w, "a crashed host's lease outlasts the wait", other->no + 1, "");
	}
}

/*
 * Reads
 */

void reads_check(const struct host *h)
{
	const struct dmring_core *c = &h->core;
	struct world *w = h->w;

	if (w->history.decree)
		return;
	if (h->old_page.known < w->visible && w->now < h->old_page.read_until)
		sim_fail(w, "a read beside a crashed daemon misses a message", h->no + 1, "");
	if (!lease_is_in_ring(h))
		return;

	if (c->retain.order.have < w->visible && w->now < true_time(h, dmring_core_read_until(c)))
		sim_fail(w, "a read under a lease misses a delivered message", h->no + 1, "");

	if (h->outdated_at != SIM_NEVER &&
	    max(w->now, h->outdated_at) < true_time(h, dmring_core_current_until(c)))
		sim_fail(w, "a read lease outlasts excluded_until", h->no + 1, "");
}

void reads_note_delivery(struct host *h, const struct tag *tag)
{
	const struct dmring_core *c = &h->core;
	struct world *w = h->w;
	u16 i;

	if (w->o.order != DMRING_ORDER_SAFE || !has_askers(w) || !lease_is_in_ring(h))
		return;
	/* A host that has joined gives the rest of its old view new positions. */
	if (c->change.joins && tag->view != c->view.number)
		return;
	if (c->retain.order.delivered <= w->visible)
		return;

	w->visible = c->retain.order.delivered;
	for (i = 0; i < w->o.hosts; i++)
		reads_check(&w->host[i]);
}
