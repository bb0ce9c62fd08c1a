/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The services that the ring has or recently had, and their states */
#ifndef RINGAPP_DASHBOARD_INVENTORY_H
#define RINGAPP_DASHBOARD_INVENTORY_H

#include "common/ev/json-util.h"

/* States of the report's "hosts" */
#define HOST_UP			"up"
#define HOST_DEAD		"dead"
#define HOST_UNREACHABLE	"unreachable"

/*
 * Remembers the services of the snapshot @all. Adds the list "services" and their problems to
 * @report, which has the list "hosts" and the entry @ring.
 */
void inventory_check(struct json_object *report, struct json_object *ring, struct json_object *all);

#endif /* RINGAPP_DASHBOARD_INVENTORY_H */
