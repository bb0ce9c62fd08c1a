/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A set of member ids: two levels, so that the next one of
 * 4,096 is found with two searches of a word.
 *
 * Locking: set and clear from anywhere. Ordering: dmring_idset_set() is a full
 * barrier after the bits, dmring_idset_clear() one after taking them; so who
 * sets after a store and who clears before a load of the same data cannot both
 * miss each other.
 */
#ifndef _DMRING_IDSET_H
#define _DMRING_IDSET_H

#include <linux/bitmap.h>

#include <linux/dmring.h>

#define DMRING_IDSET_WORDS	(DMRING_SLOTS_MAX / BITS_PER_LONG)

struct dmring_idset {
	DECLARE_BITMAP(sum, DMRING_IDSET_WORDS);	/* words that may be non-zero */
	unsigned long word[DMRING_IDSET_WORDS];
};

void dmring_idset_set(struct dmring_idset *set, u32 id);
/*
 * True when ids came into the emptied word meanwhile: others may have found its
 * summary clear and gone, so who does not look again by itself must now.
 */
bool dmring_idset_clear(struct dmring_idset *set, u32 id);
bool dmring_idset_any(const struct dmring_idset *set);
/* The first set id at or after @start, going round; -1 if there is none. */
int dmring_idset_next(struct dmring_idset *set, u32 start);

#endif /* _DMRING_IDSET_H */
