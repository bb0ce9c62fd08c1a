// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: messages, replies and confirmations on a connection
 *
 * Without a member, a connection behaves like one whose input space is full.
 */
#include "background.h"
#include "batch.h"
#include "descriptor.h"
#include "entry.h"
#include "loopback.h"
#include "reported.h"
#include "send.h"
#include "serving.h"
#include "state.h"
#include "wait.h"

#define TAKEN_MS	1	/* between looks whether the ring has taken the one-way requests */
#define TAKEN_MAX_MS	20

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

/* Move the calling thread to the front of the senders. Returns 0 or -ENOMEM. */
static __attribute((noinline)) int find_sender(struct senders *s)
{
	struct sender self = { .thread = pthread_self() };
	size_t i = 0;

	while (i < s->count && !pthread_equal(s->all[i].thread, self.thread))
		i++;

	if (i == s->count) {
		struct sender *more = reallocarray(s->all, s->count + 1, sizeof(*more));

		if (!more)
			return dmring_fail(-ENOMEM, "cannot send or flush: out of memory");
		s->all = more;
		s->all[s->count++] = self;
	}

	self = s->all[i];
	s->all[i] = s->all[0];
	s->all[0] = self;
	return 0;
}

static inline int become_sender(struct connection *c)
{
	struct senders *s = &c->senders;

	return s->count && pthread_equal(s->all->thread, pthread_self()) ? 0 : find_sender(s);
}

/* -ECONNRESET reports a loss to this thread, so its next flush must not. */
static __attribute((cold)) int failed_message(struct connection *c, int ret, size_t len)
{
	if (ret == -ECONNRESET) {
		c->senders.all->first = 0;
		note_reported_loss(c);
	}
	return dmring_conn_failed_send(c, ret, len);
}

/* If the member is lost now, the next send or flush reports that. */
static inline int after_message(struct connection *c, bool is_submitted, bool rings)
{
	if (!c->senders.all->first)
		c->senders.all->first = tally_of(c)->accepted;

	if (!rings)
		store_relaxed(&c->is_unsubmitted, true);
	else if (!is_submitted && c->ops->submit_later(c->member) == -ENOTCONN)
		dmring_conn_lose(c);
	return has_ended(c) ? dmring_conn_missing_member(c) : 0;
}

static __always_inline int put_message(struct dmring *r, const void *topic, size_t topic_len,
				       const void *data, size_t len, __u32 headers, bool may_ring)
{
	struct connection *c = lock_connection(r);
	int ret = require_member(c) ?: become_sender(c) ?:
		  c->ops->send(c->member, topic, topic_len, data, len, headers);

	if (ret < 0)
		return unlock_with(c, failed_message(c, ret, topic_len ? 0 : len));
	return unlock_with(c, after_message(c, ret, may_ring && needs_doorbell(r, topic_len)));
}

int dmring_connection_send(struct dmring *r, const void *topic, size_t topic_len, const void *data,
			   size_t len, __u32 headers)
{
	return put_message(r, topic, topic_len, data, len, headers, true);
}

int dmring_connection_submit(struct dmring *r)
{
	struct connection *c = connection_of(r);

	if (!load_relaxed(&c->is_unsubmitted) && !load_relaxed(&c->batch.is_deferred))
		return 0;

	lock_connection(r);
	dmring_conn_submit(c);
	return unlock_with(c, has_ended(c) ? dmring_conn_missing_member(c) : 0);
}

/*
 * Reservations are private memory, because the member may be replaced before the commit.
 */

void dmring_connection_discard(struct dmring *r)
{
	free(connection_of(r)->reserved);
	connection_of(r)->reserved = NULL;
}

int dmring_connection_reserve(struct dmring *r, size_t len, void **buf)
{
	struct connection *c = lock_connection(r);
	int ret = require_member(c) ?: become_sender(c) ?:
		  c->ops->reserve(c->member, len, buf);

	if (ret)
		return unlock_with(c, failed_message(c, ret, len));
	c->ops->discard(c->member);
	pthread_mutex_unlock(&c->lock);

	dmring_connection_discard(r);
	c->reserved = malloc(len ?: 1);
	*buf = c->reserved;
	return *buf ? 0 : dmring_fail(-ENOMEM, "the reservation has failed: out of memory");
}

