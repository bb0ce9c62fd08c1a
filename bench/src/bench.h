/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dmring-bench: benchmark cases, and the interface of a transport
 *
 *	stream, single, paced			round trip, requests
 *
 *	sender --+--> receiver 0		sender ----> receiver 0
 *	         +--> receiver 1		sender <---- receiver 0
 *	         +--> ...
 *
 * Each sender and receiver is a process, and is called an end.
 */
#ifndef BENCH_H
#define BENCH_H

#include <stdbool.h>
#include <stddef.h>

#include <linux/const.h>
#include <linux/types.h>

#include "common/bench/load.h"

#define ARRAY_SIZE(a)	(sizeof(a) / sizeof((a)[0]))
#define __printf(a, b)	__attribute((format(printf, a, b)))

#define BENCH_RECEIVERS_MAX	64
#define BENCH_ENDS_MAX		4096
#define BENCH_HOSTS_MAX		32
#define BENCH_SECOND		1000000000LL	/* ns */
#define BENCH_KEY		"entry/%010u"
#define BENCH_KEY_LEN		16
#define BENCH_CACHE_KEYS	1000
#define BENCH_SERVICE		"bench"
#define BENCH_DMRING_SERVERS	"@(dmring-host|dmring/*|ringd|ringctl-table)"
#define BENCH_GROUP_TOPIC	"work"	/* bench/guest binds it to BENCH_SERVICE */
#define BENCH_PORT		7300	/* of end 0 */
#define BENCH_SENDER		(-1)	/* bench_end.who of a sender */

enum bench_shape {
	BENCH_ROUNDTRIP,	/* blocking, one message in flight */
	BENCH_STREAM,		/* in batches, to all receivers */
	BENCH_REQUESTS,		/* with replies, one batch in flight */
	BENCH_SINGLE,		/* one message at a time to all other hosts, with long pauses */
	BENCH_PACED,		/* to all receivers at a fixed rate, however fast they are */
	BENCH_COMMITS,		/* no receivers; a send returns when a store has it on disk */
	BENCH_JOBS,		/* a stream of pipelined jobs to one worker */
	BENCH_GROUP,		/* a stream to a topic whose queue group has one worker */
	BENCH_CONFIRMED,	/* a stream whose sender waits for confirm() after each message */
	BENCH_CONNECTS,		/* no receivers; a send connects, subscribes and closes */
	BENCH_GETS,		/* no receivers; a send reads a key of a store, and checks it */
	BENCH_HITS,		/* the same with a cache that has the key */
	BENCH_SHAPES
};

#define BENCH_ONE_WAY	(_BITUL(BENCH_STREAM) | _BITUL(BENCH_SINGLE) | _BITUL(BENCH_PACED))
#define BENCH_MESSAGES	(_BITUL(BENCH_ROUNDTRIP) | BENCH_ONE_WAY)
#define BENCH_CALLS	(_BITUL(BENCH_ROUNDTRIP) | _BITUL(BENCH_REQUESTS))
#define BENCH_WORK	(_BITUL(BENCH_JOBS) | _BITUL(BENCH_GROUP))
#define BENCH_STORE	(_BITUL(BENCH_COMMITS) | _BITUL(BENCH_GETS))

struct bench_transport;

/**
 * struct bench_case - parameters of one measurement
 * @name: the case as "bench/compare -h" describes it
 * @t: the transport
 * @ring: the name of the ring, which must exist
 * @encrypted: the links between hosts are encrypted
 * @hosts: the number of hosts; see bench_host()
 * @shape: the traffic pattern
 * @senders: number of senders; each sends to all receivers
 * @receivers: number of receivers
 * @size: message size (bytes)
 * @batch: messages between two flushes, or requests in flight
 * @topics: number of topics, or 0 for messages without one; see topics.h
 * @headers: each message or request has three headers; see headers.h
 * @whole_headers: a receiver in C compares them as one text, and looks up none by its name
 * @rate: with BENCH_PACED, messages per second of each sender
 * @poisson: with BENCH_PACED, the pauses are random and not equal
 * @lone: each message is sent after the previous one has arrived everywhere, and after a pause
 * @confirmed: with @lone, the sender also waits for the transport's confirm()
 * @apart: the calls use a service of their own, so another case can run beside them
 * @silence: with @lone, the pause before the first measured message (seconds)
 * @shift: all ends are so many hosts further on
 * @count: the messages of each sender in a run that has no warm-up, or 0
 * @on_demand: after each run, make another for each byte on stdin
 */
struct bench_case {
	const char *name;
	const struct bench_transport *t;
	char ring[16];
	bool encrypted;
	int hosts;
	enum bench_shape shape;
	int senders;
	int receivers;
	size_t size;
	unsigned int batch;
	unsigned int topics;
	bool headers;
	bool whole_headers;
	unsigned int rate;
	bool poisson;
	bool lone;
	bool confirmed;
	bool apart;
	unsigned int silence;
	int shift;
	unsigned int count;
	bool on_demand;
};

