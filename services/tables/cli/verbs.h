/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Verbs of "ringctl table". Functions log their errors and return the exit status.
 */
#ifndef TABLES_CLI_VERBS_H
#define TABLES_CLI_VERBS_H

#include <limits.h>
#include <signal.h>

#include "common/cli/verb.h"
#include "common/health/health.h"
#include "common/proto/table-json.h"

#define TABLE_TIMEOUT_NS	30000000000LL

/* Exit statuses in addition to enum exit_status */
enum table_status {
	TABLE_NO_KEY = 80,
	TABLE_CONFLICT,
	TABLE_UNAVAILABLE,
	TABLE_OUTCOME_UNKNOWN,
	TABLE_NO_HISTORY,
	TABLE_LOCK_LOST,
	TABLE_REPLACED,		/* of a temporary keeper; no process exits with it */
};

/**
 * struct table_cmd - parsed arguments and the open table
 * @name: name of the table and its ring
 * @key: argument of get, put, del and lock
 * @value: argument of put
 * @file: argument of import, export, backup, restore and keep
 * @origin: option of restore: the table that @file is of; NULL for @name
 * @prefix: selects keys; "" for all
 * @timeout: per wait, in ns. For "keep": the wait for other keepers, negative for no limit.
 * @patient: the command has the option "timeout", so it waits for a missing ring or table
 * @version: condition of a write
 * @ttl: option of put, in ns; 0 for none
 * @from: option of watch; 0 for none
 * @node: option of forget
 * @keepers: option of keep; 0 for none
 * @command: what lock runs
 * @count: number of changes to watch, 0 for no limit
 * @replace: option of import
 * @all: option of del and import
 * @unconfined: option of lock
 * @nosync: option of keep
 * @temporary: the keeper ends when its host has another one
 * @local_reads: option of keep and hold
 * @table: set once the table is open; closed when the command ends
 */
struct table_cmd {
	const char *name;
	const char *key;
	const char *value;
	const char *file;
	const char *origin;
	const char *prefix;
	__s64 timeout;
	bool patient;
	__u64 version;
	__s64 ttl;
	__u64 from;
	__u32 node;
	__u32 keepers;
	char **command;
	__u64 count;
	bool replace;
	bool all;
	bool force;
	bool unconfined;
	bool nosync;
	bool temporary;
	bool local_reads;
	struct dmring_table *table;
};

/* verbs.c */
extern const struct verb table_verbs[];

/* open.c */
int table_timeout_ms(const struct table_cmd *c);
/* Sets the deadline of the command for its next wait, and returns it. */
__s64 table_begin_wait(const struct table_cmd *c);
/* Logs why a library call failed with @ret. */
int table_failed(const struct table_cmd *c, int ret);
/* Logs that a command is waiting because this host has no quorum, if that is so. */
void table_notice_no_quorum(const char *name);
/* Reads of the handle never wait. They see all commits from before this call. */
int table_open(struct table_cmd *c, __u32 flags);
/* Closes the table if it is open, and returns @status. */
int table_close(struct table_cmd *c, int status);
int table_hold(struct table_cmd *c);

/* record.c */
int table_reset(struct table_cmd *c);

/**
 * struct table_record - a keeper's file with the record of its table
 * @dir: the file's directory; empty if there is none, or if ringd stores the record
 * @saved: the record in the file
 * @error: the result of the last write
 * @is_settled: the file says that the live table is stored
 */
struct table_record {
	char dir[PATH_MAX];
	__u64 saved;
	int error;
	bool is_settled;
};

/* Initializes @r, and gives the kernel the record from before the reboot. */
int table_record_restore(const struct table_cmd *c, struct table_record *r);
/* Call regularly. @is_live: the keeper has the table. */
void table_record_save(const struct table_cmd *c, struct table_record *r, bool is_live);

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

/* show.c */
int table_show(struct table_cmd *c);

/* write.c */
int table_put(struct table_cmd *c);
int table_del(struct table_cmd *c);
int table_del_prefix(struct table_cmd *c);
int table_forget(struct table_cmd *c);

