// SPDX-License-Identifier: GPL-2.0-or-later
/* Durable commits: each client puts its own key. bench/guest starts a keeper on each host. */
#include <stdio.h>

#include <dmring_table.h>

#include "bench.h"

#define TIMEOUT_MS	30000

static struct dmring_table *table;

static const char *key_of(const struct bench_end *e)
{
	static char key[BENCH_KEY_LEN + 1];

	snprintf(key, sizeof(key), "entry/%010u", e->nr);
	return key;
}

static int table_open(struct bench_end *e)
{
	int err = dmring_table_open(&table, e->c->ring, NULL, TIMEOUT_MS);

	return err ? bench_fail(-err, "table %s: %s", e->c->ring, dmring_why()) : 0;
}

static void table_close(struct bench_end *e)
{
	dmring_table_close(table);
}

static int table_put(struct bench_end *e, const void *data, size_t len)
{
	__s64 ret = dmring_table_put(table, key_of(e), BENCH_KEY_LEN, data, len, TIMEOUT_MS);

	return ret < 0 ? bench_fail(-ret, "put: %s", dmring_why()) : 0;
}

const struct bench_transport bench_table = {
	.name = "table",
	.shapes = _BITUL(BENCH_COMMITS),
	.traits = BENCH_NETWORK,
	.open = table_open,
	.close = table_close,
	.send = table_put,
};
