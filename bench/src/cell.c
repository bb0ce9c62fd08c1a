// SPDX-License-Identifier: GPL-2.0-or-later
/* Parsing, running and reporting of one case on one transport */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include <dmring.h>

#include "bench.h"
#include "headers.h"
#include "topics.h"

#define BATCH		64
#define IN_FLIGHT_MAX	1024
#define RATE_MAX	10000000
#define SILENCE_MAX	3600	/* seconds */
#define DELAY_MAX	1000	/* ms */
#define GRACE_SECONDS	2	/* until the ring stops waiting for idle members */
/* Many receivers need a longer run, or the barriers would dominate the result. */
#define NS_PER_RECEIVER	150000ULL
#define SINGLE_NS	2000000000ULL	/* the length of a run that mostly pauses */

char bench_topics[BENCH_TOPICS_MAX][BENCH_TOPIC_LEN + 1];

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

static bool parse_work(struct bench_case *c, enum bench_shape shape)
{
	c->shape = shape;
	c->senders = 1;
	c->receivers = 1;
	return c->hosts > 1;
}

static bool parse_solo(struct bench_case *c, enum bench_shape shape)
{
	c->shape = shape;
	c->senders = 1;
	return c->hosts > 1;
}

static bool parse_shape(struct bench_case *c, const char **at)
{
	if (skip(at, "connect/"))
		return parse_solo(c, BENCH_CONNECTS);
	if (skip(at, "get/"))
		return parse_solo(c, BENCH_GETS);
	if (skip(at, "hit/"))
		return parse_solo(c, BENCH_HITS);
	if (skip(at, "jobs/"))
		return parse_work(c, BENCH_JOBS);
	if (skip(at, "group/"))
		return parse_work(c, BENCH_GROUP);
	if (skip(at, "rt"))
		return parse_round_trip(c, at);
	if (skip(at, "single/")) {
		c->shape = BENCH_SINGLE;
		c->senders = 1;
		c->receivers = MAX(c->hosts - 1, 1);
		return true;
	}
	if (skip(at, "commit:")) {
		c->shape = BENCH_COMMITS;
		c->senders = number(at, BENCH_SENDERS_MAX);
		return c->senders && c->hosts > 1 && skip(at, "/");
	}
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
	return c->size >= BENCH_SIZE_MIN && c->size <= DMRING_MSG_MAX;
}

static bool parse_topics(struct bench_case *c, const char **at)
{
	unsigned int i;

	if (!skip(at, "/topics/"))
		return true;

	c->topics = number(at, BENCH_TOPICS_MAX);
	for (i = 0; i < c->topics; i++)
		snprintf(bench_topics[i], sizeof(*bench_topics), BENCH_PREFIX "%04u",
			 i % BENCH_TOPICS_MAX);
	return c->topics && _BITUL(c->shape) & BENCH_ONE_WAY;
}

static bool parse_rate(struct bench_case *c, const char **at)
{
	if (c->shape != BENCH_STREAM)
		return true;

	if (skip(at, "/each-confirmed")) {
		c->shape = BENCH_CONFIRMED;
		return true;
	}

	c->poisson = skip(at, "/poisson/");
	if (!c->poisson && !skip(at, "/even/"))
		return true;

	c->shape = BENCH_PACED;
	c->rate = number(at, RATE_MAX);
	return c->rate;
}

static bool parse_headers(struct bench_case *c, const char **at)
{
	c->headers = skip(at, "/headers");
	c->whole_headers = c->headers && skip(at, "/whole");
	return !c->headers || (c->receivers && !bench_headers_init());
}

static bool parse_hosts(struct bench_case *c, const char **at)
{
	if (skip(at, "/from/"))
		c->shift = number(at, c->hosts) - 1;

	/* bench/guest causes the delay and the loss. */
	if (skip(at, "/delay/") && !number(at, DELAY_MAX))
		return false;
	if (skip(at, "/lossy/") && !number(at, c->hosts))
		return false;
	return c->shift >= 0;
}

static bool parse_lone(struct bench_case *c, const char **at)
{
	c->confirmed = skip(at, "/confirmed");
	c->lone = c->confirmed || skip(at, "/lone");
	if (!c->lone)
		return true;
	if (c->senders > 1 || (c->shape != BENCH_STREAM && c->shape != BENCH_COMMITS))
		return false;
	if (!skip(at, "/after/"))
		return true;

	c->silence = number(at, SILENCE_MAX);
	return c->silence;
}

static bool parse_apart(struct bench_case *c, const char **at)
{
	c->apart = skip(at, "/apart");
	return !c->apart || bench_has_replies(c);
}

static bool parse_bystanders(struct bench_cell *cell, const char **at)
{
	if (cell->c.hosts > 1)
		return true;
	if (skip(at, "/send-only/"))
		cell->bystander_flags = DMRING_SEND_ONLY;
	else if (!skip(at, "/idle/"))
		return true;
	cell->bystanders = number(at, BENCH_ENDS_MAX);
	return cell->bystanders;
}

/* The name of a ring is its kind and its number of hosts. */
static bool parse_ring(struct bench_case *c, const char **at)
{
	static const char *const kinds[] = {
		"encrypted", "managedtotal", "managedsafe", "managed", "hosts", "total", "safe",
	};
	size_t i = 0;

	while (i < ARRAY_SIZE(kinds) && !skip(at, kinds[i]))
		i++;
	if (i == ARRAY_SIZE(kinds))
		return true;
	c->encrypted = !i;
	c->hosts = number(at, BENCH_HOSTS_MAX);
	snprintf(c->ring, sizeof(c->ring), "%s%d", kinds[i], c->hosts);
	return c->hosts > 1 && skip(at, "/");
}

