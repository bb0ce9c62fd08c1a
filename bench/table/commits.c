// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * table-bench: commits, and joining a large table
 */
#include <math.h>

#include "table.h"

#define WARM_UP_NS	1e9
#define MEASURE_NS	5e9
#define KEYS		1000
#define FILL_BATCH	500

static const char value[VALUE_LEN];
static double begin, end;	/* of the measured time; invariant while writers run */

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

static void *write_on(void *t)
{
	for (double after, before = now(); before < end; before = after) {
		put_entry(t, random() % KEYS);
		after = now();
		if (before >= begin && after < end)
			printf("%ld\n", (long)(after - before) / 1000);
	}
	return NULL;
}

/* Prints the latency of each commit (us) */
static void write_for(const char *ring, int writers, double ns)
{
	pthread_t *threads = must_calloc(writers, sizeof(*threads));
	struct dmring_table *t = open_table(ring);

	begin = now() + WARM_UP_NS;
	end = begin + ns;
	for (int i = 0; i < writers; i++)
		must(-pthread_create(&threads[i], NULL, write_on, t));
	for (int i = 0; i < writers; i++)
		pthread_join(threads[i], NULL);
	must(dmring_table_close(t));
	free(threads);
}

void bench_commits(const char *ring, int writers)
{
	write_for(ring, writers, MEASURE_NS);
}

void bench_load(const char *ring, int writers)
{
	setlinebuf(stdout);
	write_for(ring, writers, INFINITY);
}

void bench_fill(const char *ring, int entries)
{
	fill(open_table(ring), entries);
}

void bench_join(const char *ring, int entries)
{
	double before = now(), joined;
	struct dmring_table *t = open_table(ring);
	struct dmring_table_info info;

	joined = now();
	must(dmring_table_stat(t, &info, sizeof(info)));
	if (info.entries != (__u64)entries)
		errx(1, "the replica has %llu entries", (unsigned long long)info.entries);
	printf("join: %d entries in %.2f s\n", entries, (joined - before) / 1e9);
}
