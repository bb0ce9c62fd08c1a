// SPDX-License-Identifier: GPL-2.0-or-later
/* The services of the report: their rates and latencies over the last seconds */
#include <search.h>
#include <string.h>

#include "common/health/service-stats.h"
#include "common/util/alloc.h"
#include "top.h"

/* In the order of the report */
enum condition { FAILING, STUCK, SLOW, SOME_FAIL, OK, IDLE, CONDITIONS };

static const char *const condition_names[CONDITIONS] = {
	"failing", "stuck", "slow", "errors", "ok", "idle",
};

/**
 * struct service - one name, summed over the hosts
 * @name: belongs to the survey
 * @servers: members that offer it
 * @has_rates: at least one host has an earlier sample
 * @has_waited: see service_stats_has_waited()
 * @call_rate: service_stats_requests() per second
 * @failure_rate: those that have failed or were dropped
 * @stats: the growth of the counters, and the gauges
 */
struct service {
	const char *name;
	__u64 servers;
	bool has_rates;
	bool has_waited;
	double call_rate;
	double failure_rate;
	struct service_stats stats;
};

/* @tree: struct service by name, see tsearch() */
struct services {
	const struct history *history;
	void *tree;
};

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct service *)a)->name, ((const struct service *)b)->name);
}

static struct service *get_service(struct services *all, struct json_object *object)
{
	struct service key = { .name = field_text(object, "service") }, *s;
	struct service **found = tfind(&key, &all->tree, compare_names);

	if (found)
		return *found;

	s = must_alloc(sizeof(*s));
	s->name = key.name;
	if (!tsearch(s, &all->tree, compare_names))
		exit(log_err("cannot list the services: out of memory"));
	return s;
}

static void add_counters(const char *key, struct json_object *host, struct json_object *services,
			 void *arg)
{
	struct services *all = arg;
	double seconds = 1;
	struct json_object *entry = history_find(all->history, key, host, &seconds), *object;
	struct service_stats stats, before;
	struct service *s;
	bool is_known;

	for (size_t i = 0; (object = json_object_array_get_idx(services, i)); i++) {
		if (!service_stats_read_net(object, &stats))
			continue;
		s = get_service(all, object);

		/* Without an earlier sample, only the gauges count. */
		is_known = history_service(entry, s->name, &before);
		s->has_rates |= is_known;
		s->has_waited |= service_stats_has_waited(&before, 1000 * seconds);
		if (!is_known)
			before = stats;

		service_stats_subtract(&stats, &before);
		service_stats_add(&s->stats, &stats);
		s->call_rate += service_stats_requests(&stats) / seconds;
		s->failure_rate += (service_stats_failures(&stats) + stats.dropped) / seconds;
	}
}

static void add_servers(struct services *all, struct json_object *host)
{
	struct json_object *object;

	for (size_t i = 0; (object = field_item(host, "services", i)); i++)
		if (field_number(object, "node") == field_number(host, "node"))
			get_service(all, object)->servers += field_number(object, "members");
}

static enum condition condition_of(const struct service *s)
{
	if (service_stats_is_failing(&s->stats))
		return FAILING;
	if (service_stats_is_stuck(&s->stats, s->has_waited))
		return STUCK;
	if (service_stats_is_slow(&s->stats, s->has_waited))
		return SLOW;
	if (service_stats_failures(&s->stats) || s->stats.dropped)
		return SOME_FAIL;
	if (service_stats_requests(&s->stats) || s->stats.pending || s->stats.jobs_waiting)
		return OK;
	return IDLE;
}

/* The most frequent kind of failure, or NULL */
static const char *main_failure(const struct service_stats *stats)
{
	const char *name = stats->timeouts ? "timeout" : NULL;
	__u64 most = stats->timeouts;

	for (int i = 0; i < SERVICE_ERRORS; i++) {
		if (service_stats_errors(stats, i) <= most)
			continue;
		most = service_stats_errors(stats, i);
		name = service_error_names[i];
	}
	return !name && stats->dropped ? "dropped" : name;
}

static struct json_object *row_of(const struct service *s)
{
	struct json_object *row = json_object_new_object();
	const char *failure = main_failure(&s->stats);

	field_set_text(row, "service", s->name);
	field_set_text(row, "state", condition_names[condition_of(s)]);
	field_set_number(row, "servers", s->servers);
	field_set_number(row, "pending", s->stats.pending);
	field_set_number(row, "backlog", service_stats_backlog(&s->stats));
	field_set_number(row, "jobs_waiting", s->stats.jobs_waiting);
	if (failure)
		field_set_text(row, "error", failure);

	if (s->has_rates) {
		field_set_rate(row, "calls_per_s", s->call_rate);
		field_set_rate(row, "errors_per_s", s->failure_rate);
	}
	if (service_stats_answered(&s->stats)) {
		field_set_number(row, "p50_us", service_stats_percentile_us(&s->stats, 50));
		field_set_number(row, "p99_us", service_stats_percentile_us(&s->stats, 99));
	}
	return row;
}

/* A host remembers the names that it has called, long after their last call. */
static void add_row(const void *node, VISIT visit, void *rows)
{
	const struct service *s = *(struct service *const *)node;

	if ((visit == postorder || visit == leaf) && (s->servers || condition_of(s) != IDLE))
		json_object_array_add(rows, row_of(s));
}

static int rank_of(struct json_object *row)
{
	int rank = 0;

	while (strcmp(condition_names[rank], field_text(row, "state")))
		rank++;
	return rank;
}

static int compare_rows(const void *left, const void *right)
{
	struct json_object *a = *(struct json_object *const *)left;
	struct json_object *b = *(struct json_object *const *)right;

	return rank_of(a) - rank_of(b) ?:
	       field_compare(a, b, rank_of(a) == SLOW ? "p99_us" : "errors_per_s") ?:
	       field_compare(a, b, "calls_per_s") ?:
	       strcmp(field_text(a, "service"), field_text(b, "service"));
}

void services_report(struct json_object *report, struct json_object *survey,
		     const struct history *h)
{
	struct json_object *rows = json_object_new_array(), *host;
	struct services all = { .history = h };

	history_each_source(survey, add_counters, &all);
	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++)
		add_servers(&all, host);

	twalk_r(all.tree, add_row, rows);
	tdestroy(all.tree, free);
	json_object_array_sort(rows, compare_rows);
	json_object_object_add(report, "services", rows);
}
