// SPDX-License-Identifier: GPL-2.0-only
/*
 * What a ring tells others: its group page, which all members map, the events for its members and
 * for netlink listeners, and its lines in the kernel log.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/cred.h>
#include <linux/random.h>
#include <linux/sched/mm.h>
#include <linux/sched/signal.h>
#include <linux/siphash.h>
#include <linux/slab.h>
#include <net/net_namespace.h>
#include <net/sock.h>

#include "ring.h"
#include "spaces.h"
#include "util/report.h"

u64 dmring_new_incarnation(void)
{
	u64 inc;

	do {
		inc = get_random_u64();
	} while (!inc);
	return inc;
}

void dmring_ring_show_view(struct dmring_ring *ring)
{
	const struct dmring_view *v = &ring->core.view;
	struct dmring_group_page *group = ring->log.group;

	lockdep_assert_held(&ring->lock);
	WRITE_ONCE(group->view, v->number);
	WRITE_ONCE(group->hosts, v->count);
	WRITE_ONCE(group->flags, (v->quorum ? 0 : DMRING_GROUP_NO_QUORUM) |
		   (ring->unconfirmed.is_drained ? DMRING_GROUP_DRAINED : 0));
	/* Keep showing the previous protocol version until the new view has agreed on one. */
	if (ring->core.sizes.final || !group->protocol)
		WRITE_ONCE(group->protocol, ring->core.sizes.version);
	/* Publish the flags before the counter. Pairs with wake_with_topics(). */
	smp_store_release(&ring->wake.views_shown, ring->wake.views_shown + 1);
}

void dmring_ring_show_options(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	WRITE_ONCE(ring->log.group->lag_ms, ring->cfg.lag_ms);
}

void dmring_ring_show_lease(struct dmring_ring *ring)
{
	struct dmring_group_page *group = ring->log.group;
	const struct dmring_lease *lease = &ring->core.lease;
	u32 fence_ms = DMRING_FENCE_MS(lease->longest);

	/* Avoid a needless store, which would take this cache line away from every sender. */
	if (group->confirmed == lease->confirmed && group->lease_ms == lease->ms &&
	    group->fence_ms == fence_ms)
		return;
	WRITE_ONCE(group->fence_ms, fence_ms);
	WRITE_ONCE(group->lease_ms, lease->ms);
	/*
	 * A member that sees the new lease must also see the current generation and its own state.
	 * Pairs with dmring_member_quorum() in the library.
	 */
	smp_store_release(&group->confirmed, lease->confirmed);
}

static void show_time(__u64 *word, u64 time)
{
	if (*word == time)
		return;

	/*
	 * A member that sees a lease must also see the view and the order that preceded it. Pairs
	 * with the library's load-acquire of the same word.
	 */
	smp_store_release(word, time);
}

void dmring_ring_show_read_lease(struct dmring_ring *ring)
{
	struct dmring_group_page *group = ring->log.group;

	show_time(&group->excluded_until, dmring_core_excluded_until(&ring->core));
	show_time(&group->current_until, dmring_core_current_until(&ring->core));
	show_time(&group->read_until, dmring_core_read_until(&ring->core));
}

/*
 * Hash the hosts' incarnations, the random numbers that change when a host restarts. Members get
 * this hash, because only administrators may see the numbers. Returns 0 if one is unknown.
 */
static u32 digest(const u64 *inc, u16 count)
{
	siphash_key_t key = {};
	u16 i;

	for (i = 0; i < count; i++) {
		if (!inc[i])
			return 0;
		key.key[i % ARRAY_SIZE(key.key)] += inc[i];
	}
	return (u32)siphash_1u32(count, &key) ?: 1;
}

u32 dmring_ring_epoch(const struct dmring_ring *ring, u32 view)
{
	const struct dmring_view *v = &ring->core.view;

	lockdep_assert_held(&ring->lock);
	if (ring->cfg.order == DMRING_ORDER_FIFO)
		return digest(&v->inc[v->self], 1);
	return view == v->number ? digest(v->inc, v->count) : 0;
}

void dmring_ring_free_spent(struct dmring_big *spent)
{
	while (spent) {
		struct dmring_big *next = spent->next;

		dmring_big_free(spent);
		spent = next;
	}
}

int dmring_ring_grow(struct dmring_ring *ring, int (*alloc)(struct dmring_ring *ring))
{
	struct mem_cgroup *old;
	int err;

	mutex_lock(&ring->grow_lock);
	old = set_active_memcg(ring->memcg);
	err = alloc(ring);
	set_active_memcg(old);
	mutex_unlock(&ring->grow_lock);
	return err;
}

