// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * When hosts without state may form a new ring
 *
 * Such a host cannot tell a new cluster from one that it does not reach. A second ring would grant
 * locks that are held, and accept commits that the merge discards. These rules only keep a host
 * from leading a first view. It can always join a ring, or follow another leader.
 */
#include "internal.h"

#define ORDER_LIFETIME	(3000 * DMRING_NS_PER_MS)

static bool ring_exists(const struct coordinator *c)
{
	u16 i;

	if (c->votes.disk.cluster_id || votes_live(&c->votes))
		return true;

	for (i = 0; i < c->count; i++)
		if (detector_is_reachable(c, i) &&
		    (report_of(c, i)->cluster_id || report_of(c, i)->live))
			return true;
	return false;
}

static bool is_ordered(const struct coordinator *c)
{
	return c->now < c->founding.ordered_until;
}

int founding_order(struct coordinator *c, u64 now)
{
	if (ring_exists(c)) {
		c->founding.ordered_until = 0;
		return -EEXIST;
	}
	if (dmring_view_index(&c->votes.disk.view, c->votes.disk.node) == DMRING_VIEW_NONE)
		return -EPERM;

	c->founding.ordered_until = now + ORDER_LIFETIME;
	return 0;
}

bool founding_knows_ring_from(const struct coordinator *c, const struct known_host *k)
{
	return c->founding.open && !c->votes.disk.cluster_id && k->r.cluster_id && !k->removed;
}

/* The node ID of a host that had the ring when it was last heard, or 0 */
static u32 find_witness(const struct coordinator *c)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (founding_knows_ring_from(c, &c->known[i]))
			return c->known[i].node;
	return 0;
}

bool founding_needs_order(const struct coordinator *c)
{
	return !ring_exists(c) && !is_ordered(c) && (c->founding.manual || find_witness(c));
}

static bool has_only(const struct dmring_view *view, u32 node)
{
	return view->count == 1 && view->node[0] == node;
}

int founding_volunteer(struct coordinator *c, u64 now)
{
	const struct persistent_state *disk = &c->votes.disk;
	const struct dmring_view alone = { .count = 1, .node = { disk->node } };

	if (has_only(&disk->view, disk->node) || disk->accepted.number || votes_live(&c->votes))
		return 0;

	c->founding.since = now;
	return votes_set_founders(&c->votes, &alone);
}

const struct report *founding_preferred(const struct coordinator *c)
{
	u16 i;

	if (ring_exists(c))
		return NULL;
	if (is_ordered(c))
		return report_of(c, c->self);

	for (i = c->count; c->founding.pooled && i--;)
		if (detector_is_reachable(c, i) &&
		    has_only(&report_of(c, i)->view, c->known[i].node))
			return report_of(c, i);
	return NULL;
}

static void describe_missing_order(const struct coordinator *c, char *text)
{
	u32 witness = find_witness(c);

	text[0] = '\0';
	if (witness)
		describe_append(text, "waiting for host %u, which already has this ring", witness);
	else
		describe_append(text, "waiting for a host that has this ring, or for a bootstrap");
}

void founding_restrict(const struct coordinator *c, struct plan *p)
{
	if (ring_exists(c))
		return;

	if (founding_needs_order(c)) {
		p->action = PLAN_WAIT;
		describe_missing_order(c, p->wait_reason);
	} else if (p->action == PLAN_CHANGE && c->now < c->founding.since + c->founding.wait) {
		p->action = PLAN_WAIT;
		describe_append(p->wait_reason,
				"waiting %llu seconds for hosts that may already have this ring",
				c->founding.wait / (1000 * DMRING_NS_PER_MS));
	}
}
