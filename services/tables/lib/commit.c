// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: commits in flight
 *
 * A commit's outcome appears in the arena when the transaction is applied. The call returns when
 * that place in the order is published, which means that it is durable.
 *
 * Committers sleep on bits of the handle's futex words, by their numbers, so that one system call
 * wakes up to 32. Woken one by one, each would take the CPU from the table's thread in turn.
 *
 * Memory ordering: the table's thread stores the result, then changes the word, both with release;
 * await() loads the word, then the result, both with acquire.
 */
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/futex.h>
#include <linux/time_types.h>

#include "table.h"

#define BELL_BITS	32

/**
 * struct dmt_commit - on the stack of the thread that commits; protected by the table's lock
 * @barrier: it has no operations, and no earlier outcome of this handle is unknown
 * @about_voters: its outcome does not depend on the entries
 * @queued: the ring has accepted its message
 * @version: of the table after it, or 0 before it is applied
 * @error: its outcome
 * @result: 0 until there is one; then its thread may go on without the lock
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

static unsigned int bell_of(const struct dmt_commit *c)
{
	return c->number / BELL_BITS % DMT_COMMIT_BELLS;
}

static __u32 bit_of(const struct dmt_commit *c)
{
	return 1U << c->number % BELL_BITS;
}

static void await(struct dmring_table *t, const struct dmt_commit *c, __u64 deadline)
{
	struct __kernel_old_timespec at = { deadline / 1000000000, deadline % 1000000000 };
	__u32 *bell = &t->bell[bell_of(c)], seen;

	for (seen = load_acquire(bell); !load_acquire(&c->result); seen = load_acquire(bell)) {
		if (syscall(SYS_futex, bell, FUTEX_WAIT_BITSET_PRIVATE, seen, deadline ? &at : NULL,
			    NULL, bit_of(c)) && errno != EINTR && errno != EAGAIN)
			return;
	}
}

static bool in_session(struct dmring_table *t, __u64 session)
{
	return load_relaxed(&t->live) == session;
}

static bool enlist(struct dmring_table *t, struct dmt_commit *c, __u64 session)
{
	pthread_mutex_lock(&t->lock);
	if (t->live == session && t->connected) {
		c->number = ++t->last_commit;
		c->barrier &= !t->unsure;
		cds_list_add_tail(&c->list, &t->commits);
	}
	pthread_mutex_unlock(&t->lock);
	return c->number;
}

/* Waiting for room inside the ring would hold its sending side, which the table's thread needs. */
static int send_by(struct dmring_table *t, const struct dmt_buf *msg, __u64 session,
		   __u64 deadline)
{
	long ns = 0;
	int ret;

	while ((ret = dmt_link_queue(&t->link, msg)) == -EAGAIN) {
		if (!dmt_nap(&ns, deadline))
			return dmring_fail(-ETIMEDOUT,
					   "the transaction was not sent: timed out while the ring was full");
		if (!in_session(t, session))
			return -ESTALE;
	}
	/* An eviction may have come after the message was taken; the end of the session tells. */
	return ret == -ENOTCONN ? 0 : ret;
}

/*
 * Group commit. While an earlier commit is on its way, the table's thread is going to wake, and
 * then flushes all that have gathered: one system call and one packet instead of many. Likewise
 * while it hands out outcomes, which is when most commits begin.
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

/* @unsent: why it was not sent, or 0. A later commit that is durable settles an unknown outcome. */
static int64_t conclude(struct dmring_table *t, struct dmt_commit *c, int unsent)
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

/* -ESTALE: it was not sent, because @session is over or disconnected */
static int64_t round_trip(struct dmring_table *t, const struct dmt_request *req, __u64 session,
			  __u64 deadline)
{
	struct dmt_buf *msg = req->msg;
	struct dmt_commit c = {
		.barrier = msg->len <= DMT_HEAD_SIZE,
		.about_voters = msg->len > DMT_HEAD_SIZE &&
				msg->data[DMT_HEAD_SIZE] == DMT_OP_FORGET,
	};
	int ret;

	if (!enlist(t, &c, session))
		return -ESTALE;
	dmt_write_head(msg, DMT_TXN, session, c.number);
	/* after enlist(), or review_leases() could undo it */
	ret = (req->leases ? dmt_status_set_lessee(&t->link, session) : 0) ?:
	      send_by(t, msg, session, deadline);
	if (!ret) {
		flush_if_first(t, &c);
		await(t, &c, deadline);
	}
	return conclude(t, &c, ret);
}

static bool wait_stable(struct dmring_table *t, __u64 session, __u64 deadline)
{
	__u64 sent = dmring_sent(t->link.ring);
	long ns = 0;

	while (dmring_stable(t->link.ring) < sent) {
		if (!in_session(t, session) || !dmt_nap(&ns, deadline))
			return false;
	}
	return true;
}

