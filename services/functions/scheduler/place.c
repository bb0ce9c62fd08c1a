// SPDX-License-Identifier: GPL-2.0-or-later
/* Host selection and rebalancing */
#include "scheduler.h"

/* Whether @a is a better host for @f than @b, not counting @ignored instances of @f on @b */
static bool is_better(const struct layout *l, const struct function *f, const struct host *a,
		      const struct host *b, unsigned int ignored)
{
	unsigned int on_a = f->load[a - l->hosts] + ignored, on_b = f->load[b - l->hosts];

	return on_a == on_b ? a->load + ignored < b->load : on_a < on_b;
}

/* Hosts on which the instance has not failed come first, then the one that it left longest ago. */
static bool is_preferred(const struct layout *l, const struct instance *in, const struct host *a,
			 const struct host *b)
{
	unsigned int rank_a = history_rank(&in->history, a->node);
	unsigned int rank_b = history_rank(&in->history, b->node);

	return rank_a == rank_b ? is_better(l, in->function, a, b, 0) : rank_a < rank_b;
}

struct host *place_find_host(const struct layout *l, const struct instance *in,
			     const bool *excluded)
{
	const struct host *h, *best = NULL;

	for (h = l->hosts; h < l->hosts + l->host_count; h++)
		if (h->info && !(excluded && excluded[h - l->hosts]) &&
		    (!best || is_preferred(l, in, h, best)) && layout_fits(l, in, h))
			best = h;
	return (struct host *)best;
}

void place_instance(struct layout *l, struct instance *in)
{
	layout_move(l, in, place_find_host(l, in, NULL));
}

static bool all_steady(const struct function *f)
{
	const struct instance *in;

	for (in = f->instances; in < f->instances + f->count; in++)
		if (in->host && !instance_is_steady(in))
			return false;
	return true;
}

/* The instance of @f on the most loaded host, if a better host exists for it */
static struct instance *worst_placed(struct layout *l, struct function *f)
{
	struct instance *in, *worst = NULL;
	const struct host *to;

	for (in = f->instances; in < f->instances + f->count; in++) {
		/* More instances might move to a host on which the function cannot run. */
		if (instance_is_broken(in) || in->history.last)
			return NULL;
		if (in->host && (!worst || is_better(l, f, worst->host, in->host, 0)))
			worst = in;
	}
	to = worst ? place_find_host(l, worst, NULL) : NULL;
	return to && is_better(l, f, to, worst->host, 1) ? worst : NULL;
}

/* Handles either the singletons or all other functions. Returns whether any is unbalanced. */
static bool rebalance_group(struct layout *l, bool singletons)
{
	bool unbalanced = false;
	struct instance *in;
	struct function *f;

	for (f = l->functions; f->name; f++) {
		in = (f->count == 1) == singletons ? worst_placed(l, f) : NULL;
		unbalanced |= !!in;
		if (in && all_steady(f))
			place_instance(l, in);
	}
	return unbalanced;
}

/* Singletons move last, because moving one interrupts its function. */
bool place_rebalance(struct layout *l)
{
	return rebalance_group(l, false) || rebalance_group(l, true);
}
