// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Users' bytes in JSON
 *
 * json-c takes a branch for each byte of a string, and a call for each escape. The loops here have
 * neither, so their speed hardly depends on the text.
 */
#include <string.h>

#include <linux/types.h>

#include "common/util/base64.h"
#include "common/util/utf8.h"
#include "json-bytes.h"

#define BLOCK		32	/* bytes; the compiler vectorizes a loop of constant length */

/* @flip turns a character into the letter after its backslash. Both are 0 for a plain one. */
struct escape {
	__u8 backslashes;
	__u8 flip;
};

static const struct escape escapes[256] = {
	['"'] = { 1, 0 },
	['\\'] = { 1, 0 },
	['\t'] = { 1, '\t' ^ 't' },
	['\n'] = { 1, '\n' ^ 'n' },
	['\r'] = { 1, '\r' ^ 'r' },
};

static inline bool has_control(const char *bytes, size_t len)
{
	__u8 found = 0;

	for (size_t i = 0; i < len; i++) {
		__u8 c = bytes[i];

		found |= ((c < ' ') & (c != '\t') & (c != '\n') & (c != '\r')) | (c == 0x7f);
	}
	return found;
}

bool json_bytes_are_text(const char *bytes, size_t len)
{
	size_t at;

	for (at = 0; len - at >= BLOCK; at += BLOCK)
		if (has_control(bytes + at, BLOCK))
			return false;
	return !has_control(bytes + at, len - at) && utf8_is_valid(bytes, len);
}

static bool block_needs_escapes(const char *text)
{
	__u8 found = 0;

	for (size_t i = 0; i < BLOCK; i++) {
		__u8 c = text[i];

		found |= (c < ' ') | (c == '"') | (c == '\\');
	}
	return found;
}

/* A character without an escape overwrites its backslash. */
static char *escape_each(char *to, const char *text, size_t len)
{
#pragma GCC unroll 8
	for (size_t i = 0; i < len; i++) {
		__u8 c = text[i];
		size_t backslashes = escapes[c].backslashes;

		to[0] = '\\';
		to[backslashes] = c ^ escapes[c].flip;
		to += backslashes + 1;
	}
	return to;
}

static char *escape_text(char *to, const char *text, size_t len)
{
	for (; len >= BLOCK; text += BLOCK, len -= BLOCK)
		to = block_needs_escapes(text) ? escape_each(to, text, BLOCK) :
						 mempcpy(to, text, BLOCK);
	return escape_each(to, text, len);
}

char *json_bytes_write(char *to, const void *bytes, size_t len)
{
	bool is_text = json_bytes_are_text(bytes, len);

	to = stpcpy(to, is_text ? "\"" : "{\"" JSON_BINARY "\":\"");
	to = is_text ? escape_text(to, bytes, len) : base64_encode(to, bytes, len);
	*to++ = '"';
	if (!is_text)
		*to++ = '}';
	return to;
}
