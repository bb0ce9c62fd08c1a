// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the settings and the state of a connection, as the program changes and reads them
 *
 * Whatever talks to the ring runs without the lock, because dmring-host may be stopped.
 */
#include "background.h"
#include "backlog.h"
#include "changes.h"
#include "entry.h"
#include "service-limits.h"
#include "serving.h"
#include "settings.h"
#include "state.h"
#include "wait.h"
#include "wake.h"

/* If the ring is there, a function without a timeout works at once, also right after fork(). */
static int try_to_attach(struct connection *c)
{
	int ret = require_member(lock_connection(&c->r));

	if (ret == -EAGAIN) {
		if (c->r.flags & DMRING_LAZY)
			dmring_conn_try_once(c, 0);
		else
			dmring_conn_await_attempt(c, 0);
		ret = require_member(c);
	}
	return unlock_with(c, ret == -EAGAIN ? 0 : ret);
}

/* With DMRING_LAZY, a stopped dmring-host is like a missing one: the change applies later. */
static bool must_defer(struct connection *c)
{
	if (!(c->r.flags & DMRING_LAZY))
		return false;

	pthread_mutex_lock(&c->lock);
	return unlock_with(c, !c->settings.is_deferring && dmring_conn_is_host_stopped(c));
}

static void begin_deferring(struct connection *c)
{
	pthread_mutex_lock(&c->lock);
	c->settings.is_deferring = true;
	dmring_conn_wake(c, &c->background.waiter);
	pthread_mutex_unlock(&c->lock);
}

/* Sets *@member, which may be NULL. Unless this fails, end_change() must follow. */
static int begin_change(struct connection *c, struct dmring **member)
{
	int ret = try_to_attach(c);
	bool defers;

	if (ret)
		return ret;

	defers = must_defer(c);
	pthread_mutex_lock(&c->settings_lock);
	if (defers)
		begin_deferring(c);

	*member = pin_member(c);
	if (c->settings.is_deferring)
		*member = NULL;
	return 0;
}

/* A change that has come too late for the member applies to the next one. */
static int end_change(struct connection *c, int ret)
{
	unpin_member(c);
	pthread_mutex_unlock(&c->settings_lock);
	if (ret != -ENOTCONN)
		return ret;

	why_clear();
	return try_to_attach(c);
}

static int change(struct connection *c, enum setting_kind kind, const void *name, size_t len,
		  bool end, __u32 *number)
{
	struct dmring *member;
	int ret = begin_change(c, &member);

	if (ret)
		return ret;

	dmring_conn_apply_changes(c, member, SIZE_MAX);
	if (end)
		ret = dmring_conn_remove_setting(c, member, kind, name, len);
	else if (kind == SET_SERVICE && load_relaxed(&c->drain_until))
		ret = dmring_fail(-ESHUTDOWN, "cannot offer a service after dmring_drain()");
	else
		ret = dmring_conn_add_setting(c, member, kind, name, len, number);
	return end_change(c, ret);
}

int dmring_connection_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	return change(connection_of(r), flags & DMRING_PREFIX ? SET_PREFIX : SET_TOPIC, topic, len,
		      flags & DMRING_SUBSCRIBE_END, NULL);
}

int dmring_connection_subscribe_start(struct dmring *r, const void *topic, size_t len,
				      unsigned int flags, __u64 cookie)
{
	struct connection *c = lock_connection(r);
	int ret;

	if (has_ended(c))
		return unlock_with(c, dmring_conn_missing_member(c));

	ret = dmring_conn_start(c) ?: dmring_conn_queue_change(c, topic, len, flags, cookie);
	dmring_conn_wake(c, &c->background.waiter);
	return unlock_with(c, ret);
}

int dmring_connection_offer(struct dmring *r, const char *service, bool end, __u32 *number)
{
	int ret = change(connection_of(r), SET_SERVICE, service, strlen(service), end, number);
	struct connection *c = lock_connection(r);

	dmring_conn_show_paused(c);
	return unlock_with(c, ret);
}

int dmring_connection_status(struct dmring *r, __u32 state, __u32 progress, const char *text)
{
	struct dmring_member_status status = { .state = state, .progress = progress };
	struct connection *c = connection_of(r);
	struct dmring *member;
	int ret = begin_change(c, &member);

	if (ret)
		return ret;

	ret = member ? c->ops->status(member, state, progress, text) : 0;
	if (!ret || ret == -ENOTCONN) {
		memcpy(status.text, text, strlen(text));
		lock_connection(r);
		c->settings.has_status = true;
		c->settings.status = status;
		pthread_mutex_unlock(&c->lock);
	}
	return end_change(c, ret);
}

int dmring_connection_ballot(struct dmring *r, bool is_willing, unsigned int weight)
{
	struct connection *c = connection_of(r);
	struct dmring *member;
	int ret = begin_change(c, &member);

	if (ret)
		return ret;

	ret = member ? c->ops->ballot(member, is_willing, weight) : 0;
	if (!ret || ret == -ENOTCONN) {
		lock_connection(r);
		c->settings.has_ballot = true;
		c->settings.is_willing = is_willing;
		c->settings.weight = weight;
		pthread_mutex_unlock(&c->lock);
	}
	return end_change(c, ret);
}

/*
 * Questions to the member
 */

/* Returns the member or NULL. One of the next two functions must follow. */
static struct dmring *ask(struct dmring *r)
{
	struct connection *c = lock_connection(r);

