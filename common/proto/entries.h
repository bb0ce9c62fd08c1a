/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A growing array of table entries that owns their keys and values */
#ifndef COMMON_PROTO_ENTRIES_H
#define COMMON_PROTO_ENTRIES_H

#include <stdbool.h>

#include <dmring_table.h>

/* Initialize with zeros. @partial: they are from an export of one prefix */
struct entries {
	struct dmring_entry *at;
	size_t count;
	bool partial;
};

/* Appends a copy of @e, whose value may be NULL. Exits the process if out of memory. */
void entries_add(struct entries *list, const struct dmring_entry *e);

/* Sorts by key. Returns an entry whose key occurs twice, or NULL. */
const struct dmring_entry *entries_sort(struct entries *list);

/* Returns the entry with the key of @e in a sorted list, or NULL. */
const struct dmring_entry *entries_find(const struct entries *list, const struct dmring_entry *e);

void entries_free(struct entries *list);

#endif /* COMMON_PROTO_ENTRIES_H */
