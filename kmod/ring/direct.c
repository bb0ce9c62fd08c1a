// SPDX-License-Identifier: GPL-2.0-only
/*
 * The memory of a ring's direct links, which carry both requests and express copies.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "direct.h"

void *dmring_direct_alloc(struct dmring_ring *ring, size_t bytes)
{
	void *buffer;

	if (dmring_charge(ring->account, bytes))
		return NULL;

	buffer = kvmalloc(bytes, GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	if (!buffer) {
		dmring_uncharge(ring->account, bytes);
		return NULL;
	}

	WRITE_ONCE(ring->links.direct_bytes, ring->links.direct_bytes + bytes);
	return buffer;
}

void dmring_direct_free(struct dmring_ring *ring, void *buffer, size_t bytes)
{
	if (!buffer)
		return;

	kvfree(buffer);
	dmring_uncharge(ring->account, bytes);
	WRITE_ONCE(ring->links.direct_bytes, ring->links.direct_bytes - bytes);
}
