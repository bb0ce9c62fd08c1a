// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Redis, publish and subscribe: pipelined, with replies switched off, and over a Unix socket
 * on the server's own host. A confirmation is the reply to PUBLISH.
 *
 *   gateway     the same clients, each at the Redis gateway of its own host
 *   redis-get   GET, as a cache for a language that has no standard one
 */
#include <hiredis/hiredis.h>
#include <openssl/ssl.h>

#include "peer.h"

#define PORT		6379	/* the next one has TLS */
#define GATEWAY_PORT	6390	/* see start_gateway() */
#define PIPELINE_BYTES	(64 << 10)

/* Debian 12's hiredis has no TLS. With @tls, it only formats and parses. */
static struct client {
	redisContext *c;
	SSL *tls;
} pub, sub;
static size_t unsent;

static int fail(const struct client *of)
{
	return bench_fail(0, "Redis: %s", of->c && of->c->err ? of->c->errstr : "no connection");
}

static bool dial(const struct bench_end *e, struct client *to)
{
	bool is_local = bench_host(e->c, e->nr) == 1;

	if (e->c->t == &bench_redis_gateway)
		to->c = redisConnect("127.0.0.1", GATEWAY_PORT);
	else if (is_local && !bench_is_remote(e->c))
		to->c = redisConnectUnix(PEER_DIR "/redis");
	else
		to->c = redisConnect(peer_broker(e->c), PORT + e->c->encrypted);
	if (!to->c || to->c->err)
		return false;
	/* otherwise the buffer is freed and reallocated for each large message */
	to->c->reader->maxbuf = 0;
	if (is_local || !e->c->encrypted)
		return true;
	to->tls = SSL_new(SSL_CTX_new(TLS_client_method()));
	return to->tls && SSL_set_fd(to->tls, to->c->fd) && SSL_connect(to->tls) > 0;
}

static int write_commands(struct client *to)
{
	int done = 0;

	if (to->tls) {
		done = SSL_write(to->tls, to->c->obuf, sdslen(to->c->obuf));
		sdsclear(to->c->obuf);
		return done < 0 ? fail(to) : 0;
	}
	while (!done)
		if (redisBufferWrite(to->c, &done))
			return fail(to);
	return 0;
}

/* Returns NULL on failure. */
static redisReply *read_reply(void)
{
	static char data[16 << 10];
	void *reply = NULL;
	int len;

	if (!sub.tls)
		return redisGetReply(sub.c, &reply) ? NULL : reply;
	while (!redisGetReplyFromReader(sub.c, &reply) && !reply) {
		len = SSL_read(sub.tls, data, sizeof(data));
		if (len <= 0 || redisReaderFeed(sub.c->reader, data, len))
			break;
	}
	return reply;
}

static int subscribe(struct bench_end *e)
{
	redisReply *reply = NULL;

	if (dial(e, &sub) && !redisAppendCommand(sub.c, "SUBSCRIBE %s", peer_topic_in(e)) &&
	    !write_commands(&sub))
		reply = read_reply();
	freeReplyObject(reply);
	return reply ? 0 : fail(&sub);
}

static int redis_open(struct bench_end *e)
{
	bool is_mute = peer_sends(e) && e->c->shape != BENCH_CONFIRMED;

	if (peer_sends(e) && !dial(e, &pub))
		return fail(&pub);
	if (is_mute && redisAppendCommand(pub.c, "CLIENT REPLY OFF"))
		return fail(&pub);
	return peer_receives(e) ? subscribe(e) : 0;
}

static void redis_close(struct bench_end *e)
{
	redisFree(pub.c);
	redisFree(sub.c);
}

static int redis_flush(struct bench_end *e)
{
	unsent = 0;
	return write_commands(&pub);
}

static int redis_send(struct bench_end *e, const void *data, size_t len)
{
	const char *word[3] = { "PUBLISH", peer_topic_out(e), data };
	const size_t length[3] = { sizeof("PUBLISH") - 1, 1, len };

	if (redisAppendCommandArgv(pub.c, ARRAY_SIZE(word), word, length))
		return fail(&pub);
	unsent += len;
	return unsent >= PIPELINE_BYTES || e->c->shape == BENCH_ROUNDTRIP ? redis_flush(e) : 0;
}

static int redis_confirm(struct bench_end *e)
{
	redisReply *reply;
	int type;

	unsent = 0;
	if (redisGetReply(pub.c, (void **)&reply))
		return fail(&pub);

	type = reply->type;
	freeReplyObject(reply);
	return type == REDIS_REPLY_INTEGER ? 0 : bench_fail(0, "Redis: PUBLISH has failed");
}

static int redis_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	redisReply *reply = read_reply();
	int err;

	if (!reply)
		return fail(&sub);
	if (reply->type == REDIS_REPLY_ARRAY && reply->elements == 3)
		err = sink(arg, reply->element[2]->str, reply->element[2]->len);
	else
		err = bench_fail(0, "Redis: unexpected reply of type %d", reply->type);
	freeReplyObject(reply);
	return err;
}

#define PUBSUB(title, more, processes) {					\
	.name = title,								\
	.shapes = BENCH_MESSAGES | _BITUL(BENCH_CONFIRMED),			\
	.traits = BENCH_NETWORK | BENCH_BUFFERS | BENCH_ONE_TOPIC | (more),	\
	.servers = processes,							\
	.open = redis_open,							\
	.close = redis_close,							\
	.send = redis_send,							\
	.flush = redis_flush,							\
	.confirm = redis_confirm,						\
	.recv = redis_recv,							\
}

const struct bench_transport bench_redis =
	PUBSUB("redis", BENCH_ENCRYPTS | BENCH_BROKER, "redis-server");
const struct bench_transport bench_redis_gateway = PUBSUB("gateway", 0, PEER_GATEWAYS);

static int get_open(struct bench_end *e)
{
	redisReply *reply = NULL;

	if (dial(e, &pub))
		reply = redisCommand(pub.c, "SET %s %b", bench_key(e), bench_value(e->c),
				     e->c->size);
	freeReplyObject(reply);
	return reply ? 0 : fail(&pub);
}

static int get(struct bench_end *e, const void *data, size_t len)
{
	redisReply *reply = redisCommand(pub.c, "GET %s", bench_key(e));
	int err = reply ? bench_check_value(e->c, reply->str, reply->len) : fail(&pub);

	freeReplyObject(reply);
	return err;
}

const struct bench_transport bench_redis_get = {
	.name = "redis-get",
	.shapes = _BITUL(BENCH_HITS),
	.traits = BENCH_NETWORK,
	.servers = "redis-server",
	.open = get_open,
	.close = redis_close,
	.send = get,
};
