/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Leading a view change through its three steps */
#ifndef RINGD_CORE_LEADER_H
#define RINGD_CORE_LEADER_H

#include "coordinator.h"

/*
 * Advances this host's attempt. Without one, updates @c->plan, and starts an attempt in turn.
 * Returns false if the plan has become outdated, so that another call is due at once.
 */
bool leader_run(struct coordinator *c);

/* When to call leader_run() again (ns), or NEVER */
u64 leader_due(const struct coordinator *c);

#endif /* RINGD_CORE_LEADER_H */
