/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moving instances away from hosts on which they keep failing
 *
 * The number of consecutive failures is the clock: the agent doubles its delay with each one. So
 * the back-off between moves needs no timer, and survives a change of supervisor.
 */
#ifndef FUNCTIONS_SCHEDULER_RELOCATE_H
#define FUNCTIONS_SCHEDULER_RELOCATE_H

#include "model/layout.h"

#define RELOCATE_FAILURES_MAX	15	/* with the agent's back-off, about 200 s */

/* Moves the instances of @f that have failed often enough. */
void relocate_step(struct layout *l, struct function *f);

/* Whether the instance is broken, but will be tried on a new host within seconds */
bool relocate_is_imminent(const struct layout *l, const struct instance *in);

#endif /* FUNCTIONS_SCHEDULER_RELOCATE_H */