void dmring_ring_note_rejection(struct dmring_ring *ring, int err, const char *why)
{
	struct dmring_rejections *r = &ring->rejections;

	if (err != -ENOBUFS && err != -ENOMEM && err != -EMFILE && err != -EUSERS)
		return;
	/* vmalloc() also fails for a task that is being killed. */
	if (fatal_signal_pending(current))
		return;

	dmring_ring_lock(ring);
	r->count++;
	r->at = ktime_get_ns();
	snprintf(r->why, sizeof(r->why), "process %d of user %u %s", task_tgid_nr(current),
		 from_kuid_munged(&init_user_ns, current_uid()), why);
	dmring_ring_unlock(ring);
}

bool dmring_ring_event(struct dmring_ring *ring, const struct dmring_ev *ev)
{
	u32 most = ev->what == DMRING_EV_PROXY ? DMRING_EVENTS_MAX / 2 : DMRING_EVENTS_MAX;

	lockdep_assert_held(&ring->lock);
	/* Members can cause proxy events at will, so keep half of the queue for other events. */
	if (ring->events.local_tail - ring->events.local_head >= most) {
		ring->stats.events_lost++;
		return false;
	}
	ring->events.local[ring->events.local_tail++ % DMRING_EVENTS_MAX] = *ev;
	dmring_ring_kick(ring, DMRING_WORK_PUMP);
	return true;
}

bool dmring_name_is_control(const char *ring)
{
	const char *suffix = strrchr(ring, '.');

	return suffix && !strcmp(suffix, DMRING_CONTROL_SUFFIX);
}

static bool is_control(const struct dmring_ring *ring)
{
	return dmring_name_is_control(ring->cfg.name);
}

/*
 * Root creates most rings, and most containers run with its ID. So that ID alone owns a ring only
 * if the administrator has said so.
 */
kuid_t dmring_ring_owner(const struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	if (ring->cfg.default_owner && uid_eq(ring->cfg.uid, ring->cfg.root_uid))
		return INVALID_UID;

	return ring->cfg.uid;
}

struct dmring_permission dmring_ring_permission(struct dmring_ring *ring)
{
	struct dmring_permission perm;

	dmring_ring_lock(ring);
	perm = (struct dmring_permission){
		.uid = dmring_ring_owner(ring), .gid = ring->cfg.gid, .mode = ring->cfg.mode,
		.control_ns = is_control(ring) ? ring->user_ns : NULL,
	};
	dmring_ring_unlock(ring);
	return perm;
}

bool dmring_ring_is_readable(struct dmring_ring *ring, struct sock *sk)
{
	struct dmring_permission perm = dmring_ring_permission(ring);

	if (perm.control_ns && !net_eq(sock_net(sk), ring->net))
		return false;

	return dmring_socket_may_read(&perm, ring->net, sk);
}

bool dmring_ring_is_hidden(struct dmring_ring *ring, struct sock *sk)
{
	return is_control(ring) && !dmring_ring_is_readable(ring, sk);
}

void dmring_ring_notify(struct dmring_ring *ring, const struct dmring_ntf_info *info)
{
	/* An alert quotes a program, and events cannot be filtered by read permission. */
	bool hide = is_control(ring) || info->what == DMRING_NTF_ALERT;

	lockdep_assert_not_held(&ring->conf);
	lockdep_assert_not_held(&ring->lock);
	dmring_notify(ring->net, ring->containers, ring->cfg.name, hide, info);
}

/*
 * Rings in user namespaces log nothing. Any user could otherwise fill the kernel log, and use up
 * the rate limit that all networking code shares.
 */
void dmring_ring_log(const struct dmring_ring *ring, const char *fmt, ...)
{
	va_list args;
	struct va_format text = { .fmt = fmt, .va = &args };

	if (ring->net->user_ns != &init_user_ns)
		return;
	va_start(args, fmt);
	net_info_ratelimited("ring %s: %pV\n", ring->cfg.name, &text);
	va_end(args);
}

bool dmring_ring_has_address(struct dmring_ring *ring, u32 node)
{
	u32 i;

	lockdep_assert(mutex_is_locked(&ring->conf));
	for (i = 0; i < ring->links.peer_count; i++)
		if (ring->links.peers[i].node == node)
			return true;
	return node == ring->cfg.node;
}
