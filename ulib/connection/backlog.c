// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the backlog of a connection
 *
 * The program cannot tell it from the log. Where unread messages in the log would be lost, those in
 * the backlog are lost too. So it delays no gap, and no older message follows a gap.
 */
#include "../kernel/cursor.h"
#include "backlog.h"

static void show(struct connection *c)
{
	struct backlog *b = &c->backlog;
	struct item *first = first_item(&b->items);
	__u64 since = first && !b->queued ? first->copied_at : b->queued_since;

	c->ops->set_buffered(c->member, b->added - b->taken + b->queued, since);
}

void dmring_conn_set_queued(struct connection *c, __u32 count, __u64 since)
{
	c->backlog.queued = count;
	c->backlog.queued_since = since;
	show(c);
}

void dmring_conn_add_backlog(struct connection *c, struct item *item, __u64 now)
{
	item->copied_at = now;
	cds_list_add_tail(&item->node, &c->backlog.items);
	c->backlog.bytes += sizeof(*item) + item->capacity;
	c->backlog.added++;
	show(c);
}

static struct item *remove_first(struct backlog *b)
{
	struct item *item = container_of(b->items.next, struct item, node);

	cds_list_del(&item->node);
	b->bytes -= sizeof(*item) + item->capacity;
	b->taken++;
	return item;
}

/* Returns the size of the resulting gap. */
static __u64 discard_all(struct connection *c)
{
	__u64 size = 0;

	while (has_backlog(c)) {
		struct item *item = remove_first(&c->backlog);
		bool is_gap = is_event(item, DMRING_EV_GAP);

		size += is_gap ? ((const struct dmring_ev *)item->m.data)->arg : 1;
		c->backlog.dropped += !is_gap;
		free(item);
	}
	return size;
}

static void widen_gap(struct connection *c)
{
	struct dmring_member *k = c->kernel;
	struct dmring_record unused;

	/* This finds the member's own gap, so that the two become one. A read repeats any error. */
	k->barrier = NULL;
	dmring_peek_record(k, &unused);

	k->gap += discard_all(c);
	k->plain_end = 0;
}

bool dmring_conn_take_backlog(struct connection *c)
{
	struct dmring_user_page *user = c->kernel->s.user;
	bool is_stale = is_backlog_stale(c);

	if (is_stale)
		widen_gap(c);
	else
		dmring_conn_push(c, remove_first(&c->backlog), true);

	show(c);
	store_relaxed(&user->backlog_taken, load_relaxed(&user->backlog_taken) + 1);
	store_relaxed(&user->has_backlog_room, 1);
	dmring_set_activity(c->kernel, DMRING_DOES_READ);
	return !is_stale;
}

void dmring_conn_skip_backlog(struct connection *c)
{
	if (!has_backlog(c))
		return;

	discard_all(c);
	show(c);
	store_relaxed(&c->kernel->s.user->has_backlog_room, 1);
}

void dmring_conn_clear_backlog(struct connection *c)
{
	discard_all(c);
	c->backlog.dropped = 0;
	c->backlog.queued = 0;
}
