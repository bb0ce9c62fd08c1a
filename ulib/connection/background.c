// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the thread of a connection
 *
 * It does whatever may block for long: attaching, restoring, withdrawing and detaching. It also
 * waits on behalf of a program that uses dmring_fd(), or whose calls are queued. Otherwise it
 * sleeps until the ring alerts it, and costs the program's messages nothing.
 */
#include "../thread.h"
#include "alarm.h"
#include "background.h"
#include "changes.h"
#include "descriptor.h"
#include "drain.h"
#include "inbox.h"
#include "jobs.h"
#include "loopback.h"
#include "prefetch.h"
#include "read-fd.h"
#include "reconnect.h"
#include "reports.h"
#include "results.h"
#include "service-limits.h"
#include "serving.h"
#include "settings.h"
#include "spill.h"
#include "state.h"
#include "wait.h"
#include "wake.h"

#define FIRST_USE_MS	200	/* a call that must not block waits so long after fork() */
#define FETCH_MS	600	/* other hosts learn of a new limit within 250 ms */
#define ONE_WAY_MS	15000	/* the last server works so long on queued jobs */
#define STOP_MS		3000	/* dmring_detach() waits so long for a busy dmring-host */
#define ASK_MS		20	/* between checks whether dmring-host is stopped */
#define CHANGES_AT_ONCE	64	/* between the thread's other duties */

typedef void job_fn(struct connection *c);

/* These two release the lock. */
static bool is_member_late(struct connection *c, bool is_repeat)
{
	struct dmring_host_file *file = c->kernel ? c->kernel->s.host : NULL;
	bool is_late;

	if (!file)
		return false;

	pin_member(c);
	pthread_mutex_unlock(&c->lock);
	is_late = dmring_host_is_late(file, is_repeat);
	pthread_mutex_lock(&c->lock);
	unpin_member(c);
	return is_late;
}

static bool is_daemon_stopped(struct connection *c)
{
	bool is_stopped;

	if (c->opts.scope != DMRING_KERNEL || c->opts.device)
		return false;

	pthread_mutex_unlock(&c->lock);
	is_stopped = dmring_host_stopped(c->host);
	pthread_mutex_lock(&c->lock);
	return is_stopped;
}

bool dmring_conn_is_host_stopped(struct connection *c)
{
	return is_member_late(c, false) && is_daemon_stopped(c);
}

/*
 * The last server takes all queued calls at once. It takes jobs only as it gets to them,
 * because the ring can keep those for its successor.
 */
static void keep_fetching(struct connection *c)
{
	int half = left_ms(load_relaxed(&c->drain_until)) / 2;
	struct background *b = &c->background;

	if (c->drain_step == DRAIN_NONE)
		b->one_way_until = deadline_in(half < ONE_WAY_MS ? half : ONE_WAY_MS);
	b->fetch_until = earlier(b->one_way_until, deadline_in(FETCH_MS));
	c->drain_step = DRAIN_FETCHING;
	c->serving.has_one_way = false;

	dmring_conn_show_limit(c);
	dmring_conn_set_full(c, false);
	dmring_conn_show_paused(c);
	dmring_conn_show_service_limits(c);
}

static void withdraw_services(struct connection *c)
{
	bool is_first = c->drain_step == DRAIN_NONE, has_heirs = is_first || c->serving.has_heirs;
	bool only_spare = is_first || (left_ms(c->background.one_way_until) &&
				       dmring_conn_has_one_way_work(c));
	struct dmring *member = c->member;
	bool has_none;

	only_spare &= !!c->kernel;
	pthread_mutex_unlock(&c->lock);
	pthread_mutex_lock(&c->settings_lock);
	has_none = dmring_conn_withdraw_all(c, member, only_spare, &has_heirs);
	pthread_mutex_unlock(&c->settings_lock);
	pthread_mutex_lock(&c->lock);

	/* After so long, the last server leaves its jobs to a successor. */
	c->serving.has_heirs = has_heirs || (!is_first && !left_ms(c->background.one_way_until));
	if (has_none)
		c->drain_step = DRAIN_SERVING;
	else
		keep_fetching(c);
	dmring_conn_wake_all(c);
}

void dmring_conn_update_descriptor(struct connection *c)
{
	const struct descriptor *d = &c->descriptor;

	if (d->blocked.what && dmring_conn_is_writable(c, &d->blocked))
		dmring_conn_show_blocked(c, NULL);
	if (is_member_polled(c) && c->read_fd.is_in_read)
		return;
	if (d->ours >= 0 && !d->is_readable && is_readable(c))
		dmring_conn_show_readable(c, true);
}

