// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: subscriptions, and the search for a message's subscribers
 *
 * Exact topics and prefixes share one hash table. A message is looked up once as a topic, and once
 * for each length of prefix that is in use. Other subscriptions therefore cost it nothing.
 *
 * Threads: any, under the ring's topics_lock.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <stdlib.h>

#include "process.h"

#define MIN_BUCKET_BITS	4U
#define MIN_AUDIENCE	4U
#define HASH_SEED	2166136261U

struct topic_key {
	const __u8 *name;
	size_t len;
	__u32 hash;
	bool prefix;
};

/* A topic or a prefix that has at least one subscription */
struct topic {
	struct cds_hlist_node bucket_node;
	struct cds_list_head subscriptions;
	__u32 hash;
	bool prefix;
	__u8 len;
	__u8 name[];
};

struct subscription {
	struct cds_list_head topic_node;
	struct cds_list_head member_node;
	struct topic *topic;
	struct process_member *member;
};

/* ---- the hash table ---- */

/* FNV-1a, because one pass over a topic yields the hashes of all its prefixes */
static __u32 hash_byte(__u32 hash, __u8 byte)
{
	return (hash ^ byte) * 16777619U;
}

static struct topic_key make_key(const __u8 *name, size_t len, bool prefix)
{
	struct topic_key key = { .name = name, .hash = HASH_SEED, .prefix = prefix };

	while (key.len < len)
		key.hash = hash_byte(key.hash, name[key.len++]);
	return key;
}

/* FNV-1a mixes its last byte poorly, so take the high bits of a product. */
static struct cds_hlist_head *bucket(const struct topic_table *t, __u32 hash)
{
	return &t->buckets[hash * 0x9e3779b1U >> (32 - t->bits)];
}

static struct topic *find_topic(const struct topic_table *t, const struct topic_key *key)
{
	struct topic *topic;

	if (!t->topics)
		return NULL;
	cds_hlist_for_each_entry_2(topic, bucket(t, key->hash), bucket_node) {
		if (topic->hash == key->hash && topic->prefix == key->prefix &&
		    topic->len == key->len && !memcmp(topic->name, key->name, key->len))
			return topic;
	}
	return NULL;
}

/* Without memory the table keeps its size, which only makes it slower. */
static void resize(struct topic_table *t, unsigned int bits)
{
	struct cds_hlist_head *old = t->buckets, *buckets = calloc(1U << bits, sizeof(*buckets));
	size_t i, count = old ? 1U << t->bits : 0;
	struct topic *topic, *next;

	if (!buckets)
		return;
	t->buckets = buckets;
	t->bits = bits;
	for (i = 0; i < count; i++) {
		cds_hlist_for_each_entry_safe_2(topic, next, &old[i], bucket_node)
			cds_hlist_add_head(&topic->bucket_node, bucket(t, topic->hash));
	}
	free(old);
}

static struct topic *new_topic(struct topic_table *t, const struct topic_key *key)
{
	struct topic *topic;

	if (!t->buckets || t->topics >> t->bits)
		resize(t, t->buckets ? t->bits + 1 : MIN_BUCKET_BITS);
	topic = t->buckets ? malloc(sizeof(*topic) + key->len) : NULL;
	if (!topic)
		return NULL;
	CDS_INIT_LIST_HEAD(&topic->subscriptions);
	topic->hash = key->hash;
	topic->prefix = key->prefix;
	topic->len = key->len;
	memcpy(topic->name, key->name, key->len);
	cds_hlist_add_head(&topic->bucket_node, bucket(t, key->hash));
	t->prefixes[key->len] += key->prefix;
	t->topics++;
	return topic;
}

static void free_topic(struct topic_table *t, struct topic *topic)
{
	cds_hlist_del(&topic->bucket_node);
	t->prefixes[topic->len] -= topic->prefix;
	t->topics--;
	free(topic);
	if (t->bits > MIN_BUCKET_BITS && t->topics < (1U << t->bits) / 8)
		resize(t, t->bits - 1);
}

/* ---- subscriptions ---- */

static struct subscription *find_subscription(struct process_member *m, struct topic *topic)
{
	struct subscription *sub;

	if (!topic)
		return NULL;
	cds_list_for_each_entry(sub, &topic->subscriptions, topic_node) {
		if (sub->member == m)
			return sub;
	}
	return NULL;
}

