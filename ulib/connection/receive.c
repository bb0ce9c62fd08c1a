// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: handing the records of a connection to the program
 */
#include <urcu/compiler.h>

#include "../kernel/copy.h"
#include "../thread.h"
#include "background.h"
#include "backlog.h"
#include "descriptor.h"
#include "drain.h"
#include "entry.h"
#include "inbox.h"
#include "intake.h"
#include "jobs.h"
#include "loopback.h"
#include "prefetch.h"
#include "read-fd.h"
#include "send.h"
#include "serving.h"
#include "state.h"
#include "wait.h"
#include "wake.h"

#define EITHER_MS	10	/* how long a wait prefers to have room for all that has failed */

static inline void hold_item(struct connection *c, struct item *item)
{
	cds_list_add(&item->node, &c->held);
	c->r.held++;
}

static inline struct item *last_held(struct connection *c)
{
	return container_of(c->held.next, struct item, node);
}

static inline void release_held(struct connection *c)
{
	struct item *item;

	finish_held_jobs(c);
	while ((item = first_item(&c->held))) {
		cds_list_del(&item->node);
		dmring_conn_free_item(c, item);
	}
	c->r.held = 0;
}

/* Is the gap of a new member followed by another one? The program needs only the later. */
static bool is_superseded(struct connection *c, const struct dmring_ev *gap)
{
	struct item *next = gap->reason == DMRING_GAP_RECONNECTED ? dmring_conn_fetch(c) : NULL;

	return next && is_event(next, DMRING_EV_GAP);
}

static void note_causes(struct connection *c, const struct dmring_ev *ev)
{
	if (ev->what == DMRING_EV_GAP) {
		c->gap_causes = c->merged_causes | 1U << ev->reason;
		c->merged_causes = 0;
	} else if (ev->what == DMRING_EV_NO_QUORUM) {
		c->gap_causes = 1U << DMRING_GAP_NO_QUORUM;
	} else if (ev->what == DMRING_EV_DISCONNECTED) {
		c->gap_causes = 1U << DMRING_GAP_DISCONNECTED;
	}
}

/* Returns 0 if the program gets the event @item, -EAGAIN if not, or -EOVERFLOW. */
static int filter_event(struct connection *c, struct item *item, enum dmring_want want)
{
	bool has_gaps = !(c->r.flags & (DMRING_EVENTS | DMRING_SEND_ONLY));
	struct dmring_ev *ev = (struct dmring_ev *)item->data;

	if (ev->what == DMRING_EV_GAP && is_superseded(c, ev)) {
		c->merged_causes |= 1U << ev->reason;
		return -EAGAIN;
	}

	note_causes(c, ev);
	if (want == WANT_ALL || want == WANT_EVENT)
		return 0;

	if (ev->what != DMRING_EV_GAP || !has_gaps)
		queue_event(&c->events, ev);
	if (ev->what == DMRING_EV_NO_QUORUM)
		*ev = (struct dmring_ev){ DMRING_EV_GAP, DMRING_GAP_NO_QUORUM, .arg = 1 };
	if (ev->what != DMRING_EV_GAP || !has_gaps)
		return -EAGAIN;
	return want == WANT_GAPS ? 0 : dmring_gap_error(ev->reason);
}

static inline int begin_request(struct connection *c, struct item *request)
{
	int ret = dmring_conn_begin_serving(c, request);

	if (ret == -ETIMEDOUT && request->job)
		dmring_conn_end_job(c, request->job, ETIMEDOUT);
	if (ret)
		return ret;

	c->serving.holds_job |= !!request->job;
	if (request == c->loopback.request)
		dmring_loopback_start(c);
	if ((request->m.ref || request->job) && (c->prefetch.began_at || has_more_work(c)))
		dmring_prefetch_measure(c);
	return 0;
}

