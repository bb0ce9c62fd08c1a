// SPDX-License-Identifier: GPL-2.0-only
/*
 * The delivery checker. It knows what each host delivered and in which order, which views the host
 * went through, and how many messages it sent. It does not know the core. Views divide a host's
 * history into segments.
 *
 *  - In each segment, each sender's messages are numbered 1, 2, 3 ... without a gap, and none
 *    belongs to another view.
 *  - Hosts that move from one view to the next together have delivered the same messages, including
 *    all that these hosts sent.
 *  - With total and safe, they delivered them in the same sequence. With safe, whatever any host
 *    delivered is a prefix of that sequence.
 *  - What a replaced sequencer delivers after its stall is within such a prefix too, unless it
 *    continues in a partition of its own.
 */
#include <stdio.h>
#include "sim.h"

bool history_differ(const struct dmring_view_record *a, const struct dmring_view_record *b)
{
	u16 i;

	if (a->number != b->number || a->count != b->count || a->prev != b->prev ||
	    a->sequencer != b->sequencer || a->quorum != b->quorum || a->base != b->base ||
	    a->ordered != b->ordered || a->cuts != b->cuts)
		return true;
	for (i = 0; i < a->count; i++)
		if (a->host[i].node != b->host[i].node || a->host[i].inc != b->host[i].inc)
			return true;
	for (i = 0; i < a->cuts; i++)
		if (a->cut[i].node != b->cut[i].node || a->cut[i].seq != b->cut[i].seq)
			return true;
	return false;
}

u32 history_record(struct history *h, const struct dmring_view_record *rec)
{
	if (h->records == h->record_size) {
		h->record_size = 2 * h->record_size + 16;
		h->record = realloc(h->record, h->record_size * sizeof(*h->record));
	}
	h->record[h->records] = *rec;
	return h->records++;
}

u32 history_life(struct history *h, u32 node, u64 inc)
{
	struct life *l;

	if (h->lives == h->life_size) {
		h->life = realloc(h->life, (2 * h->life_size + 16) * sizeof(*h->life));
		memset(h->life + h->life_size, 0, (h->life_size + 16) * sizeof(*h->life));
		h->life_size = 2 * h->life_size + 16;
	}
	l = &h->life[h->lives];
	l->node = node;
	l->inc = inc;
	l->ended = false;
	l->is_replaced = false;
	l->sent = 0;
	l->items = 0;
	l->after_view = 0;
	return h->lives++;
}

static struct item *next_item(struct history *h, u32 life)
{
	struct life *l = &h->life[life];

	if (l->items == l->size) {
		l->size = 2 * l->size + 64;
		l->item = realloc(l->item, l->size * sizeof(*l->item));
	}
	return &l->item[l->items++];
}

void history_message(struct history *h, u32 life, const struct tag *tag)
{
	struct life *l = &h->life[life];

	*next_item(h, life) = (struct item){ .tag = *tag, .after_stall = l->is_replaced };
	if (l->after_view)
		l->item[l->after_view - 1].messages++;
}

void history_view(struct history *h, u32 life, const struct dmring_view_record *rec)
{
	u64 sent = h->life[life].sent;

	h->life[life].sent = 0;
	h->life[life].is_replaced = false;
	*next_item(h, life) = (struct item){
		.view = true, .number = rec->number, .record = rec - h->record, .sent = sent,
	};
	h->life[life].after_view = h->life[life].items;
}

void history_clear(struct history *h)
{
	h->records = 0;
	h->lives = 0;
	h->decree = false;
}

/* What one incarnation delivered in one view */
struct segment_of {
	const struct life *life;
	u16 record, next;	/* records of this view and the next; or NONE */
	u64 sent;		/* messages that it sent, if a next view exists */
	const struct item *item;
	u32 items;
};

#define NONE 0xffff

/* Find the first segment at or after item @at. Returns false at the end. */
static bool segment(const struct life *l, u32 at, struct segment_of *s)
{
	u32 end;

	if (at >= l->items)
		return false;
	s->life = l;
	s->record = l->item[at].view ? l->item[at].record : NONE;
	end = at + 1 + l->item[at].messages;
	at += l->item[at].view;
	while (end < l->items && !l->item[end].view)
		end++;
	s->item = l->item + at;
	s->items = end - at;
	s->next = end < l->items ? l->item[end].record : NONE;
	s->sent = end < l->items ? l->item[end].sent : 0;
	return true;
}

