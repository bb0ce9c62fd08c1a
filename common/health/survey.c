// SPDX-License-Identifier: GPL-2.0-or-later
/* The rules for a survey of all hosts, other than those for services */
#include "health.h"

/* A host outside the view has its own problem, or is not expected to answer. */
static bool is_missing(struct json_object *host)
{
	return report_host_is_in(host) && !field_flag(host, "answered");
}

bool health_survey_is_partial(struct json_object *survey)
{
	struct json_object *host;

	report_for_each(host, survey, "hosts")
		if (is_missing(host))
			return true;
	return false;
}

static void check_host(struct json_object *report, struct json_object *ring,
		       struct json_object *host, bool is_owner)
{
	__u64 node = field_number(host, "node"), over_lag = field_number(host, "over_lag");
	const char *ring_name = field_text(ring, "name");
	char name[NAME_OF_HOST_SIZE];

	name_of_host(ring, node, name);
	if (is_missing(host))
		report_unknown(report, ring, "cannot check the calls and readers of %s: %s", name,
			       field_text(host, "error"));
	if (field_flag(host, "troubles_cut"))
		report_unknown(report, ring,
			       "cannot check all calls of %s: too many services have failures or jobs; run \"ringctl -s service show %s\" there",
			       name, ring_name);

	/* health_check_ring() has reported the readers of this host. */
	if (is_owner && over_lag && node != field_number(ring, "node"))
		report_notice(report, ring_name,
			      "readers on %s that are over the limit on lag and miss messages: %llu; see \"ringctl top %s\"",
			      name, over_lag, ring_name);
}

void health_check_survey(struct json_object *report, struct json_object *ring,
			 struct json_object *survey, bool is_owner)
{
	struct json_object *host;

	report_for_each(host, survey, "hosts")
		check_host(report, ring, host, is_owner);
	health_check_groups(report, ring, survey);
}
