// SPDX-License-Identifier: GPL-2.0-or-later
/* A ring member in the libev loop */
#include "member.h"

#define READ_BATCH		1024	/* messages per wake-up, so that other watchers can run */
#define RETRY_S		0.25
#define PARCEL_HEADER	64	/* bytes of max_msg that a call between hosts needs for itself */

const char *member_strerror(int err)
{
	return dmring_why()[0] ? dmring_why() : dmring_strerror(err);
}

void member_cancel(struct member *m, struct confirmation *c)
{
	if (g_steal_pointer(&c->link.data))
		g_queue_unlink(&m->confirmations, &c->link);
}

static void check_confirmations(struct member *m)
{
	char reason[2 * DMRING_WHY_SIZE];
	struct confirmation *c;
	int err;

	while ((c = g_queue_peek_head(&m->confirmations))) {
		err = dmring_confirm(m->r, c->first, c->last, 0);
		if (err == -ETIMEDOUT && now() < c->deadline) {
			ev_io_start(EV_DEFAULT, &m->confirmable);
			timer_set(&m->overdue, c->deadline - now());
			return;
		}
		g_strlcpy(reason, member_strerror(err), sizeof(reason));
		member_cancel(m, c);
		c->done(c, err ? reason : NULL);
	}
	ev_io_stop(EV_DEFAULT, &m->confirmable);
	ev_timer_stop(EV_DEFAULT, &m->overdue);
}

static void on_confirmable(struct ev_loop *loop, struct ev_io *w, int events)
{
	check_confirmations(container_of(w, struct member, confirmable));
}

static void on_overdue(struct ev_loop *loop, struct ev_timer *w, int events)
{
	check_confirmations(container_of(w, struct member, overdue));
}

void member_confirm(struct member *m, struct confirmation *c, double timeout)
{
	c->last = dmring_accepted(m->r);
	c->deadline = now() + timeout;
	c->link.data = c;
	g_queue_push_tail_link(&m->confirmations, &c->link);
	if (m->confirmations.length == 1)
		check_confirmations(m);
}

void member_detach(struct member *m)
{
	struct confirmation *c;

	if (!m->r)
		return;
	while ((c = g_queue_peek_head(&m->confirmations))) {
		member_cancel(m, c);
		c->done(c, "this process has left the ring; the outcome is unknown");
	}
	check_confirmations(m);
	ev_io_stop(EV_DEFAULT, &m->readable);
	ev_io_stop(EV_DEFAULT, &m->writable);
	ev_prepare_stop(EV_DEFAULT, &m->submit);
	dmring_detach(m->r);
	m->r = NULL;
}

static const char *loss_reason(const struct member *m, int err)
{
	if (err == -EOVERFLOW)
		return "the ring skipped messages that were not read in time";
	return err == -ENOTCONN ? dmring_reason_str(dmring_reason(m->r)) : dmring_strerror(err);
}

static void handle_loss(struct member *m, int err)
{
	const char *reason = loss_reason(m, err);

	member_detach(m);
	if (m->ring)
		timer_set(&m->retry, 0);
	if (m->ops->lost)
		m->ops->lost(m, reason);
}

static void log_losses(const struct dmring_ev *ev)
{
	if (ev->what == DMRING_EV_LOST)
		log_err("this host was cut off from the ring: %llu messages may have been lost",
			ev->arg2 - ev->arg + 1);
	if (ev->what == DMRING_EV_REJECTED && ev->reason != ESTALE)
		log_err("the ring rejected a message of %llu bytes: %s", ev->arg,
			dmring_strerror(ev->reason));
}

bool member_read(struct member *m)
{
	struct dmring_msg msg;
	int i, err = 0;
	bool has_more;

	for (i = 0; !err && i < READ_BATCH; i++) {
		err = dmring_peek(m->r, &msg);
		if (!err && msg.type == DMRING_REC_EVENT)
			log_losses(msg.data);
		if (!err && m->ops->message)
			err = m->ops->message(m, &msg);
	}
	has_more = !err;
	if (!err || err == -EAGAIN)
		err = dmring_release(m->r);
	if (err)
		handle_loss(m, err);
	return has_more;
}

static void on_readable(struct ev_loop *loop, struct ev_io *w, int events)
{
	member_read(container_of(w, struct member, readable));
}

static void on_writable(struct ev_loop *loop, struct ev_io *w, int events)
{
	struct member *m = container_of(w, struct member, writable);

	ev_io_stop(loop, w);
	m->ops->writable(m);
}

/* One doorbell per loop iteration. If it fails, on_readable() gets the same error next. */
static void on_submit(struct ev_loop *loop, struct ev_prepare *w, int events)
{
	dmring_submit(container_of(w, struct member, submit)->r);
}

static void watch(struct member *m)
{
	ev_io_init(&m->readable, on_readable, dmring_fd(m->r), EV_READ);
	ev_io_init(&m->writable, on_writable, dmring_fd(m->r), EV_WRITE);
	ev_io_init(&m->confirmable, on_confirmable, dmring_fd(m->r), EV_WRITE);
	ev_init(&m->overdue, on_overdue);
	ev_prepare_init(&m->submit, on_submit);
	ev_io_start(EV_DEFAULT, &m->readable);
	ev_prepare_start(EV_DEFAULT, &m->submit);
}

int member_attach(struct member *m, const char *ring)
{
	const struct dmring_opts opts = {
		.size = sizeof(opts), .flags = m->ops->flags | DMRING_EVENTS,
		.in_size = m->ops->space, .out_size = m->ops->space,
	};
	int err;

	if (m->r)
		return 0;
	err = dmring_attach(&m->r, ring, &opts);
	if (!err)
		watch(m);
	if (!err && m->ops->attached)
		err = m->ops->attached(m);
	if (err) {
		g_strlcpy(m->reason, member_strerror(err), sizeof(m->reason));
		member_detach(m);
	}
	return err;
}

static void on_retry(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct member *m = container_of(w, struct member, retry);
	int err = member_attach(m, m->ring);

	if (err && err != m->logged_err)
		log_err("%s; retrying", m->reason);
	if (!err && m->logged_err)
		log_info("attached to ring %s", m->ring);
	m->logged_err = err;
	if (err)
		timer_set(w, RETRY_S);
}

void member_auto_attach(struct member *m, const char *ring)
{
	m->ring = ring;
	ev_init(&m->retry, on_retry);
	on_retry(EV_DEFAULT, &m->retry, 0);
}

void member_wait_writable(struct member *m)
{
	ev_io_start(EV_DEFAULT, &m->writable);
	/* The failed send has made the descriptor wait for space, and not for the confirmation. */
	if (m->confirmations.length)
		invoke_soon(&m->confirmable);
}

size_t member_call_max(const struct member *m)
{
	size_t max = MAX(dmring_max_msg(m->r), 2 * PARCEL_HEADER);

	return MIN(max - PARCEL_HEADER, DMRING_DIRECT_MAX);
}

/* The ring reports the failure to the caller, at the request's deadline at the latest. */
static void log_reply_error(int err)
{
	if (err)
		log_err("cannot send a reply: %s", member_strerror(err));
}

void member_reply(struct member *m, __u64 cap, const void *data, size_t len)
{
	if (cap)
		log_reply_error(dmring_reply(m->r, cap, data, len));
}

void member_refuse(struct member *m, __u64 cap, int error, const char *reason)
{
	if (cap)
		log_reply_error(dmring_refuse_why(m->r, cap, error, reason));
}
