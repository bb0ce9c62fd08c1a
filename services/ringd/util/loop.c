// SPDX-License-Identifier: GPL-2.0-or-later
/* The event loop, on epoll */
#include <errno.h>
#include <sys/epoll.h>

#include "common/util/nanoseconds.h"
#include "loop.h"

#define EVENTS	16

__u64 loop_now(void)
{
	return ns_now(CLOCK_BOOTTIME);
}

int loop_open(void)
{
	int fd = epoll_create1(EPOLL_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

int loop_watch(int loop, int fd, const struct watch *w)
{
	struct epoll_event event = { .events = EPOLLIN, .data.ptr = (void *)w };

	return epoll_ctl(loop, EPOLL_CTL_ADD, fd, &event) ? -errno : 0;
}

void loop_unwatch(int loop, int fd)
{
	epoll_ctl(loop, EPOLL_CTL_DEL, fd, NULL);
}

void loop_wait(int loop, __u64 until)
{
	__u64 now = loop_now(), left = until > now ? until - now : 0;
	struct timespec wait = { .tv_sec = left / NS_PER_S, .tv_nsec = left % NS_PER_S };
	struct epoll_event events[EVENTS];
	const struct watch *w;
	int i, n = epoll_pwait2(loop, events, EVENTS, &wait, NULL);

	for (i = 0; i < n; i++) {
		w = events[i].data.ptr;
		w->ready(w->arg);
	}
}