/* Make @item a held one. Returns 0, -EAGAIN if the program is not to see it, or an error. */
static inline int hand_over(struct connection *c, struct item *item, enum dmring_want want)
{
	int ret = item->m.type == DMRING_REC_REQUEST ? begin_request(c, item) : 0;

	if (ret == -ENOTCONN)
		dmring_conn_lose(c);
	if (ret && ret != -ETIMEDOUT)
		return ret == -ENOTCONN ? -EAGAIN : ret;

	dmring_conn_remove(c, item);
	if (item->m.type == DMRING_REC_EVENT) {
		ret = filter_event(c, item, want);
	} else if (item->m.type == REC_END) {
		dmring_conn_reach_end(c);
		ret = -EAGAIN;
	}
	if (ret) {
		dmring_conn_free_item(c, item);
		return ret == -ETIMEDOUT ? -EAGAIN : ret;
	}

	hold_item(c, item);
	c->backlog.reads += item->m.type == DMRING_REC_DATA;
	return 0;
}

/* There is no item, but the reader's wait has ended. */
static int end_of_stream(struct connection *c)
{
	int result = load_relaxed(&c->drain_until) ? dmring_conn_drain_result(c) : 0;

	if (!result)
		return has_ended(c) ? dmring_conn_missing_member(c) : -EAGAIN;

	c->drained = result;
	dmring_conn_wake_all(c);
	return dmring_conn_drain_error(c);
}

static inline struct item *next_item(struct connection *c)
{
	if (load_relaxed(&c->drain_until) && dmring_conn_drain_result(c))
		return NULL;
	return fetch_again(c);
}

static inline bool can_read(struct connection *c, const struct waiter *w)
{
	if (w->needs.what & NEED_SPACE && dmring_conn_is_writable(c, &w->needs))
		return true;
	return w->needs.what & NEED_READ && is_readable(c);
}

static bool can_read_or_is_woken(struct connection *c, const struct waiter *w)
{
	return (w->needs.what & NEED_READ && load_relaxed(&c->r.woken)) || can_read(c, w);
}

static bool is_all_paused(const struct connection *c)
{
	return c->settings.next_number ? c->paused == PAUSE_ALL : c->paused & DMRING_PAUSE_MESSAGES;
}

/* Reading makes the program a subscriber and a server. Returns 0 or -ENOMEM. */
static inline int begin_read(struct connection *c)
{
	c->has_read = true;
	c->reader = thread_id();
	if (is_ready(c))
		return 0;

	if (is_dormant(c) && !is_all_paused(c))
		dmring_conn_rouse(c);
	if (c->member || has_ended(c))
		return 0;

	/* If the next attempt fails too, the reader may get its gap. */
	if (!c->reads_in_outage) {
		c->reads_in_outage = true;
		c->background.retry_at = 0;
		dmring_conn_wake(c, &c->background.waiter);
	}
	return dmring_conn_missing_member(c) == -ENOMEM ? -ENOMEM : 0;
}

/* Has a read nothing else to do than to take the next record of a kernel ring's member? */
static inline bool reads_only_member(struct connection *c)
{
	if (!c->kernel || !is_ready(c) || c->r.flags & DMRING_WEIGH)
		return false;
	if (c->paused || load_relaxed(&c->drain_until) || load_relaxed(&c->r.woken))
		return false;
	return cds_list_empty(&c->inbox.items) && !has_backlog(c) && !has_calls(c) &&
	       !c->is_unsubmitted && !c->serving.holds_job;
}

static inline bool is_member_empty(const struct connection *c)
{
	const struct dmring_member *k = c->kernel;

	return load_acquire(&k->s.kernel->out_tail) == k->cur.out && has_no_broadcast(k);
}

/* The ring will wake the program for the next record. This has also shown a dead daemon. */
static int rest_on_member(struct connection *c)
{
	bool is_empty;

	if (!dmring_attached(c->kernel)) {
		dmring_conn_lose(c);
		return -EAGAIN;
	}

	is_empty = reads_only_member(c) && is_member_empty(c);
	dmring_conn_show_readable(c, !is_empty && is_readable(c));
	return c->descriptor.is_readable ? -EAGAIN : -ETIMEDOUT;
}

