/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Jobs that need an operator. @services is an array as from service_stats_dump(), of one host.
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
 * Adds problems for the jobs with an unknown outcome, and for those that wait without a server.
 * @ring is an entry of @report. @totals is from service_stats_total(). @services has this host's
 * list of all servers. @survey names the hosts of the jobs; with NULL, all are on this one.
 */
void jobs_report(struct json_object *report, struct json_object *ring, struct json_object *totals,
		 struct json_object *services, struct json_object *survey);

#endif /* COMMON_HEALTH_JOBS_H */
