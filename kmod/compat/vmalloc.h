/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * vmalloc_may_fail(bytes, gfp) allocates memory for vfree(). It reclaims as hard as any allocation,
 * but its pages do not start the OOM killer. __GFP_NORETRY would give up while there is still page
 * cache to reclaim.
 *
 * In Linux 6.19 and 7.0, __vmalloc() warns about __GFP_RETRY_MAYFAIL and ignores it. Later kernels
 * accept the flag, but then do not reclaim for the page tables. So from 6.19 on, the pages come
 * from the page allocator. /proc/meminfo does not count such pages as VmallocUsed. Older kernels
 * would subtract them from it all the same, so they keep __vmalloc().
 */
#ifndef _DMRING_COMPAT_VMALLOC_H
#define _DMRING_COMPAT_VMALLOC_H

#include <linux/mm.h>
#include <linux/sched/signal.h>
#include <linux/slab.h>
#include <linux/vmalloc.h>

#if !HAVE_VMALLOC_GFP_SCOPE
#define vmalloc_may_fail(bytes, gfp)	__vmalloc(bytes, (gfp) | __GFP_RETRY_MAYFAIL)
#else
/* Returns the number of pages that it has got. */
static inline unsigned int alloc_single_pages(struct page **pages, unsigned int count, gfp_t gfp)
{
	unsigned int i;

	for (i = 0; i < count && !fatal_signal_pending(current); i++) {
		pages[i] = alloc_page(gfp);
		if (!pages[i])
			break;
		cond_resched();
	}
	return i;
}

static inline void *vmalloc_may_fail(size_t bytes, gfp_t gfp)
{
	unsigned int count = DIV_ROUND_UP(bytes, PAGE_SIZE), got;
	struct page **pages;
	void *mem = NULL;

	pages = kvmalloc_array(count, sizeof(*pages), GFP_KERNEL | __GFP_NOWARN);
	if (!pages)
		return NULL;

	got = alloc_single_pages(pages, count, gfp | __GFP_HIGHMEM | __GFP_RETRY_MAYFAIL);
	/* With VM_MAP_PUT_PAGES, vfree() frees the pages and their array. */
	if (got == count)
		mem = vmap(pages, count, VM_MAP | VM_MAP_PUT_PAGES, PAGE_KERNEL);
	if (mem)
		return mem;

	while (got--)
		__free_page(pages[got]);
	kvfree(pages);
	return NULL;
}
#endif

#endif /* _DMRING_COMPAT_VMALLOC_H */
