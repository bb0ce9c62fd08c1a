// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * View changes beside hosts of release 1.4
 *
 * Such a host votes as soon as its own fill is complete. If that vote bound the next leader, the
 * hosts that still lack messages would lose their places. So that release proposes new records in
 * odd attempts, which are tentative: their record is chosen only when all its hosts have accepted
 * it. Hosts of this release make even attempts, unless a new record would list such a host.
 */
#include "internal.h"

bool upgrade_is_tentative(u32 attempt)
{
	return attempt & 1;
}

static bool lists_old_host(const struct coordinator *c, const struct plan *p)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (role_is_member(p->role[i]) && report_of(c, i)->is_1_4)
			return true;
	return false;
}

bool upgrade_allows(const struct coordinator *c, u32 attempt, bool is_new)
{
	return upgrade_is_tentative(attempt) == (is_new && lists_old_host(c, &c->plan));
}

bool upgrade_discards(const struct coordinator *c, const struct plan *p,
		      const struct dmring_view_record *rec)
{
	const struct report *r;
	u16 i;

	for (i = 0; i < c->count && upgrade_is_tentative(rec->attempt); i++) {
		r = report_of(c, i);
		if (p->role[i] && dmring_view_next_host(rec, r->node) &&
		    !report_same_record(&r->accepted, rec))
			return true;
	}
	return false;
}

bool upgrade_misses_view(const struct report *r, const struct dmring_view_record *rec)
{
	return r->is_1_4 && !report_same_record(&r->accepted, rec);
}

bool upgrade_awaits(const struct plan *p, const struct report *r)
{
	return !r->live && report_record_yields(&r->accepted, &p->base);
}
