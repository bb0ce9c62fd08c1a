// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Transports for dmring messages. Members have the default sizes, and read in the log.
 *
 *   dmring        dmring_send_wait() or dmring_publish_wait() per message
 *   dmring-batch  dmring_reserve() and dmring_commit() per message, dmring_submit() per batch;
 *                 in a round trip, dmring_wait() submits and waits in one system call
 */
#include <errno.h>
#include <string.h>

#include <dmring.h>

#include "bench.h"
#include "topics.h"

#define BATCHED_MAX	8192	/* bytes; the input space must hold several messages */

static int ring_open(struct bench_end *e)
{
	struct dmring_opts opts = { .size = sizeof(opts) };
	struct dmring *r;
	int err;

	if (e->c->shape == BENCH_ROUNDTRIP)
		opts.flags |= DMRING_NO_ECHO;
	else if (e->who == BENCH_SENDER)
		opts.flags |= DMRING_SEND_ONLY;
	err = dmring_attach(&r, e->c->ring, &opts);
	if (err)
		return bench_fail(-err, "ring %s: %s", e->c->ring, dmring_why());
	e->priv = r;

	if (e->c->topics && e->who != BENCH_SENDER)
		err = dmring_subscribe(r, BENCH_PREFIX, BENCH_PREFIX_LEN, DMRING_PREFIX);
	return err ? bench_fail(-err, "subscribe: %s", dmring_why()) : 0;
}

static void ring_close(struct bench_end *e)
{
	dmring_detach(e->priv);
}

static int room(struct dmring *r, size_t len, void **buf)
{
	int err;

	for (;;) {
		err = dmring_reserve(r, len, buf);
		if (err != -EAGAIN)
			return err;
		err = dmring_wait(r, DMRING_WAIT_WRITE, len, -1);
		if (err)
			return err;
	}
}

static int ring_commit(struct bench_end *e, const void *data, size_t len)
{
	void *buf;
	int err = room(e->priv, len, &buf);

	if (!err) {
		memcpy(buf, data, len);
		err = dmring_commit(e->priv, len);
	}
	return err ? bench_fail(-err, "send: %s", dmring_why()) : 0;
}

static int ring_submit(struct bench_end *e)
{
	int err = dmring_submit(e->priv);

	return err ? bench_fail(-err, "submit: %s", dmring_why()) : 0;
}

static int ring_send(struct bench_end *e, const void *data, size_t len)
{
	int err = dmring_send_wait(e->priv, data, len, -1);

	return err ? bench_fail(-err, "send: %s", dmring_why()) : 0;
}

static int ring_publish(struct bench_end *e, const void *data, size_t len)
{
	const char *topic = bench_topic(e->c, data);
	int err = dmring_publish_wait(e->priv, topic, BENCH_TOPIC_LEN, data, len, -1);

	return err ? bench_fail(-err, "publish: %s", dmring_why()) : 0;
}

static int ring_confirm(struct bench_end *e)
{
	__u64 last = dmring_accepted(e->priv);
	int err = dmring_confirm(e->priv, last, last, -1);

	return err ? bench_fail(-err, "confirm: %s", dmring_why()) : 0;
}

/*
 * Read the available messages in place, then release them.
 * Inline with a constant @has_topics, so that plain messages do not pay for the check.
 */
static __always_inline int drain(struct bench_end *e, __u64 max, bench_sink sink, void *arg,
				 bool has_topics)
{
	struct dmring *r = e->priv;
	struct dmring_msg m;
	int err = 0;

	while (max-- && !err) {
		err = dmring_peek(r, &m);
		if (err == -EAGAIN)
			break;
		if (!err && has_topics)
			err = bench_check_ring_topic(e->c, &m);
		if (!err)
			err = sink(arg, m.data, m.len);
	}
	if (err && err != -EAGAIN)
		return err;
	return dmring_release(r);
}

static int ring_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	int err = dmring_wait(e->priv, DMRING_WAIT_READ, 1, -1);

	if (!err)
		err = e->c->topics ? drain(e, max, sink, arg, true) :
				     drain(e, max, sink, arg, false);
	return err ? bench_fail(-err, "receive: %s", dmring_why()) : 0;
}

const struct bench_transport bench_dmring = {
	.name = "dmring",
	.shapes = BENCH_MESSAGES,
	.traits = BENCH_NETWORK | BENCH_ENCRYPTS | BENCH_MANY_RECEIVERS | BENCH_TOPICS,
	.servers = BENCH_DMRING_SERVERS,
	.open = ring_open,
	.close = ring_close,
	.send = ring_send,
	.publish = ring_publish,
	.confirm = ring_confirm,
	.recv = ring_recv,
};

const struct bench_transport bench_dmring_batch = {
	.name = "dmring-batch",
	.shapes = BENCH_MESSAGES,
	.traits = BENCH_NETWORK | BENCH_ENCRYPTS | BENCH_MANY_RECEIVERS,
	.most = BATCHED_MAX,
	.servers = BENCH_DMRING_SERVERS,
	.open = ring_open,
	.close = ring_close,
	.send = ring_commit,
	.flush = ring_submit,
	.recv = ring_recv,
};
