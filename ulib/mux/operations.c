// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the operations of a multiplexer
 *
 * Each one is first tried with the caller's arguments. Only one that has to wait is copied.
 */
#include <stdio.h>

#include "../announce.h"
#include "../connection/entry.h"
#include "../timers.h"
#include "lines.h"
#include "operations.h"
#include "output.h"
#include "subscriptions.h"

#define AFTER_CHANGE_TEXT	"timed out waiting for earlier subscriptions"

/* The ring wakes nobody when it has taken a job. */
#define TAKEN_MIN_NS	1000000ULL
#define TAKEN_MAX_NS	20000000ULL

#define SAME_DEADLINE_MS	2	/* both the binding's timer and the call round theirs */

static int no_memory(void)
{
	return dmring_fail(-ENOMEM, "cannot begin the operation: out of memory");
}

/* The start of each operation. Returns 0 or -errno. */
static int admit(struct dmring_mux *m, struct operation *op)
{
	op->serial = ++m->operations.serial;
	return m->end ? dmring_fail(m->end, "%s", m->end_why) : 0;
}

/*
 * Subscriptions
 */

static int start_change(struct dmring_mux *m, __u64 id, const void *topic, size_t len,
			unsigned int flags)
{
	int ret = 0;

	if (topic)
		ret = dmring_subscribe_start(m->r, topic, len, flags, id);
	else if (flags & ~DMRING_PREFIX)
		ret = dmring_fail(-EINVAL, "unknown flags %#x", flags);
	else if (m->r->flags & DMRING_SEND_ONLY)
		ret = dmring_fail(-EOPNOTSUPP, "a send-only member cannot subscribe");
	if (ret)
		return ret;

	return dmring_mux_add_subscription(m, id, topic, len, flags) ? no_memory() : 0;
}

int dmring_mux_subscribe(struct dmring_mux *mux, __u64 id, const void *topic, size_t len,
			 unsigned int flags)
{
	struct operation op = { .id = id, .line = LINE_CHANGES };
	int ret = admit(mux, &op) ?: start_change(mux, id, topic, len, flags);

	if (ret || !topic)
		return dmring_mux_result(mux, ret);
	if (dmring_mux_keep(mux, &op))
		return DMRING_MUX_PENDING;

	dmring_mux_unsubscribe(mux, id);
	return dmring_mux_result(mux, no_memory());
}

int dmring_mux_change(struct dmring_mux *mux, __u64 id, const void *topic, size_t len,
		      unsigned int flags, int is_wanted)
{
	struct operation op = { .id = id, .line = LINE_CHANGES }, *kept;
	int ret = admit(mux, &op);

	if (ret)
		return dmring_mux_result(mux, ret);

	kept = dmring_mux_keep(mux, &op);
	if (!kept)
		return dmring_mux_result(mux, no_memory());

	ret = is_wanted ? dmring_subscribe_start(mux->r, topic, len, flags, id) :
			  dmring_unsubscribe_start(mux->r, topic, len, flags, id);
	if (dmring_mux_result(mux, ret))
		dmring_mux_forget(mux, kept);
	return ret ?: DMRING_MUX_PENDING;
}

/* The ring may have agreed already, because another subscription has the same topic. */
static void finish_change(struct dmring_mux *m, struct operation *op,
			  const struct dmring_msg *reply)
{
	bool has_agreed = reply->error == -EEXIST || reply->error == -ENOENT;
	char why[WHY_SIZE];

	dmring_copy_text(why, sizeof(why), reply->data, reply->len);
	dmring_mux_finish(m, op, has_agreed ? 0 : reply->error, why);
}

/*
 * Messages and confirmations
 */

/* Returns 0 if @op has left LINE_MESSAGES, or -errno. */
static int try_send(struct dmring_mux *m, struct operation *op)
{
	int ret = op->is_flush ? 0 : dmring_publish_with(m->r, op->name, op->name_len, op->data,
							 op->len, 0, op->headers);

	if (ret || !(op->flags & DMRING_MUX_CONFIRM))
		return ret;

	op->last = dmring_accepted(m->r);
	if (!op->is_flush)
		op->first = op->last;
	return 0;
}

