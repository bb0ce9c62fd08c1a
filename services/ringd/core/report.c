// SPDX-License-Identifier: GPL-2.0-or-later
/* Comparison of views, view records and voters */
#include "report.h"

bool report_same_view(const struct dmring_view *a, const struct dmring_view *b)
{
	u16 i;

	if (a->number != b->number || a->count != b->count)
		return false;
	for (i = 0; i < a->count; i++)
		if (a->node[i] != b->node[i] || (a->inc[i] && b->inc[i] && a->inc[i] != b->inc[i]))
			return false;
	return true;
}

bool report_record_yields(const struct dmring_view_record *rec, const struct dmring_view *v)
{
	struct dmring_view to;

	if (!rec->number || rec->number != v->number)
		return false;
	dmring_view_from_record(&to, 0, rec);
	return report_same_view(&to, v);
}

/* Two attempts with the same hosts differ if a fill between them has spread more messages. */
static bool same_cut(const struct dmring_view_record *a, const struct dmring_view_record *b)
{
	u16 i;

	for (i = 0; i < a->cuts && i < b->cuts; i++)
		if (a->cut[i].seq != b->cut[i].seq)
			return false;
	return a->cuts == b->cuts && a->ordered == b->ordered;
}

bool report_same_record(const struct dmring_view_record *a, const struct dmring_view_record *b)
{
	struct dmring_view to;

	dmring_view_from_record(&to, 0, b);
	return report_record_yields(a, &to) && a->base == b->base && same_cut(a, b) &&
	       a->sequencer == b->sequencer;
}

u64 report_view_hash(const struct dmring_view *v)
{
	u64 hash = v->number;
	u16 i;

	/* Incarnations are random. Those of the first view may not be known to all hosts yet. */
	for (i = 0; i < v->count; i++)
		hash = 31 * hash + v->node[i] + (v->number == DMRING_VIEW_STATIC ? 0 : v->inc[i]);
	return hash;
}

u64 report_cut_hash(const struct dmring_view_record *rec)
{
	const u64 prime = 0x100000001b3ULL;
	u64 hash = rec->ordered;
	u16 i;

	for (i = 0; i < rec->cuts; i++)
		hash = prime * hash + rec->cut[i].seq;
	return hash << 1 | 1;
}

bool report_can_take(const struct report *r, const struct dmring_view_record *rec)
{
	const struct dmring_next_host *h = dmring_view_next_host(rec, r->node);

	if (!h || (h->stays && (!r->live || r->gave_up || r->view.number != rec->prev)))
		return false;
	return h->inc == (h->stays ? r->inc : r->next_inc);
}

bool report_can_carry_out(const struct report *r, const struct dmring_view_record *rec)
{
	u16 o;

	if (!report_can_take(r, rec))
		return false;
	if (!dmring_view_next_host(rec, r->node)->stays)
		return true;

	for (o = 0; o < rec->cuts; o++)
		if (r->have[o] != rec->cut[o].seq)
			return false;
	return r->ordered == rec->ordered;
}

bool report_lists(const u32 *nodes, u16 count, u32 node)
{
	u16 i;

	for (i = 0; i < count; i++)
		if (nodes[i] == node)
			return true;
	return false;
}

bool report_misses(const struct report *r, u32 node)
{
	return report_lists(r->miss, r->misses, node);
}

bool report_lacks(const struct report *r, u32 node)
{
	return report_misses(r, node) || report_lists(r->silent, r->silents, node);
}

const struct impairment *findings_about(const struct findings *f, u32 node)
{
	u8 i;

	for (i = 0; i < f->count; i++)
		if (f->finding[i].node == node)
			return &f->finding[i];
	return NULL;
}

bool voters_has(const struct voters *v, u32 node)
{
	return report_lists(v->node, v->count, node);
}

bool voters_same(const struct voters *a, const struct voters *b)
{
	return a->count == b->count && !memcmp(a->node, b->node, a->count * sizeof(*a->node));
}

/* FNV-1a, with a node ID as the unit */
u64 voters_hash(const struct voters *v)
{
	u64 hash = 0xcbf29ce484222325ULL;
	u16 i;

	for (i = 0; i < v->count; i++)
		hash = (hash ^ v->node[i]) * 0x100000001b3ULL;
	return hash | 2;
}
