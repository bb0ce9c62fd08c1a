// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the descriptor of dmring_read_fd()
 *
 * It is an epoll set. One entry is dmring_fd(), which shows what has left the member. The other one
 * belongs to the member, so a new record wakes the program without the background thread. That
 * entry is absent whenever a record in the member need not mean that the program can read.
 */
#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>

#include "read-fd.h"

static int add(int set, int fd)
{
	return epoll_ctl(set, EPOLL_CTL_ADD, fd, &(struct epoll_event){ .events = EPOLLIN });
}

int dmring_conn_open_read_fd(struct connection *c)
{
	int set = epoll_create1(EPOLL_CLOEXEC), ret = 0;

	c->read_fd.member_fd = -1;
	if (set < 0 || add(set, c->r.fd))
		ret = dmring_fail(-errno, "cannot create the descriptor for reading: %s",
				  dmring_strerror(errno));
	else if (c->read_fd.set < 0)
		c->read_fd.set = set;
	else
		dup3(set, c->read_fd.set, O_CLOEXEC);

	if (set >= 0 && set != c->read_fd.set)
		close(set);
	return ret;
}

void dmring_conn_close_read_fd(struct connection *c)
{
	if (c->read_fd.set >= 0)
		close(c->read_fd.set);
	c->read_fd = (struct read_fd){ .set = -1, .member_fd = -1 };
}

void dmring_conn_unpoll_member(struct connection *c)
{
	if (is_member_polled(c))
		epoll_ctl(c->read_fd.set, EPOLL_CTL_DEL, c->read_fd.member_fd, NULL);
	c->read_fd.member_fd = -1;
}

/* A thread that sleeps in the ring to read uses the same wake-ups. A dispatch thread has none. */
static bool may_poll(const struct connection *c)
{
	if (!c->kernel || !is_ready(c))
		return false;
	if (c->paused || load_relaxed(&c->drain_until) || load_relaxed(&c->r.dispatch))
		return false;
	return !c->sleeper || !(c->sleep->needs.what & NEED_READ);
}

/*
 * Each poll of the device asks for the next wake-up. But a poll of the set ends at its first ready
 * entry, and an edge-triggered program does not poll again.
 */
static int arm_device(const struct connection *c)
{
	struct pollfd device = { .fd = c->kernel->s.fd, .events = POLLIN };

	if (c->descriptor.is_readable && poll(&device, 1, 0) < 0)
		return -1;
	return device.fd;
}

bool dmring_conn_poll_member(struct connection *c)
{
	int fd = -1;

	if (c->read_fd.set >= 0 && may_poll(c))
		fd = c->kernel->s.host ? dmring_host_arm(c->kernel->s.host) : arm_device(c);

	if (fd < 0)
		dmring_conn_unpoll_member(c);
	else if (!is_member_polled(c) && !add(c->read_fd.set, fd))
		c->read_fd.member_fd = fd;
	return is_member_polled(c);
}
