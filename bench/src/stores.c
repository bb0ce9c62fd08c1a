// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The keys and values of all stores, and two transports
 *
 *   table   Each client puts or gets its own key. bench/guest starts a keeper on each host.
 *   cache   dmring_cache_lookup() of keys that the cache has
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <dmring_cache.h>
#include <dmring_table.h>

#include "bench.h"

#define TIMEOUT_MS	30000

const char *bench_key(const struct bench_end *e)
{
	static char key[BENCH_KEY_LEN + 1];

	if (!*key)
		snprintf(key, sizeof(key), BENCH_KEY, e->nr);
	return key;
}

const char *bench_value(const struct bench_case *c)
{
	static char value[DMRING_MSG_MAX];

	if (!*value)
		memset(value, 'v', c->size);
	return value;
}

int bench_check_value(const struct bench_case *c, const void *value, size_t len)
{
	if (len != c->size || memcmp(value, bench_value(c), len))
		return bench_fail(EBADMSG, "a read has returned the wrong value");
	return 0;
}

const char *bench_next_cache_key(unsigned int *nr)
{
	static char keys[BENCH_CACHE_KEYS][BENCH_KEY_LEN + 1];
	static unsigned int next;

	*nr = next++ % BENCH_CACHE_KEYS;
	if (!*keys[*nr])
		snprintf(keys[*nr], sizeof(*keys), BENCH_KEY, *nr);
	return keys[*nr];
}

/*
 * Tables
 */

static struct dmring_table *table;

static int table_put(struct bench_end *e, const void *data, size_t len)
{
	__s64 ret = dmring_table_put(table, bench_key(e), BENCH_KEY_LEN, data, len, TIMEOUT_MS);

	return ret < 0 ? bench_fail(-ret, "put: %s", dmring_why()) : 0;
}

static int table_get(struct bench_end *e)
{
	static char value[DMRING_TABLE_VALUE_MAX];
	ssize_t len = dmring_table_get(table, bench_key(e), BENCH_KEY_LEN, value, sizeof(value),
				       NULL);

	if (len < 0)
		return bench_fail(-len, "get: %s", dmring_why());
	return bench_check_value(e->c, value, len);
}

static int table_open(struct bench_end *e)
{
	int err = dmring_table_open(&table, e->c->ring, NULL, TIMEOUT_MS);

	if (err)
		return bench_fail(-err, "table %s: %s", e->c->ring, dmring_why());
	return e->c->shape == BENCH_GETS ? table_put(e, bench_value(e->c), e->c->size) : 0;
}

static void table_close(struct bench_end *e)
{
	dmring_table_close(table);
}

static int table_send(struct bench_end *e, const void *data, size_t len)
{
	return e->c->shape == BENCH_GETS ? table_get(e) : table_put(e, data, len);
}

const struct bench_transport bench_table = {
	.name = "table",
	.shapes = BENCH_STORE,
	.traits = BENCH_NETWORK,
	.most = DMRING_TABLE_VALUE_MAX,
	.servers = BENCH_DMRING_SERVERS,
	.open = table_open,
	.close = table_close,
	.send = table_send,
};

/*
 * Caches
 */

static struct dmring_cache *cache;
static unsigned int slots[DMRING_CACHE_ENTRIES + 1];	/* a value is the number of its key */

/* Returns 1 for a hit, 0 for a miss, or -errno. */
static int look_up(void)
{
	struct dmring_cache_lookup lookup = { };
	unsigned int nr;
	const char *key = bench_next_cache_key(&nr);
	int ret;

	while ((ret = dmring_cache_lookup(cache, key, BENCH_KEY_LEN, &lookup)) == DMRING_CACHE_WAIT)
		usleep(lookup.wait_ms * 1000);
	if (ret < 0)
		return bench_fail(-ret, "lookup: %s", dmring_why());

	if (ret == DMRING_CACHE_LOAD) {
		slots[lookup.slot] = nr;
		dmring_cache_finish(cache, lookup.slot, lookup.load, true);
	}
	if (ret != DMRING_CACHE_HIT)
		return 0;
	return slots[lookup.slot] == nr ? 1 : bench_fail(EBADMSG, "a hit has the wrong value");
}

/* A new cache is bypassed until it has a read lease. */
static int cache_open(struct bench_end *e)
{
	int hits = 0, ret = dmring_cache_open(&cache, e->c->ring, "hits", strlen("hits"), NULL);

	if (ret)
		return bench_fail(-ret, "cache: %s", dmring_why());

	while (ret >= 0 && hits < BENCH_CACHE_KEYS) {
		ret = look_up();
		hits = ret ? hits + 1 : 0;
	}
	return ret < 0 ? ret : 0;
}

static void cache_close(struct bench_end *e)
{
	dmring_cache_free(cache);
}

static int cache_hit(struct bench_end *e, const void *data, size_t len)
{
	int ret = look_up();

	return ret > 0 ? 0 : ret ?: bench_fail(0, "a lookup has missed");
}

const struct bench_transport bench_cache = {
	.name = "cache",
	.shapes = _BITUL(BENCH_HITS),
	.traits = BENCH_NETWORK,
	.servers = BENCH_DMRING_SERVERS,
	.open = cache_open,
	.close = cache_close,
	.send = cache_hit,
};
