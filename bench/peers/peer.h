/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The alternatives that dmring is compared with. Each has its own file, and is listed here, in
 * main.c and in comparison/cases.py. servers.sh starts their servers.
 * A process has only one end, so a transport's state is static.
 */
#ifndef BENCH_PEER_H
#define BENCH_PEER_H

#include <linux/const.h>

#include "../src/ends.h"

#define PEER_SHAPES	(_BITUL(BENCH_ROUNDTRIP) | _BITUL(BENCH_STREAM))
#define PEER_CALLS	(_BITUL(BENCH_ROUNDTRIP) | _BITUL(BENCH_REQUESTS))
#define PEER_DIR	"/run/bench"
#define PEER_PORT	7300	/* of end 0 */

extern const struct bench_transport bench_corosync;
extern const struct bench_transport bench_iceoryx;
extern const struct bench_transport bench_iceoryx_spin;
extern const struct bench_transport bench_mq;
extern const struct bench_transport bench_nats;
extern const struct bench_transport bench_nats_call;
extern const struct bench_transport bench_nng;
extern const struct bench_transport bench_redis;
extern const struct bench_transport bench_tcp_relay;
extern const struct bench_transport bench_tipc;
extern const struct bench_transport bench_tipc_call;
extern const struct bench_transport bench_zeromq_call;
extern const struct bench_transport bench_zeromq_ipc;
extern const struct bench_transport bench_zeromq_tcp;

static inline bool peer_sends(const struct bench_end *e)
{
	return e->who == BENCH_SENDER || e->c->shape != BENCH_STREAM;
}

static inline bool peer_receives(const struct bench_end *e)
{
	return e->who != BENCH_SENDER || e->c->shape != BENCH_STREAM;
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

/* Topics are one letter, since brokers carry them with every message. */
static inline const char *peer_topic_out(const struct bench_end *e)
{
	return e->who == BENCH_SENDER ? "s" : "r";
}

static inline const char *peer_topic_in(const struct bench_end *e)
{
	return e->who == BENCH_SENDER ? "r" : "s";
}

/* Queue depth in messages, limited to @most */
int peer_depth(const struct bench_case *c, int most);

/* The IPv4 address or the URL ("tcp://…", "ipc://…") of end @nr; valid until the next call */
const char *peer_address(const struct bench_case *c, int nr);
const char *peer_url(const struct bench_case *c, int nr, bool tcp);

/* Brokers are on the host of the first sender. */
static inline const char *peer_broker(const struct bench_case *c)
{
	return peer_address(c, c->receivers);
}

#endif /* BENCH_PEER_H */
