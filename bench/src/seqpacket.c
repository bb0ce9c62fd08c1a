// SPDX-License-Identifier: GPL-2.0-or-later
/* Unix seqpacket sockets: a pair per receiver, and a send per receiver */
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench.h"

/* The sender's end is [0] */
struct pairs {
	int fd[BENCH_RECEIVERS_MAX][2];
};

static void pairs_cleanup(const struct bench_case *c, void *shared)
{
	struct pairs *p = shared;
	int i;

	for (i = 0; i < c->receivers; i++) {
		close(p->fd[i][0]);
		close(p->fd[i][1]);
	}
	free(p);
}

static int pairs_prepare(const struct bench_case *c, void **shared)
{
	struct pairs *p = calloc(1, sizeof(*p));
	int i;

	if (!p)
		return bench_fail(ENOMEM, "sockets");
	for (i = 0; i < c->receivers; i++) {
		if (!socketpair(AF_UNIX, SOCK_SEQPACKET, 0, p->fd[i]))
			continue;
		free(p);
		return bench_fail(errno, "socketpair");
	}
	*shared = p;
	return 0;
}

/* Each process keeps only its own end open, so that the other side notices when it dies. */
static int pair_open(struct bench_end *e)
{
	const struct pairs *p = e->shared;
	int i;

	for (i = 0; i < e->c->receivers; i++) {
		if (e->who != BENCH_SENDER)
			close(p->fd[i][0]);
		if (e->who != i)
			close(p->fd[i][1]);
	}
	e->priv = malloc(e->c->size);
	return e->priv ? 0 : bench_fail(ENOMEM, "buffer");
}

static void pair_close(struct bench_end *e)
{
	free(e->priv);
}

static int own_fd(const struct bench_end *e)
{
	const struct pairs *p = e->shared;

	return e->who == BENCH_SENDER ? p->fd[0][0] : p->fd[e->who][1];
}

static int pair_send(struct bench_end *e, const void *data, size_t len)
{
	const struct pairs *p = e->shared;
	int i, fd;

	for (i = 0; i < e->c->receivers; i++) {
		fd = e->who == BENCH_SENDER ? p->fd[i][0] : own_fd(e);
		if (send(fd, data, len, MSG_NOSIGNAL) != (ssize_t)len)
			return bench_fail(errno, "send");
	}
	return 0;
}

static int pair_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	ssize_t len = recv(own_fd(e), e->priv, e->c->size, 0);

	if (len <= 0)
		return bench_fail(len ? errno : EPIPE, "recv");
	return sink(arg, e->priv, len);
}

const struct bench_transport bench_seqpacket = {
	.name = "seqpacket",
	.shapes = BENCH_MESSAGES | BENCH_CALLS,
	.prepare = pairs_prepare,
	.cleanup = pairs_cleanup,
	.open = pair_open,
	.close = pair_close,
	.send = pair_send,
	.recv = pair_recv,
};
