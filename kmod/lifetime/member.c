// SPDX-License-Identifier: GPL-2.0-only
/*
 * Member life cycle: opening, attaching and leaving.
 *
 * Leaving has phases. Under ring->lock the member is removed from the table, its ID is freed, and
 * its read position stops pinning the log. It stays on ring->members.leaving until the pump has
 * moved its accepted input to the log. The ring's thread notifies netlink listeners and has the
 * member's mappings of the log revoked ("zapped"). The member is freed one RCU grace period after
 * its last reference is gone, because wakers access members under RCU.
 */
#include <linux/cred.h>
#include <linux/fs.h>
#include <linux/idr.h>
#include <linux/ktime.h>
#include <linux/memcontrol.h>
#include <linux/mm.h>
#include <linux/poll.h>
#include <linux/sched.h>
#include <linux/sched/signal.h>
#include <linux/slab.h>
#include <linux/time_namespace.h>
#include <linux/vmalloc.h>
#include <linux/user_namespace.h>
#include <linux/nsproxy.h>

#include "lifetime.h"
#include "ring/user.h"
#include "rpc/requests.h"
#include "topic/topics.h"
#include "util/report.h"
#include "util/trace.h"

/*
 * One round of netlink notifications has these limits. The listeners' socket filters run in the
 * ring's thread, which sends no heartbeats meanwhile.
 */
#define NOTIFY_MAX	16
#define NOTIFY_NS	NSEC_PER_MSEC

/* Members have slab caches of their own, so that unloading the module warns of any leak. */
static struct kmem_cache *member_cache;
static struct kmem_cache *candidate_cache;

int dmring_member_init(void)
{
	member_cache = KMEM_CACHE(dmring_member, SLAB_ACCOUNT);
	if (!member_cache)
		return -ENOMEM;
	candidate_cache = KMEM_CACHE(dmring_candidate, SLAB_ACCOUNT);
	if (candidate_cache)
		return 0;
	kmem_cache_destroy(member_cache);
	return -ENOMEM;
}

void dmring_member_exit(void)
{
	kmem_cache_destroy(candidate_cache);
	kmem_cache_destroy(member_cache);
}

/*
 * Each open file gets its own range of page offsets in the device, so that its mappings can be
 * revoked separately. 2^27 such ranges fit in a positive loff_t.
 */
static DEFINE_IDA(map_ids);
#define MAP_ID_SHIFT	(DMRING_MAP_SHIFT + 4 - PAGE_SHIFT)
#define MAP_ID_MAX	((1U << 27) - 1)

static s64 boottime_offset(void)
{
	struct timespec64 offset = {};

	timens_add_boottime(&offset);
	return timespec64_to_ns(&offset);
}

/* Make the calling process the member's process. @m is not attached yet. */
static void set_process(struct dmring_member *m)
{
	put_pid(m->proc.tgid);
	m->proc.tgid = get_pid(task_tgid(current));
	mem_cgroup_put(m->proc.memcg);
	m->proc.memcg = get_mem_cgroup_from_mm(current->mm);
	m->proc.pid = task_tgid_nr(current);
	m->proc.files = current->files;
	m->proc.clock_ahead = dmring_clock_ahead();
	m->proc.boottime_offset = boottime_offset();
	get_task_comm(m->proc.comm, current->group_leader);
}

struct dmring_member *dmring_member_open(struct address_space *mapping)
{
	struct dmring_member *m = kmem_cache_zalloc(member_cache, GFP_KERNEL_ACCOUNT);
	int id;

