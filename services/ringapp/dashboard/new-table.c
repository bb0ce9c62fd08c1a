// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Detection of a table that a rolling restart is still adding
 *
 * A table is created only when all hosts have it in their configuration. The next host is restarted
 * only when this one is ready, so readiness must not wait for such a table.
 */
#include "common/health/health.h"
#include "common/proto/ringd-client.h"
#include "monitor/monitor.h"
#include "util/util.h"
#include "dashboard.h"

#define RINGD_MS	500

/* Returns ringd's status of @ring, or NULL. The probe itself reports a ringd that fails. */
static struct json_object *ask_ringd(const char *ring)
{
	struct json_object *status;
	char *why;

	if (!ringd_request_within("show", ring, 0, RINGD_MS, &status, &why))
		return status;

	free(why);
	return NULL;
}

static bool is_in_view(struct json_object *status, __u32 node)
{
	struct json_object *host;

	report_for_each(host, status, "hosts")
		if (field_number(host, "node") == node)
			return !strcmp(field_text(host, "state"), "in");
	return false;
}

/* Is a host of the table's ring silent there, although it works in the gateway's ring? */
static bool has_host_without(const char *table)
{
	struct json_object *own = ask_ringd(ringapp_opts.ring), *other = ask_ringd(table), *host;
	bool found = false;

	report_for_each(host, other, "hosts")
		if (!strcmp(field_text(host, "state"), "away"))
			found |= is_in_view(own, field_number(host, "node"));

	json_object_put(own);
	json_object_put(other);
	return found;
}

bool new_table_awaits_hosts(const char *table)
{
	struct table_census census;

	if (table_census_take_with(monitor_dump, table, &census) || census.loaded)
		return false;
	return has_host_without(table);
}
