// SPDX-License-Identifier: GPL-2.0-only
/*
 * The subscriptions of a ring on this host. Topics and prefixes share one hash table. A message is
 * looked up at most once as a topic, and once for each length of prefix that is in use.
 *
 * Locking: topics->lock. The pump only needs ring->lock, so the lists that it walks are changed
 * under both.
 */
#include <linux/jhash.h>
#include <linux/rhashtable.h>
#include <linux/slab.h>

#include "core/text.h"
#include "ring/user.h"
#include "topics.h"

struct topic_key {
	const u8 *name;
	u32 len;
	bool prefix;
};

static u32 hash_key(const void *data, u32 len, u32 seed)
{
	const struct topic_key *key = data;

	return jhash(key->name, key->len, seed + key->prefix);
}

static u32 hash_topic(const void *data, u32 len, u32 seed)
{
	const struct dmring_topic *topic = data;

	return hash_key(&(struct topic_key){ topic->name, topic->len, topic->prefix }, len, seed);
}

static int compare(struct rhashtable_compare_arg *arg, const void *data)
{
	const struct dmring_topic *topic = data;
	const struct topic_key *key = arg->key;

	return key->len != topic->len || key->prefix != topic->prefix ||
	       !dmring_topic_is_named(topic, key->name);
}

static const struct rhashtable_params params = {
	.head_offset = offsetof(struct dmring_topic, hash_node),
	.hashfn = hash_key,
	.obj_hashfn = hash_topic,
	.obj_cmpfn = compare,
	.automatic_shrinking = true,
};

int dmring_topics_init_table(struct dmring_topics *t)
{
	mutex_init(&t->lock);
	xa_init_flags(&t->by_id, XA_FLAGS_ALLOC | XA_FLAGS_ACCOUNT);
	return rhashtable_init(&t->by_name, &params);
}

struct dmring_topic *dmring_topics_find(struct dmring_topics *t, const u8 *name, u32 len,
					bool prefix)
{
	const struct topic_key key = { name, len, prefix };

	lockdep_assert(rcu_read_lock_held() || lockdep_is_held(&t->lock));
	return rhashtable_lookup_fast(&t->by_name, &key, params);
}

/*
 * Topics
 */

static void count_bytes(struct dmring_topics *t, long bytes)
{
	WRITE_ONCE(t->bytes, t->bytes + bytes);
}

/* The hash table fails only if it cannot grow, for lack of memory. */
static int insert_topic(struct dmring_topics *t, struct dmring_topic *topic)
{
	int err = xa_alloc(&t->by_id, &topic->id, topic, xa_limit_31b, GFP_KERNEL_ACCOUNT);

	if (err)
		return err;
	err = rhashtable_insert_fast(&t->by_name, &topic->hash_node, params);
	if (err)
		xa_erase(&t->by_id, topic->id);
	return err;
}

static struct dmring_topic *new_topic(struct dmring_topics *t,
				      const struct dmring_ioc_subscribe *args)
{
	struct dmring_topic *topic = kzalloc(struct_size(topic, name, args->len),
					     GFP_KERNEL_ACCOUNT);

	if (!topic)
		return NULL;
	INIT_LIST_HEAD(&topic->subscriptions);
	topic->prefix = args->flags & DMRING_SUBSCRIBE_PREFIX;
	topic->len = args->len;
	memcpy(topic->name, args->topic, args->len);
	if (insert_topic(t, topic)) {
		kfree(topic);
		return NULL;
	}
	count_bytes(t, struct_size(topic, name, topic->len));
	return topic;
}

static void free_if_unused(struct dmring_topics *t, struct dmring_topic *topic)
{
	if (!topic || topic->members)
		return;
	rhashtable_remove_fast(&t->by_name, &topic->hash_node, params);
	xa_erase(&t->by_id, topic->id);
	count_bytes(t, -(long)struct_size(topic, name, topic->len));
	kfree_rcu(topic, rcu);
}

/*
 * Subscriptions
 */

/* Each subscription pays for its topic, and for that topic's entries in the two tables. */
static size_t cost_of(u32 len)
{
	return roundup_pow_of_two(sizeof(struct dmring_subscription)) +
	       roundup_pow_of_two(sizeof(struct dmring_topic) + len) + 4 * sizeof(void *);
}

static void list_lengths(struct dmring_topics *t)
{
	u32 len;

	t->length_count = 0;
	for (len = 0; len <= DMRING_TOPIC_MAX; len++)
		if (t->classes[true][len].subscriptions)
			t->lengths[t->length_count++] = len;
}

