// SPDX-License-Identifier: GPL-2.0-only
/*
 * Allocation, lookup and freeing of rings, and their lists per network namespace. netlink/config.c
 * creates, changes and deletes rings.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/ktime.h>
#include <linux/memcontrol.h>
#include <linux/nsproxy.h>
#include <linux/random.h>
#include <linux/sched.h>
#include <linux/siphash.h>
#include <linux/slab.h>
#include <linux/vmalloc.h>
#include <linux/wait_bit.h>
#include <net/net_namespace.h>
#include <net/netns/generic.h>

#include "lifetime.h"
#include "ring/user.h"
#include "rpc/rpc.h"
#include "thread/thread.h"
#include "topic/topics.h"
#include "util/report.h"

static struct workqueue_struct *free_wq;	/* invariant */
static atomic_t rings;		/* rings not yet freed; any context */

static void ring_init(struct dmring_ring *ring, struct net *net,
		      const struct dmring_ring_config *cfg)
{
	kref_init(&ring->ref);
	mutex_init(&ring->conf);
	spin_lock_init(&ring->lock);
	init_waitqueue_head(&ring->thread_wq);
	INIT_LIST_HEAD(&ring->members);
	INIT_LIST_HEAD(&ring->users);
	INIT_LIST_HEAD(&ring->candidates);
	INIT_LIST_HEAD(&ring->reading);
	INIT_LIST_HEAD(&ring->polling);
	INIT_LIST_HEAD(&ring->stalled);
	INIT_LIST_HEAD(&ring->leaving);
	INIT_LIST_HEAD(&ring->lingering);
	INIT_LIST_HEAD(&ring->events.joined);
	INIT_LIST_HEAD(&ring->events.departed);
	ring->net = net;
	ring->user_ns = net->user_ns;
	ring->cfg = *cfg;
	ring->role.since = ktime_get_ns();
	ring->role.stopped = DMRING_NEVER;
	ring->view_no = U64_MAX;
}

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

	WRITE_ONCE(group->view, v->number);
	WRITE_ONCE(group->hosts, v->count);
	WRITE_ONCE(group->flags, v->quorum ? 0 : DMRING_GROUP_NO_QUORUM);
	/* a new view keeps the last version until its hosts have agreed */
	if (ring->core.sizes.final || !group->protocol)
		WRITE_ONCE(group->protocol, ring->core.sizes.version);
	/* after the flags; pairs with wake_with_topics() */
	smp_store_release(&ring->views_shown, ring->views_shown + 1);
}

void dmring_ring_show_lease(struct dmring_ring *ring)
{
	struct dmring_group_page *group = ring->log.group;
	const struct dmring_lease *lease = &ring->core.lease;

	/* a store would take the cache line from every sender */
	if (group->confirmed == lease->confirmed && group->lease_ms == lease->ms)
		return;
	WRITE_ONCE(group->lease_ms, lease->ms);
	/* after the generation and members' states; pairs with dmring_member_quorum() in ulib */
	smp_store_release(&group->confirmed, lease->confirmed);
}

/* Only administrators may see incarnations, so members get a digest. */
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

	if (ring->cfg.order == DMRING_ORDER_FIFO)
		return digest(&v->inc[v->self], 1);
	return view == v->number ? digest(v->inc, v->count) : 0;
}

static bool has_places(const struct dmring_ring *ring)
{
	return dmring_core_wants_places(dmring_ring_is_network(ring), ring->cfg.order);
}

/* Size of the core's two tables, which share one allocation */
static size_t table_bytes(const struct dmring_ring *ring)
{
	return array_size(ring->log.entries, sizeof(*ring->entries) +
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
		.adaptive_dead = !dmring_given(cfg, DMRING_A_RING_DEAD_MS),
		.order = ring->cfg.order,
		.identify = !!(ring->cfg.flags & DMRING_RING_IDENTIFY),
		.network = dmring_ring_is_network(ring),
		.coordinated = !!(ring->cfg.flags & DMRING_RING_COORDINATED),
	};
	char why[DMRING_WHY_SIZE] = "";
	int err;

	strscpy(core.name, ring->cfg.name, sizeof(core.name));
	err = dmring_core_init(&ring->core, &core, ring->entries, has_places(ring) ?
			       (void *)(ring->entries + ring->log.entries) : NULL,
			       ring->log.entries, why);
	if (err)
		dmring_extack(extack, "%s", why);
	return err;
}

