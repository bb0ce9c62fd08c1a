// SPDX-License-Identifier: GPL-2.0-or-later
/* An index from a message's topic to the subscriptions that match it */
#include "util.h"

struct topic_node {
	struct topic_key key;
	GQueue links;
};

static int compare(const void *left, const void *right, void *arg)
{
	const struct topic_key *a = left, *b = right;

	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	return memcmp(a->name, b->name, MIN(a->len, b->len)) ?:
	       (a->len > b->len) - (a->len < b->len);
}

GTree *topic_tree_new(void (*free_value)(void *value))
{
	return g_tree_new_full(compare, NULL, NULL, free_value);
}

void *topic_key_alloc(size_t size, const struct topic_key *key)
{
	struct topic_key *copy = g_malloc0(size + key->len);

	*copy = *key;
	copy->name = memcpy((char *)copy + size, key->name, key->len);
	return copy;
}

bool topic_map_add(struct topic_map *map, struct topic_link *link, const struct topic_key *key)
{
	map->nodes = map->nodes ?: topic_tree_new(g_free);
	link->node = g_tree_lookup(map->nodes, key);
	if (!link->node) {
		link->node = topic_key_alloc(sizeof(*link->node), key);
		g_tree_insert(map->nodes, link->node, link->node);
		map->prefixes[key->len] += key->kind == DMRING_PREFIX;
	}
	g_queue_push_tail_link(&link->node->links, &link->link);
	return link->node->links.length == 1;
}

bool topic_map_remove(struct topic_map *map, struct topic_link *link)
{
	struct topic_node *node = link->node;

	g_queue_unlink(&node->links, &link->link);
	if (node->links.length)
		return false;
	map->prefixes[node->key.len] -= node->key.kind == DMRING_PREFIX;
	g_tree_remove(map->nodes, node);
	return true;
}

static void each_of(const struct topic_map *map, struct topic_key key,
		    void (*fn)(struct topic_link *link, void *arg), void *arg)
{
	const struct topic_node *node = g_tree_lookup(map->nodes, &key);
	GList *link;

	for (link = node ? node->links.head : NULL; link; link = link->next)
		fn(container_of(link, struct topic_link, link), arg);
}

void topic_map_each(const struct topic_map *map, const char *topic, size_t len,
		    void (*fn)(struct topic_link *link, void *arg), void *arg)
{
	size_t n;

	if (!map->nodes)
		return;
	each_of(map, (struct topic_key){ topic, len, 0 }, fn, arg);
	for (n = 0; n <= len; n++)
		if (map->prefixes[n])
			each_of(map, (struct topic_key){ topic, n, DMRING_PREFIX }, fn, arg);
}
