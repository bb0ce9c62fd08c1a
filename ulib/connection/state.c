// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the loss of a connection's member, and what senders can expect with or without one
 */
#include <stdio.h>

#include "backlog.h"
#include "descriptor.h"
#include "inbox.h"
#include "read-fd.h"
#include "results.h"
#include "state.h"
#include "wake.h"

/* A shorter outage causes only the gap at its end. Programs may count on receiving again there. */
#define OUTAGE_MS	500

/* A gap must follow the new subscriptions, because the program reloads its state there. */
static bool is_outdated(const struct item *item)
{
	if (item->m.type == DMRING_REC_REQUEST)
		return !item->is_claimed;	/* it goes to another server */
	return is_event(item, DMRING_EV_GAP) || is_event(item, DMRING_EV_DISCONNECTED);
}

static void detach_inbox(struct connection *c)
{
	struct item *item, *next;

	dmring_conn_unpark(c);
	cds_list_for_each_entry_safe(item, next, &c->inbox.items, node) {
		if (is_outdated(item)) {
			dmring_conn_discard(c, item);
			continue;
		}

		item->is_claimed = true;
		item->place.is_due = true;
	}

	free(c->inbox.partial);
	c->inbox.partial = NULL;
}

static void save_tally(struct connection *c, const struct dmring_member *k)
{
	bool is_confirmed = dmring_member_decided(k) >= k->tally.accepted &&
			    load_relaxed(&k->s.kernel->lost) == k->tally.lost;

	c->tally = k->tally;
	c->tally.base = c->tally.accepted;
	c->tally.lost = 0;
	if (!is_confirmed)
		dmring_tally_lose(&c->tally, "this member was detached before they were confirmed");
}

static void note_cause(struct connection *c)
{
	c->reason = c->ops->reason(c->member);
	if (c->reason)
		dmring_detached_error(c->kernel);

	c->error = -ENOTCONN;
	snprintf(c->why, sizeof(c->why), "%s", dmring_why());
	why_clear();
}

void dmring_conn_end(struct connection *c)
{
	note_event(c, ON_END);
	dmring_conn_break_calls(c, true);
	dmring_conn_show_hangup(c);
	dmring_conn_wake_all(c);
}

static void await_next_member(struct connection *c)
{
	/* Subscribing again at once would make the ring wait for the same reader again. */
	if (c->reason == DMRING_REASON_SLOW)
		note_event(c, ON_SUSPENDED);

	c->owes_gap = true;
	if (!(c->r.flags & (DMRING_EVENTS | DMRING_SEND_ONLY)))
		c->outage_at = deadline_in(OUTAGE_MS);

	dmring_conn_break_calls(c, false);
	/* Without memory for the event, the gap still follows. */
	dmring_conn_push_event(c, DMRING_EV_DISCONNECTED, c->reason, false);
	dmring_conn_show_readable(c, true);
	dmring_conn_wake_all(c);
}

bool dmring_conn_has_taken(struct connection *c, __u64 count)
{
	if (!c->kernel)
		return true;

	/* Pairs with the kernel's store-release, so a request that has failed is counted by now. */
	return load_acquire(&c->kernel->s.kernel->one_way_taken) >= count;
}

__u64 dmring_conn_one_way_losses(struct connection *c)
{
	__u64 count = c->member ? c->ops->undelivered(c->member) : c->undelivered;

	c->one_way_losses += count - c->undelivered;
	c->undelivered = count;
	return c->one_way_losses;
}

void dmring_conn_lose(struct connection *c)
{
	note_cause(c);
	if (c->kernel) {
		c->one_way_losses += !dmring_conn_has_taken(c, c->one_way_sent);
		c->one_way_losses += load_relaxed(&c->kernel->s.kernel->one_way_queued);
		save_tally(c, c->kernel);
	}
	dmring_conn_one_way_losses(c);

	dmring_conn_unpoll_member(c);
	c->background.to_free = c->member;
	set_member(c, NULL);
	detach_inbox(c);
	dmring_conn_clear_backlog(c);

	if (c->r.flags & DMRING_NO_RECONNECT || c->reason == DMRING_REASON_ADMIN ||
	    c->reason == DMRING_REASON_RESERVED)
		dmring_conn_end(c);
	else
		await_next_member(c);
}

bool dmring_conn_lacks_quorum(struct connection *c)
{
	struct dmring_quorum q;

	if (c->kernel)
		return dmring_member_quorum(c->member, &q) == -ENOLINK;
	return c->member && c->ops->quorum(c->member, &q) == -ENOLINK;
}

__u64 dmring_conn_unflushed(struct connection *c)
{
	__u64 lost = 0;

	if (c->kernel)
		lost = load_relaxed(&c->kernel->s.kernel->lost);
	else if (c->member)
		lost = dmring_process_lost(c->member);
	return dmring_tally_unflushed(tally_of(c), lost);
}

int dmring_conn_outcome(struct connection *c, __u64 first, __u64 last)
{
	if (c->kernel) {
		int ret = dmring_member_outcome(c->kernel, first, last);

		if (ret != -ENOTCONN)
			return ret;
		dmring_conn_lose(c);
	} else if (c->member) {
		return dmring_process_outcome(c->member, first, last);
	}

	dmring_conn_unflushed(c);
	if (first > c->tally.doubtful)
		return 0;
	return dmring_fail(has_ended(c) ? -ENOTCONN : -ECONNRESET, "messages may be lost: %s",
			   c->why);
}

static bool is_decided(struct connection *c, __u64 last)
{
	if (c->kernel)
		dmring_member_expect_stable(c->kernel);
	return decided_of(c) >= last;
}

bool dmring_conn_is_writable(struct connection *c, const struct needs *needs)
{
	if (has_ended(c) || (needs->what & NEED_CONFIRM && is_decided(c, needs->last)))
		return true;
	return needs->what & NEED_SPACE && c->member && c->ops->has_room(c->member, needs->room);
}
