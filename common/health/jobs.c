// SPDX-License-Identifier: GPL-2.0-or-later
/* Descriptions of unfinished jobs */
#include <stdarg.h>

#include "health.h"
#include "jobs.h"
#include "service-stats.h"

#define NAMES_MAX	6	/* in one text */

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

const char *jobs_name_hosts(struct json_object *ring, struct json_object *survey, const char *name,
			    char text[JOBS_TEXT_SIZE])
{
	char label[NAME_OF_HOST_SIZE];
	struct json_object *host;

	if (field_flag(survey, "is_local"))
		return "this host";

	*text = '\0';
	report_for_each(host, survey, "hosts")
		if (has_waiting_jobs(host, name))
			append(text, JOBS_TEXT_SIZE, "%s%s", *text ? ", " : "",
			       name_of_host(ring, field_number(host, "node"), label));
	return *text ? text : "their senders' hosts";
}
