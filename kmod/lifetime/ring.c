// SPDX-License-Identifier: GPL-2.0-only
/*
 * Allocating, finding and freeing rings, and their lists in each network namespace. config/ring.c
 * adds, changes and deletes rings.
 */
#include <linux/ktime.h>
#include <linux/memcontrol.h>
#include <linux/nsproxy.h>
#include <linux/sched.h>
#include <linux/slab.h>
#include <linux/wait_bit.h>
#include <net/net_namespace.h>
#include <net/netns/generic.h>

#include "lifetime.h"
#include "ring/direct.h"
#include "ring/user.h"
#include "rpc/queue.h"
#include "topic/topics.h"
#include "util/report.h"

/*
 * The charge for a ring's smaller parts, which all have a fixed limit: its structures, peers,
 * service names, reservations and statuses. An open file keeps them after the ring is deleted.
 */
#define OVERHEAD_BYTES	(1024U * 1024)

static struct workqueue_struct *free_wq;	/* invariant */
static atomic_t rings;		/* rings not yet freed; any context */

static void ring_init(struct dmring_ring *ring, struct net *net,
		      const struct dmring_ring_config *cfg)
{
	kref_init(&ring->ref);
	mutex_init(&ring->conf);
	mutex_init(&ring->grow_lock);
	spin_lock_init(&ring->lock);
	init_waitqueue_head(&ring->thread.wq);
	INIT_LIST_HEAD(&ring->members.all);
	INIT_LIST_HEAD(&ring->users);
	INIT_LIST_HEAD(&ring->role.candidates);
	INIT_LIST_HEAD(&ring->members.reading);
	spin_lock_init(&ring->links.shortcut_lock);
	INIT_LIST_HEAD(&ring->members.polling);
	INIT_LIST_HEAD(&ring->pump.stalled);
	INIT_LIST_HEAD(&ring->pump.throttled);
	INIT_LIST_HEAD(&ring->members.leaving);
	INIT_LIST_HEAD(&ring->members.lingering);
	INIT_LIST_HEAD(&ring->events.joined);
	INIT_LIST_HEAD(&ring->events.departed);
	ring->net = net;
	ring->containers = &dmring_netns(net)->containers;
	ring->user_ns = net->user_ns;
	ring->cfg = *cfg;
	ring->created = ktime_get_ns();
	ring->role.since = ring->created;
	ring->role.stopped = DMRING_NEVER;
	ring->stream.view_no = U64_MAX;
}

static bool has_places(const struct dmring_ring *ring)
{
	return dmring_core_wants_places(dmring_ring_is_network(ring), ring->cfg.order);
}

/* Size of the core's two tables, which share one allocation */
static size_t table_bytes(const struct dmring_ring *ring)
{
	return array_size(ring->log.entries, sizeof(struct dmring_entry) +
			  (has_places(ring) ? sizeof(struct dmring_place) : 0));
}

static int core_init(struct dmring_ring *ring, const struct dmring_ring_config *cfg,
		     struct netlink_ext_ack *extack)
{
	struct dmring_core_cfg core = {
		.node = ring->cfg.node,
		.inc = dmring_new_incarnation(),
		.log = cfg->log_size,
		.max_msg = dmring_given(cfg, DMRING_A_RING_MAX_MSG) ? cfg->max_msg : 0,
		.dead_ms = cfg->dead_ms,
		.order = ring->cfg.order,
		.identify = !!(ring->cfg.flags & DMRING_RING_IDENTIFY),
		.network = dmring_ring_is_network(ring),
		.coordinated = !!(ring->cfg.flags & DMRING_RING_COORDINATED),
	};
	struct dmring_entry *entries = ring->tables.mem;
	char why[DMRING_WHY_SIZE] = "";
	int err;

	strscpy(core.name, ring->cfg.name, sizeof(core.name));
	err = dmring_core_init(&ring->core, &core, entries, has_places(ring) ?
			       (void *)(entries + ring->log.entries) : NULL,
			       ring->log.entries, why);
	if (err)
		dmring_extack(extack, "%s", why);
	return err;
}

static int open_account(struct dmring_ring *ring)
{
	struct dmring_account *account = dmring_account_get(false);
	int err = account ? dmring_charge(account, OVERHEAD_BYTES) : -ENOMEM;

	if (err)
		dmring_account_put(account);
	else
		ring->account = account;
	return err;
}

/*
 * The space for unicasts is not left to the first use. Another host can cause that at any time, and
 * a lack of memory would then stall the ring.
 */
static int alloc_blocks(struct dmring_ring *ring, u64 log_size)
{
	int err = open_account(ring);

	if (!err)
		err = dmring_log_alloc(&ring->log, ring->account, log_size);
	if (!err && dmring_ring_is_network(ring))
		err = dmring_block_alloc(&ring->log.unicasts, ring->account, log_size);
	if (!err)
		err = dmring_block_alloc(&ring->tables, ring->account, table_bytes(ring));
	return err;
}

