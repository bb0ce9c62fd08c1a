// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The thread of a table handle
 *
 * The thread either runs the handle's own replica, or follows the arena of the host's keeper as a
 * client. A client sleeps on a futex in that arena. Futex 0 changes with every commit to the table.
 * The futex of the handle's session changes only for the outcomes of its own commits.
 */
#include <poll.h>
#include <sys/param.h>

#include "common/text/table-status.h"
#include "table.h"

#define RETRY_MS	10
/* a closing keeper gives its clients this long to stop committing */
#define NOTICE_MS	50
/* stay on futex 0 after the last waiter, which may soon wait again */
#define LISTEN_MS	1000

static bool wants_changes(struct dmring_table *t)
{
	bool wanted;

	pthread_mutex_lock(&t->watch_lock);
	pthread_mutex_lock(&t->lock);
	wanted = t->waiters || !cds_list_empty(&t->watches);
	pthread_mutex_unlock(&t->lock);
	pthread_mutex_unlock(&t->watch_lock);
	if (wanted)
		t->session.listen_until = deadline_in(LISTEN_MS);
	return wanted || now_ns() < t->session.listen_until;
}

/*
 * Without watches or waiters, use the session's futex: commits of other processes then cost
 * nothing.
 */
static unsigned int choose_futex(struct dmring_table *t)
{
	store_relaxed(&t->kicked, false);
	full_fence();
	return wants_changes(t) || load_relaxed(&t->close_by) ? 0 : dmt_futex_of(t->session.id);
}

/*
 * The futex is read before dmt_session_update(), so no wake-up is lost. The update handles
 * everything that happened before the read. Anything later changes the futex, so the wait returns
 * at once.
 */
static void sleep_on_futex(struct dmring_table *t, int timeout_ms)
{
	struct dmt_arena *arena = dmt_arena_get(t->arena);
	unsigned int futex = choose_futex(t);
	/* Load the futex before the news that it announces; pairs with dmt_arena_notify(). */
	__u32 seen = load_acquire(&arena->header->futex[futex]);

	dmt_session_update(t);
	dmt_flush_commits(t);
	store_relaxed(&t->sleeping, futex + 1);
	/* Store sleeping before loading kicked; pairs with the fence in dmt_kick(). */
	full_fence();
	if (!load_relaxed(&t->kicked) && t->session.source && arena == t->arena &&
	    !load_relaxed(&t->close_by))
		dmt_futex_wait(&arena->header->futex[futex], seen,
			       MIN(timeout_ms, left_ms(t->session.client.check_at)));
	store_relaxed(&t->sleeping, 0);
	dmt_arena_put(arena);
}

/* Waits for the keeper's first arena on the socket. If that arena is not usable yet, polls it. */
static void await_source(const struct dmt_client *c, int timeout_ms)
{
	struct pollfd socket = { .fd = c->fd, .events = POLLIN };

	poll(&socket, 1, c->arena ? 1 : timeout_ms);
}

static void run_once(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;
	int timeout_ms = dmt_session_prepare(t);

	if (t->error)
		return;
	if (load_relaxed(&t->close_by))
		timeout_ms = MIN(timeout_ms, RETRY_MS);
	if (s->source && !s->replica) {
		sleep_on_futex(t, timeout_ms);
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
	return dmt_replica_may_leave(r) && (!r->server.count || left < DMT_LINGER_MS - NOTICE_MS);
}

/*
 * Ends the session with GONE where the replicas get no DMRING_EV_LEFT for it. Process scope has no
 * such event, and a failed handle stays on the ring until the program closes it.
 */
static void announce_departure(struct dmring_table *t, bool failed)
{
	__u64 session = t->session.id, deadline = deadline_in(DMT_LINGER_MS);
	long ns = 0;

	if (!t->link.ring)
		return;

	if (failed)
		dmring_status_set(t->link.ring, 0, 0, DMT_STATUS_FAILED);
	if (!failed && t->link.scope != DMRING_PROCESS)
		return;
	while (dmt_link_send_head(&t->link, DMT_GONE, session, session) == -EAGAIN &&
	       dmt_back_off(&ns, deadline))
		;
}

static void *run(void *table)
{
	struct dmring_table *t = table;
	struct dmt_session *s = &t->session;
	bool failed;

	while (!t->error && !may_leave(t)) {
		if (dmt_check_ring(t))
			run_once(t);
	}
	failed = t->error;
	if (!failed)
		dmt_session_end(t, -ENOTCONN, "the table is closed");
	if (s->replica)
		dmt_server_drop_all(&s->replica->server, false);
	dmt_link_detach_reader(&t->link);
	dmt_rescue_end(t);
	announce_departure(t, failed);
	return NULL;
}

int dmt_thread_start(struct dmring_table *t)
{
	dmt_session_end(t, 0, "the ring is not delivering messages; see \"ringctl ring show\"");
	return dmt_start_thread(&t->thread, run, t);
}

void dmt_thread_stop(struct dmring_table *t)
{
	/* Store this after the caller's last read of the table; pairs with dmt_set_readable(). */
	store_release(&t->close_by, deadline_in(DMT_LINGER_MS));
	dmt_link_wake(&t->link);
	dmt_kick(t);
	pthread_join(t->thread, NULL);
}
