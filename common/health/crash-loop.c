// SPDX-License-Identifier: GPL-2.0-or-later
/* Crash loops of managed programs, as the statuses of their managers show them */
#include "health.h"

#define NEXT_START	"; next start"

bool health_is_crash_loop(struct json_object *status, struct crash_loop *loop)
{
	const char *reason, *end;

	memset(loop, 0, sizeof(*loop));
	if (field_number(status, "state") != OFFER_RESTARTING)
		return false;

	reason = offer_state_read(OFFER_RESTARTING, field_text(status, "text"), loop->name);
	if (!reason)
		return false;

	end = strstr(reason, NEXT_START) ?: strchr(reason, '\0');
	snprintf(loop->reason, sizeof(loop->reason), "%.*s", (int)(end - reason), reason);
	loop->node = field_number(status, "node");
	loop->restarts = field_number(status, "progress");
	return loop->restarts >= CRASH_LOOP_RESTARTS;
}

void health_add_crash_loop(struct json_object *report, struct json_object *ring,
			   const struct crash_loop *loop)
{
	const struct subject s = { ring, "service", loop->name };
	char host[NAME_OF_HOST_SIZE];

	report_problem(report, &s, DEGRADED, "see the log of its ringapp on that host",
		       "\"%s\" is in a crash loop on %s, with %llu restarts%s%s", loop->name,
		       name_of_host(ring, loop->node, host), loop->restarts,
		       loop->reason[0] ? ": " : "", loop->reason);
}
