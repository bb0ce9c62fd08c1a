// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the queue of the connection's own reader; see <dmring_mux_inbox.h>
 *
 * The inbox is the subscription DMRING_MUX_INBOX, to the messages without a topic. This file adds
 * its other records.
 */
#include <search.h>
#include <stdio.h>

#include "../connection/entry.h"
#include "inbox.h"
#include "names.h"
#include "output.h"
#include "queues.h"
#include "subscriptions.h"

/* The message that causes a pause has overfilled the queues, and the history must hold it too. */
#define HISTORY_MARGIN	(2 << 20)

/**
 * struct mux_inbox - the inbox
 * @queue: that of its subscription
 * @history: a spare queue while @remembers. A position in it is a time of arrival
 * @services: the numbers of those whose requests it gets, in a tree for tsearch(3)
 * @jobs: those of its jobs that have not ended, oldest first
 * @read_ahead: that of dmring_mux_pace_by_inbox()
 * @has_ended_route: a route to it has ended
 */
struct mux_inbox {
	struct queue *queue;
	struct queue history;
	bool remembers;
	void *services;
	struct cds_list_head jobs;
	unsigned int read_ahead;
	bool has_ended_route;
};

/* @cap is the result of dmring_keep_job(). */
struct job {
	struct cds_list_head node;
	__u64 id;
	__u64 cap;
	bool has_started;
};

int dmring_mux_create_inbox(struct dmring_mux *m)
{
	m->inbox = calloc(1, sizeof(*m->inbox));
	if (m->inbox)
		CDS_INIT_LIST_HEAD(&m->inbox->jobs);
	if (!m->inbox || dmring_mux_add_subscription(m, DMRING_MUX_INBOX, NULL, 0, 0))
		return dmring_fail(-ENOMEM, "cannot connect: out of memory");

	m->inbox->queue = dmring_mux_find_queue(m, DMRING_MUX_INBOX);
	dmring_mux_set_spare(m, m->inbox->queue, true);
	return 0;
}

void dmring_mux_free_inbox(struct dmring_mux *m)
{
	if (!m->inbox)
		return;

	dmring_mux_remember(m, false);
	dmring_mux_forget_inbox_jobs(m);
	tdestroy(m->inbox->services, free);
	free(m->inbox);
}

void dmring_mux_attend(struct dmring_mux *mux, __u64 id, int is_attended, size_t unhandled)
{
	struct queue *q = dmring_mux_find_queue(mux, id);

	if (q)
		q->unhandled = unhandled;
	if (!q || (q->has_reader == !!is_attended && (id || q->is_spare == !is_attended)))
		return;

	q->has_reader = is_attended;
	if (id == DMRING_MUX_INBOX)
		dmring_mux_set_spare(mux, q, !is_attended);
	note_progress(mux);
}

void dmring_mux_pace_by_inbox(struct dmring_mux *mux, unsigned int max)
{
	mux->inbox->read_ahead = max;
}

/* A request that is taken cannot go to another server, so each ends the read. */
bool dmring_mux_has_inbox_batch(const struct dmring_mux *m)
{
	const struct mux_inbox *in = m->inbox;

	if (m->queues.has_new_request)
		return true;
	return in->read_ahead && in->queue->count &&
	       in->queue->count >= MIN(in->read_ahead, in->queue->pace.limit);
}

/*
 * Jobs
 */

/* Keep the job that was just read. Returns its ID, or 0 if out of memory. */
static __u64 keep_job(struct dmring_mux *m)
{
	struct job *job = malloc(sizeof(*job));

	if (!job) {
		m->output.has_lost = true;
		return 0;
	}

	*job = (struct job){ .id = new_one_way_id(m), .cap = dmring_keep_job(m->r) };
	cds_list_add_tail(&job->node, &m->inbox->jobs);
	return job->id;
}

static struct job *find_job(struct dmring_mux *m, __u64 id)
{
	struct job *job;

	if (!m->inbox || !dmring_mux_is_one_way(id))
		return NULL;

	cds_list_for_each_entry(job, &m->inbox->jobs, node) {
		if (job->id >= id)
			return job->id == id ? job : NULL;
	}
	return NULL;
}

static void forget_job(struct job *job)
{
	cds_list_del(&job->node);
	free(job);
}

