// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: dmring_mux_read(), the state of a multiplexer, and its drain
 */
#include <stdio.h>

#include "operations.h"
#include "output.h"
#include "queues.h"
#include "services.h"
#include "subscriptions.h"

/* The limits of one dmring_mux_read() */
#define READ_RECORDS	256
#define READ_BYTES	(256 << 10)
#define READ_REQUESTS	16

static void end(struct dmring_mux *m, int error, const char *why)
{
	struct dmring_mux_record head = { .type = DMRING_MUX_END, .error = error };

	m->end = error ?: -ESHUTDOWN;
	snprintf(m->end_why, sizeof(m->end_why), "%s", why);

	dmring_mux_end_operations(m);
	dmring_mux_emit_text(m, head, error ? m->end_why : "");
	dmring_mux_await_space(m, false);
}

static void observe_state(struct dmring_mux *m)
{
	struct dmring_mux_record head = { .type = DMRING_MUX_STATE, .id = dmring_reconnects(m->r) };

	/* dmring_state() may need a system call. */
	if (m->state == DMRING_STATE_ATTACHED && head.id == m->reconnects && !dmring_reason(m->r))
		return;

	head.value = dmring_state(m->r);
	if (head.value == DMRING_STATE_DETACHED)
		return;
	if (head.value == m->state && head.id == m->reconnects)
		return;

	m->state = head.value;
	m->reconnects = head.id;
	dmring_mux_emit_text(m, head, m->state == DMRING_STATE_ATTACHED ? "" : why_of(-ENOTCONN));
}

/*
 * The drain. The connection does not know of the handlers of messages and one-way requests. They
 * may still send and call after its result.
 */

void dmring_mux_drain(struct dmring_mux *mux, int timeout_ms)
{
	if (mux->drain.until)
		return;

	dmring_drain(mux->r, timeout_ms);
	mux->drain.until = deadline_in(timeout_ms < 0 ? INT_MAX : timeout_ms);
	wake_binding(mux);
}

static void note_drained(struct dmring_mux *m, int result)
{
	if (m->drain.result)
		return;

	m->drain.result = result;
	m->drain.first = dmring_accepted(m->r) + 1;
}

/* Returns true if it waits for a confirmation. */
static bool finish_drain(struct dmring_mux *m, __u64 now)
{
	bool is_busy = m->services.running || has_operations(m) || dmring_mux_has_busy_reader(m);
	int ret = is_busy ? -EAGAIN :
		  dmring_confirm(m->r, m->drain.first, dmring_accepted(m->r), 0);

	if (is_pending(ret) && now < m->drain.until) {
		dmring_mux_wake_at(m, m->drain.until);
		return !is_busy;
	}

	if (is_busy)
		end(m, -ETIME, "the drain has timed out: a handler or a call is still busy");
	else if (is_pending(ret))
		end(m, -ETIME, "the drain has timed out: messages are unconfirmed");
	else if (ret || m->drain.result == -ECONNRESET)
		end(m, -ECONNRESET, "the connection is drained, but sent messages may be lost");
	else
		end(m, 0, "the connection is drained");
	return false;
}

/*
 * Reading
 */

/* Returns true if the connection may have further records. */
static bool take_error(struct dmring_mux *m, int error, __u64 now)
{
	if (error == -EOVERFLOW) {
		dmring_mux_enqueue_gap(m, now);
		return true;
	}

	if (error == -ESHUTDOWN || error == -ECONNRESET) {
		note_drained(m, error);
		return true;
	}

	if (!is_pending(error))
		end(m, error, why_of(error));
	return false;
}

/* What arrives after the connection's drain would keep the readers busy. */
static void take_record(struct dmring_mux *m, const struct dmring_msg *msg, __u64 now)
{
	if (msg->type == DMRING_REC_REQUEST)
		dmring_mux_take_request(m, msg);
	else if (msg->type == DMRING_REC_REPLY)
		dmring_mux_take_reply(m, msg);
	else if (!m->drain.result)
		dmring_mux_deliver(m, msg, now);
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
	}

	note_batch(&m->services.pace, requests, now);
	return true;
}

/* Everything that uses the timer sets it again here. */
static void advance(struct dmring_mux *m, __u64 now)
{
	bool needs_space = dmring_mux_retry_answers(m);

	needs_space |= dmring_mux_retry_operations(m, now);
	dmring_mux_review_queues(m, now);
	dmring_mux_wake_at(m, deadline_in(dmring_until(m->r)));

	if (m->drain.result)
		needs_space |= finish_drain(m, now);
	dmring_mux_await_space(m, needs_space && !m->end);
}

static bool do_work(struct dmring_mux *m)
{
	__u64 now = now_ns();
	bool has_more;

	dmring_mux_begin_read(m, now);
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
