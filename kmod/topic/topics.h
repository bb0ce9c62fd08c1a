/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Topics on this host: the subscriptions, and the index of the messages that match any.
 *
 * A message with a topic is an ordinary record of the log and of the order, but is not in the group
 * index. So members that did not subscribe never see it. On delivery it gets a position in the
 * topic index, and each subscriber gets a bit for that position. The record stays pinned until all
 * subscribers have passed its position.
 *
 *	topic index	| a | b | a | c | b |		shared; each entry names a record
 *	subscriber 1	  1   0   1			wants a
 *	subscriber 2	      1   0   1   1		wants b and c
 *
 * Locking: ring->lock, unless noted. topics->lock is taken outside it, and after member->map.lock.
 */
#ifndef _DMRING_TOPIC_TOPICS_H
#define _DMRING_TOPIC_TOPICS_H

#include <linux/rhashtable-types.h>
#include <linux/xarray.h>

#include "ring/member.h"
#include "wanted.h"

/* A member that has subscribed. It is freed with the member. */
struct dmring_subscriber {
	struct dmring_member *member;	/* invariant, like @block */
	struct dmring_block block;	/* the memory of @wanted */
	struct list_head subscriptions;	/* protected by topics->lock */
	struct list_head behind_node;	/* in topics->behind */
	struct list_head offered_node;	/* in topics->offered, or empty */
	struct dmring_wanted wanted;
	struct dmring_index_counts start;	/* at its first subscription; zeros before that */
};

/* A topic or prefix with at least one subscription. Written under topics->lock. */
struct dmring_topic {
	struct rhash_head hash_node;
	struct rcu_head rcu;
	struct list_head subscriptions;	/* written under ring->lock too, and read under either */
	u32 members;			/* length of that list */
	u32 id;				/* in topics->by_id */
	bool prefix;
	u8 len;
	u8 name[];
};

/* @name has the length of @topic. The kernel's memcmp() takes short names byte by byte. */
static __always_inline bool dmring_topic_is_named(const struct dmring_topic *topic, const u8 *name)
{
	u32 at, last = topic->len - sizeof(u32);

	if (topic->len < sizeof(u32))
		return !memcmp(topic->name, name, topic->len);

	/* Names mostly differ at their ends. */
	if (get_unaligned_le32(topic->name + last) != get_unaligned_le32(name + last))
		return false;
	for (at = 0; at < last; at += sizeof(u32))
		if (get_unaligned_le32(topic->name + at) != get_unaligned_le32(name + at))
			return false;
	return true;
}

/* Invariant, except for the list nodes */
struct dmring_subscription {
	struct list_head topic_node;
	struct list_head member_node;
	struct dmring_topic *topic;
	struct dmring_subscriber *subscriber;
};

/* The topics or the prefixes that have one length. Protected by ring->lock. */
struct dmring_topic_class {
	struct dmring_topic *recent;	/* the last match, or NULL; it has a subscription */
	u32 subscriptions;
};

/**
 * struct dmring_topics_due - the state of due.c; record numbers. Protected by ring->lock.
 * @seen: the records before this one were looked at
 * @waiting: the shown records before this one are delivered
 * @end: follows the last record that was shown
 * @end_pos: the value that was shown for that record
 */
struct dmring_topics_due {
	u64 seen;
	u64 waiting;
	u64 end;
	u64 end_pos;
};

struct dmring_topics {
	struct dmring_topic_entry *index;	/* invariant; as long as the group index */
	struct dmring_block block;	/* invariant; the memory of @index */

	struct mutex lock;		/* one change of subscriptions at a time */
	struct rhashtable by_name;	/* read under RCU */
	struct xarray by_id;		/* for dumps; protected by lock */
	size_t bytes;			/* of topics and subscriptions; read without a lock */

	/* protected by ring->lock */
	struct dmring_topic_class classes[2][DMRING_TOPIC_MAX + 1];	/* [prefix][length] */
	u8 lengths[DMRING_TOPIC_MAX + 1];	/* of the prefixes in use, in ascending order */
	u32 length_count;
	u8 name[DMRING_TOPIC_MAX];	/* scratch space */
	struct list_head offered;	/* subscribers that await dmring_topics_publish() */
	u64 next;			/* entries written */
	u64 least;			/* no subscriber has an unread position below this */
	u64 unpinned;			/* the records before this position are not pinned */
	u64 view_end;			/* @next at the last view event */
	struct list_head behind;	/* all subscribers with unread messages, and some without */
	struct dmring_subscriber *slowest;	/* the one at @least, or NULL */
	struct dmring_topics_due due;

	/* lockless, see msg/wake.c */
	u64 scanned;			/* the ring's state when all armed members were checked */
};

/* The ring's topics, or NULL if no member has subscribed yet. Any context. */
static inline struct dmring_topics *dmring_topics_of(const struct dmring_ring *ring)
{
	/* Pairs with prepare_ring(). */
	return smp_load_acquire(&ring->topics);
}

/*
 * Return the length of the record's topic. The sender may have changed the header during the copy
 * into the log. An invalid header gives length 0. All hosts have the same bytes, so all of them
 * ignore that message.
 */
