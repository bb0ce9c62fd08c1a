/* SPDX-License-Identifier: GPL-2.0-or-later */
/* table-bench: shared helpers. Any failure exits the program. */
#ifndef BENCH_TABLE_H
#define BENCH_TABLE_H

#include <err.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <dmring_table.h>

#include "common/util/nanoseconds.h"

#define KEY_LEN		16
#define VALUE_LEN	64
#define PATIENCE_MS	120000

struct key {
	char text[KEY_LEN + 1];
};

static inline struct key key_of(unsigned int n)
{
	struct key key;

	snprintf(key.text, sizeof(key.text), "entry/%010u", n);
	return key;
}

static inline double clock_ns(clockid_t clock)
{
	return ns_now(clock);
}

static inline double now(void)
{
	return clock_ns(CLOCK_MONOTONIC);
}

static inline long long must(long long ret)
{
	if (ret < 0)
		errx(1, "%s: %s", dmring_strerror(ret), dmring_why());
	return ret;
}

static inline void *must_calloc(size_t count, size_t size)
{
	void *all = calloc(count, size);

	if (!all)
		err(1, "calloc");
	return all;
}

static inline struct dmring_table *open_table(const char *ring)
{
	struct dmring_table_opts opts = {
		.size = sizeof(opts), .flags = DMRING_TABLE_MEMORY | DMRING_TABLE_CREATE,
	};
	struct dmring_table *t;

	must(dmring_table_open(&t, ring, &opts, PATIENCE_MS));
	return t;
}

/* commits.c */
void put_entry(struct dmring_table *t, unsigned int n);
void fill(struct dmring_table *t, int entries);
void bench_fill(const char *ring, int entries);

/* reads.c */
void bench_get(const char *ring, int entries);
void bench_open(const char *ring, int times);
void bench_scan(const char *ring, int entries);
void bench_readers(const char *ring, int readers);

#endif /* BENCH_TABLE_H */
