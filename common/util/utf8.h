/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validation of UTF-8, and replacement of its control characters */
#ifndef COMMON_UTIL_UTF8_H
#define COMMON_UTIL_UTF8_H

#include <stddef.h>

/* The length of the character at @text, which has @left > 0 bytes; 0 if it is not valid UTF-8 */
size_t utf8_char_len(const char *text, size_t left);

/* Replaces control characters with '?' in place, so that untrusted text is safe to print. */
static inline char *make_printable(char *text)
{
	unsigned char *at;

	for (at = (unsigned char *)text; *at; at++) {
		/* U+0080 to U+009F: terminals take U+009B as the start of an escape sequence */
		if (at[0] == 0xc2 && at[1] >= 0x80 && at[1] <= 0x9f) {
			*at++ = '?';
			*at = '?';
		} else if (*at < ' ' || *at == 0x7f) {
			*at = '?';
		}
	}
	return text;
}

/*
 * invalid-char.c: Detection of invisible and typographic characters in names and numbers
 */

/*
 * Describes the first invisible character, typographic space, quote or dash, or invalid UTF-8 in
 * @word, for a message. Returns NULL if there is none. The text is valid until the next call.
 */
const char *invalid_char_find(const char *word);

#endif /* COMMON_UTIL_UTF8_H */
