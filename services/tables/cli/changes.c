// SPDX-License-Identifier: GPL-2.0-or-later
/* Lists of changes for "ringctl table": computing them, and committing them */
#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "verbs.h"

struct reading {
	struct dmring_txn *txn;
	struct entries *list;
};

static int read_entry(const struct dmring_entry *e, void *reading)
{
	const struct reading *r = reading;
	struct dmring_entry change = *e;
	__s64 ttl = dmring_txn_ttl(r->txn, e->key, e->key_len);

	if (ttl < 0)
		return ttl;
	CHANGE_TTL(&change) = ttl;
	if (!table_is_lock(e, ttl))
		entries_add(r->list, &change);
	return 0;
}

int changes_read(const struct table_cmd *c, struct entries *list)
{
	struct reading r = { .list = list };
	int ret = dmring_table_begin(c->table, &r.txn) ?:
		  dmring_txn_each(r.txn, c->prefix, strlen(c->prefix), read_entry, &r);
	int status = ret ? table_failed(c, ret) : STATUS_OK;

	dmring_table_abort(r.txn);
	return status;
}

static bool is_same(const struct dmring_entry *a, const struct dmring_entry *b)
{
	return CHANGE_TTL(a) == CHANGE_TTL(b) && a->len == b->len &&
	       !memcmp(a->value, b->value, a->len);
}

size_t changes_find(const struct entries *old, const struct entries *new, struct entries *changes)
{
	size_t i, writes;

	for (i = 0; i < new->count; i++) {
		struct dmring_entry e = new->at[i];
		const struct dmring_entry *was = entries_find(old, &e);

		e.version = was ? was->version : DMRING_TABLE_ABSENT;
		if (!was || !is_same(was, &e))
			entries_add(changes, &e);
	}
	writes = changes->count;
	for (i = 0; i < old->count; i++) {
		struct dmring_entry e = old->at[i];

		e.value = NULL;
		if (!entries_find(new, &e))
			entries_add(changes, &e);
	}
	return changes->count - writes;
}

/* dmring_table_commit() also reports the errors of the transaction's earlier calls. */
__s64 changes_commit(const struct table_cmd *c, const struct dmring_entry *change, size_t count)
{
	__s64 ret = dmring_table_wait(c->table, 0, table_timeout_ms(c));
	struct dmring_txn *txn;

	if (ret > 0)
		ret = dmring_table_begin(c->table, &txn);
	if (ret)
		return ret;
	for (; count--; change++) {
		dmring_txn_expect(txn, change->key, change->key_len, change->version);
		if (!change->value)
			dmring_txn_del(txn, change->key, change->key_len);
		else if (CHANGE_TTL(change))
			dmring_txn_put_ttl(txn, change->key, change->key_len, change->value,
					   change->len, CHANGE_TTL(change));
		else
			dmring_txn_put(txn, change->key, change->key_len, change->value,
				       change->len, 0);
	}
	return dmring_table_commit(txn, table_timeout_ms(c));
}

/*
 * After a partial commit, exit with "outcome unknown": "unavailable" promises that nothing changed.
 */
static int report_stop(const struct table_cmd *c, int ret, size_t done, size_t count)
{
	int status = table_failed(c, ret);

	if (!done)
		return status;
	log_err("stopped after %zu of %zu changes; repeat the command", done, count);
	return TABLE_OUTCOME_UNKNOWN;
}

/* Returns how many changes from @first on fit into @size by their keys and values; at least 1. */
static size_t count_fitting(const struct entries *changes, size_t first, size_t size)
{
	const struct dmring_entry *e;
	size_t i, used = 0;

	for (i = first; i < changes->count; i++) {
		e = &changes->at[i];
		used += e->key_len + (e->value ? e->len : 0);
		if (used > size && i > first)
			break;
	}
	return i - first;
}

/* The ring's message limit is not known here, so halve the size whenever a part is too large. */
int changes_commit_in_parts(const struct table_cmd *c, struct entries *changes)
{
	size_t i, done = 0, parts = 0, size = DMRING_MSG_MAX;

	for (i = 0; i < changes->count; i++)
		changes->at[i].version = DMRING_TABLE_ANY;
	while (done < changes->count) {
		size_t count = count_fitting(changes, done, size);
		__s64 ret = changes_commit(c, changes->at + done, count);

		if (ret >= 0) {
			done += count;
			parts++;
			size = MIN(size + size / 16 + 1, DMRING_MSG_MAX);
		} else if (ret == -EMSGSIZE && count > 1) {
			size /= 2;
		} else if (ret != -EAGAIN) {
			return report_stop(c, ret, done, changes->count);
		}
	}
	if (parts > 1)
		log_info("too large for one message of this ring; imported in %zu transactions",
			 parts);
	return STATUS_OK;
}
