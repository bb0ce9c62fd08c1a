// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": agents, functions and alerts. ringctl-run reads their table. */
#include <stdlib.h>
#include <unistd.h>

#include "common/proto/json-parse.h"
#include "common/util/spawn.h"
#include "capture.h"
#include "checks.h"
#include "names.h"

#define SEE_AGENT	"see \"systemctl status ringd-functions\""

static bool has_agent(struct json_object *status, __u64 node)
{
	struct json_object *agent;

	report_for_each(agent, status, "agents")
		if (field_number(agent, "host") == node)
			break;
	return agent;
}

static void check_agents(struct json_object *report, struct json_object *ring,
			 struct json_object *control, struct json_object *status)
{
	char name[NAME_OF_HOST_SIZE];
	struct subject s = { ring, "agent", name };
	struct json_object *host;

	report_for_each(host, control, "hosts") {
		name_of_host(ring, field_number(host, "node"), name);
		if (!strcmp(field_text(host, "state"), "in") &&
		    !has_agent(status, field_number(host, "node")))
			report_problem(report, &s, DEGRADED, SEE_AGENT " there",
				       "no agent runs on %s, so it gets no instances", name);
	}
}

static const char *find_alert(struct json_object *status, const char *function)
{
	struct json_object *alert;

	report_for_each(alert, status, "alerts")
		if (!strcmp(field_text(alert, "function"), function))
			break;
	return field_text(alert, "text");
}

static void check_function(struct json_object *report, struct json_object *ring,
			   struct json_object *f, const char *alert)
{
	const struct subject s = { ring, "function", field_text(f, "function") };
	unsigned int count = field_number(f, "count"), running = field_number(f, "running");
	char hint[256];

	snprintf(hint, sizeof(hint), "see \"ringctl run %s show %s\" and \"ringctl logs %s %s\"",
		 field_text(ring, "name"), s.name, field_text(ring, "name"), s.name);
	if (running < count || *alert)
		report_problem(report, &s, count && !running ? UNAVAILABLE : DEGRADED, hint,
			       "function \"%s\" has %u of %u instances running%s%s", s.name,
			       running, count, *alert ? ": " : "", alert);
}

static void check_status(struct json_object *report, struct json_object *ring,
			 struct json_object *status)
{
	const struct subject files = { ring, "file", "functions.d" };
	struct json_object *f;

	json_object_object_add(ring, "functions",
			       json_object_get(field(status, "functions", json_type_array)));
	report_for_each(f, status, "functions")
		check_function(report, ring, f, find_alert(status, field_text(f, "function")));
	if (*find_alert(status, files.name))
		report_problem(report, &files, DEGRADED,
			       "install the same valid files on all hosts, and reload ringd",
			       "functions.d was %s", find_alert(status, files.name));
}

static void check_ring(struct json_object *report, struct json_object *ring,
		       struct json_object *control)
{
	char path[PATH_MAX], *name = (char *)field_text(ring, "name"), *text;
	char *program = spawn_find_program("ringctl-run", path);
	const struct subject s = { ring, "agent", "" };
	struct json_object *status;
	bool ok;

	text = capture_output((char *[]){ program, "-j", "health", name, NULL }, &ok);
	status = ok ? json_parse(text, strlen(text), JSON_ALLOW_BYTES, NULL) : NULL;
	if (status) {
		check_agents(report, ring, control, status);
		check_status(report, ring, status);
	} else {
		report_problem(report, &s, UNAVAILABLE, SEE_AGENT, "%s", text);
	}
	json_object_put(status);
	free(text);
}

void check_functions(struct json_object *report)
{
	struct json_object *ring, *control;
	char name[DMRING_NAME_SIZE];

	report_for_each(ring, report, "rings") {
		control = report_find_ring(report, control_name(field_text(ring, "name"), name));
		if (control && geteuid())
			report_unchecked(report, "functions");
		else if (field(control, "hosts", json_type_array) &&
			 report_health(control) != UNAVAILABLE)
			check_ring(report, ring, control);
	}
}
