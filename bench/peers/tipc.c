// SPDX-License-Identifier: GPL-2.0-or-later
/* TIPC: requests and replies on one connection */
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/tipc.h>

#include "peer.h"

#define FIRST_TYPE	1000
#define RETRY_US	1000

static int fd;
static char buf[TIPC_MAX_USER_MSG_SIZE];

static void tipc_close(struct bench_end *e)
{
	close(fd);
}

static int tipc_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	ssize_t len = recv(fd, buf, sizeof(buf), 0);

	return len < 0 ? bench_fail(errno, "TIPC: receive") : sink(arg, buf, len);
}

static struct sockaddr_tipc service(const struct bench_end *e)
{
	return (struct sockaddr_tipc){
		.family = AF_TIPC,
		.addrtype = TIPC_SERVICE_ADDR,
		.scope = TIPC_CLUSTER_SCOPE,
		.addr.name.name.type = FIRST_TYPE + e->run,
	};
}

static int call_open(struct bench_end *e)
{
	struct sockaddr_tipc a = service(e);

	if (e->who == BENCH_SENDER)
		return 0;
	fd = socket(AF_TIPC, SOCK_SEQPACKET, 0);
	if (fd < 0 || bind(fd, (struct sockaddr *)&a, sizeof(a)) || listen(fd, 1))
		return bench_fail(errno, "TIPC: listen");
	return 0;
}

/* The service's name may not have reached this host yet. */
static int dial(const struct bench_end *e)
{
	struct sockaddr_tipc a = service(e);

	for (;;) {
		fd = socket(AF_TIPC, SOCK_SEQPACKET, 0);
		if (fd >= 0 && !connect(fd, (struct sockaddr *)&a, sizeof(a)))
			return 0;
		if (errno != EHOSTUNREACH)
			return bench_fail(errno, "TIPC: connect");
		close(fd);
		usleep(RETRY_US);
	}
}

static int call_connect(struct bench_end *e)
{
	int listener = fd;

	if (e->who == BENCH_SENDER)
		return dial(e);
	fd = accept(listener, NULL, NULL);
	if (fd < 0)
		return bench_fail(errno, "TIPC: accept");
	close(listener);
	return 0;
}

static int call_send(struct bench_end *e, const void *data, size_t len)
{
	return send(fd, data, len, MSG_NOSIGNAL) < 0 ? bench_fail(errno, "TIPC: send") : 0;
}

const struct bench_transport bench_tipc_call = {
	.name = "tipc-call",
	.shapes = BENCH_CALLS,
	.traits = BENCH_NETWORK,
	.most = TIPC_MAX_USER_MSG_SIZE,
	.open = call_open,
	.connect = call_connect,
	.close = tipc_close,
	.send = call_send,
	.recv = tipc_recv,
};
