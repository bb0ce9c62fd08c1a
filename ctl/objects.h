/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The table of ringctl's objects, and the verbs of each
 */
#ifndef CTL_OBJECTS_H
#define CTL_OBJECTS_H

#include "common/cli/verb.h"

extern const struct verb ring_verbs[];
extern const struct verb peer_verbs[];
extern const struct verb member_verbs[];
extern const struct verb proxy_verbs[];
extern const struct verb view_verbs[];
extern const struct verb topic_verbs[];
extern const struct verb service_verbs[];
extern const struct verb status_verbs[];
extern const struct verb monitor_verbs[];
extern const struct verb send_verbs[];
extern const struct verb recv_verbs[];
extern const struct verb call_verbs[];
extern const struct verb serve_verbs[];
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

/* Ends with a NULL name */
extern const struct object objects_all[];

#endif /* CTL_OBJECTS_H */