int dmring_mux_start_job(struct dmring_mux *mux, __u64 id)
{
	struct job *job = find_job(mux, id);

	if (job)
		job->has_started = true;
	return !!job;
}

__u64 dmring_mux_inbox_job(struct dmring_mux *m, __u64 id)
{
	struct job *job = find_job(m, id);

	return job ? job->cap : 0;
}

void dmring_mux_end_inbox_job(struct dmring_mux *m, __u64 id)
{
	struct job *job = find_job(m, id);

	if (job)
		forget_job(job);
}

void dmring_mux_return_inbox_jobs(struct dmring_mux *m)
{
	struct job *job, *next;

	if (!m->inbox)
		return;

	cds_list_for_each_entry_safe(job, next, &m->inbox->jobs, node) {
		if (!job->has_started && job->cap && dmring_connection_return(m->r, job->cap))
			forget_job(job);
	}
}

void dmring_mux_forget_inbox_jobs(struct dmring_mux *m)
{
	while (m->inbox && !cds_list_empty(&m->inbox->jobs))
		forget_job(container_of(m->inbox->jobs.next, struct job, node));
}

/*
 * Requests
 */

bool dmring_mux_inbox_serves(const struct dmring_mux *m)
{
	return m->inbox && m->inbox->services;
}

int dmring_mux_queue_requests(struct dmring_mux *mux, __u32 number)
{
	__u64 *key = malloc(sizeof(*key)), **found = NULL;

	if (key) {
		*key = number;
		found = tsearch(key, &mux->inbox->services, compare_ids);
	}

	if (!found || *found != key)
		free(key);
	if (!found)
		return dmring_mux_result(mux, dmring_fail(-ENOMEM, "cannot offer: out of memory"));

	dmring_mux_forget_number(&mux->names, number);
	return 0;
}

bool dmring_mux_queue_request(struct dmring_mux *m, const struct dmring_msg *request, __u64 now)
{
	struct dmring_mux_queued about = {
		.ref = request->ref, .service = request->service, .flags = request->flags,
	};
	struct parts p;

	if (!tfind(&(__u64){ request->service }, &m->inbox->services, compare_ids) ||
	    dmring_mux_has_number(&m->names, request->service))
		return false;

	about.job = is_job(request) ? keep_job(m) : 0;
	about.deadline_ns = deadline_in(request->left_ms);
	p = parts_of_message(m, request, now);
	p.head.type = DMRING_MUX_QUEUED;
	p.name = &about;
	p.head.name_len = sizeof(about);

	dmring_mux_enqueue(m, m->inbox->queue, &p);
	m->queues.has_requests = true;
	m->queues.has_new_request = true;
	dmring_mux_regulate(m, now);
	return true;
}

/*
 * Messages and events
 */

/* Store the message of the gap that @ev is in @why, of WHY_SIZE bytes. False if it is no gap. */
static bool describe_gap(const struct dmring_ev *ev, char *why)
{
	if (ev->what == DMRING_EV_GAP)
		snprintf(why, WHY_SIZE, "%s", dmring_gap_str(ev->reason));
	else if (ev->what == DMRING_EV_NO_QUORUM || ev->what == DMRING_EV_DISCONNECTED)
		snprintf(why, WHY_SIZE, "messages may be missing: %s", dmring_event_str(ev->what));
	else
		return false;
	return true;
}

/* Only the inbox gets a gap as an event. */
static void put_event(struct dmring_mux *m, const struct dmring_msg *msg, __u64 now)
{
	struct queue *q = m->inbox->queue;
	struct dmring_ev ev;
	struct parts p = {
		.head = { .type = DMRING_MUX_EVENT, .id = now, .len = sizeof(ev) }, .data = &ev,
	};
	char why[WHY_SIZE];
	__u32 before = q->count;

	memcpy(&ev, msg->data, sizeof(ev));
	if (describe_gap(&ev, why))
		dmring_mux_spread_gap(m, why, q, now);

	/* The size of any other gap is unknown. */
	if (ev.what == DMRING_EV_GAP && ev.reason == DMRING_GAP_SLOW)
		ev.arg += before - q->count;
	dmring_mux_enqueue(m, q, &p);
}

