/* SPDX-License-Identifier: GPL-2.0-only */
/* Memory allocation, and the areas that members map */
#ifndef HOST_SHIM_MEMORY_H
#define HOST_SHIM_MEMORY_H

#include <unistd.h>

#include "task.h"

/* glibc declares getpagesize() const, so the compiler treats it almost like a constant. */
#define PAGE_SIZE		((unsigned long)getpagesize())
#define PAGE_SHIFT		__builtin_ctzl(PAGE_SIZE)
#define PAGE_MASK		(~(PAGE_SIZE - 1))
#define PAGE_ALIGN(bytes)	ALIGN(bytes, PAGE_SIZE)
#define offset_in_page(p)	((unsigned long)(p) & ~PAGE_MASK)

#define GFP_ATOMIC		0
#define GFP_KERNEL		BIT(0)	/* the caller must be allowed to sleep */
#define __GFP_ACCOUNT		BIT(1)
#define __GFP_ZERO		BIT(2)
#define __GFP_NOWARN		0
#define __GFP_RETRY_MAYFAIL	0
#define GFP_KERNEL_ACCOUNT	(GFP_KERNEL | __GFP_ACCOUNT)

void *kmalloc(size_t bytes, unsigned int gfp);
void kfree(const void *memory);
char *kstrdup(const char *text, unsigned int gfp);

/* reclaim.c: returning freed memory to the system. Starting returns 0 or -ENOMEM. */
int reclaim_start(void);
void reclaim_stop(void);
void reclaim_note_freed(size_t bytes);

#define kzalloc(bytes, gfp)		kmalloc(bytes, (gfp) | __GFP_ZERO)
#define kvmalloc			kmalloc
#define kvzalloc			kzalloc
#define kvcalloc(count, bytes, gfp)	kzalloc(array_size(count, bytes), gfp)
#define kvfree				kfree
#define bitmap_zalloc(bits, gfp)	kvcalloc(BITS_TO_LONGS(bits), sizeof(long), gfp)
#define bitmap_free			kfree

/* A cache is only the size of its objects. */
struct kmem_cache;
#define KMEM_CACHE(type, flags)		((struct kmem_cache *)sizeof(struct type))
#define kmem_cache_zalloc(cache, gfp)	kzalloc((size_t)(cache), gfp)
#define kmem_cache_free(cache, object)	kfree(object)
#define kmem_cache_destroy(cache)	((void)(cache))

#define get_mem_cgroup_from_mm(mm)	account_hold(mm)
struct mem_cgroup *set_active_memcg(struct mem_cgroup *account);
/* The account to which the current task's allocation with @gfp is charged */
struct mem_cgroup *account_for(unsigned int gfp);

/* Both count pages. */
#define totalram_pages()	sysconf(_SC_PHYS_PAGES)
long si_mem_available(void);

/* vmalloc.c. The memory is always zeroed. */
#define HAVE_VMALLOC_GFP_SCOPE	0
void *__vmalloc(size_t bytes, unsigned int gfp);
void vfree(const void *memory);

/* The implementation of kmod/compat/area.h */
#define dmring_area_declare	area_declare
#define dmring_area_shortage	area_shortage
int area_declare(void *start, size_t bytes);
const char *area_shortage(int err);

/*
 * Returns the memfd of the area that begins at @start, or -errno, and sets *@bytes to its size.
 * Unless @writable, nobody can write through that memfd any more. The caller must not close it.
 */
int area_export(const void *start, bool writable, u64 *bytes);

/*
 * Frees @bytes of the writable area at @start, from position @pos on. Positions wrap, and the area
 * must outlive the call if the range does so. It sleeps, and logs a failure.
 */
void area_discard(const void *start, u64 pos, size_t bytes);

/* hole.c: the same for a range of a memfd. Returns 0 or -errno. */
int hole_punch(int fd, size_t offset, size_t bytes);

/* A page frame number is the number of a page in the daemon's address space. */
#define vmalloc_to_pfn(p)	((unsigned long)(p) >> PAGE_SHIFT)
#define vmalloc_to_page(p)	NULL
#define page_address(page)	NULL
#define page_to_pfn(page)	0

/* A process cannot pass pages to TCP. None can be allocated, so the other operations never run. */
#define alloc_pages(gfp, order)	NULL
#define page_ref_count(page)	0
#define put_page(page)		((void)(page))
#define sock_splices_whole(len)	false
#define sock_splice_page(sock, page, len, more)	(len)

#endif /* HOST_SHIM_MEMORY_H */
