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

/* host-service.c: The service "@host-NODE", which reports on this host to other hosts */

/* Offers the service. In an HTTP gateway, it also calls survey_start(). */
void host_serve(void);

/* survey.c: The background queries behind "health" in "?status" */

/* Adds "health" to each later status snapshot. No timer runs while @host_member is detached. */
void survey_start(struct member *host_member);

#endif /* RINGAPP_DASHBOARD_DASHBOARD_H */
