// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl table keep: the keeper, a replica that stores the table in a file
 *
 * A file of format 1 (SQLite) is loaded here, and the library then replaces it with one of format
 * 2.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/client/attach.h"
#include "common/util/signals.h"
#include "verbs.h"

#define LAST_SYNC_MS	2000
#define QUIET_WAITS	4	/* waits of CLIENT_SLICE_MS before the reason is logged */
#define ORIGINALS_MAX	1000

static void log_message(const char *text, void *cmd)
{
	const struct table_cmd *c = cmd;

	log_info("table %s: %s", c->name, text);
}

static bool is_same_file(const char *a, const char *b)
{
	struct stat x, y;

	return !stat(a, &x) && !stat(b, &y) && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

/* Preserves the SQLite file as a hard link, which needs no space and survives the replacement. */
static int preserve_original(const struct table_cmd *c)
{
	char path[PATH_MAX], original[PATH_MAX + 32];
	char log[PATH_MAX + 8], original_log[PATH_MAX + 40];
	unsigned int n = 1;

	if (!realpath(c->file, path))
		return log_err("cannot open %s: %m", c->file);
	snprintf(original, sizeof(original), "%s.format1", path);
	while (link(path, original) && !is_same_file(path, original)) {
		if (errno != EEXIST || n == ORIGINALS_MAX)
			return log_err("cannot link %s to %s: %m", path, original);
		snprintf(original, sizeof(original), "%s.format1-%u", path, ++n);
	}
	snprintf(log, sizeof(log), "%s-wal", path);
	snprintf(original_log, sizeof(original_log), "%s-wal", original);
	if (link(log, original_log) && errno != ENOENT && errno != EEXIST)
		return log_err("cannot link %s to %s: %m", log, original_log);
	log_info("table %s: converting %s to format 2; the original stays as %s", c->name, path,
		 original);
	return STATUS_OK;
}

/*
 * Opens and closes the SQLite file. Closing merges its -wal file into it, unless the disk is full.
 */
static int check_original(const struct table_cmd *c, struct table_file *f, __u32 *flags)
{
	int ret = table_file_open(f, true);

	table_file_close(f);
	if (ret && ret != -EBADMSG)
		return log_err("cannot open %s: %s", f->path, f->why);
	if (!ret)
		return preserve_original(c);
	log_err("%s is damaged (%s); waiting for a copy from another replica", f->path, f->why);
	*flags |= DMRING_TABLE_DAMAGED;
	return STATUS_OK;
}

/* Leaves the SQLite file open for reading, but unlocked, because the library locks it itself. */
static int prepare_migration(const struct table_cmd *c, struct table_file *f,
			     struct dmring_table_opts *opts)
{
	if (check_original(c, f, &opts->flags))
		return STATUS_FAILED;
	if (opts->flags & DMRING_TABLE_DAMAGED)
		return STATUS_OK;
	if (table_file_open(f, true) || flock(f->lock, LOCK_UN))
		return log_err("cannot open %s: %s", f->path, f->why);
	opts->kept = &f->stored;
	return STATUS_OK;
}

/* The keeper needs one descriptor for each local process that has the table open. */
static void allow_many_clients(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files))
		return;
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
}

static int open_keeper(struct table_cmd *c)
{
	struct table_file old = { .path = c->file, .name = c->name, .lock = -1 };
	struct dmring_table_opts opts = {
		.size = sizeof(opts), .file = c->file, .log = log_message, .log_arg = c,
		.flags = DMRING_TABLE_CREATE | DMRING_TABLE_NOWAIT |
			 (c->local_reads ? DMRING_TABLE_LOCAL_READS : 0) |
			 (c->nosync ? DMRING_TABLE_NOSYNC : 0) |
			 (c->temporary ? DMRING_TABLE_TEMPORARY : 0),
		.wait_ms = table_timeout_ms(c) ?: 1, .keepers = c->keepers,
	};
	int ret, status = table_file_is_sqlite(c->file) ? prepare_migration(c, &old, &opts) : 0;

	ret = status ? 0 : dmring_table_open(&c->table, c->name, &opts, -1);
	status = ret ? table_failed(c, ret) : status;
	table_file_close(&old);
	return status;
}

/* Saves the host's record. Returns the version, -ETIMEDOUT without a table, or an error. */
static __s64 follow_table(struct table_cmd *c, struct table_record *record)
{
	__s64 ret = dmring_table_wait(c->table, 0, 0);

	if (ret >= 0 || ret == -ETIMEDOUT)
		table_record_save(c, record, ret > 0);
	return ret;
}

/* Logs why the table is unavailable, once that has lasted a while. */
static int run_until_stopped(struct table_cmd *c, struct table_record *record)
{
	char logged[256] = "";
	unsigned int waits = 0;
	__s64 ret;

	do {
		ret = follow_table(c, record);
		if (ret < 0 && ret != -ETIMEDOUT)
			return table_failed(c, ret);
		waits = ret < 0 || dmring_table_writable(c->table) ? waits + 1 : 0;
		if (waits > QUIET_WAITS && strncmp(logged, dmring_why(), sizeof(logged) - 1))
			log_message(dmring_why(), c);
		snprintf(logged, sizeof(logged), "%s", waits > QUIET_WAITS ? dmring_why() : "");
	} while (!stop_poll(-1, 0, CLIENT_SLICE_MS));

	/* The table may have become available during the last wait. */
	ret = follow_table(c, record);
	if (ret < 0 && ret != -ETIMEDOUT)
		return table_failed(c, ret);
	if (ret > 0 && dmring_table_sync(c->table, LAST_SYNC_MS) < 0)
		log_info("table %s: other hosts may have later changes: %s", c->name, dmring_why());
	return STATUS_OK;
}

int table_keep(struct table_cmd *c)
{
	struct table_record record;
	int status, ret;

	log_queue_start();
	stop_catch();
	allow_many_clients();
	status = table_record_restore(c, &record) ?: open_keeper(c) ?:
		 run_until_stopped(c, &record);
	ret = c->table ? dmring_table_close(c->table) : 0;
	c->table = NULL;
	return ret ? table_failed(c, ret) : status;
}
