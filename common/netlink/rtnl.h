/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Network devices of this network namespace, through rtnetlink. Each function takes a NETLINK_ROUTE
 * socket, and returns 0 or a negative errno.
 */
#ifndef COMMON_NETLINK_RTNL_H
#define COMMON_NETLINK_RTNL_H

#include <netinet/in.h>
#include <linux/types.h>

struct addr;
struct netlink;

/**
 * struct rtnl_device - a network device
 * @index: interface index
 * @kind: "wireguard", "veth" and so on; empty for hardware
 */
struct rtnl_device {
	__u32 index;
	char kind[16];
};

/* -ENODEV: no device has this name. */
int rtnl_find(struct netlink *n, const char *name, struct rtnl_device *l);

/* Creates a device. -EOPNOTSUPP: the kernel does not support @kind. */
int rtnl_add(struct netlink *n, const char *name, const char *kind);
int rtnl_del(struct netlink *n, __u32 index);

/* Sets the MTU and brings the device up. */
int rtnl_up(struct netlink *n, __u32 index, __u32 mtu);

/*
 * Adds an address with a prefix of @bits and its route, unless the device has it already. Enables
 * IPv6 on this device if it is disabled by default.
 */
int rtnl_add_addr(struct netlink *n, const char *name, __u32 index, const struct in6_addr *addr,
		  __u8 bits);

/* Likewise adds a single IPv4 or IPv6 address, which the kernel never prefers as a source. */
int rtnl_add_passive_addr(struct netlink *n, const char *name, __u32 index, const struct addr *a);

/* Deletes the MAC address that ARP or NDP has learned for @a, if any. Static entries remain. */
int rtnl_forget_neighbour(struct netlink *n, const struct addr *a);

#endif /* COMMON_NETLINK_RTNL_H */
