// SPDX-License-Identifier: GPL-2.0-or-later
/* Counters for /metrics and the dashboard */
#include "status.h"

struct counters counters_all;
const double counters_wait_bounds[WAIT_BUCKETS] = { 0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 30 };

static struct counters_second recent[COUNTERS_SECONDS + 1];

static struct counters_second *second_at(unsigned int ago)
{
	__u64 time = (__u64)ev_now(EV_DEFAULT) - ago;
	struct counters_second *s = &recent[time % G_N_ELEMENTS(recent)];

	if (s->time != time)
		*s = (struct counters_second){ .time = time };
	return s;
}

void counters_add_wait(double seconds)
{
	int i;

	for (i = 0; i < WAIT_BUCKETS; i++)
		counters_all.waits[i] += seconds <= counters_wait_bounds[i];
	counters_all.waits_count++;
	counters_all.waits_sum += seconds;
	second_at(0)->requests++;
}

void counters_add_message(size_t len)
{
	struct counters_second *s = second_at(0);

	s->messages++;
	s->bytes += len;
	counters_all.messages++;
	counters_all.bytes += len;
}

struct counters_second counters_of_second(unsigned int ago)
{
	return *second_at(ago);
}
