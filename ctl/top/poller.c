// SPDX-License-Identifier: GPL-2.0-or-later
/* The thread that fetches a survey in each interval */
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/util/thread.h"
#include "top.h"

static int ready_fd;
static struct json_object *newest;	/* the thread sets it, and poller_take() clears it */

struct json_object *poller_fetch(const char *ring)
{
	struct json_object *survey = survey_fetch(ring, TOP_LISTS);

	if (!*field_text(survey, "error"))
		json_object_object_add(survey, "offers", host_lists_offers(ring));
	return survey;
}

static void *run(void *ring)
{
	__s64 took = 0, start;

	for (;;) {
		if (took < TOP_INTERVAL)
			usleep((TOP_INTERVAL - took) / 1000);

		/* While the terminal takes no output, nobody looks. */
		took = 0;
		if (__atomic_load_n(&newest, __ATOMIC_RELAXED))
			continue;

		start = ns_now(CLOCK_MONOTONIC);
		/* Pairs with the acquire in poller_take(). */
		__atomic_store_n(&newest, poller_fetch(ring), __ATOMIC_RELEASE);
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

	if (eventfd_read(ready_fd, &count))
		return NULL;
	return __atomic_exchange_n(&newest, NULL, __ATOMIC_ACQUIRE);
}
