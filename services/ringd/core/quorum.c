// SPDX-License-Identifier: GPL-2.0-or-later
/* Who votes on the next view, and whether the votes are enough */
#include "internal.h"

/* A count over a list of hosts. Hosts that the administrator removed do not count. */
struct tally {
	u16 present, all;
	bool lowest;
};

static bool is_removed(const struct coordinator *c, u32 node)
{
	u16 i = roster_index(c, node);

	return i < c->count && c->known[i].removed;
}

static void tally_host(const struct coordinator *c, struct tally *t, u32 node, bool present)
{
	if (is_removed(c, node))
		return;
	t->lowest |= present && !t->all;
	t->present += present;
	t->all++;
}

/* With @t->lowest, half of the hosts are enough. */
static int spare(const struct tally *t)
{
	return t->present - (t->lowest ? (t->all + 1) / 2 : t->all / 2 + 1);
}

static u8 role_of(const struct coordinator *c, const struct plan *p, u32 node)
{
	u16 i = roster_index(c, node);

	return i < c->count ? p->role[i] : ROLE_NONE;
}

/* Sets *@nodes to the voters, and returns their number. Dynamic quorum lists the view's hosts. */
static u16 list_voters(const struct plan *p, const u32 **nodes)
{
	*nodes = p->voters.count ? p->voters.node : p->base.node;
	return p->voters.count ?: p->base.count;
}

bool quorum_lists(const struct plan *p, u32 node)
{
	const u32 *nodes;
	u16 count = list_voters(p, &nodes);

	return report_lists(nodes, count, node);
}

bool quorum_has_vote(const struct plan *p, const struct report *r)
{
	return !r->gave_up && report_same_view(&r->view, &p->base) && quorum_lists(p, r->node);
}

static bool takes_part(const struct coordinator *c, const struct plan *p, u32 node)
{
	return role_of(c, p, node) && quorum_has_vote(p, &c->known[roster_index(c, node)].r);
}

/* The first view and quorum majority need more than half of the voters. */
static bool is_dynamic(const struct plan *p)
{
	return !p->voters.count && p->base.number != DMRING_VIEW_STATIC;
}

static int spare_voters(const struct coordinator *c, const struct plan *p, struct tally t)
{
	t.lowest &= is_dynamic(p);
	return c->cfg.partition_continue && is_dynamic(p) ? t.present - 1 : spare(&t);
}

int quorum_spare_votes(const struct coordinator *c, const struct plan *p)
{
	struct tally t = { .present = 0 };
	const u32 *nodes;
	u16 i, count = list_voters(p, &nodes);

	for (i = 0; i < count; i++)
		tally_host(c, &t, nodes[i], takes_part(c, p, nodes[i]));
	return spare_voters(c, p, t);
}

static bool is_heard(const struct coordinator *c, u32 node, u64 since)
{
	u16 i = roster_index(c, node);

	return i == c->self || (i < c->count && c->known[i].heard_at >= since);
}

bool quorum_is_heard(const struct coordinator *c, const struct plan *p, u64 since)
{
	struct tally t = { .present = 0 };
	const u32 *nodes;
	u16 i, count = list_voters(p, &nodes);

	for (i = 0; i < count; i++)
		tally_host(c, &t, nodes[i], is_heard(c, nodes[i], since));
	return spare_voters(c, p, t) >= 0;
}

/* Two views that each contain a majority cannot both be running. */
static bool holds_majority(const struct coordinator *c, const struct plan *p,
			   const struct voters *v)
{
	u16 i, members = 0;

	for (i = 0; i < v->count; i++)
		members += role_is_member(role_of(c, p, v->node[i]));
	return !v->count || 2 * members > v->count;
}

static bool will_store(const struct coordinator *c, const struct plan *p, u32 node)
{
	u16 i = roster_index(c, node);

	if (i == c->count || !detector_is_reachable(c, i))
		return false;

	return p->role[i] || !upgrade_misses_view(report_of(c, i), &p->rec);
}

/* Only the hosts of @p->rec could vote on its successor, and one must hear that it is chosen. */
static bool record_has_quorum(const struct coordinator *c, const struct plan *p)
{
	struct tally t = { .present = 0 };
	bool has_participant = false;
	u16 n;

	for (n = 0; n < p->rec.count; n++) {
		tally_host(c, &t, p->rec.host[n].node, will_store(c, p, p->rec.host[n].node));
		has_participant |= role_of(c, p, p->rec.host[n].node);
	}
	return has_participant && (spare(&t) >= 0 || c->cfg.partition_continue);
}

