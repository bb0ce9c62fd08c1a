// SPDX-License-Identifier: GPL-2.0-only
/*
 * Gaps: which readers must be told that a view change has cost them messages
 *
 * A host that joins has missed what the others sent without it. Its view event tells its readers.
 *
 * The hosts that stay may have missed messages of the joining host, and only that host can know.
 * It sends them a *notice*, before any message of the new view. A host that was idle while it was
 * cut off sends none. A host that has crashed has forgotten its last messages, so its coordinator
 * remembers dmring_core_has_unconfirmed() for it.
 */
#include "core-internal.h"

static bool forms_ring(const struct dmring_core *c)
{
	const struct dmring_view_record *rec = &c->change.record;

	return dmring_core_lacks_view(c) && rec->number == DMRING_VIEW_STATIC + 1 &&
	       !dmring_view_count_staying(rec);
}

bool dmring_core_has_gap(const struct dmring_core *c)
{
	return dmring_core_is_lossy(c) && !forms_ring(c);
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

bool dmring_core_has_unconfirmed(const struct dmring_core *c)
{
	const struct dmring_notice *n = &c->notice;

	return n->due || n->is_undecided || n->seq > dmring_core_own_stable(c);
}

void dmring_core_plan_notice(struct dmring_core *c)
{
	struct dmring_notice *n = &c->notice;

	n->carried |= has_carried(c);
	if (c->change.joins) {
		n->due |= is_continued(c) ? dmring_core_has_unconfirmed(c) : n->carried;
		/* If all hosts join, each tells its own readers. */
		n->due &= dmring_view_count_staying(&c->change.record) || forms_ring(c);
		n->carried = false;
	}
	n->is_undecided = !c->change.record.quorum && dmring_core_has_unconfirmed(c);
	n->seq = 0;
}

void dmring_core_notice_sent(struct dmring_core *c)
{
	c->notice.due = false;
	dmring_core_note_unconfirmed(c);
}
