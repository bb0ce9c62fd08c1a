/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moving all instances off a host, for "ringctl host drain" and for a shutdown */
#ifndef FUNCTIONS_CLI_DRAIN_H
#define FUNCTIONS_CLI_DRAIN_H

#include "model/layout.h"
#include "session.h"

/*
 * Marks host @node as draining, and waits until it has no instances or s->deadline passes.
 * The mark is a lease: no instance is placed there until session_close().
 */
int drain_instances(struct session *s, __u32 node);

/*
 * The same in two steps, for a host that shuts down whatever the result. The first step sets
 * *@agents to the number of agents, or to 0 if the second step is not needed.
 */
int drain_begin_shutdown(struct session *s, __u32 node, unsigned int *agents);
int drain_finish_shutdown(struct session *s, __u32 node, unsigned int agents);

/* Whether so few of the former @agents stay that the whole cluster is probably shutting down */
bool drain_is_futile(const struct model *m, __u32 node, unsigned int agents);

/* Whether the instance of the KEY_STATE entry @e cannot be moved until an operator acts */
bool drain_is_blocked(const struct layout *l, const struct entry *e);

#endif /* FUNCTIONS_CLI_DRAIN_H */
