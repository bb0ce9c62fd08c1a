/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A member's slot, the accounting of mapped memory, and ring-buffer copy helpers.
 */
#ifndef _DMRING_RING_SLOT_H
#define _DMRING_RING_SLOT_H

#include <linux/bits.h>
#include <linux/compiler.h>
#include <linux/kernel.h>
#include <linux/prefetch.h>
#include <linux/string.h>
#include <linux/types.h>

#include <linux/dmring.h>
#include "util/memory.h"

#define DMRING_IN_DEFAULT	(32U << 10)
#define DMRING_OUT_DEFAULT	(4U << 10)
/* Loops over records prefetch so many bytes ahead, because another CPU has often used them last. */
#define DMRING_PREFETCH		1024

/*
 * The memory that a member shares with the kernel. This structure is invariant while the slot is
 * allocated, except for the last two members. <linux/dmring.h> says who writes each page.
 */
struct dmring_slot {
	struct dmring_block block;
	u32 in_size;
	u32 out_size;
	struct dmring_user_page *user;
	struct dmring_kernel_page *kern;
	u8 *in;
	u8 *out;

	/* DMRING_MAP_LARGE_IN. Set once under member->map.lock; see dmring_slot_large_in(). */
	struct dmring_block large_block;
	u8 *large_in;
};

/* The large input space, or NULL. Any context. */
static inline u8 *dmring_slot_large_in(const struct dmring_slot *slot)
{
	/* Pairs with dmring_slot_alloc_large_in(). */
	return smp_load_acquire(&slot->large_in);
}

/*
 * The source of a copy: a linear buffer (@mask all ones), a ring buffer, or an array of pieces
 * (@mask 0). All are at kernel addresses, but user processes may change the bytes during the copy.
 */
struct dmring_source {
	const u8 *base;
	u64 off;
	u64 mask;
};

/* Copy @part bytes at each end of @n bytes. The two parts may overlap. */
static __always_inline void dmring_copy_ends(u8 *to, const u8 *from, size_t n, size_t part)
{
	memcpy(to, from, part);
	memcpy(to + n - part, from + n - part, part);
}

/* Like memcpy(), but faster for short messages, where the cost of the call dominates. */
static __always_inline void dmring_copy(u8 *to, const u8 *from, size_t n)
{
	if (__builtin_constant_p(n) || n < 16 || n > 128) {
		memcpy(to, from, n);
		return;
	}

	if (n < 32) {
		dmring_copy_ends(to, from, n, 16);
		return;
	}

	dmring_copy_ends(to, from, n, 32);
	if (n > 64)
		memcpy(to + 32, from + 32, 32);
	if (n > 96)
		memcpy(to + 64, from + 64, 32);
}

void dmring_space_copy_split(u8 *to, u64 size, u64 pos, const struct dmring_source *src, u32 done,
			     u32 n);

/*
 * Copy @n bytes, starting at offset @done of @src, to position @pos of the ring buffer @to. The
 * size of that buffer, @size, is a power of two.
 */
static __always_inline void dmring_space_copy(u8 *to, u64 size, u64 pos,
					      const struct dmring_source *src, u32 done, u32 n)
{
	u64 to_at = pos & (size - 1), from_at = (src->off + done) & src->mask;

	if (likely(n && n <= size - to_at && n <= src->mask - from_at))
		dmring_copy(to + to_at, src->base + from_at, n);
	else
		dmring_space_copy_split(to, size, pos, src, done, n);
}

/* Copy the next @n bytes of @src to @to and advance. Used to read a header once, then check it. */
static __always_inline void dmring_source_take(struct dmring_source *src, void *to, u32 n)
{
	u64 at = src->off & src->mask;

	if (src->mask - at >= n)
		dmring_copy(to, src->base + at, n);
	else
		dmring_space_copy_split(to, BIT_ULL(32), 0, src, 0, n);
	/* Keep the compiler from reading the source again after the check. */
	barrier();
	src->off += n;
}

/* A payload that is stored under a spinlock is in pieces: a large atomic allocation may fail. */
#define DMRING_PIECE		4096U

/*
 * Copy @n bytes of @src to offset @at of a payload of @len bytes. Pieces that are NULL are
 * allocated at the cost of @payer. Returns false if there is no memory.
 */
bool dmring_pieces_write(u8 **piece, u32 len, u32 at, struct dmring_source src, u32 n,
			 struct mem_cgroup *payer);
void dmring_pieces_free(u8 **piece, u32 len);

/* The most that kmalloc() takes for @len bytes in pieces */
static inline long dmring_pieces_size(u32 len)
{
	return len < DMRING_PIECE ? 2 * len : ALIGN(len, DMRING_PIECE);
}

/* Both sizes must have passed dmring_space_ok(). Fails like dmring_block_alloc_area(). */
int dmring_slot_alloc(struct dmring_slot *slot, struct dmring_account *account, u32 in_size,
		      u32 out_size);
/* Does nothing if the slot has so large a space already. Fails in the same ways. */
int dmring_slot_alloc_large_in(struct dmring_slot *slot);
void dmring_slot_free(struct dmring_slot *slot);
bool dmring_space_ok(u32 size);
/* The actual size for a requested one: whole pages, which are 16 or 64 KiB on some machines */
u32 dmring_space_size(u32 requested);
size_t dmring_slot_bytes(u32 in_size, u32 out_size);

#endif /* _DMRING_RING_SLOT_H */
