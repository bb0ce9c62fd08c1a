/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names of hosts and rings in the report */
#ifndef COMMON_HEALTH_NAMES_H
#define COMMON_HEALTH_NAMES_H

#include <stdio.h>
#include <string.h>

#include "common/proto/functions.h"
#include "report.h"

#define NAME_OF_HOST_SIZE	80

/* Writes "host-c" or "host 3" to @to, and returns @to. */
static inline const char *name_of_host(struct json_object *ring, __u32 node,
				       char to[NAME_OF_HOST_SIZE])
{
	struct json_object *host;

	snprintf(to, NAME_OF_HOST_SIZE, "host %u", node);
	report_for_each(host, ring, "hosts")
		if (field_number(host, "node") == node && *field_text(host, "name"))
			snprintf(to, NAME_OF_HOST_SIZE, "%s", field_text(host, "name"));
	return to;
}

static inline bool name_is_control(const char *ring)
{
	const char *suffix = strrchr(ring, CONTROL_SUFFIX[0]);

	return suffix && !strcmp(suffix, CONTROL_SUFFIX);
}

#endif /* COMMON_HEALTH_NAMES_H */
