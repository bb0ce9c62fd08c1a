/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The memory of a ring's direct links, which carry both requests and express copies.
 */
#ifndef _DMRING_RING_DIRECT_H
#define _DMRING_RING_DIRECT_H

#include "ring.h"

/*
 * Allocate and free a buffer at the cost of the ring's creator. NULL is a failure, and may be
 * freed. Only the ring's thread calls these while it runs.
 */
void *dmring_direct_alloc(struct dmring_ring *ring, size_t bytes);
void dmring_direct_free(struct dmring_ring *ring, void *buffer, size_t bytes);

#endif /* _DMRING_RING_DIRECT_H */