	if (!m)
		return ERR_PTR(-ENOMEM);
	id = ida_alloc_max(&map_ids, MAP_ID_MAX, GFP_KERNEL);
	if (id < 0) {
		kmem_cache_free(member_cache, m);
		return ERR_PTR(id);
	}
	kref_init(&m->ref);
	init_waitqueue_head(&m->wait.wq);
	init_waitqueue_head(&m->wait.private_wq);
	init_waitqueue_head(&m->wait.alert_wq);
	mutex_init(&m->lock);
	mutex_init(&m->read_lock);
	mutex_init(&m->map.lock);
	INIT_LIST_HEAD(&m->node);
	INIT_LIST_HEAD(&m->reader.node);
	INIT_LIST_HEAD(&m->send.poll_node);
	INIT_LIST_HEAD(&m->joined_node);
	INIT_LIST_HEAD(&m->departed_node);
	dmring_rpc_init_member(m);
	m->in.replies_end = &m->in.replies;
	m->out.buffered_tail = &m->out.buffered;
	INIT_LIST_HEAD(&m->send.stall_node);
	m->map.space = mapping;
	m->map.base = (u64)id << MAP_ID_SHIFT;
	set_process(m);
	dmring_netns_add_file(m);
	return m;
}

static void member_free_slot(struct dmring_member *m)
{
	dmring_slot_free(&m->slot);
	if (m->election.candidate)
		kmem_cache_free(candidate_cache, m->election.candidate);
	m->election.candidate = NULL;
}

static void member_free_rcu(struct rcu_head *rcu)
{
	struct dmring_member *m = container_of(rcu, struct dmring_member, rcu);

	member_free_slot(m);
	kmem_cache_free(member_cache, m);
}

static void member_free(struct kref *ref)
{
	struct dmring_member *m = container_of(ref, struct dmring_member, ref);
	struct dmring_offer *offer, *next;

	/* Offers are left over if the ring was deleted before the member's input was consumed. */
	list_for_each_entry_safe(offer, next, &m->rpc.offers, member_node)
		dmring_services_free_offer(offer);
	dmring_topics_free_member(m);
	dmring_big_free(m->in.big);
	dmring_ring_free_spent(m->in.replies);

	dmring_account_put(m->account);
	put_pid(m->proc.tgid);
	mem_cgroup_put(m->proc.memcg);
	dmring_user_put(m->user);
	if (m->ring)
		dmring_ring_put(m->ring);
	call_rcu(&m->rcu, member_free_rcu);
}

void dmring_member_put(struct dmring_member *m)
{
	kref_put(&m->ref, member_free);
}

void dmring_member_release(struct dmring_member *m)
{
	mutex_lock(&m->map.lock);
	WRITE_ONCE(m->map.space, NULL);
	mutex_unlock(&m->map.lock);
	dmring_topics_forget(m);
	/* The file is gone, so nothing can look up a ring or map memory through it any more. */
	dmring_netns_del_file(m);
	ida_free(&map_ids, m->map.base >> MAP_ID_SHIFT);
	dmring_member_put(m);
}

/* Runs in a workqueue: a fault on the same file may hold map.lock while it waits for memory. */
static void zap(struct work_struct *work)
{
	struct dmring_member *m = container_of(work, struct dmring_member, map.zap_work);
	loff_t from = (loff_t)(m->map.base << PAGE_SHIFT) + DMRING_MAP_LOG;

	mutex_lock(&m->map.lock);
	if (m->map.space)
		unmap_mapping_range(m->map.space, from, 4ULL << DMRING_MAP_SHIFT, 1);
	mutex_unlock(&m->map.lock);
	dmring_topics_forget(m);
	dmring_member_put(m);
}

/* Revoke the mappings of @m, which has left, and end its subscriptions. Consumes a reference. */
static void queue_zap(struct dmring_member *m)
{
	/* If the file is released, there are no mappings to revoke. */
	if (!READ_ONCE(m->map.space)) {
		dmring_member_put(m);
		return;
	}
	INIT_WORK(&m->map.zap_work, zap);
	queue_work(m->ring->members.zap_wq, &m->map.zap_work);
}

u8 dmring_member_exit_reason(void)
{
	if ((current->flags & PF_EXITING) && (current->exit_code & 0x7f))
		return DMRING_REASON_KILLED;
	if (fatal_signal_pending(current))
		return DMRING_REASON_KILLED;
	return DMRING_REASON_CLOSED;
}