int dmring_connection_commit(struct dmring *r, size_t len)
{
	return put_message(r, NULL, 0, connection_of(r)->reserved, len, 0, false);
}

/* The client of a lost member's request has its error already, so that reply is simply late. */
static inline int put_reply(struct connection *c, const struct dmring_in_reply *p, const void *data,
			    size_t len)
{
	if (c->serving.is_inherited)
		return dmring_fail(-EPERM,
				   "cannot reply: the request belongs to the parent process; reply there");

	if (p->error && dmring_conn_is_too_late(c, p->cap))
		return has_ended(c) ? dmring_conn_missing_member(c) : 0;

	if (p->cap & LOOPBACK_CAP) {
		dmring_conn_reply_to_own(c, p, data, len);
	} else if (c->member) {
		int ret = c->ops->reply(c->member, p, data, len);

		if (ret != -ENOTCONN)
			return ret;
		dmring_conn_lose(c);
	}
	return has_ended(c) ? dmring_conn_missing_member(c) : 0;
}

/* The member knows only its last failed send, so the request keeps what its reply lacks. */
static __attribute((cold)) int failed_reply(struct connection *c, __u64 cap, int ret, size_t len)
{
	bool is_blocked = ret == -EAGAIN && c->kernel && room_for(c, len) == DMRING_ROOM_REPLY;

	dmring_conn_mark_blocked(c, cap, is_blocked);
	return dmring_conn_failed_send(c, ret, len);
}

static bool is_served_job(const struct connection *c, __u64 cap)
{
	const struct served *request = dmring_conn_find_served(c, cap);

	return request && request->is_job;
}

int dmring_connection_reply(struct dmring *r, const struct dmring_in_reply *p, const void *data,
			    size_t len)
{
	struct connection *c = lock_connection(r);
	int ret = put_reply(c, p, data, len);

	if (ret && ret != -ESTALE)
		return unlock_with(c, failed_reply(c, p->cap, ret, len));

	if (c->prefetch.count && is_served_job(c, p->cap))
		dmring_conn_submit_job_end(c);
	else
		submit_unless_batching(c);

	if (!(p->flags & DMRING_REPLY_MORE))
		dmring_conn_end_serving(c, p->cap);
	else
		dmring_conn_mark_blocked(c, p->cap, false);
	if (c->drain_step != DRAIN_NONE || c->loopback.count || p->cap & LOOPBACK_CAP)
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

int dmring_conn_await_outcome(struct connection *c, __u64 first, __u64 last, int timeout_ms)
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
	return waited && waited != -ETIMEDOUT ? waited :
	       c->ops->timed_out(c->member, UNCONFIRMED_TEXT);
}

/* The program gets @ret, which this returns. */
static int report_outcome(struct connection *c, __u64 first, __u64 last, int ret)
{
	if (ret == -ETIMEDOUT || ret == -ETIME)
		note_reported_timeout(c, first, last);
	else if (ret == -ECONNRESET || ret == -ENOTCONN)
		note_reported_loss(c);
	return ret;
}

static int confirm(struct connection *c, __u64 first, __u64 last, int timeout_ms)
{
	int ret = dmring_conn_await_outcome(c, first, last, timeout_ms);

	return report_outcome(c, first, last, ret);
}

static bool is_over(struct connection *c, const struct waiter *w)
{
	(void)w;
	return has_ended(c);
}

/* The ring takes a request at once unless its queue is full, and wakes nobody for that. */
int dmring_conn_await_one_way(struct connection *c, int *timeout_ms)
{
	__u64 count = c->one_way_sent, members = c->members, end = deadline_in(*timeout_ms);
	int pause_ms = TAKEN_MS, ret = -ETIMEDOUT;

	while (c->members == members && !dmring_conn_has_taken(c, count)) {
		struct waiter w = waiter_for(c, is_over, 0, pause_ms);

		if (ret != -ETIMEDOUT)
			return ret;
		if (!left_ms(end))
			return dmring_fail(-ETIMEDOUT,
					   "the ring has not taken all one-way requests yet; their service's queue may be full");

		w.deadline = earlier(w.deadline, end);
		ret = dmring_conn_wait(c, &w);
		check_member(c);
		pause_ms = pause_ms < TAKEN_MAX_MS ? 2 * pause_ms : pause_ms;
	}

	*timeout_ms = left_ms(end);
	return 0;
}

