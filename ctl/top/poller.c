// SPDX-License-Identifier: GPL-2.0-or-later
/* The thread that fetches a survey in each interval */
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/util/thread.h"
#include "top.h"

static int ready_fd;
static _Atomic(struct json_object *) newest;

static void *run(void *ring)
{
	__s64 took = 0, start;

	for (;;) {
		if (took < TOP_INTERVAL)
			usleep((TOP_INTERVAL - took) / 1000);

		/* While the terminal takes no output, nobody looks. */
		took = 0;
		if (newest)
			continue;

		start = ns_now(CLOCK_MONOTONIC);
		newest = survey_fetch(ring, TOP_LISTS);
		eventfd_write(ready_fd, 1);
		took = ns_now(CLOCK_MONOTONIC) - start;
	}
	return NULL;
}

int poller_start(const char *ring)
{
	pthread_t thread;

	ready_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (ready_fd < 0)
		return -errno;
	return thread_start(&thread, run, (void *)ring) ?: ready_fd;
}

struct json_object *poller_take(void)
{
	eventfd_t count;

	return eventfd_read(ready_fd, &count) ? NULL : atomic_exchange(&newest, NULL);
}