/**
 * struct bench_end - one process's end of a transport
 * @c: the case
 * @who: BENCH_SENDER or the receiver's number
 * @nr: index among all ends: first the receivers, then the senders
 * @run: run ID, which keeps names distinct from those left by earlier runs
 * @shared: state created by the transport's prepare(), for all processes
 * @priv: private data of the transport
 */
struct bench_end {
	const struct bench_case *c;
	int who;
	int nr;
	unsigned int run;
	void *shared;
	void *priv;
};

enum bench_trait {
	BENCH_NETWORK = 1,	/* reaches other hosts */
	BENCH_ENCRYPTS = 2,
	BENCH_ONE_SENDER = 4,
	BENCH_MANY_RECEIVERS = 8,	/* may have more than BENCH_RECEIVERS_MAX receivers */
	BENCH_BUFFERS = 16,	/* sends when its buffer is full: only the last batch is flushed */
	BENCH_DESTRUCTORS = 32,	/* disconnects from its server in exit(), which is slow */
	BENCH_TOPICS = 64,
	BENCH_ONE_TOPIC = 128,
	BENCH_QUEUES = 256,	/* a client's send never waits for it to read the replies */
	BENCH_CROWDS = 512,	/* like BENCH_MANY_RECEIVERS, for a transport without a log */
	BENCH_EVEN = 1024,	/* paces messages only with equal pauses */
	BENCH_HEADERS = 2048,
	BENCH_ANSWERS = 4096,	/* its server's recv() answers the requests, in any order */
	BENCH_BROKER = 8192,	/* its confirm() says nothing about the receivers' hosts */
};

/**
 * struct bench_transport - a messaging mechanism to measure
 * @name: as given on the command line
 * @shapes: supported shapes, as bits (1 << BENCH_...)
 * @traits: flags from enum bench_trait
 * @most: largest message, 0 for no limit (bytes)
 * @servers: the process names of its daemons or brokers, as a pattern for FNM_EXTMATCH; may be NULL
 * @program: runs as the end, in place of all functions below; see languages.c. May be NULL
 * @address: the peer that @program connects to, or NULL for the ring
 * @prepare: called before the processes are created; may be NULL
 * @cleanup: called after the processes have exited; may be NULL
 * @open: called in each process; all are open before the first message. May be NULL
 * @connect: called in each process, once all are open; may be NULL
 * @close: called in each process; may be NULL
 * @send: send one message, waiting for space. In a stream, receivers need not see it before
 *        @flush. In a round trip and after requests, @recv is called next
 * @publish: replaces @send in a case with topics; may be NULL
 * @flush: end a batch; NULL if @send needs no flush
 * @confirm: wait until all hosts, or the broker, have the last message; may be NULL
 * @recv: wait for a message, then pass up to @max available messages to the sink. Also flushes
 *        what this end has sent
 *
 * All return 0, or print an error to stderr and return -errno.
 */
struct bench_transport {
	const char *name;
	unsigned int shapes;
	unsigned int traits;
	size_t most;
	const char *servers;
	const char *program;
	const char *address;
	int (*prepare)(const struct bench_case *c, void **shared);
	void (*cleanup)(const struct bench_case *c, void *shared);
	int (*open)(struct bench_end *e);
	int (*connect)(struct bench_end *e);
	void (*close)(struct bench_end *e);
	int (*send)(struct bench_end *e, const void *data, size_t len);
	int (*publish)(struct bench_end *e, const void *data, size_t len);
	int (*flush)(struct bench_end *e);
	int (*confirm)(struct bench_end *e);
	int (*recv)(struct bench_end *e, __u64 max, bench_sink sink, void *arg);
};

/* The alternatives in peers/ need libraries, so only dmring-compare has them. */
#define BENCH_PEER	__attribute((weak))

extern const struct bench_transport bench_dmring, bench_dmring_batch,
	bench_connect, bench_connect_call, bench_connect_job, bench_epoll, bench_epoll_call,
	bench_reconnect, bench_table, bench_cache,
	bench_dmring_call, bench_dmring_attach, bench_seqpacket, bench_tcp;
extern const struct bench_transport BENCH_PEER bench_cyclone, bench_iceoryx, bench_nats,
	bench_nats_asap, bench_nats_call, bench_redis, bench_tipc_call, bench_zenoh, bench_zeromq,
	bench_zeromq_call, bench_cxx, bench_etcd, bench_http, bench_http_events,
	bench_nats_connect, bench_nginx, bench_redis_gateway, bench_redis_get, bench_table_http;

/* languages.c: the transports that have a program, up to one without a name */
extern const struct bench_transport bench_languages[];

/* Executes the transport's program. Returns only on failure, with errno set. */
void bench_exec_program(const struct bench_end *e);

/* Reads the latencies that the program writes after each round. Returns 0 or -errno. */
int bench_collect(int fd, struct bench_samples *samples);

/* Print the message and strerror(@err) to stderr. Returns -@err, or -EPROTO if @err is 0. */
int bench_fail(int err, const char *format, ...)
	__printf(2, 3);

__u64 bench_now(void);	/* CLOCK_MONOTONIC, ns */

