// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * table-bench: cost of reads in instructions, in a guest with icount
 */
#include <stdatomic.h>
#include <stdbool.h>
#include <unistd.h>

#include "table.h"

#define ENTRIES		10000
#define COMMITS		30000
#define BURST		100	/* gets of a reader between two pauses */
#define PAUSE_US	100000
#define STACK_SIZE	65536

static atomic_long gets_done;
static struct key *keys;	/* invariant while readers run */

static struct dmring_table *open_filled(const char *ring, int entries)
{
	struct dmring_table *t = open_table(ring);

	keys = must_calloc(entries, sizeof(*keys));
	for (int i = 0; i < entries; i++)
		keys[i] = key_of(i);
	fill(t, entries);
	/* The replica builds its index when it is idle. */
	sleep(5);
	return t;
}

static void get_range(struct dmring_table *t, int first, int count)
{
	char value[VALUE_LEN];

	for (int i = first; i < first + count; i++)
		must(dmring_table_get(t, keys[i].text, KEY_LEN, value, sizeof(value), NULL));
}

void bench_get(const char *ring, int entries)
{
	struct dmring_table *t = open_filled(ring, entries);
	double before;

	get_range(t, 0, entries);
	before = clock_ns(CLOCK_THREAD_CPUTIME_ID);
	get_range(t, 0, entries);
	printf("get: %.0f instructions among %d entries\n",
	       (clock_ns(CLOCK_THREAD_CPUTIME_ID) - before) / entries, entries);
}

/* All that the guest does meanwhile counts, the keeper's part too. */
void bench_open(const char *ring, int times)
{
	double sum = 0;

	for (int i = 0; i < times; i++) {
		double before = now();
		struct dmring_table *t = open_table(ring);

		sum += now() - before;
		must(dmring_table_close(t));
	}
	printf("open: %.0f instructions\n", sum / times);
}

/* Reads every entry, and then keeps the table open. */
void bench_scan(const char *ring, int entries)
{
	struct dmring_table *t = open_table(ring);
	char value[VALUE_LEN];
	struct key key = key_of(0);

	for (int i = 0; i < entries; i++) {
		must(dmring_table_get(t, key.text, KEY_LEN, value, sizeof(value), NULL));
		for (char *digit = key.text + KEY_LEN - 1; ++*digit > '9'; digit--)
			*digit = '0';
	}
	puts("done");
	must(fflush(stdout));
	pause();
}

static void *read_on(void *t)
{
	for (usleep(random() % PAUSE_US); true; usleep(PAUSE_US)) {
		get_range(t, random() % (ENTRIES - BURST), BURST);
		gets_done += BURST;
	}
	return NULL;
}

static double time_used_by(const pthread_t *threads, int count)
{
	clockid_t clock;
	double sum = 0;

	while (count--) {
		must(-pthread_getcpuclockid(threads[count], &clock));
		sum += clock_ns(clock);
	}
	return sum;
}

/* On one CPU, subtract the readers' CPU time. All other time counts, including waits. */
static double commit_cost(struct dmring_table *t, const pthread_t *readers, int count)
{
	double used = time_used_by(readers, count), elapsed = now();
	long gets = gets_done;

	for (int i = 0; i < COMMITS; i++)
		put_entry(t, i % ENTRIES);
	elapsed = now() - elapsed;
	used = time_used_by(readers, count) - used;
	printf("readers: %d: a commit takes %.0f instructions, and their %ld gets meanwhile %.0f\n",
	       count, (elapsed - used) / COMMITS, (gets_done - gets) / COMMITS, used / COMMITS);
	return elapsed - used;
}

void bench_readers(const char *ring, int readers)
{
	pthread_t *threads = must_calloc(readers, sizeof(*threads));
	struct dmring_table *t = open_filled(ring, ENTRIES);
	double alone = commit_cost(t, threads, 0);
	pthread_attr_t attr;

	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_SIZE);
	for (int i = 0; i < readers; i++)
		must(-pthread_create(&threads[i], &attr, read_on, t));
	usleep(2 * PAUSE_US);
	printf("readers: %+.1f %%\n", 100 * (commit_cost(t, threads, readers) / alone - 1));
}