static const char *describe(char *text, size_t size, const char *what, const struct life *l,
			    const struct dmring_view_record *rec, u64 n)
{
	snprintf(text, size, "%s: host %u (%llx) in view %u, message %llu", what, l->node,
		 l->inc & 0xffff, rec ? rec->number : 0, n);
	return text;
}

/* Index of the sender in the record, or NONE */
static u16 sender(const struct dmring_view_record *rec, const struct tag *tag)
{
	u16 i;

	for (i = 0; i < rec->count; i++)
		if (rec->host[i].node == tag->node && rec->host[i].inc == tag->inc)
			return i;
	return NONE;
}

/* Each sender's messages must be consecutive, from the first one. */
static const char *check_streams(const struct history *h, const struct segment_of *s, char *text,
				 size_t size)
{
	const struct dmring_view_record *rec = &h->record[s->record];
	u64 seen[DMRING_HOSTS_MAX] = { 0 };
	u32 i;

	if (s->record == NONE)
		return s->items ? describe(text, size, "before any view", s->life, NULL, 0) : NULL;
	for (i = 0; i < s->items; i++) {
		const struct tag *tag = &s->item[i].tag;
		u16 o = sender(rec, tag);

		if (tag->view != rec->number || o == NONE)
			return describe(text, size, "of another view", s->life, rec, tag->seq);
		if (tag->seq != ++seen[o])
			return describe(text, size, "lost, doubled or out of order", s->life, rec,
					tag->seq);
	}
	return NULL;
}

/* Number of messages from incarnation @of in the segment */
static u64 number_of(const struct segment_of *s, const struct life *of)
{
	u64 n = 0;
	u32 i;

	for (i = 0; i < s->items; i++)
		n += s->item[i].tag.node == of->node && s->item[i].tag.inc == of->inc;
	return n;
}

/* Count the messages of each node ID. check_streams() checks their incarnations. */
static void count_by_node(const struct segment_of *s, u32 *count)
{
	u32 i;

	for (i = 0; i < s->items; i++)
		count[s->item[i].tag.node]++;
}

/* Have both segments as many messages of each sender? */
static const char *check_counts(const struct dmring_view_record *rec, const struct segment_of *s,
				const struct segment_of *with, char *text, size_t size)
{
	u32 own[SIM_HOSTS + 1] = { 0 }, other[SIM_HOSTS + 1] = { 0 }, node;

	count_by_node(s, own);
	count_by_node(with, other);

	for (node = 1; node <= SIM_HOSTS; node++)
		if (own[node] != other[node])
			return describe(text, size, "not what the others delivered", s->life, rec,
					own[node]);
	return NULL;
}

/* Is @a a prefix of @b? */
static bool is_prefix(const struct segment_of *a, const struct segment_of *b)
{
	u32 i;

	for (i = 0; i < a->items; i++)
		if (i >= b->items || a->item[i].tag.id != b->item[i].tag.id)
			return false;
	return true;
}

/* Did a replaced sequencer deliver after its stall, and then leave its view? */
static bool ends_after_stall(const struct segment_of *s)
{
	return s->next == NONE && s->items && s->item[s->items - 1].after_stall;
}

/* Compare two segments of the same view, whether or not their hosts continue together. */
static const char *check_pair(const struct history *h, u8 order, const struct segment_of *s,
			      const struct segment_of *with, char *text, size_t size)
{
	const struct dmring_view_record *rec = &h->record[s->record];

	if (s->record != with->record)
		return NULL;
	if (s->next == with->next && s->next != NONE && check_counts(rec, s, with, text, size))
		return text;
	/* A host that does not continue may have delivered a different suffix, except with safe. */
	if (order == DMRING_ORDER_FIFO)
		return NULL;
	if (ends_after_stall(s) && with->next != NONE && h->record[with->next].quorum &&
	    !is_prefix(s, with))
		return describe(text, size, "ordered after a stall", s->life, rec, s->items);
	if (order == DMRING_ORDER_TOTAL &&
	    (s->next != with->next ||
	     (s->next == NONE && (s->life->ended || with->life->ended))))
		return NULL;
	if (!is_prefix(s, with) && !is_prefix(with, s))
		return describe(text, size, "another sequence", s->life, rec, s->items);
	/* An excluded host must not have delivered more than the hosts that continue. */
	if (order == DMRING_ORDER_SAFE && with->next != NONE && s->next != with->next &&
	    (s->next == NONE || !h->record[s->next].quorum) &&
	    h->record[with->next].quorum && !is_prefix(s, with))
		return describe(text, size, "delivered, but not safe", s->life, rec, s->items);
	return NULL;
}

