// SPDX-License-Identifier: GPL-2.0-or-later
/* store-bench: a table. This file is also linked with the library of the last release. */
#include <errno.h>

#include <dmring_table.h>

#include "store.h"

#define TIMEOUT_MS	30000

static struct dmring_table *table;

static void must(long long ret)
{
	if (ret < 0)
		errx(1, "%s: %s", dmring_strerror(ret), dmring_why());
}

static void table_open(const char *ring)
{
	must(dmring_table_open(&table, ring, NULL, TIMEOUT_MS));
}

static void table_open_local(const char *ring)
{
	struct dmring_table_opts opts = { .size = sizeof(opts), .flags = DMRING_TABLE_LOCAL_READS };

	must(dmring_table_open(&table, ring, &opts, TIMEOUT_MS));
}

static void table_get(const char *key)
{
	char value[VALUE_LEN];

	must(dmring_table_get(table, key, KEY_LEN, value, sizeof(value), NULL));
}

static void table_put(const char *key, const void *value)
{
	must(dmring_table_put(table, key, KEY_LEN, value, VALUE_LEN, TIMEOUT_MS));
}

static bool table_update(const char *key, const void *value)
{
	struct dmring_txn *txn;
	struct dmring_entry old;
	__s64 ret;

	must(dmring_table_begin(table, &txn));
	must(dmring_txn_get(txn, key, KEY_LEN, &old));
	must(dmring_txn_put(txn, key, KEY_LEN, value, VALUE_LEN, 0));

	ret = dmring_table_commit(txn, TIMEOUT_MS);
	if (ret != -EAGAIN)
		must(ret);
	return ret > 0;
}

const struct store store_table = { "table", table_open, table_get, table_put, table_update };
const struct store store_table_local = {
	"table-local", table_open_local, table_get, table_put, table_update,
};
