// SPDX-License-Identifier: GPL-2.0-only
/*
 * The memory of a ring's direct links, which carry both requests and express copies.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "direct.h"

/* A direct link queues this many unacknowledged bytes, which is four of the largest records. */
#define CHANNEL_BYTES	(256U << 10)

static void schedule_links(void *ring)
{
	dmring_ring_kick(ring, DMRING_WORK_DIRECT);
}

struct dmring_mesh *dmring_direct_new_mesh(struct dmring_ring *ring,
					   struct dmring_exchange *exchange)
{
	struct dmring_mesh *mesh = kvzalloc(sizeof(*mesh), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	if (mesh)
		dmring_mesh_init(mesh, &ring->core, exchange, schedule_links, CHANNEL_BYTES);
	return mesh;
}

void dmring_direct_free_mesh(struct dmring_ring *ring, struct dmring_mesh *mesh)
{
	u32 i;

	for (i = 0; mesh && i < mesh->peers; i++)
		dmring_direct_free(ring, mesh->peer[i].ch.queue, mesh->queue_size);
	kvfree(mesh);
}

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