static inline u32 dmring_topic_length(const struct dmring_log *log, const struct dmring_rec *rec)
{
	u8 len = log->data[dmring_log_payload(rec) & (log->size - 1)];

	return dmring_topic_head_ok(len, rec->len) ? len : 0;
}

/* Members cannot write to the log, so only a name that wraps around its end needs a copy. */
static inline const u8 *dmring_topic_name(struct dmring_ring *ring, const struct dmring_rec *rec,
					  u32 len)
{
	const struct dmring_log *log = &ring->log;
	u32 at = (dmring_log_payload(rec) + 1) & (log->size - 1);

	if (likely(at + len <= log->size))
		return log->data + at;

	dmring_source_take(&(struct dmring_source){ log->data, at, log->size - 1 },
			   ring->topics->name, len);
	return ring->topics->name;
}

/*
 * areas.c: the memory of topics
 */

/* Make @m a subscriber. Returns 0, or -ENOMEM or -ENOBUFS with a message in @why. May sleep. */
int dmring_topics_prepare(struct dmring_member *m, char *why);
/* Free the topic memory of a member or ring whose last reference is gone. Any task context. */
void dmring_topics_free_member(struct dmring_member *m);
void dmring_topics_free(struct dmring_ring *ring);
/*
 * The sizes of the topic index, of one subscriber's bits, and of all topic memory of the ring
 * (bytes). Any context.
 */
size_t dmring_topics_index_bytes(const struct dmring_ring *ring);
size_t dmring_topics_wanted_bytes(const struct dmring_ring *ring);
size_t dmring_topics_bytes(const struct dmring_ring *ring);

/*
 * table.c: the subscriptions. Creating the table, subscribing and forgetting may sleep.
 */

int dmring_topics_init_table(struct dmring_topics *t);
/* DMRING_IOC_SUBSCRIBE for a subscriber; @args is valid. Errors have a message in args->why. */
int dmring_topics_subscribe(struct dmring_member *m, struct dmring_ioc_subscribe *args);
/* Remove all subscriptions of @m, which has left. */
void dmring_topics_forget(struct dmring_member *m);
/* The topic or prefix with this name, or NULL */
struct dmring_topic *dmring_topics_find(struct dmring_topics *t, const u8 *name, u32 len,
					bool prefix);

/*
 * readers.c: delivery, and the subscribers' read positions
 */

/* Deliver record @no, a message with a topic. Call dmring_topics_publish() after the last one. */
void dmring_topics_deliver(struct dmring_ring *ring, u64 no);
void __dmring_topics_publish(struct dmring_topics *t);

/* Let the subscribers see those messages, before any other record and before the unlock. */
static inline void dmring_topics_publish(struct dmring_ring *ring)
{
	if (ring->topics && !list_empty(&ring->topics->offered))
		__dmring_topics_publish(ring->topics);
}

/* Find the slowest subscriber, and unpin at most @budget records that it has passed. */
void dmring_topics_reclaim(struct dmring_ring *ring, u32 budget);
/* Has @s read as far as dmring_topics_request_kick() asked? If so, end that request. */
bool dmring_topics_kick_reached(struct dmring_subscriber *s);
/*
 * How many messages with a topic were delivered in @view before @m first subscribed. This is the
 * field "topics" of struct dmring_position.
 */
u64 dmring_topics_position(const struct dmring_member *m, u32 view);
/* @m is leaving the ring, so its unread messages no longer pin any records. */
void dmring_topics_left(struct dmring_member *m);

/* The subscriber that pins the oldest record, if one does */
struct dmring_subscriber *dmring_topics_blocker(const struct dmring_ring *ring);
/*
 * Ask @s to ring the doorbell (DMRING_IOC_SUBMIT) when it has read a quarter of what is unread.
 * Returns true if it has read that much already.
 */
bool dmring_topics_request_kick(struct dmring_subscriber *s);
/* Does @s have an unread message below position @pos? */
bool dmring_topics_is_below(struct dmring_subscriber *s, u64 pos);
/* The number of messages that @s has not read */
u64 dmring_topics_unread(struct dmring_subscriber *s);
/* Drop the messages that @s has not read below position @pos. */
void dmring_topics_skip(struct dmring_subscriber *s, u64 pos);

/* The position that lies 1 / @parts of the way through the slowest subscriber's unread part */
static inline u64 dmring_topics_part(const struct dmring_topics *t, u32 parts)
{
	return t->least + max(div_u64(t->next - t->least, parts), 1ULL);
}

/*
 * due.c: the messages that wait for their delivery
 */

/* Call this before @t becomes the ring's topics. */
void dmring_topics_init_due(struct dmring_ring *ring, struct dmring_topics *t);
void __dmring_topics_show_due(struct dmring_ring *ring);

/* Call this after records were appended or delivered, and before the unlock. */
static inline void dmring_topics_show_due(struct dmring_ring *ring)
{
	const struct dmring_retain *r = &ring->core.retain;
	const struct dmring_topics *t = ring->topics;

	if (!t)
		return;
	if (!dmring_retain_is_fifo(r) || r->order.delivered != r->next ||
	    t->due.waiting != t->due.end)
		__dmring_topics_show_due(ring);
}

#endif /* _DMRING_TOPIC_TOPICS_H */
