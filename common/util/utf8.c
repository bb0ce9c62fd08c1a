// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Validation of UTF-8
 *
 * An automaton reads the bytes. A byte's row has the next state for each state, in six bits, and a
 * state is the offset of its own bits. So a step is one shift, with no branch to mispredict.
 */
#include <linux/types.h>

#include "utf8.h"

#define STATE_MASK	63
#define BLOCK		64	/* bytes; the compiler vectorizes a loop of constant length */

/* The states AFTER_* reject overlong forms, surrogates and values beyond Unicode. */
enum state {
	INVALID		= 0,
	COMPLETE	= 6,
	NEEDS_1		= 12,
	NEEDS_2		= 18,
	NEEDS_3		= 24,
	AFTER_E0	= 30,
	AFTER_ED	= 36,
	AFTER_F0	= 42,
	AFTER_F4	= 48,
};

#define GO(from, to)	((__u64)(to) << (from))
#define CONTINUES	(GO(NEEDS_1, COMPLETE) | GO(NEEDS_2, NEEDS_1) | GO(NEEDS_3, NEEDS_2))

static const __u64 rows[256] = {
	[0x00 ... 0x7f] = GO(COMPLETE, COMPLETE),
	[0x80 ... 0x8f] = CONTINUES | GO(AFTER_ED, NEEDS_1) | GO(AFTER_F4, NEEDS_2),
	[0x90 ... 0x9f] = CONTINUES | GO(AFTER_ED, NEEDS_1) | GO(AFTER_F0, NEEDS_2),
	[0xa0 ... 0xbf] = CONTINUES | GO(AFTER_E0, NEEDS_1) | GO(AFTER_F0, NEEDS_2),
	[0xc2 ... 0xdf] = GO(COMPLETE, NEEDS_1),
	[0xe0]		= GO(COMPLETE, AFTER_E0),
	[0xe1 ... 0xec] = GO(COMPLETE, NEEDS_2),
	[0xed]		= GO(COMPLETE, AFTER_ED),
	[0xee ... 0xef] = GO(COMPLETE, NEEDS_2),
	[0xf0]		= GO(COMPLETE, AFTER_F0),
	[0xf1 ... 0xf3] = GO(COMPLETE, NEEDS_3),
	[0xf4]		= GO(COMPLETE, AFTER_F4),
};

static inline enum state advance(enum state from, const char *text, size_t len)
{
	__u64 state = from;

#pragma GCC unroll 8
	for (size_t i = 0; i < len; i++)
		state = rows[(__u8)text[i]] >> (state & STATE_MASK);
	return state & STATE_MASK;
}

size_t utf8_char_len(const char *text, size_t left)
{
	enum state state = advance(COMPLETE, text, 1);
	size_t len = 1;

	while (state > COMPLETE && len < left)
		state = advance(state, text + len++, 1);
	return state == COMPLETE ? len : 0;
}

static bool is_ascii_block(const char *text)
{
	__u8 bits = 0;

	for (size_t i = 0; i < BLOCK; i++)
		bits |= text[i];
	return bits < 0x80;
}

bool utf8_is_valid(const char *text, size_t len)
{
	enum state state = COMPLETE;

	for (; len >= BLOCK; text += BLOCK, len -= BLOCK) {
		if (state != COMPLETE || !is_ascii_block(text))
			state = advance(state, text, BLOCK);
		if (state == INVALID)
			return false;
	}
	return advance(state, text, len) == COMPLETE;
}
