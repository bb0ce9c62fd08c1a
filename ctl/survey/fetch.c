// SPDX-License-Identifier: GPL-2.0-or-later
/* A survey from ringd, or else of this host alone */
#include <stdlib.h>
#include <unistd.h>

#include "common/health/service-stats.h"
#include "common/netlink/host.h"
#include "survey.h"

#define LOCAL_BUDGET	1048576	/* bytes of each list */

static struct json_object *failure(const char *error)
{
	struct json_object *survey = json_object_new_object();

	field_set_text(survey, "error", error);
	return survey;
}

/* The kernel tells the lag only to the owner and to administrators. */
static enum survey_role role_in(struct json_object *snapshot)
{
	if (!field(snapshot, "max_lag_ms", json_type_int))
		return SURVEY_READER;
	return host_is_admin() ? SURVEY_ADMIN : SURVEY_OWNER;
}

static struct json_object *survey_of(const char *ring, unsigned int lists,
				     struct json_object *snapshot)
{
	struct json_object *survey = json_object_new_object(), *host = json_object_new_object();
	struct json_object *hosts = json_object_new_array(), *sums = json_object_new_object();
	enum survey_role role = role_in(snapshot);

	field_set_number(host, "node", field_number(snapshot, "node"));
	field_set_text(host, "name", "");
	host_lists_filter(host, snapshot, lists, role, geteuid());
	json_object_array_add(hosts, host);
	service_stats_total(sums, field(snapshot, "services", json_type_array));

	field_set_text(survey, "ring", ring);
	field_set_number(survey, "node", field_number(snapshot, "node"));
	field_set_text(survey, "role", host_lists_roles[role]);
	field_set_flag(survey, "is_local", true);
	json_object_object_add(survey, "hosts", hosts);
	json_object_object_add(survey, "services", sums);
	return survey;
}

/* @why: the reason why ringd has not made the survey */
static struct json_object *survey_this_host(const char *ring, unsigned int lists, const char *why)
{
	struct json_object *snapshot = host_lists_collect(ring, lists, LOCAL_BUDGET), *survey;

	if (*field_text(snapshot, "error"))
		return snapshot;

	survey = survey_of(ring, lists, snapshot);
	if (field_number(snapshot, "node"))
		field_set_text(survey, "alone", why);
	json_object_put(snapshot);
	return survey;
}

struct json_object *survey_fetch(const char *ring, unsigned int lists)
{
	struct json_object *survey;
	char *why;
	int error = ringd_survey(ring, lists, &survey, &why);

	if (!error)
		return survey;

	survey = error == -EACCES ? failure(why) : survey_this_host(ring, lists, why);
	free(why);
	return survey;
}
