/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dmring-bench: benchmark cases, and the interface of a transport
 *
 *	stream, fan-out				round trip
 *
 *	sender --+--> receiver 0		sender ----> receiver 0
 *	         +--> receiver 1		sender <---- receiver 0
 *	         +--> ...
 *
 *	requests: round trips with many in flight; receiver 0 replies in order
 *
 * The sender and each receiver are separate processes. Every message starts and ends with its
 * sequence number. A wrong number or length fails the run, so loss, duplication and reordering
 * are all detected.
 */
#ifndef BENCH_H
#define BENCH_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>

#include <linux/types.h>

#define ARRAY_SIZE(a)	(sizeof(a) / sizeof((a)[0]))
#define __printf(a, b)	__attribute((format(printf, a, b)))

#define BENCH_RECEIVERS_MAX	64
#define BENCH_SIZE_MAX		65536
#define BENCH_SENDER		(-1)	/* bench_end.who of a sender */

enum bench_shape {
	BENCH_ROUNDTRIP,	/* blocking, one message in flight */
	BENCH_STREAM,		/* in batches, to all receivers */
	BENCH_REQUESTS,		/* with replies, one batch in flight */
};

struct bench_transport;
struct dmring;

/**
 * struct bench_case - parameters of one measurement
 * @t: the transport
 * @shape: the traffic pattern
 * @senders: number of senders; each sends to all receivers
 * @receivers: number of receivers
 * @hosts: the processes are spread over several hosts, see bench_host()
 * @size: message size (bytes)
 * @batch: messages between two flushes, or requests in flight
 * @count: number of timed messages
 * @warm: number of untimed warm-up messages
 */