/* The program has read everything. A wait of no time does not notice that the daemon has died. */
static int found_nothing(struct connection *c)
{
	bool was_polled = is_member_polled(c);

	if (dmring_conn_poll_member(c) != was_polled)
		dmring_conn_wake(c, &c->background.waiter);
	if (is_member_polled(c))
		return rest_on_member(c);

	if (c->member) {
		check_member(c);
		if (!c->member)
			return -EAGAIN;
	}

	/* The dormant member has shown a quorum, so the program would think it is up to date. */
	if (c->is_gap_late && !is_ready(c) &&
	    dmring_conn_push_event(c, DMRING_EV_GAP, DMRING_GAP_RECONNECTED, true)) {
		first_item(&c->inbox.items)->is_claimed = true;
		c->is_gap_late = false;
		return -EAGAIN;
	}

	if (c->descriptor.is_readable) {
		dmring_conn_show_readable(c, false);
		dmring_conn_review(c);
	}
	return -ETIMEDOUT;
}

static inline int await_item(struct connection *c, struct waiter *w, enum dmring_want want,
			     struct dmring_msg *m)
{
	struct item *item;
	int ret;

	do {
		ret = begin_read(c) ?: dmring_conn_wait(c, w);
		if (ret) {
			ret = ret == -ETIMEDOUT ? found_nothing(c) : ret;
			continue;
		}
		if (w->is_done == can_read_or_is_woken && dmring_woken(&c->r))
			return -ECANCELED;

		item = next_item(c);
		if (item && want == WANT_EVENT && item->m.type != DMRING_REC_EVENT)
			return -ETIMEDOUT;
		ret = item ? hand_over(c, item, want) : end_of_stream(c);
		if (!ret)
			*m = item->m;
	} while (ret == -EAGAIN);
	return ret;
}

/* Has the program yet to read anything that the member no longer shows? */
static inline bool has_copies(struct connection *c)
{
	return !cds_list_empty(&c->inbox.items) || has_backlog(c) || c->loopback.count;
}

/* Wait as @w says for a record that @want selects, and hold it. */
static inline int read_item(struct connection *c, struct waiter *w, enum dmring_want want,
			    struct dmring_msg *m)
{
	int ret;

	c->read_fd.is_in_read = true;
	ret = await_item(c, w, want, m);
	c->read_fd.is_in_read = false;

	if (is_member_polled(c) && (has_copies(c) || load_relaxed(&c->drain_until)))
		dmring_conn_update_descriptor(c);
	return ret;
}

static __always_inline bool copy_over(struct connection *c, struct item *item, bool with_headers)
{
	if (!dmring_stream_copy(c->kernel, &c->r.msg, item->data, item->capacity, with_headers))
		return false;

	c->backlog.reads++;
	return true;
}

/* Not inlined, so that a stream without headers does not pay for them */
static __attribute((noinline)) bool copy_with_headers(struct connection *c, struct item *item)
{
	if (!copy_over(c, item, true))
		return false;

	dmring_headers_sanitize_fast((char *)c->r.msg.data + c->r.msg.len);
	return true;
}

/* The fast path of a stream: copy the member's next message over @item. */
static __always_inline bool copy_message(struct connection *c, struct item *item)
{
	if (caa_unlikely(c->inbox.has_seen_headers))
		return copy_with_headers(c, item);
	return copy_over(c, item, false);
}

/*
 * The fast path of an event loop, which reads one message and then finds nothing. Its caches are
 * cold after the sleep, so each further function costs much. -EAGAIN: take the usual path.
 */
static int receive_polled(struct connection *c)
{
	struct item *item = c->inbox.spare;

	if (is_member_empty(c))
		return found_nothing(c);

	dmring_stream_refresh(c->kernel);
	if (!item || c->kernel->doing != DMRING_DOES_READ || !copy_message(c, item))
		return -EAGAIN;

	c->inbox.spare = NULL;
	hold_item(c, item);
	return 0;
}

