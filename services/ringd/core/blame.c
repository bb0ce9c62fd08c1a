// SPDX-License-Identifier: GPL-2.0-or-later
/* What follows for a view when the meter has found a host to be impaired */
#include "internal.h"

#define MS		DMRING_NS_PER_MS
#define SLOW_PATIENCE	(20000 * MS)	/* twice the time for which the meter remembers a fault */
#define FIRM_TIME	(2000 * MS)	/* congestion takes this long to show as a backlog */
#define RELAPSE_TIME	(3000 * MS)	/* a shorter recovery does not count */

void blame_note(struct known_host *k, const struct impairment *verdict, bool is_tentative, u64 now)
{
	k->impairment = *verdict;
	if (!verdict->kind) {
		if (now > k->impaired_at + RELAPSE_TIME)
			k->impaired_since = 0;
		return;
	}

	if (!k->impaired_since || (is_tentative && k->impaired_at < k->firm_at))
		k->firm_at = now + FIRM_TIME;
	k->impaired_since = k->impaired_since ?: now;
	k->impaired_at = now;
}

bool blame_is_firm(const struct known_host *k)
{
	return k->impairment.kind && !k->missing_since && k->impaired_at >= k->firm_at;
}

/* Only one host is excluded for being slow. One that is outside already stays that one. */
u32 blame_slow_host(const struct coordinator *c, const struct plan *p)
{
	const struct known_host *k;
	u32 found = 0;

	if (!c->cfg.excludes_slow || !p->voters.count)
		return 0;

	for (k = c->known; k < c->known + c->count; k++) {
		if (!k->impaired_since || k->missing_since)
			continue;

		if (dmring_view_index(&p->base, k->node) == DMRING_VIEW_NONE)
			return k->node;
		if (blame_is_firm(k) && c->now >= k->impaired_since + SLOW_PATIENCE)
			found = k->node;
	}
	return found;
}

/* A link that was only reset is up again at once. */
bool blame_breaks_ring(const struct coordinator *c, u16 i)
{
	const struct known_host *k = &c->known[i];

	if (k->impairment.kind == IMPAIRMENT_HEAVY_LOSS)
		return true;

	return k->impairment.kind && k->suspect_since &&
	       c->now - k->suspect_since > c->cfg.dead / 4;
}

static bool is_any_leaving(const struct coordinator *c)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (report_of(c, i)->leaves && votes_has(&c->votes, c->known[i].node))
			return true;
	return false;
}

bool blame_vetoes(const struct coordinator *c, u16 i)
{
	if (c->known[i].node != c->plan.slow_host && !blame_breaks_ring(c, i))
		return false;

	return report_of(c, c->self)->closed && votes_live(&c->votes) &&
	       !votes_has(&c->votes, c->known[i].node) && !is_any_leaving(c);
}
