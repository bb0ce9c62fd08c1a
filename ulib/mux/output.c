// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: what a multiplexer shows to the binding
 *
 * Its descriptor is the epoll set of dmring_read_fd(), with a timer and the wait for space added.
 * A further set around that one would lengthen each wake-up.
 */
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>

#include "output.h"

#define NS_PER_S	1000000000ULL
#define SET_ENTRIES	3	/* dmring_fd(), the member and the timer */

int dmring_mux_open_output(struct dmring_mux *m)
{
	struct epoll_event readable = { .events = EPOLLIN };
	struct output *o = &m->output;
	int error;

	o->set = dmring_read_fd(m->r);
	if (o->set < 0)
		return o->set;

	o->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
	if (o->timer >= 0 && !epoll_ctl(o->set, EPOLL_CTL_ADD, o->timer, &readable))
		return 0;

	error = errno;
	if (o->timer >= 0)
		close(o->timer);
	o->timer = -1;
	return dmring_fail(-error, "cannot create the connection's timer: %s",
			   dmring_strerror(error));
}

void dmring_mux_close_output(struct dmring_mux *m)
{
	if (m->output.timer >= 0)
		close(m->output.timer);
	dmring_records_clear(&m->output.records, 0);
}

/* The connection has replaced the set, under the same number. */
int dmring_mux_reset_output(struct dmring_mux *m)
{
	bool had_timer = m->output.timer >= 0;

	dmring_mux_close_output(m);
	m->output = (struct output){ .set = m->output.set, .timer = -1 };
	return had_timer ? dmring_mux_open_output(m) : 0;
}

void dmring_mux_emit(struct dmring_mux *m, const struct parts *p)
{
	if (!dmring_records_add(&m->output.records, p))
		m->output.has_lost = true;
}

void dmring_mux_emit_text(struct dmring_mux *m, struct dmring_mux_record head, const char *text)
{
	head.len = strlen(text);
	dmring_mux_emit(m, &(struct parts){ .head = head, .data = text });
}

/* This also clears an earlier expiry. It fails only for invalid arguments. */
static void set_timer(struct output *o, __u64 at)
{
	struct itimerspec when = { .it_value = { at / NS_PER_S, at % NS_PER_S } };

	timerfd_settime(o->timer, TFD_TIMER_ABSTIME, &when, NULL);
	o->timer_at = at;
}

/* The timer is never postponed, so a series of calls with the same timeout sets it seldom. */
void dmring_mux_wake_at(struct dmring_mux *m, __u64 at)
{
	if (m->output.timer < 0)
		return;
	if (at && (!m->output.timer_at || at < m->output.timer_at))
		set_timer(&m->output, at);
}

void dmring_mux_begin_read(struct dmring_mux *m, __u64 now)
{
	struct output *o = &m->output;
	bool has_expired = o->timer_at && o->timer_at <= now;

	if (has_expired)
		set_timer(o, 0);
	o->may_hide_member |= has_expired || o->awaits_space;
}

/*
 * The module wakes a member once for each poll of its device. But a poll of the set ends at its
 * first ready entry, and an edge-triggered binding does not poll again. epoll_wait() polls all.
 */
bool dmring_mux_may_wait(struct dmring_mux *m)
{
	struct epoll_event events[SET_ENTRIES];
	struct output *o = &m->output;

	if (o->may_hide_member)
		o->may_hide_member = epoll_wait(o->set, events, SET_ENTRIES, 0) > 0;
	return !o->may_hide_member;
}

/* Changing an entry allocates nothing, and so cannot fail. */
void dmring_mux_await_space(struct dmring_mux *m, bool awaits_space)
{
	struct epoll_event event = { .events = EPOLLIN | (awaits_space ? EPOLLOUT : 0) };

	if (m->output.timer < 0)
		return;
	if (awaits_space != m->output.awaits_space)
		epoll_ctl(m->output.set, EPOLL_CTL_MOD, dmring_fd(m->r), &event);
	m->output.awaits_space = awaits_space;

	if (awaits_space)
		dmring_mux_wake_at(m, deadline_in(RETRY_MS));
}

/* Requests in the inbox need the same room as its messages. */
static void tell_paused(struct dmring_mux *m)
{
	unsigned int kinds = m->paused | m->held;

	if (m->paused & DMRING_PAUSE_MESSAGES && m->queues.has_requests)
		kinds |= DMRING_PAUSE_REQUESTS;
	if (kinds != m->told)
		dmring_pause_only(m->r, kinds);
	m->told = kinds;
}

void dmring_mux_set_paused(struct dmring_mux *m, unsigned int kind, bool is_paused)
{
	m->paused = is_paused ? m->paused | kind : m->paused & ~kind;
	tell_paused(m);
}

void dmring_mux_hold(struct dmring_mux *mux, unsigned int kinds)
{
	mux->held = kinds & (DMRING_PAUSE_MESSAGES | DMRING_PAUSE_REQUESTS);
	tell_paused(mux);
}

void dmring_mux_wake(struct dmring_mux *mux)
{
	wake_binding(mux);
}

int dmring_mux_result(struct dmring_mux *m, int ret)
{
	if (ret < 0)
		snprintf(m->why, sizeof(m->why), "%s", why_of(ret));
	return ret;
}

const char *dmring_mux_why(struct dmring_mux *mux)
{
	return mux->why;
}

int dmring_mux_fd(struct dmring_mux *mux)
{
	int ret;

	if (mux->output.timer >= 0)
		return mux->output.set;

	ret = dmring_mux_open_output(mux);
	wake_binding(mux);
	return dmring_mux_result(mux, ret) ?: mux->output.set;
}
