// SPDX-License-Identifier: GPL-2.0-or-later
/* The view record */
#include "internal.h"

/* Positions to skip when no host knows how many were used */
#define LOST_SPAN	0x10000000000ULL

/*
 * Records of earlier attempts
 */

/* @rec lists this host, which has not accepted it. So @rec was not installed. */
static bool disproves(const struct report *r, const struct dmring_view_record *rec)
{
	return dmring_view_next_host(rec, r->node) && !report_same_record(&r->accepted, rec);
}

/* The voting participant that has accepted the record with the highest attempt, or NULL */
static const struct report *find_last(const struct coordinator *c, const struct plan *p)
{
	const struct report *best = NULL, *r;
	u16 i;

	for (i = 0; i < c->count; i++) {
		r = report_of(c, i);
		if (p->role[i] && quorum_has_vote(p, r) && r->accepted.number &&
		    r->accepted.number == p->base.number + 1 &&
		    (!best || r->accepted.attempt > best->accepted.attempt))
			best = r;
	}
	return best;
}

/* Only participants can disprove the record: other hosts may still accept it. */
const struct report *record_find_undecided(const struct coordinator *c, const struct plan *p)
{
	const struct report *last = find_last(c, p);
	u16 i;

	for (i = 0; i < c->count && last && last->accepted.attempt & 1; i++)
		if (p->role[i] && disproves(report_of(c, i), &last->accepted))
			return NULL;
	return last && !quorum_is_orphan(c, &last->accepted) ? last : NULL;
}

/* The fill step of a later attempt has given this host messages that @rec omits. */
static bool is_beyond_cut(const struct report *r, const struct dmring_view_record *rec)
{
	u16 o;

	for (o = 0; o < rec->cuts; o++)
		if (r->have[o] > rec->cut[o].seq)
			return true;
	return false;
}

bool record_is_obsolete(const struct coordinator *c, const struct plan *p)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (p->role[i] == ROLE_STAYS && is_beyond_cut(report_of(c, i), &p->rec))
			return !record_find_undecided(c, p);
	return false;
}

/*
 * A new record
 */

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

static void build_new(const struct coordinator *c, const struct plan *p,
		      struct dmring_view_record *rec)
{
	u16 i;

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

/* A record that may have been installed is the only safe one. Without one, any record is safe. */
static bool is_safe(const struct coordinator *c, const struct plan *p)
{
	const struct report *last = record_find_undecided(c, p);

	return !last || (report_same_record(&last->accepted, &p->rec) &&
			 voters_same(&last->next_voters, &p->next_voters));
}

/* Such a host still promises, but every kernel would reject a record that lets it stay. */
static bool has_restarted_host(const struct coordinator *c, const struct plan *p)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (p->role[i] == ROLE_STAYS && !report_of(c, i)->live)
			return true;
	return false;
}

bool record_build(const struct coordinator *c, const struct plan *p, u32 attempt,
		  struct dmring_view_record *rec)
{
	memset(rec, 0, sizeof(*rec));
	if (p->rec.number) {
		if (p->action == PLAN_CHANGE && (!is_safe(c, p) || record_is_obsolete(c, p)))
			return false;
		*rec = p->rec;
	} else {
		if (record_find_undecided(c, p) || has_restarted_host(c, p))
			return false;
		build_new(c, p, rec);
	}
	rec->attempt = attempt;
	return rec->count;
}