	c->checked_at = 0;
	if (!has_ended(c))
		require_member(c);
	pthread_mutex_unlock(&c->lock);
	return pin_member(c);
}

static __u64 answer(struct dmring *r, __u64 value)
{
	unpin_member(connection_of(r));
	return value;
}

/* -ENOTCONN becomes @while_connecting, unless it is final. */
static int answer_or(struct dmring *r, int ret, int while_connecting)
{
	struct connection *c = connection_of(r);

	unpin_member(c);
	if (ret != -ENOTCONN)
		return ret;

	check_member(lock_connection(r));
	return unlock_with(c, dmring_fail(has_ended(c) ? ret : while_connecting, "%s", c->why));
}

int dmring_connection_statuses(struct dmring *r, __u64 *next, struct dmring_member_status *s,
			       unsigned int max)
{
	struct dmring *m = ask(r);

	return answer_or(r, m ? m->ops->statuses(m, next, s, max) : -ENOTCONN, -EAGAIN);
}

int dmring_connection_position(struct dmring *r, struct dmring_position *p)
{
	struct dmring *m = ask(r);

	return answer_or(r, m ? m->ops->position(m, p) : -ENOTCONN, -EAGAIN);
}

int dmring_connection_resign(struct dmring *r)
{
	struct dmring *m = ask(r);

	return answer_or(r, m ? m->ops->resign(m) : -ENOTCONN, -EPERM);
}

static __u64 count_reconnects(struct dmring *r)
{
	struct connection *c = lock_connection(r);
	__u64 members = c->members;

	pthread_mutex_unlock(&c->lock);
	return members ? members - 1 : 0;
}

uint64_t dmring_reconnects(struct dmring *r)
{
	return r && is_connection(r) ? count_reconnects(r) : 0;
}

/* Its reader misses messages, and learns that only afterwards. */
static bool is_being_restored(struct dmring *r)
{
	struct connection *c = lock_connection(r);

	return unlock_with(c, !is_ready(c) && !is_dormant(c));
}

/* A new member has lost all that the last one held, and a new ring counts from the start. */
int dmring_connection_quorum(struct dmring *r, struct dmring_quorum *q)
{
	struct dmring *m = ask(r);
	int ret = m && !is_being_restored(r) ? m->ops->quorum(m, q) : -ENOTCONN;

	if (!q->fence_ms)
		q->fence_ms = DMRING_FENCE_MS(0);
	q->generation += count_reconnects(r) << 20;
	return answer_or(r, ret, -ENOLINK);
}

bool dmring_connection_lacks_quorum(struct dmring *r)
{
	struct connection *c = lock_connection(r);

	return unlock_with(c, dmring_conn_lacks_quorum(c));
}

int dmring_connection_state(struct dmring *r)
{
	int ret = answer_or(r, ask(r) ? 0 : -ENOTCONN, -EAGAIN);

	return !ret ? DMRING_STATE_ATTACHED :
	       ret == -EAGAIN ? DMRING_STATE_CONNECTING : DMRING_STATE_DETACHED;
}

int dmring_connection_reason(struct dmring *r)
{
	struct connection *c = lock_connection(r);

	check_member(c);
	return unlock_with(c, c->reason);
}

/* The counters are those of the present member. */
__u64 dmring_connection_sent(struct dmring *r)
{
	struct dmring *m = pin_member(connection_of(r));

	return answer(r, m ? m->ops->sent(m) : 0);
}

__u64 dmring_connection_stable(struct dmring *r)
{
	struct dmring *m = pin_member(connection_of(r));

	return answer(r, m ? m->ops->stable(m) : 0);
}

int dmring_connection_lag_limit_ms(struct dmring *r)
{
	struct connection *c = lock_connection(r);
	__u32 limit = c->kernel ? load_relaxed(&c->kernel->s.group->lag_ms) : 0;

	return unlock_with(c, r->flags & DMRING_NO_LAG_LIMIT ? 0 : limit);
}

void dmring_connection_set_buffered(struct dmring *r, __u32 count, __u64 since)
{
	struct connection *c = lock_connection(r);

	if (c->kernel)
		dmring_conn_set_queued(c, count, since);
	pthread_mutex_unlock(&c->lock);
}

__u64 dmring_connection_dropped(struct dmring *r)
{
	struct connection *c = lock_connection(r);
	__u64 count = c->member ? c->ops->dropped(c->member) + c->backlog.dropped : 0;

	pthread_mutex_unlock(&c->lock);
	return count;
}

__u64 dmring_connection_rejected(struct dmring *r)
{
	struct dmring *m = pin_member(connection_of(r));

	return answer(r, m ? m->ops->rejected(m) : 0);
}

__u32 dmring_connection_max_msg(struct dmring *r)
{
	struct dmring *m = pin_member(connection_of(r));

	return answer(r, m ? m->ops->max_msg(m) : DMRING_MSG_MAX);
}

int dmring_connection_in_office(struct dmring *r)
{
	struct dmring *m = ask(r);

	return answer(r, m && m->ops->in_office(m));
}

void dmring_connection_update_weight(struct dmring *r)
{
	struct connection *c = lock_connection(r);

	if (c->member)
		update_member_weight(c->member);
	pthread_mutex_unlock(&c->lock);
}

void dmring_connection_set_service_full(struct dmring *r, __u32 service, bool is_full)
{
	struct connection *c = lock_connection(r);

	if (dmring_conn_set_service_full(c, service, is_full))
		dmring_conn_notify(c);
	pthread_mutex_unlock(&c->lock);
}