static void apply_changes(struct connection *c)
{
	struct dmring *member = c->member;

	pthread_mutex_unlock(&c->lock);
	pthread_mutex_lock(&c->settings_lock);
	dmring_conn_apply_changes(c, c->settings.is_deferring ? NULL : member, CHANGES_AT_ONCE);
	pthread_mutex_unlock(&c->settings_lock);
	pthread_mutex_lock(&c->lock);

	dmring_conn_update_descriptor(c);
	if (has_alert(c))
		dmring_conn_spill(c);
}

static bool is_postponed(struct connection *c)
{
	return c->member && left_ms(c->background.postponed_until) > 0;
}

static job_fn *next_job(struct connection *c)
{
	if (c->background.to_free)
		return dmring_conn_free_lost_member;
	if (is_postponed(c))
		return NULL;
	if (c->member && c->settings.is_deferring)
		return dmring_conn_catch_up;
	if (load_relaxed(&c->drain_until) && c->drain_step == DRAIN_NONE)
		return withdraw_services;
	if (c->drain_step == DRAIN_FETCHING && c->background.fetch_until <= now_ns())
		return withdraw_services;
	if (!c->member && !has_ended(c) && c->background.retry_at <= now_ns())
		return dmring_conn_attach;
	if (has_changes(c))
		return apply_changes;
	return c->state == CONN_RESTORING ? dmring_conn_resume : NULL;
}

static struct needs own_needs(struct connection *c)
{
	const struct descriptor *d = &c->descriptor;
	struct needs needs = d->blocked;

	if (d->ours >= 0 && !d->is_readable && !is_member_polled(c))
		needs.what |= NEED_READ;
	/* Each failed send would otherwise wake this thread, and with it the program's loop. */
	if (d->blocked.what)
		needs.what |= NEED_REPLY;
	if (!cds_list_empty(&c->queue.waiting) || c->drain_step == DRAIN_FETCHING)
		needs.what |= NEED_REPLY;
	if (!needs.what && is_member_polled(c))
		needs.what = NEED_NOTICE;
	return has_ended(c) ? (struct needs){ } : needs;
}

/* Nothing announces the results of calls that no thread waits for, or space for what is unsent. */
static bool has_chores(struct connection *c)
{
	return has_calls(c) || c->reports || c->serving.has_unsent_end;
}

static bool has_other_needs(struct connection *c)
{
	struct needs now = own_needs(c), *was = &c->background.waiter.needs;
	__u64 deadline = c->background.waiter.deadline;

	if (c->prefetch.has_surplus || (!deadline && has_chores(c)))
		return true;
	if (c->prefetch.count && earlier(deadline, c->prefetch.expires) != deadline)
		return true;
	return now.what != was->what || now.room != was->room || now.last != was->last;
}

static bool has_work(struct connection *c, const struct waiter *w)
{
	(void)w;
	dmring_conn_update_descriptor(c);
	return c->background.is_stopping || next_job(c) || has_other_needs(c) || has_alert(c);
}

static bool may_rest(struct connection *c)
{
	return c->background.is_idle && !(c->background.waiter.needs.what & ~NEED_NOTICE) &&
	       !has_chores(c) && !load_relaxed(&c->drain_until) && dmring_conn_has_alarm(c);
}

static void watch(struct connection *c)
{
	struct waiter *w = &c->background.waiter;

	dmring_loopback_renew_recalls(c);
	dmring_prefetch_review(c);
	dmring_report_flush(c);
	if (c->serving.has_unsent_end)
		dmring_conn_resend_ends(c);

	/* With dmring-host, the first sleep in the ring has opened the socket that this needs. */
	if (!is_member_polled(c) && !c->read_fd.is_in_read)
		dmring_conn_poll_member(c);

	w->is_done = has_work;
	w->needs = own_needs(c);
	w->deadline = c->member || has_ended(c) ? deadline_in(LOOK_MS) : c->background.retry_at;
	if (is_postponed(c))
		w->deadline = c->background.postponed_until;
	else if (c->drain_step == DRAIN_FETCHING)
		w->deadline = earlier(w->deadline, c->background.fetch_until);
	else if (may_rest(c))
		w->deadline = 0;
	if (c->prefetch.count)
		w->deadline = earlier(w->deadline, c->prefetch.expires);

	c->background.is_idle = dmring_conn_wait(c, w) == -ETIMEDOUT;
	check_member(c);
	if (has_alert(c))
		dmring_conn_spill(c);
}

