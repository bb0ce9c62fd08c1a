// SPDX-License-Identifier: GPL-2.0-or-later
/* Table entries and snapshots as JSON */
#include <stdatomic.h>

#include "options/options.h"
#include "table.h"

#define ENTRY_COST	512	/* approximate size of an entry's json-c objects, in bytes */
#define LISTINGS	4	/* so many listings of the maximum size may exist at once */

static struct json_object *entry_json(const struct dmring_entry *e)
{
	struct json_object *o = json_object_new_object();

	json_object_object_add(o, "key", table_json_key(e));
	json_object_object_add(o, "value", e->value ? table_json_value(e) : NULL);
	field_set_number(o, "version", e->value ? e->version : 0);
	return o;
}

/* Rounds up to seconds, as ringctl does. */
__u64 listing_ttl(struct dmring_txn *txn, const struct dmring_entry *e)
{
	__s64 ms = dmring_txn_ttl(txn, e->key, e->key_len);

	return ms > 0 ? (ms + 999) / 1000 : 0;
}

struct json_object *listing_entry_json(struct dmring_txn *txn, const struct dmring_entry *e)
{
	struct json_object *o = entry_json(e);
	__u64 ttl = e->value ? listing_ttl(txn, e) : 0;

	if (ttl)
		field_set_number(o, "ttl", ttl);
	return o;
}

static size_t cost_of(const struct dmring_entry *e)
{
	return e->key_len + e->len + ENTRY_COST;
}

struct json_object *listing_of_changes(const struct entries *changes, const GString *prefix)
{
	struct json_object *list = json_object_new_array();
	const struct dmring_entry *e;
	size_t cost = 0;

	for (e = changes->at; e < changes->at + changes->count; e++) {
		if (e->key_len < prefix->len || memcmp(e->key, prefix->str, prefix->len))
			continue;
		cost += cost_of(e);
		if (cost > ringapp_opts.history) {
			json_object_put(list);
			return NULL;
		}
		json_object_array_add(list, entry_json(e));
	}
	return list;
}

struct listing {
	struct dmring_txn *txn;
	struct json_object *list;
	size_t *held;
};

static atomic_size_t all_held;

static int list_entry(const struct dmring_entry *e, void *arg)
{
	size_t cost = cost_of(e);
	struct listing *l = arg;

	json_object_array_add(l->list, listing_entry_json(l->txn, e));
	*l->held += cost;
	all_held += cost;
	if (*l->held > ringapp_opts.history)
		return -E2BIG;
	return all_held > LISTINGS * ringapp_opts.history ? -EUSERS : 0;
}

int listing_create(size_t *held, struct json_object *to, struct dmring_txn *txn,
		   const GString *prefix)
{
	struct listing l = { .txn = txn, .list = json_object_new_array(), .held = held };

	field_set_number(to, "version", dmring_txn_version(txn));
	json_object_object_add(to, "entries", l.list);
	return dmring_txn_each(txn, prefix->str, prefix->len, list_entry, &l);
}

void listing_done(size_t *held)
{
	all_held -= *held;
	*held = 0;
}

const char *listing_strerror(int err)
{
	if (err == -E2BIG)
		return "the listing exceeds the \"backlog\" limit; use a longer prefix";
	return err == -EUSERS ? "too many large listings are being read; try again" : NULL;
}
