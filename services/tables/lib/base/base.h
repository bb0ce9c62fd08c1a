/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Basic tools of the table library: atomic accesses, clocks, threads and fork detection */
#ifndef DMT_BASE_BASE_H
#define DMT_BASE_BASE_H

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>
#include <time.h>

#include <dmring_table.h>

#include "ulib/atomics.h"
#include "ulib/clock.h"
#include "ulib/libc.h"

#define ARRAY_SIZE(a)	(sizeof(a) / sizeof((a)[0]))
#define DMT_WHY_SIZE	256

/* Returns a random number other than 0. */
__u64 dmt_random(void);

/* Initializes a condition variable whose deadlines are on the clock of now_ns(). */
void dmt_cond_init(pthread_cond_t *cond);

/* Starts a thread with all signals blocked. Returns 0, or -errno and sets the error message. */
int dmt_start_thread(pthread_t *thread, void *(*fn)(void *arg), void *arg);

/*
 * A flag that another thread sets to end this thread's waits as if their time was up; atomic. It is
 * NULL in a program's own threads.
 */
extern __thread const bool *dmt_interrupt __attribute((visibility("hidden")));

static inline bool dmt_is_interrupted(void)
{
	return dmt_interrupt && load_relaxed(dmt_interrupt);
}

static inline bool dmt_has_time(__u64 deadline)
{
	return left_ms(deadline) && !dmt_is_interrupted();
}

/* Returns when a sleep must end. A thread that can be interrupted wakes up after @ms. */
static inline __u64 dmt_wake_at(__u64 deadline, int ms)
{
	__u64 at = dmt_interrupt ? deadline_in(ms) : 0;

	return at && (!deadline || at < deadline) ? at : deadline;
}

#define DMT_ABANDONED	1

/* A wait for the dmring-host at @daemon ends at @busy, or from @stopped on if that is stopped. */
struct dmt_limit {
	const char *daemon;
	__u64 stopped;
	__u64 busy;
};

/*
 * Calls @fn, and returns its result of 0 or -errno with its error message. If @limit ends the wait,
 * the result is DMT_ABANDONED. Another thread then owns @arg: it completes @fn, and calls @undo
 * unless that is NULL. There is no limit without a daemon, or if no thread can be started.
 */
int dmt_run_until(int (*fn)(void *arg), int (*undo)(void *arg), void *arg, struct dmt_limit limit);

/*
 * Allocates @size zeroed bytes, which the kernel zeroes again in each child process. A value stored
 * there detects a fork() with one load, whereas getpid() is a system call. Returns NULL on failure.
 * Free the memory with munmap().
 */
void *dmt_map_wipe_on_fork(size_t size);

/* Byte strings, and buffers for encoding and decoding them */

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

#endif /* DMT_BASE_BASE_H */
