// SPDX-License-Identifier: GPL-2.0-only
/*
 * The statuses of local and remote members.
 *
 * A host announces only the latest status of each member, so nothing piles up while the window is
 * full.
 *
 * Locking: ring->lock; a local status is allocated before it is taken.
 */
#include <linux/slab.h>

#include "requests.h"
#include "ring/user.h"

static u64 status_key(u32 host, u32 member)
{
	return (u64)host << 32 | member;
}

static struct dmring_status *status_at(struct rb_node *node)
{
	return rb_entry_safe(node, struct dmring_status, node);
}

static u64 key_at(const struct rb_node *node)
{
	const struct dmring_status *s = rb_entry(node, struct dmring_status, node);

	return status_key(s->host, s->member);
}

static bool status_less(struct rb_node *a, const struct rb_node *b)
{
	return key_at(a) < key_at(b);
}

/* The first status whose key is at least @key, or NULL */
static struct dmring_status *status_from(struct dmring_rpc *rpc, u64 key)
{
	struct rb_node *node = rpc->statuses.rb_node, *found = NULL;

	while (node) {
		if (key_at(node) < key) {
			node = node->rb_right;
		} else {
			found = node;
			node = node->rb_left;
		}
	}
	return status_at(found);
}

static struct dmring_status *find_status(struct dmring_rpc *rpc, u32 host, u32 member)
{
	struct dmring_status *s = status_from(rpc, status_key(host, member));

	return s && s->host == host && s->member == member ? s : NULL;
}

bool dmring_status_next(struct dmring_ring *ring, u64 *next, struct dmring_status *now)
{
	const struct dmring_status *s;
	bool found;

	/* Pairs with dmring_rpc_prepare_state(). */
	if (!smp_load_acquire(&ring->rpc))
		return false;
	dmring_ring_lock(ring);
	s = status_from(ring->rpc, *next);
	found = s;
	if (found) {
		*now = *s;
		*next = status_key(s->host, s->member) + 1;
	}
	dmring_ring_unlock(ring);
	return found;
}

static void drop_status(struct dmring_ring *ring, struct dmring_status *s)
{
	if (s->host != ring->cfg.node) {
		ring->rpc->status_count--;
		dmring_exchange_use(&ring->rpc->exchange, s->host)->statuses--;
	}
	rb_erase(&s->node, &ring->rpc->statuses);
	list_del_init(&s->dirty_node);
	kfree(s);
}

/* How many statuses a host keeps of each other host */
static u32 statuses_per_host(const struct dmring_rpc *rpc)
{
	return DMRING_STATUS_MAX / dmring_exchange_others(&rpc->exchange);
}

/*
 * Decide whether the status of @m is announced to other hosts. They store only a limited number for
 * this host. So a status beyond its user's share stays local, which leaves room for other users.
 */
static void admit_status(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_rpc *rpc = ring->rpc;
	u32 most = statuses_per_host(rpc);

	if (m->rpc.status->announced || !dmring_ring_is_network(ring))
		return;
	if (dmring_user_is_limited(ring, m) &&
	    !dmring_share_allows(m->user->statuses, most - min(most, rpc->announced_count))) {
		ring->stats.events_lost++;
		return;
	}
	m->rpc.status->announced = true;
	m->user->statuses++;
	rpc->announced_count++;
}

