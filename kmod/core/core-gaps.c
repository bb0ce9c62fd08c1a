// SPDX-License-Identifier: GPL-2.0-only
/*
 * Gaps: which readers must be told that a view change has cost them messages
 *
 * A host that joins has missed what the others sent without it. Its view event tells its readers.
 *
 * The hosts that stay may have missed messages of the joining host, and only that host can know.
 * It sends them a *notice*, before any message of the new view. A host that was idle while it was
 * cut off sends none. Neither does one that has crashed, because it has forgotten its last
 * messages. Those were not confirmed, unless each partition may continue.
 */
#include "core-internal.h"

static bool has_staying_host(const struct dmring_view_record *rec)
{
	u16 i;

	for (i = 0; i < rec->count; i++)
		if (rec->host[i].stays)
			return true;
	return false;
}

bool dmring_core_has_gap(const struct dmring_core *c)
{
	const struct dmring_view_record *rec = &c->change.record;
	bool forms_ring = dmring_core_lacks_view(c) && rec->number == DMRING_VIEW_STATIC + 1 &&
			  !has_staying_host(rec);

	return dmring_core_is_lossy(c) && !forms_ring;
}

/*
 * Does a host of this host's view stay in the next one? If none does, the two have run apart, as
 * with "partition continue". The staying hosts then lack the stable messages too.
 */
static bool is_continued(const struct dmring_core *c)
{
	const struct dmring_next_host *h;
	u16 i;

	for (i = 0; i < c->view.count; i++) {
		h = dmring_view_next_host(&c->change.record, c->view.node[i]);
		if (h && h->stays && h->inc == c->view.inc[i])
			return true;
	}
	return false;
}

static bool has_carried(const struct dmring_core *c)
{
	u16 i;

	for (i = 0; i < c->view.count; i++)
		if (c->retain.origin[i].have_seq)
			return true;
	return false;
}

/* Is an own message not stable, although its sender has promised its delivery to somebody? */
static bool has_unstable_message(struct dmring_core *c, dmring_confirms_fn *confirms, void *arg)
{
	struct dmring_retain *r = &c->retain;
	u64 left = dmring_core_own_seq(c) - dmring_core_own_stable(c), no = r->next;

	while (left && no > dmring_retain_first_in_view(r)) {
		const struct dmring_entry *e = dmring_retain_entry(r, --no);

		if (e->origin != r->self)
			continue;
		if (!(e->flags & (DMRING_ENTRY_EVENT | DMRING_ENTRY_UNICAST)) &&
		    !confirms(arg, e->sender))
			return true;
		left--;
	}
	return false;
}

void dmring_core_plan_notice(struct dmring_core *c, dmring_confirms_fn *confirms, void *arg)
{
	struct dmring_notice *n = &c->notice;

	n->carried |= has_carried(c);
	if (c->change.joins) {
		if (is_continued(c))
			n->due |= n->seq > dmring_core_own_stable(c) ||
				  has_unstable_message(c, confirms, arg);
		else
			n->due |= n->carried;
		/* If all hosts join, each tells its own readers. */
		n->due &= has_staying_host(&c->change.record);
		n->carried = false;
	}
	n->seq = 0;
}

void dmring_core_notice_sent(struct dmring_core *c)
{
	c->notice.due = false;
	c->notice.seq = dmring_core_own_seq(c);
}
