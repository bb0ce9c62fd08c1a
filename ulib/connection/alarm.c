// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: how the ring wakes the background thread of a connection
 *
 * The ring cannot wake a futex, so the thread sleeps in poll(2). The program then needs an eventfd
 * to wake it, which costs more. So each sleep begins on the futex, where a busy event loop
 * finds it.
 *
 *	thread			waker
 *	store is_polling	swap is_woken
 *	load is_woken		load is_polling: write to the eventfd if it is set
 */
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>

#include "alarm.h"

#define FUTEX_MS	10
#define ALARMS_MAX	32	/* a process with more members needs its descriptors for those */

static unsigned int alarms;	/* of this process; a relaxed atomic */

void dmring_conn_open_alarm(struct connection *c)
{
	struct background *b = &c->background;

	if (b->wake_fd >= 0 || c->opts.scope != DMRING_KERNEL ||
	    load_relaxed(&alarms) >= ALARMS_MAX)
		return;

	b->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (b->wake_fd >= 0)
		__atomic_add_fetch(&alarms, 1, __ATOMIC_RELAXED);
}

void dmring_conn_close_alarm(struct connection *c)
{
	if (c->background.wake_fd < 0)
		return;

	close(c->background.wake_fd);
	c->background.wake_fd = -1;
	__atomic_sub_fetch(&alarms, 1, __ATOMIC_RELAXED);
}

void dmring_conn_connect_alarm(struct connection *c, struct dmring *member)
{
	if (c->background.wake_fd >= 0 && dmring_member(member)->s.host)
		dmring_host_open_alerts(dmring_member(member)->s.host);
}

static struct pollfd alerts_of(const struct dmring_member *k)
{
	if (k->s.host)
		return (struct pollfd){ .fd = k->s.host->alerts, .events = POLLIN };
	return (struct pollfd){ .fd = k->s.fd, .events = POLLRDBAND };
}

bool dmring_conn_has_alarm(const struct connection *c)
{
	return c->background.wake_fd >= 0 && c->kernel && alerts_of(c->kernel).fd >= 0;
}

void dmring_conn_await_alarm(struct connection *c, struct dmring_member *k, __u64 until)
{
	struct background *b = &c->background;
	struct pollfd fds[] = { alerts_of(k), { .fd = b->wake_fd, .events = POLLIN } };
	eventfd_t wakes;

	dmring_futex_wait(&b->waiter.is_woken, 0, earlier(until, deadline_in(FUTEX_MS)));

	__atomic_store_n(&b->is_polling, true, __ATOMIC_SEQ_CST);
	if (!__atomic_load_n(&b->waiter.is_woken, __ATOMIC_SEQ_CST))
		poll(fds, ARRAY_SIZE(fds), left_ms(until));
	__atomic_store_n(&b->is_polling, false, __ATOMIC_SEQ_CST);

	if (fds[0].revents && k->s.host)
		dmring_host_drain(k->s.host, fds[0].fd);
	if (fds[1].revents)
		eventfd_read(b->wake_fd, &wakes);
}

/* eventfd_write() would be a cancellation point, and the caller may have the lock. */
void dmring_conn_sound_alarm(struct connection *c)
{
	if (__atomic_load_n(&c->background.is_polling, __ATOMIC_SEQ_CST))
		syscall(SYS_write, c->background.wake_fd, &(eventfd_t){ 1 }, sizeof(eventfd_t));
	else
		dmring_futex_wake(&c->background.waiter.is_woken);
}
