// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the thread of a connection
 *
 * It does whatever may block for long: attaching, restoring, withdrawing and detaching. It also
 * waits on behalf of a program that uses dmring_fd(), or whose calls are queued. Otherwise it only
 * looks at the member now and then, and costs the program's messages nothing.
 */
#include "connection.h"

#define FIRST_USE_MS	200	/* a call that must not block waits so long after fork() */
#define FETCH_MS	600	/* other hosts learn of a new limit within 250 ms */
#define STOP_MS		3000	/* dmring_detach() waits so long for a stopped dmring-host */

typedef void job_fn(struct connection *c);

static void withdraw_services(struct connection *c)
{
	bool only_spare = c->kernel && c->drain_step == DRAIN_NONE, has_none;
	struct dmring *member = c->member;

	drop_lock(&c->lock);
	pthread_mutex_lock(&c->settings_lock);
	has_none = dmring_conn_withdraw_all(c, member, only_spare);
	pthread_mutex_unlock(&c->settings_lock);
	take_lock(&c->lock);

	c->drain_step = has_none ? DRAIN_SERVING : DRAIN_FETCHING;
	if (!has_none) {
		int half = left_ms(load_relaxed(&c->drain_until)) / 2;

		c->background.fetch_until = deadline_in(half < FETCH_MS ? half : FETCH_MS);
		dmring_conn_set_limit(c, DMRING_CALLS_MAX);
		dmring_conn_set_full(c, false);
	}
	dmring_conn_wake_all(c);
}

static job_fn *next_job(struct connection *c)
{
	if (c->lost_member)
		return dmring_conn_free_lost_member;
	if (load_relaxed(&c->drain_until) && c->drain_step == DRAIN_NONE)
		return withdraw_services;
	if (c->drain_step == DRAIN_FETCHING && c->background.fetch_until <= now_ns())
		return withdraw_services;
	if (c->member)
		return c->is_restored || c->is_dormant ? NULL : dmring_conn_resume;
	return !c->is_final && c->background.retry_at <= now_ns() ? dmring_conn_attach : NULL;
}

static struct needs own_needs(struct connection *c)
{
	const struct descriptor *d = &c->descriptor;
	struct needs needs = d->blocked;

	if (d->ours >= 0 && !d->is_readable)
		needs.what |= NEED_READ;
	if (!cds_list_empty(&c->queue.waiting) || c->drain_step == DRAIN_FETCHING)
		needs.what |= NEED_REPLY;
	return c->is_final ? (struct needs){ } : needs;
}

static bool has_other_needs(struct connection *c)
{
	struct needs now = own_needs(c), *was = &c->background.waiter.needs;

	return now.what != was->what || now.room != was->room || now.last != was->last;
}

static void update_descriptor(struct connection *c)
{
	const struct descriptor *d = &c->descriptor;

	if (d->blocked.what && dmring_conn_is_writable(c, &d->blocked))
		dmring_conn_show_blocked(c, NULL);
	if (d->ours >= 0 && !d->is_readable && is_readable(c))
		dmring_conn_show_readable(c, true);
}

static bool has_work(struct connection *c, const struct waiter *w)
{
	(void)w;
	update_descriptor(c);
	return c->background.is_stopping || next_job(c) || has_other_needs(c);
}

static void watch(struct connection *c)
{
	struct waiter *w = &c->background.waiter;

	w->is_done = has_work;
	w->needs = own_needs(c);
	w->deadline = c->member || c->is_final ? deadline_in(LOOK_MS) : c->background.retry_at;
	if (c->drain_step == DRAIN_FETCHING)
		w->deadline = earlier(w->deadline, c->background.fetch_until);

	dmring_conn_wait(c, w);
	check_member(c);
}

static void leave(struct connection *c)
{
	if (c->member)
		c->lost_member = c->member;
	set_member(c, NULL);
	if (c->lost_member)
		dmring_conn_free_lost_member(c);

	c->background.has_stopped = true;
	dmring_conn_wake_all(c);
}

