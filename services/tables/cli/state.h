/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a table and its keepers, for "ringctl table show" and "ringctl health" */
#ifndef CTL_TABLE_STATE_H
#define CTL_TABLE_STATE_H

#include <dmring_table.h>

#include "common/health/table-census.h"
#include "common/proto/json-field.h"

/* How long a handle needs to find out what a table that is not loaded waits for */
#define TABLE_EXPLAIN_MS	4000

/* Adds the members of "ringctl -j table show" to @state. Returns 0, or -errno with dmring_why(). */
int table_state_read(struct dmring_table *t, int timeout_ms, struct json_object *state);

/* For a table that cannot be read: adds dmring_why(), and the keepers that are running. */
void table_state_set_unavailable(struct json_object *state, const struct table_census *census);

/* Implements TABLE_STATE_COMMAND for table @name. Returns the exit status. */
int table_state_print(const char *name);

#endif /* CTL_TABLE_STATE_H */
