/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A slot: the memory of one member, and who pays for memory that users map.
 */
#ifndef _DMRING_SLOT_H
#define _DMRING_SLOT_H

#include <linux/bits.h>
#include <linux/compiler.h>
#include <linux/string.h>
#include <linux/types.h>

#include <linux/dmring.h>

#define DMRING_IN_DEFAULT	(32U << 10)
#define DMRING_OUT_DEFAULT	(4U << 10)

struct cred;

/*
 * Pages booked to a user's locked-memory limit; invariant between get and put. The credentials
 * hold the user: what gives back a user alone (free_uid) is not for modules on every kernel.
 */
struct dmring_charge {
	const struct cred *cred;
	unsigned long pages;
};

int dmring_charge_get(struct dmring_charge *charge, size_t bytes);
void dmring_charge_put(struct dmring_charge *charge);

/* All members are invariant from alloc to free; the pages have one writer as the uAPI says */
struct dmring_slot {
	struct dmring_charge charge;
	void *mem;
	size_t bytes;
	u32 in_size;
	u32 out_size;
	struct dmring_user_page *user;
	struct dmring_kernel_page *kern;
	u8 *in;
	u8 *out;
};

/*
 * A place to copy from: a linear buffer (@mask all ones) or a ring buffer.
 * Both are kernel addresses; user processes may change the bytes meanwhile.
 */
struct dmring_source {
	const u8 *base;
	u64 off;
	u64 mask;
};

/* As memcpy(), which for a short message takes longer to start than to copy. */
static __always_inline void dmring_copy(u8 *to, const u8 *from, size_t n)
{
	size_t at;

	if (__builtin_constant_p(n) || n < 16 || n > 128) {
		memcpy(to, from, n);
		return;
	}
	for (at = 0; at < n - 16; at += 16)
		memcpy(to + at, from + at, 16);
	memcpy(to + n - 16, from + n - 16, 16);
}

void dmring_space_copy_split(u8 *to, u64 size, u64 pos, const struct dmring_source *src, u32 done,
			     u32 n);

/* Copy @n bytes from @src, @done bytes in, to @pos of a space of @size bytes (a power of two). */
static __always_inline void dmring_space_copy(u8 *to, u64 size, u64 pos,
					      const struct dmring_source *src, u32 done, u32 n)
{
	u64 to_at = pos & (size - 1), from_at = (src->off + done) & src->mask;

	if (likely(n && n <= size - to_at && n - 1 <= src->mask - from_at))
		dmring_copy(to + to_at, src->base + from_at, n);
	else
		dmring_space_copy_split(to, size, pos, src, done, n);
}

/* Read the next @n bytes of @src to @to, and pass them: a header, once, before it is checked. */
static __always_inline void dmring_source_take(struct dmring_source *src, void *to, u32 n)
{
	u64 at = src->off & src->mask;

	if (src->mask - at >= n)
		dmring_copy(to, src->base + at, n);
	else
		dmring_space_copy_split(to, BIT_ULL(32), 0, src, 0, n);
	/* what was read is what is checked */
	barrier();
	src->off += n;
}

/* Sizes were checked by dmring_space_ok(). */
int dmring_slot_alloc(struct dmring_slot *slot, u32 in_size, u32 out_size);
void dmring_slot_free(struct dmring_slot *slot);
bool dmring_space_ok(u32 size);
/* What who asks for that gets: spaces are whole pages, which have 16 or 64 KiB on some machines */
u32 dmring_space_size(u32 asked);
size_t dmring_slot_bytes(u32 in_size, u32 out_size);

#endif /* _DMRING_SLOT_H */
