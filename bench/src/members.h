/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Background processes for the benchmarks that time an event. They are members of the ring, and
 * report what they observe through shared memory (bench_share()).
 */
#ifndef BENCH_MEMBERS_H
#define BENCH_MEMBERS_H

#include <sys/types.h>

#include "bench.h"

#define BENCH_PATIENCE_NS	20000000000ULL

static inline __u64 get(const __u64 *at)
{
	return __atomic_load_n(at, __ATOMIC_ACQUIRE);
}

/* The release pairs with the acquire in get(). */
static inline void put(__u64 *at, __u64 value)
{
	__atomic_store_n(at, value, __ATOMIC_RELEASE);
}

/* Run @fn in a new process, which ends with this one. Exits if it cannot be created. */
pid_t bench_start(void (*fn)(int arg), int arg);

/* Enter @netns, unless it is NULL, and attach to the ring of bench_opts. Exits on failure. */
struct dmring *bench_attach(const char *netns, __u32 flags);

/* Poll until *@at is @value, or until it is not 0. They return false after BENCH_PATIENCE_NS. */
bool bench_await(const __u64 *at, __u64 value);
bool bench_await_any(const __u64 *at);

/*
 * Split the option -H into at least three namespaces, and enter the namespace of their bridge.
 * *@sock is then a socket for bench_set_port(). Returns the number of hosts, or -errno.
 */
int bench_bridged_hosts(char **netns, int most, int *sock);

/*
 * View coordinator for benchmarks. It has a thread and a netlink socket in each network namespace,
 * so that a step reaches all hosts at the same time. Host i has node ID i + 1. No other program
 * may change the ring's views.
 */

struct coordinator;

/**
 * struct coordinator_times - timing of a view change (ns)
 * @begin: when the first request was sent
 * @end: when the last reply arrived
 * @own: coordinator overhead from the prepare step on: the time between the last reply of each
 *       step and the first request of the next
 */
struct coordinator_times {
	__u64 begin;
	__u64 end;
	__u64 own;
};

/* On failure, prints an error and returns NULL. */
struct coordinator *coordinator_new(char **netns, int hosts, const char *ring);

/* Install the next view; bit i of @stay and @join is host i. Prints errors; returns 0 or -errno. */
int coordinator_change(struct coordinator *c, __u64 stay, __u64 join, struct coordinator_times *t);

void coordinator_end(struct coordinator *c);

#endif /* BENCH_MEMBERS_H */
