/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The positions of the topic index that one subscriber has yet to read: the bits of
 * DMRING_MAP_WANTED, and the range in which they are valid.
 *
 * A word is cleared when the tail enters it. The words form a circular array, but this never erases
 * an unread position. A part of the log is reserved for events, so unread messages can never fill
 * all words.
 *
 * This file is sans-IO, and also runs in the simulator. The ring lock protects all state.
 * The subscriber reads the words without it.
 */
#ifndef _DMRING_TOPIC_WANTED_H
#define _DMRING_TOPIC_WANTED_H

#include "../core/window.h"

static_assert(DMRING_LOG_MIN / DMRING_EVENT_SHARE / DMRING_COST_MIN >= DMRING_WANTED_PER_WORD,
	      "the event share must span a word");

/**
 * struct dmring_wanted - a subscriber's unread positions
 * @word: @size / DMRING_WANTED_PER_WORD words, provided by the caller
 * @size: entries of the topic index, a power of two
 * @head: the first unread position; equal to @tail if there is none
 * @tail: the position after the last one that was added
 */
struct dmring_wanted {
	u64 *word;
	u64 size;
	u64 head;
	u64 tail;
};

static inline u64 *dmring_wanted_word(const struct dmring_wanted *w, u64 pos)
{
	return &w->word[DMRING_WANTED_WORD(pos, w->size)];
}

/* Add @pos, which is at least the tail, with @bits. Returns the number of words cleared. */
static inline u32 dmring_wanted_add(struct dmring_wanted *w, u64 pos, u64 bits)
{
	u64 at = ALIGN(w->tail, DMRING_WANTED_PER_WORD), *word = dmring_wanted_word(w, pos);
	u32 cleared = 0;

	if (w->head == w->tail) {
		w->head = pos;
		at = max(at, pos - pos % DMRING_WANTED_PER_WORD);
	}
	for (; at <= pos; at += DMRING_WANTED_PER_WORD, cleared++)
		WRITE_ONCE(*dmring_wanted_word(w, at), 0);
	WRITE_ONCE(*word, *word | bits << DMRING_WANTED_SHIFT(pos));
	w->tail = pos + 1;
	return cleared;
}

/* Drop the positions below @pos. It is untrusted, and ignored outside the unread range. */
static inline void dmring_wanted_pass(struct dmring_wanted *w, u64 pos)
{
	if (pos <= w->head || pos > w->tail)
		return;
	/* Move on to the next unread position. The one before the tail is always marked. */
	while (pos < w->tail) {
		u64 bits = *dmring_wanted_word(w, pos) >> DMRING_WANTED_SHIFT(pos);

		if (bits & DMRING_WANTED)
			break;
		pos = bits ? pos + 1 : ALIGN(pos + 1, DMRING_WANTED_PER_WORD);
	}
	w->head = pos;
}

/* The number of unread positions below @end */
static inline u64 dmring_wanted_count(const struct dmring_wanted *w, u64 end)
{
	const u64 all = ~0ULL / 3 * DMRING_WANTED;
	u64 pos, next, bits, count = 0;

	end = min(end, w->tail);
	for (pos = w->head; pos < end; pos = next) {
		next = min(ALIGN(pos + 1, DMRING_WANTED_PER_WORD), end);
		bits = *dmring_wanted_word(w, pos) >> DMRING_WANTED_SHIFT(pos);
		count += hweight64(bits & (all >> 2 * (DMRING_WANTED_PER_WORD - (next - pos))));
	}
	return count;
}

/* Drop the unread positions below @end, and return their number. */
static inline u64 dmring_wanted_skip(struct dmring_wanted *w, u64 end)
{
	u64 count = dmring_wanted_count(w, end);

	dmring_wanted_pass(w, min(end, w->tail));
	return count;
}

#endif /* _DMRING_TOPIC_WANTED_H */
