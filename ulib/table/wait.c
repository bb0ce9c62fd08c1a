// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: blocking calls and their wake-ups
 *
 * Committers sleep on bits of the handle's futex words, by their numbers, so that one system call
 * wakes up to 32. Woken one by one, each would take the CPU from the table's thread in turn.
 *
 * Memory ordering: the table's thread stores the result, then changes the word, both with release;
 * await() loads the word, then the result, both with acquire.
 */
#include <stdarg.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/futex.h>
#include <linux/time_types.h>

#include "table.h"

#define NAP_MIN_NS	100000
#define NAP_MAX_NS	20000000
#define BELL_BITS	32

/**
 * struct dmt_commit - on the stack of the thread that commits; protected by the table's lock
 * @queued: the ring has accepted its message
 * @result: 0 until there is one; then its thread may go on without the lock
 */
struct dmt_commit {
	struct cds_list_head list;
	__u64 number;
	bool queued;
	__s64 result;
};

static struct timespec to_timespec(__u64 deadline)
{
	if (!deadline)
		return (struct timespec){ .tv_sec = INT_MAX };
	return (struct timespec){ deadline / 1000000000, deadline % 1000000000 };
}

static unsigned int bell_of(const struct dmt_commit *c)
{
	return c->number / BELL_BITS % DMT_BELLS;
}

static __u32 bit_of(const struct dmt_commit *c)
{
	return 1U << c->number % BELL_BITS;
}

/* False when the time is up, like the next */
static bool sleep_locked(struct dmring_table *t, __u64 deadline)
{
	struct timespec at = to_timespec(deadline);

	return !pthread_cond_clockwait(&t->changed, &t->lock, CLOCK_MONOTONIC, &at);
}

static bool await(struct dmring_table *t, const struct dmt_commit *c, __u64 deadline)
{
	struct timespec end = to_timespec(deadline);
	struct __kernel_old_timespec at = { end.tv_sec, end.tv_nsec };
	__u32 *bell = &t->bell[bell_of(c)], seen;

	for (seen = load_acquire(bell); !load_acquire(&c->result); seen = load_acquire(bell)) {
		if (syscall(SYS_futex, bell, FUTEX_WAIT_BITSET_PRIVATE, seen, deadline ? &at : NULL,
			    NULL, bit_of(c)) && errno != EINTR && errno != EAGAIN)
			return false;
	}
	return true;
}

/* Exponential backoff, for what no event announces. False when the time is up */
static bool nap(long *ns, __u64 deadline)
{
	struct timespec time = { .tv_nsec = *ns };

	if (!left_ms(deadline))
		return false;
	nanosleep(&time, NULL);
	if (*ns * 2 < NAP_MAX_NS)
		*ns *= 2;
	return true;
}

int dmt_unreadable(struct dmring_table *t)
{
	int error = load_acquire(&t->error);

	if (error)
		return dmring_fail(error, "%s", t->why);
	return dmring_fail(-ESTALE, "this replica is waiting for a copy of the table");
}

static bool has_news_locked(const struct dmring_table *t, __u64 version)
{
	return t->info.session && t->info.version != version;
}

int64_t dmt_wait_live(struct dmring_table *t, __u64 version, __u64 deadline, __u64 *session)
{
	__s64 ret = -ETIMEDOUT;

	pthread_mutex_lock(&t->lock);
	while (!t->error && !has_news_locked(t, version) && sleep_locked(t, deadline))
		;
	*session = t->info.session;
	if (has_news_locked(t, version))
		ret = t->info.version;
	else if (!*session)
		ret = dmring_fail(t->error ?: ret, "%s", t->why);
	pthread_mutex_unlock(&t->lock);
	return ret;
}

static bool in_session(struct dmring_table *t, __u64 session)
{
	bool same;

	pthread_mutex_lock(&t->lock);
	same = t->info.session == session;
	pthread_mutex_unlock(&t->lock);
	return same;
}

static bool enlist(struct dmring_table *t, struct dmt_commit *c, __u64 session)
{
	pthread_mutex_lock(&t->lock);
	if (t->info.session == session) {
		c->number = ++t->last_commit;
		cds_list_add_tail(&c->list, &t->commits);
	}
	pthread_mutex_unlock(&t->lock);
	return c->number;
}

