// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Commits in flight: sending a transaction, and waiting for its outcome
 *
 * The outcome appears in the arena when a replica applies the transaction. The commit returns when
 * that revision is published, which means that it is durable. A stall is a state in which no
 * revision can become durable. A fence blocks a lock whose last holder was cut off and may still be
 * running.
 *
 * Each committing thread sleeps on one bit of one of the handle's futexes, chosen by the commit's
 * number. One system call thus wakes up to 32 threads. If they were woken one by one, each would
 * preempt the table's thread in turn.
 *
 * Memory ordering: the table's thread stores the result and then changes the futex, both with
 * release semantics. sleep_once() acquires the futex and then the result.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include <stdio.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/futex.h>
#include <linux/time_types.h>

#include "table.h"

#define FUTEX_BITS	32
#define LATE_MS		100
#define CHECK_MS	20	/* between looks at dmt_request.check and dmt_interrupt */

/**
 * struct dmt_commit - a commit in flight, on its thread's stack; protected by the table's lock
 * @barrier: the message has no effect, and need not decide an unknown outcome of this handle
 * @about_voters: the transaction only removes a keeper, so the entries do not affect its outcome
 * @queued: the ring has accepted the transaction's message
 * @version: the table's version after the transaction; 0 until the transaction is applied
 * @error: the transaction's outcome, 0 or -errno
 * @result: the return value, or 0 until it is known; the thread reads it without the lock
 */
struct dmt_commit {
	struct cds_list_head list;
	__u64 number;
	bool barrier;
	bool about_voters;
	bool queued;
	__u64 version;
	int error;
	__s64 result;
};

static unsigned int futex_of(const struct dmt_commit *c)
{
	return c->number / FUTEX_BITS % DMT_COMMIT_FUTEXES;
}

static __u32 bit_of(const struct dmt_commit *c)
{
	return 1U << c->number % FUTEX_BITS;
}

static void sleep_once(struct dmring_table *t, const struct dmt_commit *c, __u64 deadline)
{
	struct __kernel_old_timespec at = { deadline / 1000000000, deadline % 1000000000 };
	__u32 *futex = &t->futex[futex_of(c)], seen;

	for (seen = load_acquire(futex); !load_acquire(&c->result); seen = load_acquire(futex)) {
		if (syscall(SYS_futex, futex, FUTEX_WAIT_BITSET_PRIVATE, seen,
			    deadline ? &at : NULL, NULL,
			    bit_of(c)) && errno != EINTR && errno != EAGAIN)
			return;
	}
}

static void sleep_until(struct dmring_table *t, const struct dmt_commit *c, __u64 deadline)
{
	do {
		sleep_once(t, c, dmt_wake_at(deadline, CHECK_MS));
	} while (!load_acquire(&c->result) && dmt_has_time(deadline));
}

/* The keeper may have died or stopped, which the table's thread notices only when it looks. */
static void await(struct dmring_table *t, const struct dmt_commit *c, __u64 deadline)
{
	sleep_until(t, c, MIN(deadline_in(LATE_MS), deadline ?: ~0ULL));
	if (load_acquire(&c->result) || !dmt_has_time(deadline))
		return;

	if (__atomic_add_fetch(&t->late_commits, 1, __ATOMIC_RELAXED) == 1)
		dmt_kick(t);
	sleep_until(t, c, deadline);
	__atomic_sub_fetch(&t->late_commits, 1, __ATOMIC_RELAXED);
}

static bool in_session(struct dmring_table *t, __u64 session)
{
	return load_relaxed(&t->live) == session;
}

static bool enlist(struct dmring_table *t, struct dmt_commit *c, bool is_read, __u64 session)
{
	pthread_mutex_lock(&t->lock);
	if (t->live == session && t->connected) {
		c->number = ++t->last_commit;
		c->barrier &= is_read || !t->unsure;
		cds_list_add_tail(&c->list, &t->commits);
	}
	pthread_mutex_unlock(&t->lock);
	return c->number;
}

/*
 * Polls while the ring is full. A blocking send would hold the link, which the table's thread
 * needs.
 */
static int send_by(struct dmring_table *t, const struct dmt_buf *msg, __u64 session,
		   __u64 deadline)
{
	long ns = 0;
	int ret;

	while ((ret = dmt_link_queue(&t->link, msg)) == -EAGAIN) {
		if (!dmt_back_off(&ns, deadline))
			return dmring_fail(-ETIMEDOUT,
					   "the transaction was not sent: timed out while the ring was full, or this host drained");
		if (!in_session(t, session))
			return -ESTALE;
	}
	/*
	 * The ring may have taken the message before detaching us, so wait as if it had been sent.
	 */
	return ret == -ENOTCONN ? 0 : ret;
}

