// SPDX-License-Identifier: GPL-2.0-or-later
/* The sockets of TCP pings */
#include <errno.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "tcp-ping.h"
#include "util/loop.h"

#define TIMEOUT		(900 * DMRING_NS_PER_MS)	/* TCP repeats a SYN after a second */

/* The last ACK of the handshake is delayed, so the reset comes first and wakes no listener. */
static int open_socket(const struct probe_path *path)
{
	int fd = prober_socket(path), off = 0, err;

	if (fd < 0 || !setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof(off)))
		return fd;

	err = -errno;
	close(fd);
	return err;
}

int tcp_pings_send(struct tcp_pings *t, u32 node, u32 number, const struct probe_path *path)
{
	int fd;

	if (t->count == TCP_PINGS_MAX)
		return -EAGAIN;

	fd = open_socket(path);
	if (fd < 0)
		return fd;

	/* A ping without a route is lost, like a datagram. */
	if (connect(fd, &path->to.any, path->to.len) && errno != EINPROGRESS)
		close(fd);
	else
		t->of[t->count++] = (struct tcp_ping){ fd, node, number, loop_now() + TIMEOUT };
	return 0;
}

/*
 * Returns TCP_SYN_SENT while the ping is in flight, and TCP_CLOSE if it is lost. A rejection is no
 * answer: firewalls limit the rate of theirs, which would look like random loss.
 */
static u8 state_of(const struct tcp_ping *ping)
{
	struct tcp_info info;
	socklen_t len = sizeof(info);

	if (getsockopt(ping->fd, IPPROTO_TCP, TCP_INFO, &info, &len) || info.tcpi_total_retrans)
		return TCP_CLOSE;
	if (info.tcpi_state == TCP_SYN_SENT && loop_now() > ping->deadline)
		return TCP_CLOSE;

	return info.tcpi_state;
}

void tcp_pings_collect(struct tcp_pings *t, void (*answered)(void *arg, u32 node, u32 number),
		       void *arg)
{
	u8 state[TCP_PINGS_MAX];
	u16 i, kept = 0;

	/* Newest first. Otherwise an answer that arrives meanwhile would seem to be overtaken. */
	for (i = t->count; i--;)
		state[i] = state_of(&t->of[i]);

	for (i = 0; i < t->count; i++) {
		if (state[i] == TCP_SYN_SENT) {
			t->of[kept++] = t->of[i];
			continue;
		}

		close(t->of[i].fd);
		if (state[i] != TCP_CLOSE)
			answered(arg, t->of[i].node, t->of[i].number);
	}
	t->count = kept;
}

void tcp_pings_close(struct tcp_pings *t)
{
	while (t->count)
		close(t->of[--t->count].fd);
}