/* stores.c: the key of an end, which is valid until the next call */
const char *bench_key(const struct bench_end *e);
/* The value that a case of gets or hits stores first; it has the case's size. */
const char *bench_value(const struct bench_case *c);
/* Returns 0 if @value is bench_value(), or else -EBADMSG. */
int bench_check_value(const struct bench_case *c, const void *value, size_t len);
/* The keys of a cache, in turn. Stores the key's number in *@nr. */
const char *bench_next_cache_key(unsigned int *nr);

/* tcp.c: connect to @port on the host of end @nr. Returns a socket, or -errno. */
int bench_tcp_connect(const struct bench_case *c, int nr, int port);

/*
 * ends.c: the processes of a run, and their places. With three hosts:
 *
 *	host 1          host 2          host 3
 *	sender 0        sender 1        sender 2
 *	receiver 2      receiver 1      receiver 0
 *
 * So 1:2 is a broadcast to the other hosts, and 2:1 comes from the other hosts. A round trip
 * or a job goes from host 1 to host 2, in a ring of any size.
 */

/* The addresses of real hosts, or NULL for the network namespaces that bench/guest creates */
extern const char *bench_real_hosts[BENCH_HOSTS_MAX];

static inline int bench_ends(const struct bench_case *c)
{
	return c->receivers + c->senders;
}

static inline bool bench_has_replies(const struct bench_case *c)
{
	return _BITUL(c->shape) & BENCH_CALLS;
}

static inline bool bench_has_worker(const struct bench_case *c)
{
	return _BITUL(c->shape) & BENCH_WORK;
}

static inline bool bench_is_remote(const struct bench_case *c)
{
	return c->hosts > 1 && bench_real_hosts[0];
}

/* The host of end @nr, counted from 1, and its IPv4 address, which is valid until the next call */
int bench_host(const struct bench_case *c, int nr);
const char *bench_address(const struct bench_case *c, int nr);
const char *bench_host_address(const struct bench_case *c, int host);

/* The main function of an end's process. Returns 0 or -errno. */
typedef int (*bench_role)(struct bench_end *e, void *arg);

/* Run a process for each end, until all exit or one fails. Returns 0 or -errno. */
int bench_processes(const struct bench_case *c, bench_role role, void *arg);

/*
 * Start the end as another program: with ssh on its real host, or as the transport's program.
 * Returns a socket to its stdin and stdout, or -errno.
 */
int bench_start_remote(const struct bench_end *e);

/*
 * timed.c: runs of a fixed duration
 */

enum bench_counter { BENCH_BUSY_NS, BENCH_SYSCALLS, BENCH_SWITCHES, BENCH_COUNTERS };

/* Count system calls and context switches on CPU 0. @tracepoint is the ID of sys_enter. */
int bench_open_counters(unsigned int tracepoint);
/* The busy time of all CPUs has a resolution of 10 ms. Both return 0 or -errno. */
int bench_read_counters(__s64 values[BENCH_COUNTERS]);

/* cpu.c: the CPU time of the processes that @t had at the first call. Returns 0 or -errno. */
int bench_read_cpu_time(const struct bench_transport *t, __s64 *ns);

/**
 * struct bench_timing - the outcome of a run
 * @messages: total of all senders
 * @begin: time of the first message (CLOCK_MONOTONIC, ns)
 * @ns: from the first message until the last receiver had the last message
 * @counted: by how much each counter has grown in that period. With BENCH_PACED and on
 *           dmring-host, the busy time is that of bench_read_cpu_time()
 * @samples: from a send until a receiver had the message; with BENCH_SINGLE the last receiver. For
 *           a lone message, until all ends were done with it
 */
struct bench_timing {
	__u64 messages;
	__u64 begin;
	__u64 ns;
	__s64 counted[BENCH_COUNTERS];
	struct bench_samples samples;
};

/* Gets the outcome of a run, in the first sender. Returns 1 for a further run, 0, or -errno. */
typedef int (*bench_report)(const struct bench_case *c, struct bench_timing *timing);

/* Runs of about @ns each, by the same processes. Returns 0 or -errno. */
int bench_timed(const struct bench_case *c, __u64 ns, bench_report report);
/* Be the end @nr that bench_start_remote() has started. Returns 0 or -errno. */
int bench_serve_remote(const struct bench_case *c, int nr);

/*
 * cell.c: a case on one transport
 */

/**
 * struct bench_cell - a case on one transport
 * @c: the case
 * @bystanders: number of idle members in the ring
 * @bystander_flags: their attach flags
 * @failed: a run has failed
 */
struct bench_cell {
	struct bench_case c;
	int bystanders;
	__u32 bystander_flags;
	bool failed;
};

/* Set all but the transport from @name, which is not copied. Returns 0 or -errno. */
int bench_cell_parse(struct bench_cell *cell, const char *name);

/* Whether the transport supports the case */
bool bench_cell_possible(const struct bench_cell *cell);

/* Make a run of about @ns, and print its result as one line of JSON. Returns 0 or -errno. */
int bench_cell_run(const struct bench_cell *cell, __u64 ns);

#endif /* BENCH_H */
