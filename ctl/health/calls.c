// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": services that mostly fail */
#include "common/health/service-stats.h"
#include "health.h"

static void add_this_host(struct json_object *totals, const char *ring)
{
	struct json_object *services = service_stats_dump(request_dump, ring);

	service_stats_total(totals, services);
	json_object_put(services);
}

void check_calls(struct json_object *report)
{
	struct json_object *ring, *totals;

	report_for_each(ring, report, "rings") {
		const char *name = field_text(ring, "name");

		if (!*field_text(ring, "state") || name_is_control(name))
			continue;

		totals = json_object_new_object();
		add_this_host(totals, name);
		service_stats_report(report, name, totals);
		json_object_put(totals);
	}
}
