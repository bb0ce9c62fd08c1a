// SPDX-License-Identifier: GPL-2.0-or-later
/* What follows for a view when the meter has found a host to be impaired */
#include "internal.h"
#include "meter.h"

#define FIRM_TIME	(2 * METER_SECOND)	/* until congestion fills a send queue */

void blame_note(struct known_host *k, const struct impairment *verdict, bool is_tentative, u64 now)
{
	k->impairment = *verdict;
	if (!verdict->kind) {
		if (now > k->impaired_at + METER_GRACE)
			k->impaired_since = 0;
		return;
	}

	/* Only a loss can be found in less than FIRM_TIME. */
	if (!k->impaired_since)
		k->firm_at = now + (is_tentative || impairment_is_loss(verdict) ? FIRM_TIME : 0);
	else if (is_tentative && k->impaired_at < k->firm_at)
		k->firm_at = now + FIRM_TIME;

	k->impaired_since = k->impaired_since ?: now;
	k->impaired_at = now;
}

bool blame_is_firm(const struct known_host *k)
{
	return k->impairment.kind && !k->missing_since && k->impaired_at >= k->firm_at;
}

/* The verdict on a short fault lasts for as long as the meter remembers that fault. */
bool blame_is_lasting(const struct coordinator *c, const struct known_host *k)
{
	return blame_is_firm(k) && c->now >= k->impaired_since + 2 * METER_MEMORY;
}

static bool is_inside(const struct plan *p, const struct known_host *k)
{
	return dmring_view_index(&p->base, k->node) != DMRING_VIEW_NONE;
}

/* An impaired host that is outside for no other reason, preferably the last such host; or 0 */
static u32 find_slow_outside(const struct coordinator *c, const struct plan *p)
{
	const struct known_host *k;
	u32 found = 0;

	for (k = c->known; k < c->known + c->count; k++) {
		if (!k->impaired_since || k->missing_since || k->r.leaves || is_inside(p, k) ||
		    k->impairment.kind == IMPAIRMENT_HEAVY_LOSS)
			continue;

		if (!found || k->node == p->slow_host)
			found = k->node;
	}
	return found;
}

/* Several distant hosts are a second site. The ring would be as slow without one of them. */
static bool has_second_site(const struct coordinator *c)
{
	u16 i, distant = 0;

	for (i = 0; i < c->count; i++)
		distant += c->known[i].impairment.kind == IMPAIRMENT_DELAY;
	return distant > 1;
}

static u32 find_slow_inside(const struct coordinator *c, const struct plan *p)
{
	const struct known_host *k;
	u32 found = 0;

	for (k = c->known; k < c->known + c->count; k++) {
		if (!blame_is_lasting(c, k))
			continue;
		if (k->impairment.kind == IMPAIRMENT_DELAY && has_second_site(c))
			continue;

		if (is_inside(p, k))
			found = k->node;
	}
	return found;
}

/* Only one host at a time is excluded for being slow. */
u32 blame_slow_host(const struct coordinator *c, const struct plan *p)
{
	if (!c->cfg.excludes_slow || !p->voters.count)
		return 0;

	return find_slow_outside(c, p) ?: find_slow_inside(c, p);
}

/* All links are down at the start of a view. That must not undo the decision to keep host @k. */
static bool was_just_kept(const struct coordinator *c, const struct known_host *k)
{
	return votes_has(&c->votes, k->node) && c->now < c->entered_at + c->cfg.dead;
}

/* A link that was only reset is up again at once. */
bool blame_breaks_ring(const struct coordinator *c, u16 i)
{
	const struct known_host *k = &c->known[i];

	if (was_just_kept(c, k))
		return false;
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
