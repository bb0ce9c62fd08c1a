// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ZeroMQ, publish and subscribe. Unlike PUB, XPUB can block at the high-water mark instead of
 * dropping, and reports subscriptions. The I/O thread batches messages. zeromq-call sends requests
 * from a DEALER to a ROUTER. On one host both use Unix sockets.
 *
 * A topic is the start of the message's only frame, which is cheaper than a frame of its own.
 */
#include <errno.h>
#include <stdio.h>

#include <zmq.h>

#include "peer.h"

#define HWM_MAX	10000

static void *context, *pub, *sub;
static zmq_msg_t msg;
static zmq_msg_t client;	/* routing ID of the request being served */

static int fail(const char *what)
{
	return bench_fail(0, "ZeroMQ: %s: %s", what, zmq_strerror(errno));
}

static int set(void *socket, int option, int value)
{
	return zmq_setsockopt(socket, option, &value, sizeof(value));
}

static const char *url(const struct bench_end *e, int nr)
{
	static char text[64];

	if (e->c->hosts > 1)
		snprintf(text, sizeof(text), "tcp://%s:%d", bench_address(e->c, nr),
			 BENCH_PORT + nr);
	else
		snprintf(text, sizeof(text), "ipc://" PEER_DIR "/end-%d", nr);
	return text;
}

static int open_context(void)
{
	context = zmq_ctx_new();
	if (!context || zmq_ctx_set(context, ZMQ_BLOCKY, 0) || zmq_msg_init(&msg) ||
	    zmq_msg_init(&client))
		return fail("context");
	return 0;
}

static int zeromq_open(struct bench_end *e)
{
	int err = open_context();

	if (err || !peer_sends(e))
		return err;
	pub = zmq_socket(context, ZMQ_XPUB);
	if (!pub || set(pub, ZMQ_XPUB_NODROP, 1) || set(pub, ZMQ_XPUB_VERBOSE, 1) ||
	    set(pub, ZMQ_SNDHWM, peer_depth(e->c, HWM_MAX)) || zmq_bind(pub, url(e, e->nr)))
		return fail("publisher");
	return 0;
}

static int subscribe(struct bench_end *e)
{
	int i;

	sub = zmq_socket(context, ZMQ_SUB);
	if (!sub || set(sub, ZMQ_RCVHWM, peer_depth(e->c, HWM_MAX)) ||
	    zmq_setsockopt(sub, ZMQ_SUBSCRIBE, BENCH_PREFIX, e->c->topics ? BENCH_PREFIX_LEN : 0))
		return fail("subscriber");
	for (i = 0; i < peer_others(e); i++)
		if (zmq_connect(sub, url(e, peer_other(e, i))))
			return fail("connect");
	return 0;
}

static int zeromq_connect(struct bench_end *e)
{
	int i, err = peer_receives(e) ? subscribe(e) : 0;

	for (i = 0; !err && pub && i < peer_others(e); i++)
		if (zmq_msg_recv(&msg, pub, 0) < 0)
			err = fail("subscription");
	return err;
}

static void zeromq_close(struct bench_end *e)
{
	zmq_msg_close(&msg);
	zmq_msg_close(&client);
	if (pub)
		zmq_close(pub);
	if (sub && sub != pub)
		zmq_close(sub);
	zmq_ctx_term(context);
}

static int zeromq_publish(struct bench_end *e, const void *data, size_t len)
{
	const char *topic = bench_topic(e->c, data);
	zmq_msg_t frame;

	if (zmq_msg_init_size(&frame, BENCH_TOPIC_LEN + len))
		return fail("message");

	memcpy(mempcpy(zmq_msg_data(&frame), topic, BENCH_TOPIC_LEN), data, len);
	return zmq_msg_send(&frame, pub, 0) < 0 ? fail("send") : 0;
}

static int zeromq_send(struct bench_end *e, const void *data, size_t len)
{
	return zmq_send(pub, data, len, 0) < 0 ? fail("send") : 0;
}

static int zeromq_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	int len = zmq_msg_recv(&msg, sub, 0);
	const char *frame = zmq_msg_data(&msg);

	if (len < 0)
		return fail("receive");
	if (!e->c->topics)
		return sink(arg, frame, len);

	return sink(arg, frame + BENCH_TOPIC_LEN, len - BENCH_TOPIC_LEN) ?:
	       bench_check_topic(e->c, frame + BENCH_TOPIC_LEN, frame, BENCH_TOPIC_LEN);
}

const struct bench_transport bench_zeromq = {
	.name = "zeromq",
	.shapes = BENCH_MESSAGES,
	.traits = BENCH_NETWORK | BENCH_TOPICS | BENCH_CROWDS,
	.open = zeromq_open,
	.connect = zeromq_connect,
	.close = zeromq_close,
	.send = zeromq_send,
	.publish = zeromq_publish,
	.recv = zeromq_recv,
};

/* One socket sends and receives. Without a high-water mark, the ROUTER drops nothing. */
static int call_open(struct bench_end *e)
{
	bool serves = e->who != BENCH_SENDER;
	int err = open_context();

	if (err)
		return err;
	pub = zmq_socket(context, serves ? ZMQ_ROUTER : ZMQ_DEALER);
	sub = pub;
	if (!pub || set(pub, ZMQ_SNDHWM, 0) || (serves && zmq_bind(pub, url(e, 0))))
		return fail("socket");
	return 0;
}

static int call_connect(struct bench_end *e)
{
	return e->who == BENCH_SENDER && zmq_connect(pub, url(e, 0)) ? fail("connect") : 0;
}

static int call_send(struct bench_end *e, const void *data, size_t len)
{
	if (e->who != BENCH_SENDER && zmq_msg_send(&client, pub, ZMQ_SNDMORE) < 0)
		return fail("send");
	return zeromq_send(e, data, len);
}

static int call_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	if (e->who != BENCH_SENDER && zmq_msg_recv(&client, sub, 0) < 0)
		return fail("receive");
	return zeromq_recv(e, max, sink, arg);
}

const struct bench_transport bench_zeromq_call = {
	.name = "zeromq-call",
	.shapes = BENCH_CALLS,
	.traits = BENCH_NETWORK | BENCH_QUEUES,
	.open = call_open,
	.connect = call_connect,
	.close = zeromq_close,
	.send = call_send,
	.recv = call_recv,
};
