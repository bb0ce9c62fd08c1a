/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ringctl table: lists of changes, and committing them
 *
 * A change is a struct dmring_entry. A NULL value means deletion, and the version is the condition.
 */
#ifndef TABLES_CLI_CHANGES_H
#define TABLES_CLI_CHANGES_H

#include "common/proto/table-json.h"
#include "verbs.h"

/*
 * A change is never a lease, so the field for a lease's owner holds its time to live in ms, or 0.
 */
#define CHANGE_TTL(e)	((e)->owner)

enum changes_view {
	CHANGES_VALUES,		/* the entries with their CHANGE_TTL(), except locks */
	CHANGES_DELETIONS,	/* a deletion of each entry */
};

/* Appends the entries with c->prefix to @list, in key order. Returns the exit status. */
int changes_read(const struct table_cmd *c, enum changes_view view, struct entries *list);

/*
 * Appends what turns @old into @new, which are sorted, to @changes. Each change is conditional on
 * the key's version in @old. Returns the number of deletions.
 */
size_t changes_find(const struct entries *old, const struct entries *new, struct entries *changes);

/* Commits the changes in one transaction. The results are those of dmring_table_commit(). */
__s64 changes_commit(const struct table_cmd *c, const struct dmring_entry *change, size_t count);

/*
 * Commits without conditions, in as few transactions as the ring allows. Returns the exit status.
 */
int changes_commit_in_parts(const struct table_cmd *c, struct entries *changes);

#endif /* TABLES_CLI_CHANGES_H */
