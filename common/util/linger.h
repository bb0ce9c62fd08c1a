/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Protection against lingering sockets that a client passes over a Unix socket
 *
 * A client can attach a TCP socket with SO_LINGER to its data. The kernel closes that socket in the
 * server's recv() or close(), and sleeps as long as the client likes. A signal ends that sleep.
 *
 * These functions use SIGALRM and ITIMER_REAL. Only the main thread may call them.
 */
#ifndef COMMON_UTIL_LINGER_H
#define COMMON_UTIL_LINGER_H

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/time.h>
#include <unistd.h>

#define LINGER_MAX_US	1000

static inline void linger_on_alarm(int signo)
{
	(void)signo;
}

/* Call first. */
static inline void linger_init(void)
{
	signal(SIGALRM, linger_on_alarm);
}

/* While the limit is on, a signal interrupts each sleep, so other waits can fail with EINTR. */
static inline void linger_limit(bool on)
{
	const struct timeval interval = { .tv_usec = on ? LINGER_MAX_US : 0 };

	setitimer(ITIMER_REAL, &(struct itimerval){ interval, interval }, NULL);
}

/* Closes a Unix connection or listener. Leaves the limit off. */
static inline void linger_close(int fd)
{
	linger_limit(true);
	close(fd);
	linger_limit(false);
}

#endif /* COMMON_UTIL_LINGER_H */
