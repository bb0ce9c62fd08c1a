// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Reading a keeper's file of format 1, an SQLite database
 *
 * SQLite does not detect corruption inside a row, so the file has a checksum over all entries.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include <sqlite3.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "verbs.h"

#define APPLICATION	"1684894818"	/* "dmtb" */
#define FORMAT		"1"
#define BUSY_MS		5000

static const char identify[] =
	"SELECT NOT EXISTS (SELECT 1 FROM sqlite_schema), application_id = " APPLICATION ",\n"
	" user_version = " FORMAT " FROM pragma_application_id, pragma_user_version";

static int fail(struct table_file *f, int error, const char *why)
{
	snprintf(f->why, sizeof(f->why), "%s", why ?: strerror(-error));
	return error;
}

/* Converts an SQLite result: 1 for a row, 0 for success, or a negative errno. */
static int check(struct table_file *f, int rc)
{
	if (rc == SQLITE_OK || rc == SQLITE_DONE || rc == SQLITE_ROW)
		return rc == SQLITE_ROW;
	if (rc == SQLITE_IOERR && sqlite3_system_errno(f->db))
		return fail(f, -EIO, strerror(sqlite3_system_errno(f->db)));
	return fail(f, rc == SQLITE_CORRUPT || rc == SQLITE_NOTADB ? -EBADMSG : -EIO,
		    sqlite3_errmsg(f->db));
}

static int execute(struct table_file *f, const char *sql)
{
	return check(f, sqlite3_exec(f->db, sql, NULL, NULL, NULL));
}

static int prepare(struct table_file *f, struct sqlite3_stmt **stmt, const char *sql)
{
	sqlite3_finalize(*stmt);
	return check(f, sqlite3_prepare_v2(f->db, sql, -1, stmt, NULL));
}

static __u64 entry_sum(const struct dmring_entry *e)
{
	return XXH64(e->value, e->len, XXH64(e->key, e->key_len, e->version));
}

static __u64 state_sum(__u64 version, const struct dmring_table_origin *o, const void *keepers)
{
	return XXH64(keepers, o->keepers * sizeof(__u32), version + o->id + o->began + o->resumed);
}

static void read_entry(struct sqlite3_stmt *row, struct dmring_entry *e)
{
	e->key = sqlite3_column_blob(row, 0) ?: "";
	e->key_len = sqlite3_column_bytes(row, 0);
	e->value = sqlite3_column_blob(row, 1) ?: "";
	e->len = sqlite3_column_bytes(row, 1);
	e->version = sqlite3_column_int64(row, 2);
	e->owner = 0;
}

/* Runs a query that must have a result. f->rows is then on the first row. */
static int query(struct table_file *f, const char *sql)
{
	int ret = prepare(f, &f->rows, sql) ?: check(f, sqlite3_step(f->rows));

	if (ret < 0)
		return ret;
	return ret ? 0 : fail(f, -EBADMSG, "a row is missing");
}

static int next_entry(struct dmring_entry *e, void *file)
{
	struct table_file *f = file;
	int ret = f->rows ? check(f, sqlite3_step(f->rows)) : 0;

	if (ret > 0)
		read_entry(f->rows, e);
	return ret;
}

static int read_state(struct table_file *f)
{
	struct dmring_table_origin *o = &f->stored.origin;
	const void *keepers = sqlite3_column_blob(f->rows, 5) ?: "";
	__u32 i;

	f->stored.version = sqlite3_column_int64(f->rows, 1);
	o->id = sqlite3_column_int64(f->rows, 2);
	o->began = sqlite3_column_int64(f->rows, 3);
	o->resumed = sqlite3_column_int64(f->rows, 4);
	o->keepers = sqlite3_column_bytes(f->rows, 5) / sizeof(__u32);
	if (o->keepers > DMRING_HOSTS_MAX)
		return fail(f, -EBADMSG, "it lists too many keepers");
	memcpy(o->keeper, keepers, o->keepers * sizeof(__u32));
	for (i = 0; i < o->keepers; i++)
		o->keeper[i] = le32toh(o->keeper[i]);
	f->sum = sqlite3_column_int64(f->rows, 6) - state_sum(f->stored.version, o, keepers);
	return 0;
}

static const char *first_column(struct table_file *f)
{
	return (const char *)sqlite3_column_text(f->rows, 0) ?: "";
}

