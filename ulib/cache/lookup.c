// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the lookups and the loads of a cache
 */
#include <sys/param.h>

#include "local.h"
#include "trust.h"

#define SHARE_NS	(5000 * MS_NS)	/* an older load may hang, so nobody else relies on it */

/* The time on the clock of the ttl. CLOCK_BOOTTIME also runs while the host is suspended. */
static __u64 time_of(const struct local *l, const struct dmring_cache_lookup *lookup)
{
	return l->cache->ttl_ns ? lookup->now_ns ?: boottime_ns() : 0;
}

/* The rest of the ttl of @s (ns). A clock that has gone back ends it too. */
static __u64 ttl_left(const struct local *l, const struct slot *s, __u64 now)
{
	__u64 ttl = l->cache->ttl_ns ?: UINT64_MAX, age = now - s->began_at;

	return age < ttl ? ttl - age : 0;
}

/* How long (ms) a further caller may wait for the load of @s */
static int patience(const struct local *l, const struct slot *s, __u64 now)
{
	__u64 ns = MIN(ttl_left(l, s, now), SHARE_NS);

	return MIN(left_ms(s->shared_until), (int)howmany(ns, MS_NS));
}

static int begin_load(struct local *l, const struct tag *tag, struct dmring_cache_lookup *lookup,
		      __u64 now)
{
	struct slot *s = dmring_slots_begin(&l->table, tag);

	if (!s)
		return out_of_memory(l->cache);

	s->load = ++l->cache->loads;
	s->began_at = now;
	s->shared_until = now_ns() + SHARE_NS;

	lookup->slot = s->index;
	lookup->load = s->load;
	return DMRING_CACHE_LOAD;
}

/* Return the entry of @tag unless it has expired, or else a load, or NULL. */
static struct slot *find_current(struct local *l, const struct tag *tag, __u64 now)
{
	struct slot *s = dmring_slots_find(&l->table, tag);

	if (!s || s->state != SLOT_STORED || ttl_left(l, s, now))
		return s;

	dmring_slots_remove(&l->table, s);
	return dmring_slots_find(&l->table, tag);
}

static int find(struct local *l, const struct tag *tag, struct dmring_cache_lookup *lookup)
{
	__u64 now = time_of(l, lookup);
	struct slot *s = lookup->flags & DMRING_CACHE_RELOAD ? NULL : find_current(l, tag, now);

	if (s && s->state == SLOT_STORED) {
		mark_used(&l->table, s);
		lookup->slot = s->index;
		return DMRING_CACHE_HIT;
	}

	lookup->wait_ms = 0;
	if (lookup->flags & DMRING_CACHE_ONLY_HIT)
		return DMRING_CACHE_WAIT;

	lookup->wait_ms = s ? patience(l, s, now) : 0;
	if (!lookup->wait_ms)
		return begin_load(l, tag, lookup, now);

	lookup->slot = s->index;
	return DMRING_CACHE_JOIN;
}

static void count(struct dmring_cache_stats *stats, int result, __u32 flags)
{
	if (result < 0 || result == DMRING_CACHE_WAIT)
		return;

	/* The previous call of this lookup has counted a hit. */
	if (flags & DMRING_CACHE_RELOAD && stats->hits)
		stats->hits--;

	if (result == DMRING_CACHE_LOAD)
		stats->misses++;
	else if (result == DMRING_CACHE_BYPASS)
		stats->bypasses++;
	else
		stats->hits++;
}

static unsigned int pending(struct local *l)
{
	return (cds_list_empty(&l->table.dropped) ? 0 : DMRING_CACHE_COLLECT) |
	       (l->notice_count || l->outbox.is_unreported ? DMRING_CACHE_NOTICE : 0);
}

int dmring_cache_lookup(struct dmring_cache *cache, const void *key, size_t len,
			struct dmring_cache_lookup *lookup)
{
	int ret = check_key(cache, key, len);
	struct local *l;
	struct tag tag;

	if (ret)
		return ret;
	if (!lookup || lookup->flags & ~(DMRING_CACHE_RELOAD | DMRING_CACHE_ONLY_HIT))
		return dmring_fail(-EINVAL, "the lookup is NULL, or has unknown flags");

	make_tag(&tag, key, len);
	l = lock_local(cache);
	if (!l)
		return -ENOMEM;

	ret = is_closed(l) ? closed_error(l) : dmring_trust_catch_up(l, lookup);
	if (!ret)
		ret = find(l, &tag, lookup);
	if (ret == DMRING_CACHE_BYPASS && lookup->flags & DMRING_CACHE_ONLY_HIT)
		ret = DMRING_CACHE_WAIT;
	if (ret >= 0)
		why_clear();

	count(&l->stats, ret, lookup->flags);
	lookup->pending = pending(l);
	return unlock_local(l, ret);
}

unsigned int dmring_cache_finish(struct dmring_cache *cache, __u32 slot, __u64 load, int has_value)
{
	struct local *l = lock_local(cache);
	struct slot *s;

	if (!l)
		return 0;

	s = slot < l->table.count ? l->table.slots[slot] : NULL;
	if (s && s->load == load && (s->state == SLOT_LOADING || s->state == SLOT_STALE))
		dmring_slots_finish(&l->table, s, has_value, cache->max_entries);
	return unlock_local(l, pending(l));
}

size_t dmring_cache_collect(struct dmring_cache *cache, __u32 *slots, size_t max)
{
	struct local *l = lock_local(cache);
	size_t found;

	if (!l)
		return 0;

	found = dmring_slots_collect(&l->table, slots, max);
	pthread_mutex_unlock(&l->lock);
	return found;
}

void dmring_cache_stats_get(struct dmring_cache *cache, struct dmring_cache_stats *stats)
{
	struct local *l = lock_local(cache);

	*stats = (struct dmring_cache_stats){ };
	if (!l)
		return;

	*stats = l->stats;
	stats->entries = l->table.entries;
	pthread_mutex_unlock(&l->lock);
}
