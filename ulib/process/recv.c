// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: receiving and waiting
 *
 * Threads: a member's receive side, and its send side while that waits for space.
 * Memory ordering: see the top of process.c.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <poll.h>
#include <string.h>

#include "../clock.h"
#include "jobs.h"

static bool has_gap(const struct process_member *m)
{
	return m->r.flags & DMRING_LOSSY && load_relaxed(&m->dropped) != m->dropped_told;
}

bool dmring_process_has_unread(struct process_member *m)
{
	return has_gap(m) || m->cur || !dmring_process_queue_empty(m);
}

/*
 * The queue was seen empty, so make the descriptor unreadable. A failed read means that a sender's
 * write is still pending; the member then stays signalled.
 */
static void clear_signal(struct process_member *m)
{
	eventfd_t value;

	if (!load_relaxed(&m->signalled) || eventfd_read(m->r.fd, &value))
		return;
	__atomic_exchange_n(&m->signalled, 0, __ATOMIC_SEQ_CST);
	full_fence();
	if (!dmring_process_queue_empty(m))
		dmring_process_signal(m);
}

static void release_space(struct process_member *m, __u64 load)
{
	__atomic_sub_fetch(&m->load, load, __ATOMIC_RELEASE);
	dmring_process_wake_senders(m->ring);
	dmring_process_offer_jobs(m->ring);
}

static void check_deadlines(struct process_member *m)
{
	__u64 at = load_relaxed(&m->next_deadline);

	if (at && at <= now_ns())
		dmring_process_expire(m);
}

/* The entry at the cursor, or NULL */
static struct queue_entry *current(struct process_member *m)
{
	if (!m->cur)
		m->cur = dmring_process_dequeue(m);
	if (!m->cur) {
		clear_signal(m);
		m->cur = dmring_process_dequeue(m);
	}
	return m->cur;
}

static void queue_event(struct process_member *m, const void *ev)
{
	if (m->ev_tail - m->ev_head == EVENT_QUEUE_LEN)
		m->ev_head++;
	memcpy(&m->ev[m->ev_tail++ % EVENT_QUEUE_LEN], ev, sizeof(m->ev[0]));
}

/* Is the event in @p a gap that a reader without events must see? */
static bool is_gap(const struct process_member *m, const struct packet *p, enum dmring_want want)
{
	const struct dmring_ev *ev = (const struct dmring_ev *)p->data;

	if (p->type != DMRING_REC_EVENT || want == WANT_ALL || want == WANT_EVENT)
		return false;
	if (m->r.flags & (DMRING_EVENTS | DMRING_SEND_ONLY))
		return ev->what == DMRING_EV_GAP && want == WANT_GAPS;
	return ev->what == DMRING_EV_GAP || ev->what == DMRING_EV_NO_QUORUM;
}

/* Queue unwanted events, and skip late replies to dmring_call() */
static bool wanted(struct process_member *m, struct packet *p, enum dmring_want want)
{
	if (p->type == DMRING_REC_EVENT && want != WANT_ALL && want != WANT_EVENT) {
		if (is_gap(m, p, want))
			return true;

		queue_event(m, p->data);
		return false;
	}
	return p->type != DMRING_REC_REPLY || !(unicast(p)->ref & SYNC_COOKIE);
}

static void describe_unicast(const struct unicast *u, struct dmring_msg *msg)
{
	msg->ref = u->ref;
	msg->service = u->service;
	msg->flags = u->flags;
	msg->error = u->error;
	if (msg->type == DMRING_REC_REQUEST)
		msg->left_ms = left_ms(u->deadline);
}

static void describe(const struct process_member *m, const struct queue_entry *entry,
		     struct dmring_msg *msg)
{
	struct packet *p = entry->p;

	memset(msg, 0, sizeof(*msg));
	msg->data = p->data;
	msg->len = p->len;
	msg->type = p->type;
	msg->own = m->r.flags & DMRING_OWN && entry->own;
	msg->pos = m->pos;
	msg->flags = p->flags;

