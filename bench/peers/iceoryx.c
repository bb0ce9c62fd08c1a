// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * iceoryx: a message is copied into a loaned chunk, as it is into dmring's slot, and read in
 * place. Publishers wait for slow subscribers, and subscribers sleep in a wait set.
 */
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <iceoryx_binding_c/api.h>

#include "peer.h"

#define DEPTH_MAX	256	/* iceoryx's limit */

static iox_pub_t pub;
static iox_sub_t sub;
static iox_ws_t wait_set;

static void offer(struct bench_end *e, const char *instance)
{
	static iox_pub_storage_t storage;
	iox_pub_options_t opts;

	iox_pub_options_init(&opts);
	opts.subscriberTooSlowPolicy = ConsumerTooSlowPolicy_WAIT_FOR_CONSUMER;
	pub = iox_pub_init(&storage, "bench", instance, peer_topic_out(e), &opts);
}

static void subscribe(struct bench_end *e, const char *instance)
{
	static iox_sub_storage_t storage;
	iox_sub_options_t opts;

	iox_sub_options_init(&opts);
	opts.queueCapacity = peer_depth(e->c, DEPTH_MAX);
	opts.queueFullPolicy = QueueFullPolicy_BLOCK_PRODUCER;
	sub = iox_sub_init(&storage, "bench", instance, peer_topic_in(e), &opts);
}

/* RouDi returns ports already connected. On any failure, iceoryx terminates the process. */
static int ports_open(struct bench_end *e)
{
	char name[32];

	iox_set_loglevel(Iceoryx_LogLevel_Warn);
	snprintf(name, sizeof(name), "bench-%d", getpid());
	iox_runtime_init(name);
	snprintf(name, sizeof(name), "%u", e->run);
	if (peer_sends(e))
		offer(e, name);
	if (peer_receives(e))
		subscribe(e, name);
	return 0;
}

static int make_wait_set(struct bench_end *e)
{
	static iox_ws_storage_t storage;
	int status;

	if (!sub)
		return 0;
	wait_set = iox_ws_init(&storage);
	status = iox_ws_attach_subscriber_state(wait_set, sub, SubscriberState_HAS_DATA, 0, NULL);
	return status == WaitSetResult_SUCCESS ? 0 : bench_fail(0, "iceoryx: attach: %d", status);
}

static void ports_close(struct bench_end *e)
{
	if (wait_set)
		iox_ws_deinit(wait_set);
	if (sub)
		iox_sub_deinit(sub);
	if (pub)
		iox_pub_deinit(pub);
}

static int ports_send(struct bench_end *e, const void *data, size_t len)
{
	void *chunk;
	int status = iox_pub_loan_chunk(pub, &chunk, len);

	if (status != AllocationResult_SUCCESS)
		return bench_fail(0, "iceoryx: loan: %d", status);
	memcpy(chunk, data, len);
	iox_pub_publish_chunk(pub, chunk);
	return 0;
}

/* The C binding does not report a chunk's length, so only the trailing tag verifies it. */
static int ports_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	iox_notification_info_t info;
	unsigned long missed;
	const void *chunk;
	int status, err;

	while ((status = iox_sub_take_chunk(sub, &chunk)) == ChunkReceiveResult_NO_CHUNK_AVAILABLE)
		iox_ws_wait(wait_set, &info, 1, &missed);
	if (status != ChunkReceiveResult_SUCCESS)
		return bench_fail(0, "iceoryx: take: %d", status);
	err = sink(arg, chunk, e->c->size);
	iox_sub_release_chunk(sub, chunk);
	return err;
}

const struct bench_transport bench_iceoryx = {
	.name = "iceoryx",
	.shapes = BENCH_MESSAGES,
	.traits = BENCH_DESTRUCTORS,
	.servers = "iox-roudi",
	.open = ports_open,
	.connect = make_wait_set,
	.close = ports_close,
	.send = ports_send,
	.recv = ports_recv,
};