bool dmring_connection_has_taken(struct dmring *r, __u64 *mark)
{
	struct connection *c = lock_connection(r);

	check_member(c);
	dmring_conn_submit(c);

	/* A new member counts from 0, and the earlier one's loss is in one_way_losses. */
	if (!*mark || *mark > c->one_way_sent)
		*mark = c->one_way_sent;
	return unlock_with(c, dmring_conn_has_taken(c, *mark));
}

uint64_t dmring_one_way_losses(struct dmring *r)
{
	struct connection *c;
	__u64 count;

	if (dmring_check_handle(r) || !is_connection(r))
		return 0;

	c = lock_connection(r);
	count = dmring_conn_one_way_losses(c);
	pthread_mutex_unlock(&c->lock);
	return count;
}

int dmring_one_way_wait(struct dmring *r, int timeout_ms)
{
	int ret = check_connection(r, __func__);
	struct connection *c;

	if (ret)
		return ret;

	c = lock_connection(r);
	check_member(c);
	dmring_conn_submit(c);
	return unlock_with(c, dmring_conn_await_one_way(c, &timeout_ms));
}

int dmring_one_way_check(struct dmring *r, uint64_t losses)
{
	int ret = check_connection(r, __func__);
	struct connection *c;

	if (ret)
		return ret;

	c = lock_connection(r);
	if (dmring_conn_one_way_losses(c) == losses)
		return unlock_with(c, 0);

	c->reported_losses = c->one_way_losses;
	return unlock_with(c, dmring_fail(-ECONNRESET, ONE_WAY_LOST_TEXT));
}

int dmring_conn_expect_losses(struct connection *c)
{
	int ret = become_sender(c);

	if (!ret && !c->senders.all->next_loss)
		c->senders.all->next_loss = dmring_conn_one_way_losses(c) + 1;
	return ret;
}

/* The ring does not say whose request it has lost, and a request can wait beyond a flush. */
static int report_undelivered(struct connection *c)
{
	__u64 count = dmring_conn_one_way_losses(c);
	struct sender *self = c->senders.all;

	if (count < earlier(self->next_loss, c->reported_losses + 1))
		return 0;

	c->reported_losses = count;
	if (self->next_loss)
		self->next_loss = count + 1;
	return dmring_fail(-ECONNRESET, ONE_WAY_LOST_TEXT);
}

static int flush(struct connection *c, __u64 last, int timeout_ms)
{
	int ret = c->one_way_sent ? dmring_conn_await_one_way(c, &timeout_ms) : 0;

	if (ret == -ETIMEDOUT || ret == -ETIME)
		note_all_reported(c);
	if (!ret)
		ret = become_sender(c);
	if (ret)
		return ret;

	ret = confirm(c, earlier(c->senders.all->first, dmring_conn_unflushed(c)), last,
		      timeout_ms);
	if (ret && ret != -ECONNRESET)
		return ret;

	/* The thread is among the senders by now, so this cannot fail. */
	become_sender(c);
	c->senders.all->first = 0;
	if (tally_of(c)->flushed < last)
		tally_of(c)->flushed = last;
	return report_undelivered(c) ?: ret;
}

int dmring_connection_confirm(struct dmring *r, __u64 first, __u64 last, int timeout_ms)
{
	struct connection *c = lock_connection(r);

	check_member(c);
	dmring_conn_submit(c);
	return unlock_with(c, first ? confirm(c, first, last, timeout_ms) :
				      flush(c, last, timeout_ms));
}

int dmring_connection_try_confirm(struct dmring *r, __u64 first, __u64 last)
{
	struct connection *c = lock_connection(r);
	int ret;

	check_member(c);
	dmring_conn_submit(c);

	ret = dmring_conn_await_outcome(c, first, last, 0);
	return unlock_with(c, ret == -ETIMEDOUT ? ret : report_outcome(c, first, last, ret));
}

__u64 dmring_connection_accepted(struct dmring *r)
{
	struct connection *c = lock_connection(r);
	__u64 count = c->member ? c->ops->accepted(c->member) : c->tally.accepted;

	pthread_mutex_unlock(&c->lock);
	return count;
}

int dmring_connection_timed_out(struct dmring *r, const char *what)
{
	struct connection *c = lock_connection(r);

	return unlock_with(c, c->member ? c->ops->timed_out(c->member, what) :
					  timed_out_without_ring(c));
}
