// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * TIPC: multicast in a communication group, which unlike plain datagrams has flow control.
 * All senders are one instance of the group and all receivers another. tipc-call uses one
 * connection instead.
 */
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/tipc.h>

#include "peer.h"

#define FIRST_TYPE	1000
#define RETRY_US	1000

static int fd;
static struct sockaddr_tipc others = { .family = AF_TIPC, .addrtype = TIPC_SERVICE_RANGE };
static char buf[TIPC_MAX_USER_MSG_SIZE];

static int group_open(struct bench_end *e)
{
	struct tipc_group_req req = {
		.type = FIRST_TYPE + e->run,
		.instance = e->who == BENCH_SENDER,
		.scope = TIPC_CLUSTER_SCOPE,
		.flags = TIPC_GROUP_MEMBER_EVTS,
	};

	others.addr.nameseq = (struct tipc_name_seq){ req.type, !req.instance, !req.instance };
	fd = socket(AF_TIPC, SOCK_RDM, 0);
	if (fd < 0 || setsockopt(fd, SOL_TIPC, TIPC_GROUP_JOIN, &req, sizeof(req)))
		return bench_fail(errno, "TIPC: join");
	return 0;
}

/* An empty message announces each other member. */
static int group_connect(struct bench_end *e)
{
	int i;

	for (i = 1; i < bench_ends(e->c); i++)
		if (recv(fd, buf, sizeof(buf), 0) < 0)
			return bench_fail(errno, "TIPC: members");
	return 0;
}

static void tipc_close(struct bench_end *e)
{
	close(fd);
}

static int group_send(struct bench_end *e, const void *data, size_t len)
{
	if (sendto(fd, data, len, 0, (struct sockaddr *)&others, sizeof(others)) < 0)
		return bench_fail(errno, "TIPC: send");
	return 0;
}

static int tipc_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	ssize_t len = recv(fd, buf, sizeof(buf), 0);

	return len < 0 ? bench_fail(errno, "TIPC: receive") : sink(arg, buf, len);
}

const struct bench_transport bench_tipc = {
	.name = "tipc",
	.shapes = PEER_SHAPES,
	.traits = BENCH_NETWORK,
	.most = TIPC_MAX_USER_MSG_SIZE,
	.open = group_open,
	.connect = group_connect,
	.close = tipc_close,
	.send = group_send,
	.recv = tipc_recv,
};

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
	.shapes = PEER_CALLS,
	.traits = BENCH_NETWORK,
	.most = TIPC_MAX_USER_MSG_SIZE,
	.open = call_open,
	.connect = call_connect,
	.close = tipc_close,
	.send = call_send,
	.recv = tipc_recv,
};
