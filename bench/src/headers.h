/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The three headers of a case with "/headers". As in a trace, their values differ from one message
 * to the next: each ends in a hexadecimal digit, which is the message's number modulo 16.
 * A receiver looks up each header by its name, and compares its value.
 */
#ifndef BENCH_HEADERS_H
#define BENCH_HEADERS_H

#include <string.h>

#include "bench.h"

#define BENCH_HEADER_COUNT	3
#define BENCH_HEADER_SETS	16

/* @stem is a value without its last digit. */
struct bench_header {
	const char *name;
	const char *stem;
};

/* The values of one message's headers, their lengths, and all of them as dmring_headers() has it */
struct bench_header_set {
	char value[BENCH_HEADER_COUNT][64];
	size_t len[BENCH_HEADER_COUNT];
	char text[256];
};

extern const struct bench_header bench_headers[BENCH_HEADER_COUNT];
extern struct bench_header_set bench_header_sets[BENCH_HEADER_SETS];

/* Fills in bench_header_sets. Returns 0 or -errno. */
int bench_headers_init(void);

/* The index of the set that the message @data has */
static inline unsigned int bench_header_set_nr(const void *data)
{
	__u64 tag;

	memcpy(&tag, data, sizeof(tag));
	return tag % BENCH_HEADER_SETS;
}

/* The headers to send with @data, or NULL in a case without them */
static inline const char *bench_header_text(const struct bench_case *c, const void *data)
{
	return c->headers ? bench_header_sets[bench_header_set_nr(data)].text : NULL;
}

/* Both return 0 if they get what belongs to the message @data, or else -EBADMSG. */
int bench_check_header(const void *data, int index, const char *value, size_t len);
int bench_check_header_text(const struct bench_case *c, const void *data, const char *text);

#endif /* BENCH_HEADERS_H */