bool quorum_is_reached(const struct coordinator *c, const struct plan *p)
{
	return quorum_spare_votes(c, p) >= 0 && holds_majority(c, p, &p->next_voters) &&
	       (!p->rec.number || record_has_quorum(c, p));
}

bool quorum_is_orphan(const struct coordinator *c, const struct dmring_view_record *rec)
{
	u16 i;

	for (i = 0; i < rec->count; i++)
		if (!is_removed(c, rec->host[i].node))
			return false;
	return true;
}

/* A follower takes the rule of its base ring, also if the follower is new. */
bool coordinator_keeps_dynamic(const struct coordinator *c)
{
	const struct persistent_state *disk = &(c->base ?: c)->votes.disk;

	return c->cfg.keeps_dynamic && disk->cluster_id && !disk->voters.count;
}

static const struct voters *configured_voters(const struct coordinator *c)
{
	static const struct voters none;

	return coordinator_keeps_dynamic(c) ? &none : &c->cfg.voters;
}

u64 quorum_wanted(const struct coordinator *c)
{
	if (c->cfg.no_peers && !voters_has(&c->votes.disk.voters, c->votes.disk.node))
		return WANTS_ANY;
	return voters_hash(configured_voters(c));
}

/* Must the reporting host have the same configuration as this one before the voters change? */
static bool has_say(const struct coordinator *c, const struct plan *p, const struct report *r)
{
	const struct voters *configured = configured_voters(c);
	bool is_listed = !configured->count || voters_has(configured, r->node);

	/* A host that is being removed keeps its old file. */
	if (r->wants == WANTS_ANY || (r->leaves && !c->leaves && !is_listed))
		return false;
	return is_listed || !p->voters.count || voters_has(&p->voters, r->node);
}

static bool is_agreed(const struct coordinator *c, const struct plan *p)
{
	u64 wants = quorum_wanted(c);
	u16 i;

	for (i = 0; i < c->count; i++)
		if (p->role[i] && c->known[i].r.wants != wants && has_say(c, p, &c->known[i].r))
			return false;
	/* A running ring keeps its rule until it can meet the new one. A new ring waits. */
	return wants != WANTS_ANY && (p->base.number == DMRING_VIEW_STATIC ||
				      holds_majority(c, p, configured_voters(c)));
}

/* A new ring would keep dynamic quorum for good, only because its hosts list different peers. */
static bool founders_vote(const struct coordinator *c, const struct plan *p)
{
	u64 dynamic = voters_hash(&(struct voters){ .count = 0 });
	u16 i;

	if (p->base.number != DMRING_VIEW_STATIC || !c->cfg.keeps_dynamic)
		return false;

	for (i = 0; i < c->count; i++)
		if (p->role[i] && c->known[i].r.wants == dynamic)
			return false;
	return true;
}

void quorum_choose_voters(const struct coordinator *c, struct plan *p)
{
	struct voters *next = &p->next_voters;
	const u32 *nodes;
	u16 i, count;

	if (is_agreed(c, p)) {
		*next = *configured_voters(c);
		return;
	}

	next->count = 0;
	if (!p->voters.count && !founders_vote(c, p))
		return;

	count = list_voters(p, &nodes);
	for (i = 0; i < count; i++)
		if (!is_removed(c, nodes[i]))
			next->node[next->count++] = nodes[i];
}

void quorum_describe_missing(const struct coordinator *c, struct plan *p)
{
	const u32 *nodes;
	u16 i, count = list_voters(p, &nodes);

	describe_append(p->wait_reason, "no quorum for view %u: waiting for host", p->base.number);
	for (i = 0; i < count; i++)
		if (!takes_part(c, p, nodes[i]))
			describe_append(p->wait_reason, " %u", nodes[i]);

	for (i = 0; p->rec.number && i < p->rec.count; i++)
		if (!quorum_lists(p, p->rec.host[i].node) && !role_of(c, p, p->rec.host[i].node))
			describe_append(p->wait_reason, " %u", p->rec.host[i].node);
}
