// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Bare TCP along the path of a ring, as an upper bound: no framing, no acknowledgements, and no
 * retention for host failures. Each end forwards data before it checks it.
 *
 *	sender --> last receiver --> ... --> receiver 0
 *
 * Round trips use one connection in both directions, and one write for each request and reply.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

#include <linux/dmring.h>

#include "peer.h"

#define WRITE_SIZE	(64 << 10)
#define READ_SIZE	(256 << 10)

static int listener, from = -1, to = -1;
static __u8 out[2 * WRITE_SIZE], in[DMRING_MSG_MAX + READ_SIZE];
static size_t out_len, in_len;

static int make_socket(const struct bench_case *c, int nr, struct sockaddr_in *a)
{
	int on = 1, fd = socket(AF_INET, SOCK_STREAM, 0);

	*a = (struct sockaddr_in){
		.sin_family = AF_INET,
		.sin_port = htons(PEER_PORT + nr),
		.sin_addr.s_addr = inet_addr(peer_address(c, nr)),
	};
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ||
	    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)))
		return -1;
	return fd;
}

static int relay_open(struct bench_end *e)
{
	struct sockaddr_in a;

	listener = make_socket(e->c, e->nr, &a);
	if (listener < 0 || bind(listener, &a, sizeof(a)) || listen(listener, 1))
		return bench_fail(errno, "listen");
	return 0;
}

static int relay_connect(struct bench_end *e)
{
	struct sockaddr_in a;

	if (e->nr) {
		to = make_socket(e->c, e->nr - 1, &a);
		if (to < 0 || connect(to, &a, sizeof(a)))
			return bench_fail(errno, "connect");
	}
	from = e->who == BENCH_SENDER ? to : accept(listener, NULL, NULL);
	if (!e->nr)
		to = from;
	return from < 0 ? bench_fail(errno, "accept") : 0;
}

static void relay_close(struct bench_end *e)
{
	close(listener);
	close(from);
	if (to != from)
		close(to);
}

static int put(const void *data, size_t len)
{
	return send(to, data, len, MSG_NOSIGNAL) == (ssize_t)len ? 0 : bench_fail(errno, "send");
}

static int relay_flush(struct bench_end *e)
{
	size_t len = out_len;

	out_len = 0;
	return len ? put(out, len) : 0;
}

static int relay_send(struct bench_end *e, const void *data, size_t len)
{
	if (len >= WRITE_SIZE || e->c->shape != BENCH_STREAM)
		return put(data, len);
	memcpy(out + out_len, data, len);
	out_len += len;
	return out_len >= WRITE_SIZE ? relay_flush(e) : 0;
}

static int relay_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	size_t at, size = e->c->size;
	/* read up to a message boundary, so that a partial message rarely has to be moved */
	ssize_t len = recv(from, in + in_len, (READ_SIZE / size + 1) * size - in_len, 0);
	int err;

	if (len <= 0)
		return bench_fail(len ? errno : EPIPE, "recv");
	err = to != from ? put(in + in_len, len) : 0;
	in_len += len;
	for (at = 0; !err && at + size <= in_len; at += size)
		err = sink(arg, in + at, size);
	in_len -= at;
	if (at)
		memmove(in, in + at, in_len);
	return err;
}

const struct bench_transport bench_tcp_relay = {
	.name = "tcp-relay",
	.shapes = PEER_SHAPES | PEER_CALLS,
	.traits = BENCH_NETWORK | BENCH_ONE_SENDER | BENCH_BUFFERS,
	.open = relay_open,
	.connect = relay_connect,
	.close = relay_close,
	.send = relay_send,
	.flush = relay_flush,
	.recv = relay_recv,
};
