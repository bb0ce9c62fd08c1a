// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * nng, over ipc on one host and TCP between hosts. PUB and BUS drop messages when a receiver is
 * full, so there is one PUSH socket per receiver.
 */
#include <nng/nng.h>
#include <nng/protocol/pipeline0/pull.h>
#include <nng/protocol/pipeline0/push.h>

#include "peer.h"

#define DEPTH_MAX	8192	/* nng's limit */

static nng_socket pull, push[BENCH_RECEIVERS_MAX];

static int result(int status, const char *what)
{
	return status ? bench_fail(0, "nng: %s: %s", what, nng_strerror(status)) : 0;
}

static int pipeline_open(struct bench_end *e)
{
	if (!peer_receives(e))
		return 0;
	return result(nng_pull0_open(&pull) ?:
		      nng_socket_set_size(pull, NNG_OPT_RECVMAXSZ, 0) ?:
		      nng_listen(pull, peer_url(e->c, e->nr, e->c->hosts), NULL, 0), "listen");
}

static int dial(const struct bench_case *c, nng_socket *s, int nr)
{
	return nng_push0_open(s) ?:
	       nng_socket_set_int(*s, NNG_OPT_SENDBUF, peer_depth(c, DEPTH_MAX)) ?:
	       nng_dial(*s, peer_url(c, nr, c->hosts), NULL, 0);
}

static int pipeline_connect(struct bench_end *e)
{
	int i, status = 0;

	for (i = 0; !status && peer_sends(e) && i < peer_others(e); i++)
		status = dial(e->c, &push[i], peer_other(e, i));
	return result(status, "dial");
}

static void pipeline_close(struct bench_end *e)
{
	int i;

	for (i = 0; peer_sends(e) && i < peer_others(e); i++)
		nng_close(push[i]);
	if (peer_receives(e))
		nng_close(pull);
}

static int pipeline_send(struct bench_end *e, const void *data, size_t len)
{
	int i, status = 0;

	for (i = 0; !status && i < peer_others(e); i++)
		status = nng_send(push[i], (void *)data, len, 0);
	return result(status, "send");
}

static int pipeline_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	nng_msg *msg;
	int err = result(nng_recvmsg(pull, &msg, 0), "receive");

	if (err)
		return err;
	err = sink(arg, nng_msg_body(msg), nng_msg_len(msg));
	nng_msg_free(msg);
	return err;
}

const struct bench_transport bench_nng = {
	.name = "nng",
	.shapes = PEER_SHAPES,
	.traits = BENCH_NETWORK | BENCH_HELPERS,
	.open = pipeline_open,
	.connect = pipeline_connect,
	.close = pipeline_close,
	.send = pipeline_send,
	.recv = pipeline_recv,
};
