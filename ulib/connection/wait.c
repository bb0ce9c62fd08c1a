// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: waiting on a connection (leader and followers)
 *
 * One waiter, the sleeper, sleeps in the ring for what all of them need. It then takes the replies,
 * and wakes those whose conditions hold. When it leaves, another one takes over. A thread that is
 * alone thus makes the same system calls as with dmring_attach().
 */
#include <sys/stat.h>

#include "alarm.h"
#include "intake.h"
#include "read-fd.h"
#include "results.h"
#include "state.h"
#include "wait.h"
#include "wake.h"

/* The ring keeps one condition for writing, and another thread's send may replace it. */
#define WRITE_SLICE_MS	20
#define CLOGGED_MS	10	/* the pause while the ring cannot be waited for */

unsigned int dmring_conn_threads;

void dmring_conn_submit(struct connection *c)
{
	if (!c->is_unsubmitted && !c->batch.is_deferred)
		return;

	store_relaxed(&c->batch.is_deferred, false);
	store_relaxed(&c->is_unsubmitted, false);
	if (c->member && c->ops->submit_shared(c->member) == -ENOTCONN)
		dmring_conn_lose(c);
}

static inline bool needs_ring(const struct waiter *w)
{
	return w->needs.what & ~NEED_NOTICE;
}

/* A reader that cannot get messages waits for replies, and at last for the end of its drain. */
static void narrow_reading(struct connection *c, struct needs *needs)
{
	struct needs flush = { .what = NEED_CONFIRM, .last = tally_of(c)->accepted };

	needs->what = (needs->what & ~NEED_READ) | NEED_REPLY;
	if (c->drain_step == DRAIN_FLUSHING && !dmring_conn_is_writable(c, &flush))
		add_needs(needs, &flush);
}

static inline struct needs needs_of_all(struct connection *c)
{
	struct needs all = { .what = NEED_REPLY };
	struct waiter *w;

	cds_list_for_each_entry(w, &c->waiters, node) {
		if (needs_ring(w) && !load_relaxed(&w->is_woken))
			add_needs(&all, &w->needs);
	}
	if (all.what & NEED_READ && (withholds_messages(c) || !is_ready(c)))
		narrow_reading(c, &all);
	return all;
}

/* When the queue or the drain needs attention (ns); 0 for never */
static inline __u64 next_timer(struct connection *c)
{
	__u64 at = load_relaxed(&c->drain_until);

	if (at && !left_ms(at))
		at = 0;
	return dmring_queue_needs_run(&c->queue) ? earlier(at, dmring_queue_due(&c->queue)) : at;
}

static bool sleeper_covers_all(struct connection *c)
{
	struct needs all = needs_of_all(c), has = c->sleep->needs;

	add_needs(&all, &has);
	return all.what == has.what && all.room == has.room && all.last == has.last &&
	       earlier(c->sleep->until, next_timer(c)) == c->sleep->until;
}

static inline bool is_cut_short(struct connection *c, const struct waiter *w)
{
	return !left_ms(load_relaxed(&c->drain_until)) && w->ends_with_drain;
}

static inline void wake_those_done(struct connection *c, const struct waiter *self)
{
	struct waiter *w;

	cds_list_for_each_entry(w, &c->waiters, node) {
		if (w == self || !w->needs.what || load_relaxed(&w->is_woken))
			continue;
		if (w->is_done(c, w) || is_cut_short(c, w))
			dmring_conn_wake(c, w);
	}
}

/* See to it that somebody sleeps in the ring for all. A woken waiter does that by itself. */
static void find_sleeper(struct connection *c)
{
	struct waiter *w, *next = NULL;

	if (c->sleeper) {
		if (!sleeper_covers_all(c))
			dmring_conn_wake(c, c->sleeper);
		return;
	}

	cds_list_for_each_entry(w, &c->waiters, node) {
		if (!needs_ring(w))
			continue;
		if (load_relaxed(&w->is_woken))
			return;
		next = w;
	}
	if (next)
		dmring_conn_wake(c, next);
}

void dmring_conn_notify(struct connection *c)
{
	wake_those_done(c, NULL);
	find_sleeper(c);
}

/* The directory has two links, and one for each thread. */
bool dmring_conn_is_only_thread(void)
{
	struct stat threads;

	return !stat("/proc/self/task", &threads) &&
	       threads.st_nlink == 3 + load_relaxed(&dmring_conn_threads);
}

/* Only the background thread frees a member, so it can use one without the lock. */
static int doze(struct connection *c, struct waiter *w, __u64 until)
{
	struct dmring_member *alarmed = NULL;
	int ret = 0;

	dmring_conn_submit(c);
	if (w == &c->background.waiter && dmring_conn_has_alarm(c))
		alarmed = c->kernel;
	w->is_asleep = true;
	pthread_mutex_unlock(&c->lock);

	if (alarmed)
		dmring_conn_await_alarm(c, alarmed, until);
	else
		ret = dmring_futex_wait(&w->is_woken, 0, until);

	pthread_mutex_lock(&c->lock);
	w->is_asleep = false;
	if (alarmed && c->kernel && !dmring_attached(c->kernel))
		dmring_conn_lose(c);
	return ret;
}

