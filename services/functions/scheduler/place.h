/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Host selection: fewest instances of the same function first, then fewest instances in total */
#ifndef FUNCTIONS_SCHEDULER_PLACE_H
#define FUNCTIONS_SCHEDULER_PLACE_H

#include "model/layout.h"

/* The best host for the instance, or NULL. @excluded is NULL, or indexed like layout.hosts. */
struct host *place_find_host(const struct layout *l, const struct instance *in,
			     const bool *excluded);

/* Assigns the best eligible host, if any, to the instance. */
void place_instance(struct layout *l, struct instance *in);

/* One step of rebalancing; moves at most one instance of each function. Returns false when done. */
bool place_rebalance(struct layout *l);

#endif /* FUNCTIONS_SCHEDULER_PLACE_H */
