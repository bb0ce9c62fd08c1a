// SPDX-License-Identifier: GPL-2.0-or-later
/* Returning the memory of departed clients to the system */
#include <malloc.h>

#include "common/util/heap.h"
#include "common/util/nanoseconds.h"
#include "util.h"

#define MAPPED_BYTES	(4 << 20)	/* more than any buffer for one message */
#define SPARE_BYTES	(2 * MAPPED_BYTES)
#define SLICE_STEP	16	/* bytes between GLib's size classes */
#define SLICE_MAX	96	/* its nodes, strings and tables are no larger */
#define SLICES		512	/* more than a thread keeps for itself */

/*
 * Before version 2.76, GLib caches freed slices, such as the nodes of a tree. It releases those
 * that are 15 seconds old, but only when the cache gets further ones.
 */
static void expire_slices(gsize size)
{
	void *slices[SLICES];

	for (int i = 0; i < SLICES; i++)
		slices[i] = g_slice_alloc(size);
	for (int i = 0; i < SLICES; i++)
		g_slice_free1(size, slices[i]);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int events)
{
	for (gsize size = SLICE_STEP; size <= SLICE_MAX; size += SLICE_STEP)
		expire_slices(size);

	timer_set(w, (double)heap_trim() / NS_PER_S);
}

void heap_start_trimming(void)
{
	static struct ev_timer timer;

	/* Otherwise malloc would return each large buffer at once, and fault the next one in. */
	mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES);
	mallopt(M_TRIM_THRESHOLD, SPARE_BYTES);

	ev_set_cb(&timer, on_timer);
	timer_set(&timer, 0);
}
