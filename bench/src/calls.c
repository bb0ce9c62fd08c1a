// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Transport for dmring requests: receiver 0 is the server, and the sender is the client.
 *
 *   dmring-call   A round trip uses dmring_call(), which submits and waits in one system call.
 *                 Many requests in flight use dmring_call_start(). The server waits, answers
 *                 each pending request with dmring_reply(), and waits again.
 *   dmring-attach A round trip with dmring_call() and dmring_next().
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include <dmring.h>

#include "bench.h"

#define SERVICE		BENCH_SERVICE
#define HEADS		128	/* maximum header bytes of a request or reply */
#define SPACE_MIN	65536U
#define RETRY_US	1000

/**
 * struct caller - state of the client or the server
 * @r: membership
 * @cap: capability of the request being served
 * @asked: number of requests sent
 * @len: length of the reply to dmring_call(), until recv() delivers it
 * @reply: payload of that reply
 */
struct caller {
	struct dmring *r;
	__u64 cap;
	__u64 asked;
	size_t len;
	__u8 reply[];
};

static bool serves(const struct bench_end *e)
{
	return e->who != BENCH_SENDER;
}

/* Space for all requests in flight */
static __u32 space(const struct bench_case *c)
{
	__u64 want = (__u64)c->batch * (c->size + HEADS);
	__u32 n = SPACE_MIN;

	while (n < want && n < DMRING_SPACE_MAX)
		n *= 2;
	return n;
}

/* Repeat an empty request until the offer has reached this host. */
static int probe(struct dmring *r)
{
	ssize_t n;
	char none;

	while ((n = dmring_call(r, SERVICE, "", 0, &none, 0, -1)) == -ESRCH)
		usleep(RETRY_US);
	return n;
}

static int answer_probe(struct dmring *r)
{
	struct dmring_msg m;
	int err;

	do {
		err = dmring_wait(r, DMRING_WAIT_READ, 1, -1);
		if (!err)
			err = dmring_peek(r, &m);
		if (err == -EAGAIN)
			err = dmring_release(r) ?: -EAGAIN;
	} while (err == -EAGAIN);
	return err ?: dmring_reply(r, m.ref, "", 0) ?: dmring_release(r) ?: dmring_submit(r);
}

static int call_open(struct bench_end *e)
{
	struct caller *c = calloc(1, sizeof(*c) + e->c->size);
	struct dmring_opts opts = {
		.size = sizeof(opts),
		.flags = DMRING_CALLS | DMRING_SEND_ONLY |
			 (e->c->shape == BENCH_REQUESTS ? DMRING_BATCH : 0),
		.in_size = space(e->c),
		.out_size = space(e->c),
	};
	int err;

	if (!c)
		return bench_fail(ENOMEM, "buffer");
	e->priv = c;
	err = dmring_attach(&c->r, e->c->ring, &opts);
	if (!err && serves(e))
		err = dmring_offer(c->r, SERVICE, NULL);
	if (!err && e->c->hosts > 1)
		err = serves(e) ? answer_probe(c->r) : probe(c->r);
	return err ? bench_fail(-err, "ring %s: %s", e->c->ring, dmring_why()) : 0;
}

static void call_close(struct bench_end *e)
{
	struct caller *c = e->priv;

	dmring_detach(c->r);
	free(c);
}

static int start(struct caller *c, const void *data, size_t len)
{
	int err;

	do {
		err = dmring_call_start(c->r, SERVICE, data, len, c->asked, 0, -1);
		if (err != -EAGAIN)
			break;
		err = dmring_wait(c->r, DMRING_WAIT_WRITE, HEADS + len, -1);
	} while (!err);
	c->asked += !err;
	return err;
}

/* In a round trip, the reply has arrived when this returns; recv() delivers it. */
static int ask(struct bench_end *e, const void *data, size_t len)
{
	struct caller *c = e->priv;
	ssize_t n;

	if (e->c->shape == BENCH_REQUESTS)
		return start(c, data, len);
	n = dmring_call(c->r, SERVICE, data, len, c->reply, e->c->size, -1);
	if (n < 0)
		return n;
	c->len = n;
	return 0;
}

static int call_send(struct bench_end *e, const void *data, size_t len)
{
	struct caller *c = e->priv;
	int err = serves(e) ? dmring_reply(c->r, c->cap, data, len) : ask(e, data, len);

	return err ? bench_fail(-err, "%s: %s", serves(e) ? "reply" : "request", dmring_why()) : 0;
}

static int call_flush(struct bench_end *e)
{
	struct caller *c = e->priv;
	int err = dmring_submit(c->r);

	return err ? bench_fail(-err, "submit: %s", dmring_why()) : 0;
}

static int hand_over(struct caller *c, const struct dmring_msg *m, bench_sink sink, void *arg)
{
	if (m->error)
		return bench_fail(-m->error, "request failed");
	c->cap = m->ref;
	return sink(arg, m->data, m->len);
}

static int drain(struct caller *c, __u64 max, bench_sink sink, void *arg)
{
	struct dmring_msg m;
	int err = 0;

	while (max-- && !err) {
		err = dmring_peek(c->r, &m);
		if (!err)
			err = hand_over(c, &m, sink, arg);
	}
	if (err && err != -EAGAIN)
		return err;
	return dmring_release(c->r);
}

static int call_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	struct caller *c = e->priv;
	int err;

	if (!serves(e) && e->c->shape == BENCH_ROUNDTRIP)
		return sink(arg, c->reply, c->len);
	err = dmring_wait(c->r, DMRING_WAIT_READ, 1, -1);
	if (!err)
		err = drain(c, max, sink, arg);
	return err ? bench_fail(-err, "receive: %s", dmring_why()) : 0;
}

static int recv_next(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	struct caller *c = e->priv;
	const struct dmring_msg *m;
	int err;

	if (!serves(e))
		return call_recv(e, max, sink, arg);

	err = dmring_next(c->r, &m, -1) ?: hand_over(c, m, sink, arg);
	return err ? bench_fail(-err, "receive: %s", dmring_why()) : 0;
}

const struct bench_transport bench_dmring_attach = {
	.name = "dmring-attach",
	.shapes = _BITUL(BENCH_ROUNDTRIP),
	.traits = BENCH_NETWORK | BENCH_ENCRYPTS,
	.most = DMRING_DIRECT_MAX,
	.servers = BENCH_DMRING_SERVERS,
	.open = call_open,
	.close = call_close,
	.send = call_send,
	.recv = recv_next,
};

const struct bench_transport bench_dmring_call = {
	.name = "dmring-call",
	.shapes = BENCH_CALLS,
	.traits = BENCH_NETWORK | BENCH_ENCRYPTS | BENCH_QUEUES,
	.most = DMRING_DIRECT_MAX,
	.servers = BENCH_DMRING_SERVERS,
	.open = call_open,
	.close = call_close,
	.send = call_send,
	.flush = call_flush,
	.recv = call_recv,
};
