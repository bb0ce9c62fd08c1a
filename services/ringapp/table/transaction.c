// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Table transactions for clients
 *
 * A transaction that commits runs in a worker, and is retried after conflicts until its deadline.
 * A read runs in the loop. If the replica may lack an acknowledged commit, the read first waits for
 * it without a thread; see catch-up.c.
 */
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

void transaction_fail(const struct transaction *t, struct request *req)
{
	if (t->result == -ENOLCK)
		request_reject(req, HTTP_PRECONDITION_FAILED, "%s", t->reason);
	else if (t->result == -EBUSY)
		request_reject(req, HTTP_LOCKED, "%s", t->reason);
	else if (t->result == -EEXIST)
		request_reject(req, HTTP_UNPROCESSABLE_CONTENT, "%s", t->reason);
	else
		request_fail(req, t->result, listing_strerror(t->result) ?: t->reason);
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

	result = save_error(t, dmring_table_begin_local(t->replica->table, &txn));
	if (result)
		return result;
	t->version = dmring_txn_version(txn);
	result = t->run(t, txn);
	save_error(t, result);
	if (result || !t->commits) {
		dmring_table_abort(txn);
		return result;
	}
	t->version = dmring_table_commit(txn, transaction_left_ms(t));
	return save_error(t, t->version);
}

static int catch_up(struct transaction *t, int timeout_ms)
{
	if (!t->key)
		return dmring_table_catch_up(t->replica->table, NULL, 0, timeout_ms);
	return dmring_table_catch_up(t->replica->table, t->key->str, t->key->len, timeout_ms);
}

/* ---- transactions that commit ---- */

static int sync_replica(struct transaction *t)
{
	return save_error(t, dmring_table_sync(t->replica->table, transaction_left_ms(t)));
}

/*
 * The commit checks what the transaction has read, so its snapshot may lag. A transaction that
 * declines has no commit, and must therefore run again on a replica that has caught up.
 */
static int attempt_commit(struct transaction *t)
{
	int result = t->syncs ? sync_replica(t) : 0;

	if (result)
		return result;

	result = attempt(t);
	if (result != TRANSACTION_DECLINED || t->syncs)
		return result;

	result = save_error(t, catch_up(t, MAX(transaction_left_ms(t), 1)));
	return result ?: attempt(t);
}

/* Retries after conflicts and while the replica is stale. */
static int run_with_retries(struct transaction *t)
{
	int result;

	while (transaction_left_ms(t)) {
		g_clear_pointer(&t->reason, g_free);
		if (t->call)
			return save_error(t, t->call(t));
		result = attempt_commit(t);
		t->syncs = result == -ESTALE;
		if (!t->syncs && result != -EAGAIN)
			return result;
	}
	t->reason = t->reason ?: g_strdup("the transaction timed out and was not applied");
	return -ETIMEDOUT;
}

/* Runs @t in the sections of the client's locks, from the one with index @next on. */
static int run_under_locks(struct transaction *t, unsigned int next)
{
	struct dmring_table *table = t->replica->table;
	const struct held_lock *held;
	int result;

	if (!t->held || next == t->held->len)
		return run_with_retries(t);

	held = &g_array_index(t->held, struct held_lock, next);
	result = dmring_table_lock_enter(table, held->key->str, held->key->len, held->token);
	if (result)
		return save_error(t, result);

	result = run_under_locks(t, next + 1);
	dmring_table_lock_leave(table, held->key->str, held->key->len, held->token);
	return result;
}

static void run_in_worker(struct work *work)
{
	struct transaction *t = container_of(work, struct transaction, work);

	t->result = run_under_locks(t, 0);
}

static void on_work_done(struct work *work)
{
	struct transaction *t = container_of(work, struct transaction, work);

	t->done(t);
}

static void start_commit(struct transaction *t)
{
	t->result = save_error(t, replica_check_quorum(t->replica));
	if (t->result) {
		t->done(t);
		return;
	}

	t->work = (struct work){ run_in_worker, on_work_done };
	if (work_start(t->call ? &call_pool : &commit_pool, &t->work))
		return;

	t->result = -ENOMEM;
	t->reason = g_strdup(NO_WORKER);
	t->done(t);
}

/* ---- reads ---- */

static void finish_read(struct transaction *t, int result)
{
	ev_timer_stop(EV_DEFAULT, &t->timer);
	t->result = result;
	t->done(t);
}

static void time_out(struct transaction *t)
{
	const char *why = "this host has not caught up with the table; see \"ringctl health\"";

	if (dmring_table_wait(t->replica->table, 0, 0) < 0)
		why = dmring_why();
	t->reason = g_strdup_printf("the read timed out: %s", why);
	finish_read(t, -ETIMEDOUT);
}

static void on_timeout(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct transaction *t = container_of(timer, struct transaction, timer);

	catch_up_cancel(t->replica, &t->waiter);
	time_out(t);
}

static void wait_for_replica(struct transaction *t, bool syncs)
{
	timer_set(&t->timer, t->deadline - now());
	catch_up_wait(t->replica, &t->waiter, syncs);
}

/* @lag is the result of a catch-up. A host without quorum fails at once, instead of waiting. */
static void continue_read(struct transaction *t, int lag)
{
	int result = save_error(t, lag);

	if (!result)
		result = attempt(t);
	if (result != -EAGAIN && result != -ESTALE) {
		finish_read(t, result);
		return;
	}

	g_clear_pointer(&t->reason, g_free);
	if (save_error(t, replica_check_quorum(t->replica)))
		finish_read(t, -ENOLINK);
	else
		wait_for_replica(t, t->syncs || result == -ESTALE);
}

static void on_caught_up(struct catch_up_waiter *w, int result, const char *reason)
{
	struct transaction *t = container_of(w, struct transaction, waiter);

	if (result == -ETIMEDOUT) {
		time_out(t);
		return;
	}

	t->reason = g_strdup(reason);
	continue_read(t, result);
}

static void start_read(struct transaction *t)
{
	t->waiter.done = on_caught_up;
	ev_init(&t->timer, on_timeout);

	if (save_error(t, replica_check_quorum(t->replica)))
		finish_read(t, -ENOLINK);
	else if (t->syncs)
		wait_for_replica(t, true);
	else
		continue_read(t, t->is_local ? 0 : catch_up(t, 0));
}

void transaction_start(struct transaction *t)
{
	t->deadline = now() + ringapp_opts.timeout;
	g_clear_pointer(&t->reason, g_free);

	if (t->commits)
		start_commit(t);
	else
		start_read(t);
}

bool transaction_cancel(struct transaction *t)
{
	if (!catch_up_cancel(t->replica, &t->waiter))
		return false;

	ev_timer_stop(EV_DEFAULT, &t->timer);
	return true;
}
