// SPDX-License-Identifier: GPL-2.0-only
/*
 * Binding a ring's sockets to a network device, and aborting them when it disappears.
 *
 * The notifier for a removed, renamed or moved device runs under RTNL, so no other device can reuse
 * the ifindex yet. The notifier binds the sockets to an ifindex that cannot exist, which stops
 * their traffic. A work item then aborts them. That needs each socket's lock, which a preempted
 * sender may hold for any time. The ring's thread cannot do it, because it may be frozen.
 *
 * Locking, outermost first: RTNL, devices_lock, device->lock, the lock of a socket.
 * device->abort_lock is outside the last two, and is never taken under RTNL.
 */
#include <linux/netdevice.h>
#include <linux/string.h>
#include <net/net_namespace.h>
#include <net/rtnetlink.h>
#include <net/sock.h>
#include <net/tcp.h>

#include "core/text.h"
#include "device.h"

#define NO_IFINDEX	(-1)

static LIST_HEAD(devices);	/* protected by devices_lock */
static DEFINE_MUTEX(devices_lock);

/* The device's type, such as "wireguard". It never changes, so reading it needs no lock. */
static const char *kind_of(const struct net_device *dev)
{
	return dev->rtnl_link_ops ? dev->rtnl_link_ops->kind : "none";
}

/* Returns the ifindex, or an error as dmring_device_check() does. */
static int find(struct net *net, const char *name, bool any_kind, char *why)
{
	const struct net_device *dev;
	int ret;

	rcu_read_lock();
	dev = dev_get_by_name_rcu(net, name);
	/* Accept only the primary name. An alternative name may still find a removed device. */
	if (!dev || strcmp(dev->name, name))
		ret = dmring_why(why, -ENODEV, "network device \"%s\" does not exist", name);
	else if (!any_kind && strcmp(kind_of(dev), DMRING_DEVICE_KIND))
		ret = dmring_why(why, -EPERM,
				 "device \"%s\" does not encrypt (type %s): use a %s device, or add \"insecure\"",
				 name, kind_of(dev), DMRING_DEVICE_KIND);
	else
		ret = dev->ifindex;
	rcu_read_unlock();
	return ret;
}

int dmring_device_check(struct net *net, const char *name, bool any_kind, char *why)
{
	return min(find(net, name, any_kind, why), 0);
}

/* Look the device up again. If it has changed, disable its sockets and return true. */
static bool refresh(struct dmring_device *device)
{
	int index = 0;
	struct dmring_binding *binding;

	lockdep_assert_held(&device->lock);
	if (device->name[0])
		index = max(find(device->net, device->name, device->any_kind, NULL), 0);
	if (index == device->index)
		return false;
	list_for_each_entry(binding, &device->bindings, node) {
		WRITE_ONCE(binding->sk->sk_bound_dev_if, NO_IFINDEX);
		binding->needs_abort = true;
	}
	WRITE_ONCE(device->index, index);
	return true;
}

static struct sock *next_to_abort(struct dmring_device *device)
{
	struct dmring_binding *binding;
	struct sock *sk = NULL;

	lockdep_assert_held(&device->abort_lock);
	mutex_lock(&device->lock);
	list_for_each_entry(binding, &device->bindings, node) {
		if (binding->needs_abort) {
			binding->needs_abort = false;
			sk = binding->sk;
			break;
		}
	}
	mutex_unlock(&device->lock);
	return sk;
}

static void abort_sockets(struct work_struct *work)
{
	struct dmring_device *device = container_of(work, struct dmring_device, abort_work);
	struct sock *sk;

	mutex_lock(&device->abort_lock);
	while ((sk = next_to_abort(device)))
		tcp_abort(sk, ENODEV);
	mutex_unlock(&device->abort_lock);
	device->changed(device);
}

static void refresh_and_notify(struct dmring_device *device)
{
	bool changed;

	mutex_lock(&device->lock);
	changed = refresh(device);
	mutex_unlock(&device->lock);
	if (changed)
		schedule_work(&device->abort_work);
}

/*
 * This runs under RTNL. A device that is being removed, or moved to another namespace, can no
 * longer be found by name at this point, so looking it up again disables its sockets.
 */
static int netdev_event(struct notifier_block *nb, unsigned long event, void *info)
{
	struct net *net = dev_net(netdev_notifier_info_to_dev(info));
	struct dmring_device *device;

	if (event != NETDEV_REGISTER && event != NETDEV_UNREGISTER && event != NETDEV_CHANGENAME)
		return NOTIFY_DONE;
	mutex_lock(&devices_lock);
	list_for_each_entry(device, &devices, node)
		if (net_eq(device->net, net))
			refresh_and_notify(device);
	mutex_unlock(&devices_lock);
	return NOTIFY_DONE;
}

static struct notifier_block netdev_events = { .notifier_call = netdev_event };

void dmring_device_open(struct dmring_device *device)
{
	mutex_init(&device->lock);
	mutex_init(&device->abort_lock);
	INIT_WORK(&device->abort_work, abort_sockets);
	INIT_LIST_HEAD(&device->bindings);
	mutex_lock(&devices_lock);
	list_add_tail(&device->node, &devices);
	mutex_unlock(&devices_lock);
}

void dmring_device_close(struct dmring_device *device)
{
	mutex_lock(&devices_lock);
	list_del(&device->node);
	mutex_unlock(&devices_lock);
	cancel_work_sync(&device->abort_work);
}

void dmring_device_use(struct dmring_device *device, const char *name)
{
	mutex_lock(&device->lock);
	strscpy(device->name, name, sizeof(device->name));
	refresh(device);
	mutex_unlock(&device->lock);
}

void dmring_device_adopt(struct dmring_device *device, struct dmring_binding *binding,
			 struct sock *sk)
{
	lockdep_assert_held(&device->lock);
	if (!device->name[0])
		return;
	*binding = (struct dmring_binding){ .device = device, .sk = sk };
	list_add_tail(&binding->node, &device->bindings);
}

int dmring_device_bind(struct dmring_device *device, struct dmring_binding *binding,
		       struct sock *sk)
{
	int err;

	lockdep_assert_held(&device->lock);
	if (!device->name[0])
		return 0;
	if (!device->index)
		return -ENODEV;
	err = sock_bindtoindex(sk, device->index, true);
	if (!err)
		dmring_device_adopt(device, binding, sk);
	return err;
}

bool dmring_device_has(const struct dmring_device *device, const struct sock *sk)
{
	lockdep_assert_held(&device->lock);
	return !device->name[0] || READ_ONCE(sk->sk_bound_dev_if) == device->index;
}

void dmring_device_leave(struct dmring_binding *binding)
{
	struct dmring_device *device = binding->device;

	if (!device)
		return;
	mutex_lock(&device->abort_lock);
	mutex_lock(&device->lock);
	list_del(&binding->node);
	mutex_unlock(&device->lock);
	mutex_unlock(&device->abort_lock);
	binding->device = NULL;
}

int dmring_devices_init(void)
{
	return register_netdevice_notifier(&netdev_events);
}

void dmring_devices_exit(void)
{
	unregister_netdevice_notifier(&netdev_events);
}
