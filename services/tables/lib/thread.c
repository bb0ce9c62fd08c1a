// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: the handle's thread
 */
#include <poll.h>
#include <sys/param.h>

#include "common/text/table-status.h"
#include "table.h"

#define RETRY_MS	10
#define LINGER_MS	5000	/* at close, for copies and commits under way */
#define NOTICE_MS	50	/* for a keeper's clients to stop committing */
#define LISTEN_MS	1000	/* after the last waiter, which is likely to wait again */

static bool wants_changes(struct dmring_table *t)
{
	bool wanted;

	pthread_mutex_lock(&t->watch_lock);
	pthread_mutex_lock(&t->lock);
	wanted = t->waiters || !cds_list_empty(&t->watches);
	pthread_mutex_unlock(&t->lock);
	pthread_mutex_unlock(&t->watch_lock);
	if (wanted)
		t->session.listen_until = dmt_deadline(LISTEN_MS);
	return wanted || now_ns() < t->session.listen_until;
}

/* An idle handle sleeps on its session's bell, so other processes' commits cost it nothing. */
static unsigned int choose_bell(struct dmring_table *t)
{
	store_relaxed(&t->kicked, false);
	full_fence();
	return wants_changes(t) || load_relaxed(&t->close_by) ? 0 : dmt_bell_of(t->session.id);
}

/* Whatever happens after the bell is read changes it, or has been taken in by the update. */
static void sleep_on_bell(struct dmring_table *t, int timeout_ms)
{
	struct dmt_arena *arena = dmt_arena_get(t->arena);
	unsigned int bell = choose_bell(t);
	/* before what it announces; pairs with dmt_arena_ring() */
	__u32 seen = load_acquire(&arena->header->bell[bell]);

	dmt_session_update(t);
	dmt_flush_commits(t);
	store_relaxed(&t->sleeping, bell + 1);
	/* pairs with dmt_kick() */
	full_fence();
	if (!load_relaxed(&t->kicked) && t->session.source && arena == t->arena &&
	    !load_relaxed(&t->close_by))
		dmt_arena_wait(arena, bell, seen,
			       MIN(timeout_ms, left_ms(t->session.client.check_at)));
	store_relaxed(&t->sleeping, 0);
	dmt_arena_put(arena);
}

/* The keeper's first notice arrives on the socket. The wait for its arena to be ready is rare. */
static void await_source(const struct dmt_client *c, int timeout_ms)
{
	struct pollfd socket = { .fd = c->fd, .events = POLLIN };

	poll(&socket, 1, c->arena ? 1 : timeout_ms);
}

static void take_turn(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;
	int timeout_ms = dmt_session_prepare(t);

	if (t->error)
		return;
	if (load_relaxed(&t->close_by))
		timeout_ms = MIN(timeout_ms, RETRY_MS);
	if (s->source && !s->replica) {
		sleep_on_bell(t, timeout_ms);
		return;
	}
	if (s->replica)
		dmt_replica_run(s->replica, timeout_ms);
	else
		await_source(&s->client, timeout_ms);
	dmt_session_update(t);
	dmt_flush_commits(t);
}

static bool may_leave(struct dmring_table *t)
{
	struct dmt_replica *r = t->session.replica;
	int left = left_ms(load_relaxed(&t->close_by));

	if (left < 0)
		return false;
	if (!left || !r)
		return true;
	r->leaving = true;
	return dmt_replica_may_leave(r) && (!r->share.count || left < LINGER_MS - NOTICE_MS);
}

/* Process scope has no DMRING_EV_LEFT. A failed handle stays a member until it is closed. */
static void resign(struct dmring_table *t, bool failed)
{
	__u64 session = t->session.id, deadline = dmt_deadline(LINGER_MS);
	long ns = 0;

	if (failed)
		dmring_status_set(t->link.ring, 0, 0, DMT_STATUS_FAILED);
	if (!failed && t->link.scope != DMRING_PROCESS)
		return;
	while (dmt_link_say(&t->link, DMT_GONE, session, session) == -EAGAIN &&
	       dmt_nap(&ns, deadline))
		;
}

static void *run(void *table)
{
	struct dmring_table *t = table;
	struct dmt_session *s = &t->session;
	bool failed;

	while (!t->error && !may_leave(t))
		take_turn(t);
	failed = t->error;
	if (!failed)
		dmt_session_end(t, -ENOTCONN, "the table is closed");
	if (s->replica)
		dmt_share_drop_all(&s->replica->share, false);
	dmt_link_detach_reader(&t->link);
	resign(t, failed);
	return NULL;
}

int dmt_thread_start(struct dmring_table *t)
{
	dmt_session_end(t, 0, "the ring is not delivering messages; see \"ringctl ring show\"");
	return dmt_start_thread(&t->thread, run, t);
}

void dmt_thread_stop(struct dmring_table *t)
{
	/* after the last read; pairs with dmt_set_readable() */
	store_release(&t->close_by, dmt_deadline(LINGER_MS));
	dmt_link_wake(&t->link);
	dmt_kick(t);
	pthread_join(t->thread, NULL);
}
