// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: dmring_mux_read(), and the state of a multiplexer
 */
#include "../connection/entry.h"
#include "drain.h"
#include "inbox.h"
#include "operations.h"
#include "output.h"
#include "places.h"
#include "queues.h"
#include "services.h"
#include "subscriptions.h"

/* The limits of one dmring_mux_read() */
#define READ_RECORDS	256
#define READ_BYTES	(256 << 10)
#define READ_REQUESTS	16

#define QUORUM_MS	250	/* between looks for a missing quorum */

static void emit_state(struct dmring_mux *m)
{
	struct dmring_mux_record head = {
		.type = DMRING_MUX_STATE, .id = m->reconnects, .value = m->state,
		.error = m->lacks_quorum ? -ENOLINK : 0,
	};

	if (m->state != DMRING_STATE_ATTACHED)
		dmring_mux_emit_text(m, head, why_of(-ENOTCONN));
	else
		dmring_mux_emit_text(m, head, m->lacks_quorum ? NO_QUORUM_TEXT : "");
}

static void observe_state(struct dmring_mux *m)
{
	bool lacks_quorum = dmring_connection_lacks_quorum(m->r);
	__u64 reconnects = dmring_reconnects(m->r);
	int state = m->state;

	/* No event follows a lease that has ended while dmring-host was stopped. */
	if (lacks_quorum)
		dmring_mux_wake_at(m, deadline_in(QUORUM_MS));

	/* dmring_state() may need a system call. */
	if (state != DMRING_STATE_ATTACHED || reconnects != m->reconnects || dmring_reason(m->r))
		state = dmring_state(m->r);
	if (state == DMRING_STATE_DETACHED)
		return;

	lacks_quorum &= state == DMRING_STATE_ATTACHED;
	if (state == m->state && reconnects == m->reconnects && lacks_quorum == m->lacks_quorum)
		return;

	m->state = state;
	m->reconnects = reconnects;
	m->lacks_quorum = lacks_quorum;
	emit_state(m);
}

/* Returns true if the connection may have further records. */
static bool take_error(struct dmring_mux *m, int error, __u64 now)
{
	if (error == -EOVERFLOW) {
		dmring_mux_enqueue_gap(m, now);
		return true;
	}

	if (error == -ESHUTDOWN || error == -ECONNRESET || error == -ETIME) {
		dmring_mux_note_drained(m, error);
		return !m->end;
	}

	/* The binding has woken a reader that sleeps on the connection. */
	if (error == -ECANCELED)
		return true;

	if (!is_pending(error) && error != -EINTR)
		dmring_mux_end(m, error, why_of(error));
	return false;
}

/* What arrives after the connection's drain would keep the readers busy. */
static void take_record(struct dmring_mux *m, const struct dmring_msg *msg, __u64 now)
{
	if (msg->type == DMRING_REC_REQUEST) {
		if (!m->inbox || !dmring_mux_queue_request(m, msg, now))
			dmring_mux_take_request(m, msg);
	} else if (msg->type == DMRING_REC_REPLY) {
		dmring_mux_take_reply(m, msg);
	} else if (!m->drain.result) {
		(m->inbox ? dmring_mux_sort : dmring_mux_deliver)(m, msg, now);
	}
}

/*
 * A request that is taken cannot go to another server, so the binding gets only as many as it
 * starts in a moment. Returns true if the connection may have further records.
 */
static bool read_connection(struct dmring_mux *m, __u64 now)
{
	unsigned int max_requests = next_batch(&m->services.pace, now, READ_REQUESTS), requests = 0;
	size_t bytes = 0;

	for (int i = 0; i < READ_RECORDS && bytes < READ_BYTES && requests < max_requests; i++) {
		const struct dmring_msg *msg;
		int ret = dmring_next(m->r, &msg, 0);

		if (ret)
			return take_error(m, ret, now);

		bytes += msg->len;
		requests += msg->type == DMRING_REC_REQUEST;
		take_record(m, msg, now);
		if (records_size(&m->output.records) >= READ_BYTES)
			break;
		if (m->inbox && dmring_mux_has_inbox_batch(m))
			break;
	}

	note_batch(&m->services.pace, requests, now);
	return true;
}

/* Everything that uses the timer sets it again here. */
static void advance(struct dmring_mux *m, __u64 now)
{
	bool needs_space = dmring_mux_retry_answers(m);

	needs_space |= dmring_mux_retry_operations(m, now);
	dmring_mux_review_places(m, now);
	dmring_mux_review_queues(m, now);
	dmring_mux_wake_at(m, deadline_in(dmring_until(m->r)));

	if (m->drain.result)
		needs_space |= dmring_mux_finish_drain(m, now);
	dmring_mux_await_space(m, needs_space && !m->end);
}

static bool do_work(struct dmring_mux *m)
{
	__u64 now = now_ns();
	bool has_more;

	dmring_mux_begin_read(m, now);
	m->queues.has_new_request = false;
	has_more = read_connection(m, now);
	if (m->end)
		return false;

	observe_state(m);
	advance(m, now);
	if (m->end)
		return false;
	return has_more || !dmring_mux_may_wait(m);
}

int dmring_mux_read(struct dmring_mux *mux, struct dmring_mux_batch *batch)
{
	struct records *out = &mux->output.records;
	bool has_more;

	if (!records_size(out))
		dmring_records_clear(out, READ_BYTES);
	has_more = !mux->end && do_work(mux);

	*batch = (struct dmring_mux_batch){ };
	if (mux->output.has_lost)
		return dmring_mux_result(mux, dmring_fail(-ENOMEM, "cannot read: out of memory"));

	if (records_size(out))
		*batch = (struct dmring_mux_batch){ first_record(out), records_size(out) };
	out->head = out->tail;
	return has_more;
}
