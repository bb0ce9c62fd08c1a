/* SPDX-License-Identifier: GPL-2.0-only */
/* Declarations private to mesh*.c. */
#ifndef DMRING_CORE_MESH_INTERNAL_H
#define DMRING_CORE_MESH_INTERNAL_H

#include "mesh.h"

static inline void dmring_mesh_mark(const struct dmring_mesh *m, struct dmring_peer_set *set,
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
 * Returns true if direct links may be opened. The protocol version is known only after all hosts of
 * the view have connected in it. A peer that reports the same view number and incarnation is
 * therefore in the same view.
 */
static inline bool dmring_mesh_may_link(const struct dmring_mesh *m)
{
	return m->core->change.phase == DMRING_PHASE_RUN && !m->exchange->view_due &&
	       dmring_core_version(m->core) >= DMRING_MESH_VERSION;
}

/* Does every host have this ring record, and know its position? */
bool dmring_mesh_is_settled(const struct dmring_mesh *m, u64 no);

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

#endif /* DMRING_CORE_MESH_INTERNAL_H */
