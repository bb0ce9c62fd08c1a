// SPDX-License-Identifier: GPL-2.0-only
/*
 * The checker for causal order. The causes of a message are those that its origin had delivered in
 * the same view when it sent the message. No host may deliver a message before one of its causes.
 * history.c checks that the messages of earlier views come first.
 *
 * With express copies, a host whose message is stable must also have all that any host had sent
 * before that message. The restore of a table relies on this.
 */
#include <stdio.h>
#include "report.h"
#include "sim.h"

/* How far one host has got in one view; both arrays are indexed by node ID */
struct progress {
	u64 delivered[SIM_HOSTS + 1];	/* the last sequence number from that origin */
	u32 checked[SIM_HOSTS + 1];	/* the items of its life that were checked as causes */
};

static void note_earlier(struct host *h)
{
	const struct dmring_view *v = &h->core.view;
	u16 i;

	h->earlier.view = v->number;
	h->earlier.seq = dmring_core_own_seq(&h->core) + 1;

	for (i = 0; i < v->count; i++) {
		const struct dmring_core *other = &h->w->host[v->node[i] - 1].core;

		h->earlier.sent[i] = report_same_view(v, &other->view) ?
				     dmring_core_own_seq(other) : 0;
	}
}

void causes_check_stable(struct host *h)
{
	const struct dmring_core *c = &h->core;
	u16 i;

	if (h->earlier.view != c->view.number || c->change.phase != DMRING_PHASE_RUN)
		h->earlier.seq = 0;
	if (!h->earlier.seq || dmring_core_own_stable(c) < h->earlier.seq)
		return;

	h->earlier.seq = 0;
	for (i = 0; i < c->view.count; i++)
		if (c->retain.origin[i].have_seq < h->earlier.sent[i])
			sim_fail(h->w, "an ack overtakes a message", h->no + 1, "");
}

/* The messages that @h has delivered in its view have consecutive positions. */
static u64 position_after_others(const struct host *h, const struct life *l)
{
	u32 end = l->items;

	if (h->w->o.order != DMRING_ORDER_TOTAL)
		return 0;

	while (end > l->after_view && l->item[end - 1].tag.node == l->node)
		end--;
	return h->core.view.base + end - l->after_view;
}

/* A view change could otherwise order the message first. Few schedules would show that itself. */
void causes_check_arrival(struct host *h, const u8 *payload)
{
	struct tag tag;

	memcpy(&tag, payload, sizeof(tag));
	if (h->core.retain.order.have < h->w->causes[tag.id].ordered)
		sim_fail(h->w, "a message overtakes the position of its cause", h->no + 1, "");
}

void causes_note(struct host *h, u64 id)
{
	struct world *w = h->w;
	const struct life *l = &w->history.life[h->life];

	if (id >= w->causes_size) {
		w->causes_size = 2 * id;
		w->causes = realloc(w->causes, w->causes_size * sizeof(*w->causes));
	}

	w->causes[id] = (struct causes){
		.life = h->life, .from = l->after_view, .to = l->items,
		.ordered = position_after_others(h, l),
	};
	if (h->core.retain.express && !h->earlier.seq)
		note_earlier(h);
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
