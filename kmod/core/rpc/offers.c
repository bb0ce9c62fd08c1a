// SPDX-License-Identifier: GPL-2.0-only
/* The table of remote services, with round-robin selection, and the limit of announcements. */
#include "offers.h"

void dmring_offers_init(struct dmring_offers *o, struct dmring_memory *mem)
{
	memset(o, 0, sizeof(*o));
	o->mem = mem;
}

void dmring_offers_destroy(struct dmring_offers *o)
{
	struct dmring_host_offer *h;

	while ((h = o->oldest)) {
		o->oldest = h->next[DMRING_OFFER_ALL];
		dmring_memory_put(o->mem, h, sizeof(*h));
	}
	dmring_memory_put(o->mem, o->spare, sizeof(*h));
	dmring_offers_init(o, o->mem);
}

/*
 * Lists
 */

static u32 bucket_of(const char *name)
{
	return dmring_name_hash(name) % DMRING_OFFERS_BUCKETS;
}

static bool same_name(const char *a, const char *b)
{
	return !memcmp(a, b, DMRING_NAME_SIZE);
}

static struct dmring_host_offer **head_of(struct dmring_offers *o,
					  const struct dmring_host_offer *h,
					  enum dmring_offer_list list)
{
	if (list == DMRING_OFFER_ALL)
		return &o->oldest;
	return &o->bucket[h->position % DMRING_OFFERS_BUCKETS];
}

static void append(struct dmring_offers *o, struct dmring_host_offer *h,
		   enum dmring_offer_list list)
{
	struct dmring_host_offer **first = head_of(o, h, list);

	h->next[list] = NULL;
	if (*first) {
		h->prev[list] = (*first)->prev[list];
		h->prev[list]->next[list] = h;
	} else {
		*first = h;
	}
	(*first)->prev[list] = h;
}

static void take_out(struct dmring_offers *o, struct dmring_host_offer *h,
		     enum dmring_offer_list list)
{
	struct dmring_host_offer **first = head_of(o, h, list);

	(h->next[list] ?: *first)->prev[list] = h->prev[list];
	if (h == *first)
		*first = h->next[list];
	else
		h->prev[list]->next[list] = h->next[list];
}

/*
 * Search the bucket backwards. The offer that was chosen last is at its end, and is most likely the
 * one that is looked up.
 */
struct dmring_host_offer *dmring_offers_find(const struct dmring_offers *o, u32 node,
					     const char *name)
{
	struct dmring_host_offer *first = o->bucket[bucket_of(name)], *h = first;

	while (h) {
		h = h->prev[DMRING_OFFER_BUCKET];
		if (h->node == node && same_name(h->name, name))
			return h;
		if (h == first)
			break;
	}
	return NULL;
}

static void free_if_unused(struct dmring_offers *o, struct dmring_host_offer *h)
{
	if (h->members || h->load.calls)
		return;
	take_out(o, h, DMRING_OFFER_BUCKET);
	take_out(o, h, DMRING_OFFER_ALL);
	dmring_memory_put(o->mem, h, sizeof(*h));
}

/*
 * Announcements of other hosts
 */

/* Returns the counter of host @node, or assigns it a free one. NULL means too many hosts. */
static struct dmring_host_names *names_of(struct dmring_offers *o, u32 node)
{
	struct dmring_host_names *names, *unused = NULL;

	for (names = o->host; names < o->host + DMRING_HOSTS_MAX; names++) {
		if (names->node == node)
			return names;
		if (!unused && !names->count)
			unused = names;
	}
	if (unused)
		unused->node = node;
	return unused;
}

bool dmring_offers_may(struct dmring_offers *o, u32 node, const char *name)
{
	const struct dmring_host_offer *h = dmring_offers_find(o, node, name);
	const struct dmring_host_names *names = names_of(o, node);

	return names && (names->count < DMRING_OFFERS_MAX || (h && h->members));
}

