// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Transports whose ends are the programs of bench/languages
 *
 *	PROGRAM SYSTEM RING|URL NUMBER RECEIVERS SIZE IN_FLIGHT RATE WARM_UP WORK [NAME STEM]...
 *
 * The end whose NUMBER equals RECEIVERS is the sender. It makes calls if IN_FLIGHT is not 0, and
 * otherwise publishes, at full speed if RATE is 0. WORK is the word that work() has for any other
 * shape, or "none". Each NAME and STEM is a header; see headers.h.
 *
 * The steps of timed.c arrive on stdin, and a byte on stdout confirms each. After a round, the
 * number of latencies and their values in ns follow. All numbers are 64 bits, little-endian.
 * In STEP_CONNECT, Go and Node.js warm up with WARM_UP operations; calls are then concurrent.
 */
#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench.h"
#include "headers.h"

#define NATS_URL	"nats://127.0.0.1:4224"	/* see start_nats_cluster() */
#define ZEROMQ_URL	"tcp://10.9.1.1:7299"	/* the sender binds it */
#define REDIS_HOST	"10.9.1.1"
#define WARM_UP_BYTES	(16 << 20)

static unsigned int in_flight(const struct bench_case *c)
{
	if (!bench_has_replies(c))
		return 0;
	return c->shape == BENCH_ROUNDTRIP ? 1 : c->batch;
}

static const char *work(const struct bench_case *c)
{
	static const char *const words[BENCH_SHAPES] = {
		[BENCH_JOBS] = "jobs", [BENCH_GROUP] = "group", [BENCH_CONFIRMED] = "confirmed",
		[BENCH_CONNECTS] = "connect", [BENCH_GETS] = "get", [BENCH_COMMITS] = "put",
		[BENCH_HITS] = "hit",
	};

	return words[c->shape] ?: "none";
}

/* The rounds of timed.c warm up too, but a compiler at run time needs more than short ones do. */
static size_t warm_up(const struct bench_case *c)
{
	static const size_t counts[BENCH_SHAPES] = {
		[BENCH_PACED] = 200000, [BENCH_STREAM] = 20000, [BENCH_JOBS] = 10000,
		[BENCH_GROUP] = 10000, [BENCH_ROUNDTRIP] = 3000, [BENCH_REQUESTS] = 3000,
		[BENCH_CONFIRMED] = 500, [BENCH_GETS] = 3000, [BENCH_HITS] = 20000,
	};

	return MIN(counts[c->shape] ?: 1, WARM_UP_BYTES / c->size);
}

void bench_exec_program(const struct bench_end *e)
{
	const struct bench_case *c = e->c;
	char *command;
	size_t len;
	FILE *f = open_memstream(&command, &len);
	int i;

	if (!f)
		return;

	fprintf(f, "LD_LIBRARY_PATH=ulib exec bench/languages/%s %s %d %d %zu %u %u %zu %s",
		c->t->program, c->t->address ?: c->ring, e->nr, c->receivers, c->size,
		in_flight(c), c->rate, warm_up(c), work(c));
	for (i = 0; c->headers && i < BENCH_HEADER_COUNT; i++)
		fprintf(f, " '%s' '%s'", bench_headers[i].name, bench_headers[i].stem);

	if (!fclose(f))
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
int bench_collect(int fd, struct bench_samples *samples)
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

#define END(transport, command, peer, processes, cases, more) {			\
	.name = transport,							\
	.shapes = cases,							\
	.traits = BENCH_NETWORK | BENCH_ONE_SENDER | BENCH_ONE_TOPIC | BENCH_EVEN | (more),	\
	.servers = "@(" processes ")",						\
	.program = command,							\
	.address = peer,							\
}

#define OURS	"|" BENCH_DMRING_SERVERS
#define STREAM	_BITUL(BENCH_STREAM)
#define PACED	_BITUL(BENCH_PACED)
#define CALL	_BITUL(BENCH_ROUNDTRIP)
#define JOBS	_BITUL(BENCH_JOBS)
#define HITS	_BITUL(BENCH_HITS)
/* What NATS has too, and all that a package of ours has */
#define COMMON	(STREAM | BENCH_CALLS | _BITUL(BENCH_GROUP) | _BITUL(BENCH_CONFIRMED) |	\
		 _BITUL(BENCH_CONNECTS))
#define ALL	(COMMON | JOBS | BENCH_STORE | HITS)

#define DMRING(transport, command, processes, cases) \
	END(transport, command, NULL, processes OURS, cases, BENCH_HEADERS)
#define NATS(transport, command, processes, cases) \
	END(transport, command, NATS_URL, processes "|nats-server", cases, BENCH_HEADERS)
/* The Python program only feeds a tool and checks its output, so its CPU time does not count. */
#define TOOL(transport, command, processes, cases) \
	END(transport, command, NULL, processes, cases, BENCH_HEADERS)

const struct bench_transport bench_languages[] = {
	DMRING("go", "go-end dmring", "go-end", ALL | PACED),
	NATS("go-nats", "go-end nats", "go-end", COMMON | PACED),
	DMRING("node", "node-end dmring", "node-end", ALL | PACED),
	NATS("node-nats", "node-end nats", "node-end", COMMON | PACED),
	DMRING("python", "python-end blocking", "python-end", ALL),
	DMRING("python-handler", "python-end handler", "python-end", STREAM),
	DMRING("asyncio", "python-end asyncio", "python-end", ALL),
	NATS("asyncio-nats", "python-end nats", "python-end", COMMON),
	END("pyzmq", "python-end pyzmq", ZEROMQ_URL, "python-end", STREAM | CALL, 0),
	END("cachetools", "python-end cachetools", NULL, "python-end", HITS, 0),
	TOOL("ringctl", "python-end ringctl", "ringctl" OURS, STREAM | CALL | JOBS),
	TOOL("recv", "python-end recv", "ringctl", STREAM),
	TOOL("recv-json", "python-end recv-json", "ringctl", STREAM),
	END("redis-cli", "python-end redis-cli", REDIS_HOST, "redis-*", STREAM | CALL, 0),
	{ },
};
