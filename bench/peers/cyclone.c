// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Cyclone DDS over UDP: reliable, with the history "keep all", so a writer blocks. Streams are
 * batched. Discovery uses only the interface of the end's address: loopback, or the bridge between
 * the namespaces. DDS has no subscription to a prefix of topics, so there is only one topic.
 */
#include <stdio.h>
#include <unistd.h>

#include <dds/dds.h>

#include "build/idl/sample.h"
#include "peer.h"

#define CONFIG	"<General><Interfaces><NetworkInterface address='%s' multicast='true'/>" \
		"</Interfaces></General>"
#define POLL_US	1000

static dds_entity_t endpoint;	/* the writer or the reader */

static int result(dds_return_t ret, const char *what)
{
	return ret < 0 ? bench_fail(0, "Cyclone DDS: %s: %s", what, dds_strretcode(ret)) : 0;
}

static void on_data(dds_entity_t reader, void *arg)
{
	static struct sample sample;	/* keeps its buffer */
	void *samples[] = { &sample };
	dds_sample_info_t info;
	dds_return_t n;

	while ((n = dds_take(reader, samples, &info, 1, 1)) > 0)
		if (info.valid_data)
			peer_deliver(sample.data._buffer, sample.data._length);
	if (result(n, "take"))
		_exit(1);
}

/* A function that gets an error in place of an entity returns that error. */
static dds_entity_t create_endpoint(const struct bench_end *e, dds_entity_t participant)
{
	dds_entity_t topic = dds_create_topic(participant, &sample_desc, "prices", NULL, NULL);
	dds_listener_t *listener = dds_create_listener(NULL);
	dds_qos_t *qos = dds_create_qos();
	dds_entity_t made;

	dds_qset_reliability(qos, DDS_RELIABILITY_RELIABLE, DDS_INFINITY);
	dds_qset_history(qos, DDS_HISTORY_KEEP_ALL, 0);
	dds_lset_data_available(listener, on_data);
	if (e->who == BENCH_SENDER)
		made = dds_create_writer(participant, topic, qos, NULL);
	else
		made = dds_create_reader(participant, topic, qos, listener);

	dds_delete_qos(qos);
	dds_delete_listener(listener);
	return made;
}

static int cyclone_open(struct bench_end *e)
{
	char config[256];
	int err;

	if (bench_is_remote(e->c))
		return bench_fail(0, "Cyclone DDS would send its discovery to the real network");

	snprintf(config, sizeof(config), CONFIG, bench_address(e->c, e->nr));
	err = result(dds_create_domain(0, config), "domain");
	if (err)
		return err;

	dds_write_set_batch(e->c->shape == BENCH_STREAM);
	endpoint = create_endpoint(e, dds_create_participant(0, NULL, NULL));
	return result(endpoint, "endpoint");
}

static int cyclone_connect(struct bench_end *e)
{
	dds_return_t n;

	do {
		usleep(POLL_US);
		n = e->who == BENCH_SENDER ? dds_get_matched_subscriptions(endpoint, NULL, 0) :
					     dds_get_matched_publications(endpoint, NULL, 0);
	} while (n >= 0 && n < peer_others(e));
	return result(n, "discovery");
}

static int cyclone_send(struct bench_end *e, const void *data, size_t len)
{
	const struct sample sample = { .data = { ._length = len, ._buffer = (void *)data } };

	return result(dds_write(endpoint, &sample), "write");
}

static int cyclone_flush(struct bench_end *e)
{
	if (e->c->shape == BENCH_STREAM)
		dds_write_flush(endpoint);
	return 0;
}

/* It has no close(): deleting a writer can wait a second for readers that have ended. */
const struct bench_transport bench_cyclone = {
	.name = "cyclone",
	.shapes = BENCH_ONE_WAY,
	.traits = BENCH_NETWORK | BENCH_BUFFERS | BENCH_ONE_TOPIC,
	.open = cyclone_open,
	.connect = cyclone_connect,
	.send = cyclone_send,
	.flush = cyclone_flush,
	.recv = peer_await,
};