/* Record the caller's rights in @m, and check that they suffice for @args. */
static int check_permission(struct dmring_ring *ring, struct dmring_member *m,
			    struct dmring_ioc_attach *args)
{
	struct dmring_permission perm = dmring_ring_permission(ring);
	unsigned int may = dmring_permission_of(&perm, current_cred());
	bool admin = m->proc.admin;

	m->proc.fsuid = current_fsuid();
	m->proc.may_read = admin || may & MAY_READ;
	if ((m->proc.in_container && perm.control_ns) ||
	    (!admin && dmring_permission_excludes(&perm, current_cred())))
		return dmring_why(args->why, -EACCES,
				  "permission denied: control ring \"%s\" is closed to applications and containers",
				  ring->cfg.name);
	if (!admin && !(may & MAY_WRITE) && !uid_valid(perm.uid) &&
	    uid_eq(m->proc.fsuid, ring->cfg.root_uid))
		return dmring_why(args->why, -EACCES,
				  "permission denied: root without CAP_NET_ADMIN needs the group of ring \"%s\", or \"owner root\"",
				  ring->cfg.name);
	if (!admin && !(may & MAY_WRITE))
		return dmring_why(args->why, -EACCES,
				  "permission denied: ring \"%s\" has mode %04o, so you may not attach to it",
				  ring->cfg.name, perm.mode);
	if (!m->proc.may_read && !(args->flags & DMRING_ATTACH_SEND_ONLY))
		return dmring_why(args->why, -EACCES,
				  "permission denied: ring \"%s\" has mode %04o, so you may not attach to it, except to send",
				  ring->cfg.name, perm.mode);
	return 0;
}

/*
 * The ballot's address for elections, which read thousands of ballots, each on its own page. The
 * direct map uses huge pages, so it needs fewer TLB entries and shorter page walks than vmalloc.
 */
static const u64 *ballot_of(const struct dmring_slot *slot)
{
	const u64 *ballot = &slot->user->ballot;
	const void *page = page_address(vmalloc_to_page(ballot));

	return page ? page + offset_in_page(ballot) : ballot;
}

/*
 * A member without read permission must never become the proxy. Elections read this ballot for it,
 * which says "unwilling", instead of the one in its user page.
 */
static const u64 unwilling_ballot = DMRING_WEIGHT_DEFAULT;

/* Initialize @m before it becomes visible. */
static void member_init(struct dmring_member *m, const struct dmring_ioc_attach *args)
{
	const struct cred *cred = current_cred();

	m->flags = args->flags;
	m->proc.uid = from_kuid_munged(&init_user_ns, cred->uid);
	m->proc.gid = from_kgid_munged(&init_user_ns, cred->gid);
	m->election.candidate->ballot = m->proc.may_read ? ballot_of(&m->slot) : &unwilling_ballot;
	m->election.candidate->member = m;
	m->election.candidate->since = ktime_get_ns();
}

/*
 * Returns a free ID; the caller has checked that there is one. An ID whose last departure is not
 * reported yet is avoided, because an observer would attribute that departure to the new member.
 */
static u32 free_id(const struct dmring_ring *ring)
{
	u32 id = find_first_zero_bit(ring->members.used, ring->cfg.slots);
	u32 i;

	for (i = id; i < ring->cfg.slots;
	     i = find_next_zero_bit(ring->members.used, ring->cfg.slots, i + 1))
		if (!test_bit(i, ring->events.unlogged) && !test_bit(i, ring->events.unnotified))
			return i;
	return id;
}

static int check_room(const struct dmring_ring *ring, const struct dmring_member *m, char *why)
{
	u32 free = ring->cfg.slots - ring->members.count;

	lockdep_assert_held(&ring->lock);
	if (ring->dead)
		return dmring_why(why, -ENOENT, "cannot attach: the ring was deleted");
	if (!free)
		return dmring_why(why, -EUSERS, "cannot attach: all %u slots of the ring are taken",
				  ring->cfg.slots);
	if (dmring_user_is_limited(ring, m) && !dmring_share_allows(m->user->members, free))
		return dmring_why(why, -EUSERS,
				  "cannot attach: this user has its share of the ring's %u slots; the other %u are for other users",
				  ring->cfg.slots, free);
	return 0;
}

