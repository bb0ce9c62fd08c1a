/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of ringctl */
#ifndef CTL_RINGCTL_H
#define CTL_RINGCTL_H

#include <stdio.h>

#include "common/cli/args.h"

/*
 * objects.c: The table of ringctl's objects, and the verbs of each
 */

extern const struct verb init_verbs[];
extern const struct verb ring_verbs[];
extern const struct verb peer_verbs[];
extern const struct verb member_verbs[];
extern const struct verb proxy_verbs[];
extern const struct verb view_verbs[];
extern const struct verb topic_verbs[];
extern const struct verb service_verbs[];
extern const struct verb group_verbs[];
extern const struct verb status_verbs[];
extern const struct verb monitor_verbs[];
extern const struct verb top_verbs[];
extern const struct verb send_verbs[];
extern const struct verb recv_verbs[];
extern const struct verb call_verbs[];
extern const struct verb serve_verbs[];
extern const struct verb bench_verbs[];
extern const struct verb up_verbs[];
extern const struct verb up_down_verbs[];
extern const struct verb host_verbs[];
extern const struct verb health_verbs[];
extern const struct verb ports_verbs[];
extern const struct verb table_verbs[];
extern const struct verb run_verbs[];
extern const struct verb logs_verbs[];
extern const struct verb shutdown_verbs[];
extern const struct verb key_verbs[];
extern const struct verb container_verbs[];
extern const struct verb module_verbs[];

/* Ends with a NULL name */
extern const struct object objects_all[];

/*
 * bootstrap.c: The verb "ring bootstrap"
 */

extern const struct arg_spec bootstrap_options[];
int bootstrap_run(struct args *w);

/*
 * probes.c: The verbs "host live" and "host ready"
 */

extern const struct arg_spec probes_ready_options[];
int probes_live(struct args *w);
int probes_ready(struct args *w);

/*
 * external.c: Delegation of commands to the programs of the optional layers
 */

/*
 * Replaces this process with ringctl-run, for "OBJECT VERB ARGUMENTS". @args has no flags.
 * Returns STATUS_FAILED if the program cannot be started.
 */
int run_exec(char *object, char *verb, const struct args *args);

#endif /* CTL_RINGCTL_H */
