// SPDX-License-Identifier: GPL-2.0-only
/*
 * Subscribers. They use the module's bits and the core's pins, and change their subscriptions.
 * They fall behind and are skipped. Each also has a plain queue of the messages that it must get.
 */
#include "sim.h"

#define TOPICS	8

/* Other schedules draw no random number here, so that their seeds keep their meaning. */
bool topics_in_use(const struct world *w)
{
	return w->o.seed % 8 == 1;
}

void topics_boot(struct host *h)
{
	struct subscriber *s;

	/* The arrays are large, and their entries are written before they are read. */
	h->topics.next = 0;
	h->topics.unpinned = 0;
	for (s = h->topics.subscriber; s < h->topics.subscriber + SIM_SUBSCRIBERS; s++) {
		memset(s, 0, offsetof(struct subscriber, expected));
		s->wanted = (struct dmring_wanted){ .word = s->words, .size = sim_slots(h->w) };
	}
}

void topics_delivered(struct host *h, u64 no, const struct tag *tag)
{
	struct topics *t = &h->topics;
	struct subscriber *s;
	bool any = false;

	t->index[t->next % SIM_SLOTS] = no;
	for (s = t->subscriber; s < t->subscriber + SIM_SUBSCRIBERS; s++) {
		if (!below(h->w, 8))
			s->topics ^= BIT(below(h->w, TOPICS));
		if (!(s->topics & BIT(tag->id % TOPICS)))
			continue;
		dmring_wanted_add(&s->wanted, t->next, DMRING_WANTED);
		s->expected[s->queued++ % SIM_SLOTS] = tag->id;
		any = true;
	}
	dmring_retain_set_unread(&h->core.retain, no, any);
	t->next += any;
}

static void read_one(struct host *h, struct subscriber *s)
{
	u64 no = h->topics.index[s->wanted.head % SIM_SLOTS];

	if (no < dmring_core_first(&h->core))
		sim_fail(h->w, "a message was freed before its subscriber read it", h->no + 1, "");
	else if (s->taken == s->queued || host_check(h, no) != s->expected[s->taken++ % SIM_SLOTS])
		sim_fail(h->w, "a subscriber got the wrong message", h->no + 1, "");
	dmring_wanted_pass(&s->wanted, s->wanted.head + 1);
	h->w->topic_reads++;
}

/* Unpin what all have passed. Returns true if any is still behind. */
static bool reclaim(struct host *h)
{
	struct topics *t = &h->topics;
	struct subscriber *s;
	u64 least = t->next;

	for (s = t->subscriber; s < t->subscriber + SIM_SUBSCRIBERS; s++) {
		if (s->wanted.head != s->wanted.tail)
			least = min(least, s->wanted.head);
		else if (s->taken != s->queued)
			sim_fail(h->w, "a subscriber missed a message", h->no + 1, "");
	}
	for (; t->unpinned < least; t->unpinned++)
		dmring_retain_set_unread(&h->core.retain, t->index[t->unpinned % SIM_SLOTS], false);
	return least != t->next;
}

bool topics_read(struct host *h)
{
	struct subscriber *s = h->topics.subscriber;
	u32 n;

	for (; topics_in_use(h->w) && s < h->topics.subscriber + SIM_SUBSCRIBERS; s++)
		for (n = below(h->w, 16); n && s->wanted.head != s->wanted.tail; n--)
			read_one(h, s);
	return reclaim(h);
}

void topics_skip(struct host *h)
{
	struct subscriber *s;

	for (s = h->topics.subscriber; s < h->topics.subscriber + SIM_SUBSCRIBERS; s++)
		s->taken += dmring_wanted_skip(&s->wanted, h->topics.next);
	reclaim(h);
}
