// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: the faults that a test injects, and confirmations
 *
 * Without a quorum, a member's messages and requests wait in its @stalled list, with their space
 * reserved. Events and replies pass, so that a call still ends at its deadline.
 *
 * Threads: an injection holds rings_lock, so the members do not change. faults_lock nests inside
 * all other locks.
 */
#define _LGPL_SOURCE
#include <stdlib.h>
#include <unistd.h>
#include <dmring_testing.h>

#include "../clock.h"
#include "process.h"

#define CONFIRM_POLL_US	1000

static int no_memory(void)
{
	return dmring_fail(-ENOMEM, "cannot inject the fault: out of memory");
}

/* ---- events ---- */

/* Returns an event with queue entries for @members, or NULL */
static struct unicast *new_event(struct dmring_ev ev, size_t members)
{
	struct unicast *u = dmring_process_new_unicast(DMRING_REC_EVENT, &ev, sizeof(ev));

	if (!u)
		return NULL;

	u->p.entries = calloc(members + 1, sizeof(*u->p.entries));
	if (u->p.entries)
		return u;

	dmring_process_put_packet(&u->p);
	return NULL;
}

/* Queue @event for the first @count of @members, even if they are full. This consumes it. */
static void post_event(struct unicast *event, struct process_member *const *members, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		__atomic_add_fetch(&members[i]->load, ONE_MESSAGE + cost(event->p.len),
				   __ATOMIC_ACQUIRE);
		dmring_process_post(members[i], &event->p.entries[i], event);
	}
	dmring_process_put_packet(&event->p);
}

static int post_gap(const struct snapshot *s)
{
	struct dmring_ev ev = { .what = DMRING_EV_GAP, .reason = DMRING_GAP_MISSED, .arg = 1 };
	struct unicast *gap = new_event(ev, s->readers);

	if (!gap)
		return no_memory();

	post_event(gap, s->m, s->readers);
	return 0;
}

/* ---- a lost message ---- */

static int lose(struct process_member *from)
{
	__u64 number = from->tally.accepted + 1;
	struct dmring_ev ev = { .what = DMRING_EV_LOST, .arg = number, .arg2 = number };
	struct unicast *notice = new_event(ev, 1);
	struct snapshot *s;
	int ret;

	if (!notice)
		return no_memory();

	s = get_members(from->ring);
	ret = post_gap(s);
	put_members(from->ring, s);

	post_event(notice, &from, !ret);
	if (ret)
		return ret;

	from->lost++;
	count_message(from);
	return 1;
}

int dmring_process_lose_message(struct process_member *from)
{
	if (!__atomic_exchange_n(&from->ring->loses_message, false, __ATOMIC_RELAXED))
		return 0;
	return lose(from);
}

int dmring_process_report_loss(struct process_member *m)
{
	dmring_tally_see_losses(&m->tally, m->lost);
	if (m->r.flags & (DMRING_EVENTS | DMRING_CONFIRMS))
		return 0;

	m->tally.flushed = m->tally.doubtful;
	return dmring_fail(-ECONNRESET,
			   "this message was not sent, and earlier ones may be lost because this host was cut off");
}

/* ---- the quorum ---- */

void dmring_process_end_stall(struct process_member *m)
{
	struct queue_entry *entry;

	pthread_mutex_lock(&m->ring->faults_lock);
	while ((entry = m->stalled)) {
		m->stalled = entry->next;
		tsan_release(entry);
		cds_wfcq_enqueue(&m->head, &m->tail, &entry->node);
	}
	m->stalled_end = &m->stalled;

	/* A sender that sees this enqueues behind those; pairs with is_cut_off(). */
	store_release(&m->is_cut_off, false);
	pthread_mutex_unlock(&m->ring->faults_lock);
}

/* The counts come first, so that no stalled message counts as confirmed. */
static void begin_stall(struct process_ring *ring, const struct snapshot *s)
{
	for (size_t i = 0; i < s->members; i++)
		store_relaxed(&s->m[i]->confirmed, load_relaxed(&s->m[i]->tally.accepted));

	pthread_mutex_lock(&ring->faults_lock);
	for (size_t i = 0; i < s->members; i++)
		store_release(&s->m[i]->is_cut_off, true);
	pthread_mutex_unlock(&ring->faults_lock);
}

/* The state changes first, because a reader of the event will look at it. */
static int set_cut_off(struct process_ring *ring, bool is_cut_off)
{
	struct dmring_ev ev = { .what = is_cut_off ? DMRING_EV_NO_QUORUM : DMRING_EV_QUORUM };
	const struct snapshot *s = ring->snapshot;
	struct unicast *event;

	if (ring->is_cut_off == is_cut_off)
		return 0;

	event = new_event(ev, s->members);
	if (!event)
		return no_memory();

	ring->is_cut_off = is_cut_off;
	if (is_cut_off)
		begin_stall(ring, s);
	for (size_t i = 0; !is_cut_off && i < s->members; i++)
		dmring_process_end_stall(s->m[i]);

	post_event(event, s->m, s->members);
	return 0;
}

int dmring_process_inject_locked(struct process_ring *ring, int fault)
{
	if (fault == DMRING_FAULT_GAP)
		return post_gap(ring->snapshot);
	if (fault == DMRING_FAULT_NO_QUORUM)
		return set_cut_off(ring, true);

	store_relaxed(&ring->loses_message, fault == DMRING_FAULT_LOST_MESSAGE);
	return fault == DMRING_FAULT_RECOVERY ? set_cut_off(ring, false) : 0;
}

/* ---- confirmations ---- */

__u64 dmring_process_stable(struct dmring *r)
{
	struct process_member *m = process_member(r);
	__u64 accepted = load_acquire(&m->tally.accepted);

	return is_cut_off(m) ? load_relaxed(&m->confirmed) : accepted;
}

struct dmring_tally *dmring_process_tally(struct dmring *r)
{
	return &process_member(r)->tally;
}

__u64 dmring_process_lost(struct dmring *r)
{
	return process_member(r)->lost;
}

int dmring_process_outcome(struct dmring *r, __u64 first, __u64 last)
{
	struct process_member *m = process_member(r);

	dmring_tally_see_losses(&m->tally, m->lost);
	if (first <= m->tally.doubtful)
		return dmring_fail(-ECONNRESET,
				   "messages may be lost because this host was cut off");
	return dmring_process_stable(r) >= last ? 0 : -EAGAIN;
}

int dmring_process_timed_out(struct dmring *r, const char *what)
{
	return dmring_fail(-ETIMEDOUT, "%s: %s", what, is_cut_off(process_member(r)) ?
			   NO_QUORUM_TEXT : "the queue of a receiver is full");
}

/* Only a test waits here, so polling is good enough. */
static int await_outcome(struct dmring *r, __u64 first, __u64 last, int timeout_ms)
{
	__u64 end = deadline_in(timeout_ms);
	int ret;

	while ((ret = dmring_process_outcome(r, first, last)) == -EAGAIN) {
		if (!left_ms(end))
			return dmring_process_timed_out(r, UNCONFIRMED_TEXT);
		if (usleep(CONFIRM_POLL_US))
			return -errno;
	}
	return ret;
}

int dmring_process_confirm(struct dmring *r, __u64 first, __u64 last, int timeout_ms)
{
	struct process_member *m = process_member(r);
	int ret;

	if (first)
		return await_outcome(r, first, last, timeout_ms);

	ret = await_outcome(r, dmring_tally_unflushed(&m->tally, m->lost), last, timeout_ms);
	if (!ret || ret == -ECONNRESET)
		m->tally.flushed = last;
	return ret;
}
