/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A set of member IDs. With two levels, finding the next of 4,096 IDs takes two word searches.
 *
 * Locking: set and clear work in any context. Ordering: dmring_idset_set() has a full barrier after
 * setting the bit, and dmring_idset_clear() has one after clearing it. A producer stores data and
 * then sets the ID. A consumer clears the ID and then loads the data. Either the consumer sees the
 * data, or the ID is set afterwards.
 */
#ifndef _DMRING_UTIL_IDSET_H
#define _DMRING_UTIL_IDSET_H

#include <linux/bitmap.h>
#include <linux/kernel.h>

#include <linux/dmring.h>

#define DMRING_IDSET_WORDS	(DMRING_SLOTS_MAX / BITS_PER_LONG)

struct dmring_idset {
	DECLARE_BITMAP(sum, DMRING_IDSET_WORDS);	/* words that may be non-zero */
	unsigned long word[DMRING_IDSET_WORDS];
};

void dmring_idset_set(struct dmring_idset *set, u32 id);
/*
 * Remove @id. Returns true if that emptied its word, but another task added an ID to the word at
 * the same time. A search may have missed that ID, so the caller must check the set again.
 */
bool dmring_idset_clear(struct dmring_idset *set, u32 id);
/* The first set ID at or after @start, wrapping around; -1 if the set is empty. */
int dmring_idset_next(struct dmring_idset *set, u32 start);

/*
 * The first word at or after @w that may be non-zero, or DMRING_IDSET_WORDS. find_next_bit() is not
 * safe here, because the compiler may repeat its plain loads while other tasks change the summary.
 */
static inline u32 dmring_idset_next_word(const struct dmring_idset *set, u32 w)
{
	for (; w < DMRING_IDSET_WORDS; w = round_down(w, BITS_PER_LONG) + BITS_PER_LONG) {
		unsigned long bits = READ_ONCE(set->sum[BIT_WORD(w)]) >> (w % BITS_PER_LONG);

		if (bits)
			return w + __ffs(bits);
	}
	return DMRING_IDSET_WORDS;
}

static inline bool dmring_idset_any(const struct dmring_idset *set)
{
	unsigned long bits = 0;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(set->sum); i++)
		bits |= READ_ONCE(set->sum[i]);
	return bits;
}

#endif /* _DMRING_UTIL_IDSET_H */
