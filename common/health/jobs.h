/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Descriptions of unfinished jobs. @services is an array as from service_stats_dump(), of one host.
 */
#ifndef COMMON_HEALTH_JOBS_H
#define COMMON_HEALTH_JOBS_H

#include <stdbool.h>

struct json_object;

#define JOBS_TEXT_SIZE	640

/*
 * Names the unfinished jobs that the host has accepted, and those that its workers have, such as
 * 'service "mail": 100 waiting, 2 running'. Returns false if there are none. @services may be NULL.
 */
bool jobs_describe(struct json_object *services, char text[JOBS_TEXT_SIZE]);

/*
 * Names the hosts on which jobs of the service @name wait. @ring is an entry of a report. Only an
 * administrator's @survey has the figures of each host; it may be NULL.
 */
const char *jobs_name_hosts(struct json_object *ring, struct json_object *survey, const char *name,
			    char text[JOBS_TEXT_SIZE]);

#endif /* COMMON_HEALTH_JOBS_H */
