/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Helpers for fuzz targets
 *
 * A target is one C file that defines LLVMFuzzerTestOneInput(). Its first comment has lines of
 * these kinds, with shell patterns relative to the top of the tree:
 *
 *   "Covers: FILE..."   the code that the target is about; ./run prints its line coverage
 *   "Links: FILE..."    other sources that it needs
 *
 * A function named __wrap_F replaces F in all other files; __real_F is the original. A target must
 * replace each function through which its input could reach a socket, a resolver or a path,
 * or start a process. The headers mock-*.h have the replacements that several targets share.
 */
#ifndef SELFTESTS_FUZZ_H
#define SELFTESTS_FUZZ_H

#include <sanitizer/common_interface_defs.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The sanitizer prints the message, because stderr is closed while the fuzzer runs. */
static inline __attribute__((noreturn)) void fuzz_fail(const char *file, int line, const char *what)
{
	char text[512];

	snprintf(text, sizeof(text), "ERROR: %s:%d: invariant violated: %s", file, line, what);
	__sanitizer_report_error_summary(text);
	abort();
}

#define FUZZ_ASSERT(condition) ((condition) ? (void)0 : fuzz_fail(__FILE__, __LINE__, #condition))

/* A target never connects to dmring-host, unless it links the real functions itself. */
#pragma weak dmring_host
#pragma weak dmring_host_attach_other
#pragma weak dmring_host_stopped
#pragma weak dmring_netlink_open
#pragma weak dmring_netlink_open_timeout
struct dmring_ioc_attach;
const char *dmring_host(void) { return NULL; }
int dmring_host_attach_other(int fd, unsigned long cmd, struct dmring_ioc_attach *args) { abort(); }
int dmring_host_stopped(const char *host) { return 0; }
int dmring_netlink_open(void) { return dup(STDERR_FILENO); }
int dmring_netlink_open_timeout(int timeout_ms) { return dmring_netlink_open(); }

/* The unread part of an input. After its end, numbers are 0 and strings are empty. */
struct fuzz_input {
	const uint8_t *data;
	size_t size;
};

/* A little-endian number of @bytes bytes */
static inline uint64_t fuzz_number(struct fuzz_input *in, unsigned int bytes)
{
	uint64_t value = 0;

	for (unsigned int i = 0; i < bytes && in->size; i++, in->size--)
		value |= (uint64_t)*in->data++ << 8 * i;
	return value;
}

static inline uint8_t fuzz_byte(struct fuzz_input *in)
{
	return fuzz_number(in, 1);
}

/* A length byte, and that many bytes */
static inline struct fuzz_input fuzz_block(struct fuzz_input *in)
{
	size_t len = fuzz_byte(in);
	struct fuzz_input block = { in->data, len < in->size ? len : in->size };

	in->data += block.size;
	in->size -= block.size;
	return block;
}

/*
 * The index of an operation in a table of FUZZ_OPS entries. Inputs name operations by letters, so
 * they stay readable, and keep their meaning when an operation is added.
 */
#define FUZZ_OPS	32
#define FUZZ_OP(letter)	((letter) % FUZZ_OPS)

/* Runs at most @steps operations of the input, and calls @settle after each. */
static inline void fuzz_run_ops(struct fuzz_input *in, void (*const ops[])(struct fuzz_input *),
				int steps, void (*settle)(void))
{
	while (in->size && steps) {
		uint8_t op = FUZZ_OP(fuzz_byte(in));

		if (!ops[op])
			continue;
		ops[op](in);
		settle();
		steps--;
	}
}

/* A copy for free(), of exactly @size bytes, so that ASan sees each access beyond it */
static inline void *fuzz_copy(const void *data, size_t size)
{
	void *copy = malloc(size);

	FUZZ_ASSERT(copy);
	return size ? memcpy(copy, data, size) : copy;
}

#define FUZZ_REPEAT	0xf5
#define FUZZ_TEXT_MAX	(1 << 17)
#define FUZZ_REST	(-1)

/*
 * Consumes the input up to and including the byte @end, or all of it with FUZZ_REST. Returns the
 * text for free(), with a terminating NUL, and its length in *@len unless @len is NULL.
 *
 * Short inputs must reach length limits. So FUZZ_REPEAT and a byte N stand for N * N more copies of
 * the previous byte, or for FUZZ_REPEAT itself if N is 0.
 */
static inline char *fuzz_text(struct fuzz_input *in, int end, size_t *len)
{
	static char text[FUZZ_TEXT_MAX + 1];
	size_t n = 0;

	while (in->size) {
		uint8_t c = fuzz_byte(in);
		size_t count = c == FUZZ_REPEAT ? fuzz_byte(in) : 0;

		if (c == end)
			break;
		if (count && n)
			c = text[n - 1];
		count = count ? count * count : 1;
		if (count > FUZZ_TEXT_MAX - n)
			continue;
		memset(text + n, c, count);
		n += count;
	}
	text[n] = '\0';
	if (len)
		*len = n;
	return fuzz_copy(text, n + 1);
}

#endif /* SELFTESTS_FUZZ_H */