struct bench_case {
	const struct bench_transport *t;
	enum bench_shape shape;
	int senders;
	int receivers;
	bool hosts;
	size_t size;
	unsigned int batch;
	__u64 count;
	__u64 warm;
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

/* Called for each received message; @data is valid until it returns. */
typedef int (*bench_sink)(void *arg, const void *data, size_t len);

enum bench_trait {
	BENCH_NETWORK = 1,	/* reaches other hosts */
	BENCH_HELPERS = 2,	/* library threads or a server also need a CPU */
	BENCH_ONE_SENDER = 4,
	BENCH_MANY_RECEIVERS = 8,	/* may have more than BENCH_RECEIVERS_MAX receivers */
	BENCH_BUFFERS = 16,	/* sends when its buffer is full: only the last batch is flushed */
	BENCH_DESTRUCTORS = 32,	/* disconnects from its server in exit(), which is slow */
	BENCH_RING = 64,	/* uses the ring that bench_opts names */
};

/**
 * struct bench_transport - a messaging mechanism to measure
 * @name: as given with -t
 * @shapes: supported shapes, as bits (1 << BENCH_...)
 * @traits: flags from enum bench_trait
 * @most: largest message, 0 for no limit (bytes)
 * @prepare: called before the processes are created; may be NULL
 * @cleanup: called after the processes have exited; may be NULL
 * @open: called in each process; all are open before the first message. May be NULL in peers/
 * @connect: called in each process of dmring-compare, once all are open; may be NULL
 * @close: called in each process
 * @send: send one message, waiting for space. In a stream, receivers need not see it before
 *        @flush. In a round trip and after requests, @recv is called next
 * @flush: end a batch; NULL if @send needs no flush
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
	int (*prepare)(const struct bench_case *c, void **shared);
	void (*cleanup)(const struct bench_case *c, void *shared);
	int (*open)(struct bench_end *e);
	int (*connect)(struct bench_end *e);
	void (*close)(struct bench_end *e);
	int (*send)(struct bench_end *e, const void *data, size_t len);
	int (*flush)(struct bench_end *e);
	int (*recv)(struct bench_end *e, __u64 max, bench_sink sink, void *arg);
};

/* Transports of "measure", listed in main.c. Those in peers/ are only for dmring-compare. */
extern const struct bench_transport bench_dmring;
extern const struct bench_transport bench_dmring_send;
extern const struct bench_transport bench_dmring_poll;
extern const struct bench_transport bench_dmring_call;
extern const struct bench_transport bench_seqpacket;
extern const struct bench_transport bench_seqpacket_mmsg;
extern const struct bench_transport *const bench_transports[];

/**
 * struct bench_options - command-line options
 * @ring: the ring to use; it must exist and block senders ("slow block")
 * @transports: comma-separated names, NULL for all
 * @icount: time is instructions, on one CPU
 * @size: the only message size to measure, 0 for all (bytes)
 * @receivers: the only number of receivers to measure, 0 for all
 * @shape: the only shape to measure, -1 for all
 * @repeat: number of runs of each case
 * @scale: length of each case, in percent of the default
 * @remote: for "measure": the processes are on different hosts, see bench_host()
 * @json: output file, or NULL
 * @members: number of members, for "memory"
 * @seconds: duration of "idle"
 * @netns: for "hosts": comma-separated network namespaces
 */
struct bench_options {
	const char *ring;
	const char *transports;
	bool icount;
	unsigned int size;
	unsigned int receivers;
	int shape;
	unsigned int repeat;
	unsigned int scale;
	bool remote;
	const char *json;
	unsigned int members;
	unsigned int seconds;
	const char *netns;
};

extern struct bench_options bench_opts;

/* Run a case once and store the time per message (ns). Returns 0 or -errno. */
int bench_run(const struct bench_case *c, double *per_msg);

/* The commands. Each returns an exit status. */
int bench_measure(void);
int bench_idle(void);
int bench_memory(void);
int bench_hosts(void);

/* Split "a,b,c" in place. Returns the number of parts, or a negative value. */
int bench_list(char *list, char **part, int most);

/* Parse a number from 1 to 1,000,000. Returns 0 or -errno. */
int bench_number(const char *text, unsigned int *to);

/* Returns @status, or 1 if writing to stdout failed. */
int bench_finish(int status);

/* Enter a network namespace created by "ip netns". Returns 0 or -errno. */
int bench_enter(const char *netns);

/* Attach with the default options. Exits on failure. */
struct dmring *bench_attach(const char *ring);

/* Repeat an empty request until the offer of @service has reached this host. 0 or -errno. */
int bench_probe(struct dmring *r, const char *service);

/* Print the message and strerror(@err) to stderr. Returns -@err, or -EPROTO if @err is 0. */
int bench_fail(int err, const char *format, ...)
	__printf(2, 3);

__u64 bench_now(void);	/* CLOCK_MONOTONIC, ns */

/*
 * The processes of a run and their placement on the hosts that bench/guest creates:
 *
 *	host 1          host 2          host 3
 *	sender 0        sender 1        sender 2
 *	receiver 2      receiver 1      receiver 0
 *
 * So 1:2 is a broadcast to the other hosts, and 2:1 comes from the other hosts. A round trip
 * goes from host 1 to host 2, in a ring of any size.
 */

#define BENCH_ENDS_MAX	4096
#define BENCH_HOSTS	3
#define BENCH_NETNS	"bench-%d"
#define BENCH_ADDRESS	"10.9.1.%d"

static inline int bench_ends(const struct bench_case *c)
{
	return c->receivers + c->senders;
}

static inline int bench_host(const struct bench_case *c, int nr)
{
	if (c->shape != BENCH_STREAM)
		return nr < c->receivers ? 2 : 1;
	if (nr < c->receivers)
		return BENCH_HOSTS - nr % BENCH_HOSTS;
	return 1 + (nr - c->receivers) % BENCH_HOSTS;
}

/* Move this process to @host, counted from 1. Returns 0 or -errno. */
int bench_enter_host(int host);

/* The main function of an end's process. Returns 0 or -errno. */
typedef int (*bench_role)(struct bench_end *e, void *arg);

/* Run a process for each end, until all exit or one fails. Returns 0 or -errno. */
int bench_processes(const struct bench_case *c, bench_role role, void *arg);

/* Zeroed shared memory, freed with munmap(). On failure, prints an error and returns NULL. */
void *bench_share(size_t size);

/* A barrier for all ends. It is never destroyed, because that would wait for killed processes. */
void bench_barrier_init(pthread_barrier_t *barrier, const struct bench_case *c);

/*
 * Output: a table during the run, and JSON at the end
 */

/**
 * struct bench_result - result of a case
 * @c: the case
 * @median: time per message (ns or instructions)
 * @spread: (largest - smallest) / median of the repetitions
 */
struct bench_result {
	struct bench_case c;
	double median;
	double spread;
};

void bench_report_head(void);
/* @base: the same case on seqpacket, NULL when not measured */
void bench_report_line(const struct bench_result *r, const struct bench_result *base);

const struct bench_result *bench_same(const struct bench_result *all, int n,
				      const struct bench_case *c, const char *transport);

/* 0 or -errno */
int bench_report_json(const struct bench_result *all, int n);

/* @n samples of one interval */
struct bench_samples {
	__u64 *ns;
	unsigned int n;
};

void bench_sort(struct bench_samples *s);

/* Returns the time (ns) below which @p per mille of the sorted samples are, or 0 without any. */
__u64 bench_permille(const struct bench_samples *s, unsigned int p);

/* Sort @n times and return the median. */
double bench_median(double *times, unsigned int n);

struct json_object;
/* Write @obj to @path, unless that is NULL, and release @obj. Returns 0 or -errno. */
int bench_write_json(const char *path, struct json_object *obj);

#endif /* BENCH_H */
