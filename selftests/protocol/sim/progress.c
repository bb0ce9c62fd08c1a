// SPDX-License-Identifier: GPL-2.0-only
/*
 * The checker for quorums. It knows the network and the kernels, but not the daemons' rules.
 *
 *  - No two installed views have the same number, unless an administrator or a lost disk caused it.
 *  - With quorum majority, each view has a majority of the configured hosts.
 *  - No record is installed before its staying hosts have all its messages.
 *  - No host joins unless its links to all hosts of the view have been tested.
 *  - A connected majority gets a running view.
 *  - One interrupted attempt costs no host of a healthy majority its place.
 */
#include "report.h"
#include "sim.h"

/* The configuration has always been quorum majority of the same hosts. */
static bool has_fixed_voters(const struct world *w)
{
	return w->o.majority && !w->o.f.edits && !w->o.zones;
}

static void check_probed(struct world *w, const struct dmring_view_record *rec)
{
	const struct dmring_next_host *a, *b, *end = rec->host + rec->count;

	for (a = rec->host; a < end; a++)
		for (b = rec->host; b < end; b++)
			if (a != b && (!a->stays || !b->stays) &&
			    !w->probed[a->node - 1][b->node - 1])
				sim_fail(w, "a view has an untested link", a->node, "");
}

static enum misfit compare_with_cut(const struct host *h, const struct dmring_view_record *rec)
{
	enum misfit worst = MISFIT_NONE;
	u16 o;

	if (!h->up || rec->number != h->core.view.number + 1 || rec->cuts != h->core.view.count ||
	    !dmring_view_next_host(rec, h->no + 1))
		return MISFIT_NONE;

	for (o = 0; o < rec->cuts; o++) {
		if (h->core.retain.origin[o].have_seq > rec->cut[o].seq)
			return MISFIT_BEYOND;
		if (h->core.retain.origin[o].have_seq < rec->cut[o].seq)
			worst = MISFIT_SHORT;
	}
	return worst;
}

/* Only a later attempt may cost a host its place. Release 1.4 also votes during the fill step. */
static void check_filled(struct world *w, const struct dmring_view_record *rec)
{
	const struct dmring_next_host *next;

	if (w->o.releases != RELEASES_NEW || w->history.decree)
		return;

	for (next = rec->host; next < rec->host + rec->count; next++) {
		const struct host *h = &w->host[next->node - 1];

		if (next->stays && next->inc == h->core.cfg.inc &&
		    compare_with_cut(h, rec) == MISFIT_SHORT)
			sim_fail(w, "a view is installed before its fill ends", next->node, "");
	}
}

void progress_check_view(struct world *w, const struct dmring_view_record *rec)
{
	const struct history *y = &w->history;
	u128 members = 0;
	u32 i;

	if (!w->o.shipped)
		return;
	check_probed(w, rec);
	check_filled(w, rec);
	for (i = 0; i < y->records && !y->decree; i++)
		if (y->record[i].number == rec->number && history_differ(&y->record[i], rec))
			sim_fail(w, "two quorums have installed different views", 0, "");
	for (i = 0; i < rec->count; i++)
		members |= HOST_BIT(rec->host[i].node - 1);
	if (has_fixed_voters(w) &&
	    2 * count_hosts(members & w->configured) <= count_hosts(w->configured))
		sim_fail(w, "a minority has installed a view", 0, "");
}

/* @set: a bit for each host */
static bool are_connected(const struct world *w, u128 set)
{
	u16 a, b;

	for (a = 0; a < w->o.hosts; a++)
		for (b = 0; b < w->o.hosts; b++)
			if (a != b && set & HOST_BIT(a) && set & HOST_BIT(b) &&
			    (blocked(w, a, b) || muted(w, a, b)))
				return false;
	return true;
}

/*
 * Are more than half of @of hosts connected, and all of them in @among? A large ring has too many
 * subsets, so only @among itself is tried there.
 */
