// SPDX-License-Identifier: GPL-2.0-only
/*
 * The network namespace and its devices, through rtnetlink.
 *
 * The module learns of a removed device later than it would in the kernel. Its sockets stay bound
 * to the old interface index meanwhile, so they do not fall back to another route.
 */
#include <linux/rtnetlink.h>

#include "common/netlink/rtnl.h"
#include "common/netlink/socket.h"
#include "events.h"
#include "memory.h"
#include "netdev.h"
#include "text.h"
#include "work.h"

struct net init_net = { .user_ns = &init_user_ns };

static struct pernet_operations *pernet;
static struct notifier_block *notifier;
static struct netlink queries;
static struct event_source changes;
static struct work_struct notification;

int register_pernet_device(struct pernet_operations *ops)
{
	init_net.generic = kzalloc(ops->size, GFP_KERNEL);
	if (!init_net.generic)
		return -ENOMEM;
	pernet = ops;
	return ops->init(&init_net);
}

void net_destroy(void)
{
	pernet->exit(&init_net);
}

/* Clients may have created rings since net_destroy(), until their connections ended. */
void unregister_pernet_device(struct pernet_operations *ops)
{
	net_destroy();
	kfree(init_net.generic);
	init_net.generic = NULL;
}

struct net_device *dev_get_by_name_rcu(struct net *net, const char *name)
{
	static struct rtnl_device found;
	static const struct rtnl_link_ops ops = { .kind = found.kind };
	static struct net_device device;
	int err;

	order_acquire(&device);
	err = rtnl_find(&queries, name, &found);
	if (err && err != -ENODEV)
		net_info_ratelimited("cannot look up network device \"%s\": %s", name,
				     strerror(-err));
	strscpy(device.name, name, sizeof(device.name));
	device.ifindex = found.index;
	device.rtnl_link_ops = found.kind[0] ? &ops : NULL;
	order_release(&device);
	return err ? NULL : &device;
}

bool dev_valid_name(const char *name)
{
	return *name && strlen(name) < IFNAMSIZ && strcmp(name, ".") && strcmp(name, "..") &&
	       !strpbrk(name, "/: \t\n\v\f\r");
}

static void notify(struct work_struct *work)
{
	notifier->notifier_call(notifier, NETDEV_CHANGENAME, NULL);
}

/* The module looks up its devices again, so neither the content nor an overrun matters. */
static void on_change(struct event_source *source, u32 events)
{
	recv(source->fd, NULL, 0, MSG_DONTWAIT);
	schedule_work(&notification);
}

static int subscribe(void)
{
	struct sockaddr_nl links = { .nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK };

	changes.fn = on_change;
	changes.fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	if (changes.fd < 0 || bind(changes.fd, (struct sockaddr *)&links, sizeof(links)))
		return -errno;
	return event_watch(&changes, EPOLLIN);
}

int register_netdevice_notifier(struct notifier_block *block)
{
	int err;

	notifier = block;
	INIT_WORK(&notification, notify);
	err = subscribe() ?: netlink_open(&queries, NETLINK_ROUTE);
	if (err)
		unregister_netdevice_notifier(block);
	return err;
}

void unregister_netdevice_notifier(struct notifier_block *block)
{
	event_close(&changes);
	flush_all_work();
	netlink_close(&queries);
}
