// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl bench: one test, which is a warm-up and then rounds of up to a second
 *
 * A round ends when the last server has its last message, so buffering hides no cost. The offsets
 * of the servers' clocks are estimated between the rounds, when the test causes no load. Within a
 * round they are interpolated, because clocks drift by tens of microseconds a second.
 */
#include <errno.h>
#include <sys/param.h>

#include "common/util/alloc.h"
#include "common/util/nanoseconds.h"
#include "bench.h"

#define ROUND_NS	NS_PER_S
#define WARM_UP_NS	(200 * NS_PER_MS)
#define LATE_NS		(200 * NS_PER_MS)	/* a paced round may overrun by so much */

/**
 * struct series - the latencies of the measured rounds
 * @ns: has space for BENCH_DELAYS_MAX of each round
 * @count: entries used
 */
struct series {
	__s64 *ns;
	size_t count;
};

/**
 * struct target - a server during a test
 * @server: the server
 * @before: the offset of its clock before the round
 * @after: the same after the round
 * @round: what it has measured in the round
 * @series: its latencies
 */
struct target {
	struct bench_server *server;
	struct bench_offset before;
	struct bench_offset after;
	struct bench_round round;
	struct series series;
};

/**
 * struct test - a running test
 * @c: the client
 * @res: the sums of the measured rounds
 * @targets: @res->count of them
 * @targets_end: follows the last one
 * @end: the transport of @load
 * @load: sends the messages
 * @replies: the round trips of calls in the round
 * @series: the latencies until the last server
 * @began: when the round's first message was sent (ns)
 * @sent: when the client had done its part of the round (ns)
 * @count: the messages of the round
 * @per_ns: the rate of the previous round
 * @cpu: the client's CPU time in the round
 */
struct test {
	struct bench_client *c;
	struct bench_result *res;
	struct target *targets;
	struct target *targets_end;
	struct bench_end end;
	struct bench_load load;
	struct bench_samples replies;
	struct series series;
	__s64 began;
	__s64 sent;
	__u64 count;
	double per_ns;
	struct bench_cpu cpu;
};

/*
 * Running a round
 */

/* The functions that send return 0 or -errno. The last message tells when the stream has ended. */
static int send_stream(struct test *t)
{
	return bench_send_stream(&t->load, UINT64_MAX, UINT64_MAX) ?:
	       bench_send_one(&t->load, true);
}

/* A sender that cannot keep the rate is stopped, so that the test stays bounded in time. */
static int send_paced(struct test *t, __s64 ns)
{
	__u32 rate = t->c->o->rate;
	__u64 count = MAX(ns * rate / NS_PER_S, 1);

	ns = count * NS_PER_S / rate;
	bench_load_begin(&t->load, count);
	bench_stop_after(&t->load, ns + LATE_NS);

	/* The random pause after the last message belongs to the round. */
	t->sent = t->began + ns;
	return bench_send_paced(&t->load, count, rate, true);
}

static int send_load(struct test *t, __s64 ns)
{
	if (t->res->test == BENCH_LATENCY)
		return send_paced(t, ns);

	/* The samples must last even if this round is twice as fast as the previous one. */
	bench_load_begin(&t->load, 2 * t->per_ns * ns);
	bench_stop_after(&t->load, ns);
	if (t->res->test == BENCH_STREAM)
		return send_stream(t);
	return bench_send_requests(&t->load, UINT64_MAX, t->c->o->parallel);
}

static int send_round(struct test *t, __s64 ns)
{
	__u64 first = t->load.tag;
	int err;

	t->replies.count = 0;
	t->began = ns_now(CLOCK_MONOTONIC);
	t->sent = 0;
	err = send_load(t, ns);
	t->sent = MAX(t->sent, ns_now(CLOCK_MONOTONIC));
	t->count = t->load.tag - first;
	t->per_ns = (double)t->count / (t->sent - t->began);
	bench_stop_after(NULL, 0);

	if (*t->load.why)
		return bench_server_failed(t->end.server, err, t->load.why);
	return err || bench_is_interrupted() ? STATUS_FAILED : STATUS_OK;
}

/* The round trip of a call needs only the client's clock. */
static int estimate_offsets(struct test *t)
{
	struct target *at;

	if (t->res->test == BENCH_CALLS)
		return STATUS_OK;

	for (at = t->targets; at < t->targets_end; at++) {
		at->before = at->after;
		if (bench_server_clock(t->c, at->server, &at->after))
			return STATUS_FAILED;
	}
	return STATUS_OK;
}

static int run_round(struct test *t, __s64 ns)
{
	struct target *at;
	struct bench_cpu start;

	for (at = t->targets; at < t->targets_end; at++)
		if (bench_server_begin(t->c, at->server))
			return STATUS_FAILED;

	start = bench_cpu_now();
	if (send_round(t, ns))
		return STATUS_FAILED;

	for (at = t->targets; at < t->targets_end; at++)
		if (bench_server_end(t->c, at->server, t->load.tag, &at->round))
			return STATUS_FAILED;
	t->cpu = bench_cpu_since(start);

	return estimate_offsets(t);
}

/*
 * Adding a round to the result
 */

