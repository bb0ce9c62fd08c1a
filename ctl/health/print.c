// SPDX-License-Identifier: GPL-2.0-or-later
/* The output formats of "ringctl health", other than JSON */
#include <stdarg.h>

#include "common/util/prometheus.h"
#include "health.h"

#define HEALTH_HELP	"0 healthy, 1 degraded, 2 unavailable, 3 unknown"
#define HOSTS_LISTED	8	/* a larger ring lists only the hosts that are not "in" */

static size_t length(struct json_object *o, const char *list)
{
	struct json_object *array = field(o, list, json_type_array);

	return array ? json_object_array_length(array) : 0;
}

static const char *plural(__u64 n)
{
	return n == 1 ? "" : "s";
}

/*
 * Text
 */

static void print_hosts(struct json_object *ring)
{
	char name[NAME_OF_HOST_SIZE];
	struct json_object *host;
	const char *comma = ":";

	printf("  %u of %zu hosts", report_hosts_in(ring), length(ring, "hosts"));
	report_for_each(host, ring, "hosts") {
		if (report_host_is_in(host) && length(ring, "hosts") > HOSTS_LISTED)
			continue;
		printf("%s %s", comma, name_of_host(ring, field_number(host, "node"), name));
		if (!report_host_is_in(host))
			printf(" (%s)", text_word(WORDS_HOST, field_text(host, "state")));
		comma = ",";
	}
	putchar('\n');
}

static void print_functions(struct json_object *ring)
{
	size_t count = length(ring, "functions");
	__u64 running = 0, wanted = 0;
	struct json_object *f;

	report_for_each(f, ring, "functions") {
		running += field_number(f, "running");
		wanted += field_number(f, "count");
	}
	printf("  %zu function%s: %llu of %llu instances running\n", count, plural(count), running,
	       wanted);
}

static struct json_object *table_of(struct json_object *ring)
{
	return field(ring, "table", json_type_object);
}

static void print_keepers(struct json_object *ring)
{
	char name[NAME_OF_HOST_SIZE];
	struct json_object *k;

	report_for_each(k, table_of(ring), "keeper_states") {
		printf("  keeper on %s: %s", name_of_host(ring, field_number(k, "node"), name),
		       keeper_is_unreachable(ring, k) ? "unreachable" : field_text(k, "state"));
		if (field(k, "lag", json_type_int))
			printf(", lag %llu", field_number(k, "lag"));
		putchar('\n');
	}
}

static void print_ring(struct json_object *ring)
{
	__u64 members = field_number(ring, "members"), replicas = field_number(ring, "replicas");

	printf("ring %s: %s", field_text(ring, "name"), field_text(ring, "health"));
	if (*field_text(ring, "state"))
		printf(", %llu local member%s", members, plural(members));
	if (*field_text(ring, "quorum"))
		printf(", view %llu, quorum %s", field_number(ring, "view"),
		       field_text(ring, "quorum"));
	if (field_flag(ring, "insecure"))
		fputs(", not encrypted", stdout);
	putchar('\n');
	if (length(ring, "hosts"))
		print_hosts(ring);
	if (field(ring, "replicas", json_type_int))
		printf("  table: %llu replica%s\n", replicas, plural(replicas));
	print_keepers(ring);
	if (field(ring, "functions", json_type_array))
		print_functions(ring);
	if (*field_text(ring, "warning"))
		printf("  warning: %s\n", field_text(ring, "warning"));
}

static void print_problem(struct json_object *p)
{
	const char *ring = field_text(p, "ring");

	printf("%s: %s%s%s\n    %s\n", field_text(p, "health"), ring, *ring ? ": " : "",
	       field_text(p, "cause"), field_text(p, "hint"));
}

static void print_unchecked(const char *what)
{
	bool needs_ringd = !strcmp(what, UNCHECKED_HOSTS) || !strcmp(what, UNCHECKED_OTHER_CALLS);

	printf("not checked, needs %s: %s\n",
	       needs_ringd ? "ringd's socket (DMRING_RUN_DIR)" : "root", what);
}

void print_text(struct json_object *report)
{
	static const char *const summaries[] = { "HEALTHY", "DEGRADED", "UNAVAILABLE", "UNKNOWN" };
	size_t rings = length(report, "rings"), problems = length(report, "problems");
	struct json_object *item;

	printf("%s: %zu ring%s, %zu problem%s\n", summaries[report_health(report)], rings,
	       plural(rings), problems, plural(problems));
	if (*field_text(report, "socket"))
		printf("platform: dmring-host at %s\n", field_text(report, "socket"));
	else
		puts("platform: kernel module");
	report_for_each(item, report, "rings")
		print_ring(item);
	report_for_each(item, report, "problems")
		print_problem(item);
	report_for_each(item, report, "unknown")
		printf("unknown: %s: %s\n", field_text(item, "ring"), field_text(item, "text"));
	report_for_each(item, report, "notices")
		printf("notice: %s: %s\n", field_text(item, "ring"), field_text(item, "text"));
	report_for_each(item, report, "unchecked")
		print_unchecked(json_object_get_string(item));
}

