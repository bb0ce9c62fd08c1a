/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: finding the end of a header's name or value, 16 bytes at a time
 *
 * These functions read beyond the NUL of a string, and ignore those bytes. If the string has
 * HEADERS_SLACK, they start their blocks anywhere. Otherwise they read aligned blocks, as strlen()
 * does, because those never cross a page.
 */
#ifndef DMRING_HEADER_SPANS_H
#define DMRING_HEADER_SPANS_H

#include <endian.h>
#include <stdbool.h>
#include <stdint.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include "headers.h"
#include "libc.h"

#define BLOCK_SIZE	HEADERS_SLACK
#define ALL_BYTES	((1U << BLOCK_SIZE) - 1)

typedef uint8_t block_t __attribute((vector_size(BLOCK_SIZE), aligned(1), may_alias));
typedef int8_t signed_block_t __attribute((vector_size(BLOCK_SIZE)));

static inline __attribute((no_sanitize("address", "thread"))) block_t load_aligned(const char *at)
{
	return *(const block_t *)at;
}

/* Returns one bit for each byte of the comparison @result. The first byte has the lowest bit. */
static inline unsigned int bits_of(signed_block_t result)
{
#ifdef __SSE2__
	return _mm_movemask_epi8((__m128i)result);
#else
	const __u64 top_bits = 0x8080808080808080, gather = 0x0002040810204081;
	union {
		signed_block_t block;
		__u64 half[2];
	} u = { result };

	return (le64toh(u.half[0]) & top_bits) * gather >> 56 |
	       (le64toh(u.half[1]) & top_bits) * gather >> 56 << 8;
#endif
}

/* Adding 1 makes DEL negative, like the bytes that are not ASCII. */
static inline signed_block_t is_ascii_from(block_t bytes, int8_t first)
{
	return (signed_block_t)(bytes + 1) > first;
}

static inline unsigned int name_bytes(block_t bytes)
{
	return bits_of(is_ascii_from(bytes, '!') & (bytes != ':'));
}

static inline unsigned int printable_bytes(block_t bytes)
{
	return bits_of(is_ascii_from(bytes, ' '));
}

static inline unsigned int value_bytes(block_t bytes)
{
	return bits_of(((bytes >= ' ') & (bytes != 0x7f)) | (bytes == '\t'));
}

/* Returns the first byte of @text that @allowed does not select. It must not select NUL. */
static __always_inline const char *span_end(const char *text, bool has_slack,
					    unsigned int (*allowed)(block_t))
{
	size_t skipped = has_slack ? 0 : (uintptr_t)text % BLOCK_SIZE;
	unsigned int others;

	if (skipped) {
		others = (allowed(load_aligned(text - skipped)) ^ ALL_BYTES) >> skipped;
		if (others)
			return text + __builtin_ctz(others);
		text += BLOCK_SIZE - skipped;
	}

	for (;; text += BLOCK_SIZE) {
		block_t bytes = has_slack ? *(const block_t *)text : load_aligned(text);

		/* The carry of this subtraction ends at the first byte that is not allowed. */
		others = allowed(bytes) - ALL_BYTES;
		if (others)
			return text + __builtin_ctz(others);
	}
}

/* Returns the first byte of the string @text that a name cannot have. */
static __always_inline const char *name_end(const char *text)
{
	return span_end(text, false, name_bytes);
}

/* The same for a value */
static __always_inline const char *value_end(const char *text)
{
	return span_end(text, false, value_bytes);
}

#endif /* DMRING_HEADER_SPANS_H */
