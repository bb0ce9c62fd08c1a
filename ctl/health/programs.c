// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": services, managed programs, and what only a survey of all hosts shows */
#include <stdlib.h>

#include "common/health/services.h"
#include "common/proto/ringd-client.h"
#include "common/util/nanoseconds.h"
#include "health.h"

/* The survey of each ring waits for a silent host, but a check must be quick during an outage. */
#define SURVEYS_NS	NS_PER_S

/* Returns ringd's survey, or one that has only an "error". */
static struct json_object *fetch(const char *ring)
{
	struct json_object *survey;
	char *why;

	if (!ringd_survey_any(ring, 1U << SURVEY_SERVICES | 1U << SURVEY_GROUPS, &survey, &why))
		return survey;

	survey = json_object_new_object();
	field_set_text(survey, "error", why);
	free(why);
	return survey;
}

/* A busy host may miss one survey. That alone shall not change the verdict. */
static struct json_object *fetch_whole(struct json_object *report, const char *ring)
{
	struct json_object *survey = fetch(ring);

	if (report_health(report) != HEALTHY || !health_survey_is_partial(survey))
		return survey;

	json_object_put(survey);
	return fetch(ring);
}

/* Returns NULL, and reports why, if there is no survey. */
static struct json_object *survey_all_hosts(struct json_object *report, struct json_object *ring,
					    long long until)
{
	struct json_object *survey;

	/* If ringd has told the hosts, it manages the ring and does not hang. */
	if (!field(ring, "hosts", json_type_array)) {
		if (field_number(ring, "node"))
			report_unchecked(report, UNCHECKED_OTHER_CALLS);
		return NULL;
	}

	if (report_health(report) != HEALTHY && ns_now(CLOCK_MONOTONIC) >= until) {
		report_unknown(report, ring,
			       "no time was left to check the calls of other hosts; run \"ringctl health %s\"",
			       field_text(ring, "name"));
		return NULL;
	}

	survey = fetch_whole(report, field_text(ring, "name"));
	if (!*field_text(survey, "error"))
		return survey;

	report_unknown(report, ring, "cannot check the calls of other hosts: %s",
		       field_text(survey, "error"));
	json_object_put(survey);
	return NULL;
}

static struct json_object *survey_this_host(struct json_object *services)
{
	struct json_object *survey = json_object_new_object(), *host;

	field_set_flag(survey, "is_local", true);
	host = report_append(report_add_list(survey, "hosts"));
	field_set_flag(host, "answered", true);
	json_object_object_add(host, "services", json_object_get(services));
	return survey;
}

/* Reports the crash loops. Returns the statuses of the managers that wait, by their subjects. */
static struct json_object *check_managers(struct json_object *report, struct json_object *ring)
{
	struct json_object *waiting = json_object_new_object(), *status;
	struct out out = { .fields = fields_status };
	char name[DMRING_STATUS_SIZE];
	struct crash_loop loop;

	out_restart(&out);
	if (request_dump(DMRING_CMD_STATUS_GET, DMRING_A_STATUS, field_text(ring, "name"), out_add,
			 out_restart, &out))
		report_unchecked(report, "managed programs");

	for (size_t i = 0; (status = json_object_array_get_idx(out.list, i)); i++) {
		if (health_is_crash_loop(status, &loop))
			health_add_crash_loop(report, ring, &loop);
		if (offer_state_read(field_number(status, "state"), field_text(status, "text"),
				     name) && service_manager_waits(status))
			json_object_object_add(waiting, name, json_object_get(status));
	}

	json_object_put(out.list);
	return waiting;
}

static void check_bypasses(struct json_object *report, struct json_object *ring,
			   struct json_object *services)
{
	char host[NAME_OF_HOST_SIZE];
	struct json_object *service;

	for (size_t i = 0; (service = json_object_array_get_idx(services, i)); i++)
		if (field_number(service, "members") &&
		    !strcmp(field_text(service, "service"), SERVICE_NO_BYPASS))
			report_notice(report, field_text(ring, "name"),
				      "ringapp on %s sends bulk data over the ring, which is slow; let its firewall pass what \"ringctl ports\" prints",
				      name_of_host(ring, field_number(service, "node"), host));
}

static void check_service(struct service_check *c, const char *name, struct json_object *offered,
			  struct json_object *calls, struct json_object *managers)
{
	struct service_facts s = {
		.name = name,
		.servers = field_number(field(offered, name, json_type_object), "servers"),
		.calls = field(calls, name, json_type_object),
		.manager = field(managers, name, json_type_object),
	};
	struct crash_loop loop;

	s.is_looping = health_is_crash_loop(s.manager, &loop);
	if (*name && !service_is_notice(offered, name))
		service_check_one(c, &s);
}

/* A service that has neither calls nor a waiting manager has no problem. */
static void check_services(struct service_check *c, struct json_object *services)
{
	struct json_object *managers = check_managers(c->report, c->ring);
	struct json_object *offered = services_offered(services), *calls;
	struct call_history history = {};
	struct json_object_iter it;

	calls = call_history_update(&history, c->survey);
	json_object_object_foreachC(calls, it)
		check_service(c, it.key, offered, calls, managers);
	json_object_object_foreachC(managers, it)
		if (!field(calls, it.key, json_type_object))
			check_service(c, it.key, offered, calls, managers);
	service_check_end(c, calls);

	call_history_free(&history);
	json_object_put(calls);
	json_object_put(offered);
	json_object_put(managers);
}

static void check_ring(struct json_object *report, struct json_object *ring, long long until)
{
	struct json_object *services = service_stats_dump(request_dump, field_text(ring, "name"));
	struct service_check c = { .report = report, .ring = ring };

	/* This user may not read the ring. */
	if (!services) {
		report_unchecked(report, "services");
		return;
	}

	c.survey = survey_all_hosts(report, ring, until);
	if (c.survey)
		health_check_survey(report, ring, c.survey, true);
	else
		c.survey = survey_this_host(services);

	check_bypasses(report, ring, services);
	check_services(&c, services);
	json_object_put(c.survey);
	json_object_put(services);
}

void check_programs(struct json_object *report)
{
	long long until = ns_now(CLOCK_MONOTONIC) + SURVEYS_NS;
	struct json_object *ring;

	report_for_each(ring, report, "rings")
		if (*field_text(ring, "state") && !name_is_control(field_text(ring, "name")))
			check_ring(report, ring, until);
}