/*
 * Metrics. Each gets a ring, and prints its samples for it.
 */

/* The variable arguments are pairs of label name and value, followed by NULL. */
static void sample(const char *metric, __u64 value, ...)
{
	va_list labels;

	va_start(labels, value);
	prometheus_sample(stdout, metric, value, NULL, labels);
	va_end(labels);
}

static void sample_health(const char *metric, struct json_object *ring, const char *name)
{
	sample(metric, report_health(ring), "ring", name, NULL);
}

static void sample_hosts(const char *metric, struct json_object *ring, const char *name)
{
	char host_name[NAME_OF_HOST_SIZE];
	struct json_object *host;

	report_for_each(host, ring, "hosts")
		sample(metric, report_host_is_in(host), "ring", name, "node",
		       json_object_get_string(field(host, "node", json_type_int)), "host",
		       name_of_host(ring, field_number(host, "node"), host_name), NULL);
}

static void sample_replicas(const char *metric, struct json_object *ring, const char *name)
{
	if (field(ring, "replicas", json_type_int))
		sample(metric, field_number(ring, "replicas"), "ring", name, NULL);
}

static void sample_writable(const char *metric, struct json_object *ring, const char *name)
{
	if (table_of(ring))
		sample(metric, field_flag(table_of(ring), "writable"), "ring", name, NULL);
}

static void sample_keeper(const char *metric, __u64 value, struct json_object *ring,
			  struct json_object *keeper)
{
	char host_name[NAME_OF_HOST_SIZE];

	sample(metric, value, "ring", field_text(ring, "name"), "node",
	       json_object_get_string(field(keeper, "node", json_type_int)), "host",
	       name_of_host(ring, field_number(keeper, "node"), host_name), NULL);
}

static void sample_keepers_up(const char *metric, struct json_object *ring, const char *name)
{
	struct json_object *k;

	(void)name;
	report_for_each(k, table_of(ring), "keeper_states")
		sample_keeper(metric, strcmp(field_text(k, "state"), KEEPER_STOPPED) &&
			      !*field_text(k, "error"), ring, k);
}

static void sample_lags(const char *metric, struct json_object *ring, const char *name)
{
	struct json_object *k;

	(void)name;
	report_for_each(k, table_of(ring), "keeper_states")
		if (field(k, "lag", json_type_int))
			sample_keeper(metric, field_number(k, "lag"), ring, k);
}

static void sample_functions(const char *metric, struct json_object *ring, const char *name,
			     const char *member)
{
	struct json_object *f;

	report_for_each(f, ring, "functions")
		sample(metric, field_number(f, member), "ring", name, "function",
		       field_text(f, "function"), NULL);
}

static void sample_wanted(const char *metric, struct json_object *ring, const char *name)
{
	sample_functions(metric, ring, name, "count");
}

static void sample_running(const char *metric, struct json_object *ring, const char *name)
{
	sample_functions(metric, ring, name, "running");
}

static const struct metric {
	const char *name;
	const char *help;
	void (*print)(const char *metric, struct json_object *ring, const char *name);
} metrics[] = {
	{ "dmring_ring_health", HEALTH_HELP, sample_health },
	{ "dmring_host_in_view", "1 if the host is in the ring", sample_hosts },
	{ "dmring_table_replicas", "Replicas that have the table", sample_replicas },
	{ "dmring_table_writable", "1 if commits can become durable", sample_writable },
	{ "dmring_table_keeper_up", "1 if the keeper runs and can write", sample_keepers_up },
	{ "dmring_table_keeper_lag", "Versions that the keeper's disk lacks", sample_lags },
	{ "dmring_function_instances", "Instances that should run", sample_wanted },
	{ "dmring_function_instances_running", "Instances that run", sample_running },
	{ }
};

/* A subject can have several problems, but only one sample: that of its first worst problem. */
static bool is_worst(struct json_object *report, struct json_object *p)
{
	struct json_object *o, *worst = NULL;

	report_for_each(o, report, "problems")
		if (!strcmp(field_text(o, "ring"), field_text(p, "ring")) &&
		    !strcmp(field_text(o, "kind"), field_text(p, "kind")) &&
		    !strcmp(field_text(o, "name"), field_text(p, "name")) &&
		    (!worst || report_health(o) > report_health(worst)))
			worst = o;
	return worst == p;
}

void print_metrics(struct json_object *report)
{
	const struct metric *m;
	struct json_object *o;

	prometheus_describe(stdout, "dmring_health", HEALTH_HELP);
	sample("dmring_health", report_health(report), NULL);
	for (m = metrics; m->name; m++) {
		prometheus_describe(stdout, m->name, m->help);
		report_for_each(o, report, "rings")
			m->print(m->name, o, field_text(o, "name"));
	}
	prometheus_describe(stdout, "dmring_problem",
			    "1 degraded, 2 unavailable; ringctl health has the cause");
	report_for_each(o, report, "problems")
		if (is_worst(report, o))
			sample("dmring_problem", report_health(o), "ring", field_text(o, "ring"),
			       "kind", field_text(o, "kind"), "name", field_text(o, "name"), NULL);
}