static inline void plan_sleep(struct connection *c, struct waiter *w, struct sleep *s)
{
	bool is_narrowed = withholds_messages(c) || !is_ready(c);

	s->needs = c->needy > 1 || is_narrowed ? needs_of_all(c) : w->needs;
	s->until = earlier(w->deadline, next_timer(c));
	s->is_woken = &w->is_woken;
	s->may_spin = w != &c->background.waiter;
	s->has_calls = has_calls(c);

	if (!(s->needs.what & NEED_WRITE))
		return;
	s->is_alone = !c->has_read && s->may_spin && dmring_conn_is_only_thread();
	if (!s->is_alone)
		s->until = earlier(s->until, deadline_in(WRITE_SLICE_MS));
}

static inline int sleep_for_all(struct connection *c, struct waiter *w)
{
	struct dmring *member = pin_member(c);
	struct sleep s;
	int ret;

	plan_sleep(c, w, &s);
	if (s.needs.what & NEED_READ)
		hand_member_to_background(c);

	c->ops->arm(member, &s);
	store_relaxed(&c->is_unsubmitted, false);
	c->sleeper = w;
	c->sleep = &s;
	w->is_asleep = true;
	pthread_mutex_unlock(&c->lock);

	ret = c->ops->sleep(member, &s);

	pthread_mutex_lock(&c->lock);
	w->is_asleep = false;
	c->sleeper = NULL;
	c->sleep = NULL;
	unpin_member(c);
	return ret;
}

/* @is_clogged: private records remain in the member, so a sleep there would end at once */
static inline int sleep_once(struct connection *c, struct waiter *w, bool is_clogged)
{
	/* The background thread may be blocked, and then cannot pass on a dmring_wake(). */
	if (!c->member)
		return doze(c, w, earlier(w->deadline,
					  earlier(next_timer(c), deadline_in(LOOK_MS))));
	if (c->sleeper || !needs_ring(w)) {
		find_sleeper(c);
		/* A stopped daemon does not wake the sleeper, which then misses a new timer. */
		return doze(c, w, earlier(w->deadline, w->needs.what ? next_timer(c) : 0));
	}

	if (!is_clogged) {
		int ret = sleep_for_all(c, w);

		if (ret)
			check_member(c);
		if (!ret || ret == -ETIMEDOUT || ret == -EINTR || !c->member)
			return ret;
	}

	/* After an error such as -EMFILE, the slot can still be polled. */
	return doze(c, w, earlier(w->deadline, deadline_in(CLOGGED_MS)));
}

/* A reader without calls leaves the requests in the ring until it is their turn. */
static inline bool must_collect(struct connection *c, const struct waiter *w)
{
	if (has_calls(c))
		return true;
	if (w->needs.what & NEED_READ)
		return withholds_messages(c) || !is_ready(c);
	return needs_ring(w);
}

/* The caller may notice the deadline before the reader does. The drain has failed nevertheless. */
static __attribute((cold)) int cut_short(struct connection *c, const struct waiter *w)
{
	if (w->call)
		memcpy(c->cut_call, w->call->queued.head.service, sizeof(c->cut_call));
	return dmring_fail(-ETIME, "%s", dmring_end_str(ETIME));
}

static inline int wait_in_list(struct connection *c, struct waiter *w)
{
	int ret = 0;

	for (;;) {
		bool is_clogged;

		/* Before the conditions are tested; pairs with dmring_conn_interrupt(). */
		__atomic_exchange_n(&w->is_woken, 0, __ATOMIC_SEQ_CST);
		is_clogged = must_collect(c, w) && !dmring_conn_collect(c);
		if (dmring_queue_needs_run(&c->queue))
			dmring_conn_run_queue(c);

		if (w->is_done(c, w))
			return 0;
		if (ret == -EINTR && w->is_interruptible)
			return ret;
		if (w->deadline && w->deadline <= now_ns())
			return -ETIMEDOUT;
		if (is_cut_short(c, w))
			return cut_short(c, w);

		if (c->needy > !!w->needs.what)
			wake_those_done(c, w);
		ret = load_relaxed(&w->is_woken) ? 0 : sleep_once(c, w, is_clogged);
	}
}

int dmring_conn_wait(struct connection *c, struct waiter *w)
{
	bool is_needy = w->needs.what;
	int ret;

	cds_list_add(&w->node, &c->waiters);
	c->needy += is_needy;
	ret = wait_in_list(c, w);
	c->needy -= is_needy;
	cds_list_del(&w->node);

	if (ret || (c->is_unsubmitted && !(c->r.flags & DMRING_BATCH)))
		dmring_conn_submit(c);
	if (c->needy)
		dmring_conn_notify(c);
	return ret;
}
