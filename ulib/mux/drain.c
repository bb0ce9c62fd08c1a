// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the drain and the end of a multiplexer
 *
 * The connection does not know of the handlers of messages, and of one-way requests that the ring
 * does not track. They may still send and call after its result.
 */
#include <stdio.h>

#include "../connection/entry.h"
#include "drain.h"
#include "inbox.h"
#include "operations.h"
#include "output.h"
#include "places.h"
#include "queues.h"

#define TIMED_OUT	"the drain has timed out: "

void dmring_mux_end(struct dmring_mux *m, int error, const char *why)
{
	struct dmring_mux_record head = { .type = DMRING_MUX_END, .error = error };

	m->end = error ?: -ESHUTDOWN;
	snprintf(m->end_why, sizeof(m->end_why), "%s", why);

	dmring_mux_end_operations(m);
	dmring_mux_emit_text(m, head, error ? m->end_why : "");
	dmring_mux_await_space(m, false);
}

void dmring_mux_drain(struct dmring_mux *mux, int timeout_ms)
{
	if (mux->drain.until)
		return;

	dmring_drain(mux->r, timeout_ms);
	mux->drain.until = deadline_in(timeout_ms < 0 ? INT_MAX : timeout_ms);
	wake_binding(mux);

	/* The connection decides about later jobs: the last server works on them. */
	dmring_mux_return_waiting(mux);
	dmring_mux_return_inbox_jobs(mux);
}

static const char *plural(size_t count)
{
	return count == 1 ? "" : "s";
}

/* Store what the program has yet to finish in @why, of WHY_SIZE bytes. False if that is nothing. */
static bool describe_work(struct dmring_mux *m, char *why)
{
	const struct queue *q = dmring_mux_busy_reader(m);
	char topic[QUEUE_TEXT_SIZE];
	const char *service;
	size_t count;

	service = dmring_mux_busy_service(m, &count);
	if (service) {
		snprintf(why, WHY_SIZE, TIMED_OUT "service \"%s\" has %zu unfinished request%s",
			 service, count, plural(count));
		return true;
	}

	if (q) {
		dmring_mux_describe_queue(q, topic);
		snprintf(why, WHY_SIZE,
			 "%sthe reader of %s has not finished; read on until the end, or unsubscribe before the drain",
			 TIMED_OUT, topic);
		return true;
	}

	service = dmring_mux_called_service(m);
	if (service) {
		snprintf(why, WHY_SIZE, TIMED_OUT "a call to service \"%s\" has not ended",
			 service);
		return true;
	}

	if (dmring_connection_has_taken(m->r, &(__u64){ 0 }))
		return false;
	snprintf(why, WHY_SIZE, TIMED_OUT UNTAKEN_TEXT);
	return true;
}

/* @otherwise is the message unless the program is the cause. */
static void time_out(struct dmring_mux *m, const char *otherwise)
{
	char why[WHY_SIZE];

	dmring_mux_end(m, -ETIME, describe_work(m, why) ? why : otherwise);
}

void dmring_mux_note_drained(struct dmring_mux *m, int result)
{
	struct dmring_mux_record drained = { .type = DMRING_MUX_DRAINED };

	if (result == -ETIME) {
		time_out(m, why_of(result));
		return;
	}
	if (m->drain.result)
		return;

	m->drain.result = result;
	m->drain.first = dmring_accepted(m->r) + 1;
	if (m->inbox && result == -ESHUTDOWN)
		dmring_mux_emit_text(m, drained, "");
}

static void end_finished(struct dmring_mux *m, bool has_lost)
{
	struct drain *d = &m->drain;
	char why[WHY_SIZE];

	if (has_lost) {
		dmring_mux_end(m, -ECONNRESET,
			       "the connection is drained, but sent messages may be lost");
		return;
	}

	dmring_mux_count_unread(m);
	if (!d->discarded) {
		dmring_mux_end(m, 0, "the connection is drained");
		return;
	}

	snprintf(why, sizeof(why),
		 "the drain has discarded %zu unread message%s, first those of %s; read each subscription until its end",
		 d->discarded, plural(d->discarded), d->discarded_from);
	dmring_mux_end(m, -ENOMSG, why);
}

bool dmring_mux_finish_drain(struct dmring_mux *m, __u64 now)
{
	bool is_busy = !cds_list_empty(&m->places.services) || has_operations(m) ||
		       dmring_mux_busy_reader(m);
	int ret = -EAGAIN;

	is_busy = is_busy || !dmring_mux_await_taken(m, &(__u64){ 0 }, 0);
	if (!is_busy)
		ret = dmring_confirm(m->r, m->drain.first, dmring_accepted(m->r), 0);

	if (!is_pending(ret)) {
		end_finished(m, ret || m->drain.result == -ECONNRESET);
		return false;
	}

	if (now < m->drain.until) {
		dmring_mux_wake_at(m, m->drain.until);
		return !is_busy;
	}

	time_out(m, why_of(dmring_connection_timed_out(m->r, TIMED_OUT UNCONFIRMED_TEXT)));
	return false;
}