static int try_confirm(struct dmring_mux *m, const struct operation *op)
{
	bool is_empty = op->first > op->last;

	return is_empty ? 0 : dmring_connection_try_confirm(m->r, op->first, op->last);
}

bool dmring_mux_await_taken(struct dmring_mux *m, __u64 *mark, __u64 since)
{
	__u64 now;

	if (dmring_connection_has_taken(m->r, mark))
		return true;

	now = now_ns();
	dmring_mux_wake_at(m, now + MIN(MAX(now - since, TAKEN_MIN_NS), TAKEN_MAX_NS));
	return false;
}

/* The last step of a flush. It has its own line, so that waiting jobs delay no confirmation. */
static int try_flush_jobs(struct dmring_mux *m, struct operation *op)
{
	struct operation *job = first_in(m, LINE_JOBS);

	if (job && job->serial < op->serial)
		return -EAGAIN;

	op->began = op->began ?: now_ns();
	if (!dmring_mux_await_taken(m, &op->mark, op->began))
		return -EAGAIN;
	return dmring_one_way_check(m->r, op->one_way_losses);
}

/* The connection rejects such a message, so it need not wait for its turn. */
static bool is_too_large(struct dmring_mux *m, const struct operation *op)
{
	return op->name_len > DMRING_TOPIC_MAX || op->len > dmring_max_payload(m->r, op->name_len);
}

static int await_send(struct dmring_mux *m, const struct operation *op, bool needs_space)
{
	if (!dmring_mux_keep(m, op))
		return no_memory();

	if (needs_space)
		dmring_mux_await_space(m, true);
	return DMRING_MUX_PENDING;
}

static int begin_send(struct dmring_mux *m, struct operation *op)
{
	int ret;

	if ((first_in(m, LINE_MESSAGES) || follows_change(m, op)) && !is_too_large(m, op))
		return await_send(m, op, false);

	ret = try_send(m, op);
	if (is_pending(ret))
		return await_send(m, op, true);
	if (ret || !(op->flags & DMRING_MUX_CONFIRM))
		return ret;

	*op = (struct operation){
		.id = op->id, .line = LINE_CONFIRMS, .serial = op->serial, .first = op->first,
		.last = op->last, .is_flush = op->is_flush, .one_way_losses = op->one_way_losses,
	};
	ret = try_confirm(m, op);
	if (ret || !op->is_flush)
		return is_pending(ret) ? await_send(m, op, true) : ret;

	op->line = LINE_TAKEN;
	ret = try_flush_jobs(m, op);
	return is_pending(ret) ? await_send(m, op, false) : ret;
}

int dmring_mux_publish(struct dmring_mux *mux, __u64 id, const void *topic, size_t topic_len,
		       const void *data, size_t len, const char *headers, unsigned int flags)
{
	struct operation op = {
		.id = id, .line = LINE_MESSAGES, .name = topic, .name_len = topic_len,
		.data = data, .len = len, .headers = headers, .flags = flags,
	};

	if (flags & ~DMRING_MUX_CONFIRM)
		return dmring_mux_result(mux, dmring_fail(-EINVAL, "unknown flags %#x", flags));
	return dmring_mux_result(mux, admit(mux, &op) ?: begin_send(mux, &op));
}

int dmring_mux_has_taken(struct dmring_mux *mux, __u64 *mark)
{
	return dmring_connection_has_taken(mux->r, mark);
}

void dmring_mux_mark(struct dmring_mux *mux, struct dmring_mux_mark *mark)
{
	mark->accepted = dmring_accepted(mux->r);
	mark->one_way_losses = dmring_one_way_losses(mux->r);
}

int dmring_mux_flush(struct dmring_mux *mux, __u64 id, const struct dmring_mux_mark *since)
{
	struct operation op = {
		.id = id, .line = LINE_MESSAGES, .flags = DMRING_MUX_CONFIRM, .is_flush = true,
		.first = since->accepted + 1, .one_way_losses = since->one_way_losses,
	};

	return dmring_mux_result(mux, admit(mux, &op) ?: begin_send(mux, &op));
}

/* Returns true if a message needs space. */
static bool retry_messages(struct dmring_mux *m)
{
	struct operation *op;

	while ((op = first_in(m, LINE_MESSAGES)) && !follows_change(m, op)) {
		int ret = try_send(m, op);

		if (is_pending(ret))
			return true;
		if (ret || !(op->flags & DMRING_MUX_CONFIRM))
			dmring_mux_finish(m, op, ret, why_of(ret));
		else
			move_to(m, op, LINE_CONFIRMS);
	}
	return false;
}

