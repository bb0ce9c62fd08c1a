// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl bench: progress on stderr, and results on stdout
 */
#include <unistd.h>

#include <json-c/json.h>

#include "common/cli/verb.h"
#include "common/netlink/format.h"
#include "common/util/nanoseconds.h"
#include "common/util/stdout.h"
#include "bench.h"

#define NS_PER_US	1000.0
#define CELL_SIZE	32

static const char *const test_names[BENCH_TESTS] = { "stream", "latency", "calls" };

static double rate_of(const struct bench_result *res)
{
	return (double)res->messages * NS_PER_S / res->ns;
}

/* Negative if @ns is not known */
static double us_per_message(const struct bench_result *res, __s64 ns)
{
	return ns / NS_PER_US / res->messages;
}

/*
 * Progress
 */

static bool shows_progress;

/* An error message must not continue the line of progress. */
static bool erase_progress(const char *line)
{
	(void)line;
	if (shows_progress)
		fputs("\r\033[K", stderr);
	shows_progress = false;
	return true;
}

void bench_show_progress(const struct bench_result *res, unsigned int done, unsigned int rounds)
{
	if (!isatty(STDERR_FILENO))
		return;

	log_set_hook(erase_progress);
	erase_progress(NULL);
	shows_progress = true;

	fputs(test_names[res->test], stderr);
	if (res->count == 1)
		fprintf(stderr, " to node %u", res->each->node);
	if (done)
		fprintf(stderr, ": round %u of %u, %.0f a second", done, rounds, rate_of(res));
	else
		fputs(": warming up", stderr);
}

/*
 * Text
 */

/* Three significant digits; a further one would be noise. */
static void print_cell(double us, bool is_known)
{
	if (is_known)
		printf(" %8.*f", us >= 100 ? 0 : us >= 10 ? 1 : us >= 1 ? 2 : 3, us);
	else
		printf(" %8s", "-");
}

static void print_row(const struct bench_result *res, const struct bench_figures *f)
{
	bool is_total = f == &res->all;

	printf("%-8s", is_total ? test_names[res->test] : "");
	if (is_total && res->count > 1)
		printf(" %5s", "all");
	else
		printf(" %5u", is_total ? res->each->node : f->node);
	printf(" %10.0f", rate_of(res));

	print_cell(f->latency.p50 / NS_PER_US, true);
	print_cell(f->latency.p99 / NS_PER_US, true);
	print_cell(f->clock_error / NS_PER_US, res->test != BENCH_CALLS);
	print_cell(us_per_message(res, res->client.own), is_total);
	print_cell(us_per_message(res, f->cpu.own), true);
	print_cell(us_per_message(res, f->cpu.host), f->cpu.host >= 0);
	putchar('\n');
}

static void print_text(const struct bench_client *c, const struct bench_result *res, size_t count)
{
	unsigned int i;

	printf("ring %s, from node %u, messages of %llu bytes, %u call%s in flight\n\n", c->o->ring,
	       c->node, c->o->size, c->o->parallel, c->o->parallel == 1 ? "" : "s");
	puts("                            ------ latency, us ------  -- CPU, us per message --");
	puts("test      node per second      p50      p99      +/-   client  servers    hosts");

	for (; count--; res++) {
		print_row(res, &res->all);
		for (i = 0; res->count > 1 && i < res->count; i++)
			print_row(res, &res->each[i]);
	}

	puts("\nLatency is one way for messages, and the round trip for calls. \"+/-\" limits\n"
	     "the error of the estimated clock offset. \"hosts\" is dmring-host or the ring's\n"
	     "kernel thread, here and on the servers' hosts, if all of them are visible.");
}

/*
 * JSON
 */

static void add_count(struct json_object *to, const char *name, __u64 count)
{
	json_object_object_add(to, name, json_object_new_int64(count));
}

static void add_real(struct json_object *to, const char *name, double value)
{
	char text[CELL_SIZE];

	snprintf(text, sizeof(text), "%.4f", value);
	json_object_object_add(to, name, json_object_new_double_s(value, text));
}

static void add_cpu(struct json_object *to, const char *name, const struct bench_result *res,
		    __s64 ns)
{
	if (ns < 0)
		json_object_object_add(to, name, NULL);
	else
		add_real(to, name, us_per_message(res, ns));
}

static void add_figures(struct json_object *to, const struct bench_result *res,
			const struct bench_figures *f)
{
	add_real(to, "p50_us", f->latency.p50 / NS_PER_US);
	add_real(to, "p99_us", f->latency.p99 / NS_PER_US);
	add_real(to, "clock_error_us", f->clock_error / NS_PER_US);
	add_cpu(to, "server_cpu_us", res, f->cpu.own);
	add_cpu(to, "host_cpu_us", res, f->cpu.host);
}

static struct json_object *servers_json(const struct bench_result *res)
{
	struct json_object *list = json_object_new_array(), *server;
	unsigned int i;

	for (i = 0; i < res->count; i++) {
		server = json_object_new_object();
		add_count(server, "node", res->each[i].node);
		add_figures(server, res, &res->each[i]);
		json_object_array_add(list, server);
	}
	return list;
}

static struct json_object *result_json(const struct bench_client *c, const struct bench_result *res)
{
	struct json_object *o = json_object_new_object();

	json_object_object_add(o, "test", json_object_new_string(test_names[res->test]));
	add_count(o, "node", c->node);
	add_count(o, "size", c->o->size);
	if (res->test == BENCH_LATENCY)
		add_count(o, "offered_rate", c->o->rate);
	if (res->test == BENCH_CALLS)
		add_count(o, "parallel", c->o->parallel);

	add_count(o, "messages", res->messages);
	add_count(o, "samples", res->samples);
	add_real(o, "seconds", (double)res->ns / NS_PER_S);
	add_real(o, "rate", rate_of(res));
	add_figures(o, res, &res->all);
	add_cpu(o, "client_cpu_us", res, res->client.own);
	json_object_object_add(o, "servers", servers_json(res));
	return o;
}

static void print_json(const struct bench_client *c, const struct bench_result *res, size_t count)
{
	struct json_object *list = json_object_new_array();

	for (; count--; res++)
		json_object_array_add(list, result_json(c, res));
	out_json(list);
	json_object_put(list);
}

int bench_report(const struct bench_client *c, const struct bench_result *res, size_t count)
{
	erase_progress(NULL);
	if (cli_flags.json)
		print_json(c, res, count);
	else
		print_text(c, res, count);
	return output_commit();
}
