/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: a cache in each process, whose keys any process on any host can invalidate
 *
 * A lookup that starts after dmring_cache_invalidate() has returned 0 never gets the old value, in
 * any process on any host.
 *
 * The library has the keys and all rules: invalidations, the read lease, gaps, shared loads, expiry
 * and eviction. The program has only the values, in an array. The library names a place in that
 * array, a slot, for each load. Slots count from 0, and stay below the sum of max_entries and the
 * most loads that have run at once.
 *
 * Threads: any thread may call any function, except as noted. Slots are reused, so a program with
 * threads needs one lock that covers dmring_cache_lookup() or dmring_cache_collect() together with
 * its use of the array. Functions that may block are tagged [blocks], and no other one does.
 *
 * A cache connects at its first use in each process. A child of fork() starts with an empty one.
 *
 * A key is any bytes, and is copied. Trailing NULs do not count. An invalidation is a message with
 * the cache's topic that has the key, or is empty for all keys.
 */
#ifndef DMRING_CACHE_H
#define DMRING_CACHE_H

#include <dmring.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The defaults of struct dmring_cache_opts, and the bindings' timeout for an invalidation */
#define DMRING_CACHE_ENTRIES	10000
#define DMRING_CACHE_TTL_MS	300000
#define DMRING_CACHE_TIMEOUT_MS	10000

/* A message has the SHA-256 of a longer key instead, in lowercase hexadecimal digits. */
#define DMRING_CACHE_KEY_MAX	1024

#define DMRING_CACHE_NOTICE_SIZE 768	/* for dmring_cache_notice() */

/* The results of dmring_cache_lookup() */
#define DMRING_CACHE_HIT	0	/* the slot has the value */
/* Load the value into the slot, and then call dmring_cache_finish(), whatever has happened. */
#define DMRING_CACHE_LOAD	1
/*
 * Another lookup is loading the value into the slot. Take a reference to that load before
 * unlocking, and use its value or its error. After @wait_ms, it may hang: begin a new lookup.
 */
#define DMRING_CACHE_JOIN	2
/* The entries cannot be trusted now. Load the value for this caller only. There is no slot. */
#define DMRING_CACHE_BYPASS	3
/* Pause for @wait_ms, which may be 0, and repeat the call with the same structure. */
#define DMRING_CACHE_WAIT	4

/* dmring_cache_lookup.flags */
#define DMRING_CACHE_RELOAD	1U	/* repeat a call whose HIT or JOIN is of no use */
#define DMRING_CACHE_ONLY_HIT	2U	/* any other result is WAIT, and is not counted */

/* dmring_cache_lookup.pending */
#define DMRING_CACHE_COLLECT	1U	/* dmring_cache_collect() has slots */
#define DMRING_CACHE_NOTICE	2U	/* dmring_cache_notice() has a text */

struct dmring_cache;

/**
 * struct dmring_cache_opts - options of dmring_cache_open()
 * @size: sizeof(struct dmring_cache_opts); lets later versions add fields
 * @max_entries: the least recently used entry makes room; 0 selects DMRING_CACHE_ENTRIES
 * @ttl_ns: how long a value is used, from the start of its load. This limits the harm of a writer
 *          that dies before it has invalidated. 0 selects DMRING_CACHE_TTL_MS; negative is no limit
 * @connection: NULL, or the options of the cache's connection, such as its scope. They must have no
 *              flags and no services
 */
struct dmring_cache_opts {
	size_t size;
	size_t max_entries;
	__s64 ttl_ns;
	const struct dmring_opts *connection;
};

/**
 * struct dmring_cache_lookup - one lookup; set it to zero before the first call
 * @now_ns: the time for the ttl, if the program has a clock of its own; 0 selects CLOCK_BOOTTIME
 * @flags: 0, DMRING_CACHE_RELOAD or DMRING_CACHE_ONLY_HIT
 * @slot: result: the place of the value
 * @load: result of DMRING_CACHE_LOAD: the number for dmring_cache_finish(), from 1 to 2^53 - 1
 * @wait_ms: result of DMRING_CACHE_JOIN and DMRING_CACHE_WAIT
 * @pending: result: DMRING_CACHE_COLLECT and DMRING_CACHE_NOTICE
 * @state: the library's, from one repetition to the next
 */
struct dmring_cache_lookup {
	__u64 now_ns;
	__u32 flags;
	__u32 slot;
	__u64 load;
	__s32 wait_ms;
	__u32 pending;
	__u64 state[2];
};

