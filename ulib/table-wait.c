// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: threads that wait for the replica, and what its thread tells them
 */
#include <semaphore.h>
#include <stdarg.h>
#include <stdio.h>

#include "table.h"

#define NAP_MIN_NS	100000
#define NAP_MAX_NS	20000000

/**
 * struct dmt_commit - on the stack of the thread that commits; protected by the table's lock
 * @done: posted once @result is set; if possible without the lock, which the woken would want
 * @queued: the ring has accepted its message
 * @result: 0 until there is one
 */
struct dmt_commit {
	struct cds_list_head list;
	sem_t done;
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

/* False when the time is up, like the next */
static bool sleep_locked(struct dmring_table *t, __u64 deadline)
{
	struct timespec at = to_timespec(deadline);

	return !pthread_cond_clockwait(&t->changed, &t->lock, CLOCK_MONOTONIC, &at);
}

static bool await(struct dmt_commit *c, __u64 deadline)
{
	struct timespec at = to_timespec(deadline);

	while (sem_clockwait(&c->done, CLOCK_MONOTONIC, &at)) {
		if (errno != EINTR)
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
			return dmring_fail(-ETIMEDOUT, "not sent: the ring had no room in time");
		if (!in_session(t, session))
			return -ESTALE;
	}
	/* An eviction may have come after the message was taken; the end of the session tells. */
	return ret == -ENOTCONN ? 0 : ret;
}

/*
 * Group commit. While an earlier commit is on its way, the table's thread is going to wake, and
 * then flushes all that have gathered: one system call and one packet instead of many.
 */
static void flush_if_first(struct dmring_table *t, struct dmt_commit *c)
{
	bool follows;

	pthread_mutex_lock(&t->lock);
	follows = !cds_list_empty(&t->commits) &&
		  cds_list_first_entry(&t->commits, struct dmt_commit, list)->queued;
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
	/* the stack has to last until a post that is on its way */
	if (c->result)
		await(c, 0);
	return c->result;
}

static int64_t round_trip(struct dmring_table *t, struct dmt_buf *msg, __u64 session,
			  __u64 deadline)
{
	struct dmt_commit c = { 0 };
	__s64 result;
	int ret;

	sem_init(&c.done, 0, 0);
	if (!enlist(t, &c, session))
		return -ESTALE;
	dmt_write_head(msg, DMT_TXN, session, c.number);
	ret = send_by(t, msg, session, deadline);
	if (!ret)
		flush_if_first(t, &c);
	result = !ret && await(&c, deadline) ? c.result : delist(t, &c);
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
		    t->info.session == session ? "the ring has not answered in time" : t->why);
	pthread_mutex_unlock(&t->lock);
	return ret;
}

/* ---- the table's thread ---- */

static sem_t *finish_locked(struct dmt_commit *c, int64_t result)
{
	c->result = result;
	cds_list_del_init(&c->list);
	return &c->done;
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
	unsigned int i, count = 0;
	sem_t *done[DMT_BATCH];

	pthread_mutex_lock(&t->lock);
	for (i = 0; i < batch->count; i++) {
		struct dmt_commit *c = find_locked(t, batch->outcome[i].number);

		if (c)
			done[count++] = finish_locked(c, batch->outcome[i].result);
	}
	pthread_mutex_unlock(&t->lock);
	for (i = 0; i < count; i++)
		sem_post(done[i]);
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
	struct dmt_commit *c, *next;

	pthread_mutex_lock(&t->lock);
	t->info.session = 0;
	store_release(&t->error, error);
	cds_list_for_each_entry_safe(c, next, &t->commits, list)
		sem_post(finish_locked(c, -EINPROGRESS));
	pthread_mutex_unlock(&t->lock);
	pthread_cond_broadcast(&t->changed);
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