static int ring_alloc(struct dmring_ring *ring, struct netlink_ext_ack *extack, u64 log_size)
{
	int err = dmring_log_alloc(&ring->log, log_size);

	if (err == -ENOBUFS)
		dmring_extack(extack,
			      "a log of %llu bytes is over the locked-memory limit; raise it (ulimit -l) or reduce \"log\"",
			      log_size);
	else if (err)
		dmring_extack(extack, "cannot allocate a log of %llu bytes: out of memory",
			      log_size);
	if (err)
		return err;
	ring->entries = __vmalloc(table_bytes(ring),
				  GFP_KERNEL_ACCOUNT | __GFP_ZERO | __GFP_NOWARN);
	ring->table = kvcalloc(ring->cfg.slots, sizeof(*ring->table),
			       GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	ring->used = bitmap_zalloc(ring->cfg.slots, GFP_KERNEL_ACCOUNT);
	ring->events.unlogged = bitmap_zalloc(ring->cfg.slots, GFP_KERNEL_ACCOUNT);
	ring->events.unnotified = bitmap_zalloc(ring->cfg.slots, GFP_KERNEL_ACCOUNT);
	if (dmring_ring_is_network(ring))
		ring->peers = kvcalloc(DMRING_HOSTS_MAX - 1, sizeof(*ring->peers),
				       GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	if (!ring->entries || !ring->table || !ring->used || !ring->events.unlogged ||
	    !ring->events.unnotified || (dmring_ring_is_network(ring) && !ring->peers)) {
		dmring_extack(extack, "cannot allocate the ring's tables: out of memory");
		return -ENOMEM;
	}
	/*
	 * One per ring, so that a blocked zap does not delay other rings. Each blocked zap occupies
	 * a kernel thread, so a ring in a user namespace runs one at a time.
	 */
	ring->zap_wq = alloc_workqueue("dmring_zap", WQ_UNBOUND, ring->quota.account ? 1 : 0);
	if (!ring->zap_wq) {
		dmring_extack(extack, "cannot allocate the ring's workqueue: out of memory");
		return -ENOMEM;
	}
	return 0;
}

size_t dmring_ring_bytes(const struct dmring_ring *ring)
{
	return sizeof(*ring) + dmring_log_bytes(ring->log.size) +
	       table_bytes(ring) +
	       ring->cfg.slots * sizeof(*ring->table) + 3 * ring->cfg.slots / BITS_PER_BYTE +
	       (ring->peers ? (DMRING_HOSTS_MAX - 1) * sizeof(*ring->peers) : 0) +
	       READ_ONCE(ring->thread_bytes) + dmring_rpc_bytes(ring) +
	       dmring_topics_bytes(ring);
}

void dmring_ring_free_spent(struct dmring_big *spent)
{
	while (spent) {
		struct dmring_big *next = spent->next;

		kvfree(spent);
		spent = next;
	}
}

/* Runs after a grace period, because wakers read the table under RCU. */
static void ring_free_work(struct work_struct *work)
{
	struct dmring_ring *ring = container_of(to_rcu_work(work), struct dmring_ring, free_work);

	/* the last reference may have been that of a zap */
	if (ring->zap_wq)
		destroy_workqueue(ring->zap_wq);
	dmring_ring_free_spent(ring->spent);
	dmring_rpc_free(ring);
	dmring_topics_free(ring);
	dmring_user_free_all(ring);
	dmring_log_free(&ring->log);
	vfree(ring->entries);
	kvfree(ring->table);
	bitmap_free(ring->used);
	bitmap_free(ring->events.unlogged);
	bitmap_free(ring->events.unnotified);
	kvfree(ring->peers);
	mem_cgroup_put(ring->memcg);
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

void dmring_ring_event(struct dmring_ring *ring, const struct dmring_ev *ev)
{
	u32 most = ev->what == DMRING_EV_PROXY ? DMRING_EVENTS_MAX / 2 : DMRING_EVENTS_MAX;

	/* proxy events leave half of the queue to host and link events */
	if (ring->events.local_tail - ring->events.local_head >= most) {
		ring->stats.events_lost++;
		return;
	}
	ring->events.local[ring->events.local_tail++ % DMRING_EVENTS_MAX] = *ev;
	dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

struct dmring_permission dmring_ring_permission(struct dmring_ring *ring)
{
	struct dmring_permission perm;

	dmring_ring_lock(ring);
	perm = (struct dmring_permission){ ring->cfg.uid, ring->cfg.gid, ring->cfg.mode };
	dmring_ring_unlock(ring);
	return perm;
}

static bool is_control(const struct dmring_ring *ring)
{
	const char *suffix = strrchr(ring->cfg.name, '.');

	return suffix && !strcmp(suffix, DMRING_CONTROL_SUFFIX);
}

bool dmring_ring_is_hidden(struct dmring_ring *ring, struct sock *sk)
{
	struct dmring_permission perm;

	if (!is_control(ring))
		return false;
	perm = dmring_ring_permission(ring);
	return !dmring_socket_may_read(&perm, ring->net, sk);
}

void dmring_ring_notify(struct dmring_ring *ring, const struct dmring_ntf_info *info)
{
	dmring_notify(ring->net, ring->cfg.name, is_control(ring), info);
}

/* Any user could otherwise fill the log with text, and use up the rate limit of all networking. */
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

bool dmring_ring_has_address(const struct dmring_ring *ring, u32 node)
{
	u32 i;

	for (i = 0; i < ring->peer_count; i++)
		if (ring->peers[i].node == node)
			return true;
	return node == ring->cfg.node;
}

int dmring_rings_init(void)
{
	free_wq = alloc_workqueue("dmring_free", WQ_UNBOUND, 0);
	return free_wq ? 0 : -ENOMEM;
}

void dmring_rings_exit(void)
{
	wait_var_event(&rings, !atomic_read(&rings));
	/* wait for members that are still being freed */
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

static struct dmring_ring *find_ring(struct dmring_net *dn, const char *name)
{
	struct dmring_ring *ring;

	list_for_each_entry(ring, &dn->rings, net_node)
		if (!strcmp(ring->cfg.name, name))
			return ring;
	return NULL;
}

struct dmring_ring *dmring_netns_ring(struct dmring_member *m, const char *name, bool *admin)
{
	struct dmring_ring *ring = NULL;

	mutex_lock(&dmring_mutex);
	if (m->dn)
		ring = find_ring(m->dn, name);
	if (ring) {
		kref_get(&ring->ref);
		/* the ring's namespace is alive as long as it is listed */
		*admin = ns_capable(ring->net->user_ns, CAP_NET_ADMIN);
	}
	mutex_unlock(&dmring_mutex);
	return ring;
}

struct dmring_ring *dmring_ring_get(struct net *net, const char *name)
{
	struct dmring_ring *ring;

	mutex_lock(&dmring_mutex);
	ring = find_ring(dmring_netns(net), name);
	if (ring)
		kref_get(&ring->ref);
	mutex_unlock(&dmring_mutex);
	return ring;
}

struct dmring_ring *dmring_ring_next(struct net *net, struct dmring_ring *prev)
{
	struct dmring_net *dn = dmring_netns(net);
	struct dmring_ring *ring, *found = NULL;
	u64 after = prev ? prev->serial : 0;

	mutex_lock(&dmring_mutex);
	/* by serial, oldest first, so that a deleted @prev does not lose the position */
	list_for_each_entry(ring, &dn->rings, net_node) {
		if (ring->serial > after) {
			found = ring;
			kref_get(&found->ref);
			break;
		}
	}
	mutex_unlock(&dmring_mutex);
	if (prev)
		dmring_ring_put(prev);
	return found;
}
