// SPDX-License-Identifier: GPL-2.0-only
/*
 * Adding, changing and deleting rings, and changing their views. A ring is also deleted with its
 * network namespace.
 *
 * This file validates options in combination; options.c checks single values. Everything is
 * validated before anything is allocated.
 *
 * Locking: ring->conf around changes, see ring/ring.h.
 */
#include <linux/log2.h>
#include <net/net_namespace.h>

#include "compat/tls.h"
#include "config.h"
#include "lifetime/lifetime.h"
#include "rpc/jobs.h"
#include "socket/device.h"
#include "thread/thread.h"
#include "util/report.h"

#define GIVEN(cfg, attr)	dmring_given(cfg, DMRING_A_RING_##attr)

static u64 ring_serial;		/* protected by dmring_mutex */

static void ring_notify(struct dmring_ring *ring, u8 what)
{
	dmring_ring_notify(ring, &(struct dmring_ntf_info){ .what = what });
}

/*
 * Checks
 */

static int check_tls(const struct dmring_ring_config *cfg, struct netlink_ext_ack *extack)
{
	const char *obstacle = dmring_tls_obstacle();

	if (obstacle) {
		dmring_extack(extack, "cannot use \"encrypt tls\": %s", obstacle);
		return -EOPNOTSUPP;
	}

	if (cfg->dev[0] || cfg->flags & DMRING_RING_INSECURE) {
		dmring_extack(extack, "\"encrypt tls\" contradicts \"%s\"; remove one of them",
			      cfg->dev[0] ? "dev" : "insecure");
		return -EINVAL;
	}
	return 0;
}

/*
 * Links must be encrypted or explicitly insecure. A device that does not exist yet is accepted;
 * socket/device.c checks it when it appears.
 */
static int check_device(struct net *net, const struct dmring_ring_config *cfg,
			struct netlink_ext_ack *extack)
{
	bool insecure = cfg->flags & DMRING_RING_INSECURE;
	char why[DMRING_WHY_SIZE];

	if (cfg->flags & DMRING_RING_TLS)
		return check_tls(cfg, extack);

	if (!cfg->dev[0] && !insecure) {
		dmring_extack(extack,
			      "links would be unencrypted (no TLS): use \"key\" in dmring.conf, set \"dev\" to a WireGuard device, or add \"insecure\"");
		return -EPERM;
	}
	if (!cfg->dev[0] || dmring_device_check(net, cfg->dev, insecure, why) != -EPERM)
		return 0;
	dmring_extack(extack, "%s", why);
	return -EPERM;
}

static int check_network(struct net *net, const struct dmring_ring_config *cfg,
			 struct netlink_ext_ack *extack)
{
	if (!GIVEN(cfg, NODE) || !cfg->node) {
		dmring_extack(extack,
			      "a ring of scope network needs \"node\": this host's node ID, 1 or higher");
		return -EINVAL;
	}
	if (!GIVEN(cfg, LISTEN)) {
		dmring_extack(extack,
			      "a ring of scope network needs \"listen\": this host's address and port");
		return -EINVAL;
	}
	if (cfg->flags & DMRING_RING_NO_LISTENER && !cfg->like[0]) {
		dmring_extack(extack, "a ring without a listener needs \"like\": its base ring");
		return -EINVAL;
	}
	return check_device(net, cfg, extack);
}

static int check_slow(const struct dmring_ring_config *cfg, struct netlink_ext_ack *extack)
{
	if (GIVEN(cfg, SLOW_MS) && cfg->slow != DMRING_SLOW_EVICT) {
		dmring_extack(extack, "a slow-reader timeout requires \"slow evict\"");
		return -EINVAL;
	}
	if (cfg->lag_ms && dmring_name_is_control(cfg->name)) {
		dmring_extack(extack, "a control ring must lose no message; remove \"lag\"");
		return -EINVAL;
	}
	return 0;
}

static int check_config(struct net *net, const struct dmring_ring_config *cfg,
			struct netlink_ext_ack *extack)
{
	int err;

	if (!is_power_of_2(cfg->log_size) || cfg->log_size < DMRING_LOG_MIN ||
	    cfg->log_size > DMRING_LOG_MAX) {
		dmring_extack(extack, "\"log\" must be a power of two from %llu to %llu bytes",
			      DMRING_LOG_MIN, DMRING_LOG_MAX);
		return -EINVAL;
	}
	err = check_slow(cfg, extack);
	if (err)
		return err;
	return cfg->scope == DMRING_SCOPE_NETWORK ? check_network(net, cfg, extack) :
						    dmring_options_check_machine(cfg, extack);
}

/*
 * Rings
 */

static int ring_publish(struct net *net, struct dmring_ring *ring, struct netlink_ext_ack *extack)
{
	struct dmring_net *dn = dmring_netns(net);
	struct dmring_ring *other;

	lockdep_assert_held(&dmring_mutex);
	if (dmring_container_check_admin(net, extack))
		return -EPERM;

	list_for_each_entry(other, &dn->rings, net_node) {
		if (!strcmp(other->cfg.name, ring->cfg.name)) {
			dmring_extack(extack, "ring \"%s\" already exists", ring->cfg.name);
			return -EEXIST;
		}
	}
	ring->serial = ++ring_serial;
	list_add_tail(&ring->net_node, &dn->rings);
	/* The list gets its own reference, because another task may delete the ring at once. */
	kref_get(&ring->ref);
	return 0;
}

