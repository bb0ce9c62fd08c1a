// SPDX-License-Identifier: GPL-2.0-or-later
/* The services of the report: their rates and latencies over the last seconds */
#include <string.h>
#include <sys/param.h>

#include "top.h"

static void copy_number(struct json_object *row, struct json_object *calls, const char *name)
{
	if (field(calls, name, json_type_int))
		field_set_number(row, name, field_number(calls, name));
}

/* @calls is NULL if nobody has called the service. @has_rates: its rates are then known to be 0. */
static void add_row(struct json_object *rows, const char *name, __u64 servers,
		    struct json_object *calls, bool has_rates)
{
	__u64 jobs = field_number(calls, "jobs_waiting");
	struct json_object *row = report_append(rows);

	field_set_text(row, "service", name);
	field_set_text(row, "state", call_state_names[calls_state(calls, servers)]);
	field_set_number(row, "servers", servers);
	field_set_number(row, "pending", field_number(calls, "pending"));
	field_set_number(row, "backlog", MAX(field_number(calls, "backlog"), jobs));
	field_set_number(row, "jobs_waiting", jobs);
	if (*field_text(calls, "error"))
		field_set_text(row, "error", field_text(calls, "error"));

	if (calls ? !!field(calls, "rate", json_type_double) : has_rates) {
		field_set_rate(row, "calls_per_s", field_rate(calls, "rate"));
		field_set_rate(row, "errors_per_s", field_rate(calls, "failure_rate"));
	}
	copy_number(row, calls, "p50_us");
	copy_number(row, calls, "p99_us");
}

static int compare_rows(const void *left, const void *right)
{
	struct json_object *a = *(struct json_object *const *)left;
	struct json_object *b = *(struct json_object *const *)right;
	int state = calls_state(a, true);

	return state - (int)calls_state(b, true) ?:
	       field_compare(a, b, state == CALLS_SLOW ? "p99_us" : "errors_per_s") ?:
	       field_compare(a, b, "calls_per_s") ?:
	       strcmp(field_text(a, "service"), field_text(b, "service"));
}

void services_report(struct json_object *report, struct json_object *survey,
		     struct call_history *history)
{
	struct json_object *offered = services_offered(field(survey, "offers", json_type_array));
	struct json_object *rows = report_add_list(report, "services"), *calls;
	bool has_rates = history->first;
	struct json_object_iter it;

	calls = call_history_update(history, survey);
	json_object_object_foreachC(offered, it)
		add_row(rows, it.key, field_number(it.val, "servers"),
			field(calls, it.key, json_type_object), has_rates);

	/* A host remembers the names that it has called, long after their last call. */
	json_object_object_foreachC(calls, it)
		if (!field(offered, it.key, json_type_object) &&
		    calls_state(it.val, false) != CALLS_IDLE && !service_is_notice(offered, it.key))
			add_row(rows, it.key, 0, it.val, has_rates);

	json_object_array_sort(rows, compare_rows);
	json_object_put(calls);
	json_object_put(offered);
}