static __attribute((noinline)) int receive_any(struct connection *c, int timeout_ms)
{
	enum dmring_want want = c->r.flags & DMRING_EVENTS ? WANT_ALL : WANT_DATA;
	struct waiter w;

	release_held(c);
	if (!timeout_ms && is_member_polled(c) && c->has_read && reads_only_member(c)) {
		int ret = receive_polled(c);

		if (ret != -EAGAIN)
			return ret;
	}

	w = waiter_for(c, can_read_or_is_woken, NEED_READ, timeout_ms);
	if (c->member)
		update_member_weight(c->member);
	return read_item(c, &w, want, &c->r.msg);
}

int dmring_connection_next(struct dmring *r, const struct dmring_msg **m, int timeout_ms)
{
	struct connection *c = lock_connection(r);
	int ret = 0;

	if (r->held != 1 || !reads_only_member(c) || !copy_message(c, last_held(c)))
		ret = receive_any(c, timeout_ms);
	if (!ret)
		*m = &r->msg;
	return unlock_with(c, ret);
}

static int peek_locked(struct connection *c, struct dmring_msg *m, enum dmring_want want)
{
	struct waiter w = waiter_for(c, can_read, NEED_READ, 0);
	int ret = read_item(c, &w, want, m);

	return ret == -ETIMEDOUT ? -EAGAIN : ret;
}

int dmring_connection_peek(struct dmring *r, struct dmring_msg *m, enum dmring_want want)
{
	struct connection *c = lock_connection(r);

	return unlock_with(c, peek_locked(c, m, want));
}

void dmring_connection_unpeek(struct dmring *r)
{
	struct connection *c = lock_connection(r);
	struct item *item = last_held(c);

	cds_list_del(&item->node);
	r->held = 0;
	item->place.is_due = true;
	dmring_conn_push(c, item, true);
	dmring_conn_update_descriptor(c);
	pthread_mutex_unlock(&c->lock);
}

void dmring_connection_release(struct dmring *r)
{
	struct connection *c = lock_connection(r);

	release_held(c);
	pthread_mutex_unlock(&c->lock);
}

int dmring_connection_event(struct dmring *r, struct dmring_ev *ev)
{
	struct connection *c = lock_connection(r);
	struct dmring_msg m;
	int ret;

	if (c->kernel)
		store_relaxed(&c->kernel->s.user->ignores_events, 0);

	if (c->events.head != c->events.tail) {
		*ev = c->events.ev[c->events.head++ % EVENT_QUEUE];
		return unlock_with(c, 0);
	}

	ret = r->held ? -EAGAIN : peek_locked(c, &m, WANT_EVENT);
	if (!ret) {
		memcpy(ev, m.data, sizeof(*ev));
		release_held(c);
	}
	return unlock_with(c, ret);
}

static bool has_room(struct connection *c, __u64 room)
{
	return dmring_conn_is_writable(c, &(struct needs){ .what = NEED_SPACE, .room = room });
}

/*
 * The caller may want room for a blocked reply, or the input space in @w. Either must end the wait.
 * It first waits a moment for the other one, so that the caller does not spin on the wrong one.
 */
static int await_either_room(struct connection *c, struct waiter *w)
{
	__u64 input = w->needs.room, deadline = w->deadline;
	int ret;

	do {
		w->needs.room = has_room(c, DMRING_ROOM_REPLY) ? input : DMRING_ROOM_REPLY;
		w->deadline = earlier(deadline, deadline_in(EITHER_MS));
		ret = dmring_conn_wait(c, w);
		if (ret == -ETIMEDOUT && (has_room(c, DMRING_ROOM_REPLY) || has_room(c, input)))
			ret = 0;
	} while (ret == -ETIMEDOUT && left_ms(deadline));

	if (c->serving.is_late_reply_blocked && has_room(c, DMRING_ROOM_REPLY))
		c->serving.is_late_reply_blocked = false;
	return ret;
}

