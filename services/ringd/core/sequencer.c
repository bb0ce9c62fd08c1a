// SPDX-License-Identifier: GPL-2.0-or-later
/* Which host is the sequencer of the next view, and when that alone is worth a view change */
#include "internal.h"
#include "meter.h"

#define CALM_TIME	METER_SECOND		/* short, because each retransmission queues data */
#define PROBATION	(600 * METER_SECOND)	/* the role's own load may be what impairs a host */

/* How well a host suits the role, best first */
enum fitness { FIT_STAYS, FIT_JOINS, FIT_RECOVERED, FIT_IMPAIRED, FIT_NO_MEMBER };

static enum fitness fitness_of(const struct coordinator *c, const struct plan *p, u16 i)
{
	u64 impaired_at = c->known[i].impaired_at;

	if (!role_is_member(p->role[i]))
		return FIT_NO_MEMBER;
	if (host_is_impaired(c, i))
		return FIT_IMPAIRED;
	if (impaired_at && c->now < impaired_at + PROBATION)
		return FIT_RECOVERED;

	return p->role[i] == ROLE_STAYS ? FIT_STAYS : FIT_JOINS;
}

/* The roster index of the first of the fittest hosts */
static u16 find_fittest(const struct coordinator *c, const struct plan *p)
{
	enum fitness fitness, best = FIT_NO_MEMBER;
	u16 i, found = 0;

	for (i = 0; i < c->count; i++) {
		fitness = fitness_of(c, p, i);
		if (fitness < best) {
			best = fitness;
			found = i;
		}
	}
	return found;
}

/*
 * The sequencer of a record that yields the same view as @rec, and that one of its hosts has
 * accepted; or 0. If that host misses the rest of this attempt, it later installs its own record.
 */
static u32 find_accepted(const struct coordinator *c, const struct plan *p,
			 const struct dmring_view_record *rec)
{
	struct dmring_view view;
	u16 i;

	dmring_view_from_record(&view, 0, rec);

	for (i = 0; i < c->count; i++) {
		const struct dmring_view_record *accepted = &report_of(c, i)->accepted;

		if (role_is_member(p->role[i]) && report_record_yields(accepted, &view))
			return accepted->sequencer;
	}
	return 0;
}

u32 sequencer_choose(const struct coordinator *c, const struct plan *p,
		     const struct dmring_view_record *rec)
{
	return find_accepted(c, p, rec) ?: c->known[find_fittest(c, p)].node;
}

/* The fill step would carry a send queue over the bad link, and the leases could expire. */
static bool is_calm(const struct coordinator *c)
{
	return report_of(c, c->self)->closed && c->now >= c->entered_at + METER_MEMORY &&
	       c->now >= c->queued_at + CALM_TIME;
}

static bool relays_copies(const struct coordinator *c, const struct plan *p)
{
	return dmring_copies_save_hops(p->base.count, c->cfg.fifo) && !c->votes.k.one_hop;
}

u16 sequencer_to_relieve(const struct coordinator *c, const struct plan *p)
{
	u16 i = roster_index(c, c->votes.k.sequencer);

	if (i == c->count || !blame_is_lasting(c, &c->known[i]) || p->role[c->self] != ROLE_STAYS)
		return c->count;
	if (!relays_copies(c, p) || !is_calm(c))
		return c->count;

	return fitness_of(c, p, find_fittest(c, p)) == FIT_STAYS ? i : c->count;
}
