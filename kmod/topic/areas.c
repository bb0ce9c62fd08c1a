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
#include <linux/slab.h>

#include "topics.h"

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

static int init_topics(struct dmring_topics *t, const struct dmring_ring *ring)
{
	int err;

	err = dmring_block_alloc_area(&t->block, ring->account, dmring_topics_index_bytes(ring));
	if (err)
		return err;

	t->index = t->block.mem;
	INIT_LIST_HEAD(&t->behind);
	INIT_LIST_HEAD(&t->offered);
	t->scanned = U64_MAX;

	err = dmring_topics_init_table(t);
	if (err)
		dmring_block_free(&t->block);
	return err;
}

/* The ring has no subscriptions left. */
void dmring_topics_free(struct dmring_ring *ring)
{
	struct dmring_topics *t = ring->topics;

	if (!t)
		return;

	rhashtable_destroy(&t->by_name);
	xa_destroy(&t->by_id);
	dmring_block_free(&t->block);
	kfree(t);
}

static int prepare_ring(struct dmring_ring *ring)
{
	struct dmring_topics *t;
	int err;

	lockdep_assert_held(&ring->grow_lock);
	if (ring->topics)
		return 0;

	t = kzalloc(sizeof(*t), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	err = t ? init_topics(t, ring) : -ENOMEM;
	if (err) {
		kfree(t);
		return err;
	}

	dmring_ring_lock(ring);
	dmring_topics_init_due(ring, t);
	/* Initialize @t before publishing it. Pairs with dmring_topics_of(). */
	smp_store_release(&ring->topics, t);
	dmring_ring_unlock(ring);
	return 0;
}

void dmring_topics_free_member(struct dmring_member *m)
{
	if (!m->subscriber)
		return;

	dmring_block_free(&m->subscriber->block);
	kfree(m->subscriber);
}

static int prepare_member(struct dmring_member *m)
{
	struct dmring_subscriber *s = kzalloc(sizeof(*s), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	size_t bytes = dmring_topics_wanted_bytes(m->ring);
	int err = s ? dmring_block_alloc_area(&s->block, m->account, bytes) : -ENOMEM;

	if (err) {
		kfree(s);
		return err;
	}

	s->wanted.size = m->ring->log.entries;
	s->wanted.word = s->block.mem;
	s->member = m;
	INIT_LIST_HEAD(&s->subscriptions);
	INIT_LIST_HEAD(&s->behind_node);
	INIT_LIST_HEAD(&s->offered_node);

	dmring_ring_lock(m->ring);
	WRITE_ONCE(m->slot.kern->topic_kick, U64_MAX);
	/* Initialize @s first. Pairs with find_area() and dmring_topics_forget(). */
	smp_store_release(&m->subscriber, s);
	dmring_ring_unlock(m->ring);
	return 0;
}

static int prepare_locked(struct dmring_member *m, char *why)
{
	int err = dmring_ring_grow(m->ring, prepare_ring);

	if (err)
		return dmring_no_memory(why, err, "charge topics to the ring's creator");

	err = prepare_member(m);
	return err ? dmring_no_memory(why, err, "subscribe") : 0;
}

int dmring_topics_prepare(struct dmring_member *m, char *why)
{
	int err = 0;

	mutex_lock(&m->map.lock);
	if (!m->subscriber)
		err = prepare_locked(m, why);
	mutex_unlock(&m->map.lock);
	return err;
}
