/* SPDX-License-Identifier: GPL-2.0-only */
/* Waiting for descriptors. This is the only place where the daemon sleeps. */
#ifndef HOST_SHIM_EVENTS_H
#define HOST_SHIM_EVENTS_H

#include <sys/epoll.h>

#include "clock.h"

/**
 * struct event_source - a descriptor and its callback
 * @fn: gets the EPOLL* events. It must not sleep, and must not free any source
 * @events: what is being waited for; 0 for nothing
 */
struct event_source {
	int fd;
	void (*fn)(struct event_source *source, u32 events);
	u32 events;
};

/* Call this first. Returns STATUS_OK, or logs an error. */
int events_init(void);

/* Waits for @events from now on. Returns 0 or -errno. With 0 it stops waiting, and cannot fail. */
int event_watch(struct event_source *source, u32 events);

/* Stops waiting, and closes the descriptor unless it is negative. */
void event_close(struct event_source *source);

/* Makes the kernel reject descriptors that are sent to the Unix socket @fd. False: it cannot. */
bool reject_descriptors(int fd);

/* Sleeps until there are events or until @deadline, and runs the callbacks. 0 means no sleep. */
void events_dispatch(ktime_t deadline);

#endif /* HOST_SHIM_EVENTS_H */
