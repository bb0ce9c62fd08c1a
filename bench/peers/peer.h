/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The alternatives that dmring is compared with. Each has its own file, and is listed in
 * ../src/bench.h and ../src/main.c. servers.sh starts their servers.
 * A process has only one end, so a transport's state is static.
 */
#ifndef BENCH_PEER_H
#define BENCH_PEER_H

#include <sys/param.h>

#include "../src/bench.h"
#include "../src/headers.h"
#include "../src/topics.h"

#define PEER_DIR	"/run/bench"
#define PEER_GATEWAYS	"@(ringapp|" BENCH_DMRING_SERVERS ")"
#define PEER_QUEUE_BYTES	(8 << 20)

static inline bool peer_sends(const struct bench_end *e)
{
	return e->who == BENCH_SENDER || bench_has_replies(e->c);
}

static inline bool peer_receives(const struct bench_end *e)
{
	return e->who != BENCH_SENDER || bench_has_replies(e->c);
}

/* The number of ends on the other side, and the index of the @i-th of them */
static inline int peer_others(const struct bench_end *e)
{
	return e->who == BENCH_SENDER ? e->c->receivers : e->c->senders;
}

static inline int peer_other(const struct bench_end *e, int i)
{
	return e->who == BENCH_SENDER ? i : e->c->receivers + i;
}

/* Brokers need a topic even if the case has none. One letter costs them the least. */
static inline const char *peer_topic_of(const struct bench_case *c)
{
	return c->apart ? "a" : "s";
}

static inline const char *peer_topic_out(const struct bench_end *e)
{
	return e->who == BENCH_SENDER ? peer_topic_of(e->c) : "r";
}

static inline const char *peer_topic_in(const struct bench_end *e)
{
	return e->who == BENCH_SENDER ? "r" : peer_topic_of(e->c);
}

/* Queue depth in messages, limited to @most */
static inline int peer_depth(const struct bench_case *c, int most)
{
	return MIN(PEER_QUEUE_BYTES / (int)c->size, most);
}

/* Brokers are on the first host. */
static inline const char *peer_broker(const struct bench_case *c)
{
	return bench_host_address(c, 1);
}

/*
 * callback.c: peer_await() is the recv() of a library that calls back from its own threads.
 * The callback passes each message to peer_deliver(), which waits until the message is wanted.
 */
int peer_await(struct bench_end *e, __u64 max, bench_sink sink, void *arg);
void peer_deliver(const void *data, size_t len);

#endif /* BENCH_PEER_H */
