// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: messages, replies and confirmations on a connection
 *
 * Without a member, a connection behaves like one whose input space is full.
 */
#include "connection.h"

static void show_blocked(struct connection *c, const struct needs *needs)
{
	if (c->descriptor.ours < 0)
		return;

	dmring_conn_show_blocked(c, needs);
	dmring_conn_review(c);
}

int dmring_conn_failed_send(struct connection *c, int ret, size_t len)
{
	if (ret == -ENOTCONN && c->member) {
		dmring_conn_lose(c);
		ret = dmring_conn_missing_member(c);
	}

	if (ret == -EAGAIN)
		show_blocked(c, &(struct needs){ .what = NEED_SPACE, .room = room_for(c, len) });
	return ret;
}

/* If the member is lost now, the next send or flush reports that. */
static int after_message(struct connection *c, int ret, size_t len, bool rings)
{
	if (ret < 0)
		return dmring_conn_failed_send(c, ret, len);

	if (!rings)
		store_relaxed(&c->is_unsubmitted, true);
	else if (!ret && dmring_message_doorbell(c->member))
		dmring_conn_lose(c);
	return c->is_final ? dmring_conn_missing_member(c) : 0;
}

static int put_message(struct dmring *r, const void *data, size_t len, bool rings)
{
	struct connection *c = lock_connection(r);
	int ret = require_member(c) ?: c->member->ops->send(c->member, data, len);

	return unlock_with(c, after_message(c, ret, len, rings));
}

static int send_message(struct dmring *r, const void *data, size_t len)
{
	return len > DMRING_MSG_MAX ? -EMSGSIZE : put_message(r, data, len, true);
}

static int publish(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		   size_t len)
{
	struct connection *c = lock_connection(r);
	int ret = require_member(c) ?:
		  c->member->ops->publish(c->member, topic, topic_len, data, len);

	return unlock_with(c, after_message(c, ret, 0, !(r->flags & DMRING_BATCH)));
}

static int submit(struct dmring *r)
{
	struct connection *c = connection_of(r);

	if (!load_relaxed(&c->is_unsubmitted))
		return 0;

	lock_connection(r);
	dmring_conn_submit(c);
	return unlock_with(c, c->is_final ? dmring_conn_missing_member(c) : 0);
}

/*
 * Reservations are private memory, because the member may be replaced before the commit.
 */

static void discard(struct dmring *r)
{
	free(connection_of(r)->reserved);
	connection_of(r)->reserved = NULL;
}

static int reserve(struct dmring *r, size_t len, void **buf)
{
	struct connection *c = lock_connection(r);
	int ret = require_member(c) ?: c->member->ops->reserve(c->member, len, buf);

	if (ret)
		return unlock_with(c, dmring_conn_failed_send(c, ret, len));
	c->member->ops->discard(c->member);
	pthread_mutex_unlock(&c->lock);

	discard(r);
	c->reserved = malloc(len ?: 1);
	*buf = c->reserved;
	return *buf ? 0 : dmring_fail(-ENOMEM, "cannot reserve a message: out of memory");
}

static int commit(struct dmring *r, size_t len)
{
	return put_message(r, connection_of(r)->reserved, len, false);
}

/* The client of a lost member's request has its error already, so that reply is simply late. */
static int reply(struct dmring *r, const struct dmring_in_reply *p, const void *data, size_t len)
{
	struct connection *c = lock_connection(r);
	int ret = c->member ? c->member->ops->reply(c->member, p, data, len) : -ENOTCONN;

	if (ret == -ENOTCONN) {
		if (c->member)
			dmring_conn_lose(c);
		ret = c->is_final ? dmring_conn_missing_member(c) : 0;
	}
	if (ret && ret != -ESTALE)
		return unlock_with(c, dmring_conn_failed_send(c, ret, len));

	submit_unless_batching(c);
	if (!(p->flags & DMRING_REPLY_MORE))
		dmring_conn_end_serving(c, p->cap);
	if (c->drain_step != DRAIN_NONE)
		dmring_conn_notify(c);
	return unlock_with(c, ret);
}

/*
 * Confirmations
 */

static bool is_decided(struct connection *c, const struct waiter *w)
{
	return dmring_conn_is_writable(c, &w->needs);
}

static int await_outcome(struct connection *c, __u64 first, __u64 last, int timeout_ms)
{
	struct waiter w = waiter_for(c, is_decided, NEED_CONFIRM, timeout_ms);
	int ret = dmring_conn_outcome(c, first, last), waited;

	if (ret != -EAGAIN)
		return ret;

	w.needs.last = last;
	store_relaxed(&c->is_unsubmitted, true);	/* a stream has no doorbells */
	waited = dmring_conn_wait(c, &w);
	ret = dmring_conn_outcome(c, first, last);
	if (ret != -EAGAIN)
		return ret;

	if (!timeout_ms)
		show_blocked(c, &w.needs);
	return waited == -EINTR ? waited : dmring_fail(-ETIMEDOUT, UNCONFIRMED_TEXT);
}

static int confirm(struct dmring *r, __u64 first, __u64 last, int timeout_ms)
{
	struct connection *c = lock_connection(r);
	struct dmring_tally *tally;
	int ret;

	check_member(c);
	dmring_conn_submit(c);
	ret = await_outcome(c, first ?: dmring_conn_unflushed(c), last, timeout_ms);

	tally = tally_of(c);
	if (!first && (!ret || ret == -ECONNRESET) && tally->flushed < last)
		tally->flushed = last;
	return unlock_with(c, ret);
}

static __u64 accepted(struct dmring *r)
{
	struct connection *c = lock_connection(r);
	__u64 count = c->member ? c->member->ops->accepted(c->member) : c->tally.accepted;

	pthread_mutex_unlock(&c->lock);
	return count;
}

void dmring_conn_send_ops(struct dmring_ops *ops)
{
	ops->send = send_message;
	ops->publish = publish;
	ops->submit = submit;
	ops->submit_later = submit;
	ops->reserve = reserve;
	ops->commit = commit;
	ops->discard = discard;
	ops->reply = reply;
	ops->confirm = confirm;
	ops->accepted = accepted;
}
