// SPDX-License-Identifier: GPL-2.0-or-later
/* Base64 for payloads */
#include <endian.h>
#include <string.h>

#include <linux/types.h>

#include "base64.h"

#define DIGITS	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

static char pairs[64 * 64][2];	/* the two digits for 12 bits; invariant after the start */

static __attribute((constructor)) void fill_pairs(void)
{
	for (size_t i = 0; i < 64 * 64; i++) {
		pairs[i][0] = DIGITS[i / 64];
		pairs[i][1] = DIGITS[i % 64];
	}
}

/* Encodes the first three bytes of the four at @from. */
static inline void encode_group(char *to, const unsigned char *from)
{
	__u32 bits;

	memcpy(&bits, from, sizeof(bits));
	bits = be32toh(bits);
	memcpy(to, pairs[bits >> 20], 2);
	memcpy(to + 2, pairs[bits >> 8 & 0xfff], 2);
}

char *base64_encode(char *to, const void *bytes, size_t len)
{
	const unsigned char *from = bytes;
	unsigned char last[4] = { 0 };

#pragma GCC unroll 4
	for (; len > 3; from += 3, len -= 3, to += 4)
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
