/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Table entries and snapshots as JSON. Any thread may call these functions. */
#ifndef RINGAPP_TABLE_LISTING_H
#define RINGAPP_TABLE_LISTING_H

#include <dmring_table.h>

#include "common/ev/json-util.h"
#include "common/proto/entries.h"

/* The entry's remaining time in whole seconds, at least 1; or 0 if it does not expire */
__u64 listing_ttl(struct dmring_txn *txn, const struct dmring_entry *e);

/* {"key", "value", "version"}, and "ttl" if it expires. The value is null for an absent entry. */
struct json_object *listing_entry_json(struct dmring_txn *txn, const struct dmring_entry *e);

/* The array of the @changes with @prefix; NULL if it exceeds the limit of one listing */
struct json_object *listing_of_changes(const struct entries *changes, const GString *prefix);

/*
 * Adds "version" and the "entries" with @prefix to @to. All listings that clients have not read
 * yet share a memory limit. *@held counts towards that limit until listing_done().
 */
int listing_create(size_t *held, struct json_object *to, struct dmring_txn *txn,
		   const GString *prefix);
void listing_done(size_t *held);

/* The error message if @err comes from that limit; otherwise NULL */
const char *listing_strerror(int err);

#endif /* RINGAPP_TABLE_LISTING_H */
