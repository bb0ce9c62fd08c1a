// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The recent calls of each service in the whole ring
 *
 * Each host has cumulative counters of its own members' calls. Their growth is taken for each host
 * on that host's clock, and then added. So a host that restarts or stops answering causes no jump.
 */
#include "common/client/host-lists.h"
#include "common/health/service-stats.h"
#include "protocol/ring.h"
#include "dashboard.h"

#define WINDOW_MS	1800	/* the figures cover one to two windows */
#define OUTDATED_MS	15000	/* nobody has looked since such an old sample */

/* The counters of one host: struct service_stats by service name */
struct sample {
	GHashTable *services;
	__u64 time_ms;
	bool is_cut;	/* some services are missing */
};

/* Growth is measured from @older. @newer replaces it when it is a window old. */
struct baseline {
	struct sample older;
	struct sample newer;
};

/**
 * struct recent - a service's calls from all hosts
 * @stats: the growth of the counters, and the current gauges
 * @rate: calls and one-way requests per second
 * @is_measured: a host has had a baseline, so @rate is valid
 * @has_waited: see service_stats_has_waited()
 */
struct recent {
	struct service_stats stats;
	double rate;
	bool is_measured;
	bool has_waited;
};

/* struct baseline by node ID */
static GHashTable *baselines;

static void clear_sample(struct sample *s)
{
	g_clear_pointer(&s->services, g_hash_table_unref);
}

static void free_baseline(void *baseline)
{
	struct baseline *b = baseline;

	clear_sample(&b->older);
	clear_sample(&b->newer);
	g_free(b);
}

/* Returns the value of @name, which starts as @size zero bytes. */
static void *get_entry(GHashTable *table, const char *name, size_t size)
{
	if (!g_hash_table_contains(table, name))
		g_hash_table_insert(table, g_strdup(name), g_malloc0(size));
	return g_hash_table_lookup(table, name);
}

static struct sample take_sample(struct json_object *host)
{
	struct sample s = {
		.services = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free),
		.time_ms = field_number(host, "time_ms"),
		.is_cut = host_lists_names(host, "cut", SURVEY_SERVICES),
	};
	struct service_stats stats;
	struct json_object *o;

	report_for_each(o, host, "services")
		if (service_stats_read_net(o, &stats))
			service_stats_add(get_entry(s.services, field_text(o, "service"),
						    sizeof(stats)), &stats);
	return s;
}

static void advance(struct baseline *b, const struct sample *current)
{
	__u64 age = current->time_ms - b->newer.time_ms;

	if (b->newer.services && age < WINDOW_MS)
		return;

	/* The age is huge if the host has booted again. */
	if (age > OUTDATED_MS)
		clear_sample(&b->newer);

	clear_sample(&b->older);
	b->older = b->newer;
	b->newer = *current;
	g_hash_table_ref(current->services);
}

char *call_rates_subject(const char *name, bool *is_http)
{
	*is_http = g_str_has_suffix(name, "/");
	if (name[0] == '@' || name[0] == '/' || strstr(name, "/@"))
		return NULL;
	return g_strndup(name, strlen(name) - *is_http);
}

/* @ms have passed since @before. If that is 0, only the host's own gauges are known. */
static void add_service(GHashTable *sums, const char *name, const struct service_stats *latest,
			const struct service_stats *before, __u64 ms)
{
	g_autofree char *subject = NULL;
	struct service_stats stats = *latest;
	struct recent *sum;
	bool is_http;

	if (before)
		service_stats_subtract(&stats, before);
	subject = call_rates_subject(name, &is_http);
	if (!subject || !service_is_plain(subject))
		return;

	sum = get_entry(sums, subject, sizeof(*sum));
	if (ms) {
		sum->rate += service_stats_requests(&stats) * 1e3 / ms;
		sum->is_measured = true;
		sum->has_waited |= before && service_stats_has_waited(before, ms);
	}
	service_stats_add(&sum->stats, &stats);
}

static void add_host(GHashTable *sums, struct baseline *b, struct json_object *host)
{
	struct sample current = take_sample(host);
	const struct sample *base;
	GHashTableIter iter;
	void *name, *stats, *before;

	advance(b, &current);
	base = b->older.services ? &b->older : &b->newer;

	g_hash_table_iter_init(&iter, current.services);
	while (g_hash_table_iter_next(&iter, &name, &stats)) {
		before = g_hash_table_lookup(base->services, name);

		/* A name that a cut list has lacked need not be new, so its growth is unknown. */
		if (!before && base->is_cut)
			add_service(sums, name, stats, stats, 0);
		else
			add_service(sums, name, stats, before, current.time_ms - base->time_ms);
	}
	clear_sample(&current);
}

