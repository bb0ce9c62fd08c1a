// SPDX-License-Identifier: GPL-2.0-only
/*
 * The memory of topics, allocated at the first subscription. The topic index serves all members, so
 * the ring's creator pays for it. A subscriber's bits are charged like its slot.
 *
 * Locking: member->map.lock around the creation of a subscriber. ring->topics and m->subscriber are
 * set once, under ring->lock.
 */
#include <linux/mm.h>
#include <linux/rhashtable.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <linux/vmalloc.h>

#include "compat/area.h"
#include "topics.h"

#define AREA_GFP	(GFP_KERNEL_ACCOUNT | __GFP_ZERO | __GFP_NOWARN)

size_t dmring_topics_index_bytes(const struct dmring_ring *ring)
{
	return PAGE_ALIGN(ring->log.entries * sizeof(struct dmring_topic_entry));
}

size_t dmring_topics_wanted_bytes(const struct dmring_ring *ring)
{
	return PAGE_ALIGN(ring->log.entries / DMRING_WANTED_PER_WORD * sizeof(u64));
}

size_t dmring_topics_bytes(const struct dmring_ring *ring)
{
	const struct dmring_topics *t = dmring_topics_of(ring);

	return t ? sizeof(*t) + dmring_topics_index_bytes(ring) + READ_ONCE(t->bytes) : 0;
}

static struct dmring_topics *new_topics(const struct dmring_ring *ring)
{
	struct dmring_topics *t = kzalloc(sizeof(*t), AREA_GFP);

	if (!t)
		return NULL;
	t->index = __vmalloc(dmring_topics_index_bytes(ring), AREA_GFP);
	if (!t->index || dmring_area_declare(t->index, dmring_topics_index_bytes(ring)) ||
	    dmring_topics_init_table(t)) {
		vfree(t->index);
		kfree(t);
		return NULL;
	}
	INIT_LIST_HEAD(&t->behind);
	INIT_LIST_HEAD(&t->offered);
	t->scanned = U64_MAX;
	return t;
}

/* Free @t, which may be NULL. It must have no subscriptions left. */
static void free_topics(struct dmring_topics *t)
{
	if (!t)
		return;
	rhashtable_destroy(&t->by_name);
	xa_destroy(&t->by_id);
	vfree(t->index);
	kfree(t);
}

void dmring_topics_free(struct dmring_ring *ring)
{
	free_topics(ring->topics);
}

static int prepare_ring(struct dmring_ring *ring)
{
	struct mem_cgroup *old;
	struct dmring_topics *t;

	if (dmring_topics_of(ring))
		return 0;
	old = set_active_memcg(ring->memcg);
	t = new_topics(ring);
	set_active_memcg(old);
	if (!t)
		return -ENOMEM;
	dmring_ring_lock(ring);
	if (!ring->topics) {
		/* Initialize @t before publishing it. Pairs with dmring_topics_of(). */
		smp_store_release(&ring->topics, t);
		t = NULL;
	}
	dmring_ring_unlock(ring);
	free_topics(t);
	return 0;
}

static void free_subscriber(struct dmring_subscriber *s)
{
	if (!s)
		return;
	dmring_charge_put(&s->charge);
	vfree(s->wanted.word);
	kfree(s);
}

void dmring_topics_free_member(struct dmring_member *m)
{
	free_subscriber(m->subscriber);
}

static int alloc_wanted(struct dmring_subscriber *s, const struct dmring_ring *ring)
{
	size_t bytes = dmring_topics_wanted_bytes(ring);
	int err = dmring_charge_get(&s->charge, bytes);

	if (err)
		return err;
	s->wanted.size = ring->log.entries;
	s->wanted.word = __vmalloc(bytes, AREA_GFP);
	return s->wanted.word ? dmring_area_declare(s->wanted.word, bytes) : -ENOMEM;
}

static int prepare_member(struct dmring_member *m)
{
	struct dmring_subscriber *s = kzalloc(sizeof(*s), AREA_GFP);
	int err = s ? alloc_wanted(s, m->ring) : -ENOMEM;

	if (err) {
		free_subscriber(s);
		return err;
	}
	s->member = m;
	INIT_LIST_HEAD(&s->subscriptions);
	INIT_LIST_HEAD(&s->credits);
	INIT_LIST_HEAD(&s->behind_node);
	INIT_LIST_HEAD(&s->offered_node);
	dmring_ring_lock(m->ring);
	WRITE_ONCE(m->slot.kern->topic_kick, U64_MAX);
	/* Initialize @s first. Pairs with find_area() and dmring_topics_forget(). */
	smp_store_release(&m->subscriber, s);
	dmring_ring_unlock(m->ring);
	return 0;
}

int dmring_topics_prepare(struct dmring_member *m, char *why)
{
	int err = 0;

	mutex_lock(&m->map.lock);
	if (!m->subscriber)
		err = prepare_ring(m->ring) ?: prepare_member(m);
	mutex_unlock(&m->map.lock);
	return err ? dmring_topics_no_memory(why, err) : 0;
}
