/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The scheduler, which places instances and drives rolling updates */
#ifndef FUNCTIONS_SCHEDULER_SCHEDULER_H
#define FUNCTIONS_SCHEDULER_SCHEDULER_H

#include "model/operations.h"

/*
 * place.c: Host selection: fewest instances of the same function first, then fewest instances in
 * total
 */

/* The best host for the instance, or NULL. @excluded is NULL, or indexed like layout.hosts. */
struct host *place_find_host(const struct layout *l, const struct instance *in,
			     const bool *excluded);

/* Assigns the best eligible host, if any, to the instance. */
void place_instance(struct layout *l, struct instance *in);

/* One step of rebalancing; moves at most one instance of each function. Returns false when done. */
bool place_rebalance(struct layout *l);

/*
 * relocate.c: Moving instances away from hosts on which they keep failing
 *
 * The number of consecutive failures is the clock: the agent doubles its delay with each one. So
 * the back-off between moves needs no timer, and survives a change of supervisor.
 */

#define RELOCATE_FAILURES_MAX	15	/* with the agent's back-off, about 200 s */

/* Moves the instances of @f that have failed often enough. */
void relocate_step(struct layout *l, struct function *f);

/* Whether the instance is broken, but will be tried on a new host within seconds */
bool relocate_is_imminent(const struct layout *l, const struct instance *in);

/*
 * rollout.c: Rolling updates: replacement of outdated or misplaced instances, one at a time, and
 * rollback
 */

/* One step. Changes instances in the layout, and writes "stable" and "halted" to the batch. */
void rollout_step(struct layout *l, struct function *f, struct batch *b);

/*
 * supervisor.c: The supervisor: the scheduler for all hosts, run by the agent with the lowest node
 * ID
 *
 * It is sans-IO: the table, the view and the time are its inputs, and table writes are its output.
 * The table holds everything that a successor needs.
 */

/* A host that is in the view but has no agent */
struct absence {
	__u32 node;
	double since;
};

/* Initialize with zeros. @absent ends with node ID 0. */
struct supervisor {
	struct absence absent[DMRING_HOSTS_MAX + 1];
	struct alerts alerts;
};

/* One step. @view: 0-terminated node IDs of the control ring. @conf: this host's functions.d. */
void supervisor_step(struct supervisor *s, struct batch *b, const __u32 *view,
		     const struct conf_dir *conf, double time);

/* Clears the local state when this host gains or loses the role. */
void supervisor_reset(struct supervisor *s);

#endif /* FUNCTIONS_SCHEDULER_SCHEDULER_H */
