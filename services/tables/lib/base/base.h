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

#define load_relaxed(p)		__atomic_load_n(p, __ATOMIC_RELAXED)
#define load_acquire(p)		__atomic_load_n(p, __ATOMIC_ACQUIRE)
#define store_relaxed(p, v)	__atomic_store_n(p, v, __ATOMIC_RELAXED)
#define store_release(p, v)	__atomic_store_n(p, v, __ATOMIC_RELEASE)
#define full_fence()		__atomic_thread_fence(__ATOMIC_SEQ_CST)

#define ARRAY_SIZE(a)	(sizeof(a) / sizeof((a)[0]))

static inline __u64 clock_ns(clockid_t clock)
{
	struct timespec ts;

	clock_gettime(clock, &ts);
	return ts.tv_sec * 1000000000ULL + ts.tv_nsec;
}

static inline __u64 now_ns(void)
{
	return clock_ns(CLOCK_MONOTONIC);
}

/* Unlike now_ns(), this clock keeps running while the host is suspended. */
static inline __u64 boottime_ns(void)
{
	return clock_ns(CLOCK_BOOTTIME);
}

/* Converts a timeout to a deadline on the clock of now_ns(). A negative timeout gives 0: never. */
static inline __u64 dmt_deadline(int ms)
{
	return ms < 0 ? 0 : now_ns() + ms * 1000000ULL;
}

/* Converts a deadline back to a timeout, rounded up. Returns -1 if @deadline is 0. */
static inline int left_ms(__u64 deadline)
{
	__u64 now, ms;

	if (!deadline)
		return -1;
	now = now_ns();
	if (deadline <= now)
		return 0;
	ms = (deadline - now + 999999) / 1000000;
	return ms > INT_MAX ? INT_MAX : ms;
}

/* Returns a random number other than 0. */
__u64 dmt_random(void);

/* Starts a thread with all signals blocked. Returns 0, or -errno and sets the error message. */
int dmt_start_thread(pthread_t *thread, void *(*fn)(void *arg), void *arg);

/*
 * Allocates @size zeroed bytes, which the kernel zeroes again in each child process. A value stored
 * there detects a fork() with one load, whereas getpid() is a system call. Returns NULL on failure.
 * Free the memory with munmap().
 */
void *dmt_map_wipe_on_fork(size_t size);

#endif /* DMT_BASE_BASE_H */
