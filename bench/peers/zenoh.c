// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Zenoh in peer mode, with a declared publisher for each topic, which blocks on congestion.
 * Scouting is off: receivers listen, and senders connect to them. On one host they use Unix sockets
 * and shared memory. Namespaces could share memory too, but real hosts cannot, so there it is off.
 * The default pool of 16 MiB exceeds the usual RLIMIT_MEMLOCK, and Zenoh would then use no pool.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include <zenoh.h>

#include "peer.h"

#define CONFIG	"{ mode: 'peer', listen: { endpoints: [%s] },"					\
		"  connect: { endpoints: [%s], timeout_ms: 10000, exit_on_failure: true },"	\
		"  scouting: { multicast: { enabled: false }, gossip: { enabled: false } },"	\
		"  transport: { shared_memory: { enabled: %s,"					\
		"    transport_optimization: { pool_size: 4194304 } } } }"
#define ENDPOINT_MAX	64

static z_owned_session_t session;
static z_owned_publisher_t publishers[BENCH_TOPICS_MAX];

static int result(z_result_t ret, const char *what)
{
	return ret < 0 ? bench_fail(0, "Zenoh: %s: error %d", what, ret) : 0;
}

/* Writes an element of a list, and returns its length. */
static int print_endpoint(char *to, const struct bench_case *c, int nr)
{
	if (c->hosts == 1)
		return snprintf(to, ENDPOINT_MAX, "'unixsock-stream/" PEER_DIR "/zenoh-%d',", nr);
	return snprintf(to, ENDPOINT_MAX, "'tcp/%s:%d',", bench_address(c, nr), BENCH_PORT + nr);
}

static int open_session(const struct bench_case *c, const char *listen, const char *connect)
{
	z_owned_config_t config;
	char *text;
	int err;

	if (asprintf(&text, CONFIG, listen, connect, c->hosts == 1 ? "true" : "false") < 0)
		return bench_fail(ENOMEM, "Zenoh");

	zc_init_log_from_env_or("off");
	err = result(zc_config_from_str(&config, text), "configuration");
	free(text);
	return err ?: result(z_open(&session, z_move(config), NULL), "open");
}

/* Only a payload that has arrived in fragments is copied. */
static void on_sample(z_loaned_sample_t *sample, void *arg)
{
	const z_loaned_bytes_t *payload = z_sample_payload(sample);
	z_owned_slice_t copy;
	z_view_slice_t view;

	if (z_bytes_get_contiguous_view(payload, &view) == Z_OK) {
		peer_deliver(z_slice_data(z_loan(view)), z_slice_len(z_loan(view)));
		return;
	}

	z_bytes_to_slice(payload, &copy);
	peer_deliver(z_slice_data(z_loan(copy)), z_slice_len(z_loan(copy)));
	z_drop(z_move(copy));
}

static int zenoh_open(struct bench_end *e)
{
	z_owned_closure_sample_t callback;
	char endpoint[ENDPOINT_MAX];
	z_view_keyexpr_t key;
	int err;

	if (e->who == BENCH_SENDER)
		return 0;

	print_endpoint(endpoint, e->c, e->nr);
	err = open_session(e->c, endpoint, "");
	if (err)
		return err;

	z_closure(&callback, on_sample, NULL, NULL);
	z_view_keyexpr_from_str_unchecked(&key, e->c->topics ? "prices/**" : "prices/0000");
	return result(z_declare_background_subscriber(z_loan(session), z_loan(key),
						      z_move(callback), NULL), "subscribe");
}

static int declare_publisher(unsigned int topic)
{
	z_publisher_options_t options;
	z_view_keyexpr_t key;
	char name[32];

	snprintf(name, sizeof(name), "prices/%04u", topic);
	z_view_keyexpr_from_str_unchecked(&key, name);

	z_publisher_options_default(&options);
	options.congestion_control = Z_CONGESTION_CONTROL_BLOCK;
	return result(z_declare_publisher(z_loan(session), &publishers[topic], z_loan(key),
					  &options), "publisher");
}

static int zenoh_connect(struct bench_end *e)
{
	char endpoints[BENCH_RECEIVERS_MAX * ENDPOINT_MAX], *end = endpoints;
	unsigned int topic;
	int nr, err;

	if (e->who != BENCH_SENDER)
		return 0;

	for (nr = 0; nr < e->c->receivers; nr++)
		end += print_endpoint(end, e->c, nr);
	err = open_session(e->c, "", endpoints);

	for (topic = 0; !err && topic < MAX(e->c->topics, 1); topic++)
		err = declare_publisher(topic);
	return err;
}

static void zenoh_close(struct bench_end *e)
{
	z_drop(z_move(session));
}

/* A put has serialised the payload when it returns, so the payload needs no copy. */
static int zenoh_send(struct bench_end *e, const void *data, size_t len)
{
	unsigned int topic = bench_topic_nr(e->c, data);
	z_owned_bytes_t payload;

	return result(z_bytes_from_static_buf(&payload, (void *)data, len) ?:
		      z_publisher_put(z_loan(publishers[topic]), z_move(payload), NULL), "put");
}

const struct bench_transport bench_zenoh = {
	.name = "zenoh",
	.shapes = BENCH_ONE_WAY,
	.traits = BENCH_NETWORK | BENCH_TOPICS | BENCH_DESTRUCTORS,
	.open = zenoh_open,
	.connect = zenoh_connect,
	.close = zenoh_close,
	.send = zenoh_send,
	.recv = peer_await,
};
