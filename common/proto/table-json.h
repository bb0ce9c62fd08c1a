/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Import and export of a table as a JSON document: one object with one member per entry
 *
 * A value that is not UTF-8 text is {"base64": "..."}. A key that is not is "base64:...".
 * The value of an entry that expires is wrapped: {"value": ..., "expires": UNIX-SECONDS}.
 */
#ifndef COMMON_PROTO_TABLE_JSON_H
#define COMMON_PROTO_TABLE_JSON_H

#include <stdbool.h>
#include <stdio.h>

#include <dmring_table.h>

#include "common/text/table-lock.h"

/*
 * entries.c: A growing array of table entries that owns their keys and values
 */

/* Initialize with zeros. */
struct entries {
	struct dmring_entry *at;
	size_t count;
};

/* Appends a copy of @e, whose value may be NULL. Exits the process if out of memory. */
void entries_add(struct entries *list, const struct dmring_entry *e);
/* The same as a dmring_entry_fn */
int entries_collect(const struct dmring_entry *e, void *list);

/* Sorts by key. Returns an entry whose key occurs twice, or NULL. */
const struct dmring_entry *entries_sort(struct entries *list);

/* Returns the entry with the key of @e in a sorted list, or NULL. */
const struct dmring_entry *entries_find(const struct entries *list, const struct dmring_entry *e);

void entries_free(struct entries *list);

/*
 * table-json.c: Import and export of a table as a JSON document: one object with one member per
 * entry
 */

#define TABLE_BINARY_KEY	"base64:"

/* A document has no leases, so the field for an owner holds the expiry: Unix time in ms, or 0. */
#define ENTRY_EXPIRES(e)	((e)->owner)

struct json_object;

/* Returns a copy of @e that expires @ttl_ms from now, or never if that is 0. */
struct dmring_entry table_entry_with_ttl(const struct dmring_entry *e, __u64 ttl_ms);
/* The reverse: returns the time that @e has left (ms), 0 for no limit, or -1 if it has expired. */
__s64 table_entry_ttl(const struct dmring_entry *e);

/* State of an export. It includes the entries with @prefix. */
struct table_writer {
	FILE *to;
	const char *prefix;
	size_t count;
};

/* These return new JSON objects. */
struct json_object *table_json_key(const struct dmring_entry *e);
struct json_object *table_json_value(const struct dmring_entry *e);
/* Prints @object on one line and frees it. */
void table_json_print(FILE *to, struct json_object *object);

/* Writes @e and its ENTRY_EXPIRES() to a struct table_writer. The caller checks the stream. */
int table_json_write(const struct dmring_entry *e, void *writer);
void table_json_end(const struct table_writer *w);

/* Reads the document at @path ("-" for stdin) into a sorted list. Returns an enum exit_status. */
int table_json_read(const char *path, struct entries *list);

/* Is the value of @e that of an HTTP client's lock? */
static inline bool table_lock_parse(const struct dmring_entry *e, __u64 *token, __u64 *ttl_ms)
{
	return table_lock_scan(e->value, e->len, token, ttl_ms);
}

/* Is @e, which expires in @left_ms or never, a lease or such a lock? Those are not data. */
static inline bool table_is_lock(const struct dmring_entry *e, __u64 left_ms)
{
	__u64 token, ttl_ms;

	return e->owner || (left_ms && table_lock_parse(e, &token, &ttl_ms));
}

#endif /* COMMON_PROTO_TABLE_JSON_H */
