// SPDX-License-Identifier: GPL-2.0-only
/*
 * The checker for causal order. The causes of a message are those that its origin had delivered in
 * the same view when it sent the message. No host may deliver a message before one of its causes.
 * history.c checks that the messages of earlier views come first.
 */
#include <stdio.h>
#include "sim.h"

/* How far one host has got in one view; both arrays are indexed by node ID */
struct progress {
	u64 delivered[SIM_HOSTS + 1];	/* the last sequence number from that origin */
	u32 checked[SIM_HOSTS + 1];	/* the items of its life that were checked as causes */
};

void causes_note(struct host *h, u64 id)
{
	struct world *w = h->w;
	const struct life *l = &w->history.life[h->life];

	if (id >= w->causes_size) {
		w->causes_size = 2 * id;
		w->causes = realloc(w->causes, w->causes_size * sizeof(*w->causes));
	}

	w->causes[id] = (struct causes){ .life = h->life, .from = l->after_view, .to = l->items };
}

/* Returns a cause of @effect that is not delivered yet, or NULL. */
static const struct tag *missing_cause(const struct world *w, struct progress *p,
				       const struct tag *effect)
{
	const struct causes *c = &w->causes[effect->id];
	const struct item *item = w->history.life[c->life].item;
	u32 i;

	for (i = max(c->from, p->checked[effect->node]); i < c->to; i++)
		if (item[i].tag.seq > p->delivered[item[i].tag.node])
			return &item[i].tag;

	p->checked[effect->node] = c->to;
	return NULL;
}

static void check_life(struct world *w, const struct life *l)
{
	struct progress p = { };
	const struct item *item;
	const struct tag *cause;
	char why[128];

	for (item = l->item; item < l->item + l->items; item++) {
		if (item->view) {
			p = (struct progress){ };
			continue;
		}

		cause = missing_cause(w, &p, &item->tag);
		p.delivered[item->tag.node] = item->tag.seq;
		if (!cause)
			continue;

		snprintf(why, sizeof(why), "%llu of host %u precedes %llu of host %u in view %u",
			 item->tag.seq, item->tag.node, cause->seq, cause->node, cause->view);
		sim_fail(w, "a message arrives before its cause", l->node, why);
	}
}

void causes_check(struct world *w)
{
	u32 i;

	for (i = 0; i < w->history.lives; i++)
		check_life(w, &w->history.life[i]);
}