/* The ring's thread reads the count in its next pass. */
static void count_lease_asker(struct dmring_ring *ring, const struct dmring_member *m, int change)
{
	if (m->flags & DMRING_ATTACH_READ_LEASE)
		WRITE_ONCE(ring->members.lease_askers, ring->members.lease_askers + change);
}

/* The list is sorted by floor, and the search for the slowest reader ends at the highest one. */
static void add_reader(struct dmring_ring *ring, struct dmring_member *m)
{
	if (dmring_member_skips_index(m)) {
		m->reader.floor = U64_MAX;
		list_add_tail(&m->reader.node, &ring->members.reading);
	} else {
		list_add(&m->reader.node, &ring->members.reading);
	}
}

/* Make @m a member of @ring. check_room() must have passed since the ring was locked. */
static void member_join(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_kernel_page *kern = m->slot.kern;
	bool willing = m->proc.may_read && !(m->flags & DMRING_ATTACH_UNWILLING);
	u32 id = free_id(ring);

	lockdep_assert_held(&ring->lock);
	m->user->members++;
	__set_bit(id, ring->members.used);
	m->id = id;
	/* The tag must not be 0, which stands for a record without a sender. */
	do {
		m->sender = ++ring->members.next_sender * DMRING_SLOTS_MAX + id;
	} while (!m->sender);
	m->reader.may_read_since = m->election.candidate->since;
	m->reader.joined_stream = m->reader.may_read_since < ring->slow.busy_until;
	m->quorum_changes = ring->links.quorum_changes;
	m->reader.cursor = ring->log.published;
	m->reader.start = ring->log.published_counts;
	m->slot.user->log_head = m->reader.cursor;
	m->slot.user->ballot = DMRING_WEIGHT_DEFAULT | (willing ? DMRING_BALLOT_WILLING : 0);
	kern->log_base = m->reader.cursor;
	kern->kick_at = U64_MAX;
	kern->out_kick = U64_MAX;
	kern->max_msg = dmring_core_max_msg(&ring->core);
	kern->boottime_offset = m->proc.boottime_offset;
	kern->state = DMRING_STATE_ATTACHED;
	kern->marks = DMRING_MARK_IN | DMRING_MARK_WAKEUP | DMRING_MARK_CONFIRMS |
		      DMRING_MARK_QUEUES | DMRING_MARK_LAG | DMRING_MARK_HEADERS |
		      DMRING_MARK_ONE_WAY | DMRING_MARK_LATER | DMRING_MARK_REPORTS |
		      DMRING_MARK_WATERMARK;
	/* Set this before others can find @m. Pairs with dmring_member_attached(). */
	smp_store_release(&m->ring, ring);
	list_add_tail(&m->node, &ring->members.all);
	list_add_tail(&m->election.candidate->node, &ring->role.candidates);
	if (dmring_member_reads(m))
		add_reader(ring, m);
	if (m->flags & DMRING_ATTACH_POLL)
		list_add_tail(&m->send.poll_node, &ring->members.polling);
	kref_get(&m->ref);
	list_add_tail(&m->joined_node, &ring->events.joined);
	ring->members.count++;
	count_lease_asker(ring, m, 1);
	rcu_assign_pointer(ring->members.table[id], m);
	/*
	 * Set this last, when wakers can already find @m. The member may start to wait as soon as
	 * it is set. Pairs with dmring_member_attached().
	 */
	smp_store_release(&m->attached, true);
	dmring_election_joined(ring, m);
}

