// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Transports whose ends are the Go, Node.js and asyncio programs of bench/languages
 *
 *	PROGRAM dmring|nats RING|URL NUMBER RECEIVERS SIZE IN_FLIGHT RATE WARM_UP WORK
 *
 * The end whose NUMBER equals RECEIVERS is the sender. It makes calls if IN_FLIGHT is not 0, and
 * otherwise publishes, at full speed if RATE is 0. WORK is "jobs" or "group" for these cases, in
 * which the receiver is a worker, and otherwise "none". Python has only those cases and calls.
 *
 * The steps of timed.c arrive on stdin, and a byte on stdout confirms each. After a round, the
 * number of latencies and their values in ns follow. All numbers are 64 bits, little-endian.
 * In STEP_CONNECT, the ends warm up their runtimes with WARM_UP messages or concurrent calls.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench.h"

#define NATS_URL	"nats://127.0.0.1:4224"	/* see start_nats_cluster() */
#define WARM_UP_CALLS	20000
#define WARM_UP_STREAM	200000	/* fills a ring's log once */

#define STREAMS		(_BITUL(BENCH_STREAM) | _BITUL(BENCH_PACED))
#define TRAITS		(BENCH_NETWORK | BENCH_ONE_SENDER | BENCH_ONE_TOPIC | BENCH_EVEN)

static unsigned int in_flight(const struct bench_case *c)
{
	if (!bench_has_replies(c))
		return 0;
	return c->shape == BENCH_ROUNDTRIP ? 1 : c->batch;
}

static const char *work(const struct bench_case *c)
{
	if (!bench_has_worker(c))
		return "none";
	return c->shape == BENCH_JOBS ? "jobs" : "group";
}

static int warm_up(const struct bench_case *c)
{
	return bench_has_replies(c) || bench_has_worker(c) ? WARM_UP_CALLS : WARM_UP_STREAM;
}

/* A transport's name is that of its language, with "-nats" for NATS. */
static void exec_end(const struct bench_end *e)
{
	const struct bench_case *c = e->c;
	int len = strcspn(c->t->name, "-");
	bool is_nats = c->t->name[len];
	char command[256];

	snprintf(command, sizeof(command),
		 "LD_LIBRARY_PATH=ulib exec bench/languages/%.*s-end %s %s %d %d %zu %u %u %d %s",
		 len, c->t->name, is_nats ? "nats" : "dmring", is_nats ? NATS_URL : c->ring,
		 e->nr, c->receivers, c->size, in_flight(c), c->rate, warm_up(c), work(c));
	execl("/bin/sh", "sh", "-c", command, NULL);
}

static bool read_all(int fd, void *data, size_t len)
{
	return !len || recv(fd, data, len, MSG_WAITALL) == (ssize_t)len;
}

static void raise_to(__s64 *shared, __s64 value)
{
	__s64 old = 0;

	while (old < value && !__atomic_compare_exchange_n(shared, &old, value, false,
							   __ATOMIC_RELAXED, __ATOMIC_RELAXED))
		;
}

/* All receivers report the same messages, and the last arrival counts. */
static int collect(int fd, struct bench_samples *samples)
{
	__s64 delay[BENCH_DELAYS_MAX];
	__u64 count, i;

	if (!read_all(fd, &count, sizeof(count)) || count > BENCH_DELAYS_MAX ||
	    !read_all(fd, delay, count * sizeof(*delay)))
		return bench_fail(EPROTO, "cannot read the latencies of an end");

	for (i = 0; i < count; i++)
		raise_to(&samples->delay[i], delay[i]);
	if (count)
		__atomic_store_n(&samples->count, count, __ATOMIC_RELAXED);
	return 0;
}

#define LANGUAGE(transport, processes, more) {			\
	.name = transport,					\
	.shapes = BENCH_CALLS | _BITUL(BENCH_GROUP) | (more),	\
	.traits = TRAITS,					\
	.servers = "@(" processes ")",				\
	.exec = exec_end,					\
	.collect = collect,					\
}

#define OURS	"|" BENCH_DMRING_SERVERS
#define JOBS	_BITUL(BENCH_JOBS)

const struct bench_transport bench_go = LANGUAGE("go", "go-end" OURS, STREAMS | JOBS);
const struct bench_transport bench_go_nats = LANGUAGE("go-nats", "go-end|nats-server", STREAMS);
const struct bench_transport bench_node = LANGUAGE("node", "node-end" OURS, STREAMS | JOBS);
const struct bench_transport bench_node_nats =
	LANGUAGE("node-nats", "node-end|nats-server", STREAMS);
const struct bench_transport bench_asyncio = LANGUAGE("asyncio", "asyncio-end" OURS, JOBS);
const struct bench_transport bench_asyncio_nats =
	LANGUAGE("asyncio-nats", "asyncio-end|nats-server", 0);
