/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counters for /metrics and the dashboard */
#ifndef RINGAPP_STATUS_COUNTERS_H
#define RINGAPP_STATUS_COUNTERS_H

#include "common/ev/base.h"

#define HTTP_STATUS_END	600
#define WAIT_BUCKETS	8

struct counters {
	__u64 responses[HTTP_STATUS_END];	/* by HTTP status */
	__u64 broken;			/* truncated responses */
	__u64 retries;
	__u64 posted;
	__u64 messages;
	__u64 bytes;
	__u64 missed;			/* "missed" events sent */
	__u64 streams;			/* currently open */
	__u64 page_members;		/* currently attached */
	__u64 waits[WAIT_BUCKETS];	/* response times, by counters_wait_bounds[] */
	__u64 waits_count;
	double waits_sum;
};

extern struct counters counters_all;
extern const double counters_wait_bounds[WAIT_BUCKETS];

void counters_add_wait(double seconds);
void counters_add_message(size_t len);

/* Messages read in the last full second */
__u64 counters_message_rate(void);

#endif /* RINGAPP_STATUS_COUNTERS_H */
