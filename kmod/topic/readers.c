// SPDX-License-Identifier: GPL-2.0-only
/*
 * Delivering messages to their subscribers, and tracking what those have read. The work is
 * proportional to the subscribers that get a message or are behind, not to all members.
 *
 * Locking: ring->lock. Ordering: topic_tail is released after the entry, its bit and topic_base,
 * and before any later index entry or output record. topic_base is stored before the words and
 * records below it are reused.
 */
#include "topics.h"

#define VISIT_COST	16	/* cost of one lookup or subscriber for the pump, as bytes copied */

static void show_base(struct dmring_subscriber *s)
{
	struct dmring_kernel_page *kern = s->member->slot.kern;

	if (kern->topic_base == s->wanted.head)
		return;
	/* Store topic_dropped first. Pairs with the reader's load-acquire of topic_base. */
	smp_store_release(&kern->topic_base, s->wanted.head);
	/*
	 * Store topic_base before the records below it are overwritten. Pairs with the barrier of a
	 * reader that checks topic_base after it has read a record.
	 */
	smp_wmb();
}

/* Update @s from the read position that it reports. Returns true if it has unread messages. */
static bool is_behind(struct dmring_subscriber *s)
{
	/* Pairs with the reader's store-release. It has finished with all before topic_head. */
	dmring_wanted_pass(&s->wanted, smp_load_acquire(&s->member->slot.user->topic_head));
	show_base(s);
	return s->wanted.head != s->wanted.tail;
}

bool dmring_topics_is_below(struct dmring_subscriber *s, u64 pos)
{
	lockdep_assert_held(&s->member->ring->lock);
	return is_behind(s) && s->wanted.head < pos;
}

u64 dmring_topics_unread(struct dmring_subscriber *s)
{
	lockdep_assert_held(&s->member->ring->lock);
	return is_behind(s) ? dmring_wanted_count(&s->wanted, U64_MAX) : 0;
}

/*
 * Delivery
 */

/*
 * Mark the next entry of the topic index as unread for @s. @sender is the tag (m->sender) of the
 * message's sender. Returns false if @s does not get the message, or has already got it through
 * another subscription.
 */
static __always_inline bool offer(struct dmring_topics *t, struct dmring_subscriber *s, u32 sender)
{
	struct dmring_member *m = s->member;
	u32 own = sender == m->sender ? m->flags : 0;
	u64 bits = DMRING_WANTED | (own & DMRING_ATTACH_OWN ? DMRING_WANTED_OWN : 0);

	if (!m->attached || own & DMRING_ATTACH_NO_ECHO || s->wanted.tail > t->next)
		return false;

	if (list_empty(&s->offered_node)) {
		list_add_tail(&s->offered_node, &t->offered);
		is_behind(s);
	}
	m->ring->pump.cost += sizeof(u64) * dmring_wanted_add(&s->wanted, t->next, bits);
	return true;
}

void __dmring_topics_publish(struct dmring_topics *t)
{
	struct dmring_subscriber *s, *next;

	list_for_each_entry_safe(s, next, &t->offered, offered_node) {
		lockdep_assert_held(&s->member->ring->lock);
		list_del_init(&s->offered_node);
		if (list_empty(&s->behind_node))
			list_add_tail(&s->behind_node, &t->behind);

		show_base(s);
		/* Pairs with the reader's load-acquire of topic_tail. */
		smp_store_release(&s->member->slot.kern->topic_tail, s->wanted.tail);
		dmring_member_touch(s->member);
	}
}

/* A topic without subscriptions is being added or freed, so it must not be remembered. */
static noinline struct dmring_topic *look_up(struct dmring_topics *t, const u8 *name, u32 len,
					     bool prefix)
{
	struct dmring_topic *topic;

	rcu_read_lock();
	topic = dmring_topics_find(t, name, len, prefix);
	if (topic && topic->members)
		t->classes[prefix][len].recent = topic;
	else
		topic = NULL;
	rcu_read_unlock();
	return topic;
}

/* The subscribed topic or prefix with this name, or NULL. Most messages need no hash. */
static __always_inline struct dmring_topic *match(struct dmring_topics *t, const u8 *name, u32 len,
						  bool prefix)
{
	const struct dmring_topic_class *class = &t->classes[prefix][len];
	struct dmring_topic *recent = class->recent;

	if (recent && dmring_topic_is_named(recent, name))
		return recent;
	if (class->subscriptions == (recent ? recent->members : 0))
		return NULL;
	return look_up(t, name, len, prefix);
}

/* Offer the message to each subscriber of this topic or prefix. Returns true if one gets it. */
static __always_inline bool offer_all(struct dmring_ring *ring, const u8 *name, u32 len,
				      bool prefix, u32 sender)
{
	struct dmring_topic *topic = match(ring->topics, name, len, prefix);
	struct dmring_subscription *sub;
	bool any = false;

	ring->pump.cost += VISIT_COST * (1 + (topic ? topic->members : 0)) + len;
	if (topic)
		list_for_each_entry(sub, &topic->subscriptions, topic_node)
			any |= offer(ring->topics, sub->subscriber, sender);
	return any;
}