/* The counts of this process. A lookup that joins a load is a hit. */
struct dmring_cache_stats {
	__u64 hits;
	__u64 misses;
	__u64 bypasses;
	__u64 entries;
};

/* Create a cache whose invalidations have @topic, on ring @name. All caches of the same data have
 * the same topic. @opts may be NULL, and all arguments are copied. The caller owns *@cache until
 * dmring_cache_free(). -EINVAL, -ENAMETOOLONG, -ERANGE, -E2BIG, -ENOMEM.
 */
int dmring_cache_open(struct dmring_cache **cache, const char *name, const void *topic, size_t len,
		      const struct dmring_cache_opts *opts) DMRING_MUST_CHECK;

/* [blocks] Leave the ring, and remove all entries. Invalidations that are not confirmed yet end
 * with -ENOTCONN, so call dmring_cache_wait() first. Other threads may still be using the cache.
 */
void dmring_cache_close(struct dmring_cache *cache);

/* [blocks] Close the cache unless it is closed, and free it. No other thread may be using it. */
void dmring_cache_free(struct dmring_cache *cache);

/* Apply the invalidations that have arrived, and look for @key. Returns DMRING_CACHE_HIT or one of
 * the other results above. A hit makes no system call. If the ring is missing or denies access, the
 * result is DMRING_CACHE_BYPASS, and a notice says why. -ENOTCONN: closed; -EINVAL, -ENOMEM.
 *
 * Other callers may join a load, so it must not end with the deadline of its first caller.
 */
int dmring_cache_lookup(struct dmring_cache *cache, const void *key, size_t len,
			struct dmring_cache_lookup *lookup) DMRING_MUST_CHECK;

/* End the @load of @slot. With @has_value, the slot becomes an entry, unless its key was
 * invalidated during the load. In any case, the callers that have joined may use the value. Returns
 * what dmring_cache_lookup.pending would have.
 */
unsigned int dmring_cache_finish(struct dmring_cache *cache, __u32 slot, __u64 load, int has_value);

/* Store up to @max slots that have lost their entries in @slots, and return their number. The
 * program can free those values. It need not, because a later load gets the slot in any case.
 */
size_t dmring_cache_collect(struct dmring_cache *cache, __u32 *slots, size_t max);

/* Copy the next warning for the program's log to @text, which has DMRING_CACHE_NOTICE_SIZE bytes.
 * Returns 1, or 0 if there is none. It says that the cache is bypassed or is in use again, or that
 * an invalidation has failed after its caller had stopped waiting.
 */
int dmring_cache_notice(struct dmring_cache *cache, char *text);

/* [blocks] Remove @key from all caches with this topic, or all keys if @len is 0. Commit the change
 * of the value first. This is dmring_cache_invalidate_start(), followed by dmring_cache_wait().
 */
int dmring_cache_invalidate(struct dmring_cache *cache, const void *key, size_t len,
			    int timeout_ms) DMRING_MUST_CHECK;

/* Remove @key from this cache at once, and store the invalidation's number in *@number. A thread of
 * the library repeats the message until it has taken effect everywhere, also if nobody waits.
 * Numbers rise, and invalidations end in their order. -ENOTCONN: closed; -EINVAL, -ENOMEM.
 */
int dmring_cache_invalidate_start(struct dmring_cache *cache, const void *key, size_t len,
				  __u64 *number) DMRING_MUST_CHECK;

/* [blocks] unless @timeout_ms is 0. Wait until invalidation @number has taken effect, or the latest
 * one if @number is 0. If a host has just failed, that includes the end of its read lease.
 *
 * -ETIMEDOUT  not yet; the invalidation goes on. dmring_why() has a message for the user
 * -ENOTCONN   the cache was closed first
 * Any other error, such as -EACCES, is final: other caches keep the old value until it expires.
 */
int dmring_cache_wait(struct dmring_cache *cache, __u64 number, int timeout_ms) DMRING_MUST_CHECK;

/* Return a non-blocking eventfd that becomes readable whenever invalidations have ended, or -errno.
 * Read it, and then call dmring_cache_wait() with a timeout of 0. Get it before starting those
 * invalidations. The cache owns it until dmring_cache_free(). A child of fork() gets another one.
 */
int dmring_cache_fd(struct dmring_cache *cache);

/* Store the counts in @stats. */
void dmring_cache_stats_get(struct dmring_cache *cache, struct dmring_cache_stats *stats);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_CACHE_H */
