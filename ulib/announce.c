// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: waiting until all hosts know the services that were offered
 */
#include <sys/param.h>

#include "announce.h"
#include "clock.h"
#include "timers.h"

#define MIN_PAUSE_NS	50000

/* A wait thus ends at most a quarter too late, and the longest one looks about 50 times. */
__u64 dmring_next_offer_look(__u64 began, __u64 now)
{
	return now + MAX((now - began) / 4, MIN_PAUSE_NS);
}

/* A signal only causes an earlier look. */
static void sleep_until(__u64 until)
{
	const struct timespec at = { .tv_sec = until / 1000000000, .tv_nsec = until % 1000000000 };

	clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &at, NULL);
}

int dmring_await_offers(struct dmring *r, dmring_offers_known_fn *is_known, __u64 deadline)
{
	__u64 began = now_ns(), mark = 0;
	int ret;

	while ((ret = is_known(r, &mark)) == -EAGAIN && left_ms(deadline))
		sleep_until(earlier(dmring_next_offer_look(began, now_ns()), deadline));

	if (ret == -EAGAIN)
		return dmring_fail(ret, "other hosts do not know the services yet");
	return ret;
}

void dmring_finish_offers(struct dmring *r, dmring_offers_known_fn *is_known, __u64 deadline)
{
	dmring_await_offers(r, is_known, deadline);
	why_clear();
}
