/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The output formats of "ringctl health", other than JSON */
#ifndef CTL_HEALTH_PRINT_H
#define CTL_HEALTH_PRINT_H

#include "common/health/report.h"

/* The first line is a summary, as monitoring plugins print it. */
void print_text(struct json_object *report);

/* The Prometheus text format */
void print_metrics(struct json_object *report);

#endif /* CTL_HEALTH_PRINT_H */
