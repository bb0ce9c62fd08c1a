// SPDX-License-Identifier: GPL-2.0-only
/*
 * The sequencer of "order total" after a stall
 *
 * A sequencer delivers a record as soon as it has given it a position. But the other hosts replace
 * a stalled sequencer, and order the remaining records themselves. When it runs again, it finds the
 * same records in its sockets, possibly in another order. Its quorum lease may not have ended yet.
 *
 * After a stall, its positions are therefore only proposals. As with "order safe", it delivers a
 * record when all hosts know the position. A host that has prepared another view accepts none.
 */
#include "core-internal.h"

/* Returns the heartbeat interval, which also reflects a neighbour's shorter dead timeout. */
static u64 beat_interval(const struct dmring_core *c)
{
	return min(c->in.beat, c->out.beat);
}

/* A coordinator that has seen the stall may still act on it, although the ring works again. */
static void prolong_doubt(struct dmring_core *c, u64 now)
{
	c->stall.doubt_until = now + c->cfg.dead_ms * DMRING_NS_PER_MS;
	c->stall.position = c->retain.order.have;
}

static void begin_doubt(struct dmring_core *c, u64 now)
{
	c->retain.order.awaits_stable = true;
	prolong_doubt(c, now);
}

void dmring_core_check_stall(struct dmring_core *c, u64 now)
{
	struct dmring_ordering *o = &c->retain.order;

	if (now >= c->stall.deadline)
		begin_doubt(c, now);
	else if (o->stable > c->stall.position && now >= c->stall.doubt_until)
		o->awaits_stable = false;
}

u64 dmring_core_stall_tick(struct dmring_core *c, u64 now)
{
	if (now >= c->stall.deadline)
		begin_doubt(c, now);
	else if (!c->closed)
		prolong_doubt(c, now);

	/* A neighbour's timeout runs from the last heartbeat, which may be one interval old. */
	c->stall.deadline = now + (DMRING_BEATS_PER_DEAD - 1) * beat_interval(c);

	/* A broken ring may have no heartbeats, and a long sleep must not look like a stall. */
	return c->closed ? ~0ULL : now + beat_interval(c);
}

void dmring_core_reset_stall(struct dmring_core *c)
{
	const struct dmring_retain *r = &c->retain;

	c->stall = (struct dmring_stall){
		.is_watched = r->order.kind == DMRING_ORDER_TOTAL && c->view.count > 1 &&
			      dmring_retain_is_sequencer(r),
		.deadline = ~0ULL,
	};
}
