// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the copies of the records that a connection has received
 */
#include "inbox.h"

#define SMALL_ITEM	128U		/* the least capacity, so that a spare item often fits */
#define SPARE_MAX	(128U << 10)
#define FULL_BYTES	(2U << 20)	/* with more in the inbox, requests wait in the ring */

static struct item *new_item(struct inbox *inbox, size_t len)
{
	size_t capacity = len < SMALL_ITEM ? SMALL_ITEM : len;
	struct item *item = inbox->spare;

	if (item && item->capacity >= len && item->capacity <= 4 * capacity) {
		inbox->spare = NULL;
		return item;
	}

	item = malloc(sizeof(*item) + capacity + HEADERS_SLACK);
	if (item)
		item->capacity = capacity;
	return item;
}

void dmring_conn_free_item(struct connection *c, struct item *item)
{
	struct item *unused = item;

	if (item && item->capacity <= SPARE_MAX) {
		unused = c->inbox.spare;
		c->inbox.spare = item;
	}
	if (unused)
		free(unused);
}

/* The record is complete, so hide its headers from a program that does not ask for them. */
static __attribute((noinline)) void separate_headers(struct dmring_msg *m)
{
	size_t len = HEADERS_LEN(m->flags);

	m->flags &= ~HEADERS_MASK;
	if (len > m->len)
		return;

	m->len -= len;
	dmring_headers_sanitize_fast((char *)m->data + m->len);
}

static inline void end_piece(struct dmring_msg *m)
{
	((char *)m->data)[m->len] = 0;
	if (m->flags & HEADERS_MASK && !(m->flags & DMRING_FRAGMENT))
		separate_headers(m);
}

/* The flags and the error are those of the last piece. Each piece may have some of the headers. */
static bool append(struct item **to, const struct dmring_msg *m)
{
	struct item *item = *to;
	size_t len = item->m.len + m->len;
	__u32 headers = (item->m.flags & HEADERS_MASK) + (m->flags & HEADERS_MASK);

	if (len > item->capacity) {
		item = realloc(item, sizeof(*item) + len + len / 2 + HEADERS_SLACK);
		if (!item)
			return false;
		item->capacity = len + len / 2;
		item->m.data = item->data;
		item->m.ident = item->m.ident ? &item->ident : NULL;
		*to = item;
	}

	memcpy(item->data + item->m.len, m->data, m->len);
	item->m.len = len;
	item->m.flags = (m->flags & ~HEADERS_MASK) | (headers & HEADERS_MASK);
	item->m.error = m->error;
	end_piece(&item->m);
	return true;
}

bool dmring_conn_copy(struct connection *c, struct item **to, const struct dmring_msg *m)
{
	size_t head = m->type == DMRING_REC_DATA && m->service ? DMRING_TOPIC_HEAD(m->service) : 0;
	struct item *item;

	if (*to)
		return append(to, m);
	item = new_item(&c->inbox, head + m->len);
	if (!item)
		return false;

	item->m = *m;
	item->m.data = item->data + head;
	if (m->ident) {
		item->ident = *m->ident;
		item->m.ident = &item->ident;
	}
	item->place.is_due = true;
	item->place.may_return = false;
	item->place.after = 0;
	item->is_claimed = false;
	item->owner = NULL;

	if (m->flags & HEADERS_MASK && m->type == DMRING_REC_DATA)
		c->inbox.has_seen_headers = true;

	memcpy(item->data, (const __u8 *)m->data - head, head + m->len);
	end_piece(&item->m);
	*to = item;
	return true;
}

void dmring_conn_set_full(struct connection *c, bool is_full)
{
	c->inbox.is_full = is_full;
	if (!c->kernel)
		return;

	store_relaxed(&c->kernel->s.user->is_full, is_full);
	if (!is_full)
		dmring_slot_ioctl(&c->kernel->s, DMRING_IOC_SUBMIT, NULL);
}

void dmring_conn_push(struct connection *c, struct item *item, bool at_front)
{
	struct inbox *inbox = &c->inbox;

	cds_list_add(&item->node, at_front ? &inbox->items : inbox->items.prev);
	inbox->bytes += sizeof(*item) + item->capacity;
	inbox->replies += item->m.type == DMRING_REC_REPLY;

	if (inbox->bytes > FULL_BYTES && c->drain_step == DRAIN_NONE)
		dmring_conn_set_full(c, true);
}

void dmring_conn_remove(struct connection *c, struct item *item)
{
	struct inbox *inbox = &c->inbox;

	if (item->owner)
		*item->owner = NULL;
	item->owner = NULL;

	cds_list_del(&item->node);
	inbox->bytes -= sizeof(*item) + item->capacity;
	inbox->replies -= item->m.type == DMRING_REC_REPLY;

	if (inbox->is_full && inbox->bytes < FULL_BYTES / 2)
		dmring_conn_set_full(c, false);
}

void dmring_conn_discard(struct connection *c, struct item *item)
{
	dmring_conn_remove(c, item);
	dmring_conn_free_item(c, item);
}

bool dmring_conn_new_event(struct connection *c, struct item **item, __u16 what, __u16 reason)
{
	struct dmring_ev ev = { .what = what, .reason = reason, .arg = what == DMRING_EV_GAP };
	struct dmring_msg m = { .type = DMRING_REC_EVENT, .data = &ev, .len = sizeof(ev) };

	*item = NULL;
	return dmring_conn_copy(c, item, &m);
}

bool dmring_conn_push_event(struct connection *c, __u16 what, __u16 reason, bool at_front)
{
	struct item *item;

	if (!dmring_conn_new_event(c, &item, what, reason))
		return false;

	dmring_conn_push(c, item, at_front);
	return true;
}

void dmring_conn_unpark(struct connection *c)
{
	cds_list_splice(&c->inbox.parked, &c->inbox.items);
	CDS_INIT_LIST_HEAD(&c->inbox.parked);
}

void dmring_conn_empty_inbox(struct connection *c)
{
	struct item *item;

	dmring_conn_unpark(c);
	while ((item = first_item(&c->inbox.items)))
		dmring_conn_discard(c, item);

	free(c->inbox.partial);
	free(c->inbox.spare);
	c->inbox.partial = NULL;
	c->inbox.spare = NULL;
}