/* Allocate the member's slot and its candidate entry. member_free_slot() follows a failure too. */
static int member_alloc_slot(struct dmring_member *m, struct dmring_ioc_attach *args)
{
	int err = -ENOMEM;

	m->account = dmring_account_get(m->proc.in_container);
	m->election.candidate = kmem_cache_zalloc(candidate_cache, GFP_KERNEL_ACCOUNT);
	if (m->account && m->election.candidate)
		err = dmring_slot_alloc(&m->slot, m->account, args->in_size, args->out_size);
	if (err)
		return dmring_no_memory(args->why, err, "attach");

	m->in.base = m->slot.in;
	m->in.size = m->slot.in_size;
	return 0;
}

/* Look up the calling user's entry, and join if there is room. @m must have its slot. */
static int join_as_user(struct dmring_ring *ring, struct dmring_member *m,
			struct dmring_ioc_attach *args)
{
	int err;

	m->user = dmring_user_get(ring);
	if (!m->user)
		return dmring_no_memory(args->why, -ENOMEM, "attach");
	member_init(m, args);
	dmring_ring_lock(ring);
	err = check_room(ring, m, args->why);
	if (!err)
		member_join(ring, m);
	dmring_ring_unlock(ring);
	if (err) {
		dmring_user_put(m->user);
		m->user = NULL;
	}
	return err;
}

static int attach_to(struct dmring_ring *ring, struct dmring_member *m,
		     struct dmring_ioc_attach *args)
{
	int err = check_permission(ring, m, args);

	if (err)
		return err;

	err = member_alloc_slot(m, args);
	if (!err && args->flags & DMRING_ATTACH_CALLS)
		err = dmring_unicasts_enable(ring, args->why);
	if (!err)
		err = join_as_user(ring, m, args);
	if (!err)
		return 0;

	dmring_ring_note_rejection(ring, err, args->why);
	member_free_slot(m);
	dmring_account_put(m->account);
	m->account = NULL;
	return err;
}

static void attach_results(const struct dmring_member *m, struct dmring_ioc_attach *args)
{
	args->id = m->id;
	/* Other tasks may already change these two, for a new view or a slow reader. */
	args->max_msg = READ_ONCE(m->slot.kern->max_msg);
	args->start = READ_ONCE(m->slot.kern->log_base);
	args->log_size = m->ring->log.size;
	args->index_size = m->ring->log.entries;
}

/*
 * Choose the process that @m belongs to: the caller, or with @for_opener the process that opened
 * the file. The opener may have exited and its PID may be reused, so that needs an administrator.
 */
static int choose_process(struct dmring_member *m, bool for_opener, char *why)
{
	if (!for_opener) {
		set_process(m);
	} else if (!m->proc.admin) {
		strscpy(why, "permission denied: attaching for another process needs CAP_NET_ADMIN",
			DMRING_WHY_SIZE);
		return -EPERM;
	}
	return 0;
}

int dmring_member_attach(struct dmring_member *m, struct dmring_ioc_attach *args, bool for_opener,
			 void (*collect)(struct dmring_ring *ring))
{
	struct dmring_ring *ring;
	int err;

	lockdep_assert_held(&m->lock);
	/* A file attaches only once, so waiters and page faults never confuse two memberships. */
	if (m->ring)
		return dmring_why(args->why, -EISCONN,
				  "this descriptor was attached before; open /dev/dmring again");
	args->in_size = dmring_space_size(args->in_size ?: DMRING_IN_DEFAULT);
	args->out_size = dmring_space_size(args->out_size ?: DMRING_OUT_DEFAULT);
	if (!dmring_space_ok(args->in_size) || !dmring_space_ok(args->out_size))
		return dmring_why(args->why, -EINVAL,
				  "invalid size: input and output space are powers of two from %u to %u bytes",
				  DMRING_SPACE_MIN, DMRING_SPACE_MAX);
	ring = dmring_netns_ring(m, args->name);
	if (!ring)
		return dmring_why(args->why, -ENOENT, DMRING_NO_RING_FMT, args->name);
	collect(ring);
	err = choose_process(m, for_opener, args->why) ?: attach_to(ring, m, args);
	if (err) {
		dmring_ring_put(ring);
		return err;
	}

	/* A container that has lost its access meanwhile did not have this member to evict. */
	if (!dmring_netns_has_access(m))
		dmring_member_leave(m, DMRING_REASON_ADMIN);

	attach_results(m, args);
	dmring_ring_kick(ring, DMRING_WORK_MEMBERS);
	dmring_ring_kick(ring, DMRING_WORK_STATE);
	if (m->flags & DMRING_ATTACH_POLL)
		dmring_ring_kick(ring, DMRING_WORK_POLL);
	return 0;
}

