/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The requests between "ringctl bench" and "ringctl bench serve"
 *
 * A server names its service in its status. For each test, the client asks it for a session, which
 * is a process with a connection of its own. Topics and services have random names, so runs never
 * mix. A test consists of rounds, and all requests but the first go to the session:
 *
 *	START  CLOCK...  { BEGIN  the load  END  CLOCK... }  QUIT
 *
 * Numbers have the sender's byte order. A host with another order rejects the magic number.
 */
#ifndef CTL_BENCH_PROTOCOL_H
#define CTL_BENCH_PROTOCOL_H

#include <stdio.h>
#include <string.h>

#include <dmring.h>

#include "common/bench/load.h"

/* Includes the version. No message of the load starts with it. */
#define BENCH_MAGIC		0xff62656e63680001ULL
#define BENCH_STATUS		"ringctl bench serve "	/* followed by the service */
#define BENCH_NAME_SIZE		sizeof("bench.0123456789abcdef")
/* A topic travels with each message, so it has the same length as those of bench/compare. */
#define BENCH_TOPIC_SIZE	sizeof("bench.01234")
#define BENCH_TIMEOUT_MAX_MS	600000

enum bench_op {
	BENCH_OP_START,
	BENCH_OP_CLOCK,		/* the reply is CLOCK_MONOTONIC, as an __s64 (ns) */
	BENCH_OP_BEGIN,
	BENCH_OP_END,		/* the reply is a struct bench_round */
	BENCH_OP_QUIT,
};

/**
 * struct bench_request - a request that is not part of the load
 * @magic: BENCH_MAGIC
 * @op: enum bench_op
 * @timeout_ms: START: the client's timeout for each step
 * @session: START: the ID of the session's service
 * @topic: START: the ID of the topic to receive, or 0 to answer calls
 * @size: START: of each message (bytes)
 * @count: END: the messages sent since START. The reply waits until all have arrived.
 */
struct bench_request {
	__u64 magic;
	__u32 op;
	__u32 timeout_ms;
	__u64 session;
	__u64 topic;
	__u64 size;
	__u64 count;
};

/**
 * struct bench_cpu - CPU time (ns)
 * @own: of this process, with the library's thread
 * @host: of dmring-host or the ring's kernel thread; negative if that is not visible
 */
struct bench_cpu {
	__s64 own;
	__s64 host;
};

/* What a session has measured since BEGIN */
struct bench_round {
	struct bench_cpu cpu;
	struct bench_samples samples;
};

/* Writes the name of a service to @to, and returns @to. */
static inline char *bench_name(char to[BENCH_NAME_SIZE], __u64 id)
{
	snprintf(to, BENCH_NAME_SIZE, "bench.%016llx", id);
	return to;
}

/* Writes the name of a topic to @to, and returns @to. It has the highest 25 bits of @id. */
static inline char *bench_topic_name(char to[BENCH_TOPIC_SIZE], __u64 id)
{
	static const char digits[] = "0123456789abcdefghijklmnopqrstuv";

	memcpy(to, "bench.01234", BENCH_TOPIC_SIZE);
	for (char *digit = strchr(to, '0'); *digit; digit++, id <<= 5)
		*digit = digits[id >> 59];
	return to;
}

/* Copies the request @m to @to. Returns false if it is no struct bench_request of this version. */
static inline bool bench_request_read(struct bench_request *to, const struct dmring_msg *m)
{
	if (m->len != sizeof(*to))
		return false;

	memcpy(to, m->data, sizeof(*to));
	return to->magic == BENCH_MAGIC;
}

#endif /* CTL_BENCH_PROTOCOL_H */
