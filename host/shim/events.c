// SPDX-License-Identifier: GPL-2.0-only
/*
 * Waiting for descriptors, with epoll and one timerfd.
 *
 * Before Linux 6.16, a client can send a descriptor with any packet. The kernel then closes it on
 * the daemon's behalf, and closing a socket with SO_LINGER blocks until a signal arrives. So the
 * daemon gets SIGALRM at short intervals on such a kernel. The signal is blocked during the sleep,
 * so an idle daemon does not wake up.
 */
#include <sched.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "events.h"
#include "ulib/host/spin-budget.h"

#define BATCH		256	/* events per call */
#define TICK_US		5000
#define POSTPONE_NS	(20 * NSEC_PER_MSEC)

#ifndef SO_PASSRIGHTS
#define SO_PASSRIGHTS	83
#endif

static int epoll_fd;
static sigset_t sleep_mask;
static struct event_source timer;
static ktime_t timer_at = KTIME_MAX;	/* when the timerfd expires */

static void on_timer(struct event_source *source, u32 events)
{
	timer_at = KTIME_MAX;
}

static void on_tick(int signal)
{
}

bool reject_descriptors(int fd)
{
	return !setsockopt(fd, SOL_SOCKET, SO_PASSRIGHTS, &(int){ 0 }, sizeof(int));
}

static bool can_reject_descriptors(void)
{
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	bool can = fd >= 0 && reject_descriptors(fd);

	if (fd >= 0)
		close(fd);
	return can;
}

static int start_ticks(void)
{
	struct itimerval ticks = { .it_interval.tv_usec = TICK_US, .it_value.tv_usec = TICK_US };
	struct sigaction action = { .sa_handler = on_tick, .sa_flags = SA_RESTART };
	sigset_t alarm;

	sigemptyset(&alarm);
	sigaddset(&alarm, SIGALRM);
	if (sigaction(SIGALRM, &action, NULL) || sigprocmask(SIG_UNBLOCK, &alarm, &sleep_mask))
		return -1;
	sigaddset(&sleep_mask, SIGALRM);
	return can_reject_descriptors() ? 0 : setitimer(ITIMER_REAL, &ticks, NULL);
}

int events_init(void)
{
	epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	timer.fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	timer.fn = on_timer;
	if (epoll_fd < 0 || timer.fd < 0 || event_watch(&timer, EPOLLIN | EPOLLET) || start_ticks())
		return log_err("cannot set up the event loop: %m");
	return STATUS_OK;
}

int event_watch(struct event_source *source, u32 events)
{
	struct epoll_event event = { .events = events, .data.ptr = source };
	int operation = source->events ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

	if (events == source->events)
		return 0;
	if (epoll_ctl(epoll_fd, events ? operation : EPOLL_CTL_DEL, source->fd, &event))
		return -errno;
	source->events = events;
	return 0;
}

void event_close(struct event_source *source)
{
	event_watch(source, 0);
	if (source->fd >= 0)
		close(source->fd);
	source->fd = -1;
}

/*
 * Most deadlines of a busy daemon are cancelled before they come, so the timer is rarely postponed.
 * For an idle daemon, that costs less than waking up too early.
 */
static void wake_by(ktime_t deadline, ktime_t now)
{
	struct itimerspec at = { .it_value = { deadline / NSEC_PER_SEC, deadline % NSEC_PER_SEC } };
	static ktime_t postponed_at;

	if (deadline == timer_at || (deadline > timer_at && now < postponed_at + POSTPONE_NS))
		return;
	if (deadline > timer_at)
		postponed_at = now;

	if (timerfd_settime(timer.fd, TFD_TIMER_ABSTIME, &at, NULL))
		panic("cannot set the timer: %m");
	timer_at = deadline;
}

static int get_events(struct epoll_event *ready, int timeout_ms)
{
	int count;

	/* After SIGSTOP the call is interrupted. Input must be seen before the timeouts expire. */
	do {
		count = epoll_pwait(epoll_fd, ready, BATCH, timeout_ms, &sleep_mask);
	} while (count < 0 && errno == EINTR);
	if (count < 0)
		panic("cannot wait for events: %m");
	return count;
}

/*
 * Waking an idle CPU can take longer than a member needs to fill its input space. So poll for a
 * moment before sleeping.
 */
static int await_events(struct epoll_event *ready, ktime_t deadline)
{
	static struct spin_budget budget;
	ktime_t start = ktime_get();
	int count;

	wake_by(deadline, start);
	if (!spin_budget_allows(&budget))
		return get_events(ready, -1);

	/* An event that is already there says nothing about the worth of spinning. */
	count = get_events(ready, 0);
	if (count)
		return count;

	do {
		sched_yield();
		count = get_events(ready, 0);
	} while (!count && ktime_get() < start + SPIN_NS);

	spin_budget_charge(&budget, ktime_get() - start);
	return count ?: get_events(ready, -1);
}

void events_dispatch(ktime_t deadline)
{
	struct epoll_event ready[BATCH];
	int i, count = deadline ? await_events(ready, deadline) : get_events(ready, 0);

	for (i = 0; i < count; i++) {
		struct event_source *source = ready[i].data.ptr;

		source->fn(source, ready[i].events);
	}
}
