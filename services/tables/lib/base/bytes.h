/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Byte strings, and buffers for encoding and decoding them */
#ifndef DMT_BASE_BYTES_H
#define DMT_BASE_BYTES_H

#include "base.h"

struct dmt_bytes {
	const void *data;
	size_t len;
};

#define DMT_BYTES(at, n)	((struct dmt_bytes){ (at), (n) })
#define DMT_EMPTY		DMT_BYTES("", 0)

/* A growing buffer; all zeros when empty. If memory runs out, @failed is set and appends stop. */
struct dmt_buf {
	__u8 *data;
	size_t len;
	size_t size;
	bool failed;
};

/* A cursor for parsing. Reading past the end sets @bad, and returns zeros from then on. */
struct dmt_reader {
	const __u8 *at;
	size_t left;
	bool bad;
};

void dmt_buf_add(struct dmt_buf *b, const void *data, size_t len);
/* Removes the first @len bytes. */
void dmt_buf_consume(struct dmt_buf *b, size_t len);
void dmt_buf_free(struct dmt_buf *b);

/* A number is little-endian and has @width bytes. A string is preceded by such a length. */
void dmt_write(struct dmt_buf *b, __u64 n, size_t width);
void dmt_write_bytes(struct dmt_buf *b, struct dmt_bytes bytes, size_t width);
__u64 dmt_read(struct dmt_reader *r, size_t width);
struct dmt_bytes dmt_read_bytes(struct dmt_reader *r, size_t width);

static inline bool dmt_sizes_valid(size_t key_len, size_t len)
{
	return key_len && key_len <= DMRING_TABLE_KEY_MAX && len <= DMRING_TABLE_VALUE_MAX;
}

#endif /* DMT_BASE_BYTES_H */
