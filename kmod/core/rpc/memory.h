/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The allocator of the tables that grow on demand. The caller of the core provides it.
 */
#ifndef DMRING_CORE_RPC_MEMORY_H
#define DMRING_CORE_RPC_MEMORY_H

#include "../types.h"

/**
 * struct dmring_memory - an allocator; the ring lock protects it
 * @alloc: returns @size bytes, at most 4,096, or NULL. It must not sleep.
 * @free: releases a result of @alloc
 * @owner: argument for @alloc
 * @bytes: currently allocated
 */
struct dmring_memory {
	void *(*alloc)(void *owner, size_t size);
	void (*free)(void *p);
	void *owner;
	size_t bytes;
};

/* Returns zeroed memory, or NULL. */
static inline void *dmring_memory_get(struct dmring_memory *mem, size_t size)
{
	void *p = mem->alloc(mem->owner, size);

	if (!p)
		return NULL;
	mem->bytes += size;
	return memset(p, 0, size);
}

/* Free @p, which has @size bytes or is NULL. */
static inline void dmring_memory_put(struct dmring_memory *mem, void *p, size_t size)
{
	if (!p)
		return;
	mem->bytes -= size;
	mem->free(p);
}

#endif /* DMRING_CORE_RPC_MEMORY_H */
