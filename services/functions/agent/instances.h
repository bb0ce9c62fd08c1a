/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reconciliation of this host's instances with the table, and publication of their status */
#ifndef FUNCTIONS_AGENT_INSTANCES_H
#define FUNCTIONS_AGENT_INSTANCES_H

#include "model/batch.h"

/*
 * Starts and stops instances as the agent's model requires, or stops all of them. @b is NULL while
 * the table cannot be written. Returns the number of instances on this host.
 */
unsigned int instances_reconcile(struct batch *b, bool stop_all);

/* Callback for lock_maintain() */
bool instances_need_lock(const char *name);

#endif /* FUNCTIONS_AGENT_INSTANCES_H */