static void status_changed(struct dmring_ring *ring, struct dmring_status *s)
{
	if (!s->announced)
		return;
	if (list_empty(&s->dirty_node))
		list_add_tail(&s->dirty_node, &ring->rpc->dirty);
	dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

/*
 * Remove the status of @m. The removal is announced before any status of the next member that gets
 * the same ID.
 */
static void status_gone(struct dmring_ring *ring, struct dmring_member *m)
{
	bool announced = m->rpc.status->announced;

	drop_status(ring, m->rpc.status);
	m->rpc.status = NULL;
	if (!announced)
		return;
	m->user->statuses--;
	ring->rpc->announced_count--;
	ring->rpc->gone_count += !__test_and_set_bit(m->id, ring->rpc->gone);
	dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

int dmring_status_update(struct dmring_member *m, const struct dmring_ioc_status *args)
{
	struct dmring_ring *ring = m->ring;
	struct dmring_status *new;
	int err = 0;

	new = kzalloc(sizeof(*new), GFP_KERNEL_ACCOUNT);
	if (!new)
		return -ENOMEM;
	INIT_LIST_HEAD(&new->dirty_node);
	dmring_ring_lock(ring);
	if (!m->attached) {
		err = -ENOTCONN;
	} else {
		if (!m->rpc.status) {
			m->rpc.status = new;
			new = NULL;
			m->rpc.status->host = ring->cfg.node;
			m->rpc.status->member = m->id;
			rb_add(&m->rpc.status->node, &ring->rpc->statuses, status_less);
		}
		m->rpc.status->state = args->state;
		m->rpc.status->progress = args->progress;
		memcpy(m->rpc.status->text, args->text, sizeof(args->text));
		admit_status(ring, m);
		status_changed(ring, m->rpc.status);
	}
	dmring_ring_unlock(ring);
	kfree(new);
	return err;
}

void dmring_status_left(struct dmring_ring *ring, struct dmring_member *m)
{
	lockdep_assert_held(&ring->lock);
	if (m->rpc.status)
		status_gone(ring, m);
}

/*
 * Other hosts
 */

/*
 * Add the first status of a remote member. Returns NULL if its host has used up its quota, or if
 * there is no memory.
 */
static struct dmring_status *new_status(struct dmring_rpc *rpc, u32 node, u32 member)
{
	struct dmring_host_usage *use = dmring_exchange_use(&rpc->exchange, node);
	struct dmring_status *s;

	if (!use || use->statuses >= statuses_per_host(rpc))
		return NULL;
	s = kzalloc(sizeof(*s), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
	if (!s)
		return NULL;
	s->host = node;
	s->member = member;
	INIT_LIST_HEAD(&s->dirty_node);
	rb_add(&s->node, &rpc->statuses, status_less);
	rpc->status_count++;
	use->statuses++;
	return s;
}

void dmring_status_arrived(struct dmring_ring *ring, const struct dmring_unicast *p,
			   const char *text)
{
	struct dmring_rpc *rpc = ring->rpc;
	struct dmring_status *s = find_status(rpc, p->from, p->member);

	lockdep_assert_held(&ring->lock);
	if (p->flags & DMRING_STATUS_GONE) {
		if (s)
			drop_status(ring, s);
		return;
	}
	s = s ?: new_status(rpc, p->from, p->member);
	if (!s) {
		ring->stats.events_lost++;
		return;
	}
	s->state = (u32)p->arg;
	s->progress = p->arg >> 32;
	memcpy(s->text, text, DMRING_STATUS_SIZE);
}

void dmring_status_view(struct dmring_ring *ring)
{
	struct dmring_rpc *rpc = ring->rpc;
	struct dmring_status *s, *next;

	lockdep_assert_held(&ring->lock);
	for (s = status_at(rb_first(&rpc->statuses)); s; s = next) {
		next = status_at(rb_next(&s->node));
		if (s->host == ring->cfg.node)
			status_changed(ring, s);
		else if (!dmring_exchange_stays(&rpc->exchange, s->host))
			drop_status(ring, s);
	}
}

int dmring_status_gone_due(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	if (!ring->rpc->gone_count)
		return -1;
	return find_first_bit(ring->rpc->gone, DMRING_SLOTS_MAX);
}

void dmring_status_gone_announced(struct dmring_ring *ring, u32 member)
{
	lockdep_assert_held(&ring->lock);
	__clear_bit(member, ring->rpc->gone);
	ring->rpc->gone_count--;
}

struct dmring_status *dmring_status_due(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	return list_first_entry_or_null(&ring->rpc->dirty, struct dmring_status, dirty_node);
}
