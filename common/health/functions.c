// SPDX-License-Identifier: GPL-2.0-or-later
/* The health of agents and functions */
#include "common/proto/functions.h"
#include "health.h"

static struct json_object *find_agent(struct json_object *status, __u64 node)
{
	struct json_object *agent;

	report_for_each(agent, status, "agents")
		if (field_number(agent, "host") == node)
			break;
	return agent;
}

void health_check_agents(struct json_object *report, struct json_object *ring,
			 struct json_object *control, struct json_object *status)
{
	char name[NAME_OF_HOST_SIZE];
	struct subject s = { ring, "agent", name };
	struct json_object *host;

	if (report_hosts_in(control) == 2)
		field_set_text(ring, "warning", TWO_HOSTS_WARNING);
	report_for_each(host, control, "hosts") {
		struct json_object *agent = find_agent(status, field_number(host, "node"));

		name_of_host(ring, field_number(host, "node"), name);
		if (field_flag(agent, "hangs"))
			report_problem(report, &s, DEGRADED, SEE_AGENT " there",
				       "the agent on %s does not respond", name);
		else if (!agent && !strcmp(field_text(host, "state"), "in"))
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

void health_check_functions(struct json_object *report, struct json_object *ring,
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
