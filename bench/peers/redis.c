// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Redis, publish and subscribe: pipelined, with replies switched off, and over a Unix socket
 * on the server's own host.
 */
#include <hiredis/hiredis.h>

#include "peer.h"

#define PORT		6379
#define PIPELINE_BYTES	(64 << 10)

static redisContext *pub, *sub;
static size_t unsent;

static int fail(const redisContext *c)
{
	return bench_fail(0, "Redis: %s", c ? c->errstr : "out of memory");
}

static redisContext *dial(const struct bench_end *e)
{
	if (e->c->hosts && bench_host(e->c, e->nr) != 1)
		return redisConnect(peer_broker(e->c), PORT);
	return redisConnectUnix(PEER_DIR "/redis");
}

static int subscribe(struct bench_end *e)
{
	redisReply *reply;

	sub = dial(e);
	if (!sub || sub->err)
		return fail(sub);
	/* otherwise the buffer is freed and reallocated for each large message */
	sub->reader->maxbuf = 0;
	reply = redisCommand(sub, "SUBSCRIBE %s", peer_topic_in(e));
	if (!reply)
		return fail(sub);
	freeReplyObject(reply);
	return 0;
}

static int redis_open(struct bench_end *e)
{
	if (peer_sends(e)) {
		pub = dial(e);
		if (!pub || pub->err || redisAppendCommand(pub, "CLIENT REPLY OFF"))
			return fail(pub);
	}
	return peer_receives(e) ? subscribe(e) : 0;
}

static void redis_close(struct bench_end *e)
{
	redisFree(pub);
	redisFree(sub);
}

static int redis_flush(struct bench_end *e)
{
	int done = 0;

	unsent = 0;
	while (!done)
		if (redisBufferWrite(pub, &done))
			return fail(pub);
	return 0;
}

static int redis_send(struct bench_end *e, const void *data, size_t len)
{
	const char *word[3] = { "PUBLISH", peer_topic_out(e), data };
	const size_t length[3] = { sizeof("PUBLISH") - 1, 1, len };

	if (redisAppendCommandArgv(pub, ARRAY_SIZE(word), word, length))
		return fail(pub);
	unsent += len;
	return unsent >= PIPELINE_BYTES || e->c->shape == BENCH_ROUNDTRIP ? redis_flush(e) : 0;
}

static int redis_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	redisReply *reply;
	int err;

	if (redisGetReply(sub, (void **)&reply))
		return fail(sub);
	if (reply->type == REDIS_REPLY_ARRAY && reply->elements == 3)
		err = sink(arg, reply->element[2]->str, reply->element[2]->len);
	else
		err = bench_fail(0, "Redis: unexpected reply of type %d", reply->type);
	freeReplyObject(reply);
	return err;
}

const struct bench_transport bench_redis = {
	.name = "redis",
	.shapes = PEER_SHAPES,
	.traits = BENCH_NETWORK | BENCH_HELPERS | BENCH_BUFFERS,
	.open = redis_open,
	.close = redis_close,
	.send = redis_send,
	.flush = redis_flush,
	.recv = redis_recv,
};
