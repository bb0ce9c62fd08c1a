/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The parts of "ringctl bench". Functions that return int return an enum exit_status, unless their
 * comment says otherwise.
 */
#ifndef CTL_BENCH_BENCH_H
#define CTL_BENCH_BENCH_H

#include "common/util/log.h"
#include "protocol.h"

enum bench_test { BENCH_STREAM, BENCH_LATENCY, BENCH_CALLS, BENCH_TESTS };

/**
 * struct bench_options - the command line
 * @ring: name of the ring
 * @serves: run the server side
 * @tests: the selected tests
 * @nodes: the selected hosts
 * @node_count: entries used in @nodes
 * @size: of each message (bytes)
 * @rate: of BENCH_LATENCY (messages a second)
 * @parallel: of BENCH_CALLS: calls in flight
 * @time: the measured length of each test (ns)
 * @timeout: as given (ns), or negative
 * @timeout_ms: for each step
 */
struct bench_options {
	const char *ring;
	bool serves;
	bool tests[BENCH_TESTS];
	__u32 nodes[DMRING_HOSTS_MAX];
	unsigned int node_count;
	__u64 size;
	__u32 rate;
	__u32 parallel;
	__s64 time;
	__s64 timeout;
	int timeout_ms;
};

/*
 * process.c: The connection, the signals and the CPU clocks of this process
 */

/* Has SIGINT or SIGTERM arrived? */
bool bench_is_interrupted(void);

/*
 * Connects with default options, and waits for the ring until @deadline unless that is negative.
 * SIGINT and SIGTERM then drain the connection. Returns 0, or -errno with dmring_why().
 */
int bench_join(struct dmring **r, const char *ring, __s64 deadline);

/*
 * Closes the connection. Returns the enum exit_status @status, or a failure if messages may be
 * lost. After an earlier failure, which may be a timeout, it does not wait for them.
 */
int bench_leave(struct dmring *r, int status);

/* Sets @l->stop after @ns, or at an interruption. NULL cancels that. */
void bench_stop_after(struct bench_load *l, __s64 ns);

/* Interrupts this process after @ms, as SIGTERM does, unless it calls this again. */
void bench_expire_after(unsigned int ms);

/* The library's message for its last error, @err */
const char *bench_why(int err);

/* A random number that is not 0 */
__u64 bench_new_id(void);

/* The CPU time so far, and that since @start */
struct bench_cpu bench_cpu_now(void);
struct bench_cpu bench_cpu_since(struct bench_cpu start);

/*
 * serve.c, session.c: The server side
 */

int bench_serve(const struct bench_options *o);

/* Runs the session that @start asks for. Closes @ready once it serves, or writes an error there. */
int bench_session_run(const char *ring, const struct bench_request *start, int ready);

/*
 * servers.c: The client's view of the servers
 */

/**
 * struct bench_offset - a server's clock minus the client's
 * @at: when it was estimated, by the client's clock (ns)
 * @ns: the estimate
 * @error: the true offset differs by no more than this (ns)
 */
struct bench_offset {
	__s64 at;
	__s64 ns;
	__s64 error;
};

/**
 * struct bench_server - a running "ringctl bench serve"
 * @node: its host; 0 unless the ring has network scope
 * @service: its own service
 * @session: the service of its session, or ""
 */
struct bench_server {
	__u32 node;
	char service[BENCH_NAME_SIZE];
	char session[BENCH_NAME_SIZE];
};

/**
 * struct bench_client - the measuring side
 * @o: its options
 * @r: its connection
 * @node: its host
 * @servers: at most one for each host
 * @count: entries used in @servers
 */
struct bench_client {
	const struct bench_options *o;
	struct dmring *r;
	__u32 node;
	struct bench_server servers[DMRING_HOSTS_MAX];
	unsigned int count;
};

/* Fills in @c->node and the servers. Waits for them until @deadline, unless that is negative. */
int bench_servers_find(struct bench_client *c, __s64 deadline);

/* Logs that a request to @s has failed with @err, unless a signal is the cause. */
int bench_server_failed(const struct bench_server *s, int err, const char *why);

/* These send the requests of protocol.h. */
int bench_server_start(struct bench_client *c, struct bench_server *s, __u64 topic);
int bench_server_clock(struct bench_client *c, struct bench_server *s, struct bench_offset *to);
int bench_server_begin(struct bench_client *c, struct bench_server *s);
int bench_server_end(struct bench_client *c, struct bench_server *s, __u64 count,
		     struct bench_round *to);
void bench_server_quit(struct bench_client *c, struct bench_server *s);

/*
 * transport.c: The client's end of the load
 */

/**
 * struct bench_end - the client's end of the load
 * @c: the client
 * @server: the server to call, or NULL to publish
 * @topic: to publish to
 * @asked: the cookie of the last queued call
 * @reply: from dmring_call(), until it is checked
 * @reply_len: its full length
 */
struct bench_end {
	struct bench_client *c;
	const struct bench_server *server;
	char topic[BENCH_TOPIC_SIZE];
	__u64 asked;
	void *reply;
	size_t reply_len;
};

/* Makes @l use @e. The functions of @l then log their errors. */
void bench_transport_set(struct bench_load *l, struct bench_end *e);

/*
 * measure.c: One test
 */

/**
 * struct bench_figures - the results of one server, or of all together
 * @node: the server's host
 * @latency: in ns
 * @clock_error: the most that the clocks add to @latency, or take from it (ns)
 * @cpu: of the servers, and of their hosts. For all together, the client's host counts too.
 */
struct bench_figures {
	__u32 node;
	struct bench_percentiles latency;
	__s64 clock_error;
	struct bench_cpu cpu;
};

/**
 * struct bench_result - the measured rounds of a test
 * @test: which one
 * @messages: sent, and received by each server
 * @ns: the time that this took
 * @samples: the number of latencies behind the percentiles
 * @client: CPU time of the client and its host
 * @all: a message's latency ends when the last server has it
 * @each: the figures of each server
 * @count: entries used in @each
 */
struct bench_result {
	enum bench_test test;
	__u64 messages;
	__s64 ns;
	size_t samples;
	struct bench_cpu client;
	struct bench_figures all;
	struct bench_figures each[DMRING_HOSTS_MAX];
	unsigned int count;
};

/* Runs @res->test with @res->count servers from @servers on. The rest of @res must be zero. */
int bench_measure(struct bench_client *c, struct bench_server *servers, struct bench_result *res);

/*
 * report.c: Progress on stderr, and results on stdout
 */

/* Shows a test that has finished @done of its @rounds, if stderr is a terminal. */
void bench_show_progress(const struct bench_result *res, unsigned int done, unsigned int rounds);

/* Prints the @count results as text or JSON. */
int bench_report(const struct bench_client *c, const struct bench_result *res, size_t count);

#endif /* CTL_BENCH_BENCH_H */