/* import.c */
int table_export(struct table_cmd *c);
int table_import(struct table_cmd *c);
int table_backup(struct table_cmd *c);
int table_restore(struct table_cmd *c);

/* edit.c */
int table_edit(struct table_cmd *c);

/* lock.c */
int table_lock(struct table_cmd *c);

/* persist.c */
int table_keep(struct table_cmd *c);

/* up.c */

struct table_up_options {
	bool strict;
	bool temporary;
};

/* Runs the keepers of the file @path until it is stopped or none is left. */
int table_up(const char *path, const struct table_up_options *o);

/*
 * changes.c: ringctl table: lists of changes, and committing them
 *
 * A change is a struct dmring_entry. A NULL value means deletion, and the version is the condition.
 */

/*
 * Calls @fn for the entries with c->prefix, in key order and with their ENTRY_EXPIRES(). Locks are
 * omitted. Returns the exit status.
 */
int changes_each(const struct table_cmd *c, dmring_entry_fn *fn, void *arg);

/*
 * Appends what turns @old into @new, which are sorted, to @changes. Each change is conditional on
 * the key's version in @old.
 */
void changes_find(const struct entries *old, const struct entries *new, struct entries *changes);

/* Waits until the table can be written, and begins a transaction. Returns 0 or -errno. */
int changes_begin(const struct table_cmd *c, struct dmring_txn **txn);

/* Puts @e with its ENTRY_EXPIRES(). Returns false instead if that time has passed. */
bool changes_put(struct dmring_txn *txn, const struct dmring_entry *e);

/* Commits the changes in one transaction. The results are those of dmring_table_commit(). */
__s64 changes_commit(const struct table_cmd *c, const struct dmring_entry *change, size_t count);

/*
 * guard.c: Process control for "ringctl table lock": the guard that enforces the deadline, and the
 * reaper
 */

/**
 * struct guard_opts - what a guard runs
 * @command: the command and its arguments
 * @unconfined: use no PID namespace; the guard's death then kills only the command itself
 * @mask: the command's signal mask
 * @signals: the signals that the caller has blocked; all but SIGCHLD are forwarded to the command
 */
struct guard_opts {
	char **command;
	bool unconfined;
	sigset_t mask;
	sigset_t signals;
};

/*
 * Runs the guard in a new child process. It reads deadlines from the socket @fd, the first one
 * before it starts the command. Each is a __u64 as in fence_set_deadline(). Returns the exit
 * status.
 */
int guard_run(const struct guard_opts *opts, int fd);

/* The exit status that a shell reports for the result @status of waitpid() */
int guard_exit_status(int status);

/* Makes this process adopt orphaned descendants. Returns an enum exit_status. */
int reaper_start(void);

/* Kills all descendants, except children from before reaper_start(), and waits until they end. */
void reaper_kill_all(void);

/*
 * sqlite.c: Reading a keeper's file of format 1, an SQLite database;
 * see Documentation/internals/table-protocol.rst
 *
 * Functions return 0, or a negative errno with a message in @why. -EBADMSG means a damaged file.
 */

/**
 * struct table_file - a database; the caller sets @path and @name and zeroes the rest
 * @path: path of the file
 * @name: name of the table
 * @stored: the file's contents; right after opening, its next() reads the entries
 * @lock: descriptor that holds a writer's exclusive lock, or -1
 * @db: the SQLite connection
 * @rows: statement that reads the entries
 * @sum: sum of the checksums of all stored entries
 * @why: the last error message
 */
struct table_file {
	const char *path;
	const char *name;
	struct dmring_table_kept stored;
	int lock;
	struct sqlite3 *db;
	struct sqlite3_stmt *rows;
	__u64 sum;
	char why[256];
};

bool table_file_is_sqlite(const char *path);

/* With @write, the file is locked. Call table_file_close() even after a failure. */
int table_file_open(struct table_file *f, bool write);
void table_file_close(struct table_file *f);

#endif /* TABLES_CLI_VERBS_H */