/* Messages are confirmed in their order. Returns true if one is not confirmed yet. */
static bool retry_confirms(struct dmring_mux *m)
{
	struct operation *op;

	while ((op = first_in(m, LINE_CONFIRMS))) {
		int ret = try_confirm(m, op);

		if (is_pending(ret))
			return true;
		if (ret || !op->is_flush)
			dmring_mux_finish(m, op, ret, why_of(ret));
		else
			move_to(m, op, LINE_TAKEN);
	}
	return false;
}

static void retry_flushes(struct dmring_mux *m)
{
	struct operation *op, *next;

	cds_list_for_each_entry_safe(op, next, &m->operations.lines[LINE_TAKEN], node) {
		int ret = try_flush_jobs(m, op);

		if (!is_pending(ret))
			dmring_mux_finish(m, op, ret, why_of(ret));
	}
}

/*
 * Pipelined jobs
 */

static int try_job(struct dmring_mux *m, const struct operation *op)
{
	return dmring_call_queue_with(m->r, op->name, op->data, op->len, 0, op->flags, -1,
				      op->headers);
}

static int begin_job(struct dmring_mux *m, struct operation *op, int timeout_ms)
{
	bool waits = (first_in(m, LINE_JOBS) || follows_change(m, op)) && op->len <= DMRING_MSG_MAX;
	struct operations *all = &m->operations;
	int ret;

	if (op->flags & DMRING_REQUEST_EACH)
		return dmring_fail(-EINVAL, "cannot pipeline a request to each server");

	ret = waits ? -EAGAIN : try_job(m, op);
	if (!is_pending(ret))
		return ret;

	op->deadline = deadline_in(timeout_ms);
	all->jobs_expire_at = earlier(all->jobs_expire_at, op->deadline);
	dmring_mux_wake_at(m, op->deadline);
	return await_send(m, op, !waits);
}

static int job_timed_out(struct dmring_mux *m)
{
	return dmring_connection_timed_out(m->r,
					   "the job was not sent in time; a queue may be full");
}

static void expire_jobs(struct dmring_mux *m, __u64 now)
{
	struct operations *all = &m->operations;
	struct operation *op, *next;

	all->jobs_expire_at = 0;
	cds_list_for_each_entry_safe(op, next, &all->lines[LINE_JOBS], node) {
		if (op->deadline && op->deadline <= now)
			dmring_mux_finish(m, op, -ETIMEDOUT, why_of(job_timed_out(m)));
		else
			all->jobs_expire_at = earlier(all->jobs_expire_at, op->deadline);
	}
}

/* Returns true if a job needs space. */
static bool retry_jobs(struct dmring_mux *m, __u64 now)
{
	struct operations *all = &m->operations;
	struct operation *op;

	if (all->jobs_expire_at && all->jobs_expire_at <= now)
		expire_jobs(m, now);
	dmring_mux_wake_at(m, all->jobs_expire_at);

	while ((op = first_in(m, LINE_JOBS)) && !follows_change(m, op)) {
		int ret = try_job(m, op);

		if (is_pending(ret))
			return true;
		dmring_mux_finish(m, op, ret, why_of(ret));
	}
	return false;
}

/*
 * Offers
 */

/* A wait that has failed is over too, because the services stay offered. */
static bool must_await_offers(struct dmring_mux *m, struct operation *op, __u64 now)
{
	if (dmring_connection_offers_known(m->r, &op->mark) != -EAGAIN)
		return false;

	dmring_mux_wake_at(m, dmring_next_offer_look(op->began, now));
	return true;
}

int dmring_mux_offer_wait(struct dmring_mux *mux, __u64 id)
{
	struct operation op = { .id = id, .line = LINE_OFFERS, .began = now_ns() };
	int ret = admit(mux, &op);

	if (!ret && must_await_offers(mux, &op, op.began))
		ret = dmring_mux_keep(mux, &op) ? DMRING_MUX_PENDING : no_memory();
	return dmring_mux_result(mux, ret);
}

