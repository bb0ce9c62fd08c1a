/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The alternatives that dmring is compared with. Each has its own file, and is listed here, in
 * main.c and in comparison/cases.py. servers.sh starts their servers.
 * A process has only one end, so a transport's state is static.
 */
#ifndef BENCH_PEER_H
#define BENCH_PEER_H

#include <linux/const.h>

#include "../src/bench.h"

#define PEER_SHAPES	(_BITUL(BENCH_ROUNDTRIP) | _BITUL(BENCH_STREAM))
#define PEER_CALLS	(_BITUL(BENCH_ROUNDTRIP) | _BITUL(BENCH_REQUESTS))
#define PEER_DIR	"/run/bench"
#define PEER_PORT	7300	/* of end 0 */

extern const struct bench_transport bench_iceoryx;
extern const struct bench_transport bench_iceoryx_spin;
extern const struct bench_transport bench_nats;
extern const struct bench_transport bench_nats_call;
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

/* One case on one transport */

/*
 * timed.c: Runs of fixed duration
 */

#define BENCH_SENDERS_MAX	64
#define BENCH_TIMED_SIZE_MIN	32
#define BENCH_DELAYS_MAX	2048	/* of one run */

/**
 * struct bench_timing - the outcome of a run
 * @messages: total of all senders
 * @begin: time of the first message (CLOCK_MONOTONIC, ns)
 * @ns: from the first message until the last receiver had the last message
 * @cpu_ns: non-idle CPU time in that period, with a resolution of 10 ms
 */
struct bench_timing {
	__u64 messages;
	__u64 begin;
	__u64 ns;
	__u64 cpu_ns;
};

/* One run of about @ns; adds up to BENCH_DELAYS_MAX to @delays. 0 or -errno. */
int bench_timed(const struct bench_case *c, __u64 ns, struct bench_timing *timing,
		struct bench_samples *delays);

/*
 * cell.c: One case on one transport
 */

#define BENCH_RUNS_MAX	32

/**
 * struct bench_cell - a case on one transport, and its runs
 * @name: name of the case
 * @c: the case, parsed from @name
 * @encrypted: the case uses the ring that runs through WireGuard
 * @bystanders: number of idle members in the ring
 * @bystander_flags: their attach flags
 * @failed: a run failed, so the results are invalid
 * @runs: number of completed runs
 * @timing: result of each run
 * @delays: latency samples of all runs
 */
struct bench_cell {
	const char *name;
	struct bench_case c;
	bool encrypted;
	int bystanders;
	__u32 bystander_flags;
	bool failed;
	unsigned int runs;
	struct bench_timing timing[BENCH_RUNS_MAX];
	struct bench_samples delays;
};

/* Set all but the transport from @name, which is not copied. Returns 0 or -errno. */
int bench_cell_parse(struct bench_cell *cell, const char *name);

/* Whether the transport supports the case */
bool bench_cell_possible(const struct bench_cell *cell);

/* Add a run of about @ns. Returns 0 or -errno. */
int bench_cell_run(struct bench_cell *cell, __u64 ns);

/* The caller owns the object. */
struct json_object *bench_cell_json(struct bench_cell *cell);

#endif /* BENCH_PEER_H */
