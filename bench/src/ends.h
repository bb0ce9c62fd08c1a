/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The processes of a run and their placement on the hosts that bench/guest creates:
 *
 *	host 1          host 2          host 3
 *	sender 0        sender 1        sender 2
 *	receiver 2      receiver 1      receiver 0
 *
 * So 1:2 is a broadcast to the other hosts, and 2:1 comes from the other hosts. A round trip
 * goes from host 1 to host 2, in a ring of any size.
 */
#ifndef BENCH_ENDS_H
#define BENCH_ENDS_H

#include <pthread.h>

#include "bench.h"

#define BENCH_ENDS_MAX	4096
#define BENCH_HOSTS	3
#define BENCH_NETNS	"bench-%d"
#define BENCH_ADDRESS	"10.9.1.%d"

static inline int bench_ends(const struct bench_case *c)
{
	return c->receivers + c->senders;
}

static inline int bench_host(const struct bench_case *c, int nr)
{
	if (c->shape != BENCH_STREAM)
		return nr < c->receivers ? 2 : 1;
	if (nr < c->receivers)
		return BENCH_HOSTS - nr % BENCH_HOSTS;
	return 1 + (nr - c->receivers) % BENCH_HOSTS;
}

/* Move this process to @host, counted from 1. Returns 0 or -errno. */
int bench_enter_host(int host);

/* The main function of an end's process. Returns 0 or -errno. */
typedef int (*bench_role)(struct bench_end *e, void *arg);

/* Run a process for each end, until all exit or one fails. Returns 0 or -errno. */
int bench_processes(const struct bench_case *c, bench_role role, void *arg);

/* Zeroed shared memory, freed with munmap(). On failure, prints an error and returns NULL. */
void *bench_share(size_t size);

/* A barrier for all ends. It is never destroyed, because that would wait for killed processes. */
void bench_barrier_init(pthread_barrier_t *barrier, const struct bench_case *c);

#endif /* BENCH_ENDS_H */
