// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl bench: the command line, and the sequence of tests
 */
#include "common/cli/args.h"
#include "common/cli/deadline.h"
#include "common/util/alloc.h"
#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "bench.h"

#define RATE_MAX	10000000
#define IN_FLIGHT_BYTES	(64U << 20)
#define TIME_MIN_NS	(100 * NS_PER_MS)
#define TIME_MAX_NS	(600 * NS_PER_S)
#define TIMEOUT_MS	10000

#define AT(member)	offsetof(struct bench_options, member)

/*
 * The tests
 */

/* Messages go to all servers at once, and calls to each in turn. Counts the results in *@done. */
static int run_tests(struct bench_client *c, struct bench_result *results, size_t *done)
{
	enum bench_test test;
	unsigned int first;

	for (test = 0; test < BENCH_TESTS; test++) {
		unsigned int together = test == BENCH_CALLS ? 1 : c->count;

		for (first = 0; c->o->tests[test] && first < c->count; first += together) {
			results[*done].test = test;
			results[*done].count = together;
			if (bench_measure(c, &c->servers[first], &results[*done]))
				return STATUS_FAILED;
			++*done;
		}
	}
	return STATUS_OK;
}

/* The tests that have finished are reported even if a later one fails. */
static int measure(struct bench_client *c)
{
	struct bench_result *results = must_alloc((BENCH_TESTS + c->count) * sizeof(*results));
	size_t done = 0;
	int status = run_tests(c, results, &done);

	if (done && bench_report(c, results, done))
		status = STATUS_FAILED;
	free(results);

	if (status && bench_is_interrupted())
		log_err("the benchmark was interrupted by a signal and is incomplete");
	return status;
}

static int check_size(const struct bench_client *c)
{
	const struct bench_options *o = c->o;
	__u32 most = dmring_max_payload(c->r, BENCH_NAME_SIZE - 1);

	if (o->size > most && (o->tests[BENCH_STREAM] || o->tests[BENCH_LATENCY]))
		return log_err("\"size\" exceeds the largest message of ring \"%s\", %u bytes",
			       o->ring, most);
	return STATUS_OK;
}

static int run_client(const struct bench_options *o)
{
	__s64 deadline = stop_deadline(o->timeout);
	struct bench_client c = { .o = o };
	int status, err;

	deadline_set(stop_deadline(o->timeout_ms * NS_PER_MS));
	err = bench_join(&c.r, o->ring, deadline);
	if (err)
		return log_err("%s", bench_why(err));

	status = check_size(&c) ?: bench_servers_find(&c, deadline);
	if (!status)
		status = measure(&c);

	return bench_leave(c.r, status);
}

/*
 * The command line
 */

static int take_node(struct args *w, const struct arg_spec *d, void *to)
{
	struct bench_options *o = to;

	if (o->node_count == DMRING_HOSTS_MAX)
		return args_error(w, "\"node\" is given more than %d times", DMRING_HOSTS_MAX);
	return args_set_u32(w, d, &o->nodes[o->node_count++]);
}

/* parse() relies on the first two positions. */
static const struct arg_spec bench_options[] = {
	ARG("serve", args_set_true, AT(serves), .help = "run the server side until a signal"),
	ARG("timeout", args_set_seconds, AT(timeout),
	    .help = "for the ring, a server or a reply (default 10s)"),
	ARG("stream", args_set_true, AT(tests[BENCH_STREAM]),
	    .help = "publish as fast as possible"),
	ARG("latency", args_set_true, AT(tests[BENCH_LATENCY]), .help = "publish at a given rate"),
	ARG("calls", args_set_true, AT(tests[BENCH_CALLS]), .help = "call each server in turn"),
	ARG("node", take_node, 0, .value = "ID", .repeats = true,
	    .help = "use only the server on this host"),
	ARG("size", args_set_bytes, AT(size), .help = "of each message and reply (default 64)"),
	ARG("rate", args_set_u32, AT(rate),
	    .help = "messages a second for \"latency\" (default 1000)"),
	ARG("parallel", args_set_u32, AT(parallel), .help = "calls in flight (default 1)"),
	ARG("time", args_set_seconds, AT(time), .help = "length of each test (default 3s)"),
	{ }
};

static int check_ranges(const struct args *w, const struct bench_options *o)
{
	if (o->size < BENCH_SIZE_MIN || o->size > DMRING_MSG_MAX)
		return args_error(w, "\"size\" must be from %d bytes to 1M", BENCH_SIZE_MIN);
	if (!o->rate || o->rate > RATE_MAX)
		return args_error(w, "\"rate\" must be from 1 to %d", RATE_MAX);
	if (!o->parallel || o->parallel > DMRING_CALLS_MAX)
		return args_error(w, "\"parallel\" must be from 1 to %d", DMRING_CALLS_MAX);
	if (o->parallel * o->size > IN_FLIGHT_BYTES)
		return args_error(w, "\"parallel\" times \"size\" must be at most 64M");
	if (o->time < TIME_MIN_NS || o->time > TIME_MAX_NS)
		return args_error(w, "\"time\" must be from 100ms to 10min");
	if (o->timeout > BENCH_TIMEOUT_MAX_MS * NS_PER_MS)
		return args_error(w, "\"timeout\" must be at most 10min");
	return STATUS_OK;
}

static int parse(struct args *w, struct bench_options *o)
{
	if (args_ring(w, &o->ring) || args_parse(w, bench_options, o) || check_ranges(w, o))
		return STATUS_USAGE;
	if (o->serves && w->seen >> 2)
		return args_error(w, "\"serve\" takes only \"timeout\"; the client sets the rest");

	if (!memchr(o->tests, true, sizeof(o->tests)))
		memset(o->tests, true, sizeof(o->tests));
	o->timeout_ms = retry_exchange_ms(stop_deadline(o->timeout), TIMEOUT_MS);
	return STATUS_OK;
}

static int bench_run(struct args *w)
{
	struct bench_options o = {
		.size = 64, .rate = 1000, .parallel = 1, .time = 3 * NS_PER_S, .timeout = -1,
	};

	if (parse(w, &o))
		return STATUS_USAGE;
	return o.serves ? bench_serve(&o) : run_client(&o);
}

const struct verb bench_verbs[] = {
	VERB(NULL, "NAME", bench_run, .options = bench_options,
	     .help = "Measure rate, latency and CPU time between this host and those that run\n"
		     "\"ringctl bench NAME serve\". By default, all three tests run. \"stream\"\n"
		     "and \"calls\" use all the capacity that they can get.",
	     .example = "ringctl bench fleet latency rate 10000"),
	{ }
};