static int ring_alloc(struct dmring_ring *ring, struct netlink_ext_ack *extack, u64 log_size)
{
	int err = alloc_blocks(ring, log_size);
	char why[DMRING_WHY_SIZE], action[48];

	if (err) {
		/* The ring is freed only after a grace period, and memory is short now. */
		dmring_log_free(&ring->log);
		snprintf(action, sizeof(action), "allocate a log of %llu KiB", log_size >> 10);
		dmring_no_memory(why, err, action);
		dmring_extack(extack, "%s", why);
		return err;
	}

	ring->members.table = kvcalloc(ring->cfg.slots, sizeof(*ring->members.table),
				       GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	ring->members.used = bitmap_zalloc(ring->cfg.slots, GFP_KERNEL_ACCOUNT);
	ring->events.unlogged = bitmap_zalloc(ring->cfg.slots, GFP_KERNEL_ACCOUNT);
	ring->events.unnotified = bitmap_zalloc(ring->cfg.slots, GFP_KERNEL_ACCOUNT);
	if (dmring_ring_is_network(ring))
		ring->links.peers = kvcalloc(DMRING_HOSTS_MAX - 1, sizeof(*ring->links.peers),
					     GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	if (!ring->members.table || !ring->members.used ||
	    !ring->events.unlogged || !ring->events.unnotified ||
	    (dmring_ring_is_network(ring) && !ring->links.peers)) {
		dmring_extack(extack, "cannot allocate the ring's tables: out of memory");
		return -ENOMEM;
	}
	/*
	 * This workqueue revokes the mappings of departed members, which can block on a page fault.
	 * Each ring has its own, so that it does not delay other rings. Each blocked item occupies
	 * a kernel thread, so a ring in a user namespace runs only one at a time.
	 */
	ring->members.zap_wq = alloc_workqueue("dmring_zap", WQ_UNBOUND,
					       ring->quota.account ? 1 : 0);
	if (!ring->members.zap_wq) {
		dmring_extack(extack, "cannot allocate the ring's workqueue: out of memory");
		return -ENOMEM;
	}
	return 0;
}

size_t dmring_ring_bytes(const struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	return sizeof(*ring) + dmring_log_bytes(ring->log.size) + table_bytes(ring) +
	       ring->log.unicasts.bytes + ring->cfg.slots * sizeof(*ring->members.table) +
	       3 * ring->cfg.slots / BITS_PER_BYTE +
	       (ring->links.peers ? (DMRING_HOSTS_MAX - 1) * sizeof(*ring->links.peers) : 0) +
	       READ_ONCE(ring->thread.bytes) + dmring_rpc_bytes(ring) +
	       (ring->mesh ? sizeof(*ring->mesh) : 0) + dmring_topics_bytes(ring);
}

/* Runs after a grace period, because wakers read the table under RCU. */
static void ring_free_work(struct work_struct *work)
{
	struct dmring_ring *ring = container_of(to_rcu_work(work), struct dmring_ring, free_work);

	/* An item of this workqueue may have dropped the last reference. Wait for it to end. */
	if (ring->members.zap_wq)
		destroy_workqueue(ring->members.zap_wq);
	dmring_queue_destroy(ring);
	dmring_ring_free_spent(ring->pump.spent);
	dmring_direct_free_mesh(ring, ring->mesh);
	dmring_rpc_free(ring);
	dmring_topics_free(ring);
	dmring_user_free_all(ring);
	dmring_log_free(&ring->log);
	dmring_block_free(&ring->tables);
	kvfree(ring->members.table);
	bitmap_free(ring->members.used);
	bitmap_free(ring->events.unlogged);
	bitmap_free(ring->events.unnotified);
	kvfree(ring->links.peers);
	mem_cgroup_put(ring->memcg);
	if (ring->account)
		dmring_uncharge(ring->account, OVERHEAD_BYTES);
	dmring_account_put(ring->account);
	kvfree(ring);
	if (atomic_dec_and_test(&rings))
		wake_up_var(&rings);
}

static void ring_free(struct kref *ref)
{
	struct dmring_ring *ring = container_of(ref, struct dmring_ring, ref);

	INIT_RCU_WORK(&ring->free_work, ring_free_work);
	queue_rcu_work(free_wq, &ring->free_work);
}

void dmring_ring_put(struct dmring_ring *ring)
{
	kref_put(&ring->ref, ring_free);
}

struct dmring_ring *dmring_ring_new(struct net *net, const struct dmring_ring_config *cfg,
				    const struct dmring_quota *quota,
				    struct netlink_ext_ack *extack)
{
	struct dmring_ring *ring = kvzalloc(sizeof(*ring), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	int err;

	if (!ring)
		return ERR_PTR(-ENOMEM);
	atomic_inc(&rings);
	ring_init(ring, net, cfg);
	ring->quota = *quota;
	ring->memcg = get_mem_cgroup_from_mm(current->mm);
	err = ring_alloc(ring, extack, cfg->log_size);
	if (!err)
		err = core_init(ring, cfg, extack);
	if (!err)
		return ring;
	dmring_ring_put(ring);
	return ERR_PTR(err);
}

int dmring_rings_init(void)
{
	free_wq = alloc_workqueue("dmring_free", WQ_UNBOUND, 0);
	return free_wq ? 0 : -ENOMEM;
}

void dmring_rings_exit(void)
{
	wait_var_event(&rings, !atomic_read(&rings));
	/* Wait for members that are still being freed. */
	rcu_barrier();
	destroy_workqueue(free_wq);
}

/*
 * Network namespaces. Neither an open file nor a ring keeps one alive. Destroying a namespace
 * deletes its rings and detaches their members (DMRING_REASON_NETNS).
 *
 * Locking: dmring_mutex.
 */

DEFINE_MUTEX(dmring_mutex);	/* lists of rings and of open files */
unsigned int dmring_net_id;		/* invariant */

struct dmring_net *dmring_netns(struct net *net)
{
	return net_generic(net, dmring_net_id);
}

void dmring_netns_add_file(struct dmring_member *m)
{
	mutex_lock(&dmring_mutex);
	m->dn = dmring_netns(current->nsproxy->net_ns);
	list_add(&m->net_node, &m->dn->files);
	mutex_unlock(&dmring_mutex);
}

void dmring_netns_del_file(struct dmring_member *m)
{
	mutex_lock(&dmring_mutex);
	if (m->dn)
		list_del(&m->net_node);
	m->dn = NULL;
	mutex_unlock(&dmring_mutex);
}

/* The namespace whose rings are visible in @dn */
static struct dmring_net *visible_in(struct dmring_net *dn)
{
	lockdep_assert_held(&dmring_mutex);
	return dn->host ? dmring_netns(dn->host) : dn;
}

static struct dmring_ring *get_locked(struct dmring_net *dn, const char *name)
{
	struct dmring_ring *ring;

	lockdep_assert_held(&dmring_mutex);
	list_for_each_entry(ring, &dn->rings, net_node) {
		if (!strcmp(ring->cfg.name, name)) {
			kref_get(&ring->ref);
			return ring;
		}
	}
	return NULL;
}

struct dmring_ring *dmring_netns_ring(struct dmring_member *m, const char *name)
{
	struct dmring_ring *ring = NULL;

	mutex_lock(&dmring_mutex);
	if (m->dn)
		ring = get_locked(visible_in(m->dn), name);
	if (ring) {
		m->proc.in_container = m->dn->host;
		/* The ring's namespace is alive as long as it is listed. */
		m->proc.admin = !m->dn->host && ns_capable(ring->net->user_ns, CAP_NET_ADMIN);
	}
	mutex_unlock(&dmring_mutex);
	return ring;
}

bool dmring_netns_has_access(struct dmring_member *m)
{
	bool has_access;

	if (!m->proc.in_container)
		return true;

	mutex_lock(&dmring_mutex);
	has_access = m->dn && m->dn->host == m->ring->net;
	mutex_unlock(&dmring_mutex);
	return has_access;
}

struct dmring_ring *dmring_ring_get(struct net *net, const char *name)
{
	struct dmring_ring *ring;

	mutex_lock(&dmring_mutex);
	ring = get_locked(dmring_netns(net), name);
	mutex_unlock(&dmring_mutex);
	return ring;
}

struct dmring_ring *dmring_ring_get_visible(struct net *net, const char *name)
{
	struct dmring_ring *ring;

	mutex_lock(&dmring_mutex);
	ring = get_locked(visible_in(dmring_netns(net)), name);
	mutex_unlock(&dmring_mutex);
	return ring;
}

struct dmring_ring *dmring_ring_from(struct net *net, u64 serial)
{
	struct dmring_ring *ring, *found = NULL;
	struct dmring_net *dn;

	mutex_lock(&dmring_mutex);
	dn = visible_in(dmring_netns(net));
	list_for_each_entry(ring, &dn->rings, net_node) {
		if (ring->serial >= serial) {
			found = ring;
			kref_get(&found->ref);
			break;
		}
	}
	mutex_unlock(&dmring_mutex);
	return found;
}

struct dmring_ring *dmring_ring_next(struct net *net, struct dmring_ring *prev)
{
	/* Search by serial number, because @prev may have been removed from the list. */
	struct dmring_ring *found = dmring_ring_from(net, prev ? prev->serial + 1 : 0);

	if (prev)
		dmring_ring_put(prev);
	return found;
}