struct sender {
	struct dmring_table *table;
	__u64 session;
	__u64 deadline;
};

static int send_unawaited(struct dmt_buf *msg, void *sender)
{
	const struct sender *s = sender;
	int ret;

	dmt_write_head(msg, DMT_TXN, s->session, 0);
	ret = send_by(s->table, msg, s->session, s->deadline);
	dmt_link_flush(&s->table->link);
	return ret;
}

static int purge(struct dmring_table *t, const struct dmt_request *req, __u64 session,
		 __u64 deadline)
{
	const struct dmt_buf *txn = req->whole ?: req->msg;
	struct sender s = { t, session, deadline };

	if (txn->failed || !txn->len || req->is_unfinished)
		return 0;
	return dmt_purge(t, dmt_ops_of(txn), send_unawaited, &s);
}

/*
 * Group commit. If an earlier commit is in flight, the table's thread will wake up for its outcome.
 * That thread then flushes all queued messages with one system call and one packet. The same holds
 * while it is handing out outcomes (flush_due), which is when most commits begin.
 */
static void flush_if_first(struct dmring_table *t, struct dmt_commit *c)
{
	bool follows;

	pthread_mutex_lock(&t->lock);
	follows = t->flush_due || (!cds_list_empty(&t->commits) &&
		  cds_list_first_entry(&t->commits, struct dmt_commit, list)->queued);
	c->queued = true;
	pthread_mutex_unlock(&t->lock);
	if (!follows)
		dmt_link_flush(&t->link);
}

/*
 * Unlists @c and returns its result. @unsent is the error that kept it from being sent, or 0.
 * t->unsure remembers a commit whose outcome is unknown, until a later commit has a definite
 * result.
 */
static int64_t take_result(struct dmring_table *t, struct dmt_commit *c, int unsent)
{
	__s64 result = load_acquire(&c->result);

	if (result && result != -EINPROGRESS && !load_relaxed(&t->unsure))
		return unsent ?: result;
	pthread_mutex_lock(&t->lock);
	cds_list_del(&c->list);
	result = c->result ?: -EINPROGRESS;
	if (!unsent && !c->barrier && !c->about_voters && t->unsure < c->number)
		store_relaxed(&t->unsure, result == -EINPROGRESS ? c->number : 0);
	pthread_mutex_unlock(&t->lock);
	return unsent ?: result;
}

/* Sends @req and waits for its result. -ESTALE: nothing was sent, as @session is not connected. */
static int64_t round_trip(struct dmring_table *t, const struct dmt_request *req, __u64 session,
			  __u64 deadline)
{
	struct dmt_buf *msg = req->msg;
	struct dmt_commit c = {
		.barrier = msg->len <= DMT_HEAD_SIZE || req->is_unfinished,
		.about_voters = !req->whole && msg->len > DMT_HEAD_SIZE &&
				msg->data[DMT_HEAD_SIZE] == DMT_OP_FORGET,
	};
	int ret;

	if (!enlist(t, &c, req->is_read, session))
		return -ESTALE;
	dmt_write_head(msg, req->whole ? DMT_PART : DMT_TXN, session, c.number);
	/*
	 * Announce the lease after enlist(): review_leases() withdraws it while no commit is
	 * listed.
	 */
	ret = (req->leases ? dmt_wait_leases_shown(t, session, deadline) : 0) ?:
	      send_by(t, msg, session, deadline);
	if (!ret) {
		flush_if_first(t, &c);
		await(t, &c, deadline);
	}
	return take_result(t, &c, ret);
}

static bool wait_stable(struct dmring_table *t, __u64 session, __u64 deadline)
{
	__u64 sent = dmt_link_count(&t->link, dmring_sent);
	long ns = 0;

	while (dmt_link_count(&t->link, dmring_stable) < sent) {
		if (!in_session(t, session) || !dmt_back_off(&ns, deadline))
			return false;
	}
	return true;
}

/*
 * On a ring of order total, a message can be delivered here before the other hosts know its
 * position in the order. This function waits until they do, by sending empty transactions. The
 * position travels with the next message at the latest, so all hosts know it once the message after
 * that has reached them all (is stable). But rejoining a ring also marks all messages as stable, so
 * a last round trip proves that the session has survived.
 */
static bool confirm(struct dmring_table *t, bool is_read, __u64 session, __u64 deadline)
{
	struct dmt_buf msg = { 0 };
	const struct dmt_request empty = { .msg = &msg, .is_read = is_read };
	bool certain = round_trip(t, &empty, session, deadline) > 0;
	int i;

	for (i = 0; i < 2 && certain; i++)
		certain = wait_stable(t, session, deadline) &&
			  round_trip(t, &empty, session, deadline) > 0;
	dmt_buf_free(&msg);
	return certain;
}

