// SPDX-License-Identifier: GPL-2.0-only
/*
 * Finding the host whose readers hold senders back
 *
 * A host sees in the acks that it is the cause. It tells the others in the heartbeats towards its
 * predecessor, which no data delays. They carry the distance to that host, which grows with each
 * link. A report thus ends after one lap, unless its host repeats it.
 */
#include "core-internal.h"

/* Returns true if the host with index @o cannot send until this host frees more of its records. */
static bool waits_for_space(const struct dmring_core *c, u16 o)
{
	u64 want = o == c->view.self ? c->window.want : c->ack.up[o].want;
	bool is_covered = o == c->view.self ? c->window.is_covered : c->ack.up[o].is_covered;

	return c->retain.origin[o].freed_cost < want && !is_covered;
}

bool dmring_core_slow(const struct dmring_core *c)
{
	u16 o;

	if (c->change.phase != DMRING_PHASE_RUN ||
	    dmring_retain_pin(&c->retain) != DMRING_PIN_READER)
		return false;
	for (o = 0; o < c->view.count; o++)
		if (waits_for_space(c, o))
			return true;
	return false;
}

u32 dmring_core_fullest(const struct dmring_core *c)
{
	const struct dmring_origin *o = c->retain.origin;
	u32 most = 0;

	for (; o < c->retain.origin + c->view.count; o++)
		most = max_t(u32, most, o->have_cost - o->freed_cost);
	return most;
}

u32 dmring_core_holder(const struct dmring_core *c, enum dmring_hold least)
{
	if (c->next_holder.hold < least || !c->closed)
		return 0;

	return c->view.node[(c->view.self + c->next_holder.hops) % c->view.count];
}

void dmring_core_put_holder(const struct dmring_core *c, struct dmring_beat *b)
{
	struct dmring_holder h = c->next_holder;

	if (c->hold >= h.hold || h.hops + 1 >= c->view.count)
		h = (struct dmring_holder){ .hold = c->hold };
	if (!h.hold || !c->closed)
		return;

	b->chain = h.hops + 1;
	b->final = h.hold == DMRING_HOLD_LASTING;
}

int dmring_core_holder_heard(struct dmring_core *c, const struct dmring_beat *b, char *why)
{
	if (b->chain >= c->view.count || (b->final && !b->chain))
		return dmring_eproto(why, "heartbeat from the successor is not empty");

	c->next_holder = (struct dmring_holder){ .hops = b->chain };
	if (b->chain)
		c->next_holder.hold = b->final ? DMRING_HOLD_LASTING : DMRING_HOLD_BRIEF;
	return 0;
}
