// SPDX-License-Identifier: GPL-2.0-or-later
/* Base64 for payloads */
#include <string.h>

#include "base64.h"

static inline void encode_group(char *to, const unsigned char *from)
{
	static const char digits[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
	unsigned int bits = from[0] << 16 | from[1] << 8 | from[2];

	to[0] = digits[bits >> 18];
	to[1] = digits[bits >> 12 & 63];
	to[2] = digits[bits >> 6 & 63];
	to[3] = digits[bits & 63];
}

char *base64_encode(char *to, const void *bytes, size_t len)
{
	const unsigned char *from = bytes;
	unsigned char last[3] = { 0 };

	for (; len >= 3; from += 3, len -= 3, to += 4)
		encode_group(to, from);

	if (len) {
		memcpy(last, from, len);
		encode_group(to, last);
		memset(to + len + 1, '=', 3 - len);
		to += 4;
	}

	*to = '\0';
	return to;
}