	if (p->type == DMRING_REC_TOPIC)
		dmring_take_topic(msg);
	else if (p->type == DMRING_REC_REQUEST || p->type == DMRING_REC_REPLY)
		describe_unicast(unicast(p), msg);

	if (msg->flags & HEADERS_MASK && !(m->r.flags & IN_CONNECTION)) {
		msg->len -= HEADERS_LEN(msg->flags);
		msg->flags &= ~HEADERS_MASK;
	}
}

/* A full queue misses the newest messages. The older ones go too, so that none follows the gap. */
static void make_gap(struct process_member *m)
{
	__u64 missed = load_acquire(&m->dropped) - m->dropped_told;
	__u64 load = dmring_process_drop_messages(m);

	m->gap = (struct dmring_ev){
		.what = DMRING_EV_GAP, .reason = DMRING_GAP_SLOW,
		.arg = missed + load / ONE_MESSAGE,
	};
	m->dropped_told += m->gap.arg;
	m->pos += load / ONE_MESSAGE;
	__atomic_add_fetch(&m->dropped, load / ONE_MESSAGE, __ATOMIC_RELAXED);
	release_space(m, load);
}

/* Report m->gap in the form that @want selects. */
static int report_gap(struct process_member *m, struct dmring_msg *msg, enum dmring_want want)
{
	if (want == WANT_DATA) {
		if (m->r.flags & DMRING_EVENTS)
			queue_event(m, &m->gap);
		return dmring_gap_error(m->gap.reason);
	}

	*msg = (struct dmring_msg){
		.type = DMRING_REC_EVENT, .data = &m->gap, .len = sizeof(m->gap), .pos = m->pos,
	};
	m->r.held++;
	return 0;
}

static void pass(struct process_member *m, const struct queue_entry *entry)
{
	m->cur = entry->next;
	if (m->searched == entry)
		m->searched = NULL;
}

/* Nothing after a gap is read until the held records are released. */
static int next_gap(struct process_member *m, struct dmring_msg *msg, enum dmring_want want)
{
	if (m->r.held)
		return -EAGAIN;

	make_gap(m);
	return report_gap(m, msg, want);
}

static int next_injected_gap(struct process_member *m, struct dmring_msg *msg,
			     enum dmring_want want)
{
	if (m->r.held)
		return -EAGAIN;

	memcpy(&m->gap, m->cur->p->data, sizeof(m->gap));
	if (m->gap.what == DMRING_EV_NO_QUORUM) {
		queue_event(m, &m->gap);
		m->gap = (struct dmring_ev){ DMRING_EV_GAP, DMRING_GAP_NO_QUORUM, .arg = 1 };
	}

	pass(m, m->cur);
	dmring_process_consume(&m->r);
	return report_gap(m, msg, want);
}

int dmring_process_next(struct dmring *r, struct dmring_msg *msg,
			enum dmring_want want)
{
	struct process_member *m = process_member(r);
	struct queue_entry *entry;

	check_deadlines(m);
	while ((entry = current(m)) && !wanted(m, entry->p, want))
		pass(m, entry);
	if (has_gap(m))
		return next_gap(m, msg, want);
	if (!entry)
		return -EAGAIN;
	if (is_gap(m, entry->p, want))
		return next_injected_gap(m, msg, want);

	describe(m, entry, msg);
	m->pos++;
	m->last = entry;
	pass(m, entry);
	r->held++;
	return 0;
}

void dmring_process_unpeek(struct dmring *r)
{
	struct process_member *m = process_member(r);

	m->cur = m->last;
	m->searched = NULL;
	m->pos--;
	r->held = 0;
}

