// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Bare TCP, as a lower bound: no framing, no acknowledgements, and no retention for host failures.
 * A stream takes the path of a ring, and each end forwards data before it checks it:
 *
 *	sender --> last receiver --> ... --> receiver 0
 *
 * Other messages get a write each, on a connection from the sender to each receiver.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <string.h>
#include <unistd.h>

#include <linux/dmring.h>

#include "bench.h"

#define WRITE_SIZE	(64 << 10)
#define READ_SIZE	(256 << 10)

static int listener, from = -1, to[BENCH_RECEIVERS_MAX], outputs;
static __u8 out[2 * WRITE_SIZE], in[DMRING_MSG_MAX + READ_SIZE];
static size_t out_len, in_len;

static int make_socket(const struct bench_case *c, int nr, int port, struct sockaddr_in *a)
{
	int on = 1, fd = socket(AF_INET, SOCK_STREAM, 0);

	*a = (struct sockaddr_in){
		.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = inet_addr(bench_address(c, nr)),
	};
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ||
	    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)))
		return -1;
	return fd;
}

static int relay_open(struct bench_end *e)
{
	struct sockaddr_in a;

	listener = make_socket(e->c, e->nr, BENCH_PORT + e->nr, &a);
	if (listener < 0 || bind(listener, &a, sizeof(a)) || listen(listener, 1))
		return bench_fail(errno, "listen");
	return 0;
}

int bench_tcp_connect(const struct bench_case *c, int nr, int port)
{
	struct sockaddr_in a;
	int fd = make_socket(c, nr, port, &a);

	return fd < 0 || connect(fd, &a, sizeof(a)) ? bench_fail(errno, "connect") : fd;
}

static int connect_to(const struct bench_case *c, int nr)
{
	from = bench_tcp_connect(c, nr, BENCH_PORT + nr);
	to[outputs++] = from;
	return from < 0 ? from : 0;
}

static int relay_connect(struct bench_end *e)
{
	int i, err = 0;

	if (e->c->shape == BENCH_STREAM && e->nr)
		err = connect_to(e->c, e->nr - 1);
	else if (e->who == BENCH_SENDER)
		for (i = 0; !err && i < e->c->receivers; i++)
			err = connect_to(e->c, i);
	if (err || e->who == BENCH_SENDER)
		return err;
	from = accept(listener, NULL, NULL);
	if (bench_has_replies(e->c))
		to[outputs++] = from;
	return from < 0 ? bench_fail(errno, "accept") : 0;
}

static void relay_close(struct bench_end *e)
{
	close(listener);
}

static int put(const void *data, size_t len)
{
	int i;

	for (i = 0; i < outputs; i++)
		if (send(to[i], data, len, MSG_NOSIGNAL) != (ssize_t)len)
			return bench_fail(errno, "send");
	return 0;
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
	err = e->c->shape == BENCH_STREAM ? put(in + in_len, len) : 0;
	in_len += len;
	for (at = 0; !err && at + size <= in_len; at += size)
		err = sink(arg, in + at, size);
	in_len -= at;
	if (at)
		memmove(in, in + at, in_len);
	return err;
}

const struct bench_transport bench_tcp = {
	.name = "tcp",
	.shapes = BENCH_MESSAGES | BENCH_CALLS,
	.traits = BENCH_NETWORK | BENCH_ONE_SENDER | BENCH_BUFFERS,
	.open = relay_open,
	.connect = relay_connect,
	.close = relay_close,
	.send = relay_send,
	.flush = relay_flush,
	.recv = relay_recv,
};
