/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Verbs of "ringctl table". Functions log their errors and return the exit status.
 */
#ifndef TABLES_CLI_VERBS_H
#define TABLES_CLI_VERBS_H

#include <dmring_table.h>

#include "common/cli/verb.h"
#include "common/health/table-census.h"
#include "common/proto/json-parse.h"

#define TABLE_TIMEOUT_NS	30000000000LL

/* Exit statuses with the option "exitcodes". Without it, all of them are STATUS_FAILED. */
enum table_status {
	TABLE_NO_KEY = 80,
	TABLE_CONFLICT,
	TABLE_UNAVAILABLE,
	TABLE_OUTCOME_UNKNOWN,
	TABLE_NO_HISTORY,
};

/**
 * struct table_cmd - parsed arguments and the open table
 * @name: name of the table and its ring
 * @key: argument of get, put, del and lock
 * @value: argument of put
 * @file: argument of import, export, backup, restore and keep
 * @prefix: selects keys; "" for all
 * @has_prefix: the command has that option
 * @timeout: per wait, in ns. For "keep": the wait for other keepers, negative for no limit.
 * @patient: the command has the option "timeout", so it waits for a missing ring or table
 * @version: condition of a write
 * @ttl: option of put, in ns; 0 for none
 * @from: option of watch; 0 for none
 * @node: option of forget
 * @command: what lock runs
 * @count: number of changes to watch, 0 for no limit
 * @replace: option of import
 * @all: option of del
 * @unconfined: option of lock
 * @nosync: option of keep
 * @exitcodes: exit with an enum table_status
 * @table: set once the table is open; closed when the command ends
 */
struct table_cmd {
	const char *name;
	const char *key;
	const char *value;
	const char *file;
	const char *prefix;
	bool has_prefix;
	__s64 timeout;
	bool patient;
	__u64 version;
	__s64 ttl;
	__u64 from;
	__u32 node;
	char **command;
	__u64 count;
	bool replace;
	bool all;
	bool force;
	bool unconfined;
	bool nosync;
	bool exitcodes;
	struct dmring_table *table;
};

/* @network: the ring has scope network. @incomplete: a configured host is not in the view. */
struct table_hosts {
	bool network;
	bool incomplete;
};

/* verbs.c */
extern const struct verb table_verbs[];

/* open.c */
int table_find_hosts(const struct table_cmd *c, struct table_hosts *hosts);
int table_timeout_ms(const struct table_cmd *c);
/* The exit status for @status */
int table_status(const struct table_cmd *c, enum table_status status);
/* Logs why a library call failed with @ret. */
int table_failed(const struct table_cmd *c, int ret);
/* Logs that a command is waiting because this host has no quorum, if that is so. */
void table_notice_no_quorum(const char *name);
int table_open(struct table_cmd *c, __u32 flags);
/* Creates the table if necessary, and ensures that a replica outlives this process. */
int table_open_to_write(struct table_cmd *c);
int table_hold(struct table_cmd *c);

/* stored.c: checks the keeper's file or backup c->file, of any format, then calls @fn for it */
int table_read_stored(const struct table_cmd *c, dmring_stored_fn *fn, void *arg, __u64 *version);

/* How long a handle needs to find out what a table that is not loaded waits for */
#define TABLE_EXPLAIN_MS	4000

/* state.c: adds the members of "ringctl -j table show" to @state. Fails with dmring_why(). */
int table_state_read(struct dmring_table *t, int timeout_ms, struct json_object *state);

/* For a table that cannot be read: adds dmring_why(), and the keepers that are running. */
void table_state_set_unavailable(struct json_object *state, const struct table_census *census);

/* Implements TABLE_STATE_COMMAND for table @name. Returns the exit status. */
int table_state_print(const char *name);

/* read.c */
int table_get(struct table_cmd *c);
int table_list(struct table_cmd *c);
int table_watch(struct table_cmd *c);
int table_export(struct table_cmd *c);

/* show.c */
int table_show(struct table_cmd *c);

/* write.c */
int table_put(struct table_cmd *c);
int table_del(struct table_cmd *c);
int table_del_prefix(struct table_cmd *c);
int table_forget(struct table_cmd *c);

/* import.c */
int table_import(struct table_cmd *c);
int table_backup(struct table_cmd *c);
int table_restore(struct table_cmd *c);

/* edit.c */
int table_edit(struct table_cmd *c);

/* lock.c */
int table_lock(struct table_cmd *c);

/* persist.c */
int table_keep(struct table_cmd *c);

/* up.c: runs the keepers of the file @path until it is stopped or none is left. */
int table_up(const char *path);

#endif /* TABLES_CLI_VERBS_H */