static bool is_fenced(const struct dmt_arena *arena, const struct dmt_buf *locks)
{
	const unsigned int *bit = (const void *)locks->data;
	size_t i;

	for (i = 0; i < locks->len / sizeof(*bit); i++)
		if (dmt_is_fenced(arena, bit[i]))
			return true;
	return false;
}

/* Returns 0, or -errno and a message in @why if a stall or a fence blocks @req at the moment. */
static int find_obstacle(struct dmring_table *t, const struct dmt_request *req, bool sent,
			 char why[DMT_WHY_SIZE])
{
	int ret;

	pthread_mutex_lock(&t->lock);
	ret = req->writes && !sent ? dmt_describe_stall(t->arena, why) : 0;
	if (!ret && is_fenced(t->arena, &req->locks)) {
		strcpy(why, "the lock's last holder may be cut off, and has not had time to stop");
		ret = -EBUSY;
	}
	/* That keeper would skip the message, and so give it no outcome. */
	if (!sent && t->arena->is_1_4 && (req->whole || req->replaces))
		ret = -EPROTONOSUPPORT;
	pthread_mutex_unlock(&t->lock);
	return ret;
}

/* Waits until commits can be sent, or until the check of a request that is not yet @sent fails. */
static int wait_connected(struct dmring_table *t, const struct dmt_request *req, bool sent,
			  __u64 deadline, __u64 *session)
{
	int ret;

	if (sent || !req->check)
		return dmt_wait_connected(t, req->is_read, deadline, session);

	for (;;) {
		bool is_last = deadline && left_ms(deadline) <= CHECK_MS;

		ret = req->check(t);
		if (ret)
			return ret;

		ret = dmt_wait_connected(t, false, is_last ? deadline : deadline_in(CHECK_MS),
					 session);
		if (ret != -ETIMEDOUT || is_last || dmt_is_interrupted())
			return ret;
		dmring_why_clear();
	}
}

/* Waits until nothing blocks @req. A disk error (-EROFS) fails at once, as it needs an operator. */
static int wait_until_clear(struct dmring_table *t, const struct dmt_request *req, bool sent,
			    __u64 deadline, __u64 *session)
{
	char why[DMT_WHY_SIZE];
	long ns = 0;
	int ret;

	while (!(ret = wait_connected(t, req, sent, deadline, session))) {
		ret = find_obstacle(t, req, sent, why);
		if (!ret || ret == -EPROTONOSUPPORT)
			return ret;
		if (ret == -EROFS || !dmt_back_off(&ns, deadline))
			return dmring_fail(ret == -EROFS ? ret : -ETIMEDOUT, "%s", why);
	}
	return ret;
}

/*
 * Checks the fence again after taking a lock. The old holder may have been cut off between the
 * first check and the transaction. Returns false if the time runs out or the session ends first.
 */
static bool outlasts_fence(struct dmring_table *t, const struct dmt_request *req, __u64 session,
			   __u64 deadline)
{
	__u64 now;

	return !req->locks.len ||
	       (!wait_until_clear(t, req, true, deadline, &now) && now == session);
}

static int explain_unknown(struct dmring_table *t, __u64 session)
{
	char why[DMT_WHY_SIZE] = "timed out waiting for the ring or the keepers";

	pthread_mutex_lock(&t->lock);
	if (t->live == session && t->connected)
		dmt_describe_stall(t->arena, why);
	else
		strcpy(why, t->why);
	pthread_mutex_unlock(&t->lock);
	return dmring_fail(-EINPROGRESS, DMT_UNKNOWN_TEXT "%s", why);
}

static int64_t attempt(struct dmring_table *t, const struct dmt_request *req, __u64 session,
		       __u64 deadline)
{
	__s64 ret = purge(t, req, session, deadline);

	if (ret)
		return ret;

	ret = round_trip(t, req, session, deadline);
	if (load_relaxed(&t->link.tentative) && (ret > 0 || ret == -EAGAIN) &&
	    !confirm(t, req->is_read, session, deadline))
		ret = -EINPROGRESS;
	if (ret > 0 && !outlasts_fence(t, req, session, deadline))
		ret = -EINPROGRESS;
	return ret == -EINPROGRESS ? explain_unknown(t, session) : ret;
}

int64_t dmt_submit_message(struct dmring_table *t, const struct dmt_request *req, __u64 deadline)
{
	__u64 session;
	__s64 ret;

	do {
		ret = wait_until_clear(t, req, false, deadline, &session);
		if (ret)
			return ret;
		/*
		 * The transaction has read in an earlier session, perhaps from a history that was
		 * lost.
		 */
		if (req->session && req->session != session)
			return -EAGAIN;
		ret = attempt(t, req, session, deadline);
	} while (ret == -ESTALE);
	return ret;
}

