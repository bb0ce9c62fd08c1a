// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The object "cluster" in "?status": the members, links and subscriptions of all hosts
 *
 * ringd fetches them in a survey. No client waits for one: a request gets the previous survey, and
 * starts the next. The gateway may have more privileges than its client, so each request gets its
 * own selection of the survey.
 */
#include "common/health/service-stats.h"
#include "monitor/monitor.h"
#include "status/status.h"
#include "util/util.h"
#include "dashboard.h"

#define DELAY_S		0.75	/* the next survey is then fresh for a page that asks each second */
#define OUTDATED_S	10
#define ROWS_MAX	200	/* of each list */
#define LAGGING_MS	1000

/* A worker owns @node and @result while @busy is set. */
static struct {
	bool busy;
	struct ev_timer delay;
	__u32 node;
	struct json_object *result;
} query;

static struct {
	struct json_object *survey;
	struct json_object *calls;
	double time;
} last;

/* Without ringd, the calls of this host's members are still known. */
static void add_own_host(struct json_object *survey)
{
	struct json_object *host = report_append(report_add_list(survey, "hosts"));
	struct json_object *services = service_stats_dump(monitor_dump, ringapp_opts.ring);

	field_set_number(host, "node", query.node);
	field_set_flag(host, "answered", services);
	field_set_number(host, "time_ms", g_get_monotonic_time() / 1000);
	json_object_object_add(host, "services", services);
}

static void run_query(struct work *work)
{
	query.result = monitor_survey();
	if (*field_text(query.result, "error"))
		add_own_host(query.result);
}

static void on_survey(struct work *work)
{
	json_object_put(last.survey);
	json_object_put(last.calls);

	last.survey = query.result;
	last.calls = call_rates_update(last.survey);
	last.time = now();
	query.busy = false;
}

static void start_query(struct ev_loop *loop, struct ev_timer *w, int events)
{
	static struct worker_pool pool = { .name = "cluster", .max_threads = 1 };
	static struct work work = { run_query, on_survey };

	query.busy = work_start(&pool, &work);
}

void cluster_refresh(struct json_object *ring)
{
	if (now() > last.time + OUTDATED_S) {
		g_clear_pointer(&last.survey, json_object_put);
		g_clear_pointer(&last.calls, json_object_put);
	}
	if (query.busy || ev_is_active(&query.delay) || ev_is_pending(&query.delay))
		return;

	query.node = field_number(ring, "node");
	ev_timer_init(&query.delay, start_query, last.survey ? DELAY_S : 0, 0);
	ev_timer_start(EV_DEFAULT, &query.delay);
}

/*
 * The calls of services
 */

bool cluster_shows_host_calls(struct json_object *ring, unsigned int hidden)
{
	if (hidden & STATUS_HIDE_CLUSTER)
		return false;
	if (field_flag(ring, "identify") || strcmp(field_text(ring, "scope"), "network"))
		return true;
	return ringapp_opts.is_admin && !(hidden & OUT_ADMIN);
}

static unsigned int count_answers(void)
{
	struct json_object *host;
	unsigned int count = 0;

	report_for_each(host, last.survey, "hosts")
		count += field_flag(host, "answered");
	return count;
}

struct json_object *cluster_calls(struct json_object *ring, unsigned int hidden)
{
	if (cluster_shows_host_calls(ring, hidden))
		return last.calls;
	if (!ringapp_opts.is_admin && *field_text(last.survey, "error"))
		return NULL;

	/* The sum must not be the counters of one host among several. */
	return count_answers() > 1 || field_number(ring, "hosts") == 1 ? last.calls : NULL;
}

/*
 * The lists of each host
 */

/* A newer host may send fields that are private. So only known fields are copied. */
static const char *const host_fields[] = { "node", "answered", "why", "error", NULL };
static const char *const link_fields[] = {
	"node", "out", "in", "rtt_us", "retransmits", "backlog", NULL
};

static const char *const topic_fields[] = { "topic", "prefix", "members", NULL };
static const char *const member_fields[] = {
	"id", "pid", "comm", "services", "lossy", "backlog", "buffered", "lag_ms", "gaps", NULL
};

static struct json_object *append_copy(struct json_object *list, struct json_object *from,
				       const char *const *names)
{
	struct json_object *copy = report_append(list), *value;

	for (; *names; names++)
		if (json_object_object_get_ex(from, *names, &value))
			json_object_object_add(copy, *names, json_object_get(value));
	return copy;
}

static void copy_list(struct json_object *to, struct json_object *host, const char *name,
		      const char *const *fields)
{
	struct json_object *list = report_add_list(to, name), *o;

	for (size_t i = 0; i < ROWS_MAX && (o = field_item(host, name, i)); i++)
		append_copy(list, o, fields);

	field_set_number(field(to, "totals", json_type_object), name,
			 field_number(field(host, "totals", json_type_object), name));
}

/*
 * The owner of the ring on this host need not be its owner on another. ringd has checked that only
 * for the gateway's own user.
 */
static bool is_owner_of(struct json_object *host, unsigned int hidden)
{
	if (hidden & OUT_OWNER || list_has_text(host, "hidden", "subscriptions"))
		return false;

	return !(hidden & OUT_ADMIN) || strcmp(field_text(last.survey, "role"), "admin") ||
	       field_number(host, "node") == field_number(last.survey, "node");
}

static void add_host(struct json_object *list, struct json_object *host, unsigned int hidden)
{
	struct json_object *row = append_copy(list, host, host_fields), *member;

	if (!field_flag(host, "answered"))
		return;

	json_object_object_add(row, "totals", json_object_new_object());
	copy_list(row, host, "links", link_fields);
	copy_list(row, host, "members", member_fields);
	report_for_each(member, row, "members")
		out_keep_public(fields_member, member, hidden);

	if (!is_owner_of(host, hidden))
		return;
	copy_list(row, host, "subscriptions", topic_fields);
	field_set_number(row, "max_lag_ms", field_number(host, "max_lag_ms"));
}

static int by_lag(const void *a, const void *b)
{
	__u64 left = field_number(*(struct json_object **)a, "lag_ms");
	__u64 right = field_number(*(struct json_object **)b, "lag_ms");

	return (left < right) - (left > right);
}

static void add_lagging(struct json_object *cluster)
{
	struct json_object *list = report_add_list(cluster, "lagging"), *host, *member;
	size_t count;

	report_for_each(host, last.survey, "hosts")
		for (size_t i = 0; (member = field_item(host, "members", i)); i++)
			if (field_number(member, "lag_ms") >= LAGGING_MS)
				field_set_number(append_copy(list, member, member_fields), "node",
						 field_number(host, "node"));

	json_object_array_sort(list, by_lag);
	count = json_object_array_length(list);
	if (count > ROWS_MAX)
		json_object_array_del_idx(list, ROWS_MAX, count - ROWS_MAX);
}

struct json_object *cluster_describe(unsigned int hidden)
{
	struct json_object *cluster, *list, *host;

	if (!last.survey)
		return NULL;

	cluster = json_object_new_object();
	list = report_add_list(cluster, "hosts");
	if (*field_text(last.survey, "error")) {
		report_set_text(cluster, "error", field_text(last.survey, "error"));
		return cluster;
	}

	report_for_each(host, last.survey, "hosts")
		add_host(list, host, hidden);
	if (!(hidden & OUT_ADMIN) && !strcmp(field_text(last.survey, "role"), "admin"))
		add_lagging(cluster);
	return cluster;
}
