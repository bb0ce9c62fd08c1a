/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of "ringctl health" */
#ifndef CTL_HEALTH_HEALTH_H
#define CTL_HEALTH_HEALTH_H

#include "common/health/health.h"

/*
 * The checks of "ringctl health". Each adds its findings to @report.
 */

#define SEE_PAUSED	"check whether its process is stopped or frozen; resume it, or restart it"

struct conf;

/*
 * The rings of the kernel and of @conf, with their hosts and links. @only: NULL for all rings, or
 * one ring together with its control ring. The other checks need these entries.
 */
void check_rings(struct json_object *report, const struct conf *conf, const char *only);

/* Has a ring got another view since check_rings()? Also true if the rings cannot be read. */
bool views_have_changed(struct json_object *report);

/* The services, the managed programs, and what only a survey shows. Call after the functions. */
void check_programs(struct json_object *report);

/* The process ID of this host's member @id of @ring if a signal has stopped it, else 0 */
pid_t find_stopped_member(const char *ring, __u32 id);

/* Call after check_tables(), which also finds the tables that have no "table" line. */
void check_bootstrap(struct json_object *report);

/* The replicas on each ring, and the keepers that @conf has for this host */
void check_tables(struct json_object *report, const struct conf *conf);

/* Is this element of "keeper_states" absent together with its host? It may be running then. */
bool keeper_is_unreachable(struct json_object *ring, struct json_object *keeper);

/* The agents, instances and alerts of each ring with functions */
void check_functions(struct json_object *report);

/* Running programs and the loaded module, against those that are installed */
void check_binaries(struct json_object *report);

/*
 * capture.c: Reading the output of another program
 */

/*
 * Runs @argv, and returns its stdout and stderr for free(), without a final newline. If it cannot
 * be started, that is the text. *@ok: it has exited with status 0.
 */
char *capture_output(char *const *argv, bool *ok);

/*
 * print.c: The output formats of "ringctl health", other than JSON
 */

/* The first line is a summary, as monitoring plugins print it. */
void print_text(struct json_object *report);

/* The Prometheus text format */
void print_metrics(struct json_object *report);

#endif /* CTL_HEALTH_HEALTH_H */