/* A job that waited for a stopped daemon would hold settings_lock, and run no timers. */
static void step(struct connection *c)
{
	bool has_settings = c->settings.is_deferring || !cds_list_empty(&c->settings.all);
	__u64 *until = &c->background.postponed_until;
	job_fn *job = next_job(c);

	if (job && (has_settings || has_changes(c)))
		*until = is_member_late(c, *until) ? deadline_in(ASK_MS) : 0;

	/* The lock was released, so the job may have changed. */
	if (!job)
		watch(c);
	else if (job == next_job(c))
		job(c);
}

static void leave(struct connection *c)
{
	if (c->member)
		c->background.to_free = c->member;
	set_member(c, NULL);
	if (c->background.to_free)
		dmring_conn_free_lost_member(c);

	c->background.has_stopped = true;
	dmring_conn_wake_all(c);
}

static void *run(void *arg)
{
	struct connection *c = lock_connection(arg);

	dmring_pinned_host = c->host;
	while (!c->background.is_stopping)
		step(c);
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

	dmring_conn_open_alarm(c);
	err = start_thread(&c->background.thread, run, &c->r);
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

/* Like dmring_conn_wait(), but a stopped dmring-host ends the wait with -ETIMEDOUT too. */
static int wait_unless_stopped(struct connection *c, struct waiter *w)
{
	__u64 deadline = w->deadline;

	do {
		w->deadline = earlier(deadline, deadline_in(ASK_MS));
		if (!dmring_conn_wait(c, w))
			return 0;
	} while (left_ms(deadline) && !is_daemon_stopped(c));

	return w->is_done(c, w) ? 0 : -ETIMEDOUT;
}

struct attempt_waiter {
	struct waiter waiter;
	__u64 attempts;
};

static bool has_attempted(struct connection *c, const struct waiter *w)
{
	const struct attempt_waiter *since = container_of(w, struct attempt_waiter, waiter);

	if (c->member)
		return c->state != CONN_RESTORING;
	return has_ended(c) || c->background.attempts != since->attempts;
}

static int request_attempt(struct connection *c, __u64 deadline, typeof(dmring_conn_wait) *wait)
{
	struct attempt_waiter w = {
		.waiter = { .is_done = has_attempted, .deadline = deadline },
		.attempts = c->background.attempts,
	};

	c->background.retry_at = 0;
	dmring_conn_wake(c, &c->background.waiter);
	return wait(c, &w.waiter);
}

void dmring_conn_await_attempt(struct connection *c, __u64 deadline)
{
	request_attempt(c, deadline, dmring_conn_wait);
}

void dmring_conn_try_once(struct connection *c, __u64 deadline)
{
	if (c->error == -ETIMEDOUT)
		return;
	if (request_attempt(c, deadline, wait_unless_stopped) && !c->member)
		c->error = -ETIMEDOUT;
}

int dmring_conn_missing_member(struct connection *c)
{
	if (!c->background.is_running && !has_ended(c)) {
		int ret = dmring_conn_start(c);

		if (ret)
			return ret;
		dmring_conn_await_attempt(c, deadline_in(FIRST_USE_MS));
	}

	if (has_ended(c))
		return dmring_fail(-ENOTCONN, "%s", c->why);
	return c->member ? 0 : -EAGAIN;
}

void dmring_conn_rouse(struct connection *c)
{
	note_event(c, ON_READ);
	if (!c->member)
		return;

	dmring_conn_await_attempt(c, deadline_in(FIRST_USE_MS));
	c->is_gap_late = c->state == CONN_RESTORING && c->owes_gap;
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

/* An attempt to attach is not worth a wait. */
static int await_thread(struct connection *c)
{
	struct waiter w = { .is_done = has_stopped };

	w.deadline = deadline_in(c->member ? STOP_MS : FIRST_USE_MS / 4);
	return c->member ? wait_unless_stopped(c, &w) : dmring_conn_wait(c, &w);
}

void dmring_conn_stop(struct connection *c, void (*free)(struct connection *c))
{
	struct background *b = &c->background;

	pthread_mutex_lock(&c->lock);
	b->is_stopping = true;
	b->free = free;
	dmring_conn_break_calls(c, true);
	dmring_conn_close_read_fd(c);
	dmring_conn_close_descriptor(c);
	dmring_conn_wake(c, &b->waiter);

	b->is_orphan = b->is_running && await_thread(c);
	if (b->is_orphan)
		pthread_detach(b->thread);
	if (unlock_with(c, b->is_orphan))
		return;

	if (b->is_running)
		pthread_join(b->thread, NULL);
	free(c);
}
