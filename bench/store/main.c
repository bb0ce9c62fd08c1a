// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * store-bench STORE WHERE get|put|update|fill KEYS RATE MS: one client of bench/stores
 *
 * It prints "ready", starts after one byte of input, and exits when the input ends. Each operation
 * picks one of KEYS keys at random. With a RATE (per second), it prints the latency of each
 * operation. With 0, they run back to back. Their number and the time that they took follow on the
 * same line. All times are in ns.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/util/nanoseconds.h"
#include "store.h"

#define PICKS		4096	/* random keys, drawn in advance */

static const struct store *store;
static char (*keys)[KEY_LEN + 1];
static const char *picks[PICKS];
static const char value[VALUE_LEN];

static long long now(void)
{
	return ns_now(CLOCK_MONOTONIC);
}

static void put(const char *key)
{
	store->put(key, value);
}

static void update(const char *key)
{
	while (!store->update(key, value))
		;
}

/* The clock takes as long as a read, so fast operations are timed in growing batches. */
static long run_back_to_back(void (*operation)(const char *key), long long end)
{
	long long before, after = now();
	long count = 0, batch = 1;

	while (after < end) {
		before = after;
		for (long last = count + batch; count < last; count++)
			operation(picks[count % PICKS]);

		after = now();
		if (after - before < NS_PER_MS / 10)
			batch *= 2;
	}

	return count;
}

/*
 * The arrivals are a Poisson process that no operation delays. One that arrives during an earlier
 * operation is timed from its arrival. Otherwise, the timer's lateness does not count.
 */
static long run_paced(void (*operation)(const char *key), double rate, long long end)
{
	long long arrival = now(), finished = 0, late = 0;
	long count;

	for (count = 0; true; count++) {
		arrival -= log(1 - drand48()) * NS_PER_S / rate;
		if (arrival >= end)
			return count;

		if (arrival + late >= finished) {
			struct timespec at = { arrival / NS_PER_S, arrival % NS_PER_S };

			clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &at, NULL);
			late = now() - arrival;
		}

		operation(picks[count % PICKS]);
		printf("%lld ", now() - arrival - late);
		finished = now();
	}
}

static void prepare_keys(int count)
{
	keys = calloc(count, sizeof(*keys));
	if (!keys)
		err(1, "calloc");

	srand48(now() + getpid());
	for (int i = 0; i < count; i++)
		snprintf(keys[i], sizeof(*keys), "entry/%010u", i);
	for (int i = 0; i < PICKS; i++)
		picks[i] = keys[lrand48() % count];
}

/* All clients share the input, so each must take no more than its own byte. */
static void await_input(ssize_t bytes)
{
	char byte;

	if (fflush(stdout) || read(STDIN_FILENO, &byte, 1) != bytes)
		errx(1, "cannot synchronize with bench/stores");
}

static void measure(void (*operation)(const char *key), double rate, long long ns)
{
	long long begin;
	long count;

	/* The first read pays for page faults. */
	store->get(picks[0]);
	puts("ready");
	await_input(1);

	begin = now();
	if (rate)
		count = run_paced(operation, rate, begin + ns);
	else
		count = run_back_to_back(operation, begin + ns);
	printf("%ld %lld\n", count, now() - begin);
	await_input(0);
}

static const struct store *find_store(const char *name)
{
	static const struct store *const all[] = {
		&store_table, &store_table_local, &store_etcd, NULL
	};

	for (int i = 0; all[i]; i++)
		if (!strcmp(all[i]->name, name))
			return all[i];
	errx(2, "unknown store %s", name);
}

static void (*find_operation(const char *name))(const char *key)
{
	if (!strcmp(name, "get"))
		return store->get;
	if (!strcmp(name, "put"))
		return put;
	if (!strcmp(name, "update"))
		return update;
	errx(2, "unknown operation %s", name);
}

int main(int argc, char **argv)
{
	static char buffer[1 << 20];
	int count = argc == 7 ? atoi(argv[4]) : 0;

	if (count <= 0)
		errx(2, "usage: store-bench STORE WHERE get|put|update|fill KEYS RATE MS");

	setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
	prepare_keys(count);
	store = find_store(argv[1]);
	store->open(argv[2]);

	if (strcmp(argv[3], "fill"))
		measure(find_operation(argv[3]), atof(argv[5]), atoi(argv[6]) * NS_PER_MS);
	else
		while (count--)
			put(keys[count]);

	return 0;
}
