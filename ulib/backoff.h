/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: growing delays between attempts */
#ifndef DMRING_BACKOFF_H
#define DMRING_BACKOFF_H

#include <linux/types.h>

/* Each delay is @factor times the previous one plus @step_ms, from @min_ms up to @max_ms. */
struct dmring_backoff {
	unsigned int min_ms;
	unsigned int max_ms;
	unsigned int factor;
	unsigned int step_ms;
};

/* Advance *@delay_ms, which is 0 before the first failure. Returns the new delay in ns. */
static inline __u64 dmring_back_off(const struct dmring_backoff *b, unsigned int *delay_ms)
{
	unsigned int ms = *delay_ms ? *delay_ms * b->factor + b->step_ms : b->min_ms;

	*delay_ms = ms < b->max_ms ? ms : b->max_ms;
	return *delay_ms * 1000000ULL;
}

#endif /* DMRING_BACKOFF_H */