void dmring_process_consume(struct dmring *r)
{
	struct process_member *m = process_member(r);
	struct queue_entry *entry;
	__u64 load = 0;

	while (m->taken != m->cur) {
		entry = m->taken;
		m->taken = entry->next;
		load += ONE_MESSAGE + cost(entry->p->len);
		dmring_process_put_packet(entry->p);
	}
	if (!m->taken)
		m->taken_end = &m->taken;
	r->held = 0;
	if (load)
		release_space(m, load);
}

int dmring_process_event(struct dmring *r, struct dmring_ev *ev)
{
	struct process_member *m = process_member(r);
	struct dmring_msg msg;
	int ret;

	if (m->ev_head != m->ev_tail) {
		*ev = m->ev[m->ev_head++ % EVENT_QUEUE_LEN];
		return 0;
	}
	if (r->held)
		return -EAGAIN;
	ret = dmring_process_next(r, &msg, WANT_EVENT);
	if (!ret && msg.type == DMRING_REC_EVENT) {
		memcpy(ev, msg.data, sizeof(*ev));
	} else if (!ret) {
		dmring_process_unpeek(r);
		ret = -EAGAIN;
	}
	dmring_process_consume(r);
	return ret;
}

static bool readable(struct process_member *m, size_t n)
{
	__u64 len;

	if (n < 2 || has_gap(m))
		return dmring_process_has_unread(m);
	len = load_relaxed(&m->load) / ONE_MESSAGE;
	return len - m->r.held >= n ||
	       __atomic_exchange_n(&m->kicked, 0, __ATOMIC_SEQ_CST);
}

bool dmring_process_can_send(struct process_member *m, size_t n)
{
	if (m->blocked.type == DMRING_REC_TOPIC)
		return dmring_process_can_publish(m);
	return m->blocked.type ? dmring_process_can_request(m) : dmring_process_has_space(m, n);
}

static bool ready(struct process_member *m, unsigned int what, size_t n)
{
	check_deadlines(m);
	if (what & DMRING_WAIT_READ &&
	    (load_relaxed(&m->r.woken) || readable(m, what & DMRING_WAIT_WRITE ? 1 : n)))
		return true;
	return what & DMRING_WAIT_WRITE && dmring_process_can_send(m, n);
}

/* Request a wake-up; the caller then checks its condition once more before it sleeps. */
static void prepare_to_wait(struct process_member *m, unsigned int what)
{
	eventfd_t value;

	if (what & DMRING_WAIT_WRITE) {
		eventfd_read(m->space_fd, &value);
		__atomic_exchange_n(&m->space_wanted, 1, __ATOMIC_SEQ_CST);
	}
	if (what & DMRING_WAIT_READ)
		clear_signal(m);
	full_fence();
}

/* Milliseconds until the next deadline; negative if none is set */
int dmring_process_until(struct dmring *r)
{
	return left_ms(load_relaxed(&process_member(r)->next_deadline));
}

/* Returns -ETIMEDOUT after @left ms; a negative @left means forever */
static int sleep_once(struct process_member *m, unsigned int what, __s64 left)
{
	struct pollfd fds[] = {
		{
			.fd = what & DMRING_WAIT_READ ? m->r.fd : -1,
			.events = POLLIN,
		}, {
			.fd = what & DMRING_WAIT_WRITE ? m->space_fd : -1,
			.events = POLLIN,
		},
	};
	int until = dmring_process_until(&m->r);
	bool early = until >= 0 && (left < 0 || until < left);
	int ret = poll(fds, 2, early ? until : left);

	if (ret < 0)
		return -errno;
	return ret || early ? 0 : -ETIMEDOUT;
}

static int sleep_until(struct process_member *m, unsigned int what, size_t n,
		       int timeout_ms)
{
	__s64 end = (__s64)(now_ns() / 1000000) + timeout_ms, left = timeout_ms;
	int ret = 0;

	while (!ret) {
		prepare_to_wait(m, what);
		if (ready(m, what, n))
			break;
		if (timeout_ms >= 0)
			left = end - (__s64)(now_ns() / 1000000);
		ret = sleep_once(m, what, timeout_ms < 0 ? -1 :
				 left > 0 ? left : 0);
	}
	return ret;
}

