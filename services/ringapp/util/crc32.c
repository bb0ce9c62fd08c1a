// SPDX-License-Identifier: GPL-2.0-or-later
/* The CRC-32 of Ethernet and gzip, computed eight bytes at a time ("slicing-by-8") */
#include <endian.h>

#include "util.h"

#define POLYNOMIAL	0xedb88320
#define SLICES		8

/* tables[n][byte] is the CRC remainder of that byte followed by n zero bytes. */
static __u32 tables[SLICES][256];

static void fill_tables(void)
{
	unsigned int byte, bit;
	__u32 crc;

	for (byte = 0; byte < 256; byte++) {
		for (crc = byte, bit = 0; bit < 8 * SLICES; bit++) {
			crc = crc >> 1 ^ (crc & 1 ? POLYNOMIAL : 0);
			tables[bit / 8][byte] = crc;
		}
	}
}

__u32 crc32_update(__u32 crc, const void *data, size_t len)
{
	const __u8 *at = data;
	__le32 word;

	if (!tables[0][1])
		fill_tables();
	for (crc = ~crc; len >= SLICES; at += SLICES, len -= SLICES) {
		memcpy(&word, at, sizeof(word));
		crc ^= le32toh(word);
		crc = tables[7][crc & 0xff] ^ tables[6][crc >> 8 & 0xff] ^
		      tables[5][crc >> 16 & 0xff] ^ tables[4][crc >> 24] ^
		      tables[3][at[4]] ^ tables[2][at[5]] ^ tables[1][at[6]] ^ tables[0][at[7]];
	}
	while (len--)
		crc = tables[0][(crc ^ *at++) & 0xff] ^ crc >> 8;
	return ~crc;
}
