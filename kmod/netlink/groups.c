// SPDX-License-Identifier: GPL-2.0-only
/*
 * Changing and showing the bindings of queue groups. rpc/groups.c matches messages against them.
 *
 * A request changes one binding: with long topics, a whole list would not fit into a nest.
 *
 * Locking: ring->groups is written under ring->conf and ring->lock, and read under either.
 */
#include <linux/slab.h>

#include "compat/compat.h"
#include "lifetime/lifetime.h"
#include "netlink.h"
#include "rpc/groups.h"
#include "rpc/requests.h"
#include "util/report.h"

#define ATTR(name)	DMRING_A_QUEUE_GROUP_##name

const struct nla_policy dmring_queue_group_policy[ATTR(MAX) + 1] = {
	[ATTR(RING)] = { .type = NLA_NUL_STRING },
	[ATTR(SOURCE)] = NLA_POLICY_MAX(NLA_U8, DMRING_RESERVED_BY_FILE),
	[ATTR(SERVICE)] = { .type = NLA_NUL_STRING },
	[ATTR(TOPIC)] = NLA_POLICY_MAX(NLA_BINARY, DMRING_TOPIC_MAX),
	[ATTR(PREFIX)] = { .type = NLA_FLAG },
};

/* A request, and the bindings that result from it */
struct change {
	struct netlink_ext_ack *extack;
	bool adds;
	u8 source;
	struct dmring_queue_group binding;
	bool has_topic;		/* without one, it stands for all bindings of the service */
	struct dmring_queue_groups *all;
};

static const char *read_topic(struct change *c, struct nlattr **tb)
{
	struct dmring_queue_group *to = &c->binding;

	c->has_topic = tb[ATTR(TOPIC)];
	to->is_prefix = tb[ATTR(PREFIX)];
	if (!c->has_topic)
		return c->adds || to->is_prefix ? "the topic of the queue group is missing" : NULL;

	to->topic_len = nla_memcpy(to->topic, tb[ATTR(TOPIC)], sizeof(to->topic));
	return to->topic_len || to->is_prefix ? NULL : "the topic of the queue group is empty";
}

static int read_request(struct change *c, struct nlattr **tb)
{
	const char *fault = "the source of the queue group is missing";
	int err = dmring_read_service(tb[ATTR(SERVICE)], c->binding.service, c->extack);

	if (err)
		return err;

	if (tb[ATTR(SOURCE)]) {
		c->source = nla_get_u8(tb[ATTR(SOURCE)]);
		fault = read_topic(c, tb);
	}
	if (!fault)
		return 0;

	dmring_extack(c->extack, "%s", fault);
	return -EINVAL;
}

static bool is_named(const struct change *c, const struct dmring_queue_group *entry)
{
	const struct dmring_queue_group *named = &c->binding;

	if (strcmp(entry->service, named->service))
		return false;
	if (!c->has_topic)
		return true;
	return entry->is_prefix == named->is_prefix && entry->topic_len == named->topic_len &&
	       !memcmp(entry->topic, named->topic, named->topic_len);
}

/* @had: the number of bindings before those that the request names were left out */
static int finish_add(struct change *c, u32 had)
{
	if (c->all->count < had) {
		dmring_extack(c->extack, "queue group \"%s\" already has this %s",
			      c->binding.service, c->binding.is_prefix ? "prefix" : "topic");
		return -EEXIST;
	}
	if (had == DMRING_QUEUE_GROUPS_MAX) {
		dmring_extack(c->extack,
			      "queue groups cannot have more than %u topics and prefixes",
			      DMRING_QUEUE_GROUPS_MAX);
		return -ENOSPC;
	}

	c->all->entry[c->all->count++] = c->binding;
	return 0;
}

static int finish_del(const struct change *c, u32 had)
{
	if (c->all->count < had)
		return 0;

	dmring_extack(c->extack, "queue group \"%s\" %s, or was declared in another way",
		      c->binding.service, c->has_topic ? "has no such binding" : "does not exist");
	return -ENOENT;
}

/* Allocate c->all, and fill it from @old and the request. */
static int merge(struct change *c, const struct dmring_queue_groups *old)
{
	u32 had = old ? old->count : 0, i;

	c->all = kvzalloc(struct_size(c->all, entry, had + 1), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	if (!c->all) {
		dmring_extack(c->extack, "cannot store the queue groups: out of memory");
		return -ENOMEM;
	}

	for (i = 0; i < had; i++)
		if (!is_named(c, &old->entry[i]))
			c->all->entry[c->all->count++] = old->entry[i];
	return c->adds ? finish_add(c, had) : finish_del(c, had);
}

static int install(struct change *c, struct dmring_ring *ring)
{
	char why[DMRING_WHY_SIZE] = "";
	int err = dmring_groups_replace(ring, c->source, &c->all, why);

	if (err)
		dmring_extack(c->extack, "%s", why);
	return err;
}

static int apply(struct change *c, struct dmring_ring *ring)
{
	int err;

	mutex_lock(&ring->conf);
	err = merge(c, ring->groups[c->source]);
	if (!err)
		err = install(c, ring);
	mutex_unlock(&ring->conf);

	kvfree(c->all);
	return err;
}

int dmring_queue_group_change(struct sk_buff *skb, struct genl_info *info)
{
	struct change c = {
		.extack = info->extack,
		.adds = info->genlhdr->cmd == DMRING_CMD_QUEUE_GROUP_ADD,
	};
	struct nlattr *tb[ATTR(MAX) + 1];
	struct dmring_ring *ring;
	int err = dmring_read_nest(info, DMRING_A_QUEUE_GROUP, tb, ATTR(MAX));

	if (err)
		return err;
	ring = dmring_read_ring(genl_info_net(info), tb[ATTR(RING)], info->extack);
	if (IS_ERR(ring))
		return PTR_ERR(ring);

	err = read_request(&c, tb);
	if (!err)
		err = apply(&c, ring);
	dmring_ring_put(ring);
	return err;
}

/*
 * Showing
 */

static bool copy_entry(struct dmring_ring *ring, u8 source, u32 i, struct dmring_queue_group *to)
{
	bool exists;

	dmring_ring_lock(ring);
	exists = source < ARRAY_SIZE(ring->groups) && ring->groups[source] &&
		 i < ring->groups[source]->count;
	if (exists)
		*to = ring->groups[source]->entry[i];
	dmring_ring_unlock(ring);
	return exists;
}

static int put_entry(struct sk_buff *skb, const struct dmring_ring *ring, u8 source,
		     const struct dmring_queue_group *entry)
{
	return nla_put_string(skb, ATTR(RING), ring->cfg.name) ||
	       nla_put_u8(skb, ATTR(SOURCE), source) ||
	       nla_put_string(skb, ATTR(SERVICE), entry->service) ||
	       nla_put(skb, ATTR(TOPIC), entry->topic_len, entry->topic) ||
	       (entry->is_prefix && nla_put_flag(skb, ATTR(PREFIX)));
}

static int show_entry(const struct dmring_show *s, struct dmring_ring *ring, u8 source, u32 i)
{
	struct dmring_queue_group entry;
	struct dmring_show_nest m;
	int err;

	if (!copy_entry(ring, source, i, &entry))
		return -ENOENT;

	err = dmring_show_begin(s, DMRING_CMD_QUEUE_GROUP_GET, DMRING_A_QUEUE_GROUP, &m);
	return err ?: dmring_show_end(s, &m, put_entry(s->skb, ring, source, &entry));
}

int dmring_queue_groups_show(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	return dmring_show_by_source(s, ring, next, show_entry);
}
