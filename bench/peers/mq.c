// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * POSIX message queues: one for each end that receives, far deeper than the default of 10.
 */
#include <errno.h>
#include <fcntl.h>
#include <mqueue.h>

#include <linux/dmring.h>

#include "peer.h"

#define DEPTH_MAX	1024

/* Indexed by end. The last queue is for the sender of a round trip. */
static mqd_t queue[BENCH_RECEIVERS_MAX + 1];
static int queues;

static void queues_close(struct bench_end *e)
{
	while (queues)
		mq_close(queue[--queues]);
}

static void queues_cleanup(const struct bench_case *c, void *shared)
{
	queues_close(NULL);
}

static int queues_prepare(const struct bench_case *c, void **shared)
{
	struct mq_attr attr = { .mq_maxmsg = peer_depth(c, DEPTH_MAX), .mq_msgsize = c->size };
	int err;

	for (queues = 0; queues <= c->receivers; queues++) {
		queue[queues] = mq_open("/bench", O_RDWR | O_CREAT | O_EXCL, 0600, &attr);
		if (queue[queues] >= 0 && !mq_unlink("/bench"))
			continue;
		err = bench_fail(errno, "cannot create a message queue");
		queues_close(NULL);
		return err;
	}
	return 0;
}

static int queues_send(struct bench_end *e, const void *data, size_t len)
{
	int i;

	for (i = 0; i < peer_others(e); i++)
		if (mq_send(queue[peer_other(e, i)], data, len, 0))
			return bench_fail(errno, "mq_send");
	return 0;
}

static int queues_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	static char buf[DMRING_MSG_MAX];
	ssize_t len = mq_receive(queue[e->nr], buf, sizeof(buf), NULL);

	return len < 0 ? bench_fail(errno, "mq_receive") : sink(arg, buf, len);
}

const struct bench_transport bench_mq = {
	.name = "mq",
	.shapes = PEER_SHAPES,
	.prepare = queues_prepare,
	.cleanup = queues_cleanup,
	.close = queues_close,
	.send = queues_send,
	.recv = queues_recv,
};