static int check_name(struct table_file *f)
{
	if (!strcmp(first_column(f), f->name))
		return 0;
	snprintf(f->why, sizeof(f->why), "it holds table %s, not %s", first_column(f), f->name);
	return -EINVAL;
}

static int check_pages(struct table_file *f)
{
	int ret = query(f, "PRAGMA quick_check(1)");

	return ret || !strcmp(first_column(f), "ok") ? ret : fail(f, -EBADMSG, "a page is corrupt");
}

/* Verifies the checksum of all entries, and rewinds f->rows for next_entry(). */
static int check_entries(struct table_file *f)
{
	int ret = prepare(f, &f->rows, "SELECT key, value, version FROM entry ORDER BY key");
	struct dmring_entry e;
	__u64 sum = 0;

	while (ret >= 0 && (ret = next_entry(&e, f)) > 0)
		sum += entry_sum(&e);
	sqlite3_reset(f->rows);
	return ret || sum == f->sum ? ret : fail(f, -EBADMSG, "its checksum is wrong");
}

static int load(struct table_file *f)
{
	int ret = execute(f, "BEGIN") ?: query(f, identify);

	if (ret)
		return ret;
	/* A copy of a running keeper's file without its -wal file looks like this. */
	if (sqlite3_column_int(f->rows, 0))
		return fail(f, -EBADMSG, "it is incomplete; its -wal file is missing");
	if (!sqlite3_column_int(f->rows, 1))
		return fail(f, -EINVAL, "it is the database of another program");
	if (!sqlite3_column_int(f->rows, 2))
		return fail(f, -EINVAL, "it has a newer format; update ringctl");
	return check_pages(f) ?: query(f, "SELECT * FROM state") ?: check_name(f) ?:
	       read_state(f) ?: check_entries(f);
}

static int lock_file(struct table_file *f)
{
	f->lock = open(f->path, O_RDWR | O_CLOEXEC);
	if (f->lock >= 0 && !flock(f->lock, LOCK_EX | LOCK_NB))
		return 0;
	return fail(f, -errno, errno == EWOULDBLOCK ? "another keeper uses it" : NULL);
}

/* Uses the absolute path, because SQLite treats names such as ":memory:" specially. */
static int connect_db(struct table_file *f, int flags)
{
	char path[PATH_MAX];

	if (!realpath(f->path, path))
		return fail(f, -errno, NULL);
	return check(f, sqlite3_open_v2(path, &f->db, flags, NULL)) ?:
	       check(f, sqlite3_busy_timeout(f->db, BUSY_MS));
}

static void disconnect_db(struct table_file *f)
{
	sqlite3_finalize(f->rows);
	f->rows = NULL;
	sqlite3_close(f->db);
	f->db = NULL;
}

/*
 * Even for reading, SQLite needs disk space for its WAL index, except in exclusive mode. A restore
 * waits for every keeper, so one full disk must not block it.
 */
static int load_exclusively(struct table_file *f)
{
	disconnect_db(f);
	return connect_db(f, SQLITE_OPEN_READWRITE) ?:
	       execute(f, "PRAGMA locking_mode = EXCLUSIVE") ?: load(f);
}

bool table_file_is_sqlite(const char *path)
{
	static const char magic[] = "SQLite format 3";
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	char start[sizeof(magic)];
	bool found = fd >= 0 && read(fd, start, sizeof(start)) == sizeof(start) &&
		     !memcmp(start, magic, sizeof(magic));

	if (fd >= 0)
		close(fd);
	return found;
}

int table_file_open(struct table_file *f, bool write)
{
	const struct dmring_table_kept none = { .next = next_entry, .arg = f };
	int ret;

	f->lock = -1;
	f->stored = none;
	if (write)
		ret = lock_file(f) ?: connect_db(f, SQLITE_OPEN_READWRITE) ?: load(f);
	else
		ret = connect_db(f, SQLITE_OPEN_READONLY) ?: load(f);
	if (write && f->db && ret == -EIO)
		ret = load_exclusively(f);
	if (ret)
		f->stored = none;
	return ret;
}

/* Closes the lock last: closing any descriptor of the file would drop SQLite's own locks. */
void table_file_close(struct table_file *f)
{
	disconnect_db(f);
	if (f->lock >= 0)
		close(f->lock);
	f->lock = -1;
}
