// SPDX-License-Identifier: GPL-2.0-or-later
/* Returning freed memory to the system */
#include <malloc.h>
#include <sys/param.h>

#include "heap.h"
#include "nanoseconds.h"

#define PAUSE_NS	(2 * NS_PER_S)	/* pages that are in use again soon cost a fault each */
#define PAUSE_FACTOR	100		/* a fragmented heap costs at most 1 % of a CPU */

/* Blocks in "fast bins" are not merged, and malloc_trim() shortens only the main thread's heap. */
void heap_limit_spare(int spare)
{
	mallopt(M_MXFAST, 0);
	mallopt(M_TRIM_THRESHOLD, spare);
}

long long heap_trim(void)
{
	long long began = ns_now(CLOCK_THREAD_CPUTIME_ID), cost;

	malloc_trim(0);
	cost = ns_now(CLOCK_THREAD_CPUTIME_ID) - began;
	return MAX(PAUSE_NS, PAUSE_FACTOR * cost);
}
