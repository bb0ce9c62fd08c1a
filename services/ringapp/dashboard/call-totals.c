// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Counters of each service's calls in the whole ring, which never fall
 *
 * ringd's sums fall if a host restarts or does not answer. Prometheus would take that for a reset,
 * and count all remaining calls again. So these counters add only the growth between two sums that
 * can be compared.
 */
#include "dashboard.h"

/* Both have the form of service_stats_total(), and the same names. */
static struct json_object *last_sums, *totals;

static struct json_object *next_total(const char *name, struct json_object *sum, bool is_comparable)
{
	struct json_object *result = json_object_new_object();
	struct service_stats latest, before, growth, total;

	service_stats_read_net(sum, &latest);
	service_stats_read_net(field(last_sums, name, json_type_object), &before);
	service_stats_read(field(totals, name, json_type_object), &total);

	growth = latest;
	if (is_comparable && service_stats_subtract(&growth, &before))
		service_stats_add(&total, &growth);
	service_stats_copy_gauges(&total, &latest);

	field_set_text(result, "service", name);
	json_object_object_add(result, "stats", service_stats_json(&total));
	return result;
}

struct json_object *call_totals_update(struct json_object *survey)
{
	struct json_object *sums = field(survey, "services", json_type_object), *next;
	struct json_object_iter sum;
	bool is_comparable;
	static __u64 hosts;

	if (!sums)
		return NULL;

	is_comparable = !totals || hosts == call_history_hosts_id(survey);
	hosts = call_history_hosts_id(survey);

	next = json_object_new_object();
	json_object_object_foreachC(sums, sum)
		json_object_object_add(next, sum.key, next_total(sum.key, sum.val, is_comparable));

	json_object_put(totals);
	json_object_put(last_sums);
	totals = next;
	last_sums = json_object_get(sums);
	return totals;
}