void dmring_topics_deliver(struct dmring_ring *ring, u64 no)
{
	const struct dmring_entry *e = dmring_retain_entry(&ring->core.retain, no);
	const struct dmring_rec *rec = dmring_log_at(&ring->log, e->at, false);
	u32 i, len = dmring_topic_length(&ring->log, rec);
	struct dmring_topics *t = ring->topics;
	const u8 *name;
	bool any;

	lockdep_assert_held(&ring->lock);
	ring->log.next_counts.topics += !!len;
	if (!len || !t)
		return;

	name = dmring_topic_name(ring, rec, len);
	any = offer_all(ring, name, len, false, e->sender);
	for (i = 0; i < t->length_count && t->lengths[i] <= len; i++)
		any |= offer_all(ring, name, t->lengths[i], true, e->sender);
	if (!any)
		return;

	/*
	 * This entry is free. Each unread entry pins a record, and the index has room for as many
	 * records as the log can hold.
	 */
	t->index[t->next++ & (ring->log.entries - 1)] = (struct dmring_topic_entry){
		.pos = rec->pos, .after = ring->log.next, .kernel = no,
	};
	dmring_retain_set_unread(&ring->core.retain, no, true);
}

u64 dmring_topics_position(const struct dmring_member *m, u32 view)
{
	const struct dmring_subscriber *s = m->subscriber;

	lockdep_assert_held(&m->ring->lock);
	if (!s || view > s->start.view)
		return 0;
	return view == s->start.view ? s->start.topics : DMRING_POSITION_PAST;
}

/*
 * Reclaiming
 */

static void find_slowest(struct dmring_topics *t)
{
	struct dmring_subscriber *s, *next;

	t->slowest = NULL;
	t->least = t->next;
	list_for_each_entry_safe(s, next, &t->behind, behind_node) {
		s->member->ring->pump.cost += VISIT_COST;
		if (!is_behind(s)) {
			list_del_init(&s->behind_node);
		} else if (s->wanted.head < t->least) {
			t->slowest = s;
			t->least = s->wanted.head;
		}
	}
}

void dmring_topics_reclaim(struct dmring_ring *ring, u32 budget)
{
	struct dmring_topics *t = ring->topics;
	u64 mask = ring->log.entries - 1;

	lockdep_assert_held(&ring->lock);
	/* Search all subscribers only if the slowest one has moved. */
	if (!t->slowest || !dmring_topics_is_below(t->slowest, t->least + 1))
		find_slowest(t);
	for (; budget && t->unpinned < t->least; budget--, t->unpinned++)
		dmring_retain_set_unread(&ring->core.retain, t->index[t->unpinned & mask].kernel,
					 false);
}

void dmring_topics_left(struct dmring_member *m)
{
	lockdep_assert_held(&m->ring->lock);
	if (!m->subscriber)
		return;
	list_del_init(&m->subscriber->behind_node);
	if (m->ring->topics->slowest == m->subscriber)
		m->ring->topics->slowest = NULL;
}

/*
 * Slow subscribers; msg/slow.c has the policy.
 */

struct dmring_subscriber *dmring_topics_blocker(const struct dmring_ring *ring)
{
	const struct dmring_topics *t = ring->topics;

	lockdep_assert_held(&ring->lock);
	/*
	 * If the reclaim has not caught up with the subscribers yet, the oldest record has been
	 * read already, and no subscriber is to blame.
	 */
	if (!dmring_retain_awaits_subscriber(&ring->core.retain) || t->unpinned != t->least)
		return NULL;
	return t->slowest;
}

bool dmring_topics_request_kick(struct dmring_subscriber *s)
{
	struct dmring_member *m = s->member;
	u64 at = min(dmring_topics_part(m->ring->topics, 4), s->wanted.tail);
	u64 earlier = m->slot.kern->topic_kick;

	lockdep_assert_held(&m->ring->lock);
	/* If an earlier request is still open and has a nearer target, keep that one. */
	if (earlier > s->wanted.head)
		at = min(at, earlier);
	WRITE_ONCE(m->slot.kern->topic_kick, at);
	dmring_member_touch(m);
	/* Store topic_kick before reading topic_head. Pairs with the reader's full barrier. */
	smp_mb();
	return !dmring_topics_is_below(s, at);
}

bool dmring_topics_kick_reached(struct dmring_subscriber *s)
{
	struct dmring_kernel_page *kern = s->member->slot.kern;

	lockdep_assert_held(&s->member->ring->lock);
	if (kern->topic_kick == U64_MAX || dmring_topics_is_below(s, kern->topic_kick))
		return false;
	WRITE_ONCE(kern->topic_kick, U64_MAX);
	return true;
}

void dmring_topics_skip(struct dmring_subscriber *s, u64 pos)
{
	struct dmring_member *m = s->member;
	struct dmring_kernel_page *kern = m->slot.kern;
	u64 from = s->wanted.head, count = dmring_wanted_skip(&s->wanted, pos);

	lockdep_assert_held(&m->ring->lock);
	m->ring->pump.cost += (s->wanted.head - from) / DMRING_WANTED_PER_WORD * sizeof(u64);
	WRITE_ONCE(kern->topic_dropped, kern->topic_dropped + count);
	dmring_member_count_dropped(m, count);
	show_base(s);
}
