// SPDX-License-Identifier: GPL-2.0-or-later
/* Table transactions for clients, retried after conflicts until their deadline */
#include "options/options.h"
#include "table.h"

#define WORKERS	64	/* threads of a pool, and so its limit of commits in flight */

/* transaction.call has its own pool: a lock's waiter holds a thread, but must delay no renewal. */
static struct worker_pool commit_pool = { .name = "commit", .max_threads = WORKERS };
static struct worker_pool call_pool = { .name = "table-call", .max_threads = 32 * WORKERS };

int transaction_left_ms(const struct transaction *t)
{
	return MAX(t->deadline - now(), 0) * 1000;
}

int transaction_put(struct dmring_txn *txn, const GString *key, const GString *value, __u64 ttl_ms)
{
	if (ttl_ms)
		return dmring_txn_put_ttl(txn, key->str, key->len, value->str, value->len, ttl_ms);
	return dmring_txn_put(txn, key->str, key->len, value->str, value->len, 0);
}

/* Saves the error message before the next library call overwrites it. */
static int save_error(struct transaction *t, __s64 result)
{
	if (result < 0 && !t->reason)
		t->reason = g_strdup(member_strerror(result));
	return MIN(result, 0);
}

static int attempt(struct transaction *t)
{
	struct dmring_txn *txn;
	int result;

	result = save_error(t, dmring_table_begin(t->replica->table, &txn));
	if (result)
		return result;
	result = t->run(t, txn);
	save_error(t, result);
	if (result || !t->commits) {
		dmring_table_abort(txn);
		return result;
	}
	t->version = dmring_table_commit(txn, transaction_left_ms(t));
	return save_error(t, t->version);
}

static int sync_replica(struct transaction *t)
{
	return save_error(t, dmring_table_sync(t->replica->table, transaction_left_ms(t)));
}

/*
 * Retries after conflicts and while the replica is stale. A failed condition is also checked again
 * after a sync, because the client may know a newer version from another gateway.
 */
static int run_with_retries(struct transaction *t)
{
	bool synced = false;
	int result = -ETIMEDOUT;

	while (transaction_left_ms(t)) {
		g_clear_pointer(&t->reason, g_free);
		if (t->call)
			return save_error(t, t->call(t));
		result = t->syncs ? sync_replica(t) : 0;
		if (result)
			return result;
		synced |= t->syncs;
		result = attempt(t);
		t->syncs = result == -ESTALE || (result == TRANSACTION_DECLINED && !synced);
		if (!t->syncs && result != -EAGAIN)
			return result;
	}
	t->reason = t->reason ?: g_strdup("the transaction timed out and was not applied");
	return -ETIMEDOUT;
}

static void run_in_worker(struct work *work)
{
	struct transaction *t = container_of(work, struct transaction, work);

	t->result = run_with_retries(t);
}

static void on_work_done(struct work *work)
{
	struct transaction *t = container_of(work, struct transaction, work);

	t->done(t);
}

void transaction_start(struct transaction *t)
{
	t->deadline = now() + ringapp_opts.timeout;
	g_clear_pointer(&t->reason, g_free);
	t->result = save_error(t, replica_check_quorum(t->replica));
	if (!t->result)
		t->result = t->commits || t->syncs ? -ESTALE : attempt(t);
	if (t->result == -ESTALE) {
		t->work = (struct work){ run_in_worker, on_work_done };
		if (work_start(t->call ? &call_pool : &commit_pool, &t->work))
			return;
		t->result = -ENOMEM;
		g_free(t->reason);
		t->reason = g_strdup(NO_WORKER);
	}
	t->done(t);
}