/* Remove @m from everything through which the pump, wakers and policies find it. */
static void member_unlink(struct dmring_ring *ring, struct dmring_member *m)
{
	RCU_INIT_POINTER(ring->members.table[m->id], NULL);
	dmring_idset_clear(&ring->active, m->id);
	dmring_idset_clear(&ring->wake.armed, m->id);
	__clear_bit(m->id, ring->members.used);
	__set_bit(m->id, ring->events.unlogged);
	__set_bit(m->id, ring->events.unnotified);
	list_del_init(&m->election.candidate->node);
	list_del_init(&m->reader.node);
	list_del_init(&m->send.poll_node);
	if (ring->members.watched == m)
		WRITE_ONCE(ring->members.watched, NULL);
	ring->members.count--;
	count_lease_asker(ring, m, -1);
	m->user->members--;
	if (ring->slow.reader == m)
		ring->slow.reader = NULL;
	dmring_topics_left(m);
}

static bool reason_is_eviction(u8 reason)
{
	return reason >= DMRING_REASON_SLOW;
}

bool dmring_member_leave_locked(struct dmring_member *m, u8 reason)
{
	struct dmring_ring *ring = m->ring;
	struct dmring_kernel_page *kern = m->slot.kern;

	lockdep_assert_held(&ring->lock);
	if (!m->attached)
		return false;
	kern->reason = reason;
	/* Store the reason before the state. Pairs with the library's load-acquire of state. */
	smp_store_release(&kern->state, DMRING_STATE_DETACHED);
	dmring_member_mark(m, reason_is_eviction(reason) ? DMRING_MARK_EVICTED : 0,
			   DMRING_MARK_IN | DMRING_MARK_OFFICE);
	/* A caller that gets -ENOTCONN must see the reason. Pairs with dmring_member_attached(). */
	smp_store_release(&m->attached, false);
	m->left_at = m->left_at ?: ktime_get_ns();
	m->reason = reason;
	m->in.end = dmring_member_accept_input(m);
	if (m->in.end == U64_MAX || reason == DMRING_REASON_BADINPUT)
		m->in.end = m->in.head;
	member_unlink(ring, m);

	kref_get(&m->ref);
	list_move_tail(&m->node, &ring->members.leaving);
	kref_get(&m->ref);
	list_add_tail(&m->departed_node, &ring->events.departed);

	ring->stats.left++;
	ring->stats.killed += reason == DMRING_REASON_KILLED;
	ring->stats.evicted += reason_is_eviction(reason);
	/*
	 * Only the ring's thread is sure to move the remaining input of @m. Kick it now, so that it
	 * wakes up while the election below is running.
	 */
	dmring_ring_kick(ring, DMRING_WORK_MEMBERS);
	dmring_ring_kick(ring, DMRING_WORK_PUMP);
	if (ring->rpc)
		dmring_unicasts_left(ring, m);
	dmring_election_left(ring, m);
	trace_dmring_member_leave(ring->cfg.name, m->id, m->proc.pid, reason,
				  m->left_at - m->election.candidate->since);
	return true;
}

bool dmring_member_leave(struct dmring_member *m, u8 reason)
{
	struct dmring_ring *ring = m->ring;
	u64 now = ktime_get_ns();
	bool left;

	dmring_ring_lock(ring);
	if (m->attached)
		m->left_at = now;
	left = dmring_member_leave_locked(m, reason);
	dmring_ring_unlock(ring);
	return left;
}

