/* SPDX-License-Identifier: GPL-2.0-or-later */
/* GET /metrics, in the Prometheus text format */
#ifndef RINGAPP_DASHBOARD_METRICS_H
#define RINGAPP_DASHBOARD_METRICS_H

#include "httpd/request.h"

void metrics_respond(struct request *req);

#endif /* RINGAPP_DASHBOARD_METRICS_H */
