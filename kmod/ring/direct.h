/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The memory of a ring's direct links, which carry both requests and express copies.
 */
#ifndef _DMRING_RING_DIRECT_H
#define _DMRING_RING_DIRECT_H

#include "core/direct-links/mesh.h"
#include "ring.h"

/* Returns the state for ring->mesh, or NULL. It passes requests to @exchange. May sleep. */
struct dmring_mesh *dmring_direct_new_mesh(struct dmring_ring *ring,
					   struct dmring_exchange *exchange);
/* Free @mesh, which may be NULL, with its queues. It must have no open links. */
void dmring_direct_free_mesh(struct dmring_ring *ring, struct dmring_mesh *mesh);

/*
 * Allocate and free a buffer at the cost of the ring's creator. NULL is a failure, and may be
 * freed. Only the ring's thread calls these while it runs.
 */
void *dmring_direct_alloc(struct dmring_ring *ring, size_t bytes);
void dmring_direct_free(struct dmring_ring *ring, void *buffer, size_t bytes);
/* The same for the queue of a channel */
u8 *dmring_direct_alloc_queue(struct dmring_ring *ring, u32 size);
void dmring_direct_free_queue(struct dmring_ring *ring, u8 *queue, u32 size);

#endif /* _DMRING_RING_DIRECT_H */
