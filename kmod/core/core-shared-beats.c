// SPDX-License-Identifier: GPL-2.0-only
/*
 * Shared heartbeats: those of an idle follower travel on the links of its base ring
 *
 * One packet then has the heartbeats of many rings. The base ring only relays them. Each is still
 * made and read by the follower's own core, so it proves what a BEAT proves, except that the
 * follower's connection works. Three rules keep it so:
 *
 *  - A shared heartbeat counts only if all earlier BEATs of its link have arrived, and a BEAT
 *    follows all other output. So a connection that fails to carry a frame still times out.
 *  - The acceptor leads, and the connector answers on the same path. Without an answer, the
 *    acceptor returns to its own link. So a fault of the base ring costs one heartbeat.
 *  - After SHARED_MAX shared heartbeats, a BEAT tests the idle connection.
 */
#include "core-internal.h"

#define SHARED_MAX	9
#define SEND_QUEUE_MAX	(32U << 10)	/* of a base ring; more could delay an answer */

static bool is_running(const struct dmring_core *c)
{
	return c->closed && c->change.phase == DMRING_PHASE_RUN;
}

/*
 * The base ring
 */

u32 dmring_core_relays_to(const struct dmring_core *c, enum dmring_dir dir)
{
	if (!is_running(c) || (dir == DMRING_OUT && dmring_core_fullest(c) > SEND_QUEUE_MAX))
		return 0;

	return dmring_neighbour(c, dir);
}

int dmring_core_check_shared(enum dmring_dir dir, const u8 *buf, u32 len, char *why)
{
	int i, count = dmring_wire_get_shared_beats(len, why);
	struct dmring_shared_beat b;

	for (i = 0; i < count; i++) {
		dmring_wire_get_shared_beat(buf, i, &b);
		if (!b.inc || (b.lap && dir != DMRING_OUT) || (b.reads && !b.lap) ||
		    max(b.wish, b.grant) > (b.lap ? DMRING_LEASE_MS(DMRING_DEAD_MAX) : 0))
			return dmring_eproto(why, "shared heartbeat %d is invalid", i);
	}
	return min(count, 0);
}

/*
 * The follower
 */

/* A shared heartbeat has no chain and no hold. */
static bool may_share(const struct dmring_core *c, enum dmring_dir dir)
{
	const struct dmring_sharing *in = &c->in.sharing;

	if (!is_running(c) || c->has_output)
		return false;
	if (dir == DMRING_OUT)
		return c->out.sharing.needs_answer && !c->beat_now;

	return !in->needs_answer && !in->own_left && in->shared < SHARED_MAX && !c->hold &&
	       !c->next_holder.hold;
}

bool dmring_core_share_beat(struct dmring_core *c, enum dmring_dir dir, u32 relays_to, u64 now,
			    struct dmring_shared_beat *b)
{
	struct dmring_session *s = dmring_link(c, dir);
	struct dmring_beat lap = { 0 };

	if (!may_share(c, dir) || relays_to != dmring_neighbour(c, dir))
		return false;

	if (dir == DMRING_IN)
		lap = dmring_core_lap_beat(c);
	*b = (struct dmring_shared_beat){
		.inc = c->view.inc[dmring_view_index(&c->view, relays_to)], .view = c->view.number,
		.beats = s->sharing.sent, .lap = lap.lap, .wish = lap.log, .grant = lap.rec,
		.reads = lap.version,
	};

	s->sharing.needs_answer = dir == DMRING_IN;
	s->sharing.shared++;
	s->sharing.has_shared = true;
	s->last_tx = now;
	return true;
}

/* It may have been overtaken by a BEAT or a new connection, and may itself have overtaken one. */
static bool is_current(struct dmring_core *c, enum dmring_dir dir, u32 from,
		       const struct dmring_shared_beat *b)
{
	const struct dmring_session *s = dmring_link(c, dir);
	u16 heard = c->lease.heard.number;

	if (s->state != DMRING_SESSION_STREAM || c->change.phase == DMRING_PHASE_FILL ||
	    !c->sizes.final)
		return false;
	if (from != dmring_neighbour(c, dir) || b->inc != c->cfg.inc || b->view != c->view.number)
		return false;

	/* An earlier connection may have had as many BEATs. Its laps must not come again. */
	return b->beats == s->sharing.received &&
	       (dir == DMRING_IN || b->lap == heard || b->lap == dmring_next_lap(heard));
}

void dmring_core_shared_beat(struct dmring_core *c, enum dmring_dir dir, u32 from, u64 at,
			     const struct dmring_shared_beat *b)
{
	const struct dmring_lap lap = {
		.number = b->lap, .reads = b->reads, .wish = b->wish, .grant = b->grant,
	};
	struct dmring_session *s = dmring_link(c, dir);

	/* Even a late answer shows that the base ring relays in both directions. */
	if (dir == DMRING_IN)
		s->sharing.own_left = 0;
	if (!is_current(c, dir, from, b))
		return;

	s->last_rx = max(s->last_rx, at);
	s->sharing.needs_answer = dir == DMRING_OUT;
	if (dir == DMRING_IN)
		return;

	dmring_core_note_lap(c, &lap, at);
	c->next_holder = (struct dmring_holder){ .hold = DMRING_HOLD_NONE };
}

void dmring_core_count_received_beat(struct dmring_core *c, enum dmring_dir dir)
{
	struct dmring_sharing *s = &dmring_link(c, dir)->sharing;

	s->received++;
	if (dir == DMRING_OUT && s->shared)
		c->beat_now = true;
}
