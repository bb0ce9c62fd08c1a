// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Core NATS. The library's flusher batches a stream; single messages bypass it. Subscriptions
 * have no pending limits, because exceeding one drops messages. nats-call is request/reply: a
 * request names the client's inbox, and the server publishes the reply there. nats-asap is the
 * same without the flusher, whose delay of 1 ms limits a few requests in flight.
 *
 * A confirmation is a flush, which proves only that the server has the message.
 */
#include <limits.h>
#include <stdio.h>

#include <nats/nats.h>

#include "peer.h"

#define PORT		4222	/* the next one has TLS */
#define BUFFER_BYTES	(256 << 10)
#define UNBUFFERED_RATE_MAX 10000	/* above it, a write per message overloads the sender */
#define TRAITS		(BENCH_NETWORK | BENCH_ENCRYPTS | BENCH_HEADERS | BENCH_BROKER)

static natsConnection *connection;
static natsSubscription *sub;
static natsInbox *inbox;	/* of nats-call's client */
static natsMsg *msg;		/* the message being received */

static int result(natsStatus status, const char *what)
{
	return status ? bench_fail(0, "NATS: %s: %s", what, natsStatus_GetText(status)) : 0;
}

/* It loads all certificates, which takes longer than connecting. */
static natsStatus use_tls(natsOptions *opts)
{
	return natsOptions_SetSecure(opts, true) ?: natsOptions_SkipServerVerification(opts, true);
}

static natsStatus dial(const struct bench_case *c)
{
	bool one_at_a_time = c->shape == BENCH_ROUNDTRIP || c->shape == BENCH_SINGLE || c->lone ||
			     c->shape == BENCH_CONFIRMED || c->shape == BENCH_CONNECTS ||
			     (c->shape == BENCH_PACED && c->rate <= UNBUFFERED_RATE_MAX);
	natsOptions *opts = NULL;
	natsStatus status;
	char url[64];

	snprintf(url, sizeof(url), "nats://%s:%d", peer_broker(c), PORT + c->encrypted);
	status = natsOptions_Create(&opts) ?:
		 natsOptions_SetURL(opts, url) ?:
		 natsOptions_SetAllowReconnect(opts, false) ?:
		 natsOptions_SetIOBufSize(opts, BUFFER_BYTES) ?:
		 natsOptions_SetSendAsap(opts, one_at_a_time || c->t == &bench_nats_asap) ?:
		 (c->encrypted ? use_tls(opts) : NATS_OK) ?:
		 natsConnection_Connect(&connection, opts);
	natsOptions_Destroy(opts);
	return status;
}

/* @group may be NULL. */
static int subscribe(const char *subject, const char *group)
{
	natsStatus status = group ?
		natsConnection_QueueSubscribeSync(&sub, connection, subject, group) :
		natsConnection_SubscribeSync(&sub, connection, subject);

	return result(status ?: natsSubscription_SetPendingLimits(sub, -1, -1) ?:
		      natsConnection_Flush(connection), "subscribe");
}

static int client_open(struct bench_end *e)
{
	int err = result(dial(e->c), "connect");

	if (err || !peer_receives(e))
		return err;
	return subscribe(e->c->topics ? BENCH_PREFIX ">" : peer_topic_in(e),
			 e->c->shape == BENCH_GROUP ? "g" : NULL);
}

static void client_close(struct bench_end *e)
{
	natsSubscription_Destroy(sub);
	natsConnection_Destroy(connection);
	natsInbox_Destroy(inbox);
}

/* @reply may be NULL. */
static natsStatus publish_with_headers(const char *subject, const char *reply, const void *data,
				       size_t len)
{
	const struct bench_header_set *set = &bench_header_sets[bench_header_set_nr(data)];
	natsMsg *out = NULL;
	natsStatus status = natsMsg_Create(&out, subject, reply, data, len);
	int i;

	for (i = 0; !status && i < BENCH_HEADER_COUNT; i++)
		status = natsMsgHeader_Set(out, bench_headers[i].name, set->value[i]);

	status = status ?: natsConnection_PublishMsg(connection, out);
	natsMsg_Destroy(out);
	return status;
}

static int check_headers(void)
{
	const char *value;
	int i, err = 0;

	for (i = 0; !err && i < BENCH_HEADER_COUNT; i++)
		err = result(natsMsgHeader_Get(msg, bench_headers[i].name, &value), "header") ?:
		      bench_check_header(natsMsg_GetData(msg), i, value, strlen(value));
	return err;
}

static int client_confirm(struct bench_end *e)
{
	return result(natsConnection_Flush(connection), "flush");
}

static int client_send(struct bench_end *e, const void *data, size_t len)
{
	const char *subject = e->c->topics ? bench_topic(e->c, data) : peer_topic_out(e);

	if (e->c->headers)
		return result(publish_with_headers(subject, NULL, data, len), "publish");
	return result(natsConnection_Publish(connection, subject, data, len), "publish");
}

static int client_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	int err = result(natsSubscription_NextMsg(&msg, sub, INT_MAX), "receive");

	if (err)
		return err;

	if (e->c->headers && e->who != BENCH_SENDER)
		err = check_headers();
	err = err ?: sink(arg, natsMsg_GetData(msg), natsMsg_GetDataLength(msg));
	natsMsg_Destroy(msg);
	return err;
}

const struct bench_transport bench_nats = {
	.name = "nats",
	.shapes = BENCH_MESSAGES | _BITUL(BENCH_GROUP) | _BITUL(BENCH_CONFIRMED),
	.traits = TRAITS | BENCH_TOPICS | BENCH_CROWDS,
	.servers = "nats-server",
	.open = client_open,
	.close = client_close,
	.send = client_send,
	.confirm = client_confirm,
	.recv = client_recv,
};

static int call_open(struct bench_end *e)
{
	if (e->who != BENCH_SENDER)
		return client_open(e);
	return result(dial(e->c) ?: natsInbox_Create(&inbox), "connect") ?:
	       subscribe(inbox, NULL);
}

static int call_send(struct bench_end *e, const void *data, size_t len)
{
	if (e->who == BENCH_SENDER && e->c->headers)
		return result(publish_with_headers(peer_topic_out(e), inbox, data, len), "request");
	if (e->who == BENCH_SENDER)
		return result(natsConnection_PublishRequest(connection, peer_topic_out(e), inbox,
							    data, len), "request");
	return result(natsConnection_Publish(connection, natsMsg_GetReply(msg), data, len),
		      "reply");
}

#define CALLS(title) {							\
	.name = title,							\
	.shapes = BENCH_CALLS,						\
	.traits = TRAITS | BENCH_QUEUES,				\
	.servers = "nats-server",					\
	.open = call_open,						\
	.close = client_close,						\
	.send = call_send,						\
	.recv = client_recv,						\
}

const struct bench_transport bench_nats_call = CALLS("nats-call");
const struct bench_transport bench_nats_asap = CALLS("nats-asap");

static int reconnect(struct bench_end *e, const void *data, size_t len)
{
	int err = result(dial(e->c), "connect") ?: subscribe(peer_topic_in(e), NULL);

	client_close(e);
	return err;
}

const struct bench_transport bench_nats_connect = {
	.name = "nats-connect",
	.shapes = _BITUL(BENCH_CONNECTS),
	.traits = BENCH_NETWORK | BENCH_ENCRYPTS,
	.servers = "nats-server",
	.send = reconnect,
};
