/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validation of UTF-8, and replacement of its control characters */
#ifndef COMMON_UTIL_UTF8_H
#define COMMON_UTIL_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/* The length of the character at @text, which has @left > 0 bytes; 0 if it is not valid UTF-8 */
size_t utf8_char_len(const char *text, size_t left);

/* Is all of @text valid UTF-8? NUL is a valid character. */
bool utf8_is_valid(const char *text, size_t len);

/*
 * The length of the control character at @text, which has @left > 0 bytes; 0 if there is none.
 * Terminals take U+009B as the start of an escape sequence. The bidirectional controls reorder the
 * rest of a line, and U+2028 and U+2029 end it.
 */
static inline size_t utf8_control_len(const char *text, size_t left)
{
	const unsigned char *at = (const unsigned char *)text;
	unsigned int c;

	if (*at < 0x80)
		return *at < ' ' || *at == 0x7f;
	if (left < 2 || (at[1] & 0xc0) != 0x80)
		return 0;

	if ((*at & 0xe0) == 0xc0) {
		c = (*at & 0x1f) << 6 | (at[1] & 0x3f);
		return (c >= 0x80 && c <= 0x9f) || c == 0x61c ? 2 : 0;
	}
	if (*at != 0xe2 || left < 3 || (at[2] & 0xc0) != 0x80)
		return 0;

	c = 0x2000 | (at[1] & 0x3f) << 6 | (at[2] & 0x3f);
	return c == 0x200e || c == 0x200f || (c >= 0x2028 && c <= 0x202e) ||
	       (c >= 0x2066 && c <= 0x2069) ? 3 : 0;
}

/*
 * Replaces each byte of a control character or of invalid UTF-8 with '?', in place. Untrusted text
 * is then safe to print, and valid in JSON and in Prometheus's labels.
 */
static inline char *make_printable(char *text)
{
	char *end = text + strlen(text);
	size_t len;

	for (char *at = text; at < end; at += len ?: 1) {
		len = utf8_control_len(at, end - at) ? 0 : utf8_char_len(at, end - at);
		if (!len)
			*at = '?';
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