static int ring_start(struct net *net, struct dmring_ring *ring, struct netlink_ext_ack *extack)
{
	int err = dmring_thread_start(ring, extack);

	if (err)
		return err;
	mutex_lock(&dmring_mutex);
	err = ring_publish(net, ring, extack);
	mutex_unlock(&dmring_mutex);
	if (err)
		dmring_thread_stop(ring);
	return err;
}

/* On success, the ring has taken over @quota. */
static int ring_create(struct net *net, const struct dmring_ring_config *cfg,
		       const struct dmring_quota *quota, struct netlink_ext_ack *extack)
{
	struct dmring_ring *ring = dmring_ring_new(net, cfg, quota, extack);
	int err;

	if (IS_ERR(ring))
		return PTR_ERR(ring);
	err = ring_start(net, ring, extack);
	if (!err)
		ring_notify(ring, DMRING_NTF_RING_ADD);
	dmring_ring_put(ring);
	return err;
}

int dmring_ring_add(struct net *net, const struct dmring_ring_config *given,
		    struct netlink_ext_ack *extack)
{
	struct dmring_ring_config cfg = *given;
	struct dmring_quota quota = { };
	struct dmring_ring *ring;
	int err;

	dmring_options_set_defaults(&cfg);
	err = check_config(net, &cfg, extack);
	if (err)
		return err;
	ring = dmring_ring_get(net, cfg.name);
	if (ring) {
		dmring_ring_put(ring);
		dmring_extack(extack, "ring \"%s\" already exists", cfg.name);
		return -EEXIST;
	}
	err = dmring_quota_get(&quota, net->user_ns, cfg.scope == DMRING_SCOPE_NETWORK, extack);
	if (!err)
		err = ring_create(net, &cfg, &quota, extack);
	if (err)
		dmring_quota_put(&quota);
	return err;
}

static struct dmring_ring *need_ring(struct net *net, const char *name,
				     struct netlink_ext_ack *extack)
{
	struct dmring_ring *ring = dmring_ring_get(net, name);

	if (!ring)
		dmring_extack(extack, DMRING_NO_RING_FMT, name);
	return ring;
}

static int check_set(const struct dmring_ring *ring, const struct dmring_ring_config *cfg,
		     struct netlink_ext_ack *extack)
{
	struct dmring_ring_config all = *cfg;
	int err;

	if (!GIVEN(cfg, SLOW))
		all.slow = ring->cfg.slow;
	err = check_slow(&all, extack);
	if (err)
		return err;
	if (ring->cfg.scope != DMRING_SCOPE_NETWORK)
		return dmring_options_check_machine(cfg, extack);
	all.flags = ring->cfg.flags;
	return GIVEN(cfg, DEV) ? check_device(ring->net, &all, extack) : 0;
}

static int change_ring(struct dmring_ring *ring, const struct dmring_ring_config *cfg,
		       struct netlink_ext_ack *extack)
{
	int err = check_set(ring, cfg, extack);

	lockdep_assert_held(&ring->conf);
	if (err)
		return err;
	dmring_ring_lock(ring);
	dmring_options_change(&ring->cfg, cfg);
	dmring_ring_show_options(ring);
	ring->slow.since = 0;
	dmring_ring_unlock(ring);
	dmring_ring_kick(ring, DMRING_WORK_ELECTION);
	/* These options affect the links, so the ring's thread must apply them now. */
	if (GIVEN(cfg, DEV) || GIVEN(cfg, LIKE) || GIVEN(cfg, LIKE_DEV) || GIVEN(cfg, DEAD_MS))
		return dmring_thread_config(ring, NULL, extack);
	return 0;
}

int dmring_ring_set(struct net *net, const struct dmring_ring_config *cfg,
		    struct netlink_ext_ack *extack)
{
	struct dmring_ring *ring;
	int err;

	err = dmring_options_check_change(cfg, extack);
	if (err)
		return err;
	ring = need_ring(net, cfg->name, extack);
	if (!ring)
		return -ENOENT;
	mutex_lock(&ring->conf);
	err = change_ring(ring, cfg, extack);
	mutex_unlock(&ring->conf);
	if (!err)
		ring_notify(ring, DMRING_NTF_RING_SET);
	dmring_ring_put(ring);
	return err;
}

/* Discard the undrained input of departed members. */
static void drop_leaving(struct dmring_ring *ring)
{
	struct dmring_member *m, *next;
	LIST_HEAD(leaving);

	dmring_ring_lock(ring);
	list_splice_init(&ring->members.leaving, &leaving);
	list_splice_init(&ring->members.lingering, &leaving);
	ring->pump.fill.active = false;
	list_for_each_entry(m, &leaving, node) {
		dmring_rpc_forget(m);
		dmring_stored_disown_all(m);
		if (ring->rpc)
			dmring_exchange_dropped(&m->rpc.party);
		list_del_init(&m->send.stall_node);
	}
	spin_unlock(&ring->lock);
	list_for_each_entry_safe(m, next, &leaving, node) {
		list_del_init(&m->node);
		dmring_member_put(m);
	}
}