/*
 * The growth shows a change first. The kernels' own recent counts cover a longer time, so they
 * judge a service with few calls, and the first survey.
 */
static void add_failures(struct json_object *o, const struct service_stats *stats)
{
	struct service_stats judged = {
		.recent_calls = service_stats_ended(stats),
		.recent_failures = service_stats_failures(stats),
	};

	if (!service_stats_mostly_fails(&judged) && service_stats_mostly_fails(stats))
		judged = *stats;

	field_set_number(o, "calls", judged.recent_calls);
	field_set_number(o, "failures", judged.recent_failures);
	field_set_flag(o, "failing", service_stats_is_failing(stats));
}

static struct json_object *describe(const struct recent *r)
{
	struct json_object *o = json_object_new_object(), *errors = json_object_new_object();
	const struct service_stats *stats = &r->stats;

	add_failures(o, stats);
	field_set_number(o, "pending", stats->pending);
	field_set_number(o, "backlog", stats->backlog);
	field_set_number(o, "jobs_waiting", stats->jobs_waiting);
	field_set_flag(o, "slow", service_stats_is_slow(stats, r->has_waited));

	for (int i = 0; i < SERVICE_ERRORS; i++)
		field_set_number(errors, service_error_names[i], service_stats_errors(stats, i));
	json_object_object_add(o, "errors", errors);
	field_set_number(o, "timeouts", stats->timeouts);

	if (r->is_measured)
		json_object_object_add(o, "rate", json_object_new_double(r->rate));
	if (service_stats_answered(stats)) {
		field_set_number(o, "p50_us", service_stats_percentile_us(stats, 50));
		field_set_number(o, "p99_us", service_stats_percentile_us(stats, 99));
	}
	return o;
}

bool call_rates_hosts_changed(struct json_object *survey, char **previous)
{
	GString *nodes = g_string_new(NULL);
	struct json_object *host;
	bool has_changed;

	report_for_each(host, survey, "hosts")
		if (field_flag(host, "answered"))
			g_string_append_printf(nodes, "%llu ", field_number(host, "node"));
	has_changed = g_strcmp0(nodes->str, *previous);

	g_free(*previous);
	*previous = g_string_free(nodes, false);
	return has_changed;
}

/*
 * Only an administrator gets each host's counters. For others, ringd's sum acts as one host. That
 * sum jumps when other hosts answer, so it then starts a new baseline.
 */
static void add_whole_ring(GHashTable *sums, struct json_object *survey)
{
	struct json_object *own = report_find_node(survey, "hosts", field_number(survey, "node"));
	struct json_object *whole = json_object_new_object(), *list;
	struct json_object *totals = field(survey, "services", json_type_object);
	static struct baseline baseline;
	struct json_object_iter total;
	static char *nodes;

	if (call_rates_hosts_changed(survey, &nodes))
		clear_sample(&baseline.newer);

	field_set_number(whole, "time_ms", field_number(own, "time_ms"));
	list = report_add_list(whole, "services");
	json_object_object_foreachC(totals, total)
		json_object_array_add(list, json_object_get(total.val));

	add_host(sums, &baseline, whole);
	json_object_put(whole);
}

static gboolean has_left(void *node, void *baseline, void *survey)
{
	return !report_find_node(survey, "hosts", GPOINTER_TO_UINT(node));
}

static struct baseline *baseline_of(struct json_object *host)
{
	void *node = GUINT_TO_POINTER(field_number(host, "node"));

	if (!g_hash_table_contains(baselines, node))
		g_hash_table_insert(baselines, node, g_new0(struct baseline, 1));
	return g_hash_table_lookup(baselines, node);
}

static void add_each_host(GHashTable *sums, struct json_object *survey)
{
	struct json_object *host;

	baselines = baselines ?: g_hash_table_new_full(NULL, NULL, NULL, free_baseline);
	g_hash_table_foreach_remove(baselines, has_left, survey);

	report_for_each(host, survey, "hosts")
		if (field_flag(host, "answered"))
			add_host(sums, baseline_of(host), host);
}

struct json_object *call_rates_update(struct json_object *survey)
{
	g_autoptr(GHashTable) sums = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
	struct json_object *result = json_object_new_object();
	GHashTableIter iter;
	void *name, *sum;

	if (field(survey, "services", json_type_object) &&
	    strcmp(field_text(survey, "role"), "admin"))
		add_whole_ring(sums, survey);
	else
		add_each_host(sums, survey);

	g_hash_table_iter_init(&iter, sums);
	while (g_hash_table_iter_next(&iter, &name, &sum))
		json_object_object_add(result, name, describe(sum));
	return result;
}