/* Waiting for room inside the ring would hold its sending side, which the table's thread needs. */
static int send_by(struct dmring_table *t, const struct dmt_buf *msg, __u64 session,
		   __u64 deadline)
{
	long ns = NAP_MIN_NS;
	int ret;

	while ((ret = dmt_link_queue(&t->link, msg)) == -EAGAIN) {
		if (!nap(&ns, deadline))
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

/* It was not woken. Returns its result, if it has one by now */
static int64_t delist(struct dmring_table *t, struct dmt_commit *c)
{
	pthread_mutex_lock(&t->lock);
	cds_list_del(&c->list);
	pthread_mutex_unlock(&t->lock);
	return c->result;
}

static int64_t round_trip(struct dmring_table *t, struct dmt_buf *msg, __u64 session,
			  __u64 deadline)
{
	struct dmt_commit c = { 0 };
	__s64 result;
	int ret;

	if (!enlist(t, &c, session))
		return -ESTALE;
	dmt_write_head(msg, DMT_TXN, session, c.number);
	ret = send_by(t, msg, session, deadline);
	if (!ret)
		flush_if_first(t, &c);
	result = !ret && await(t, &c, deadline) ? c.result : delist(t, &c);
	return ret ?: result ?: -EINPROGRESS;
}

static bool wait_stable(struct dmring_table *t, __u64 session, __u64 deadline)
{
	__u64 sent = dmt_link_count(&t->link, dmring_sent);
	long ns = NAP_MIN_NS;

	while (dmt_link_count(&t->link, dmring_stable) < sent) {
		if (!in_session(t, session) || !nap(&ns, deadline))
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
	struct dmt_buf empty = { 0 };
	bool certain = round_trip(t, &empty, session, deadline) > 0;
	int i;

	for (i = 0; i < 2 && certain; i++)
		certain = wait_stable(t, session, deadline) &&
			  round_trip(t, &empty, session, deadline) > 0;
	dmt_buf_free(&empty);
	return certain;
}

int64_t dmt_submit(struct dmring_table *t, struct dmt_buf *msg, __u64 session, __u64 deadline)
{
	__s64 ret = round_trip(t, msg, session, deadline);

	if (t->link.tentative && (ret > 0 || ret == -EAGAIN) && !confirm(t, session, deadline))
		ret = -EINPROGRESS;
	if (ret != -EINPROGRESS)
		return ret;
	pthread_mutex_lock(&t->lock);
	dmring_fail(ret, "the outcome is unknown: %s",
		    t->info.session == session ? "timed out waiting for the ring" : t->why);
	pthread_mutex_unlock(&t->lock);
	return ret;
}

/* ---- the table's thread ---- */

/* @c may be gone as soon as it has its result. */
static void finish_locked(struct dmt_commit *c, int64_t result, __u32 due[DMT_BELLS])
{
	due[bell_of(c)] |= bit_of(c);
	cds_list_del_init(&c->list);
	store_release(&c->result, result);
}

/* Without the lock, which the woken would want for their next commits */
static void ring_bells(struct dmring_table *t, const __u32 due[DMT_BELLS])
{
	__u32 *bell;

	for (bell = t->bell; bell < t->bell + DMT_BELLS; bell++, due++) {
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

void dmt_tell_outcomes(struct dmring_table *t, const struct dmt_batch *batch)
{
	__u32 due[DMT_BELLS] = { 0 };
	unsigned int i;

	pthread_mutex_lock(&t->lock);
	t->flush_due = true;
	for (i = 0; i < batch->count; i++) {
		struct dmt_commit *c = find_locked(t, batch->outcome[i].number);

		if (c)
			finish_locked(c, batch->outcome[i].result, due);
	}
	pthread_mutex_unlock(&t->lock);
	ring_bells(t, due);
}

void dmt_flush_commits(struct dmring_table *t)
{
	pthread_mutex_lock(&t->lock);
	t->flush_due = false;
	pthread_mutex_unlock(&t->lock);
	dmt_link_flush(&t->link);
}

void dmt_tell_live(struct dmring_table *t)
{
	const struct dmt_state *s = &t->replica.state;
	bool news;

	pthread_mutex_lock(&t->lock);
	news = !t->info.session || t->info.version != s->image.version;
	t->info.copies += !t->info.session;
	t->info.session = t->replica.session;
	t->info.version = s->image.version;
	t->info.entries = dmt_tree_count(s->image.root);
	t->info.replicas = s->serving;
	t->info.keepers = s->image.origin->is.keepers;
	pthread_mutex_unlock(&t->lock);
	if (news)
		pthread_cond_broadcast(&t->changed);
}

void dmt_tell_stale(struct dmring_table *t, int error)
{
	__u32 due[DMT_BELLS] = { 0 };
	struct dmt_commit *c, *next;

	pthread_mutex_lock(&t->lock);
	t->info.session = 0;
	store_release(&t->error, error);
	cds_list_for_each_entry_safe(c, next, &t->commits, list)
		finish_locked(c, -EINPROGRESS, due);
	pthread_mutex_unlock(&t->lock);
	ring_bells(t, due);
	pthread_cond_broadcast(&t->changed);
}

void dmt_tell_joining(struct dmring_table *t)
{
	__u32 generation = dmt_link_quorum(&t->link).generation;

	pthread_mutex_lock(&t->lock);
	t->ring_generation = generation;
	pthread_mutex_unlock(&t->lock);
}

void dmt_tell_skipped(struct dmring_table *t)
{
	pthread_mutex_lock(&t->lock);
	t->info.skipped++;
	pthread_mutex_unlock(&t->lock);
}

void dmt_tell_why(struct dmring_table *t, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	pthread_mutex_lock(&t->lock);
	vsnprintf(t->why, sizeof(t->why), fmt, args);
	pthread_mutex_unlock(&t->lock);
	va_end(args);
}
