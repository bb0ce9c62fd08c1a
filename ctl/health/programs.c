// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": services in trouble, and readers of other hosts that miss messages */
#include <errno.h>
#include <stdlib.h>

#include "common/health/jobs.h"
#include "common/health/service-stats.h"
#include "common/proto/ringd-client.h"
#include "common/util/nanoseconds.h"
#include "health.h"

/* The survey of each ring waits for a silent host, but a check must be quick during an outage. */
#define SURVEYS_NS	NS_PER_S

static struct json_object *fetch(struct json_object *ring, unsigned int lists, int *err)
{
	struct json_object *survey;
	char *why;

	*err = ringd_survey(field_text(ring, "name"), lists, &survey, &why);
	if (!*err)
		return survey;

	free(why);
	return NULL;
}

/* Returns NULL without ringd. */
static struct json_object *survey_of(struct json_object *ring)
{
	struct json_object *survey;
	int err;

	/* ringd has told the hosts, so it manages the ring and does not hang. */
	if (!field(ring, "hosts", json_type_array))
		return NULL;

	/* The ringd of release 1.4 rejects the list of groups. */
	survey = fetch(ring, 1U << SURVEY_SERVICES | 1U << SURVEY_GROUPS, &err);
	return err == -EINVAL ? fetch(ring, 1U << SURVEY_SERVICES, &err) : survey;
}

/* health_check_ring() has reported the readers of this host. */
static void check_other_readers(struct json_object *report, struct json_object *ring,
				struct json_object *survey)
{
	const char *name = field_text(ring, "name");
	char host_name[NAME_OF_HOST_SIZE];
	struct json_object *host;

	report_for_each(host, survey, "hosts") {
		__u64 node = field_number(host, "node"), count = field_number(host, "over_lag");

		if (count && node != field_number(ring, "node"))
			report_notice(report, name,
				      "readers on %s that are over the limit on lag and miss messages: %llu; see \"ringctl top %s\"",
				      name_of_host(ring, node, host_name), count, name);
	}
}

/* Without a @survey, only this host's calls and jobs are known. */
static void check_services(struct json_object *report, struct json_object *ring,
			   struct json_object *survey)
{
	struct json_object *totals = json_object_get(field(survey, "services", json_type_object));
	const char *name = field_text(ring, "name");
	struct json_object *services = service_stats_dump(request_dump, name);

	if (!totals) {
		totals = json_object_new_object();
		service_stats_total(totals, services);
	}

	service_stats_report(report, name, totals);
	jobs_report(report, ring, totals, services, survey);
	json_object_put(totals);
	json_object_put(services);
}

void check_programs(struct json_object *report)
{
	long long until = ns_now(CLOCK_MONOTONIC) + SURVEYS_NS;
	struct json_object *ring, *survey;

	report_for_each(ring, report, "rings") {
		const char *name = field_text(ring, "name");

		if (!*field_text(ring, "state") || name_is_control(name))
			continue;

		survey = ns_now(CLOCK_MONOTONIC) < until ? survey_of(ring) : NULL;
		check_other_readers(report, ring, survey);
		check_groups(report, ring, survey);

		if (survey || !field_flag(ring, "unreadable"))
			check_services(report, ring, survey);
		json_object_put(survey);
	}
}
