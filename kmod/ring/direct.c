// SPDX-License-Identifier: GPL-2.0-only
/*
 * The memory of a ring's direct links, which carry both requests and express copies.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "compat/vmalloc.h"
#include "direct.h"

/* The smallest window and queue of a direct link hold four of the largest records. */
#define CHANNEL_BYTES	(256U << 10)

static void schedule_links(void *ring)
{
	dmring_ring_kick(ring, DMRING_WORK_DIRECT);
}

struct dmring_mesh *dmring_direct_new_mesh(struct dmring_ring *ring,
					   struct dmring_exchange *exchange)
{
	struct dmring_mesh *mesh = kvzalloc(sizeof(*mesh), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	BUILD_BUG_ON(2 * DMRING_MESH_GROWTH * CHANNEL_BYTES > DMRING_EXCHANGE_LENT_MAX);
	if (mesh)
		dmring_mesh_init(mesh, &ring->core, exchange, schedule_links, CHANNEL_BYTES);
	return mesh;
}

void dmring_direct_free_mesh(struct dmring_ring *ring, struct dmring_mesh *mesh)
{
	u32 i;

	for (i = 0; mesh && i < mesh->peers; i++)
		dmring_direct_free_queue(ring, mesh->peer[i].ch.queue, mesh->peer[i].ch.size);
	kvfree(mesh);
}

/* Account @buffer, for which @bytes are charged. It is NULL after a failure. */
static void *note_alloc(struct dmring_ring *ring, void *buffer, size_t bytes)
{
	if (buffer)
		WRITE_ONCE(ring->links.direct_bytes, ring->links.direct_bytes + bytes);
	else
		dmring_uncharge(ring->account, bytes);
	return buffer;
}

static void note_free(struct dmring_ring *ring, size_t bytes)
{
	dmring_uncharge(ring->account, bytes);
	WRITE_ONCE(ring->links.direct_bytes, ring->links.direct_bytes - bytes);
}

void *dmring_direct_alloc(struct dmring_ring *ring, size_t bytes)
{
	if (dmring_charge(ring->account, bytes))
		return NULL;

	return note_alloc(ring, kvmalloc(bytes, GFP_KERNEL_ACCOUNT | __GFP_NOWARN), bytes);
}

void dmring_direct_free(struct dmring_ring *ring, void *buffer, size_t bytes)
{
	if (!buffer)
		return;

	kvfree(buffer);
	note_free(ring, bytes);
}

/* A larger queue only adds speed, so it neither exhausts an account nor starts the OOM killer. */
u8 *dmring_direct_alloc_queue(struct dmring_ring *ring, u32 size)
{
	if (size == CHANNEL_BYTES)
		return dmring_direct_alloc(ring, size);
	if (dmring_charge_spare(ring->account, size))
		return NULL;

	return note_alloc(ring, vmalloc_may_fail(size, GFP_KERNEL_ACCOUNT | __GFP_NOWARN), size);
}

void dmring_direct_free_queue(struct dmring_ring *ring, u8 *queue, u32 size)
{
	if (!queue || size == CHANNEL_BYTES) {
		dmring_direct_free(ring, queue, size);
		return;
	}

	vfree(queue);
	note_free(ring, size);
}
