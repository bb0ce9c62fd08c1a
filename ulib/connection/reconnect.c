// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: giving a connection a new member
 *
 * Threads: the background thread. These functions release the lock while they talk to the ring,
 * because dmring-host may be stopped.
 */
#include <stdio.h>

#include "../backoff.h"
#include "alarm.h"
#include "changes.h"
#include "descriptor.h"
#include "inbox.h"
#include "reconnect.h"
#include "service-limits.h"
#include "serving.h"
#include "settings.h"
#include "state.h"
#include "wake.h"

#define DENIED_MS	10000	/* an error that needs an administrator is final after so long */
#define SERVERS_MS	5000	/* how much later than its client a server may attach */

static const struct dmring_backoff retries = {
	.min_ms = 10, .max_ms = 500, .factor = 2, .step_ms = 10,
};

/* Leaving an in-process ring needs memory, and its senders would wait for a member that stays. */
static void free_member(struct dmring *member)
{
	while (member->ops->free(member, false))
		usleep(retries.min_ms * 1000);
}

/* Without the lock. Pairs with pin_member(): whoever is not counted yet finds no member. */
static void await_users(struct connection *c)
{
	__u32 users = __atomic_or_fetch(&c->users, USERS_AWAITED, __ATOMIC_SEQ_CST);

	while (users != USERS_AWAITED) {
		dmring_futex_wait(&c->users, users, 0);
		users = load_acquire(&c->users);
	}
	__atomic_and_fetch(&c->users, ~USERS_AWAITED, __ATOMIC_RELAXED);
}

void dmring_conn_free_lost_member(struct connection *c)
{
	struct dmring *member = c->background.to_free;

	pthread_mutex_unlock(&c->lock);
	await_users(c);
	pthread_mutex_lock(&c->lock);

	/* Until here, a child of fork() has to close the member's descriptors. */
	c->background.to_free = NULL;
	pthread_mutex_unlock(&c->lock);
	free_member(member);
	pthread_mutex_lock(&c->lock);
}

/* Is the ring, the daemon or the module missing, or did one of them end during the attempt? */
static bool is_absent(int error)
{
	return error == -ENOENT || error == -ENXIO || error == -ENODEV || error == -ENOTCONN ||
	       error == -ECONNRESET || error == -EPIPE;
}

static bool is_shortage(int error)
{
	return error == -ENOMEM || error == -ENOBUFS || error == -EMFILE || error == -ENFILE ||
	       error == -EUSERS || error == -ENOSPC || error == -EAGAIN;
}

static bool is_hopeless(struct connection *c, int error)
{
	struct background *b = &c->background;

	if (c->members && c->r.flags & DMRING_NO_RECONNECT)
		return true;
	if (!c->members && !b->attempts)
		return !is_absent(error);
	if (is_absent(error) || is_shortage(error)) {
		b->denied_since = 0;
		return false;
	}

	b->denied_since = b->denied_since ?: now_ns();
	return now_ns() - b->denied_since >= DENIED_MS * 1000000ULL;
}

/* The jitter keeps the members of a restarted daemon from coming all at once. */
static void schedule_retry(struct background *b)
{
	__u64 half = dmring_back_off(&retries, &b->backoff_ms) / 2;
	__u64 now = now_ns();

	b->retry_at = now + half + now * 2654435761U % half;
}

/* The reader must not take the silence for a quiet ring. Without memory, the next attempt tells. */
static void announce_outage(struct connection *c)
{
	struct background *b = &c->background;

	/* A program that reads only after the ring is back must not find this gap. */
	if (!c->outage_at || !c->reads_in_outage || c->member || has_ended(c))
		return;
	if (left_ms(c->outage_at)) {
		b->retry_at = earlier(b->retry_at, c->outage_at);
		return;
	}

	if (!dmring_conn_push_event(c, DMRING_EV_GAP, DMRING_GAP_DISCONNECTED, false))
		return;
	container_of(c->inbox.items.prev, struct item, node)->is_claimed = true;
	c->outage_at = 0;
	dmring_conn_show_readable(c, true);
}

/* A reader that has not looked during the outage needs only the gap at its end. */
static void end_outage(struct connection *c)
{
	struct item *item, *next;

	c->outage_at = 0;
	c->reads_in_outage = false;
	cds_list_for_each_entry_safe(item, next, &c->inbox.items, node) {
		if (is_event(item, DMRING_EV_GAP) &&
		    ((struct dmring_ev *)item->data)->reason == DMRING_GAP_DISCONNECTED)
			dmring_conn_discard(c, item);
	}
}

static void end_attempt(struct connection *c, int error, const char *why)
{
	struct background *b = &c->background;

	if (error) {
		c->error = error;
		snprintf(c->why, sizeof(c->why), "%s", why);
		schedule_retry(b);
		if (is_hopeless(c, error))
			dmring_conn_end(c);
		announce_outage(c);
	} else {
		b->backoff_ms = 0;
		b->denied_since = 0;
	}

	b->attempts++;
	dmring_conn_wake_all(c);
}

