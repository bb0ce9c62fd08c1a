// SPDX-License-Identifier: GPL-2.0-only
/* Construction and validation of views and view records. */
#include "view.h"

/* Insert @node in sorted order. Returns false if it is already present. */
static bool insert(struct dmring_view *v, u32 node)
{
	u16 at = v->count;

	while (at && v->node[at - 1] > node)
		at--;
	if (at && v->node[at - 1] == node)
		return false;
	memmove(&v->node[at + 1], &v->node[at], (v->count - at) * sizeof(v->node[0]));
	v->node[at] = node;
	v->count++;
	return true;
}

static void find_neighbours(struct dmring_view *v, u32 self)
{
	v->self = dmring_view_index(v, self);
	v->succ = DMRING_VIEW_NONE;
	v->pred = DMRING_VIEW_NONE;
	if (v->count > 1) {
		v->succ = (v->self + 1) % v->count;
		v->pred = (v->self + v->count - 1) % v->count;
	}
}

int dmring_view_set(struct dmring_view *v, u32 self, u64 inc, const u32 *nodes,
		    u16 count, char *why)
{
	u16 i;

	memset(v, 0, sizeof(*v));
	v->number = DMRING_VIEW_STATIC;
	v->quorum = true;
	insert(v, self);
	for (i = 0; i < count; i++) {
		if (!nodes[i])
			return dmring_why(why, -EINVAL, "0 is not a valid node ID");
		if (v->count == DMRING_HOSTS_MAX && dmring_view_index(v, nodes[i]) ==
		    DMRING_VIEW_NONE)
			return dmring_why(why, -ENOSPC,
					  "too many hosts: a ring supports at most %u",
					  DMRING_HOSTS_MAX);
		if (v->count < DMRING_HOSTS_MAX)
			insert(v, nodes[i]);
	}
	find_neighbours(v, self);
	v->inc[v->self] = inc;
	return 0;
}

void dmring_view_from_record(struct dmring_view *v, u32 self, const struct dmring_view_record *rec)
{
	u16 i;

	memset(v, 0, sizeof(*v));
	v->number = rec->number;
	v->quorum = rec->quorum;
	v->base = rec->base;
	v->count = rec->count;
	for (i = 0; i < rec->count; i++) {
		v->node[i] = rec->host[i].node;
		v->inc[i] = rec->host[i].inc;
	}
	find_neighbours(v, self);
}

const struct dmring_next_host *dmring_view_next_host(const struct dmring_view_record *rec, u32 node)
{
	u16 i;

	for (i = 0; i < rec->count; i++)
		if (rec->host[i].node == node)
			return &rec->host[i];
	return NULL;
}

bool dmring_view_has_left(const struct dmring_view_record *rec, u32 node)
{
	const struct dmring_next_host *h = dmring_view_next_host(rec, node);

	return !h || !h->stays;
}

u16 dmring_view_count_staying(const struct dmring_view_record *rec)
{
	u16 i, count = 0;

	for (i = 0; i < rec->count; i++)
		count += rec->host[i].stays;
	return count;
}

int dmring_view_check_record(const struct dmring_view_record *rec, char *why)
{
	u32 last = 0;
	u16 i;

	if (rec->number <= DMRING_VIEW_STATIC || rec->prev != rec->number - 1 || !rec->attempt)
		return dmring_why(why, -EINVAL,
				  "the view number must be at least %u and follow the previous view; the attempt must be at least 1",
				  DMRING_VIEW_STATIC + 1);
	if (!rec->count || rec->count > DMRING_HOSTS_MAX || rec->cuts > DMRING_HOSTS_MAX)
		return dmring_why(why, -EINVAL, "a view must have 1 to %u hosts", DMRING_HOSTS_MAX);
	for (i = 0; i < rec->count; last = rec->host[i++].node)
		if (rec->host[i].node <= last || !rec->host[i].inc)
			return dmring_why(why, -EINVAL,
					  "host %u is listed twice, out of order, or without an incarnation",
					  rec->host[i].node);
	if (!dmring_view_next_host(rec, rec->sequencer))
		return dmring_why(why, -EINVAL, "the sequencer, host %u, is not in the view",
				  rec->sequencer);
	if (rec->base > DMRING_VIEW_BASE_MAX)
		return dmring_why(why, -EINVAL, "invalid base %llu: the position is too large",
				  rec->base);
	return 0;
}

