// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The proof that a prefix has not changed since a version
 *
 * The library forgets its changes whenever it compacts a table, which writes to other keys cause.
 * A watch of a quiet prefix can resume all the same: each entry has the version of its last write,
 * and the gateway remembers which keys were deleted.
 */
#include "table.h"

#define DELETIONS_MAX	(4 << 20)	/* bytes for each table */

struct deletion {
	GList link;
	__u64 version;
	size_t len;
	char key[];
};

static void forget_oldest(struct deletions *all)
{
	struct deletion *d = g_queue_pop_head_link(&all->list)->data;

	all->since = d->version;
	all->bytes -= sizeof(*d) + d->len;
	g_free(d);
}

static void add_deletion(struct deletions *all, const struct dmring_entry *e)
{
	struct deletion *d = g_malloc(sizeof(*d) + e->key_len);

	*d = (struct deletion){ .link.data = d, .version = all->until, .len = e->key_len };
	memcpy(d->key, e->key, d->len);
	g_queue_push_tail_link(&all->list, &d->link);

	all->bytes += sizeof(*d) + d->len;
	while (all->bytes > DELETIONS_MAX)
		forget_oldest(all);
}

void quiet_forget(struct deletions *all)
{
	while (all->list.length)
		forget_oldest(all);
	all->since = G_MAXUINT64;
}

void quiet_note_change(struct deletions *all, const struct change *c)
{
	size_t i;

	all->until = c->version;
	if (!c->entries.count)
		quiet_forget(all);
	if (c->what == DMRING_TABLE_EV_LOADED)
		all->since = c->version;

	for (i = 0; i < c->entries.count; i++)
		if (!c->entries.at[i].value)
			add_deletion(all, &c->entries.at[i]);
}

static bool has_deletion(const struct deletions *all, const GString *prefix, __u64 version)
{
	const struct deletion *d;
	const GList *link;

	for (link = all->list.tail; link; link = link->prev) {
		d = link->data;
		if (d->version <= version)
			break;
		if (d->len >= prefix->len && !memcmp(d->key, prefix->str, prefix->len))
			return true;
	}
	return false;
}

static int check_not_newer(const struct dmring_entry *e, void *version)
{
	return e->version > *(__u64 *)version ? -ERANGE : 0;
}

bool quiet_since(struct replica *r, const GString *prefix, __u64 version)
{
	const struct deletions *all = &r->deletions;
	struct dmring_txn *txn;
	int err;

	if (version < all->since || version > all->until || has_deletion(all, prefix, version))
		return false;

	if (dmring_table_begin_local(r->table, &txn))
		return false;
	err = dmring_txn_each(txn, prefix->str, prefix->len, check_not_newer, &version);
	dmring_table_abort(txn);
	return err >= 0;
}
