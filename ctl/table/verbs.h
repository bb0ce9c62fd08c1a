/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Verbs of "ringctl table". Functions log their errors and return an enum exit_status.
 */
#ifndef CTL_TABLE_VERBS_H
#define CTL_TABLE_VERBS_H

#include <dmring_table.h>

#include "common/cli/verb.h"

/**
 * struct table_cmd - parsed arguments and the open table
 * @name: name of the table and its ring
 * @key: argument of get, put and del
 * @value: argument of put
 * @file: argument of import, export and keep
 * @prefix: selects keys; "" for all
 * @timeout: per wait, in ns. For "keep": the wait for other keepers, negative for no limit.
 * @patient: the command has the option "timeout", so it waits for a missing ring or table
 * @version: condition of a write
 * @count: number of changes to watch, 0 for no limit
 * @replace: option of import
 * @nosync: option of keep
 * @table: set once the table is open; closed when the command ends
 */
struct table_cmd {
	const char *name;
	const char *key;
	const char *value;
	const char *file;
	const char *prefix;
	__s64 timeout;
	bool patient;
	__u64 version;
	__u64 count;
	bool replace;
	bool nosync;
	struct dmring_table *table;
};

/* open.c */
int table_timeout_ms(const struct table_cmd *c);
/* Logs why a library call failed with @ret. */
int table_failed(const struct table_cmd *c, int ret);
int table_open(struct table_cmd *c, __u32 flags);
/* Creates the table if necessary, and ensures that a replica outlives this process. */
int table_open_to_write(struct table_cmd *c);
int table_hold(struct table_cmd *c);

/* read.c */
int table_get(struct table_cmd *c);
int table_list(struct table_cmd *c);
int table_watch(struct table_cmd *c);
int table_show(struct table_cmd *c);
int table_export(struct table_cmd *c);

/* write.c */
int table_put(struct table_cmd *c);
int table_del(struct table_cmd *c);
int table_import(struct table_cmd *c);
int table_edit(struct table_cmd *c);

/* persist.c */
int table_keep(struct table_cmd *c);

/* up.c: runs the keepers of the file @path until it is stopped or none is left. */
int table_up(const char *path);

#endif /* CTL_TABLE_VERBS_H */
