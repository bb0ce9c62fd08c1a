// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: taking records from the member of a connection
 *
 * A reply must reach its caller although the program has not read what precedes it. So private
 * records move to the inbox out of turn, and keep their place in the stream. Broadcasts move only
 * when the program asks for the next one, from the backlog or else from the member.
 */
#include "backlog.h"
#include "descriptor.h"
#include "inbox.h"
#include "intake.h"
#include "loopback.h"
#include "results.h"
#include "state.h"

/* Replies wait in the ring too when the program leaves so much unread. */
#define INBOX_MAX	(64U << 20)
/* A program that never reads keeps only the last events. */
#define EVENTS_MAX	(256U << 10)

static int no_memory(void)
{
	return dmring_fail(-ENOMEM, "cannot copy a received message: out of memory");
}

/* Sets *@item to the complete copy of @record, or to NULL if there is none for the inbox. */
static inline int copy_record(struct connection *c, const struct record *record, struct item **item)
{
	bool is_request = record->m.type == DMRING_REC_REQUEST;

	*item = NULL;
	if (record->m.type == DMRING_REC_REPLY) {
		dmring_conn_take_reply(c, record);
		return 0;
	}

	if (!dmring_conn_copy(c, is_request ? &c->inbox.partial : item, &record->m))
		return no_memory();
	if (is_request && !(record->m.flags & DMRING_FRAGMENT)) {
		*item = c->inbox.partial;
		(*item)->deadline = record->deadline;
		c->inbox.partial = NULL;
	}
	return 0;
}

static bool is_urgent(const struct item *item)
{
	return is_event(item, DMRING_EV_NO_QUORUM) || is_event(item, DMRING_EV_QUORUM);
}

static bool is_surplus_event(const struct connection *c, const struct item *item)
{
	return item->m.type == DMRING_REC_EVENT && c->inbox.bytes > EVENTS_MAX && !is_urgent(item);
}

static int keep_private(struct connection *c, const struct record *record)
{
	struct item *item;
	int copied = copy_record(c, record, &item);
	int ret = c->ops->remove(c->member, record) ?: copied;

	if (ret) {
		dmring_conn_free_item(c, item);
	} else if (item && is_surplus_event(c, item)) {
		queue_event(&c->events, item->m.data);
		dmring_conn_free_item(c, item);
	} else if (item) {
		item->place = record->place;
		if (is_urgent(item))
			item->place.after = 0;
		dmring_conn_push(c, item, false);

		/* A paused event loop does not get the event, but must look at the state. */
		if (is_urgent(item) && withholds_messages(c))
			dmring_conn_show_readable(c, true);
	}
	return ret;
}

/* Returns 0, -EAGAIN, or an error that costs the member. */
static inline int take_private(struct connection *c)
{
	struct record record;
	int ret = c->ops->take(c->member, &record);

	if (ret)
		return ret;

	record.place.after = c->backlog.added;
	return keep_private(c, &record);
}

bool dmring_conn_collect(struct connection *c)
{
	int ret = c->member ? 0 : -EAGAIN;

	while (!ret && c->inbox.bytes < INBOX_MAX)
		ret = take_private(c);

	if (ret && ret != -EAGAIN)
		dmring_conn_lose(c);
	return ret;
}

/*
 * Release an event of the index that the ring may have skipped as ignored. That is no gap, so the
 * next read has to find out whether messages were skipped too. Returns false if it was skipped.
 */
static bool release_event(struct dmring_member *k)
{
	if (dmring_stream_check(&k->r, false)) {
		dmring_stream_unpeek(&k->r);
		return false;
	}

	dmring_stream_consume(&k->r);
	return true;
}

/* The record was overwritten while it was copied. With DMRING_EVENTS, the member says so next. */
static int report_overwrite(struct connection *c, const struct record *record, struct item **item)
{
	if (c->r.flags & DMRING_EVENTS || record->m.type == DMRING_REC_EVENT)
		return 0;
	return dmring_conn_new_event(c, item, DMRING_EV_GAP, DMRING_GAP_SLOW) ? 0 : no_memory();
}