int bench_cell_parse(struct bench_cell *cell, const char *name)
{
	const char *at = name;

	*cell = (struct bench_cell){ .c = {
		.name = name, .ring = "bench", .hosts = 1, .batch = BATCH,
	} };
	if (!parse_ring(&cell->c, &at) || !parse_shape(&cell->c, &at) ||
	    !parse_size(&cell->c, &at) || !parse_topics(&cell->c, &at) ||
	    !parse_rate(&cell->c, &at) || !parse_headers(&cell->c, &at) ||
	    !parse_hosts(&cell->c, &at) || !parse_lone(&cell->c, &at) ||
	    !parse_apart(&cell->c, &at) ||
	    !parse_bystanders(cell, &at) || *at ||
	    bench_ends(&cell->c) + cell->bystanders > BENCH_ENDS_MAX)
		return bench_fail(0, "invalid case '%s'; see bench/compare -h", name);
	if (bench_is_remote(&cell->c) && !bench_real_hosts[cell->c.hosts - 1])
		return bench_fail(0, "case '%s' needs %d addresses", name, cell->c.hosts);
	return 0;
}

bool bench_cell_possible(const struct bench_cell *cell)
{
	const struct bench_case *c = &cell->c;
	const struct bench_transport *t = c->t;
	bool crowd = cell->bystanders || c->receivers > BENCH_RECEIVERS_MAX;
	bool one_machine = c->shape == BENCH_SINGLE || c->shape == BENCH_PACED || c->lone ||
			   t->program;
	unsigned int topic_traits = BENCH_TOPICS | (c->topics == 1 ? BENCH_ONE_TOPIC : 0);

	return t->shapes & 1U << c->shape && (!t->most || c->size <= t->most) &&
	       (c->hosts == 1 || t->traits & BENCH_NETWORK) &&
	       (!c->encrypted || t->traits & BENCH_ENCRYPTS) &&
	       (!c->topics || t->traits & topic_traits) &&
	       (!c->headers || t->traits & BENCH_HEADERS) &&
	       (!c->poisson || !(t->traits & BENCH_EVEN)) &&
	       (!c->confirmed || (t->confirm && !(t->traits & BENCH_BROKER))) &&
	       (!one_machine || !bench_is_remote(c)) &&
	       (!crowd || t->traits & (BENCH_MANY_RECEIVERS | BENCH_CROWDS)) &&
	       (c->senders == 1 || !(t->traits & BENCH_ONE_SENDER));
}

/* "slow block" waits forever for a member that may read and has never sent anything. */
static int attach_bystander(const struct bench_cell *cell, struct dmring **r)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = cell->bystander_flags };
	int err = dmring_attach(r, cell->c.ring, &opts) ?: dmring_send_wait(*r, "", 1, -1);

	return err ? bench_fail(-err, "bystander: %s", dmring_why()) : 0;
}

static int run_among_bystanders(const struct bench_cell *cell, __u64 ns, bench_report report)
{
	static struct dmring *member[BENCH_ENDS_MAX];
	int n, err = 0;

	for (n = 0; !err && n < cell->bystanders; n++)
		err = attach_bystander(cell, &member[n]);
	if (n)
		sleep(GRACE_SECONDS);
	err = err ?: bench_timed(&cell->c, ns, report);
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

/* Prints the samples in their order, and then sorts them. */
static void print_delays(struct bench_samples *s)
{
	struct bench_percentiles p;
	unsigned int i;

	printf("\"delays\": [");
	for (i = 0; i < s->count; i++)
		printf("%s%lld", i ? "," : "", s->delay[i]);
	putchar(']');
	if (!s->count)
		return;

	p = bench_percentiles(s->delay, s->count);
	printf(", \"p50_ns\": %.0f, \"p99_ns\": %.0f", p.p50, p.p99);
}

static int print_run(const struct bench_case *c, struct bench_timing *t)
{
	printf("{\"case\": \"%s\", \"transport\": \"%s\", \"messages\": %llu, ", c->name,
	       c->t->name, t->messages);
	printf("\"size\": %zu, ", c->size);
	printf("\"begin_ns\": %llu, \"ns\": %llu, \"cpu_ns\": %lld, ", t->begin, t->ns,
	       t->counted[BENCH_BUSY_NS]);
	printf("\"syscalls\": %lld, \"switches\": %lld, ", t->counted[BENCH_SYSCALLS],
	       t->counted[BENCH_SWITCHES]);
	print_delays(&t->samples);
	puts("}");
	return fflush(stdout) ? bench_fail(errno, "cannot write the output") : 0;
}

static int print_run_and_wait(const struct bench_case *c, struct bench_timing *t)
{
	return print_run(c, t) ?: getchar() != EOF;
}

int bench_cell_run(const struct bench_cell *cell, __u64 ns)
{
	__u64 least = cell->c.shape == BENCH_SINGLE ? SINGLE_NS :
						      cell->c.receivers * NS_PER_RECEIVER;

	return run_among_bystanders(cell, MAX(ns, least),
				    cell->c.on_demand ? print_run_and_wait : print_run);
}