static void ring_delete(struct dmring_ring *ring, u8 reason)
{
	struct dmring_member *m, *next;

	dmring_ring_lock(ring);
	ring->dead = true;
	dmring_jobs_log_loss(ring);
	list_for_each_entry_safe(m, next, &ring->members.all, node)
		dmring_member_leave_locked(m, reason);
	spin_unlock(&ring->lock);
	mutex_lock(&ring->conf);
	dmring_thread_stop(ring);
	mutex_unlock(&ring->conf);
	/*
	 * Release the quota now, and not when the ring is freed, so that the user can create
	 * another ring at once.
	 */
	dmring_quota_put(&ring->quota);
	while (dmring_member_notify_pending(ring))
		cond_resched();
	/*
	 * An administrator's deletion waits until the members' mappings are revoked. A process can
	 * delay that, so the destruction of a namespace must not wait for it.
	 */
	if (reason != DMRING_REASON_NETNS)
		flush_workqueue(ring->members.zap_wq);
	drop_leaving(ring);
	if (reason != DMRING_REASON_NETNS)
		ring_notify(ring, DMRING_NTF_RING_DEL);
	dmring_ring_put(ring);
}

int dmring_ring_del(struct net *net, const char *name, struct netlink_ext_ack *extack)
{
	struct dmring_ring *ring;

	ring = need_ring(net, name, extack);
	if (!ring)
		return -ENOENT;
	mutex_lock(&dmring_mutex);
	if (ring->unlisted) {
		mutex_unlock(&dmring_mutex);
		dmring_ring_put(ring);
		dmring_extack(extack, DMRING_NO_RING_FMT, name);
		return -ENOENT;
	}
	ring->unlisted = true;
	list_del(&ring->net_node);
	mutex_unlock(&dmring_mutex);
	ring_delete(ring, DMRING_REASON_RINGDEL);
	dmring_ring_put(ring);
	return 0;
}

/*
 * Views
 */

/* Every host of the view needs an address, because it may become the successor. */
static int check_addresses(struct dmring_ring *ring, const struct dmring_view_record *rec,
			   struct netlink_ext_ack *extack)
{
	u32 i;

	for (i = 0; i < rec->count; i++) {
		if (dmring_ring_has_address(ring, rec->host[i].node))
			continue;
		dmring_extack(extack, "the address of host %u is unknown: add it as a peer",
			      rec->host[i].node);
		return -EDESTADDRREQ;
	}
	return 0;
}

int dmring_ring_view(struct dmring_ring *ring, const struct dmring_view_request *req,
		     struct netlink_ext_ack *extack)
{
	int err = 0;

	mutex_lock(&ring->conf);
	if (req->step == DMRING_VIEW_FILL)
		err = check_addresses(ring, req->rec, extack);
	if (!err)
		err = dmring_thread_config(ring, req, extack);
	mutex_unlock(&ring->conf);
	return err;
}

/*
 * Network namespaces
 */

static int __net_init netns_init(struct net *net)
{
	struct dmring_net *dn = dmring_netns(net);

	INIT_LIST_HEAD(&dn->rings);
	INIT_LIST_HEAD(&dn->files);
	mutex_init(&dn->share_lock);
	INIT_LIST_HEAD(&dn->shares);
	spin_lock_init(&dn->beats_lock);
	xa_init_flags(&dn->containers, XA_FLAGS_ALLOC);
	return 0;
}

static void __net_exit netns_exit(struct net *net)
{
	struct dmring_net *dn = dmring_netns(net);
	struct dmring_member *m, *next_m;
	struct dmring_ring *ring, *next;
	LIST_HEAD(rings);

	mutex_lock(&dmring_mutex);
	dmring_container_exit_locked(net);
	list_for_each_entry_safe(m, next_m, &dn->files, net_node) {
		list_del(&m->net_node);
		m->dn = NULL;
	}
	list_for_each_entry(ring, &dn->rings, net_node)
		ring->unlisted = true;
	list_splice_init(&dn->rings, &rings);
	mutex_unlock(&dmring_mutex);
	list_for_each_entry_safe(ring, next, &rings, net_node)
		ring_delete(ring, DMRING_REASON_NETNS);
}

static struct pernet_operations netns_ops = {
	.init = netns_init,
	.exit = netns_exit,
	.id = &dmring_net_id,
	.size = sizeof(struct dmring_net),
};

int dmring_config_init(void)
{
	int err = dmring_rings_init();

	if (err)
		return err;
	err = register_pernet_device(&netns_ops);
	if (err)
		dmring_rings_exit();
	return err;
}

void dmring_config_exit(void)
{
	unregister_pernet_device(&netns_ops);
	dmring_rings_exit();
}
