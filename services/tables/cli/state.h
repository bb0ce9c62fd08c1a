/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a table and its keepers, for "ringctl table show" and "ringctl health" */
#ifndef CTL_TABLE_STATE_H
#define CTL_TABLE_STATE_H

#include <dmring_table.h>

#include "common/proto/json-field.h"

/* How long a handle needs to find out what a table that is not loaded waits for */
#define TABLE_EXPLAIN_MS	4000

/* The states of a keeper that need attention; ringctl(8) describes all */
#define KEEPER_STOPPED	"stopped"
#define KEEPER_FAILED	"failed"
#define KEEPER_BEHIND	"behind"

/**
 * struct table_census - the replicas on a ring, by their statuses
 * @loaded: the number of those that have the table
 * @waiting: of those that do not have it yet
 * @failed: of those that have failed
 * @legacy: of those with an older library, which do not tell whether they are keepers
 * @keepers: the number of elements in @keeper
 * @keeper: the running keepers
 */
struct table_census {
	unsigned int loaded;
	unsigned int waiting;
	unsigned int failed;
	unsigned int legacy;
	unsigned int keepers;
	struct {
		__u32 node;
		bool loaded;
	} keeper[DMRING_HOSTS_MAX];
};

/* Does not attach to the ring. Returns non-zero if the statuses cannot be read. */
int table_census_take(const char *name, struct table_census *census);
bool table_census_is_kept_on(const struct table_census *census, __u32 node);

/* Keepers run, but no replica has the table. */
static inline bool table_census_awaits_keepers(const struct table_census *census)
{
	return census->keepers && !census->loaded;
}

/* Adds the members of "ringctl -j table show" to @state. Returns 0, or -errno with dmring_why(). */
int table_state_read(struct dmring_table *t, int timeout_ms, struct json_object *state);

/* For a table that cannot be read: adds dmring_why(), and the keepers that are running. */
void table_state_set_unavailable(struct json_object *state, const struct table_census *census);

#endif /* CTL_TABLE_STATE_H */
