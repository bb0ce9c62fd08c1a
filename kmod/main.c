// SPDX-License-Identifier: GPL-2.0-only
/*
 * Module initialisation of dmring, the cluster message ring.
 *
 * Kbuild ranks the source files: includes and calls go to lower ranks only. kmod/core has the
 * sans-IO protocol, and kmod/compat the differences between kernel versions.
 *
 * Barriers and locks are documented where they are used. The barrier pairs are listed in
 * Documentation/internals/memory-ordering.rst, and the lock order in group.h.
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
	/* last: once a process can open the device, loading must not fail */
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
	/* waits for the grace periods after which members are freed */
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
