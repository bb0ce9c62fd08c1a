// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Corosync's closed process groups, with a daemon on each host. Only members may send, and they
 * receive every message. In a stream, a thread of the sender discards them, as in cpgbench.
 */
#include <stdio.h>
#include <sys/uio.h>
#include <unistd.h>

#include <corosync/cpg.h>

#include "peer.h"

#define PAUSE_US	1000	/* retry interval; a busy daemon offers no event to wait for */

static cpg_handle_t handle;
static __u32 self;
static int members;

/* Arguments of the recv() in progress */
static bench_sink taker;
static void *taker_arg;
static int taker_err;

static int result(cs_error_t status, const char *what)
{
	return status == CS_OK ? 0 : bench_fail(0, "Corosync: %s: %s", what, cs_strerror(status));
}

static void deliver(cpg_handle_t h, const struct cpg_name *group, __u32 node, __u32 pid,
		    void *data, size_t len)
{
	if (taker && pid != self)
		taker_err = taker(taker_arg, data, len);
}

static void change(cpg_handle_t h, const struct cpg_name *group,
		   const struct cpg_address *all, size_t n_all,
		   const struct cpg_address *left, size_t n_left,
		   const struct cpg_address *joined, size_t n_joined)
{
	members = n_all;
}

static int group_open(struct bench_end *e)
{
	cpg_callbacks_t callbacks = { .cpg_deliver_fn = deliver, .cpg_confchg_fn = change };
	int err = result(cpg_initialize(&handle, &callbacks), "initialize");
	struct cpg_name name = {};
	cs_error_t status;

	if (err)
		return err;
	self = getpid();
	name.length = snprintf(name.value, sizeof(name.value), "bench-%u", e->run);
	while ((status = cpg_join(handle, &name)) == CS_ERR_TRY_AGAIN)
		usleep(PAUSE_US);
	return result(status, "join");
}

static void *discard(void *arg)
{
	if (result(cpg_dispatch(handle, CS_DISPATCH_BLOCKING), "dispatch"))
		_exit(1);
	return NULL;
}

static int group_connect(struct bench_end *e)
{
	pthread_t thread;
	int err = 0;

	while (!err && members < bench_ends(e->c))
		err = result(cpg_dispatch(handle, CS_DISPATCH_ONE), "members");
	if (err || peer_receives(e))
		return err;
	err = pthread_create(&thread, NULL, discard, NULL);
	return err ? bench_fail(err, "cannot create a thread") : 0;
}

/* A handle that the thread uses is only released when the process exits. */
static void group_close(struct bench_end *e)
{
	if (peer_receives(e))
		cpg_finalize(handle);
}

static int group_send(struct bench_end *e, const void *data, size_t len)
{
	struct iovec iov = { (void *)data, len };
	cs_error_t status;

	while ((status = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &iov, 1)) == CS_ERR_TRY_AGAIN)
		usleep(PAUSE_US);
	return result(status, "send");
}

static int group_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	taker = sink;
	taker_arg = arg;
	return result(cpg_dispatch(handle, CS_DISPATCH_ONE), "receive") ?: taker_err;
}

const struct bench_transport bench_corosync = {
	.name = "corosync",
	.shapes = PEER_SHAPES,
	.traits = BENCH_NETWORK | BENCH_HELPERS,
	.open = group_open,
	.connect = group_connect,
	.close = group_close,
	.send = group_send,
	.recv = group_recv,
};
