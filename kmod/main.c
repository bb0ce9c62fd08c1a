// SPDX-License-Identifier: GPL-2.0-only
/*
 * Module initialization of dmring, the cluster message ring.
 *
 * The folders are layers. A file includes and calls only its own folder and those listed before it:
 *
 *   core/	the protocol between hosts, without any I/O
 *   compat/	differences between kernels, and between the kernel and dmring-host
 *   util/	ID sets, resource limits, permission checks, error messages and tracepoints
 *   socket/	non-blocking TCP connections, and the network device that they are bound to
 *   ring/	the structures of a ring and a member: slot, log, users and proxy election
 *   topic/	subscriptions, and delivery to subscribers
 *   rpc/	requests, replies, services and statuses; sending on direct links
 *   lifetime/	allocating and freeing rings; attaching and detaching members
 *   msg/	the message path: pump, flow control, waiting and waking
 *   net/	links to the neighbours, direct links, quorum and view changes
 *   thread/	the ring's kernel thread
 *   config/	adding, changing and deleting rings, peers and containers
 *   chardev/	the interface of members, /dev/dmring
 *   netlink/	the interface of administrators
 *
 * Barriers and locks are documented where they are used. ring/ring.h has the lock order, and
 * Documentation/internals/memory-ordering.rst lists the barrier pairs.
 */
#include <linux/dmring.h>
#include <linux/module.h>

#include "chardev/chardev.h"
#include "config/config.h"
#include "lifetime/lifetime.h"
#include "netlink/netlink.h"
#include "socket/device.h"
#include "util/account.h"

static int __init dmring_init(void)
{
	int err;

	err = dmring_member_init();
	if (err)
		return err;
	err = dmring_devices_init();
	if (err)
		goto err_member;
	err = dmring_config_init();
	if (err)
		goto err_devices;
	err = dmring_netlink_init();
	if (err)
		goto err_group;
	/* This comes last, because loading must not fail once a process can open the device. */
	err = dmring_chardev_init();
	if (err)
		goto err_netlink;
	return 0;

err_netlink:
	dmring_netlink_exit();
err_group:
	dmring_config_exit();
	dmring_accounts_exit();
err_devices:
	dmring_devices_exit();
err_member:
	dmring_member_exit();
	return err;
}

static void __exit dmring_exit(void)
{
	dmring_chardev_exit();
	dmring_netlink_exit();
	/* This also waits for the RCU grace periods after which members are freed. */
	dmring_config_exit();
	dmring_accounts_exit();
	dmring_devices_exit();
	dmring_member_exit();
}

module_init(dmring_init);
module_exit(dmring_exit);

MODULE_DESCRIPTION("Cluster message ring");
MODULE_AUTHOR("The dmring developers");
MODULE_LICENSE("GPL");
MODULE_VERSION(DMRING_VERSION DMRING_COMMIT);
