// SPDX-License-Identifier: GPL-2.0-only
/*
 * Containers: network namespaces that use the rings of another namespace, their host.
 *
 * A container has no rings and no containers of its own, so a ring's name has one meaning in it.
 * Neither namespace keeps the other alive.
 *
 * Locking: dmring_mutex.
 */
#include <net/net_namespace.h>

#include "config.h"
#include "lifetime/lifetime.h"
#include "util/report.h"

int dmring_container_check_admin(struct net *net, struct netlink_ext_ack *extack)
{
	if (!READ_ONCE(dmring_netns(net)->host))
		return 0;

	dmring_extack(extack,
		      "permission denied: this container uses the rings of its host; administer them there");
	return -EPERM;
}

static int check_add(struct net *host, struct net *container, struct netlink_ext_ack *extack)
{
	struct dmring_net *dn = dmring_netns(container);

	if (net_eq(host, container)) {
		dmring_extack(extack, "that is this host's own network namespace; it has access");
		return -EINVAL;
	}
	if (dn->host || !list_empty(&dn->rings) || !xa_empty(&dn->containers)) {
		dmring_extack(extack, "that network namespace already has %s",
			      dn->host ? "another host" : "rings or containers of its own");
		return -EBUSY;
	}
	return dmring_container_check_admin(host, extack);
}

static int add_locked(struct net *host, struct net *container, struct netlink_ext_ack *extack)
{
	struct dmring_net *dn = dmring_netns(container);
	int err;

	lockdep_assert_held(&dmring_mutex);
	/* The containers of a pod share one namespace, and a hook may run for each of them. */
	if (dn->host == host)
		return 0;

	err = check_add(host, container, extack);
	if (err)
		return err;

	err = xa_alloc(&dmring_netns(host)->containers, &dn->container_id, container, xa_limit_31b,
		       GFP_KERNEL);
	if (!err)
		WRITE_ONCE(dn->host, host);
	return err;
}

int dmring_container_add(struct net *host, struct net *container, struct netlink_ext_ack *extack)
{
	int err;

	mutex_lock(&dmring_mutex);
	err = add_locked(host, container, extack);
	mutex_unlock(&dmring_mutex);
	return err;
}

static void separate_locked(struct dmring_net *container, u8 reason)
{
	struct dmring_member *m;

	lockdep_assert_held(&dmring_mutex);
	xa_erase(&dmring_netns(container->host)->containers, container->container_id);
	WRITE_ONCE(container->host, NULL);

	list_for_each_entry(m, &container->files, net_node) {
		if (dmring_member_attached(m))
			dmring_member_leave(m, reason);
		cond_resched();
	}
}

int dmring_container_del(struct net *host, struct net *container, struct netlink_ext_ack *extack)
{
	struct dmring_net *dn = dmring_netns(container);
	int err = 0;

	mutex_lock(&dmring_mutex);
	if (dn->host == host)
		separate_locked(dn, DMRING_REASON_ADMIN);
	else
		err = -ENOENT;
	mutex_unlock(&dmring_mutex);

	if (err)
		dmring_extack(extack, "that network namespace has no access to this host's rings");
	return err;
}

void dmring_container_exit_locked(struct net *net)
{
	struct dmring_net *dn = dmring_netns(net);
	struct net *container;
	unsigned long id;

	if (dn->host)
		separate_locked(dn, DMRING_REASON_NETNS);

	xa_for_each_start(&dn->containers, id, container, 0)
		separate_locked(dmring_netns(container), DMRING_REASON_NETNS);
	xa_destroy(&dn->containers);
}
