// SPDX-License-Identifier: GPL-2.0-or-later
/* Parsing, running and reporting of one case on one transport */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include <dmring.h>
#include <json-c/json.h>

#include "peer.h"

#define BATCH		64
#define IN_FLIGHT_MAX	1024
#define GRACE_SECONDS	2	/* until the ring stops waiting for idle members */
/* Many receivers need a longer run, or the barriers would dominate the result. */
#define NS_PER_RECEIVER	150000ULL

static bool skip(const char **at, const char *word)
{
	if (strncmp(*at, word, strlen(word)))
		return false;
	*at += strlen(word);
	return true;
}

/* Parse a number from 1 to @most. Returns 0 if it is invalid. */
static int number(const char **at, long most)
{
	long n = strtol(*at, (char **)at, 10);

	return n < 1 || n > most ? 0 : n;
}

static bool parse_round_trip(struct bench_case *c, const char **at)
{
	c->shape = BENCH_ROUNDTRIP;
	c->senders = 1;
	c->receivers = 1;
	if (skip(at, ":")) {
		c->shape = BENCH_REQUESTS;
		c->batch = number(at, IN_FLIGHT_MAX);
	}
	return c->batch && skip(at, "/");
}

static bool parse_shape(struct bench_case *c, const char **at)
{
	if (skip(at, "rt"))
		return parse_round_trip(c, at);
	c->shape = BENCH_STREAM;
	c->senders = number(at, BENCH_SENDERS_MAX);
	c->receivers = skip(at, ":") ? number(at, BENCH_ENDS_MAX) : 0;
	return c->senders && c->receivers && skip(at, "/");
}

static bool parse_size(struct bench_case *c, const char **at)
{
	c->size = number(at, DMRING_MSG_MAX);
	if (skip(at, "K"))
		c->size <<= 10;
	else if (skip(at, "M"))
		c->size <<= 20;
	return c->size >= BENCH_TIMED_SIZE_MIN && c->size <= DMRING_MSG_MAX;
}

static bool parse_bystanders(struct bench_cell *cell, const char **at)
{
	if (skip(at, "/send-only/"))
		cell->bystander_flags = DMRING_SEND_ONLY;
	else if (!skip(at, "/idle/"))
		return true;
	cell->bystanders = number(at, BENCH_ENDS_MAX);
	return cell->bystanders;
}

int bench_cell_parse(struct bench_cell *cell, const char *name)
{
	const char *at = name;

	*cell = (struct bench_cell){ .name = name, .c.batch = BATCH };
	cell->encrypted = skip(&at, "encrypted/");
	cell->c.hosts = cell->encrypted || skip(&at, "hosts/");
	if (!parse_shape(&cell->c, &at) || !parse_size(&cell->c, &at) ||
	    !parse_bystanders(cell, &at) || *at ||
	    bench_ends(&cell->c) + cell->bystanders > BENCH_ENDS_MAX)
		return bench_fail(0, "invalid case '%s'; see bench/compare -h", name);
	return 0;
}

bool bench_cell_possible(const struct bench_cell *cell)
{
	const struct bench_case *c = &cell->c;
	const struct bench_transport *t = c->t;
	bool crowd = cell->bystanders || c->receivers > BENCH_RECEIVERS_MAX;

	return t->shapes & 1U << c->shape && (!t->most || c->size <= t->most) &&
	       (!c->hosts || t->traits & BENCH_NETWORK) &&
	       (!cell->encrypted || (t->traits & BENCH_RING && c->size <= BENCH_SIZE_MAX)) &&
	       (!crowd || t->traits & BENCH_MANY_RECEIVERS) &&
	       (c->senders == 1 || !(t->traits & BENCH_ONE_SENDER));
}

/* "slow block" waits forever for a member that may read and has never sent anything. */
static int attach_bystander(struct dmring **r, __u32 flags)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = flags };
	int err = dmring_attach(r, bench_opts.ring, &opts) ?: dmring_send_wait(*r, "", 1, -1);

	return err ? bench_fail(-err, "bystander: %s", dmring_why()) : 0;
}

static int run_among_bystanders(struct bench_cell *cell, __u64 ns)
{
	static struct dmring *member[BENCH_ENDS_MAX];
	int n, err = cell->c.hosts && cell->bystanders ? bench_enter_host(BENCH_HOSTS) : 0;

	for (n = 0; !err && n < cell->bystanders; n++)
		err = attach_bystander(&member[n], cell->bystander_flags);
	if (n)
		sleep(GRACE_SECONDS);
	err = err ?: bench_timed(&cell->c, ns, &cell->timing[cell->runs++], &cell->delays);
	while (n--) {
		if (!member[n])
			continue;
		/* an evicted member costs nothing, which would falsify the result */
		if (dmring_reason(member[n]))
			err = err ?: bench_fail(ENOTCONN, "member %d", n);
		dmring_detach(member[n]);
	}
	return err;
}

int bench_cell_run(struct bench_cell *cell, __u64 ns)
{
	struct bench_samples *s = &cell->delays;
	__u64 *more = reallocarray(s->ns, s->n + BENCH_DELAYS_MAX, sizeof(*more));

	if (!more)
		return bench_fail(ENOMEM, "delays");
	s->ns = more;
	/* the default log is too small for the largest messages */
	bench_opts.ring = cell->c.size > BENCH_SIZE_MAX ? "large" : "bench";
	if (cell->encrypted)
		bench_opts.ring = "encrypted";
	return run_among_bystanders(cell, MAX(ns, cell->c.receivers * NS_PER_RECEIVER));
}

static struct json_object *runs_json(const struct bench_cell *cell)
{
	struct json_object *list = json_object_new_array(), *o;
	const struct bench_timing *t;

	for (t = cell->timing; !cell->failed && t < cell->timing + cell->runs; t++) {
		o = json_object_new_object();
		json_object_object_add(o, "messages", json_object_new_uint64(t->messages));
		json_object_object_add(o, "begin_ns", json_object_new_uint64(t->begin));
		json_object_object_add(o, "ns", json_object_new_uint64(t->ns));
		json_object_object_add(o, "cpu_ns", json_object_new_uint64(t->cpu_ns));
		json_object_array_add(list, o);
	}
	return list;
}

/* null if there are too few samples for this percentile */
static struct json_object *permille_json(const struct bench_samples *s, unsigned int p)
{
	return s->n * (1000 - p) < 1000 ? NULL : json_object_new_uint64(bench_permille(s, p));
}

struct json_object *bench_cell_json(struct bench_cell *cell)
{
	struct json_object *o = json_object_new_object();

	bench_sort(&cell->delays);
	json_object_object_add(o, "case", json_object_new_string(cell->name));
	json_object_object_add(o, "transport", json_object_new_string(cell->c.t->name));
	json_object_object_add(o, "runs", runs_json(cell));
	json_object_object_add(o, "p50_ns", permille_json(&cell->delays, 500));
	json_object_object_add(o, "p99_ns", permille_json(&cell->delays, 990));
	json_object_object_add(o, "p999_ns", permille_json(&cell->delays, 999));
	return o;
}
