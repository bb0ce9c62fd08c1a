/* SPDX-License-Identifier: GPL-2.0-only */
/* Declarations private to mesh*.c and express*.c. */
#ifndef DMRING_CORE_MESH_INTERNAL_H
#define DMRING_CORE_MESH_INTERNAL_H

#include "mesh.h"

static inline void dmring_mesh_note(const struct dmring_mesh *m, struct dmring_peer_set *set,
				    const struct dmring_mesh_peer *peer)
{
	u32 i = peer - m->peer;

	set->word[i / 32] |= 1U << i % 32;
}

static inline void dmring_mesh_retry(const struct dmring_mesh *m)
{
	m->exchange->ops->retry(m->exchange->ring);
}

/*
 * Returns true if direct links may be opened. The sizes are final only after all hosts of the
 * view have connected in it. A peer that reports the same view number and incarnation is
 * therefore in the same view.
 */
static inline bool dmring_mesh_may_link(const struct dmring_mesh *m)
{
	return m->core->change.phase == DMRING_PHASE_RUN && !m->exchange->view_due &&
	       m->core->sizes.final;
}

/* mesh-links.c: make @link the link of @peer. @dead_ms: the peer's dead timeout. */
void dmring_mesh_up(struct dmring_mesh *m, struct dmring_mesh_peer *peer, void *link, u64 now,
		    u32 dead_ms);

/*
 * Returns the time before which no direct link to @peer is opened or accepted, because the last one
 * stalled. That pause does not apply while the ring is broken, because it is the only other path.
 */
static inline u64 dmring_mesh_avoid_until(const struct dmring_mesh *m,
					  const struct dmring_mesh_peer *peer)
{
	return m->core->closed ? peer->avoid_until : 0;
}

/*
 * mesh-window.c
 */

/* Forget what is known of the link's bandwidth. */
void dmring_mesh_reset_window(const struct dmring_mesh *m, struct dmring_mesh_peer *peer);
/* Set the channel's window from the limit and the size of its queue. */
void dmring_mesh_apply_window(const struct dmring_mesh *m, struct dmring_mesh_peer *peer);
/* Run the timers of a channel that has a queue. Returns true if that should be replaced. */
bool dmring_mesh_tick_window(const struct dmring_mesh *m, struct dmring_mesh_peer *peer, u64 now);

/*
 * Express copies
 */

/* Offsets in an EXPRESS frame */
#define EXPRESS_FLAGS		5
#define EXPRESS_RECEIVED	8
#define EXPRESS_SYNC_POS	16
#define EXPRESS_STABLE		24
#define EXPRESS_ORDERED		32
#define EXPRESS_COVERED		32	/* instead, with one hop */

/* mesh-links.c: ask for the links that carry copies. Returns false if that has to be repeated. */
bool dmring_mesh_open_express(struct dmring_mesh *m, u64 now);

static inline bool dmring_express_is_up(const struct dmring_mesh_peer *peer)
{
	return peer->is_express && peer->state == DMRING_MESH_UP;
}

/* Do the frames of this host have positions in the total order? */
static inline bool dmring_express_orders(const struct dmring_mesh *m)
{
	const struct dmring_retain *r = &m->core->retain;

	return dmring_retain_is_sequencer(r) && !dmring_retain_is_fifo(r);
}

/* Move dmring_express.oldest past the records that are freed, or whose position is stable. */
static inline void dmring_express_trim(struct dmring_mesh *m)
{
	const struct dmring_retain *r = &m->core->retain;

	if (dmring_express_orders(m))
		m->express.oldest = dmring_order_first_unstable(r);
	else
		m->express.oldest = max(m->express.oldest, dmring_retain_first_in_view(r));
}

/* The peer has the frames up to @sync_pos. If those are all, it also has the skipped records. */
static inline void dmring_express_confirm(struct dmring_express_link *x, u64 sync_pos)
{
	x->confirmed = sync_pos >= x->sync_pos ? x->next : sync_pos;
}

/* Returns the bytes of the frame @buf that its receiver has to acknowledge. */
static inline u32 dmring_express_flow_bytes(const u8 *buf, u32 len)
{
	return len > DMRING_EXPRESS_HEAD || buf[EXPRESS_FLAGS] & DMRING_EXPRESS_URGENT ? len : 0;
}

#endif /* DMRING_CORE_MESH_INTERNAL_H */
