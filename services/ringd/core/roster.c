// SPDX-License-Identifier: GPL-2.0-or-later
/* The roster: the hosts that a coordinator knows */
#include "coordinator.h"

/* The index of the first host whose node ID is at least @node */
static u16 lower_bound(const struct coordinator *c, u32 node)
{
	u16 low = 0, high = c->count, mid;

	while (low < high) {
		mid = (low + high) / 2;
		if (c->known[mid].node < node)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

u16 roster_index(const struct coordinator *c, u32 node)
{
	u16 i = lower_bound(c, node);

	return i < c->count && c->known[i].node == node ? i : c->count;
}

int roster_add(struct coordinator *c, u32 node)
{
	u16 i = lower_bound(c, node);

	if (i < c->count && c->known[i].node == node)
		return i;
	if (c->count == c->capacity)
		return -EUSERS;
	memmove(&c->known[i + 1], &c->known[i], (c->count - i) * sizeof(*c->known));
	memset(&c->known[i], 0, sizeof(*c->known));
	c->known[i].node = node;
	c->self += c->count && i <= c->self;
	/* A view change in progress continues without the new host. */
	memmove(&c->plan.role[i + 1], &c->plan.role[i], c->count - i);
	c->plan.role[i] = ROLE_NONE;
	c->plan.leader += c->count && i <= c->plan.leader;
	c->count++;
	return i;
}

void roster_add_voters(struct coordinator *c, const struct dmring_view *view,
		       const struct voters *voters, const struct dmring_view_record *next)
{
	u16 i;

	for (i = 0; i < voters->count; i++)
		roster_add(c, voters->node[i]);
	for (i = 0; i < view->count; i++)
		roster_add(c, view->node[i]);
	for (i = 0; next->number && i < next->count; i++)
		roster_add(c, next->host[i].node);
}

static bool is_voter(u32 node, const struct dmring_view *view,
		     const struct dmring_view_record *next)
{
	return dmring_view_index(view, node) != DMRING_VIEW_NONE ||
	       (next->number && dmring_view_next_host(next, node));
}

bool roster_needs(const struct coordinator *c, u16 i)
{
	const struct known_host *k = &c->known[i];

	return !k->missing_since || c->plan.role[i] || voters_has(&c->plan.voters, k->node) ||
	       is_voter(k->node, &c->plan.base, &c->plan.rec) ||
	       is_voter(k->node, &c->votes.disk.view, &c->votes.disk.accepted);
}

/* A host that returns with its jobs has lost none. One that stays in the view only lacks ringd. */
bool roster_may_have_lost_jobs(const struct coordinator *c, u16 i, u64 now)
{
	const struct known_host *k = &c->known[i];

	if (i == c->self)
		return now < c->lost_jobs_until;
	if (!k->missing_since)
		return k->r.has_lost_jobs;
	if (now >= k->missing_since + LOST_JOBS_TIME)
		return false;

	return k->r.has_lost_jobs ||
	       (k->r.has_jobs && !(c->votes.k.closed && votes_has(&c->votes, k->node)));
}

void roster_note_end(struct coordinator *c, struct known_host *k)
{
	u64 until = (k->missing_since ?: c->now) + LOST_JOBS_TIME;

	if (k->r.has_jobs && until > c->ended_with_jobs.until) {
		c->ended_with_jobs.node = k->node;
		c->ended_with_jobs.until = until;
	}
	k->r.has_jobs = false;

	if (!k->r.is_unconfirmed)
		return;

	c->missed.node = k->node;
	c->missed.inc = k->r.inc;
	k->r.is_unconfirmed = false;
}

void roster_forget(struct coordinator *c, u16 i)
{
	roster_note_end(c, &c->known[i]);
	c->count--;
	memmove(&c->known[i], &c->known[i + 1], (c->count - i) * sizeof(*c->known));
	memmove(&c->plan.role[i], &c->plan.role[i + 1], c->count - i);
	c->self -= i < c->self;
	c->plan.leader -= i < c->plan.leader;
}
