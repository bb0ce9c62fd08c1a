// SPDX-License-Identifier: GPL-2.0-or-later
/* The decision when a ring's links must be authenticated */
#include "coordinator.h"

enum auth_policy auth_policy_get(const struct coordinator *c)
{
	bool decided = c->cfg.auth == AUTH_AUTOMATIC && c->votes.disk.auth_required;

	return decided ? AUTH_REQUIRED : c->cfg.auth;
}

/* With quorum majority, an absent host that still has version 5 could not join anyway. */
static bool is_awaited(const struct coordinator *c, const struct known_host *k)
{
	if (votes_by_majority(&c->votes) && !k->r.node)
		return dmring_view_index(&c->votes.disk.view, k->node) != DMRING_VIEW_NONE;
	return !k->removed && k->r.auth < AUTH_AUTOMATIC;
}

u32 auth_policy_waits_for(const struct coordinator *c)
{
	const struct dmring_view *last = &c->plan.base;
	u16 i;

	for (i = 0; i < c->count; i++)
		if (i != c->self && is_awaited(c, &c->known[i]))
			return c->known[i].node;
	/* A new host may not know all hosts yet. */
	for (i = 0; i < last->count; i++)
		if (roster_index(c, last->node[i]) == c->count)
			return last->node[i];
	return 0;
}

/* A new host may still discover a ring of older hosts, until it takes part in a view change. */
static bool all_are_ready(const struct coordinator *c)
{
	return (votes_live(&c->votes) || c->votes.k.number) && !auth_policy_waits_for(c);
}

/* Another host has decided. It has not seen this ring if the view has a host of version 5. */
static bool is_decided_elsewhere(const struct coordinator *c)
{
	u64 cluster_id = c->votes.disk.cluster_id;
	const struct known_host *k;
	bool decided = false;

	for (k = c->known; k < c->known + c->count; k++) {
		if (!k->heard_at)
			continue;
		if (k->r.auth == AUTH_UNABLE && votes_has(&c->votes, k->node))
			return false;
		decided |= k->r.auth == AUTH_REQUIRED &&
			   (!cluster_id || k->r.cluster_id == cluster_id);
	}
	return decided;
}

static bool should_require(const struct coordinator *c)
{
	if (c->cfg.auth != AUTH_AUTOMATIC)
		return c->cfg.auth == AUTH_REQUIRED;
	return c->votes.disk.auth_required || all_are_ready(c) || is_decided_elsewhere(c);
}

void auth_policy_run(struct coordinator *c)
{
	bool required = should_require(c);

	if (required != c->votes.disk.auth_required)
		votes_store_auth(&c->votes, required);
}

bool auth_policy_admits(struct coordinator *c, struct known_host *k, enum auth_policy policy)
{
	bool rejected = policy == AUTH_UNABLE && auth_policy_get(c) == AUTH_REQUIRED;

	if (rejected && !k->rejected)
		describe_rejection(c, k->node);
	k->rejected = rejected;
	return !rejected;
}