/*
 * With order total the others may not know the order of what was delivered here. It leaves with
 * the next message at the latest, so they do when the one after that is stable. But rejoining also
 * counts all messages as stable: a last round trip shows that the session has lasted.
 */
static bool confirm(struct dmring_table *t, __u64 session, __u64 deadline)
{
	struct dmt_buf msg = { 0 };
	const struct dmt_request empty = { .msg = &msg };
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
		if (load_relaxed(&arena->header->status.fence[bit[i] / 64]) >> bit[i] % 64 & 1)
			return true;
	return false;
}

/* Why @req cannot succeed now, as -errno and @why; or 0 */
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
	pthread_mutex_unlock(&t->lock);
	return ret;
}

/* Missing keepers may be restarting, but a failing disk needs an operator. */
static int wait_until_clear(struct dmring_table *t, const struct dmt_request *req, bool sent,
			    __u64 deadline, __u64 *session)
{
	char why[DMT_WHY_SIZE];
	long ns = 0;
	int ret;

	while (!(ret = dmt_wait_connected(t, deadline, session))) {
		ret = find_obstacle(t, req, sent, why);
		if (!ret)
			return 0;
		if (ret == -EROFS || !dmt_nap(&ns, deadline))
			return dmring_fail(ret == -EROFS ? ret : -ETIMEDOUT, "%s", why);
	}
	return ret;
}

/* The lock may have been released between the check and the transaction. */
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
	__s64 ret = round_trip(t, req, session, deadline);

	if (t->link.tentative && (ret > 0 || ret == -EAGAIN) && !confirm(t, session, deadline))
		ret = -EINPROGRESS;
	if (ret > 0 && !outlasts_fence(t, req, session, deadline))
		ret = -EINPROGRESS;
	if (ret == -EOPNOTSUPP)
		dmring_fail(ret,
			    "a process with an older libdmring has the table open, and does not support this operation; update and restart it");
	return ret == -EINPROGRESS ? explain_unknown(t, session) : ret;
}

int64_t dmt_submit(struct dmring_table *t, const struct dmt_request *req, __u64 deadline)
{
	__u64 session;
	__s64 ret;

	do {
		ret = wait_until_clear(t, req, false, deadline, &session);
		if (ret)
			return ret;
		/* What an earlier session has read may not be part of this table's history. */
		if (req->session && req->session != session)
			return -EAGAIN;
		ret = attempt(t, req, session, deadline);
	} while (ret == -ESTALE);
	return ret;
}

/* ---- the table's thread ---- */

/* @c may be gone as soon as it has its result. */
static void finish_locked(struct dmt_commit *c, int64_t result, __u32 due[DMT_COMMIT_BELLS])
{
	due[bell_of(c)] |= bit_of(c);
	cds_list_del_init(&c->list);
	store_release(&c->result, result);
}

/* Without the lock, which the woken would want for their next commits */
static void ring_bells(struct dmring_table *t, const __u32 due[DMT_COMMIT_BELLS])
{
	__u32 *bell;

	for (bell = t->bell; bell < t->bell + DMT_COMMIT_BELLS; bell++, due++) {
		if (!*due)
			continue;
		store_release(bell, *bell + 1);
		syscall(SYS_futex, bell, FUTEX_WAKE_BITSET_PRIVATE, INT_MAX, NULL, NULL, *due);
	}
}

/* NULL if its thread has given up */
static struct dmt_commit *find_locked(struct dmring_table *t, __u64 number)
{
	struct dmt_commit *c;

	cds_list_for_each_entry(c, &t->commits, list) {
		if (c->number == number)
			return c;
	}
	return NULL;
}

/* A commit that is listed after the head was loaded gets a later step. */
void dmt_collect_outcomes(struct dmring_table *t)
{
	const struct dmt_step *head = dmt_load(&t->arena->header->head);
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

/* During a stall, all that was acknowledged is published. A barrier needs no more. */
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
	__u32 due[DMT_COMMIT_BELLS] = { 0 };
	struct dmt_commit *c, *next;
	bool any = false;

	pthread_mutex_lock(&t->lock);
	cds_list_for_each_entry_safe(c, next, &t->commits, list) {
		__s64 result = abandon ? -EINPROGRESS :
			       result_of(c, t->session.shown->version,
					 load_relaxed(&t->arena->header->status.stall));

		if (result)
			finish_locked(c, result, due);
		any |= !!result;
	}
	t->flush_due |= any;
	pthread_mutex_unlock(&t->lock);
	if (any)
		ring_bells(t, due);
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
