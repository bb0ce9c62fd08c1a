// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: deadlines in a binary heap
 */
#include <errno.h>
#include <stdlib.h>

#include "timers.h"

static void put(struct dmring_timers *all, struct dmring_timer *t, size_t place)
{
	all->heap[place] = t;
	t->place = place;
}

/* Put @t into the heap, in which @place is vacant. */
static void sift(struct dmring_timers *all, struct dmring_timer *t, size_t place)
{
	size_t child;

	for (; place > 1 && t->at < all->heap[place / 2]->at; place /= 2)
		put(all, all->heap[place / 2], place);

	for (; (child = 2 * place) <= all->count; place = child) {
		if (child < all->count && all->heap[child + 1]->at < all->heap[child]->at)
			child++;
		if (t->at <= all->heap[child]->at)
			break;
		put(all, all->heap[child], place);
	}
	put(all, t, place);
}

int dmring_timer_start(struct dmring_timers *all, struct dmring_timer *t, __u64 at)
{
	if (all->count + 1 >= all->capacity) {
		size_t capacity = 2 * all->capacity + 16;
		struct dmring_timer **heap = reallocarray(all->heap, capacity, sizeof(*heap));

		if (!heap)
			return -ENOMEM;
		all->heap = heap;
		all->capacity = capacity;
	}

	t->at = at;
	sift(all, t, ++all->count);
	return 0;
}

void dmring_timer_stop(struct dmring_timers *all, struct dmring_timer *t)
{
	struct dmring_timer *last = all->heap[all->count--];

	if (last != t)
		sift(all, last, t->place);
	t->place = 0;
}
