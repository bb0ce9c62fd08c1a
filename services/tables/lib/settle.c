// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Settling a transaction's snapshot: the wait that dmring_table_begin() has postponed
 *
 * Beside other commits, some revision is nearly always stored by one keeper and not published yet.
 * Another host may already show it, so a read of all keys has to wait. Most transactions, however,
 * read only keys that no such revision changes. So a transaction begins with the published revision
 * and a horizon: the position beyond which no commit was visible on any host.
 *
 * The first read that a revision up to the horizon would change waits for the handle. The snapshot
 * then advances over those of these revisions that are durable. No earlier read of the transaction
 * differs in them, so all its reads are of one snapshot.
 */
#include "fresh.h"

/* Returns the position that the handle has published in the snapshot's history, or 0. */
static __u64 durable_position(const struct dmring_txn *txn)
{
	struct dmt_snapshot latest;
	__u64 position = 0;

	dmt_snapshot_last(txn->table, &latest);
	if (dmt_origin(latest.rev)->began == dmt_origin(txn->snap.rev)->began)
		position = latest.rev->position;
	dmt_arena_put(latest.arena);
	return position;
}

/* Returns false if the snapshot's arena ends before @position. */
static bool advance(struct dmring_txn *txn, __u64 position)
{
	const struct dmt_revision *next;
	__u64 now = txn->view.now;

	while ((next = dmt_load(&txn->snap.rev->next)) && next->position <= position)
		txn->snap.rev = next;

	/* Earlier reads have used that time. */
	txn->view = dmt_view_of(txn->snap);
	txn->view.now = now ?: txn->view.now;
	return next || txn->snap.rev->position >= position;
}

static int settle(struct dmring_txn *txn)
{
	struct dmring_table *t = txn->table;
	__u64 durable = dmt_published(txn->snap.arena)->position;
	int ret;

	if (durable < txn->horizon) {
		ret = dmring_table_catch_up(t, NULL, 0, t->opts.read_timeout_ms);
		if (ret)
			return ret;

		durable = durable_position(txn);
	}

	if (!durable || !advance(txn, MIN(durable, txn->horizon)))
		return dmring_fail(-ESTALE, "cannot read in this transaction: %s",
				   "the handle has loaded the table again; begin another");
	return 0;
}

int dmt_settle(const struct dmring_txn *of, struct dmt_bytes key)
{
	/* The program cannot see that the snapshot changes. */
	struct dmring_txn *txn = (struct dmring_txn *)of;

	if (txn->read_error)
		return dmring_fail(txn->read_error, "an earlier read of the transaction failed: %s",
				   dmring_strerror(txn->read_error));
	if (!txn->horizon || !dmt_may_change(txn->snap.rev, key, txn->horizon))
		return 0;

	txn->read_error = settle(txn);
	txn->error = txn->error ?: txn->read_error;

	/* dmring_txn_version() cannot fail, and must not be below an acknowledged commit. */
	if (txn->read_error)
		advance(txn, txn->horizon);

	txn->horizon = 0;
	return txn->read_error;
}