/* They end in their order. */
static void retry_offers(struct dmring_mux *m, __u64 now)
{
	struct operation *op;

	while ((op = first_in(m, LINE_OFFERS)) && !must_await_offers(m, op, now))
		dmring_mux_finish(m, op, 0, "");
}

/*
 * Calls
 */

/* Begin @op with the arguments in @args. Returns 0 or -ENOMEM. */
static int begin_call(struct dmring_mux *m, struct operation *op, const struct operation *args)
{
	op->call = dmring_call_begin_with(m->r, args->name, args->data, args->len, op->id,
					  args->flags, left_ms(args->deadline), args->headers);
	if (!op->call)
		return no_memory();

	move_to(m, op, LINE_CALLS);
	dmring_mux_wake_at(m, deadline_in(dmring_until(m->r)));
	return 0;
}

static int start_call(struct dmring_mux *m, const struct operation *args)
{
	bool waits = (first_in(m, LINE_UNSENT_CALLS) || follows_change(m, args)) &&
		     args->len <= DMRING_MSG_MAX;
	struct operation bare = {
		.id = args->id, .line = LINE_UNSENT_CALLS, .name = args->name,
		.name_len = args->name_len, .deadline = args->deadline,
	};
	struct operation *op = dmring_mux_keep(m, waits ? args : &bare);
	int ret;

	if (!op)
		return no_memory();
	if (waits) {
		dmring_mux_wake_at(m, op->deadline);
		return DMRING_MUX_PENDING;
	}

	ret = begin_call(m, op, args);
	if (ret)
		dmring_mux_forget(m, op);
	return ret ?: DMRING_MUX_PENDING;
}

int dmring_mux_call(struct dmring_mux *mux, __u64 id, const char *service, const void *data,
		    size_t len, const char *headers, unsigned int flags, int timeout_ms)
{
	struct operation op = {
		.id = id, .line = LINE_UNSENT_CALLS, .name = service,
		.name_len = strlen(service) + 1, .data = data, .len = len, .headers = headers,
		.flags = flags,
	};

	if (flags & DMRING_MUX_PIPELINED) {
		op.line = LINE_JOBS;
		op.flags = (flags & ~DMRING_MUX_PIPELINED) | DMRING_REQUEST_ONE_WAY;
		return dmring_mux_result(mux, admit(mux, &op) ?: begin_job(mux, &op, timeout_ms));
	}

	op.deadline = deadline_in(timeout_ms);
	return dmring_mux_result(mux, admit(mux, &op) ?: start_call(mux, &op));
}

static void retry_calls(struct dmring_mux *m, __u64 now)
{
	struct operation *op, *next;

	cds_list_for_each_entry_safe(op, next, &m->operations.lines[LINE_UNSENT_CALLS], node) {
		if (op->deadline && op->deadline <= now)
			dmring_mux_finish(m, op, -ETIMEDOUT, AFTER_CHANGE_TEXT);
		else if (follows_change(m, op))
			dmring_mux_wake_at(m, op->deadline);
		else if (begin_call(m, op, op))
			dmring_mux_finish(m, op, -ENOMEM, dmring_why());
	}
}

const char *dmring_mux_called_service(struct dmring_mux *m)
{
	struct operation *op = first_in(m, LINE_CALLS) ?: first_in(m, LINE_UNSENT_CALLS) ?:
			       first_in(m, LINE_JOBS);

	return op ? op->name : NULL;
}

/* A call that has not ended is cancelled, and gets @error with the message @why. */
static void finish_call(struct dmring_mux *m, struct operation *op, int error, const char *why)
{
	struct dmring_result *call = op->call;
	struct parts p = { .head = { .type = DMRING_MUX_RESULT, .id = op->id } };
	bool is_cut = dmring_call_wait(call, 0);

	if (is_cut)
		dmring_call_cancel(call);
	if (is_cut && dmring_call_wait(call, 0))
		return;

	is_cut = is_cut && call->error == -ECANCELED;
	p.head.error = is_cut ? error : call->error;
	p.head.value = dmring_outcome(call->error, call->flags);
	p.headers = call->headers;
	p.head.headers_len = strlen(call->headers);
	p.name = call->code;
	p.head.name_len = strlen(call->code);

	/* A server that rejects a request may give its own text. */
	p.data = is_cut ? why : call->error && !call->len && !*call->code ? call->why : call->data;
	p.head.len = p.data == call->data ? call->len : strlen(p.data);
	dmring_mux_emit(m, &p);
	dmring_mux_forget(m, op);
}