/* An empty transaction has no effect, so it is repeated after an unknown outcome. */
int64_t dmt_sync(struct dmring_table *t, bool is_read, __u64 deadline)
{
	struct dmt_buf msg = { 0 };
	const struct dmt_request empty = { .msg = &msg, .is_read = is_read };
	char why[DMT_WHY_SIZE];
	long ns = 0;
	__s64 ret;

	do {
		ret = dmt_submit_message(t, &empty, deadline);
	} while (ret == -EINPROGRESS && dmt_back_off(&ns, deadline));
	dmt_buf_free(&msg);
	if (ret != -EINPROGRESS)
		return ret;

	snprintf(why, sizeof(why), "%s", dmring_why());
	return dmring_fail(-ETIMEDOUT, "%s", why + strlen(DMT_UNKNOWN_TEXT));
}

/* ---- the table's thread ---- */

/* @c is on its thread's stack, so it must not be touched after its result is stored. */
static void finish_locked(struct dmt_commit *c, int64_t result, __u32 due[DMT_COMMIT_FUTEXES])
{
	due[futex_of(c)] |= bit_of(c);
	cds_list_del_init(&c->list);
	store_release(&c->result, result);
}

/* Wake the threads after unlocking, because each takes the lock at once for its next commit. */
static void wake_committers(struct dmring_table *t, const __u32 due[DMT_COMMIT_FUTEXES])
{
	__u32 *futex;

	for (futex = t->futex; futex < t->futex + DMT_COMMIT_FUTEXES; futex++, due++) {
		if (!*due)
			continue;
		store_release(futex, *futex + 1);
		syscall(SYS_futex, futex, FUTEX_WAKE_BITSET_PRIVATE, INT_MAX, NULL, NULL, *due);
	}
}

/* Returns the commit with @number, or NULL if its thread has timed out and left. */
static struct dmt_commit *find_locked(struct dmring_table *t, __u64 number)
{
	struct dmt_commit *c;

	cds_list_for_each_entry(c, &t->commits, list) {
		if (c->number == number)
			return c;
	}
	return NULL;
}

/*
 * Copies the outcomes in all new revisions to their commits. Without commits in flight, the
 * revisions up to the head can be skipped: any later commit has its outcome in a later revision.
 */
void dmt_collect_outcomes(struct dmring_table *t)
{
	const struct dmt_revision *head = dmt_load(&t->arena->header->head);
	struct dmt_session *s = &t->session;
	struct dmt_commit *c;

	if (s->seen == head)
		return;
	pthread_mutex_lock(&t->lock);
	if (cds_list_empty(&t->commits))
		s->seen = head;
	while (s->seen != head) {
		s->seen = dmt_load(&s->seen->next);
		if (s->seen->outcome.session != s->id)
			continue;
		c = find_locked(t, s->seen->outcome.number);
		if (!c)
			continue;
		c->version = s->seen->version;
		c->error = s->seen->outcome.error;
	}
	pthread_mutex_unlock(&t->lock);
}

/*
 * Returns the result of @c, or 0 if it must still wait. @shown is the published version. During a
 * stall, every acknowledged commit is already published, so a barrier can return that version at
 * once.
 */
static int64_t result_of(const struct dmt_commit *c, __u64 shown, int stall)
{
	if (!c->version)
		return 0;
	if (c->version <= shown)
		return c->error ?: (__s64)c->version;
	if ((c->barrier || c->about_voters) && (stall == -EROFS || stall == -EHOSTDOWN))
		return c->error ?: (__s64)shown;
	return stall == -EROFS ? -EINPROGRESS : 0;
}

static void finish_all(struct dmring_table *t, bool abandon)
{
	__u32 due[DMT_COMMIT_FUTEXES] = { 0 };
	struct dmt_commit *c, *next;
	bool any = false;

	pthread_mutex_lock(&t->lock);
	cds_list_for_each_entry_safe(c, next, &t->commits, list) {
		__s64 result = -EINPROGRESS;

		if (!abandon)
			result = result_of(c, t->session.shown->version,
					   load_relaxed(&t->arena->header->status.stall));
		if (result)
			finish_locked(c, result, due);
		any |= !!result;
	}
	t->flush_due |= any;
	pthread_mutex_unlock(&t->lock);
	if (any)
		wake_committers(t, due);
}

void dmt_finish_commits(struct dmring_table *t)
{
	finish_all(t, false);
}

void dmt_abandon_commits(struct dmring_table *t)
{
	finish_all(t, true);
}

void dmt_flush_commits(struct dmring_table *t)
{
	pthread_mutex_lock(&t->lock);
	t->flush_due = false;
	pthread_mutex_unlock(&t->lock);
	dmt_link_flush(&t->link);
}
