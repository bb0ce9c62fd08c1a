// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink replies about subscriptions. Topics often name an application's users, so only the ring's
 * owner and administrators see them.
 *
 * Locking: topics->lock, for one buffer of replies at a time.
 */
#include <net/genetlink.h>

#include "netlink.h"
#include "topic/topics.h"

static int put_topic(struct sk_buff *skb, const struct dmring_ring *ring,
		     const struct dmring_topic *topic)
{
	return nla_put_string(skb, DMRING_A_TOPIC_RING, ring->cfg.name) ||
	       nla_put(skb, DMRING_A_TOPIC_NAME, topic->len, topic->name) ||
	       (topic->prefix && nla_put_flag(skb, DMRING_A_TOPIC_PREFIX)) ||
	       nla_put_u32(skb, DMRING_A_TOPIC_MEMBERS, topic->members);
}

int dmring_show_topics(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	struct dmring_topics *t = dmring_topics_of(ring);
	struct dmring_show_nest m;
	struct dmring_topic *topic;
	unsigned long id;
	int err = 0;

	if (!t || !(s->admin || uid_eq(s->uid, dmring_ring_permission(ring).uid)))
		return 0;
	mutex_lock(&t->lock);
	xa_for_each_start(&t->by_id, id, topic, *next) {
		*next = id;
		err = dmring_show_begin(s, DMRING_CMD_TOPIC_GET, DMRING_A_TOPIC, &m) ?:
		      dmring_show_end(s, &m, put_topic(s->skb, ring, topic));
		if (err)
			break;
	}
	mutex_unlock(&t->lock);
	return err;
}
