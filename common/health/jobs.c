// SPDX-License-Identifier: GPL-2.0-or-later
/* Jobs that need an operator: unfinished ones, lost ones, and those without a worker */
#include <stdarg.h>

#include "health.h"
#include "jobs.h"
#include "service-stats.h"

#define NAMES_MAX	6	/* in one text */
#define PROBLEMS_MAX	10	/* of each kind, for one ring */
#define HOSTS_SIZE	256

__printf(3, 4) static void append(char *text, size_t size, const char *fmt, ...)
{
	size_t len = strlen(text);
	va_list args;

	va_start(args, fmt);
	vsnprintf(text + len, size - len, fmt, args);
	va_end(args);
}

static void describe_service(char *text, const char *name, __u64 waiting, __u64 held)
{
	if (*text)
		append(text, JOBS_TEXT_SIZE, "; ");
	if (*name)
		append(text, JOBS_TEXT_SIZE, "service \"%s\": ", name);
	else
		append(text, JOBS_TEXT_SIZE, "further services: ");

	if (waiting)
		append(text, JOBS_TEXT_SIZE, "%llu waiting%s", waiting, held ? ", " : "");
	if (held)
		append(text, JOBS_TEXT_SIZE, "%llu running", held);
}

bool jobs_describe(struct json_object *services, char text[JOBS_TEXT_SIZE])
{
	size_t count = services ? json_object_array_length(services) : 0;
	unsigned int names = 0;

	*text = '\0';
	for (size_t i = 0; i < count; i++) {
		struct json_object *service = json_object_array_get_idx(services, i);
		struct service_stats stats;

		service_stats_read(service, &stats);
		if ((stats.jobs_waiting || stats.jobs_held) && ++names <= NAMES_MAX)
			describe_service(text, field_text(service, "service"), stats.jobs_waiting,
					 stats.jobs_held);
	}

	if (names > NAMES_MAX)
		append(text, JOBS_TEXT_SIZE, "; and %u more services", names - NAMES_MAX);
	if (!names)
		append(text, JOBS_TEXT_SIZE, "see \"ringctl -s service show\"");
	return names;
}

static bool has_server(struct json_object *services, const char *name)
{
	struct json_object *service;

	for (size_t i = 0; (service = json_object_array_get_idx(services, i)); i++)
		if (field_number(service, "members") &&
		    !strcmp(field_text(service, "service"), name))
			return true;
	return false;
}

static bool has_waiting_jobs(struct json_object *host, const char *name)
{
	struct json_object *service;
	struct service_stats stats;

	report_for_each(service, host, "services")
		if (!strcmp(field_text(service, "service"), name) &&
		    service_stats_read(service, &stats) && stats.jobs_waiting)
			return true;
	return false;
}

/* Only an administrator's survey has the figures of each host. */
static const char *name_hosts(struct json_object *ring, struct json_object *survey,
			      const char *name, char text[HOSTS_SIZE])
{
	char label[NAME_OF_HOST_SIZE];
	struct json_object *host;

	if (!survey)
		return "this host";

	*text = '\0';
	report_for_each(host, survey, "hosts")
		if (has_waiting_jobs(host, name))
			append(text, HOSTS_SIZE, "%s%s", *text ? ", " : "",
			       name_of_host(ring, field_number(host, "node"), label));
	return *text ? text : "their senders' hosts";
}

static void report_unserved(struct json_object *report, const struct subject *s, __u64 count,
			    struct json_object *survey)
{
	char hint[ERRMSG_SIZE], hosts[HOSTS_SIZE];

	snprintf(hint, sizeof(hint),
		 "start a worker; if the service is retired, run \"ringctl service purge %s %s\" there",
		 field_text(s->ring, "name"), s->name);
	report_problem(report, s, DEGRADED, hint,
		       "service \"%s\" has no worker, and %llu jobs wait on %s", s->name, count,
		       name_hosts(s->ring, survey, s->name, hosts));
}

static void report_unknown(struct json_object *report, const struct subject *s, __u64 count)
{
	report_problem(report, s, DEGRADED,
		       "check their work, and the logs of the workers; idempotent jobs are repeated",
		       "service \"%s\" has %llu job%s with an unknown outcome in the last 10 minutes: a worker has ended or was cut off",
		       s->name, count, count == 1 ? "" : "s");
}

void jobs_report(struct json_object *report, struct json_object *ring, struct json_object *totals,
		 struct json_object *services, struct json_object *survey)
{
	/* A host outside the ring does not see the servers of the other hosts. */
	bool sees_servers = services && report_health(ring) != UNAVAILABLE;
	unsigned int unknown = 0, unserved = 0;
	struct service_stats stats;

	json_object_object_foreach(totals, name, total) {
		const struct subject s = { ring, "service", name };

		service_stats_read(total, &stats);
		if (stats.jobs_unknown_recent && ++unknown <= PROBLEMS_MAX)
			report_unknown(report, &s, stats.jobs_unknown_recent);

		/* A worker that has withdrawn its offer may be finishing the last jobs. */
		if (*name && stats.jobs_waiting > stats.jobs_held && sees_servers &&
		    !has_server(services, name) && ++unserved <= PROBLEMS_MAX)
			report_unserved(report, &s, stats.jobs_waiting, survey);
	}

	if (unknown > PROBLEMS_MAX || unserved > PROBLEMS_MAX)
		report_notice(report, field_text(ring, "name"),
			      "further services have such jobs; see \"ringctl -s service show %s all-hosts\"",
			      field_text(ring, "name"));
}
