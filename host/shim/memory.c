// SPDX-License-Identifier: GPL-2.0-only
/* kmalloc() on the C library's allocator, with accounting */
#include "memory.h"
#include "text.h"

#define CACHE_LINE	64
#define ALIGNED_FROM	4096	/* bytes */

/* It stands directly before the memory. */
struct allocation {
	struct mem_cgroup *account;
	size_t bytes;
} __aligned(16);

/*
 * The alignment, which is also the space for the header. Only a ring needs cache lines. Aligning
 * small objects, such as a stored request, would bypass the fast path of malloc().
 */
static size_t alignment_for(size_t bytes)
{
	return bytes >= ALIGNED_FROM ? CACHE_LINE : sizeof(struct allocation);
}

struct mem_cgroup *set_active_memcg(struct mem_cgroup *account)
{
	swap(current->active_memcg, account);
	return account;
}

struct mem_cgroup *account_for(unsigned int gfp)
{
	return gfp & __GFP_ACCOUNT ? current->active_memcg ?: current->mm : NULL;
}

/* If the file cannot be read, the memory counts as plentiful. */
long si_mem_available(void)
{
	u32 kib = read_number("/proc/meminfo", "MemTotal: %*u kB MemFree: %*u kB MemAvailable: %u",
			      U32_MAX);

	return kib / (PAGE_SIZE >> 10);
}

void *kmalloc(size_t bytes, unsigned int gfp)
{
	size_t alignment = alignment_for(bytes), total = size_add(alignment, bytes);
	struct mem_cgroup *account = account_for(gfp);
	void *memory;

	if (gfp & GFP_KERNEL)
		might_sleep();
	if (total > INT_MAX || !account_charge_bytes(account, total))
		return NULL;
	if (posix_memalign(&memory, alignment, total)) {
		account_return_bytes(account, total);
		return NULL;
	}
	memory += alignment;
	((struct allocation *)memory)[-1] = (struct allocation){ account, bytes };
	return gfp & __GFP_ZERO ? memset(memory, 0, bytes) : memory;
}

void kfree(const void *memory)
{
	const struct allocation *header;
	size_t alignment;

	if (!memory)
		return;
	header = (const struct allocation *)memory - 1;
	alignment = alignment_for(header->bytes);
	account_return_bytes(header->account, alignment + header->bytes);
	reclaim_note_freed(alignment + header->bytes);
	free((void *)memory - alignment);
}

char *kstrdup(const char *text, unsigned int gfp)
{
	char *copy = text ? kmalloc(strlen(text) + 1, gfp) : NULL;

	return copy ? strcpy(copy, text) : NULL;
}
