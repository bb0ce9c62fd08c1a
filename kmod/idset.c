// SPDX-License-Identifier: GPL-2.0-only
/*
 * Two-level set of slots, see idset.h. A summary bit is set after its word's
 * bit and cleared only after the word was seen empty, and then the word is
 * looked at once more: so a set bit never hides under a clear summary for
 * longer than the setter or the clearer takes. A summary may stay set over an empty
 * word, if the bit was taken before its setter came to the summary: who searches
 * clears it, for dmring_idset_any() would say for ever that there is something.
 */
#include "idset.h"

void dmring_idset_set(struct dmring_idset *set, u32 id)
{
	u32 w = id / BITS_PER_LONG;

	/* what the caller stored before the bit that tells of it; pairs with idset_clear */
	smp_mb__before_atomic();
	set_bit(id % BITS_PER_LONG, &set->word[w]);
	/* the word before its summary; pairs with the barrier in idset_clear */
	smp_mb__after_atomic();
	if (!test_bit(w, set->sum))
		set_bit(w, set->sum);
	/* the bit before what the caller reads next; pairs with the holder's full barrier */
	smp_mb__after_atomic();
}

/* The word was seen empty: what has come into it meanwhile */
static unsigned long clear_sum(struct dmring_idset *set, u32 w)
{
	unsigned long bits;

	clear_bit(w, set->sum);
	/* pairs with the barriers in idset_set */
	smp_mb__after_atomic();
	bits = READ_ONCE(set->word[w]);
	if (bits)
		set_bit(w, set->sum);
	return bits;
}

bool dmring_idset_clear(struct dmring_idset *set, u32 id)
{
	u32 w = id / BITS_PER_LONG;
	bool more = false;

	clear_bit(id % BITS_PER_LONG, &set->word[w]);
	if (!READ_ONCE(set->word[w]))
		more = clear_sum(set, w);
	/* the bit taken before the slot is read; pairs with the one in idset_set */
	smp_mb__after_atomic();
	return more;
}

bool dmring_idset_any(const struct dmring_idset *set)
{
	return !bitmap_empty(set->sum, DMRING_IDSET_WORDS);
}

/* Nothing was found: these summaries are of empty words, or of such as have come just now. */
static noinline void clear_sums(struct dmring_idset *set)
{
	u32 w;

	for_each_set_bit(w, set->sum, DMRING_IDSET_WORDS)
		if (!READ_ONCE(set->word[w]))
			clear_sum(set, w);
}

static int first_from(struct dmring_idset *set, u32 start)
{
	u32 w = start / BITS_PER_LONG;
	unsigned long bits = READ_ONCE(set->word[w]) & (~0UL << (start % BITS_PER_LONG));

	while (!bits) {
		w = find_next_bit(set->sum, DMRING_IDSET_WORDS, w + 1);
		if (w >= DMRING_IDSET_WORDS)
			return -1;
		bits = READ_ONCE(set->word[w]);
	}
	return w * BITS_PER_LONG + __ffs(bits);
}

int dmring_idset_next(struct dmring_idset *set, u32 start)
{
	int id;

	if (!dmring_idset_any(set))
		return -1;
	id = first_from(set, start % DMRING_SLOTS_MAX);
	if (id < 0 && start)
		id = first_from(set, 0);
	if (id < 0)
		clear_sums(set);
	return id;
}
