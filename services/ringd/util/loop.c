// SPDX-License-Identifier: GPL-2.0-or-later
/* The event loop, on epoll */
#include <errno.h>
#include <limits.h>
#include <linux/time_types.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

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

int loop_watch_output(int loop, int fd, const struct watch *w)
{
	struct epoll_event event = { .events = EPOLLOUT, .data.ptr = (void *)w };

	return epoll_ctl(loop, EPOLL_CTL_ADD, fd, &event) ? -errno : 0;
}

void loop_unwatch(int loop, int fd)
{
	epoll_ctl(loop, EPOLL_CTL_DEL, fd, NULL);
}

/* glibc has epoll_pwait2() from 2.35, and Linux from 5.11. Old seccomp filters deny it. */
static int wait_for_events(int loop, struct epoll_event *events, __u64 ns)
{
	struct __kernel_timespec wait = { .tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S };
	__u64 ms = ns / NS_PER_MS + !!(ns % NS_PER_MS);
	int n = syscall(SYS_epoll_pwait2, loop, events, EVENTS, &wait, NULL, 0);

	if (n >= 0 || errno == EINTR)
		return n;

	return epoll_wait(loop, events, EVENTS, ms < INT_MAX ? ms : INT_MAX);
}

void loop_wait(int loop, __u64 until)
{
	__u64 now = loop_now(), left = until > now ? until - now : 0;
	struct epoll_event events[EVENTS];
	const struct watch *w;
	int i, n = wait_for_events(loop, events, left);

	for (i = 0; i < n; i++) {
		w = events[i].data.ptr;
		w->ready(w->arg);
	}
}