/* @when is by the client's clock. */
static __s64 offset_at(const struct target *at, __s64 when)
{
	double share = (double)(when - at->before.at) / (at->after.at - at->before.at);

	return at->before.ns + (__s64)(share * (at->after.ns - at->before.ns));
}

static void add_cpu(struct bench_cpu *sum, struct bench_cpu more)
{
	sum->own += more.own;
	sum->host = sum->host < 0 || more.host < 0 ? -1 : sum->host + more.host;
}

/* All servers sample the same messages, so equal positions belong to one message. */
static void add_latencies(struct test *t, struct target *at, const struct bench_samples *s)
{
	size_t i, position;
	__s64 ns;

	for (i = 0; i < s->count; i++) {
		ns = s->delay[i];
		if (t->res->test != BENCH_CALLS)
			ns -= offset_at(at, s->sent[i]);

		position = at->series.count++;
		at->series.ns[position] = ns;
		if (position == t->series.count)
			t->series.ns[t->series.count++] = ns;
		t->series.ns[position] = MAX(t->series.ns[position], ns);
	}
}

static void add_round(struct test *t)
{
	struct target *at;
	struct bench_result *res = t->res;
	__s64 end = t->sent;

	for (at = t->targets; at < t->targets_end; at++) {
		struct bench_figures *f = &res->each[at - t->targets];
		const struct bench_samples *s = &at->round.samples;

		add_latencies(t, at, res->test == BENCH_CALLS ? &t->replies : s);
		add_cpu(&f->cpu, at->round.cpu);
		f->clock_error = MAX(f->clock_error, MAX(at->before.error, at->after.error));
		if (res->test == BENCH_STREAM)
			end = MAX(end, s->last_arrival - at->after.ns);
	}

	res->messages += t->count;
	res->ns += end - t->began;
	add_cpu(&res->client, t->cpu);
}

/* A server on the client's host has measured the same dmring-host or thread as the client. */
static int sum_up(struct test *t)
{
	struct target *at;
	struct bench_result *res = t->res;

	res->all.cpu.host = res->client.host;
	for (at = t->targets; at < t->targets_end; at++) {
		struct bench_figures *f = &res->each[at - t->targets];
		struct bench_cpu cpu = f->cpu;

		if (!at->series.count)
			return log_err("no latency was sampled; choose a longer \"time\"");
		f->latency = bench_percentiles(at->series.ns, at->series.count);

		if (f->node == t->c->node)
			cpu.host = 0;
		add_cpu(&res->all.cpu, cpu);
		res->all.clock_error = MAX(res->all.clock_error, f->clock_error);
	}

	res->samples = t->series.count;
	res->all.latency = bench_percentiles(t->series.ns, t->series.count);
	return STATUS_OK;
}

/*
 * The whole test
 */

static int run_test(struct test *t, unsigned int rounds)
{
	struct target *at;
	__u64 topic = t->res->test == BENCH_CALLS ? 0 : bench_new_id();
	unsigned int done;

	bench_topic_name(t->end.topic, topic);
	bench_show_progress(t->res, 0, rounds);
	for (at = t->targets; at < t->targets_end; at++)
		if (bench_server_start(t->c, at->server, topic))
			return STATUS_FAILED;

	if (run_round(t, WARM_UP_NS))
		return STATUS_FAILED;

	for (done = 1; done <= rounds; done++) {
		if (run_round(t, t->c->o->time / rounds))
			return STATUS_FAILED;

		add_round(t);
		bench_show_progress(t->res, done, rounds);
	}
	return sum_up(t);
}

static void prepare(struct test *t, struct bench_server *servers, unsigned int rounds)
{
	struct target *at;
	size_t series_size = rounds * sizeof(t->replies.delay);

	t->series.ns = must_alloc(series_size);
	t->targets = must_alloc(t->res->count * sizeof(*t->targets));
	t->targets_end = t->targets + t->res->count;
	for (at = t->targets; at < t->targets_end; at++) {
		at->server = &servers[at - t->targets];
		at->series.ns = must_alloc(series_size);
		t->res->each[at - t->targets].node = at->server->node;
	}

	t->end.c = t->c;
	t->end.server = t->res->test == BENCH_CALLS ? servers : NULL;
	t->end.reply = must_alloc(t->c->o->size);
	t->load.size = t->c->o->size;
	t->load.samples = &t->replies;
	bench_transport_set(&t->load, &t->end);
}

static void finish(struct test *t)
{
	struct target *at;

	for (at = t->targets; at < t->targets_end; at++) {
		bench_server_quit(t->c, at->server);
		free(at->series.ns);
	}

	free(t->load.data);
	free(t->end.reply);
	free(t->targets);
	free(t->series.ns);
}

int bench_measure(struct bench_client *c, struct bench_server *servers, struct bench_result *res)
{
	unsigned int rounds = howmany(c->o->time, ROUND_NS);
	struct test t = { .c = c, .res = res };
	int status;

	prepare(&t, servers, rounds);
	if (bench_load_init(&t.load, 0))
		status = log_err("cannot allocate a message: out of memory");
	else
		status = run_test(&t, rounds);

	finish(&t);
	return status;
}
