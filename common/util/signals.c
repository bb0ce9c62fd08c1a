// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Interruptible waits. Signals stay blocked and are read from a signalfd, so that none is lost
 * between a check and a wait.
 */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "nanoseconds.h"
#include "signals.h"

static int signal_fd = -1;
static int output_fd = -1;	/* once it is watched */
static bool reader_gone;

void stop_catch(void)
{
	sigset_t ours;

	sigemptyset(&ours);
	sigaddset(&ours, SIGINT);
	sigaddset(&ours, SIGTERM);
	signal_fd = signalfd(-1, &ours, SFD_CLOEXEC);
	if (signal_fd >= 0)
		sigprocmask(SIG_BLOCK, &ours, NULL);
}

void stop_with_reader(void)
{
	output_fd = STDOUT_FILENO;
}

bool stop_follows_reader(void)
{
	return output_fd >= 0;
}

bool stop_reader_gone(void)
{
	return reader_gone;
}

bool stop_requested(void)
{
	return stop_poll(-1, 0, 0) == -EINTR;
}

void stop_consume(void)
{
	struct signalfd_siginfo info;

	if (stop_requested() && read(signal_fd, &info, sizeof(info)) < 0)
		signal_fd = -1;	/* cannot happen; avoids a signal that is pending for ever */
}

__s64 stop_deadline(__s64 timeout)
{
	return timeout < 0 ? -1 : ns_now(CLOCK_MONOTONIC) + timeout;
}

int stop_ms_left(__s64 deadline)
{
	__s64 ms;

	if (deadline < 0)
		return INT_MAX;
	ms = (deadline - ns_now(CLOCK_MONOTONIC) + NS_PER_MS - 1) / NS_PER_MS;
	if (ms <= 0)
		return 0;
	return ms < INT_MAX ? (int)ms : INT_MAX;
}

/* With no events requested, poll() reports only that a pipe or terminal has been closed. */
int stop_poll_all(struct pollfd *at, unsigned int n, int ms)
{
	at[0] = (struct pollfd){ .fd = signal_fd, .events = POLLIN };
	at[1] = (struct pollfd){ .fd = output_fd };
	if (poll(at, n, ms == INT_MAX ? -1 : ms) <= 0)
		return 0;
	reader_gone |= at[1].revents;
	if (at[0].revents)
		return -EINTR;
	return at[1].revents ? -EPIPE : 0;
}

int stop_poll(int fd, short events, int ms)
{
	struct pollfd at[STOP_FDS + 1] = { [STOP_FDS] = { .fd = fd, .events = events } };

	return stop_poll_all(at, STOP_FDS + 1, ms);
}
