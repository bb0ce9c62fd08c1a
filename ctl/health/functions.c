// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": agents, functions and alerts. ringctl-run reads their table. */
#include <stdlib.h>

#include "common/netlink/host.h"
#include "common/proto/json-parse.h"
#include "common/util/spawn.h"
#include "health.h"

static void check_ring(struct json_object *report, struct json_object *ring,
		       struct json_object *control)
{
	char path[PATH_MAX], *name = (char *)field_text(ring, "name"), *text;
	char *program = spawn_find_program("ringctl-run", path);
	const struct subject s = { ring, "agent", "" };
	struct json_object *status;
	bool ok;

	text = capture_output((char *[]){ program, "-j", "health", "--", name, NULL }, &ok);
	status = ok ? json_parse(text, strlen(text), JSON_ALLOW_BYTES, NULL) : NULL;
	if (status) {
		health_check_agents(report, ring, control, status);
		health_check_functions(report, ring, status);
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
		if (control && !host_is_admin())
			report_unchecked(report, "functions");
		else if (field(control, "hosts", json_type_array) &&
			 report_health(control) != UNAVAILABLE)
			check_ring(report, ring, control);
	}
}
