/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: deadlines in a binary heap. The caller serialises all functions of one heap. */
#ifndef DMRING_TIMERS_H
#define DMRING_TIMERS_H

#include <stddef.h>
#include <linux/types.h>

struct dmring_timer {
	__u64 at;	/* ns */
	size_t place;	/* in the heap; 0 unless it is running */
};

/* A zeroed heap is empty. Its owner frees @heap. */
struct dmring_timers {
	struct dmring_timer **heap;	/* the earliest is at place 1 */
	size_t count;
	size_t capacity;
};

/* Returns 0 or -ENOMEM. */
int dmring_timer_start(struct dmring_timers *all, struct dmring_timer *t, __u64 at);
/* @t must be running. */
void dmring_timer_stop(struct dmring_timers *all, struct dmring_timer *t);

static inline struct dmring_timer *dmring_timer_first(const struct dmring_timers *all)
{
	return all->count ? all->heap[1] : NULL;
}

/* The earlier of two times, of which 0 means never */
static inline __u64 earlier(__u64 a, __u64 b)
{
	return a - 1 < b - 1 ? a : b;
}

#endif /* DMRING_TIMERS_H */
