// SPDX-License-Identifier: LGPL-2.1-or-later
/* Buffers for encoding and decoding little-endian data */
#include <endian.h>
#include <stdlib.h>

#include "base.h"

static void grow(struct dmt_buf *b, size_t need)
{
	size_t size = need + need / 2 + 128;
	void *data = realloc(b->data, size);

	if (!data) {
		b->failed = true;
		return;
	}
	b->data = data;
	b->size = size;
}

/* These functions are inline so that a constant width compiles to a single load or store. */
inline void dmt_buf_add(struct dmt_buf *b, const void *data, size_t len)
{
	if (b->size - b->len < len)
		grow(b, b->len + len);
	if (b->failed || !len)
		return;
	memcpy(b->data + b->len, data, len);
	b->len += len;
}

void dmt_buf_consume(struct dmt_buf *b, size_t len)
{
	b->len -= len;
	if (len)
		memmove(b->data, b->data + len, b->len);
}

void dmt_buf_free(struct dmt_buf *b)
{
	free(b->data);
	*b = (struct dmt_buf){ 0 };
}

inline void dmt_write(struct dmt_buf *b, __u64 n, size_t width)
{
	n = htole64(n);
	dmt_buf_add(b, &n, width);
}

inline void dmt_write_bytes(struct dmt_buf *b, struct dmt_bytes bytes, size_t width)
{
	dmt_write(b, bytes.len, width);
	dmt_buf_add(b, bytes.data, bytes.len);
}

static struct dmt_bytes take(struct dmt_reader *r, size_t len)
{
	r->bad |= len > r->left;
	if (r->bad)
		return DMT_EMPTY;
	r->at += len;
	r->left -= len;
	return DMT_BYTES(r->at - len, len);
}

inline __u64 dmt_read(struct dmt_reader *r, size_t width)
{
	struct dmt_bytes bytes = take(r, width);
	__u64 n = 0;

	if (!r->bad)
		memcpy(&n, bytes.data, width);
	return le64toh(n);
}

inline struct dmt_bytes dmt_read_bytes(struct dmt_reader *r, size_t width)
{
	return take(r, dmt_read(r, width));
}
