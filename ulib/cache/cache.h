/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: caches, the handles of <dmring_cache.h>
 *
 * No thread reads a cache's connection: each lookup applies what has arrived. So a lookup is also
 * right after a pause. The member is lossy, so an idle process gets a gap instead of delaying the
 * senders. dmring_caught_up(3) has the rules on which the guarantee rests.
 *
 *   sha256, tag   the form of a key in entries and messages
 *   table         entries and loads
 *   local         what each process has of a cache, and its notices
 *   worker        the thread that connects, and that sends invalidations
 *   trust         applying invalidations, and whether the entries may be used
 *   lookup, invalidate, open   the public functions
 *
 * Calls only go upwards in this list. A function with a struct local needs its lock, unless it says
 * otherwise. That lock is taken before the connection's, and nothing waits with it.
 */
#ifndef DMRING_CACHE_CACHE_H
#define DMRING_CACHE_CACHE_H

#include <pthread.h>

#include "../clock.h"
#include "../internal.h"
#include "table.h"

#define MS_NS		1000000ULL
#define NOTICES_MAX	4

/* Invalidations: each has its length as a __u16, and its tag. @is_for_all replaces them. */
struct batch {
	char *bytes;
	size_t len;
	size_t capacity;
	bool is_for_all;
};

/**
 * struct outbox - the invalidations of this process, which count from 1
 * @owed: those that the worker has not taken yet
 * @started: the number of the latest
 * @ended: those up to this number have taken effect, or have failed
 * @failed: the latest that has failed, with @error and @why. So may any earlier one
 * @is_unreported: no caller has got that error
 * @delay: why the worker's batch is not confirmed yet, or ""
 * @fd: of dmring_cache_fd(), or -1
 */
struct outbox {
	struct batch owed;
	__u64 started;
	__u64 ended;
	__u64 failed;
	int error;
	char why[WHY_SIZE];
	bool is_unreported;
	char delay[WHY_SIZE];
	int fd;
};

/**
 * struct worker - the thread, which ends when it has been idle for a while
 * @is_joinable: @thread is valid
 * @wanted: is signalled when there is more to do
 * @host: $DMRING_HOST at the first use, or ""; invariant from then on
 * @must_connect: an attempt to connect is wanted, or is running
 * @error: of the last attempt, with the message @why; 0 until the first one has ended
 * @tried_at: when (ns) the last attempt was wanted
 */
struct worker {
	pthread_t thread;
	bool is_running;
	bool is_joinable;
	pthread_cond_t wanted;
	char *host;
	bool must_connect;
	int error;
	char why[WHY_SIZE];
	__u64 tried_at;
};

/**
 * struct local - what one process has of a cache. A child of fork() never touches its parent's
 * @cache: invariant, as is @generation, which tells the process
 *
 * @lock protects all further fields.
 * @r: the connection, once it has its subscription. The worker also uses it without the lock
 * @ended: is signalled when invalidations have ended
 * @is_bypassed: the last notice has said so
 * @notices: @notice_count unread ones, oldest first
 */
struct local {
	struct dmring_cache *cache;
	__u64 generation;

	pthread_mutex_t lock;
	struct dmring *r;
	struct table table;
	struct dmring_cache_stats stats;
	struct worker worker;
	struct outbox outbox;
	pthread_cond_t ended;
	bool is_bypassed;
	unsigned int notice_count;
	char notices[NOTICES_MAX][DMRING_CACHE_NOTICE_SIZE];
};

/**
 * struct dmring_cache - the handle. All fields are invariant, except for the first three
 * @local: atomic; each child of fork() replaces it
 * @is_closed: set under the local lock; atomic
 * @loads: the number of the latest load; the local lock. It is here so that a load that forks has
 *         none of the child's numbers
 * @ttl_ns: 0 for no limit
 * @title: names the cache in messages
 */
struct dmring_cache {
	struct local *local;
	bool is_closed;
	__u64 loads;

	size_t max_entries;
	__u64 ttl_ns;
	char *name;
	struct dmring_opts opts;
	size_t topic_len;
	char topic[DMRING_TOPIC_MAX];
	char title[128];
};

static inline bool is_closed(const struct local *l)
{
	return load_relaxed(&l->cache->is_closed);
}

#endif /* DMRING_CACHE_CACHE_H */