/* The gap comes after the records of earlier members, and before those of this one. */
static int begin_reading(struct connection *c)
{
	struct item *gap, *item;

	if (c->owes_gap) {
		if (!dmring_conn_push_event(c, DMRING_EV_GAP, DMRING_GAP_RECONNECTED, false))
			return dmring_fail(-ENOMEM, "cannot attach again: out of memory");

		gap = container_of(c->inbox.items.prev, struct item, node);
		cds_list_for_each_entry(item, &c->inbox.items, node) {
			if (item != gap && !item->place.is_due) {
				cds_list_move(&gap->node, item->node.prev);
				break;
			}
		}
		dmring_conn_show_readable(c, true);
	}

	c->owes_gap = false;
	c->is_gap_late = false;
	note_event(c, ON_RESTORED);
	dmring_conn_show_service_limits(c);
	return 0;
}

static void adopt(struct connection *c, struct dmring *member, __u32 queue_flags)
{
	/* If this one had to wait for the ring, its servers are probably waiting too. */
	if (c->error) {
		c->servers_by = deadline_in(SERVERS_MS);
		c->owes_gap |= !!c->settings.subscriptions;
		dmring_conn_show_readable(c, true);
	}
	c->error = 0;
	c->reason = DMRING_REASON_NONE;
	c->members++;
	c->queue.flags = queue_flags;
	c->one_way_sent = 0;
	c->undelivered = 0;
	c->prefetch = (struct prefetch){ };
	store_relaxed(&c->r.id, member->id);
	end_outage(c);

	set_member(c, member);
	if (c->kernel)
		c->kernel->tally = c->tally;
	dmring_conn_show_paused(c);
}

/* Without the lock */
static int new_member(struct connection *c, struct dmring **member)
{
	struct dmring_opts opts = c->opts;
	int ret;

	opts.flags |= IN_CONNECTION | DMRING_CALLS;
	ret = attach_member(member, c->name, &opts);
	if (ret)
		return ret;

	dmring_conn_connect_alarm(c, *member);
	return c->ops->prepare(*member);
}

/* Without the lock */
static __u32 prepare_requests(struct connection *c, struct dmring *member)
{
	__u32 flags = member->ops->queue_flags;

	if (c->opts.scope == DMRING_KERNEL) {
		flags |= DMRING_REQUEST_REPORTED;
		pthread_mutex_lock(&c->lock);
		dmring_conn_write_limit(c, dmring_member(member));
		pthread_mutex_unlock(&c->lock);
	}
	return flags | DMRING_REQUEST_SELF;
}

/* Returns with both locks. */
static int build_member(struct connection *c, struct dmring **member, bool restores,
			__u32 *queue_flags)
{
	bool owes_gap = c->owes_gap;
	int ret;

	pthread_mutex_unlock(&c->lock);
	ret = new_member(c, member);
	if (!ret)
		*queue_flags = prepare_requests(c, *member);

	pthread_mutex_lock(&c->settings_lock);
	/* The gap of a new member must follow all subscriptions that the program has asked for. */
	if (!ret && owes_gap)
		dmring_conn_apply_changes(c, NULL, SIZE_MAX);
	if (!ret)
		ret = dmring_conn_begin_member(c, *member);
	if (!ret && restores)
		ret = dmring_conn_restore(c, *member);

	pthread_mutex_lock(&c->lock);
	return ret;
}

static void conclude(struct connection *c, int error)
{
	char why[WHY_SIZE];

	snprintf(why, sizeof(why), "%s", why_of(error));
	if (error && c->member)
		dmring_conn_lose(c);

	end_attempt(c, error, why);
	pthread_mutex_unlock(&c->settings_lock);
}

void dmring_conn_attach(struct connection *c)
{
	bool restores = !is_dormant(c);
	struct dmring *member = NULL;
	__u32 queue_flags = 0;
	int ret;

	why_clear();
	ret = build_member(c, &member, restores, &queue_flags);
	if (ret)
		c->background.to_free = member;
	else
		adopt(c, member, queue_flags);

	if (!ret && restores)
		ret = begin_reading(c);
	conclude(c, ret);
}

void dmring_conn_resume(struct connection *c)
{
	struct dmring *member = c->member;
	int ret;

	why_clear();
	pthread_mutex_unlock(&c->lock);
	pthread_mutex_lock(&c->settings_lock);
	ret = dmring_conn_restore(c, member);
	pthread_mutex_lock(&c->lock);

	if (!ret && c->member)
		ret = begin_reading(c);
	conclude(c, ret);
}

/* If it has added anything, dmring_conn_resume() follows. */
void dmring_conn_catch_up(struct connection *c)
{
	struct dmring *member = c->member;
	int ret;

	why_clear();
	pthread_mutex_unlock(&c->lock);
	pthread_mutex_lock(&c->settings_lock);
	ret = dmring_conn_apply_deferred(c, member);
	pthread_mutex_lock(&c->lock);

	c->settings.is_deferring = false;
	conclude(c, ret);
}
