// SPDX-License-Identifier: GPL-2.0-or-later
/* The subscriptions of an event stream */
#include "messages.h"

struct subscription {
	struct topic_key key;
	struct topic_link link;
	struct filter *filter;
};

static struct topic_map all;

static void free_subscription(void *subscription)
{
	topic_map_remove(&all, &((struct subscription *)subscription)->link);
	g_free(subscription);
}

static bool has(const struct filter *f, const struct topic_key *key)
{
	return f->subscriptions && g_tree_lookup(f->subscriptions, key);
}

static void add(struct filter *f, const struct topic_key *key)
{
	struct subscription *s = topic_key_alloc(sizeof(*s), key);

	s->filter = f;
	topic_map_add(&all, &s->link, key);
	f->subscriptions = f->subscriptions ?: topic_tree_new(free_subscription);
	g_tree_insert(f->subscriptions, s, s);
}

bool filter_add(struct filter *f, const GPtrArray *keys)
{
	unsigned int i, count = f->subscriptions ? g_tree_nnodes(f->subscriptions) : 0;

	for (i = 0; i < keys->len; i++)
		count += !has(f, keys->pdata[i]);
	if (count > FILTER_MAX)
		return false;
	for (i = 0; i < keys->len; i++)
		if (!has(f, keys->pdata[i]))
			add(f, keys->pdata[i]);
	return true;
}

void filter_remove(struct filter *f, const GPtrArray *keys)
{
	unsigned int i;

	for (i = 0; f->subscriptions && i < keys->len; i++) {
		g_tree_remove(f->subscriptions, keys->pdata[i]);
		if (!g_tree_nnodes(f->subscriptions))
			filter_clear(f);
	}
}

void filter_clear(struct filter *f)
{
	g_clear_pointer(&f->subscriptions, g_tree_unref);
}

bool filter_matches(const struct filter *f, const char *topic, size_t len)
{
	size_t n;

	if (!f->subscriptions)
		return false;
	for (n = 0; n <= len; n++)
		if (all.prefixes[n] && has(f, &(struct topic_key){ topic, n, DMRING_PREFIX }))
			return true;
	return has(f, &(struct topic_key){ topic, len, 0 });
}

static void visit(struct topic_link *link, void *arg)
{
	void (**fn)(struct filter *f) = arg;

	(*fn)(container_of(link, struct subscription, link)->filter);
}

void filter_each(const char *topic, size_t len, void (*fn)(struct filter *f))
{
	topic_map_each(&all, topic, len, visit, &fn);
}
