// SPDX-License-Identifier: GPL-2.0-or-later
/* The settings of the founding rule, and its part for followers */
#include <string.h>

#include "common/conf/config.h"
#include "ring.h"

/* Running hosts need up to 6 s to notice the new address of a name. */
#define SEED_WAIT	(7000 * DMRING_NS_PER_MS)

/* The number of hosts that decide on the first view; see ring_create_state() */
static unsigned int count_founders(const struct conf_ring *conf)
{
	unsigned int count = !!conf->self.node;
	const struct conf_host *h;

	for (h = conf->peers ?: conf->joins; h; h = h->next)
		count += h->node != conf->self.node;
	return count;
}

void bootstrap_configure(struct managed_ring *mr, const struct conf_ring *conf)
{
	struct founding *f = &mr->c->founding;

	mr->has_data = conf->has_table || conf->functions;
	f->open = conf->open;
	if (mr->base)
		return;

	f->manual = conf->manual_bootstrap;
	f->wait = conf->joins || conf->own_joins ? SEED_WAIT : 0;
	f->pooled = conf->pooled && mr->c->cfg.no_peers;
	mr->in_pool = f->pooled && conf->in_pool;
	mr->founds_alone = f->open && !f->manual && (f->pooled || count_founders(conf) < 2);
}

static bool is_running(const struct votes *v)
{
	return votes_live(v) && v->k.phase == DMRING_PHASE_RUN &&
	       (v->k.closed || v->k.view.count <= 1);
}

static bool hears_all(const struct managed_ring *mr, const struct dmring_view *view)
{
	u16 i;

	for (i = 0; i < view->count; i++)
		if (view->node[i] != mr->transport.node && !ring_hears(mr, view->node[i]))
			return false;
	return true;
}

/* The first view of a host that has "peer" lines, or NULL */
static const struct dmring_view *find_listed_founders(const struct coordinator *c)
{
	const struct known_host *k;

	for (k = c->known; k < c->known + c->count; k++)
		if (k->r.view.count && !k->r.cluster_id && k->r.wants != WANTS_ANY)
			return &k->r.view;
	return NULL;
}

/*
 * A host without "peer" lines must name the same founders as the hosts that have them. A longer
 * list would prevail, and would leave those hosts without a vote.
 */
static int adopt_founders(struct coordinator *c, const struct votes *base)
{
	const struct voters *voters = &base->disk.voters;
	struct dmring_view view = { .count = voters->count };

	if (!voters->count)
		return votes_set_founders(&c->votes, find_listed_founders(c) ?: &base->k.view);

	memcpy(view.node, voters->node, voters->count * sizeof(*view.node));
	return votes_set_founders(&c->votes, &view);
}

/* Without its base, a follower would form in every partition, or before the operator's order. */
static bool follower_may_run(struct managed_ring *mr)
{
	const struct coordinator *base = mr->base->c;
	struct coordinator *c = mr->c;

	if (!mr->open && !base->founding.manual)
		return true;
	if (!is_running(&base->votes)) {
		c->founding.since = loop_now();
		return false;
	}

	/* Only a host of the base ring can have the follower already. */
	c->founding.wait = hears_all(mr, &base->votes.k.view) ? 0 : base->founding.wait;

	/* A host of release 1.4 names the seeds as the founders of a control ring. */
	if (mr->is_control && !base->founding.pooled)
		return true;

	return !c->cfg.no_peers || !adopt_founders(c, &base->votes);
}

bool bootstrap_may_run(struct managed_ring *mr)
{
	if (mr->c->votes.disk.cluster_id)
		return true;
	if (mr->base)
		return follower_may_run(mr);

	return !mr->in_pool || !founding_volunteer(mr->c, loop_now());
}

static bool is_voter_in_view(const struct votes *v, u32 node)
{
	return votes_live(v) && votes_has(v, node) &&
	       (!v->disk.voters.count || voters_has(&v->disk.voters, node));
}

/* The reports of both rings take the same path, so the network cannot be the cause. */
static bool lacks_follower(const struct managed_ring *mr, const struct known_host *k)
{
	return k->missing_since && !k->heard_at && ring_hears(mr->base, k->node);
}

bool bootstrap_is_rolling_out(const struct managed_ring *mr)
{
	const struct known_host *k;

	if (!mr->base || !is_voter_in_view(&mr->base->c->votes, mr->transport.node))
		return false;

	for (k = mr->c->known; k < mr->c->known + mr->c->count; k++)
		if (is_voter_in_view(&mr->base->c->votes, k->node) && lacks_follower(mr, k))
			return true;
	return false;
}
