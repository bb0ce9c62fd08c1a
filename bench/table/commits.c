// SPDX-License-Identifier: GPL-2.0-or-later
/* table-bench: writing entries */
#include "table.h"

#define FILL_BATCH	500

static const char value[VALUE_LEN];

void put_entry(struct dmring_table *t, unsigned int n)
{
	must(dmring_table_put(t, key_of(n).text, KEY_LEN, value, VALUE_LEN, PATIENCE_MS));
}

void fill(struct dmring_table *t, int entries)
{
	struct dmring_txn *txn;

	while (entries) {
		must(dmring_table_begin(t, &txn));
		for (int i = 0; i < FILL_BATCH && entries; i++)
			dmring_txn_put(txn, key_of(--entries).text, KEY_LEN, value, VALUE_LEN, 0);
		must(dmring_table_commit(txn, PATIENCE_MS));
	}
}

void bench_fill(const char *ring, int entries)
{
	fill(open_table(ring), entries);
}
