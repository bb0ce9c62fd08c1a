// SPDX-License-Identifier: GPL-2.0-only
/*
 * A two-level bitmap of member IDs. set->word has a bit for each ID. The summary, set->sum, has a
 * bit for each word that may be non-zero.
 *
 * A summary bit is set after the bit in its word. It is cleared only after the word was seen empty,
 * and the word is then checked again. So a clear summary bit hides an ID only while a task is in
 * the middle of setting or clearing.
 *
 * A summary bit may stay set over an empty word, if another task cleared the ID before the setter
 * reached the summary. A search clears such bits, or dmring_idset_any() would stay true.
 */
#include "idset.h"

void dmring_idset_set(struct dmring_idset *set, u32 id)
{
	u32 w = id / BITS_PER_LONG;

	/* Order the caller's stores before the bit. Pairs with dmring_idset_clear(). */
	smp_mb__before_atomic();
	set_bit(id % BITS_PER_LONG, &set->word[w]);
	/* Set the word's bit before reading the summary. Pairs with clear_sum(). */
	smp_mb__after_atomic();
	if (!test_bit(w, set->sum))
		set_bit(w, set->sum);
	/*
	 * Set the bit before the caller's next load, such as a trylock. Pairs with the full barrier
	 * that the other task has before it reads the set.
	 */
	smp_mb__after_atomic();
}

/* Clear the summary of a word that was seen empty. Returns the bits set meanwhile. */
static unsigned long clear_sum(struct dmring_idset *set, u32 w)
{
	unsigned long bits;

	clear_bit(w, set->sum);
	/* Clear the summary before reading the word again. Pairs with dmring_idset_set(). */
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
	/* Clear the bit before the caller reads the data. Pairs with dmring_idset_set(). */
	smp_mb__after_atomic();
	return more;
}

/* A search found nothing: clear the summary bits of empty words. */
static noinline void clear_sums(struct dmring_idset *set)
{
	u32 w;

	for (w = 0; (w = dmring_idset_next_word(set, w)) < DMRING_IDSET_WORDS; w++)
		if (!READ_ONCE(set->word[w]))
			clear_sum(set, w);
}

static int first_from(struct dmring_idset *set, u32 start)
{
	u32 w = start / BITS_PER_LONG;
	unsigned long bits = READ_ONCE(set->word[w]) & (~0UL << (start % BITS_PER_LONG));

	while (!bits) {
		w = dmring_idset_next_word(set, w + 1);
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