/* The record must have exactly one cut for each host of @v. */
static int check_cuts(const struct dmring_view *v, const struct dmring_view_record *rec, char *why)
{
	u16 i;

	if (rec->cuts != v->count)
		return dmring_why(why, -EINVAL,
				  "the view record has %u cuts, but view %u has %u hosts",
				  rec->cuts, v->number, v->count);
	for (i = 0; i < v->count; i++)
		if (rec->cut[i].node != v->node[i])
			return dmring_why(why, -EINVAL, "host %u of view %u has no cut",
					  v->node[i], v->number);
	return 0;
}

/* A host that stays keeps its incarnation. A host that joins needs a new one. */
static int check_incs(const struct dmring_view *v, const struct dmring_view_record *rec, char *why)
{
	u16 i, o;

	for (i = 0; i < rec->count; i++) {
		const struct dmring_next_host *h = &rec->host[i];

		o = dmring_view_index(v, h->node);
		if (h->stays && o == DMRING_VIEW_NONE)
			return dmring_why(why, -EINVAL, "host %u cannot stay: it is not in view %u",
					  h->node, v->number);
		if (h->stays && v->inc[o] && v->inc[o] != h->inc)
			return dmring_why(why, -ESTALE,
					  "host %u was restarted: it cannot stay and must join",
					  h->node);
		if (!h->stays && o != DMRING_VIEW_NONE && v->inc[o] == h->inc)
			return dmring_why(why, -EINVAL,
					  "host %u cannot join with its current incarnation; it needs a new one",
					  h->node);
	}
	return 0;
}

int dmring_view_check_next(const struct dmring_view *v, const struct dmring_view_record *rec,
			   char *why)
{
	int err;

	if (rec->prev != v->number)
		return dmring_why(why, -ESTALE,
				  "view %u follows view %u, but this host is in view %u",
				  rec->number, rec->prev, v->number);
	err = check_cuts(v, rec, why);
	return err ?: check_incs(v, rec, why);
}

u16 dmring_view_index(const struct dmring_view *v, u32 node)
{
	u16 low = 0, high = v->count;

	/* Most rings number their hosts from 1. */
	if (node - 1 < v->count && v->node[node - 1] == node)
		return node - 1;
	while (low < high) {
		u16 mid = (low + high) / 2;

		if (v->node[mid] == node)
			return mid;
		if (v->node[mid] < node)
			low = mid + 1;
		else
			high = mid;
	}
	return DMRING_VIEW_NONE;
}

int dmring_view_check_inc(const struct dmring_view *v, u16 idx, u64 inc, char *why)
{
	if (!inc || !v->inc[idx] || v->inc[idx] == inc)
		return 0;
	return dmring_why(why, -ESTALE,
			  "host %u was restarted (new incarnation); re-create the ring on all hosts or install a new view",
			  v->node[idx]);
}

void dmring_view_learn(struct dmring_view *v, u16 idx, u64 inc)
{
	if (!v->inc[idx])
		v->inc[idx] = inc;
}

int dmring_view_same_hosts(const struct dmring_view *v, const struct dmring_hello *h,
			   char *why)
{
	u16 i;

	for (i = 0; i < min(v->count, h->count); i++)
		if (v->node[i] != h->hosts[i].node)
			break;
	if (i == v->count && i == h->count)
		return 0;
	if (i == v->count || (i < h->count && h->hosts[i].node < v->node[i]))
		return dmring_why(why, -ENXIO,
				  "host %u is in the host list of host %u, but not of host %u; use the same list on all hosts",
				  h->hosts[i].node, h->node, v->node[v->self]);
	return dmring_why(why, -ENXIO,
			  "host %u is in the host list of host %u, but not of host %u; use the same list on all hosts",
			  v->node[i], v->node[v->self], h->node);
}