static inline int release_record(struct connection *c, const struct record *record)
{
	if (record->m.type == DMRING_REC_EVENT && c->kernel)
		return release_event(c->kernel) ? 0 : -EOVERFLOW;
	return c->ops->release(c->member);
}

inline int dmring_conn_take_in_turn(struct connection *c, struct record *record, struct item **item)
{
	bool is_request = record->m.type == DMRING_REC_REQUEST;
	int ret;

	record->place = (struct place){ .is_due = true };
	record->deadline = deadline_in(is_request ? record->m.left_ms : -1);
	ret = copy_record(c, record, item) ?: release_record(c, record);
	if (!ret)
		return 0;

	dmring_conn_free_item(c, *item);
	*item = NULL;
	return ret == -EOVERFLOW ? report_overwrite(c, record, item) : ret;
}

static int keep_in_turn(struct connection *c, struct record *record)
{
	struct item *item;
	int ret = dmring_conn_take_in_turn(c, record, &item);

	if (item)
		dmring_conn_push(c, item, true);
	return ret;
}

/* Get one step closer to the next item. @first: the inbox's first, which is not next, or NULL */
static inline int advance(struct connection *c, struct item *first)
{
	struct record record;
	int ret = first || !c->kernel ? -EAGAIN : take_private(c);

	if (ret != -EAGAIN)
		return ret;
	if (has_backlog(c) && dmring_conn_take_backlog(c))
		return 0;

	ret = c->ops->read(c->member, first ? &first->place : NULL, &record.m);
	if (ret != -EINPROGRESS)
		return ret ?: keep_in_turn(c, &record);

	if (first)
		first->place.is_due = true;
	return 0;
}

static struct item *first_reply(struct connection *c)
{
	struct item *item;

	if (!c->inbox.replies)
		return NULL;

	cds_list_for_each_entry(item, &c->inbox.items, node) {
		if (item->m.type == DMRING_REC_REPLY)
			return item;
	}
	return NULL;
}

/* Until the member is restored, its services have no numbers, and its gap is missing. */
static struct item *first_of_earlier_member(struct connection *c)
{
	struct item *first = first_item(&c->inbox.items);

	if (first && (first->is_claimed || is_event(first, DMRING_EV_DISCONNECTED)))
		return first;
	return first_reply(c);
}

static struct item *first_private(struct connection *c)
{
	struct item *item, *next;

	if (withheld(c) == PAUSE_ALL || !is_ready(c))
		return first_reply(c);

	cds_list_for_each_entry_safe(item, next, &c->inbox.items, node) {
		if (lacks_place_for(c, item))
			cds_list_move(&item->node, c->inbox.parked.prev);
		else if (item->m.type == DMRING_REC_REQUEST || item->m.type == DMRING_REC_REPLY)
			return item;
	}
	return NULL;
}

/* The sender of a one-way request goes on only now, when the program has started its handler. */
static __attribute((noinline)) struct item *fetch_own_call(struct connection *c)
{
	struct dmring_in_reply handover = { .cap = c->loopback.handover };

	c->loopback.handover = 0;
	if (handover.cap)
		dmring_conn_reply_to_own(c, &handover, NULL, 0);
	return dmring_loopback_fetch(c);
}

/* An own call overtakes what is withheld, because the program may be waiting for it. */
static inline bool is_own_call_first(struct connection *c)
{
	return c->loopback.count && fetch_own_call(c) && withheld(c);
}

static inline bool must_park(const struct connection *c, const struct item *item)
{
	return (c->paused && item->m.type == DMRING_REC_REQUEST) || lacks_place_for(c, item);
}

struct item *dmring_conn_fetch(struct connection *c)
{
	if (withholds_messages(c))
		return is_own_call_first(c) ? c->loopback.request : first_private(c);

	while (is_ready(c)) {
		struct item *first;
		int ret;

		if (is_own_call_first(c))
			return c->loopback.request;

		first = first_item(&c->inbox.items);
		if (first && is_next(c, first)) {
			if (!must_park(c, first))
				return first;
			cds_list_move(&first->node, c->inbox.parked.prev);
			continue;
		}

		ret = advance(c, first);
		if (ret == -EAGAIN)
			return NULL;
		if (ret)
			dmring_conn_lose(c);
	}
	return first_of_earlier_member(c);
}
