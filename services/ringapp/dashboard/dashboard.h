/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a gateway shows to operators: the dashboard, the metrics and the health of the ring */
#ifndef RINGAPP_DASHBOARD_DASHBOARD_H
#define RINGAPP_DASHBOARD_DASHBOARD_H

#include "common/ev/member.h"
#include "httpd/request.h"

/* assets.c: The files of web/, embedded in the executable */

extern const char assets_index[], assets_style[], assets_dashboard[], assets_module[];

bool assets_exist(const char *path);

/* Responds with the file at req->path, which must exist. */
void assets_respond(struct request *req, unsigned int status);

/* metrics.c: GET /metrics, in the Prometheus text format */

void metrics_respond(struct request *req);

/*
 * host-service.c: The service "@host-NODE", which reports this host's state to dashboards on other
 * hosts
 */

/* Also starts the survey, if this process is an HTTP gateway. */
void host_serve(void);

/* survey.c: The background queries behind "health" in "?status" */

/* From now on, each status snapshot has "health". The timer rests while @witness is detached. */
void survey_start(struct member *witness);

#endif /* RINGAPP_DASHBOARD_DASHBOARD_H */
