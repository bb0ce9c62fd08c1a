// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": services that mostly fail */
#include <stdlib.h>

#include "common/health/service-stats.h"
#include "common/proto/ringd-client.h"
#include "common/util/nanoseconds.h"
#include "health.h"

/* The survey of each ring waits for a silent host, but a check must be quick during an outage. */
#define SURVEYS_NS	NS_PER_S

/* These two return the totals of service_stats_total(). This one returns NULL without ringd. */
static struct json_object *of_all_hosts(struct json_object *ring)
{
	struct json_object *response, *totals;
	char *why;

	/* ringd has told the hosts, so it manages the ring and does not hang. */
	if (!field(ring, "hosts", json_type_array))
		return NULL;

	if (ringd_survey(field_text(ring, "name"), 1U << SURVEY_SERVICES, &response, &why)) {
		free(why);
		return NULL;
	}

	totals = json_object_get(field(response, "services", json_type_object));
	json_object_put(response);
	return totals;
}

static struct json_object *of_this_host(const char *ring)
{
	struct json_object *services = service_stats_dump(request_dump, ring);
	struct json_object *totals = json_object_new_object();

	service_stats_total(totals, services);
	json_object_put(services);
	return totals;
}

void check_calls(struct json_object *report)
{
	long long until = ns_now(CLOCK_MONOTONIC) + SURVEYS_NS;
	struct json_object *ring, *totals;

	report_for_each(ring, report, "rings") {
		const char *name = field_text(ring, "name");

		if (!*field_text(ring, "state") || name_is_control(name))
			continue;

		totals = ns_now(CLOCK_MONOTONIC) < until ? of_all_hosts(ring) : NULL;
		totals = totals ?: of_this_host(name);
		service_stats_report(report, name, totals);
		json_object_put(totals);
	}
}
