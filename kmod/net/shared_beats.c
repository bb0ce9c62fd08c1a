// SPDX-License-Identifier: GPL-2.0-only
/*
 * Passing shared heartbeats between a base ring's links and the threads of its followers.
 * core/core-shared-beats.c decides which heartbeats are shared, and recovers from any loss here.
 *
 * Locking: dmring_net.beats_lock nests inside share_lock, and no ring's lock is taken under it.
 */
#include "lifetime/lifetime.h"
#include "neighbours.h"

#define FOLLOWERS_MIN	5		/* fewer would save less than the relaying costs */
#define GATHER_NS	NSEC_PER_MSEC	/* for the followers that one lap has woken */

static spinlock_t *lock_of(const struct dmring_neighbours *nb)
{
	return &dmring_netns(nb->ring->net)->beats_lock;
}

static struct hlist_head *bucket_of(struct dmring_neighbours *base, u64 inc)
{
	return &base->relay.followers[(u32)inc % ARRAY_SIZE(base->relay.followers)];
}

/*
 * Attaching followers
 */

void dmring_shared_beats_init(struct dmring_neighbours *nb)
{
	enum dmring_dir dir;

	for (dir = DMRING_OUT; dir <= DMRING_IN; dir++) {
		INIT_LIST_HEAD(&nb->relay.posted[dir]);
		INIT_LIST_HEAD(&nb->follower.outbox[dir].node);
	}
	nb->relay.send_at = U64_MAX;
}

static void detach_locked(struct dmring_neighbours *nb)
{
	struct dmring_beat_follower *f = &nb->follower;

	lockdep_assert_held(lock_of(nb));
	if (!f->base)
		return;

	hlist_del(&f->node);
	list_del_init(&f->outbox[DMRING_OUT].node);
	list_del_init(&f->outbox[DMRING_IN].node);
	WRITE_ONCE(f->base->relay.count, f->base->relay.count - 1);
	WRITE_ONCE(f->base, NULL);
}

void dmring_shared_beats_attach(struct dmring_neighbours *nb, struct dmring_neighbours *base)
{
	struct dmring_beat_follower *f = &nb->follower;

	spin_lock(lock_of(nb));
	if (f->base != base)
		detach_locked(nb);
	if (base && !f->base) {
		hlist_add_head(&f->node, bucket_of(base, f->inc));
		WRITE_ONCE(base->relay.count, base->relay.count + 1);
		WRITE_ONCE(f->base, base);
	}
	spin_unlock(lock_of(nb));
}

void dmring_shared_beats_exit(struct dmring_neighbours *base)
{
	struct dmring_neighbours *nb;
	struct hlist_node *next;
	u32 i;

	spin_lock(lock_of(base));
	for (i = 0; i < ARRAY_SIZE(base->relay.followers); i++)
		hlist_for_each_entry_safe(nb, next, &base->relay.followers[i], follower.node)
			detach_locked(nb);
	spin_unlock(lock_of(base));
}

/*
 * A follower's thread
 */

static bool post_locked(struct dmring_neighbours *nb, enum dmring_dir dir)
{
	struct dmring_beat_box *box = &nb->follower.outbox[dir];
	struct dmring_neighbours *base = nb->follower.base;
	u32 to;

	lockdep_assert_held(lock_of(nb));
	if (!base || base->relay.count < FOLLOWERS_MIN)
		return false;

	to = READ_ONCE(base->relay.to[dir]);
	if (!dmring_core_share_beat(&nb->ring->core, dir, to, nb->now, &box->beat))
		return false;

	box->peer = to;
	list_move_tail(&box->node, &base->relay.posted[dir]);
	if (!base->relay.has_posts) {
		WRITE_ONCE(base->relay.has_posts, true);
		dmring_ring_kick(base->ring, DMRING_WORK_LINK);
	}
	return true;
}

bool dmring_shared_beats_post(struct dmring_neighbours *nb, enum dmring_dir dir)
{
	bool is_posted;

	if (!READ_ONCE(nb->follower.base) || (dir == DMRING_IN && !nb->in->handed_over))
		return false;

	spin_lock(lock_of(nb));
	is_posted = post_locked(nb, dir);
	spin_unlock(lock_of(nb));
	return is_posted;
}

/* The incarnation changes when this host joins the ring. */
static void follow_incarnation(struct dmring_neighbours *nb)
{
	struct dmring_beat_follower *f = &nb->follower;

	spin_lock(lock_of(nb));
	f->inc = nb->ring->core.cfg.inc;
	if (f->base) {
		hlist_del(&f->node);
		hlist_add_head(&f->node, bucket_of(f->base, f->inc));
	}
	spin_unlock(lock_of(nb));
}