void dmring_mux_sort(struct dmring_mux *m, const struct dmring_msg *msg, __u64 now)
{
	struct mux_inbox *in = m->inbox;
	unsigned int matches;
	struct parts p;

	if (msg->type == DMRING_REC_EVENT) {
		put_event(m, msg, now);
		return;
	}

	p = parts_of_message(m, msg, now);
	matches = dmring_mux_match(m, p.name, p.head.name_len, &p);
	if (matches & MATCH_INBOX || (!matches && in->has_ended_route)) {
		dmring_mux_enqueue(m, in->queue, &p);
		if (in->remembers)
			dmring_mux_enqueue(m, &in->history, &p);
	}
	dmring_mux_regulate(m, now);
}

/*
 * Routes
 */

static int check_route(const void *topic, size_t len, unsigned int flags)
{
	if (len > DMRING_TOPIC_MAX)
		return dmring_fail(-ENAMETOOLONG, "the topic has %zu bytes; the limit is %d", len,
				   DMRING_TOPIC_MAX);
	if (!topic || flags & ~DMRING_PREFIX)
		return dmring_fail(-EINVAL, "cannot subscribe: no topic, or invalid flags");
	if (!len && !flags)
		return dmring_fail(-EINVAL, "the topic is empty; only a prefix may be");
	return 0;
}

static int route_result(struct dmring_mux *m, int ret)
{
	return ret ? dmring_mux_result(m, dmring_fail(ret, "cannot subscribe: out of memory")) : 0;
}

int dmring_mux_route(struct dmring_mux *mux, __u64 id, const void *topic, size_t len,
		     unsigned int flags)
{
	return dmring_mux_result(mux, check_route(topic, len, flags)) ?:
	       route_result(mux, dmring_mux_add_subscription(mux, id, topic, len, flags));
}

int dmring_mux_route_inbox(struct dmring_mux *mux, const void *topic, size_t len,
			   unsigned int flags, int is_wanted)
{
	mux->inbox->has_ended_route |= !is_wanted;
	return dmring_mux_result(mux, check_route(topic, len, flags)) ?:
	       route_result(mux, dmring_mux_set_inbox_filter(mux, topic, len, flags, is_wanted));
}

int dmring_mux_inbox_wants(struct dmring_mux *mux, const void *topic, size_t len)
{
	return !!(dmring_mux_match(mux, topic, len, NULL) & MATCH_INBOX);
}

/*
 * The history
 */

__u64 dmring_mux_remember(struct dmring_mux *mux, int remembers)
{
	struct mux_inbox *in = mux->inbox;

	if (remembers && !in->remembers) {
		in->history = (struct queue){ .margin = HISTORY_MARGIN };
		dmring_mux_add_queue(mux, &in->history, DMRING_MUX_INBOX);
		dmring_mux_set_spare(mux, &in->history, true);
	} else if (!remembers && in->remembers) {
		dmring_mux_remove_queue(mux, &in->history);
	}

	/* An earlier gap cannot stand for the next one, because it precedes this position. */
	in->history.ends_with_gap = false;
	in->remembers = remembers;
	return now_ns();
}

static bool stays_in_inbox(struct dmring_mux *m, const struct dmring_mux_record *r, void *id)
{
	return r->type != DMRING_MUX_MESSAGE || !dmring_mux_is_match(m, *(__u64 *)id, r) ||
	       dmring_mux_inbox_wants(m, r + 1, r->name_len);
}

void dmring_mux_replay(struct dmring_mux *mux, __u64 id, __u64 since)
{
	struct queue *q = dmring_mux_find_queue(mux, id), *history = &mux->inbox->history;
	const struct dmring_mux_record *r = NULL;

	if (!q)
		return;
	if (history->dropped_at >= since)
		q->dropped_at = history->dropped_at;

	while ((r = next_record(&history->records, r))) {
		struct parts p = parts_of(r);

		if (r->id < since)
			continue;
		if (r->type == DMRING_MUX_GAP || dmring_mux_is_match(mux, id, r))
			dmring_mux_enqueue(mux, q, &p);
	}

	/* Its reader has just come, however old the records are. */
	q->moved_at = now_ns();
	dmring_mux_sift(mux, mux->inbox->queue, stays_in_inbox, &id);
	dmring_mux_resume_messages(mux);
}
