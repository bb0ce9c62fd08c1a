/* SPDX-License-Identifier: GPL-2.0-only */
/* What all unit tests of the protocol core need */
#ifndef _DMRING_UNIT_H
#define _DMRING_UNIT_H

#include "core.h"
#include "../../lib/kself.h"
#include "../../lib/random.h"

static inline u32 rnd_below(u64 *state, u32 n)
{
	return next_random(state) % n;
}

/* Returns true if the error message @text contains @phrase. Prints both if it does not. */
static inline bool says(const char *text, const char *phrase)
{
	if (!strstr(text, phrase))
		printf("# expected \"%s\" in \"%s\"\n", phrase, text);
	return strstr(text, phrase);
}

/* Declares a fixture that calls @reset before and after each of its tests. */
#define FIXTURE_WITH(name, reset)		\
	FIXTURE(name) { };			\
	FIXTURE_SETUP(name) { reset(); }	\
	FIXTURE_TEARDOWN(name) { reset(); }

#endif