static struct dmring_host_offer *add(struct dmring_offers *o, u32 node, const char *name)
{
	struct dmring_host_offer *h;

	if (!dmring_offers_reserve(o))
		return NULL;
	h = o->spare;
	o->spare = NULL;
	memcpy(h->name, name, DMRING_NAME_SIZE);
	h->node = node;
	h->position = ++o->serial * DMRING_OFFERS_BUCKETS + bucket_of(name);
	append(o, h, DMRING_OFFER_BUCKET);
	append(o, h, DMRING_OFFER_ALL);
	return h;
}

static void set_members(struct dmring_offers *o, struct dmring_host_offer *h, u32 members)
{
	bool offered = members, was_offered = h->members;

	if (offered != was_offered)
		names_of(o, h->node)->count += members ? 1 : -1;
	h->members = members;
	free_if_unused(o, h);
}

void dmring_offers_set(struct dmring_offers *o, u32 node, const char *name, u32 members,
		       u32 busy)
{
	struct dmring_host_offer *h = dmring_offers_find(o, node, name);

	if (members && !dmring_offers_may(o, node, name))
		h = NULL;
	else if (members && !h)
		h = add(o, node, name);
	if (!h) {
		o->lost += !!members;
		return;
	}
	h->busy = busy;
	set_members(o, h, members);
}

static bool is_among(u32 node, const u32 *nodes, u32 count)
{
	while (count--)
		if (nodes[count] == node)
			return true;
	return false;
}

void dmring_offers_keep(struct dmring_offers *o, const u32 *kept, u32 count)
{
	struct dmring_host_offer *h, *next;

	for (h = o->oldest; h; h = next) {
		next = h->next[DMRING_OFFER_ALL];
		if (!is_among(h->node, kept, count))
			set_members(o, h, 0);
	}
}

/*
 * Selection
 */

static struct dmring_host_offer *first_from(struct dmring_host_offer *h, const char *name)
{
	while (h && !(h->members && same_name(h->name, name)))
		h = h->next[DMRING_OFFER_BUCKET];
	return h;
}

struct dmring_host_offer *dmring_offers_first(const struct dmring_offers *o, const char *name)
{
	return first_from(o->bucket[bucket_of(name)], name);
}

struct dmring_host_offer *dmring_offers_next(const struct dmring_host_offer *h)
{
	return first_from(h->next[DMRING_OFFER_BUCKET], h->name);
}

void dmring_offers_chosen(struct dmring_offers *o, struct dmring_host_offer *h)
{
	take_out(o, h, DMRING_OFFER_BUCKET);
	append(o, h, DMRING_OFFER_BUCKET);
}

void dmring_offers_put(struct dmring_offers *o, struct dmring_host_offer *h)
{
	h->load.calls--;
	free_if_unused(o, h);
}

u32 dmring_offers_sent(const struct dmring_offers *o, const char *name)
{
	const struct dmring_host_offer *h;
	u32 sent = 0;

	for (h = o->bucket[bucket_of(name)]; h; h = h->next[DMRING_OFFER_BUCKET])
		sent += same_name(h->name, name) ? h->load.calls : 0;
	return sent;
}

static const struct dmring_host_offer *at_position(const struct dmring_offers *o, u64 position)
{
	const struct dmring_host_offer *h = o->bucket[position % DMRING_OFFERS_BUCKETS];

	while (h && h->position != position)
		h = h->next[DMRING_OFFER_BUCKET];
	return h;
}

/*
 * A dump usually continues at the offer that it got last, or just after it. The position of that
 * offer includes its bucket, so it is found without a walk from the oldest offer.
 */
const struct dmring_host_offer *dmring_offers_from(const struct dmring_offers *o, u64 *at)
{
	const struct dmring_host_offer *h = at_position(o, *at - 1) ?: at_position(o, *at);

	for (h = h ?: o->oldest; h; h = h->next[DMRING_OFFER_ALL])
		if (h->members && h->position >= *at) {
			*at = h->position;
			break;
		}
	return h;
}
