// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The object "cluster" in "?status": the members, links and subscriptions of all hosts
 *
 * ringd fetches them in a survey. A request for "?status" gets the previous survey, and starts the
 * next. Scrapes are too far apart for that, so they wait. The gateway may have more privileges than
 * its client, so each request gets its own selection of the survey.
 */
#include "common/client/host-lists.h"
#include "common/client/lagging.h"
#include "monitor/monitor.h"
#include "status/status.h"
#include "util/util.h"
#include "dashboard.h"

#define DELAY_S		0.75	/* the next survey is then fresh for a page that asks each second */
#define FRESH_S		0.5
#define OUTDATED_S	10
#define ROWS_MAX	200	/* of each list */

/* A worker owns @node and @result while @busy is set. */
static struct {
	bool busy;
	struct ev_timer delay;
	__u32 node;
	struct json_object *result;
	void (*done)(void);
} query;

static struct {
	struct json_object *survey;
	struct json_object *calls;
	struct json_object *totals;	/* not owned; made when a scrape needs it */
	double time;
} last;

/* Without ringd, the calls of this host's members are still known. */
static void add_own_host(struct json_object *survey)
{
	struct json_object *host = report_append(report_add_list(survey, "hosts"));
	struct json_object *services = service_stats_dump(monitor_dump, ringapp_opts.ring);

	field_set_flag(survey, "is_local", true);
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

static void end_wait(void)
{
	void (*done)(void) = query.done;

	query.done = NULL;
	if (done)
		done();
}

static void forget_survey(void)
{
	g_clear_pointer(&last.survey, json_object_put);
	g_clear_pointer(&last.calls, json_object_put);
	last.totals = NULL;
}

static void on_outdated(struct ev_loop *loop, struct ev_timer *w, int events)
{
	forget_survey();
}

static void on_survey(struct work *work)
{
	static struct call_history history;
	static struct ev_timer outdated;

	forget_survey();
	ev_set_cb(&outdated, on_outdated);
	timer_set(&outdated, OUTDATED_S);

	last.survey = query.result;
	last.calls = call_history_update(&history, last.survey);
	last.time = now();
	query.busy = false;
	end_wait();
}

static void start_query(struct ev_loop *loop, struct ev_timer *w, int events)
{
	static struct worker_pool pool = { .name = "cluster", .max_threads = 1 };
	static struct work work = { run_query, on_survey };

	query.busy = work_start(&pool, &work);
	if (!query.busy)
		end_wait();
}

static bool is_asking(void)
{
	return query.busy || ev_is_active(&query.delay) || ev_is_pending(&query.delay);
}

void cluster_refresh(struct json_object *ring)
{
	if (is_asking())
		return;

	query.node = field_number(ring, "node");
	ev_timer_init(&query.delay, start_query, last.survey ? DELAY_S : 0, 0);
	ev_timer_start(EV_DEFAULT, &query.delay);
}

bool cluster_is_fresh(void)
{
	return last.survey && now() < last.time + FRESH_S;
}

bool cluster_is_pending(void)
{
	return !last.survey && is_asking();
}

struct json_object *cluster_survey(void)
{
	return last.survey;
}

void cluster_await(struct json_object *ring, void (*done)(void))
{
	query.done = done;
	cluster_refresh(ring);
	if (query.busy)
		return;

	ev_timer_stop(EV_DEFAULT, &query.delay);
	ev_timer_set(&query.delay, 0, 0);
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

struct json_object *cluster_totals(struct json_object *ring, unsigned int hidden)
{
	if (!cluster_calls(ring, hidden))
		return NULL;

	last.totals = last.totals ?: call_totals_update(last.survey);
	return last.totals;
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
	if (hidden & OUT_OWNER || survey_has(host, "hidden", SURVEY_SUBSCRIPTIONS))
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

/* Without ringd, the snapshot @all has the members of this host. */
static struct json_object *lagging_readers(struct json_object *all, unsigned int hidden)
{
	bool has_failed = *field_text(last.survey, "error");
	bool is_admin = !(hidden & OUT_ADMIN);
	struct json_object *list = lagging_of_survey(last.survey, is_admin);
	size_t count;

	if (has_failed && is_admin) {
		lagging_add(list, field(all, "members", json_type_array),
			    field_number(field_item(all, "rings", 0), "node"), is_admin);
		lagging_sort(list);
	}

	count = json_object_array_length(list);
	if (count > ROWS_MAX)
		json_object_array_del_idx(list, ROWS_MAX, count - ROWS_MAX);
	return list;
}

struct json_object *cluster_describe(struct json_object *all, unsigned int hidden)
{
	struct json_object *cluster, *list, *host;

	if (!last.survey)
		return NULL;

	cluster = json_object_new_object();
	json_object_object_add(cluster, "lagging", lagging_readers(all, hidden));
	list = report_add_list(cluster, "hosts");
	if (*field_text(last.survey, "error")) {
		report_set_text(cluster, "error", field_text(last.survey, "error"));
		return cluster;
	}

	report_for_each(host, last.survey, "hosts")
		add_host(list, host, hidden);
	return cluster;
}
