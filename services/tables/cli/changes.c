// SPDX-License-Identifier: GPL-2.0-or-later
/* Lists of changes for "ringctl table": computing them, and committing them */
#include <errno.h>
#include <poll.h>
#include <string.h>

#include "common/util/signals.h"
#include "verbs.h"

#define POLL_MS	20

struct reading {
	struct dmring_txn *txn;
	dmring_entry_fn *fn;
	void *arg;
};

static int read_entry(const struct dmring_entry *e, void *reading)
{
	const struct reading *r = reading;
	__s64 ttl = dmring_txn_ttl(r->txn, e->key, e->key_len);
	struct dmring_entry change;

	if (ttl < 0)
		return ttl;
	if (table_is_lock(e, ttl))
		return 0;

	change = table_entry_with_ttl(e, ttl);
	return r->fn(&change, r->arg);
}

int changes_each(const struct table_cmd *c, dmring_entry_fn *fn, void *arg)
{
	struct reading r = { .fn = fn, .arg = arg };
	int ret = dmring_table_begin(c->table, &r.txn) ?:
		  dmring_txn_each(r.txn, c->prefix, strlen(c->prefix), read_entry, &r);
	int status = ret ? table_failed(c, ret) : STATUS_OK;

	dmring_table_abort(r.txn);
	return status;
}

static bool is_same(const struct dmring_entry *a, const struct dmring_entry *b)
{
	return ENTRY_EXPIRES(a) == ENTRY_EXPIRES(b) && a->len == b->len &&
	       !memcmp(a->value, b->value, a->len);
}

void changes_find(const struct entries *old, const struct entries *new, struct entries *changes)
{
	size_t i;

	for (i = 0; i < new->count; i++) {
		struct dmring_entry e = new->at[i];
		const struct dmring_entry *was = entries_find(old, &e);

		e.version = was ? was->version : DMRING_TABLE_ABSENT;
		if (!was || !is_same(was, &e))
			entries_add(changes, &e);
	}

	for (i = 0; i < old->count; i++) {
		struct dmring_entry e = old->at[i];

		e.value = NULL;
		if (!entries_find(new, &e))
			entries_add(changes, &e);
	}
}

bool changes_put(struct dmring_txn *txn, const struct dmring_entry *e)
{
	__s64 ttl = table_entry_ttl(e);

	if (ttl > 0)
		dmring_txn_put_ttl(txn, e->key, e->key_len, e->value, e->len, ttl);
	else if (!ttl)
		dmring_txn_put(txn, e->key, e->key_len, e->value, e->len, 0);
	return ttl >= 0;
}

/* A time to live counts from the commit, so it is computed only when the keepers are ready. */
int changes_begin(const struct table_cmd *c, struct dmring_txn **txn)
{
	__s64 deadline = table_begin_wait(c);
	__s64 ret = dmring_table_wait(c->table, 0, stop_ms_left(deadline));

	if (ret < 0)
		return ret;

	while (dmring_table_writable(c->table) == -EHOSTDOWN) {
		if (!stop_ms_left(deadline))
			return -EHOSTDOWN;
		poll(NULL, 0, POLL_MS);
	}
	return dmring_table_begin_local(c->table, txn);
}

/* dmring_table_commit() also reports the errors of the transaction's earlier calls. */
__s64 changes_commit(const struct table_cmd *c, const struct dmring_entry *change, size_t count)
{
	struct dmring_txn *txn;
	int ret = changes_begin(c, &txn);

	if (ret)
		return ret;
	for (; count--; change++) {
		dmring_txn_expect(txn, change->key, change->key_len, change->version);
		if (!change->value || !changes_put(txn, change))
			dmring_txn_del(txn, change->key, change->key_len);
	}
	return dmring_table_commit(txn, table_timeout_ms(c));
}
