/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What "ringctl health" and ringctl-table both know about a table without opening it */
#ifndef COMMON_HEALTH_TABLE_CENSUS_H
#define COMMON_HEALTH_TABLE_CENSUS_H

#include <stdbool.h>
#include <linux/dmring.h>

/*
 * "ringctl-table state NAME" prints the table's state as "ringctl -j table show" does, or {} if the
 * user may not open the table. The state of a table that is not loaded has no member "version".
 */
#define TABLE_PROGRAM		"ringctl-table"
#define TABLE_STATE_COMMAND	"state"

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

#endif /* COMMON_HEALTH_TABLE_CENSUS_H */
