// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the beginning and the end of a cache
 */
#include <stdio.h>
#include <stdlib.h>

#include "../arguments.h"
#include "../connection/entry.h"
#include "local.h"
#include "worker.h"

#define ENTRIES_MAX	(1024 * 1024 * 1024U)
#define BACKLOG		(256U << 10)	/* bytes of invalidations that an idle process keeps */
#define TITLE_TOPIC	48		/* a longer topic would leave messages too little room */

/* A member of a private ring holds as much as the default log of a real one. */
#define PRIVATE_BYTES	(16 << 20)
#define PRIVATE_LEN	(1024 * 1024)

static int read_opts(struct dmring_cache_opts *to, const struct dmring_cache_opts *from)
{
	*to = (struct dmring_cache_opts){ };
	if (!from)
		return 0;
	if (from->size < sizeof(*to))
		return dmring_fail(-EINVAL, "opts.size is too small; set it to sizeof(opts)");

	for (size_t i = sizeof(*to); i < from->size; i++) {
		if (((const __u8 *)from)[i])
			return dmring_fail(-E2BIG, "opts has unknown fields; update libdmring");
	}
	if (from->max_entries > ENTRIES_MAX)
		return dmring_fail(-ERANGE, "a cache can have at most %u entries", ENTRIES_MAX);

	*to = *from;
	return 0;
}

static int read_connection(struct dmring_opts *to, const struct dmring_opts *from, const char *name)
{
	int ret = dmring_read_opts(to, from, name, 0);

	if (ret)
		return ret;
	if (to->flags || to->services)
		return dmring_fail(-EINVAL, "the connection of a cache takes no flags or services");

	to->size = sizeof(*to);
	to->flags = DMRING_LAZY | DMRING_NO_ECHO | DMRING_LOSSY | DMRING_ATTACH_TOPICS_ONLY;
	to->backlog = to->backlog ?: BACKLOG;
	if (to->scope == DMRING_PROCESS) {
		to->out_size = to->out_size ?: PRIVATE_BYTES;
		to->queue_len = to->queue_len ?: PRIVATE_LEN;
	}
	return 0;
}

static int check_topic(const void *topic, size_t len)
{
	if (topic && len && len <= DMRING_TOPIC_MAX)
		return 0;
	return dmring_fail(topic && len ? -ENAMETOOLONG : -EINVAL,
			   "the topic of a cache must have 1 to %u bytes", DMRING_TOPIC_MAX);
}

static void configure(struct dmring_cache *cache, const char *name, const void *topic, size_t len,
		      const struct dmring_cache_opts *o)
{
	char printable[TITLE_TOPIC + 1];

	cache->max_entries = o->max_entries ?: DMRING_CACHE_ENTRIES;
	cache->ttl_ns = o->ttl_ns < 0 ? 0 : (__u64)o->ttl_ns ?: DMRING_CACHE_TTL_MS * MS_NS;
	cache->topic_len = len;
	memcpy(cache->topic, topic, len);

	dmring_copy_text(printable, sizeof(printable), topic, len);
	snprintf(cache->title, sizeof(cache->title), "cache \"%s\" on ring \"%.48s\"", printable,
		 name);
}

/* The part of the parent process stays; see dmring_local_renew(). */
static void destroy(struct dmring_cache *cache)
{
	if (cache->local && !dmring_forked(cache->local->generation))
		dmring_local_free(cache->local);

	free((char *)cache->opts.device);
	free(cache->name);
	free(cache);
}

static int allocate(struct dmring_cache *cache, const char *name, const struct dmring_opts *opts)
{
	cache->opts = *opts;
	cache->opts.device = opts->device ? strdup(opts->device) : NULL;
	cache->name = strdup(name);
	cache->local = dmring_local_new(cache);

	if (!cache->local || !cache->name || (opts->device && !cache->opts.device))
		return out_of_memory(cache);
	return 0;
}

int dmring_cache_open(struct dmring_cache **cache, const char *name, const void *topic, size_t len,
		      const struct dmring_cache_opts *opts)
{
	struct dmring_opts connection;
	struct dmring_cache_opts o;
	struct dmring_cache *c;
	int ret;

	if (!cache)
		return dmring_fail(-EINVAL, "the pointer for the new cache is NULL");
	*cache = NULL;

	ret = read_opts(&o, opts) ?: read_connection(&connection, o.connection, name) ?:
	      check_topic(topic, len);
	if (ret)
		return ret;

	c = calloc(1, sizeof(*c));
	if (!c)
		return dmring_fail(-ENOMEM, "cannot create a cache: out of memory");
	configure(c, name, topic, len, &o);

	ret = allocate(c, name, &connection);
	if (ret)
		destroy(c);
	else
		*cache = c;
	return ret;
}

/* Returns the connection, which nobody uses any more, or NULL. */
static struct dmring *shut_down(struct local *l)
{
	struct dmring *r;

	store_relaxed(&l->cache->is_closed, true);
	dmring_slots_clear(&l->table);
	dmring_worker_stop(l);

	r = l->r;
	l->r = NULL;
	return r;
}

void dmring_cache_close(struct dmring_cache *cache)
{
	struct local *l = cache ? lock_local(cache) : NULL;
	struct dmring *r;

	if (!l)
		return;

	r = is_closed(l) ? NULL : shut_down(l);
	pthread_mutex_unlock(&l->lock);

	/* dmring_cache_wait() reports the invalidations that are not confirmed. */
	if (r)
		dmring_connection_close(r, deadline_in(0));
	why_clear();
}

void dmring_cache_free(struct dmring_cache *cache)
{
	if (!cache)
		return;

	dmring_cache_close(cache);
	destroy(cache);
}
