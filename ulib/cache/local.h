/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: what each process has of a cache, and its notices */
#ifndef DMRING_CACHE_LOCAL_H
#define DMRING_CACHE_LOCAL_H

#include "cache.h"

/* These three need no lock. The first two return NULL, with a message, if out of memory. */
struct local *dmring_local_new(struct dmring_cache *cache);
/* Replace @inherited in a child of fork(). */
struct local *dmring_local_renew(struct dmring_cache *cache, struct local *inherited);
void dmring_local_free(struct local *l);

/* Queue a notice. Its text follows the title of the cache. */
void dmring_local_notify(struct local *l, const char *fmt, ...)
	__attribute((cold, format(printf, 2, 3)));
/* Wait for @cond until @deadline (ns; 0 for never). Returns false if that has passed. */
bool dmring_local_wait(struct local *l, pthread_cond_t *cond, __u64 deadline);

/* Begin a public function. Returns NULL, with a message, if out of memory. */
static inline struct local *lock_local(struct dmring_cache *cache)
{
	struct local *l = load_acquire(&cache->local);

	why_clear();
	if (dmring_forked(l->generation))
		l = dmring_local_renew(cache, l);
	if (l)
		pthread_mutex_lock(&l->lock);
	return l;
}

/* Returns @result. */
static inline int unlock_local(struct local *l, int result)
{
	pthread_mutex_unlock(&l->lock);
	return result;
}

static inline int closed_error(const struct local *l)
{
	return dmring_fail(-ENOTCONN, "%s is closed", l->cache->title);
}

static inline int out_of_memory(const struct dmring_cache *cache)
{
	return dmring_fail(-ENOMEM, "cannot use %s: out of memory", cache->title);
}

/* The arguments of a public function that takes a key */
static inline int check_key(const struct dmring_cache *cache, const void *key, size_t len)
{
	if (!cache || (len && !key))
		return dmring_fail(-EINVAL, "invalid argument: the cache or the key is NULL");
	return 0;
}

#endif /* DMRING_CACHE_LOCAL_H */
