// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The option "timeout" while dmring-host is stopped
 *
 * Netlink requests and attaching have no timeout. So from the deadline on, a timer's thread checks
 * the daemon, and ends the process if it is stopped. While the daemon answers, however slowly, the
 * command reports its timeout itself.
 */
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

#include <dmring.h>

#include "common/util/log.h"
#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "args.h"

#define REPORT_NS	(30 * NS_PER_MS)	/* for the command to report its timeout first */
#define REPEAT_NS	(250 * NS_PER_MS)

static atomic_llong watched_deadline;	/* negative after overdue_cancel() */
static atomic_int exit_status;
static atomic_bool is_asking;

static void log_timeout(void)
{
	log_err("timed out: dmring-host does not answer; is it stopped?");
	log_queue_close();
}

static void (*report)(void) = log_timeout;

void overdue_set_report(void (*fn)(void))
{
	report = fn;
}

static void ask_daemon(union sigval unused)
{
	(void)unused;
	if (atomic_exchange(&is_asking, true))
		return;

	/* The command may make progress during the check. */
	if (dmring_host_stopped(dmring_host()) && !stop_ms_left(watched_deadline)) {
		log_set_hook(NULL);
		report();
		_exit(exit_status);
	}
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
	struct itimerspec when = { .it_interval.tv_nsec = REPEAT_NS };
	int ms;

	if (deadline < 0 || !dmring_host())
		return;

	ms = stop_ms_left(deadline + REPORT_NS) ?: 1;
	when.it_value = (struct timespec){ ms / 1000, ms % 1000 * NS_PER_MS };
	watched_deadline = deadline;
	exit_status = status;
	is_asking = false;
	set_timer(&when);
}

void overdue_cancel(void)
{
	watched_deadline = -1;
	if (exit_status)
		set_timer(&(struct itimerspec){ 0 });
}