/*
 * All kinds
 */

static void abort_operation(struct dmring_mux *m, struct operation *op, int error, const char *why)
{
	if (op->call)
		finish_call(m, op, error, why);
	else
		dmring_mux_finish(m, op, error, why);
}

static void give_up(struct dmring_mux *m, struct operation *op, int error, const char *why)
{
	/* The program gives up on these messages, so closing must not wait for them either. */
	if (op->line == LINE_CONFIRMS)
		dmring_connection_confirm(m->r, op->first, op->last, 0);

	abort_operation(m, op, error, why);
	wake_binding(m);
}

void dmring_mux_cancel(struct dmring_mux *mux, __u64 id)
{
	struct operation *op = dmring_mux_find(mux, id);

	if (op)
		give_up(mux, op, -ECANCELED, "the operation was cancelled");
}

/* Set this thread's error message to what @op is waiting for. Returns -ETIMEDOUT. */
static int timed_out(struct dmring_mux *m, const struct operation *op)
{
	if (op->line == LINE_CONFIRMS)
		return dmring_connection_timed_out(m->r, UNCONFIRMED_TEXT);
	if (op->line == LINE_CALLS)
		return dmring_connection_call_timed_out(op->call);
	if (op->line == LINE_OFFERS)
		return dmring_fail(-ETIMEDOUT, "other hosts do not know the services yet");
	if (op->line == LINE_CHANGES)
		return dmring_fail(-ETIMEDOUT,
				   "the subscription is not in effect yet; dmring-host may be stopped");
	if (op->line == LINE_UNSENT_CALLS || follows_change(m, op))
		return dmring_fail(-ETIMEDOUT, AFTER_CHANGE_TEXT);
	if (op->line == LINE_JOBS)
		return job_timed_out(m);
	if (op->line == LINE_TAKEN)
		return dmring_connection_timed_out(m->r, UNTAKEN_TEXT);
	if (op->is_flush)
		return dmring_connection_timed_out(m->r, "earlier messages are not sent yet");
	return dmring_connection_timed_out(m->r, "the message was not sent in time");
}

void dmring_mux_expire(struct dmring_mux *mux, __u64 id)
{
	struct operation *op = dmring_mux_find(mux, id);
	char why[WHY_SIZE];

	if (!op)
		return;

	/* The call is about to end by itself, with the ring's verdict on whether it has run. */
	if (op->call && op->deadline && op->deadline <= deadline_in(SAME_DEADLINE_MS))
		return;

	snprintf(why, sizeof(why), "%s", why_of(timed_out(mux, op)));
	give_up(mux, op, -ETIMEDOUT, why);
}

void dmring_mux_take_reply(struct dmring_mux *m, const struct dmring_msg *reply)
{
	struct dmring_mux_record notice = { .type = DMRING_MUX_RESULT, .id = reply->ref };
	struct operation *op = dmring_mux_find(m, reply->ref);

	if (op && op->call)
		finish_call(m, op, 0, "");
	else if (op)
		finish_change(m, op, reply);
	else if (m->inbox && reply->ref)
		dmring_mux_emit_text(m, notice, "");
}

bool dmring_mux_retry_operations(struct dmring_mux *m, __u64 now)
{
	bool needs_space = retry_messages(m);

	retry_calls(m, now);
	retry_offers(m, now);
	needs_space |= retry_jobs(m, now);
	needs_space |= retry_confirms(m);
	retry_flushes(m);
	return needs_space;
}

void dmring_mux_end_operations(struct dmring_mux *m)
{
	struct operation *op, *next;

	for (int line = 0; line < LINES; line++) {
		cds_list_for_each_entry_safe(op, next, &m->operations.lines[line], node)
			abort_operation(m, op, m->end, m->end_why);
	}
}

void dmring_mux_free_operations(struct dmring_mux *m)
{
	for (int line = 0; line < LINES; line++) {
		while (first_in(m, line))
			dmring_mux_forget(m, first_in(m, line));
	}
}
