// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The option "timeout" while dmring-host is stopped
 *
 * Netlink requests and attaching have no timeout. So from the deadline on, a timer connects to the
 * daemon again and again. Each expiry has its own thread, and ends the process if the previous one
 * is still waiting. While the daemon answers, the command reports its timeout itself.
 */
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

#include <dmring.h>

#include "common/util/log.h"
#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "args.h"

#define ANSWER_NS	(500 * NS_PER_MS)

static atomic_int exit_status;
static atomic_bool is_asking;

static void ask_daemon(union sigval unused)
{
	int fd;

	(void)unused;
	if (atomic_exchange(&is_asking, true)) {
		log_set_hook(NULL);
		log_err("timed out: dmring-host does not answer; is it stopped?");
		_exit(exit_status);
	}

	fd = dmring_netlink_open();
	if (fd >= 0)
		close(fd);
	is_asking = false;
}

/* A child of fork() inherits no timer. */
static void set_timer(const struct itimerspec *when)
{
	struct sigevent event = {
		.sigev_notify = SIGEV_THREAD, .sigev_notify_function = ask_daemon,
	};
	static timer_t timer;
	static pid_t owner;

	if (owner != getpid() && timer_create(CLOCK_MONOTONIC, &event, &timer)) {
		log_err("cannot limit the wait for dmring-host: %m");
		return;
	}

	owner = getpid();
	timer_settime(timer, 0, when, NULL);
}

void overdue_watch(__s64 deadline, int status)
{
	struct itimerspec when = { .it_interval.tv_nsec = ANSWER_NS };
	int ms;

	if (deadline < 0 || !dmring_host())
		return;

	ms = stop_ms_left(deadline) ?: 1;
	when.it_value = (struct timespec){ ms / 1000, ms % 1000 * NS_PER_MS };
	exit_status = status;
	is_asking = false;
	set_timer(&when);
}

void overdue_cancel(void)
{
	if (exit_status)
		set_timer(&(struct itimerspec){ 0 });
}
