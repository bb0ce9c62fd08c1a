// SPDX-License-Identifier: GPL-2.0-or-later
/* Test connections to other hosts' kernels */
#include <errno.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <linux/tcp.h>
#include <sodium.h>

#include "prober.h"
#include "util/loop.h"

#define LATE		(100 * DMRING_NS_PER_MS)
#define RESERVED_PORTS	256	/* the range that the kernel's links use, just below 1024 */

int prober_open(struct prober *p)
{
	p->count = 0;
	p->fd = epoll_create1(EPOLL_CLOEXEC);
	return p->fd < 0 ? -errno : 0;
}

static void end(struct probe_socket *s, enum probe_result result)
{
	if (s->fd >= 0)
		close(s->fd);
	s->fd = -1;
	s->result = result;
	s->deadline = 0;
}

void prober_close(struct prober *p)
{
	while (p->count)
		end(&p->of[--p->count], PROBE_NONE);
	if (p->fd >= 0)
		close(p->fd);
	p->fd = -1;
}

static struct probe_socket *find(struct prober *p, u32 node)
{
	u16 i;

	for (i = 0; i < p->count; i++)
		if (p->of[i].node == node)
			return &p->of[i];
	return NULL;
}

static int bind_reserved(int fd, const struct addr *to)
{
	struct addr any = { .len = to->len, .any.sa_family = to->any.sa_family };
	u32 i, first = randombytes_random();

	for (i = 0; i < RESERVED_PORTS; i++) {
		addr_set_port(&any, htons(IPPORT_RESERVED - 1 - (first + i) % RESERVED_PORTS));
		if (!bind(fd, &any.any, any.len))
			return 0;
		if (errno != EADDRINUSE)
			break;
	}
	return -errno;
}

bool prober_may_bind_reserved(void)
{
	const struct addr to = { .len = sizeof(struct sockaddr_in), .any.sa_family = AF_INET };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool denied = fd >= 0 && bind_reserved(fd, &to) == -EACCES;

	if (fd >= 0)
		close(fd);
	return !denied;
}

static int watch(const struct prober *p, const struct probe_socket *s, int op, u32 events)
{
	struct epoll_event event = { .events = events, .data.u32 = s->node };

	return epoll_ctl(p->fd, op, s->fd, &event) ? -errno : 0;
}

/* Closing resets the connection, so that no port stays in TIME_WAIT. */
static int set_up_socket(int fd, const struct probe_path *path)
{
	const struct linger reset = { .l_onoff = 1 };

	if (setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) ||
	    setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, path->dev, strlen(path->dev)))
		return -errno;
	return path->resvport ? bind_reserved(fd, &path->to) : 0;
}

int prober_socket(const struct probe_path *path)
{
	int fd = socket(path->to.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), err;

	if (fd < 0)
		return -errno;

	err = set_up_socket(fd, path);
	if (err)
		close(fd);
	return err ?: fd;
}

int prober_start(struct prober *p, u32 node, const struct probe_path *path, u64 deadline)
{
	struct probe_socket *s = find(p, node);
	int err;

	if (s)
		end(s, PROBE_NONE);
	else if (p->count < DMRING_HOSTS_MAX)
		s = &p->of[p->count++];
	else
		return -EUSERS;
	*s = (struct probe_socket){
		.node = node, .result = PROBE_TIMEOUT, .began_at = loop_now(), .deadline = deadline,
	};
	s->fd = prober_socket(path);
	err = min(s->fd, 0);
	if (!err && connect(s->fd, &path->to.any, path->to.len) && errno != EINPROGRESS) {
		end(s, PROBE_REFUSED);
		return 0;
	}
	err = err ?: watch(p, s, EPOLL_CTL_ADD, EPOLLOUT);
	if (err)
		end(s, PROBE_LOCAL);
	return err;
}

/* Exactly one segment: the acknowledgment of a shorter one would prove nothing. */
static void send_segment(const struct prober *p, struct probe_socket *s)
{
	static u8 segment[UINT16_MAX];
	socklen_t len = sizeof(int);
	u64 now = loop_now();
	int mss;

	memcpy(segment, DMRING_WIRE_PROBE, DMRING_WIRE_HDR);
	s->result = PROBE_MTU;
	/* The segment needs another round trip. */
	s->deadline = max(s->deadline, now + 2 * (now - s->began_at));
	if (getsockopt(s->fd, IPPROTO_TCP, TCP_MAXSEG, &mss, &len) ||
	    watch(p, s, EPOLL_CTL_MOD, EPOLLIN))
		end(s, PROBE_LOCAL);
	else if (send(s->fd, segment, min_t(size_t, mss, sizeof(segment)), MSG_NOSIGNAL) < 0)
		end(s, PROBE_REFUSED);
}

/* The SYN counts as one byte. */
static bool is_acknowledged(const struct probe_socket *s)
{
	struct tcp_info info;
	socklen_t len = sizeof(info);

	return s->fd >= 0 && !getsockopt(s->fd, IPPROTO_TCP, TCP_INFO, &info, &len) &&
	       info.tcpi_bytes_acked > 1;
}

/* The other kernel closes the connection when it has read the segment. */
static void handle_event(struct prober *p, const struct epoll_event *event)
{
	struct probe_socket *s = find(p, event->data.u32);

	if (!s || s->fd < 0)
		return;
	if (event->events == EPOLLOUT)
		send_segment(p, s);
	else
		end(s, is_acknowledged(s) ? PROBE_OK : PROBE_REFUSED);
}

/* If this process woke up late, the whole machine may have stalled, and its packets with it. */
static enum probe_result final_result(const struct probe_socket *s, u64 now)
{
	if (is_acknowledged(s))
		return PROBE_OK;
	return s->fd >= 0 && now > s->deadline + LATE ? PROBE_NONE : s->result;
}

void prober_run(struct prober *p, void (*done)(void *arg, u32 node, enum probe_result result),
		void *arg)
{
	struct epoll_event events[DMRING_HOSTS_MAX];
	int i, n = p->count ? epoll_wait(p->fd, events, DMRING_HOSTS_MAX, 0) : 0;
	struct probe_socket s;
	u64 now = loop_now();

	for (i = 0; i < n; i++)
		handle_event(p, &events[i]);
	for (i = p->count; i--;) {
		s = p->of[i];
		if (s.deadline > now)
			continue;
		p->of[i] = p->of[--p->count];
		end(&s, final_result(&s, now));
		done(arg, s.node, s.result);
	}
}

u64 prober_due(const struct prober *p)
{
	u64 due = UINT64_MAX;
	u16 i;

	for (i = 0; i < p->count; i++)
		due = min(due, p->of[i].deadline);
	return due;
}