int dmring_connection_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms)
{
	struct connection *c = lock_connection(r);
	struct waiter w = waiter_for(c, can_read_or_is_woken, 0, timeout_ms);
	int ret = 0;

	/* At the limit, no further job would arrive. */
	if (what & DMRING_WAIT_READ) {
		finish_held_jobs(c);
		ret = begin_read(c);
	}
	if (!ret)
		ret = require_member(c);
	if (ret && ret != -EAGAIN)
		return unlock_with(c, ret);

	if (what & DMRING_WAIT_WRITE)
		w.needs = (struct needs){ .what = NEED_SPACE, .room = room_for(c, n) };
	if (what & DMRING_WAIT_READ)
		w.needs.what |= NEED_READ;

	if (what & DMRING_WAIT_WRITE && dmring_conn_has_blocked_reply(c))
		ret = await_either_room(c, &w);
	else
		ret = dmring_conn_wait(c, &w);

	dmring_conn_submit(c);
	if (ret == -ETIMEDOUT && !c->member)
		timed_out_without_ring(c);
	return unlock_with(c, ret);
}

void dmring_connection_wake(struct dmring *r)
{
	dmring_conn_interrupt(connection_of(r));
}

/* A stopped daemon cannot wake the background thread, which then misses a new timer. */
int dmring_connection_until(struct dmring *r)
{
	struct connection *c = lock_connection(r);
	__u64 at = dmring_queue_due(&c->queue);

	return unlock_with(c, left_ms(earlier(at, c->drained ? 0 : load_relaxed(&c->drain_until))));
}

static int require_descriptor(struct connection *c)
{
	int ret = 0;

	if (c->descriptor.ours < 0) {
		ret = dmring_conn_open_descriptor(c);
		/* Only a read ends dormancy. */
		if (!ret && (is_dormant(c) || is_readable(c)))
			dmring_conn_show_readable(c, true);
		dmring_conn_review(c);
	}
	return ret;
}

int dmring_connection_fd(struct dmring *r)
{
	struct connection *c = lock_connection(r);

	return unlock_with(c, require_descriptor(c) ?: r->fd);
}

int dmring_connection_read_fd(struct dmring *r)
{
	struct connection *c = lock_connection(r);
	int ret = require_descriptor(c);

	if (!ret && c->read_fd.set < 0)
		ret = dmring_conn_open_read_fd(c);
	return unlock_with(c, ret ?: c->read_fd.set);
}

static int set_paused(struct dmring *r, unsigned int kinds, bool with_own_calls)
{
	struct connection *c = lock_connection(r);

	c->paused = kinds;
	c->loopback.is_paused = with_own_calls;
	if (!(kinds & DMRING_PAUSE_REQUESTS))
		dmring_conn_unpark(c);
	dmring_conn_show_paused(c);

	if (kinds)
		hand_member_to_background(c);
	if (is_dormant(c) && !is_all_paused(c))
		dmring_conn_show_readable(c, true);
	dmring_conn_notify(c);
	return unlock_with(c, 0);
}

int dmring_pause(struct dmring *r, int is_paused)
{
	return check_connection(r, __func__) ?: set_paused(r, is_paused ? PAUSE_ALL : 0, is_paused);
}

int dmring_pause_only(struct dmring *r, unsigned int kinds)
{
	if (kinds & ~PAUSE_ALL)
		return dmring_fail(-EINVAL, "cannot pause: unknown flags %#x", kinds & ~PAUSE_ALL);
	return check_connection(r, __func__) ?: set_paused(r, kinds, false);
}

unsigned int dmring_gap_causes(struct dmring *r)
{
	struct connection *c;

	if (dmring_check_handle(r) || !is_connection(r))
		return 0;

	c = lock_connection(r);
	return unlock_with(c, c->gap_causes);
}
