// SPDX-License-Identifier: GPL-2.0-only
/*
 * Allocation and accounting of slots.
 *
 * A slot is one vmalloc block: user page, kernel page, input space, output space. It need not be
 * physically contiguous, but the kernel addresses each space as a whole. It is charged to the
 * memory cgroup and to the user's account.
 *
 * Locking: none. A slot is allocated before its member is visible, and freed after the member's
 * last reference is gone.
 */
#include <linux/log2.h>
#include <linux/minmax.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "compat/area.h"
#include "slot.h"

void dmring_space_copy_split(u8 *to, u64 size, u64 pos, const struct dmring_source *src, u32 done,
			     u32 n)
{
	u64 from = src->off + done, mask = src->mask ?: DMRING_PIECE - 1;
	const u8 *const *piece = (const void *)src->base;

	while (n) {
		const u8 *base = src->mask ? src->base : piece[from / DMRING_PIECE];
		u64 to_end = size - (pos & (size - 1));
		u64 src_end = mask - (from & mask) + 1;
		u32 chunk = min3((u64)n, to_end, src_end ? src_end : U64_MAX);

		memcpy(to + (pos & (size - 1)), base + (from & mask), chunk);
		pos += chunk;
		from += chunk;
		n -= chunk;
	}
}

bool dmring_pieces_write(u8 **piece, u32 len, u32 at, struct dmring_source src, u32 n,
			 struct mem_cgroup *payer)
{
	while (n) {
		u32 i = at / DMRING_PIECE, chunk = min(n, DMRING_PIECE - at % DMRING_PIECE);
		u32 size = min(len - i * DMRING_PIECE, DMRING_PIECE);

		piece[i] = piece[i] ?: dmring_alloc_charged(payer, size);
		if (!piece[i])
			return false;

		dmring_source_take(&src, piece[i] + at % DMRING_PIECE, chunk);
		at += chunk;
		n -= chunk;
	}
	return true;
}

void dmring_pieces_free(u8 **piece, u32 len)
{
	u32 i;

	for (i = 0; i < DIV_ROUND_UP(len, DMRING_PIECE); i++)
		kfree(piece[i]);
}

bool dmring_space_ok(u32 size)
{
	return is_power_of_2(size) && size >= DMRING_SPACE_MIN && size <= DMRING_SPACE_MAX;
}

/* An invalid size is not rounded up, so that it is rejected whatever the page size is. */
u32 dmring_space_size(u32 requested)
{
	return dmring_space_ok(requested) ? PAGE_ALIGN(requested) : requested;
}

size_t dmring_slot_bytes(u32 in_size, u32 out_size)
{
	return 2 * PAGE_SIZE + PAGE_ALIGN((size_t)in_size) + PAGE_ALIGN((size_t)out_size);
}

int dmring_slot_alloc(struct dmring_slot *slot, struct dmring_account *account, u32 in_size,
		      u32 out_size)
{
	int err;

	BUILD_BUG_ON(sizeof(struct dmring_user_page) > PAGE_SIZE);
	BUILD_BUG_ON(sizeof(struct dmring_kernel_page) > PAGE_SIZE);

	err = dmring_block_alloc(&slot->block, account, dmring_slot_bytes(in_size, out_size));
	if (err)
		return err;

	slot->in_size = in_size;
	slot->out_size = out_size;
	slot->user = slot->block.mem;
	slot->kern = slot->block.mem + PAGE_SIZE;
	slot->in = slot->block.mem + 2 * PAGE_SIZE;
	slot->out = slot->in + in_size;

	err = dmring_area_declare(slot->user, PAGE_SIZE) ?:
	      dmring_area_declare(slot->kern, PAGE_SIZE) ?:
	      dmring_area_declare(slot->in, in_size) ?: dmring_area_declare(slot->out, out_size);
	if (err)
		dmring_slot_free(slot);
	return err;
}

int dmring_slot_alloc_large_in(struct dmring_slot *slot)
{
	int err;

	if (slot->large_in || slot->in_size >= DMRING_LARGE_IN)
		return 0;

	err = dmring_block_alloc_area(&slot->large_block, slot->block.account, DMRING_LARGE_IN);
	if (err)
		return err;

	/* Pairs with dmring_slot_large_in(). */
	smp_store_release(&slot->large_in, slot->large_block.mem);
	return 0;
}

void dmring_slot_free(struct dmring_slot *slot)
{
	dmring_block_free(&slot->large_block);
	dmring_block_free(&slot->block);
}