int dmring_member_evict(struct dmring_ring *ring, u32 id, struct netlink_ext_ack *extack)
{
	struct dmring_member *m = NULL;

	dmring_ring_lock(ring);
	if (id < ring->cfg.slots)
		m = dmring_member_at(ring, id);
	if (m)
		dmring_member_leave_locked(m, DMRING_REASON_ADMIN);
	dmring_ring_unlock(ring);
	if (!m) {
		dmring_extack(extack, "ring \"%s\" has no member %u on this host",
			      ring->cfg.name, id);
		return -ENOENT;
	}
	return 0;
}

/*
 * Comparing all names of a member with all reservations takes long, so the lock is released after
 * each batch of names.
 */
static void evict_if_forbidden(struct dmring_ring *ring, u32 id)
{
	struct dmring_member *m;
	u64 next = 0;

	do {
		dmring_ring_lock(ring);
		m = dmring_member_at(ring, id);
		if (m && dmring_names_has_forbidden(m, &next))
			dmring_member_leave_locked(m, DMRING_REASON_RESERVED);
		dmring_ring_unlock(ring);
		cond_resched();
	} while (m && next);
}

void dmring_member_evict_forbidden(struct dmring_ring *ring)
{
	u32 id;

	for (id = 0; id < ring->cfg.slots; id++)
		if (rcu_access_pointer(ring->members.table[id]))
			evict_if_forbidden(ring, id);
}

/*
 * Netlink notifications of joins and departures. The ring's thread sends them, and has the log
 * unmapped from departed members.
 */

static void notify_join(struct dmring_ring *ring, struct dmring_member *m)
{
	dmring_ring_notify(ring, &(struct dmring_ntf_info){
		.what = DMRING_NTF_MEMBER_JOIN, .has_member = true,
		.member = m->id, .pid = m->proc.pid });
	dmring_member_put(m);
}

static void notify_leave(struct dmring_ring *ring, struct dmring_member *m)
{
	wake_up_interruptible_poll(&m->wait.wq, EPOLLHUP | EPOLLERR | EPOLLIN | EPOLLPRI);
	wake_up_interruptible(&m->wait.private_wq);
	wake_up_interruptible(&m->wait.alert_wq);
	dmring_ring_notify(ring, &(struct dmring_ntf_info){
		.what = DMRING_NTF_MEMBER_LEAVE, .has_member = true,
		.member = m->id, .pid = m->proc.pid, .reason = m->reason,
		.duration = m->left_at - m->election.candidate->since });
	dmring_ring_lock(ring);
	__clear_bit(m->id, ring->events.unnotified);
	dmring_ring_unlock(ring);
	/* A former member must not read the log. */
	queue_zap(m);
}

/*
 * Departures go first, so that a process that attaches in a loop cannot starve them. A departed
 * member's pending join is notified before its departure. Returns false if nothing is pending.
 */
static bool notify_one(struct dmring_ring *ring)
{
	struct dmring_member *joined, *departed;

	dmring_ring_lock(ring);
	departed = list_first_entry_or_null(&ring->events.departed, struct dmring_member,
					    departed_node);
	if (departed) {
		list_del_init(&departed->departed_node);
		joined = list_empty(&departed->joined_node) ? NULL : departed;
	} else {
		joined = list_first_entry_or_null(&ring->events.joined, struct dmring_member,
						  joined_node);
	}
	if (joined)
		list_del_init(&joined->joined_node);
	dmring_ring_unlock(ring);
	if (joined)
		notify_join(ring, joined);
	if (departed)
		notify_leave(ring, departed);
	return joined || departed;
}

bool dmring_member_notify_pending(struct dmring_ring *ring)
{
	u64 end = ktime_get_ns() + NOTIFY_NS;
	int i;

	for (i = 0; i < NOTIFY_MAX && ktime_get_ns() < end; i++)
		if (!notify_one(ring))
			return false;
	return true;
}
