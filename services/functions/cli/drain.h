/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moving all instances off a host: the first step of "ringctl host drain" */
#ifndef FUNCTIONS_CLI_DRAIN_H
#define FUNCTIONS_CLI_DRAIN_H

#include "model/layout.h"
#include "session.h"

/*
 * Marks host @node as draining, and waits until it has no instances or s->deadline passes.
 * The mark is a lease: no instance is placed there until session_close().
 */
int drain_instances(struct session *s, __u32 node);

/* Whether the instance of the KEY_STATE entry @e cannot be moved until an operator acts */
bool drain_is_blocked(const struct layout *l, const struct entry *e);

#endif /* FUNCTIONS_CLI_DRAIN_H */