/* Set the wake-up threshold, which includes held messages. With 1, any message signals. */
static void set_want(struct process_member *m, __u64 want)
{
	if (load_relaxed(&m->want) == want)
		return;
	store_relaxed(&m->want, want);
	full_fence();
	if (want == 1 && !dmring_process_queue_empty(m))
		dmring_process_signal(m);
}

int dmring_process_open_space_fd(struct process_member *m)
{
	if (m->space_fd >= 0)
		return 0;
	m->space_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (m->space_fd >= 0)
		return 0;
	return dmring_fail(-errno, "cannot create an eventfd: %s", dmring_strerror(errno));
}

int dmring_process_wait(struct dmring *r, unsigned int what, size_t n,
			int timeout_ms)
{
	struct process_member *m = process_member(r);
	bool many = what == DMRING_WAIT_READ && n > 1;
	int ret;

	dmring_process_submit(r);
	if (many && n > m->max_len)
		n = m->max_len;
	if (ready(m, what, n))
		return 0;
	if (what & DMRING_WAIT_WRITE) {
		ret = dmring_process_open_space_fd(m);
		if (ret)
			return ret;
		__atomic_add_fetch(&m->ring->waiting, 1, __ATOMIC_SEQ_CST);
	}
	if (many)
		set_want(m, r->held + n);
	ret = sleep_until(m, what, n, timeout_ms);
	if (many)
		set_want(m, 1);
	if (what & DMRING_WAIT_WRITE) {
		store_relaxed(&m->space_wanted, 0);
		__atomic_sub_fetch(&m->ring->waiting, 1, __ATOMIC_RELAXED);
	}
	return ret;
}

/* The fence orders @woken before the signal; pairs with prepare_to_wait(). */
int dmring_process_wake(struct dmring *r)
{
	full_fence();
	dmring_process_set_signal(process_member(r));
	return 0;
}

struct packet *dmring_process_take_private(struct dmring *r, struct dmring_msg *msg)
{
	struct process_member *m = process_member(r);
	struct queue_entry *entry;

	check_deadlines(m);
	entry = dmring_process_extract(m, DMRING_REC_REPLY, 0);
	if (!entry && load_relaxed(&m->paused) == DMRING_PAUSE_MESSAGES)
		entry = dmring_process_extract(m, DMRING_REC_REQUEST, 0);
	if (!entry) {
		clear_signal(m);
		return NULL;
	}

	describe(m, entry, msg);
	release_space(m, ONE_MESSAGE + cost(entry->p->len));
	return entry->p;
}

/* Wait for a reply with @cookie and remove it from the queue; returns 0 or -errno */
static int wait_for_reply(struct process_member *m, __u64 cookie, struct queue_entry **entry)
{
	int ret = 0;

	for (;;) {
		check_deadlines(m);
		*entry = dmring_process_extract(m, DMRING_REC_REPLY, cookie);
		if (*entry || ret)
			return *entry ? 0 : ret;
		prepare_to_wait(m, DMRING_WAIT_READ);
		if (dmring_process_queue_empty(m))
			ret = sleep_once(m, DMRING_WAIT_READ, -1);
	}
}

int dmring_process_wait_reply(struct dmring *r, struct dmring_response *a)
{
	struct process_member *m = process_member(r);
	struct dmring_msg msg;
	struct queue_entry *entry;
	int ret;

	if (!r->held)
		dmring_process_consume(r);
	ret = wait_for_reply(m, a->cookie, &entry);
	if (!ret) {
		describe(m, entry, &msg);
		dmring_response_add(a, &msg);
		release_space(m, ONE_MESSAGE + cost(entry->p->len));
		dmring_process_put_packet(entry->p);
	}
	/* The search dequeued other records. They are still unread, so keep the fd readable. */
	if (m->cur)
		dmring_process_set_signal(m);
	return ret;
}
