// SPDX-License-Identifier: GPL-2.0-or-later
/* The view record */
#include "internal.h"

/* Positions to skip when no host knows how many were used */
#define LOST_SPAN	0x10000000000ULL

const struct report *record_find_accepted(const struct coordinator *c, const struct plan *p)
{
	const struct report *last = NULL, *r;
	u16 i;

	for (i = 0; i < c->count; i++) {
		r = report_of(c, i);
		if (p->role[i] && quorum_has_vote(p, r) && r->accepted.number == p->number &&
		    (!last || r->accepted.attempt > last->accepted.attempt))
			last = r;
	}
	if (!last || quorum_is_orphan(c, &last->accepted))
		return NULL;

	return upgrade_discards(c, p, &last->accepted) ? NULL : last;
}

static void add_host(const struct report *r, u8 role, struct dmring_view_record *rec)
{
	struct dmring_next_host *h = &rec->host[rec->count++];

	h->node = r->node;
	h->stays = role == ROLE_STAYS;
	h->inc = h->stays ? r->inc : r->next_inc;
}

static bool is_drained(const struct coordinator *c, u32 node)
{
	u16 i = roster_index(c, node);

	return i < c->count && report_of(c, i)->leaves;
}

/* The cuts: how many messages of the ending view the staying hosts have from each host */
static void add_cuts(const struct coordinator *c, const struct plan *p,
		     struct dmring_view_record *rec)
{
	u16 i, o;

	rec->cuts = p->base.count;
	for (o = 0; o < rec->cuts; o++)
		rec->cut[o] = (struct dmring_cut){ .node = p->base.node[o] };
	for (i = 0; i < c->count; i++) {
		const struct report *r = report_of(c, i);

		if (p->role[i] != ROLE_STAYS)
			continue;
		rec->ordered = max(rec->ordered, r->ordered);
		for (o = 0; o < rec->cuts; o++)
			rec->cut[o].seq = max(rec->cut[o].seq, r->have[o]);
	}
	for (o = 0; o < rec->cuts; o++)
		if (!dmring_view_next_host(rec, rec->cut[o].node) &&
		    !is_drained(c, rec->cut[o].node))
			rec->cut[o].reason = DMRING_AWAY_SILENT;
}

void record_build(const struct coordinator *c, const struct plan *p, struct dmring_view_record *rec)
{
	u16 i;

	memset(rec, 0, sizeof(*rec));
	rec->number = p->number;
	rec->prev = p->number - 1;
	rec->quorum = true;
	for (i = 0; i < c->count; i++)
		if (role_is_member(p->role[i]))
			add_host(report_of(c, i), p->role[i], rec);
	rec->sequencer = sequencer_choose(c, p, rec);

	if (!c->cfg.fifo)
		rec->base = p->base.base + 1;
	if (count_role(c, p, ROLE_STAYS)) {
		add_cuts(c, p, rec);
		for (i = 0; i < rec->cuts && !c->cfg.fifo; i++)
			rec->base += rec->cut[i].seq;
		return;
	}
	rec->base += c->cfg.fifo ? 0 : LOST_SPAN;
}
