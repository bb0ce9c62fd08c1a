// SPDX-License-Identifier: GPL-2.0-or-later
/* Counters for /metrics and the dashboard */
#include "status.h"

struct counters counters_all;
const double counters_wait_bounds[WAIT_BUCKETS] = { 0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 30 };

static struct {
	__u64 second;
	__u64 current;
	__u64 last;
} rate;

void counters_add_wait(double seconds)
{
	int i;

	for (i = 0; i < WAIT_BUCKETS; i++)
		counters_all.waits[i] += seconds <= counters_wait_bounds[i];
	counters_all.waits_count++;
	counters_all.waits_sum += seconds;
}

static void advance_second(void)
{
	__u64 second = ev_now(EV_DEFAULT);

	if (second == rate.second)
		return;
	rate.last = second == rate.second + 1 ? rate.current : 0;
	rate.current = 0;
	rate.second = second;
}

void counters_add_message(size_t len)
{
	advance_second();
	rate.current++;
	counters_all.messages++;
	counters_all.bytes += len;
}

__u64 counters_message_rate(void)
{
	advance_second();
	return rate.last;
}