static bool has_connected_majority(const struct world *w, u128 among, u32 of)
{
	u128 set;

	if (is_large(w))
		return 2 * count_hosts(among) > of && are_connected(w, among);

	for (set = among; set; set = (set - 1) & among)
		if (2 * count_hosts(set) > of && are_connected(w, set))
			return true;
	return false;
}

static bool is_closed(const struct host *h)
{
	return h->up && h->core.change.phase == DMRING_PHASE_RUN &&
	       (h->core.closed || h->core.view.count == 1);
}

/* All hosts of the view are in it, and its links are up and will stay up. */
static bool is_running(const struct world *w, const struct dmring_view *v)
{
	u16 i, no, next;

	for (i = 0; i < v->count; i++) {
		no = v->node[i] - 1;
		next = v->node[(i + 1) % v->count] - 1;
		if (!is_closed(&w->host[no]) || !report_same_view(&w->host[no].core.view, v) ||
		    (no != next && (blocked(w, no, next) || blocked(w, next, no))))
			return false;
	}
	return true;
}

static bool is_healthy(const struct host *h)
{
	return h->up && h->write_time != SIM_WRITE_HANGS;
}

/*
 * Dynamic quorum: is @h stalled although a majority of its view is up and connected? A host that
 * has voted for a next view is bound to that view's hosts.
 */
static bool could_continue(const struct world *w, const struct host *h)
{
	u128 all = 0;
	u16 i;

	if (!h->up || h->core.view.count < 2 || is_closed(h))
		return false;
	for (i = 0; i < w->o.hosts; i++)
		if (w->host[i].up && report_same_view(&w->host[i].core.view, &h->core.view) &&
		    !w->host[i].core.change.gave_up && !daemon_disk(w, i)->accepted.number &&
		    is_healthy(&w->host[i]) && !daemon_is_drained(w, i))
			all |= HOST_BIT(i);
	return has_connected_majority(w, all, h->core.view.count);
}

static bool could_any_continue(const struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts && !w->wiped && !w->o.parts && !w->o.majority; i++)
		if (could_continue(w, &w->host[i]))
			return true;
	return false;
}

bool progress_is_due(const struct world *w)
{
	u128 healthy = 0;
	u16 i;

	for (i = 0; i < w->o.hosts; i++) {
		if (is_closed(&w->host[i]) && is_running(w, &w->host[i].core.view))
			return false;
		healthy |= (u128)is_healthy(&w->host[i]) << i;
	}
	if (!has_fixed_voters(w))
		return could_any_continue(w);

	return has_connected_majority(w, healthy & w->configured, count_hosts(w->configured));
}

enum misfit progress_find_misfit(const struct world *w)
{
	enum misfit worst = MISFIT_NONE;
	u16 a, b;

	for (a = 0; a < w->o.hosts && w->o.shipped; a++) {
		const struct state_file *f = daemon_disk(w, a);

		for (b = 0; b < w->o.hosts; b++) {
			enum misfit found = compare_with_cut(&w->host[b], &f->accepted);

			if (found == MISFIT_BEYOND || !f->next_voters)
				worst = max(worst, found);
		}
	}
	return worst;
}

void progress_check_lasting(struct world *w)
{
	if (w->moved + VIEW_SETTLE > w->now)
		sim_fail(w, "views keep changing on a stable network", 0, "");
	if (progress_is_due(w))
		sim_fail(w, "a connected majority has no running view", 0, "");
	if (could_any_continue(w))
		sim_fail(w, "a connected majority makes no progress", 0, "");
}

void progress_note_places(struct world *w)
{
	u16 i;

	w->unharmed = world_running_hosts(w);
	for (i = 0; i < w->o.hosts; i++)
		w->place[i] = w->host[i].core.cfg.inc;
}

void progress_check_places(struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts && 2 * count_hosts(w->unharmed) > w->o.hosts; i++)
		if (w->unharmed & HOST_BIT(i) && w->host[i].core.cfg.inc != w->place[i])
			sim_fail(w, "a healthy host has lost its place", i + 1, "");
}

bool progress_voters_differ(const struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts && w->o.shipped; i++)
		if (daemon_disk(w, i)->voters != w->configured)
			return true;
	return false;
}