/* Hosts that continue together must have delivered all that each of them sent in the view. */
static const char *check_own(const struct history *h, u8 order, const struct segment_of *s,
			     char *text, size_t size)
{
	const struct dmring_view_record *next = &h->record[s->next];
	const struct dmring_view_record *rec = &h->record[s->record];
	u16 i, k;

	if (s->next == NONE || s->record == NONE)
		return NULL;
	/* Without quorum a host withholds messages that may not be safe. */
	if (order == DMRING_ORDER_SAFE && !next->quorum)
		return NULL;
	if (sender(next, &(struct tag){ .node = s->life->node, .inc = s->life->inc }) != NONE &&
	    number_of(s, s->life) != s->sent)
		return describe(text, size, "what it had sent is missing", s->life, rec, s->sent);
	for (i = 0; i < next->count; i++) {
		const struct life of = { .node = next->host[i].node, .inc = next->host[i].inc };

		for (k = 0; k < next->cuts && next->host[i].stays; k++)
			if (next->cut[k].node == of.node &&
			    number_of(s, &of) != next->cut[k].seq)
				return describe(text, size, "an accepted message is missing",
						s->life, rec, number_of(s, &of));
	}
	return NULL;
}

static u32 after(const struct segment_of *s)
{
	return s->item + s->items - s->life->item;
}

static const char *check_segment(const struct history *h, u8 order, const struct segment_of *s,
				 char *text, size_t size)
{
	const char *error = check_streams(h, s, text, size);
	struct segment_of with;
	u32 i, at;

	if (!error)
		error = check_own(h, order, s, text, size);
	for (i = 0; i < h->lives && !error && s->record != NONE; i++)
		for (at = 0; !error && segment(&h->life[i], at, &with); at = after(&with))
			error = check_pair(h, order, s, &with, text, size);
	return error;
}

/* Was any message delivered in that view? */
static bool carried(const struct history *h, u16 record)
{
	struct segment_of s;
	u32 i, at;

	for (i = 0; i < h->lives; i++)
		for (at = 0; segment(&h->life[i], at, &s); at = after(&s))
			if (s.record == record && s.items)
				return true;
	return false;
}

/* Split brain: two different views with the same number both accepted messages. */
static const char *check_split_brain(const struct history *h, char *text, size_t size)
{
	u16 a, b;

	for (a = 0; a < h->records && !h->decree; a++)
		for (b = 0; b < a; b++)
			if (h->record[a].number == h->record[b].number &&
			    carried(h, a) && carried(h, b)) {
				snprintf(text, size, "two views %u with messages",
					 h->record[a].number);
				return text;
			}
	return NULL;
}

static u32 count_senders(const struct segment_of *s)
{
	u128 senders = 0;
	u32 i;

	for (i = 0; i < s->items; i++)
		if (s->item[i].tag.unicast == UNICAST_NONE ||
		    s->item[i].tag.unicast == UNICAST_TOPIC)
			senders |= HOST_BIT(s->item[i].tag.node - 1);
	return count_hosts(senders);
}

u32 history_most_senders(const struct history *h)
{
	struct segment_of s;
	u32 most = 0, i, at;

	for (i = 0; i < h->lives; i++)
		for (at = 0; segment(&h->life[i], at, &s); at = after(&s))
			most = max(most, count_senders(&s));
	return most;
}

const char *history_check(const struct history *h, u8 order, char *text, size_t size)
{
	const char *error = check_split_brain(h, text, size);
	struct segment_of s;
	u32 i, at;

	for (i = 0; i < h->lives; i++)
		for (at = 0; !error && segment(&h->life[i], at, &s); at = after(&s))
			error = check_segment(h, order, &s, text, size);
	return error;
}