/* Update all counters for a subscription that was added (@change is 1) or removed (-1). */
static void count_subscription(const struct dmring_subscription *sub, int change)
{
	struct dmring_member *m = sub->subscriber->member;
	struct dmring_topics *t = m->ring->topics;
	struct dmring_topic *topic = sub->topic;
	struct dmring_topic_class *class = &t->classes[topic->prefix][topic->len];

	lockdep_assert_held(&m->ring->lock);
	m->user->subscriptions += change;
	topic->members += change;
	count_bytes(t, change * (long)sizeof(*sub));

	class->subscriptions += change;
	class->recent = topic->members ? topic : NULL;
	if (topic->prefix && class->subscriptions <= 1)
		list_lengths(t);
}

static int link_subscription(struct dmring_subscription *sub, char *why)
{
	struct dmring_member *m = sub->subscriber->member;
	int err = 0;

	dmring_ring_lock(m->ring);
	if (!m->attached) {
		err = -ENOTCONN;
	} else if (m->user->subscriptions >= DMRING_SUBSCRIPTIONS_MAX) {
		err = dmring_why(why, -ENOSPC,
				 "cannot subscribe: this user has %u subscriptions on this host; use prefixes",
				 DMRING_SUBSCRIPTIONS_MAX);
	} else {
		list_add_tail(&sub->topic_node, &sub->topic->subscriptions);
		list_add_tail(&sub->member_node, &sub->subscriber->subscriptions);
		count_subscription(sub, 1);
		if (!sub->subscriber->start.view)
			sub->subscriber->start = m->ring->log.next_counts;
	}
	dmring_ring_unlock(m->ring);
	return err;
}

/* Subscribe @m to @topic. If @topic is NULL, it does not exist yet and is created. */
static int create_subscription(struct dmring_member *m, struct dmring_topic *topic,
			       struct dmring_ioc_subscribe *args)
{
	struct dmring_subscription *sub = kmalloc(sizeof(*sub), GFP_KERNEL_ACCOUNT);
	struct dmring_topics *t = m->ring->topics;
	int err;

	if (sub && !topic)
		topic = new_topic(t, args);
	if (!sub || !topic) {
		kfree(sub);
		return dmring_no_memory(args->why, -ENOMEM, "subscribe");
	}
	sub->topic = topic;
	sub->subscriber = m->subscriber;
	err = link_subscription(sub, args->why);
	if (err) {
		kfree(sub);
		free_if_unused(t, topic);
	}
	return err;
}

static int add_subscription(struct dmring_member *m, struct dmring_topic *topic,
			    struct dmring_ioc_subscribe *args)
{
	int err = dmring_charge(m->account, cost_of(args->len));

	if (err)
		return dmring_no_memory(args->why, err, "subscribe");

	err = create_subscription(m, topic, args);
	if (err)
		dmring_uncharge(m->account, cost_of(args->len));
	return err;
}

static void remove_subscription(struct dmring_subscription *sub)
{
	struct dmring_ring *ring = sub->subscriber->member->ring;

	dmring_ring_lock(ring);
	list_del(&sub->topic_node);
	list_del(&sub->member_node);
	count_subscription(sub, -1);
	dmring_ring_unlock(ring);
	dmring_uncharge(sub->subscriber->member->account, cost_of(sub->topic->len));
	free_if_unused(ring->topics, sub->topic);
	kfree(sub);
}

static struct dmring_subscription *subscription_of(const struct dmring_member *m,
						   const struct dmring_topic *topic)
{
	struct dmring_subscription *sub;

	if (topic)
		list_for_each_entry(sub, &topic->subscriptions, topic_node)
			if (sub->subscriber == m->subscriber)
				return sub;
	return NULL;
}

int dmring_topics_subscribe(struct dmring_member *m, struct dmring_ioc_subscribe *args)
{
	bool end = args->flags & DMRING_SUBSCRIBE_END;
	struct dmring_topics *t = m->ring->topics;
	struct dmring_subscription *sub;
	struct dmring_topic *topic;
	int err = 0;

	mutex_lock(&t->lock);
	topic = dmring_topics_find(t, args->topic, args->len,
				   args->flags & DMRING_SUBSCRIBE_PREFIX);
	sub = subscription_of(m, topic);
	if (end && sub)
		remove_subscription(sub);
	else if (end)
		err = dmring_why(args->why, -ENOENT,
				 "cannot unsubscribe: this member has no such subscription");
	else if (sub)
		err = dmring_why(args->why, -EEXIST, "this member has that subscription already");
	else
		err = add_subscription(m, topic, args);
	mutex_unlock(&t->lock);
	return err;
}

/* The lock is released after each subscription, so other members can subscribe meanwhile. */
void dmring_topics_forget(struct dmring_member *m)
{
	/* Pairs with prepare_member(). */
	struct dmring_subscriber *s = smp_load_acquire(&m->subscriber);
	bool more = s;

	while (more) {
		mutex_lock(&m->ring->topics->lock);
		more = !list_empty(&s->subscriptions);
		if (more)
			remove_subscription(list_first_entry(&s->subscriptions,
							     struct dmring_subscription,
							     member_node));
		mutex_unlock(&m->ring->topics->lock);
		cond_resched();
	}
}