static void *run(void *arg)
{
	struct connection *c = lock_connection(arg);

	dmring_pinned_host = c->host;
	while (!c->background.is_stopping)
		(next_job(c) ?: watch)(c);
	leave(c);

	__atomic_sub_fetch(&dmring_conn_threads, 1, __ATOMIC_RELAXED);
	if (unlock_with(c, c->background.is_orphan))
		c->background.free(c);
	return NULL;
}

int dmring_conn_start(struct connection *c)
{
	int err;

	if (c->background.is_running)
		return 0;

	err = dmring_start_thread(&c->background.thread, run, &c->r);
	if (err)
		return dmring_fail(-ENOMEM, "cannot start the thread of the connection: %s",
				   dmring_strerror(err));

	c->background.is_running = true;
	__atomic_add_fetch(&dmring_conn_threads, 1, __ATOMIC_RELAXED);
	return 0;
}

/*
 * Requests of the program's threads
 */

struct attempt_waiter {
	struct waiter waiter;
	__u64 attempts;
};

static bool has_attempted(struct connection *c, const struct waiter *w)
{
	const struct attempt_waiter *since = container_of(w, struct attempt_waiter, waiter);

	if (c->member)
		return c->is_restored || c->is_dormant;
	return c->is_final || c->background.attempts != since->attempts;
}

void dmring_conn_await_attempt(struct connection *c, __u64 deadline)
{
	struct attempt_waiter w = {
		.waiter = { .is_done = has_attempted, .deadline = deadline },
		.attempts = c->background.attempts,
	};

	c->background.retry_at = 0;
	dmring_conn_wake(c, &c->background.waiter);
	dmring_conn_wait(c, &w.waiter);
}

int dmring_conn_missing_member(struct connection *c)
{
	if (!c->background.is_running && !c->is_final) {
		int ret = dmring_conn_start(c);

		if (ret)
			return ret;
		dmring_conn_await_attempt(c, deadline_in(FIRST_USE_MS));
	}

	if (c->is_final)
		return dmring_fail(-ENOTCONN, "%s", c->why);
	return c->member ? 0 : -EAGAIN;
}

void dmring_conn_rouse(struct connection *c)
{
	c->is_dormant = false;
	if (!c->member)
		return;

	dmring_conn_await_attempt(c, deadline_in(FIRST_USE_MS));
	c->is_gap_late = c->member && !c->is_restored && c->owes_gap;
}

void dmring_conn_review(struct connection *c)
{
	if (has_other_needs(c))
		dmring_conn_wake(c, &c->background.waiter);
	if (c->needy)
		dmring_conn_notify(c);
}

static bool has_stopped(struct connection *c, const struct waiter *w)
{
	(void)w;
	return c->background.has_stopped;
}

void dmring_conn_stop(struct connection *c, void (*free)(struct connection *c))
{
	struct waiter w = { .is_done = has_stopped, .deadline = deadline_in(STOP_MS) };
	struct background *b = &c->background;

	take_lock(&c->lock);
	b->is_stopping = true;
	b->free = free;
	dmring_conn_break_calls(c, true);
	dmring_conn_close_descriptor(c);
	dmring_conn_wake(c, &b->waiter);

	/* An attempt to attach is not worth a wait, but an accepted record is worth any. */
	if (!c->member)
		w.deadline = deadline_in(FIRST_USE_MS / 4);
	else if (c->kernel && c->kernel->late_send && !load_relaxed(&c->drain_until))
		w.deadline = 0;

	b->is_orphan = b->is_running && dmring_conn_wait(c, &w);
	if (b->is_orphan)
		pthread_detach(b->thread);
	if (unlock_with(c, b->is_orphan))
		return;

	if (b->is_running)
		pthread_join(b->thread, NULL);
	free(c);
}
