// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Detection of invisible and typographic characters in names and numbers
 */
#include <iconv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>

#include <libmnl/libmnl.h>

#include "utf8.h"

/* U+200C and U+200D are allowed: some scripts need them inside a word. */
static const struct range {
	unsigned int first;
	unsigned int last;
	const char *what;
} ranges[] = {
#define SPACE	"a typographic space (U+%04X); use an ASCII space"
#define QUOTE	"a typographic quote (U+%04X); remove it"
#define DASH	"a typographic dash (U+%04X); use \"-\""
#define HIDDEN	"an invisible character (U+%04X); remove it"
	{ 0x0001, 0x001f, HIDDEN },
	{ 0x007f, 0x009f, HIDDEN },
	{ 0x00a0, 0x00a0, SPACE },
	{ 0x00ab, 0x00ab, QUOTE },
	{ 0x00ad, 0x00ad, HIDDEN },
	{ 0x00bb, 0x00bb, QUOTE },
	{ 0x061c, 0x061c, HIDDEN },
	{ 0x1680, 0x1680, SPACE },
	{ 0x2000, 0x200a, SPACE },
	{ 0x200b, 0x200b, HIDDEN },
	{ 0x200e, 0x200f, HIDDEN },
	{ 0x2010, 0x2015, DASH },
	{ 0x2018, 0x201f, QUOTE },
	{ 0x2028, 0x202e, HIDDEN },
	{ 0x202f, 0x202f, SPACE },
	{ 0x2039, 0x203a, QUOTE },
	{ 0x205f, 0x205f, SPACE },
	{ 0x2060, 0x206f, HIDDEN },
	{ 0x2212, 0x2212, DASH },
	{ 0x3000, 0x3000, SPACE },
	{ 0xfeff, 0xfeff, HIDDEN },
};

static const char *describe(wchar_t c)
{
	static char text[80];
	size_t i;

	for (i = 0; i < MNL_ARRAY_SIZE(ranges); i++) {
		if ((unsigned int)c < ranges[i].first || (unsigned int)c > ranges[i].last)
			continue;
		snprintf(text, sizeof(text), ranges[i].what, (unsigned int)c);
		return text;
	}
	return NULL;
}

/* Returns @word as a wide string for free(), or NULL if it is not valid UTF-8. */
static wchar_t *characters(const char *word)
{
	size_t left = strlen(word), size = (left + 1) * sizeof(wchar_t);
	iconv_t cd = iconv_open("WCHAR_T", "UTF-8");
	wchar_t *all = calloc(1, size);
	char *from = (char *)word, *to = (char *)all;

	if (cd == (iconv_t)-1 || !all || iconv(cd, &from, &left, &to, &size) == (size_t)-1) {
		free(all);
		all = NULL;
	}
	if (cd != (iconv_t)-1)
		iconv_close(cd);
	return all;
}

const char *invalid_char_find(const char *word)
{
	wchar_t *all = characters(word), *c;
	const char *found = NULL;

	if (!all)
		return "invalid UTF-8; save the file as UTF-8";
	for (c = all; *c && !found; c++)
		found = describe(*c);
	free(all);
	return found;
}