static void take(struct dmring_neighbours *nb, enum dmring_dir dir)
{
	struct dmring_beat_box *inbox = &nb->follower.inbox[dir], box;

	spin_lock(lock_of(nb));
	box = *inbox;
	WRITE_ONCE(inbox->peer, 0);
	spin_unlock(lock_of(nb));

	dmring_ring_lock(nb->ring);
	dmring_core_shared_beat(&nb->ring->core, dir, box.peer, box.at, &box.beat);
	dmring_ring_unlock(nb->ring);
}

void dmring_shared_beats_take(struct dmring_neighbours *nb)
{
	enum dmring_dir dir;

	if (!READ_ONCE(nb->follower.base))
		return;
	if (nb->follower.inc != nb->ring->core.cfg.inc)
		follow_incarnation(nb);

	for (dir = DMRING_OUT; dir <= DMRING_IN; dir++)
		if (READ_ONCE(nb->follower.inbox[dir].peer))
			take(nb, dir);
}

void dmring_shared_beats_follow_lease(struct dmring_neighbours *nb)
{
	struct dmring_beat_follower *f = &nb->follower;

	if (f->polls == nb->ring->core.lease.polls)
		return;

	spin_lock(lock_of(nb));
	f->polls = nb->ring->core.lease.polls;
	if (!f->polls && f->inbox[DMRING_OUT].peer)
		dmring_ring_kick(nb->ring, DMRING_WORK_LINK);
	spin_unlock(lock_of(nb));
}

/*
 * A base ring's thread
 */

static void deliver_locked(struct dmring_neighbours *base, enum dmring_dir dir,
			   const struct dmring_shared_beat *beat, u64 at)
{
	struct dmring_neighbours *nb;

	lockdep_assert_held(lock_of(base));
	hlist_for_each_entry(nb, bucket_of(base, beat->inc), follower.node) {
		struct dmring_beat_box *box = &nb->follower.inbox[dir];

		if (nb->follower.inc != beat->inc)
			continue;

		box->beat = *beat;
		box->at = at;
		WRITE_ONCE(box->peer, base->act.node);
		/* An answer can wait for the follower's next heartbeat. */
		if (dir == DMRING_OUT && !nb->follower.polls)
			dmring_ring_kick(nb->ring, DMRING_WORK_LINK);
	}
}

void dmring_shared_beats_deliver(struct dmring_neighbours *base, enum dmring_dir dir,
				 const u8 *frame, u32 len)
{
	int i, count = dmring_wire_get_shared_beats(len, base->act.why);
	struct dmring_shared_beat beat;
	/* Not base->now: a read lease needs a time that does not precede the arrival. */
	u64 now = ktime_get_ns();

	for (i = 0; i < count; i++) {
		dmring_wire_get_shared_beat(frame, i, &beat);
		spin_lock(lock_of(base));
		deliver_locked(base, dir, &beat, now);
		spin_unlock(lock_of(base));
	}
}

bool dmring_shared_beats_due(struct dmring_neighbours *base)
{
	struct dmring_beat_relay *relay = &base->relay;

	if (READ_ONCE(relay->count) < FOLLOWERS_MIN && !READ_ONCE(relay->has_posts))
		return false;

	dmring_ring_lock(base->ring);
	WRITE_ONCE(relay->to[DMRING_OUT], dmring_core_relays_to(&base->ring->core, DMRING_OUT));
	WRITE_ONCE(relay->to[DMRING_IN], dmring_core_relays_to(&base->ring->core, DMRING_IN));
	dmring_ring_unlock(base->ring);

	if (READ_ONCE(relay->has_posts))
		relay->send_at = min(relay->send_at, base->now + GATHER_NS);
	return base->now >= relay->send_at;
}

/* Remove a frame's worth of heartbeats. Returns how many of them are now in @frame. */
static u16 collect_locked(struct dmring_beat_relay *relay, enum dmring_dir dir, u8 *frame)
{
	struct dmring_beat_box *box, *next;
	u16 count = 0;

	list_for_each_entry_safe(box, next, &relay->posted[dir], node) {
		if (count == DMRING_SHARED_BEATS_MAX)
			break;

		list_del_init(&box->node);
		if (frame && box->peer == relay->to[dir])
			dmring_wire_put_shared_beat(frame, count++, &box->beat);
	}
	return count;
}

u32 dmring_shared_beats_collect(struct dmring_neighbours *base, enum dmring_dir dir, u8 *frame)
{
	struct dmring_beat_relay *relay = &base->relay;
	u16 count;

	spin_lock(lock_of(base));
	count = collect_locked(relay, dir, frame);
	if (list_empty(&relay->posted[DMRING_OUT]) && list_empty(&relay->posted[DMRING_IN])) {
		WRITE_ONCE(relay->has_posts, false);
		relay->send_at = U64_MAX;
	}
	spin_unlock(lock_of(base));

	return count ? dmring_wire_put_shared_beats(frame, count) : 0;
}