static int add_subscription(struct process_member *m, struct topic *topic,
			    const struct topic_key *key)
{
	struct topic_table *t = &m->ring->topics;
	struct subscription *sub = malloc(sizeof(*sub));

	if (sub && !topic)
		topic = new_topic(t, key);
	if (!sub || !topic) {
		free(sub);
		return dmring_fail(-ENOMEM, "cannot subscribe: out of memory");
	}
	sub->topic = topic;
	sub->member = m;
	cds_list_add_tail(&sub->topic_node, &topic->subscriptions);
	cds_list_add_tail(&sub->member_node, &m->subscriptions);
	t->subscriptions++;
	return 0;
}

static void remove_subscription(struct topic_table *t, struct subscription *sub)
{
	cds_list_del(&sub->topic_node);
	cds_list_del(&sub->member_node);
	t->subscriptions--;
	if (cds_list_empty(&sub->topic->subscriptions))
		free_topic(t, sub->topic);
	free(sub);
}

static int subscribe_locked(struct process_member *m, const struct topic_key *key)
{
	struct topic *topic = find_topic(&m->ring->topics, key);

	if (find_subscription(m, topic))
		return dmring_fail(-EEXIST, "this member has that subscription already");
	if (m->ring->topics.subscriptions >= DMRING_SUBSCRIPTIONS_MAX)
		return dmring_fail(-ENOSPC,
				   "cannot subscribe: ring \"%s\" has %u subscriptions; use prefixes",
				   m->ring->name, DMRING_SUBSCRIPTIONS_MAX);
	return add_subscription(m, topic, key);
}

static int unsubscribe_locked(struct process_member *m, const struct topic_key *key)
{
	struct subscription *sub = find_subscription(m, find_topic(&m->ring->topics, key));

	if (!sub)
		return dmring_fail(-ENOENT,
				   "cannot unsubscribe: this member has no such subscription");
	remove_subscription(&m->ring->topics, sub);
	return 0;
}

int dmring_process_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	/* The empty prefix may be NULL, which memcmp() and memcpy() do not accept. */
	struct topic_key key = make_key(len ? topic : "", len, flags & DMRING_SUBSCRIBE_PREFIX);
	struct process_member *m = process_member(r);
	bool end = flags & DMRING_SUBSCRIBE_END;
	int ret;

	pthread_mutex_lock(&m->ring->topics_lock);
	ret = end ? unsubscribe_locked(m, &key) : subscribe_locked(m, &key);
	pthread_mutex_unlock(&m->ring->topics_lock);
	/* A publisher may be waiting for space in this member's queue. */
	if (end && !ret)
		dmring_process_wake_senders(m->ring);
	return ret;
}

void dmring_process_unsubscribe_all(struct process_member *m)
{
	struct subscription *sub, *next;

	pthread_mutex_lock(&m->ring->topics_lock);
	cds_list_for_each_entry_safe(sub, next, &m->subscriptions, member_node)
		remove_subscription(&m->ring->topics, sub);
	pthread_mutex_unlock(&m->ring->topics_lock);
}

/* ---- the subscribers of a message ---- */

static bool grow_audience(struct process_member *from)
{
	size_t size = from->audience ? from->audience_size * 2 : MIN_AUDIENCE;
	struct snapshot *s = realloc(from->audience, sizeof(*s) + size * sizeof(s->m[0]));

	if (!s)
		return false;
	from->audience = s;
	from->audience_size = size;
	return true;
}

/* Add the subscribers of @key that this search has not found yet; false without memory */
static bool add_subscribers(struct process_member *from, const struct topic_key *key)
{
	struct topic_table *t = &from->ring->topics;
	struct topic *topic = find_topic(t, key);
	struct subscription *sub;

	if (!topic)
		return true;
	cds_list_for_each_entry(sub, &topic->subscriptions, topic_node) {
		if (sub->member->found_in == t->searches || skips(from, sub->member))
			continue;
		if (from->audience->receivers == from->audience_size && !grow_audience(from))
			return false;
		sub->member->found_in = t->searches;
		from->audience->m[from->audience->receivers++] = sub->member;
	}
	return true;
}

struct snapshot *dmring_process_audience_locked(struct process_member *from, const __u8 *topic,
						size_t len)
{
	struct topic_key key = make_key(topic, 0, true);
	struct topic_table *t = &from->ring->topics;

	if (!from->audience && !grow_audience(from))
		return NULL;
	from->audience->receivers = 0;
	t->searches++;
	for (;;) {
		if (t->prefixes[key.len] && !add_subscribers(from, &key))
			return NULL;
		if (key.len == len)
			break;
		key.hash = hash_byte(key.hash, topic[key.len++]);
	}
	key.prefix = false;
	return add_subscribers(from, &key) ? from->audience : NULL;
}
