// SPDX-License-Identifier: GPL-2.0-or-later
/* The percentiles of a benchmark's latencies */
#include <stdlib.h>

#include "load.h"

static int compare(const void *left, const void *right)
{
	__s64 a = *(const __s64 *)left, b = *(const __s64 *)right;

	return (a > b) - (a < b);
}

static double quantile(const __s64 *sorted, size_t count, double share)
{
	double position = share * (count - 1);
	size_t below = position;

	if (below == count - 1)
		return sorted[below];
	return sorted[below] + (position - below) * ((double)sorted[below + 1] - sorted[below]);
}

struct bench_percentiles bench_percentiles(__s64 *values, size_t count)
{
	qsort(values, count, sizeof(*values), compare);
	return (struct bench_percentiles){
		.p50 = quantile(values, count, 0.5), .p99 = quantile(values, count, 0.99),
	};
}
