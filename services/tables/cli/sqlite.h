/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reading a keeper's file of format 1, an SQLite database;
 * see Documentation/internals/table-protocol.rst
 *
 * Functions return 0, or a negative errno with a message in @why. -EBADMSG means a damaged file.
 */
#ifndef TABLES_CLI_SQLITE_H
#define TABLES_CLI_SQLITE_H

#include <stdbool.h>

#include <dmring_table.h>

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

#endif /* TABLES_CLI_SQLITE_H */
