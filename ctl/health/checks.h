/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The checks of "ringctl health". Each adds its findings to @report. */
#ifndef CTL_HEALTH_CHECKS_H
#define CTL_HEALTH_CHECKS_H

#include "common/health/report.h"

struct conf;

/*
 * The rings of the kernel and of @conf, with their hosts and links. @only: NULL for all rings, or
 * one ring together with its control ring. The other checks need these entries.
 */
void check_rings(struct json_object *report, const struct conf *conf, const char *only);

/* The programs that a ringapp keeps restarting */
void check_managers(struct json_object *report);

/* The replicas on each ring, and the keepers that @conf has for this host */
void check_tables(struct json_object *report, const struct conf *conf);

/* The agents, instances and alerts of each ring with functions */
void check_functions(struct json_object *report);

/* Running programs and the loaded module, against those that are installed */
void check_binaries(struct json_object *report);

#endif /* CTL_HEALTH_CHECKS_H */
