/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Synchronous netlink requests
 *
 * Requests to dmring-host can fail with -ETIMEDOUT; see common/cli/deadline.h.
 */
#ifndef COMMON_NETLINK_SOCKET_H
#define COMMON_NETLINK_SOCKET_H

#include <stdbool.h>

#include <libmnl/libmnl.h>
#include <linux/types.h>

#define NETLINK_NO_MODULE \
	"the dmring module is not loaded; run \"modprobe dmring\", " \
	"or without root \"dmring-host run -- COMMAND\""
#define NETLINK_HOST_ENDED	"dmring-host has ended"

/**
 * struct netlink - a netlink connection; initialize with zeros
 * @sock: NULL while closed
 * @is_host: @sock is a Unix socket to dmring-host, which carries netlink messages
 * @has_timed_out: the rest of a reply may still arrive, so all further requests fail
 * @seq: sequence number of the last request
 * @why: the kernel's extack error or warning for the last request, or ""
 */
struct netlink {
	struct mnl_socket *sock;
	bool is_host;
	bool has_timed_out;
	__u32 seq;
	char why[256];
};

/**
 * struct netlink_family - a generic netlink family
 * @id: its message type
 * @group: ID of the requested multicast group, or 0 if the family has no such group
 */
struct netlink_family {
	__u16 id;
	__u32 group;
};

/* Functions that return int return 0 or a negative errno. */

/* Connects to @bus, such as NETLINK_GENERIC, in the current network namespace. */
int netlink_open(struct netlink *n, int bus);
/* Connects to the module or to dmring-host, as libdmring does. On failure @n->why says why. */
int netlink_open_dmring(struct netlink *n);
void netlink_close(struct netlink *n);

/* Subscribes to a multicast group. */
int netlink_join(struct netlink *n, __u32 group);

/*
 * Reads a packet of notifications without waiting. Returns its length, -EAGAIN, -ENOBUFS if some
 * were lost, or -EPIPE if dmring-host has ended.
 */
ssize_t netlink_read_events(struct netlink *n, void *buf, size_t size);

/* Sends a request and passes each reply message to @cb, which may be NULL. */
int netlink_call(struct netlink *n, struct nlmsghdr *nlh, mnl_cb_t cb, void *data);

/* Looks up a family and, unless NULL, its multicast @group. -ENOENT: unknown family. */
int netlink_find_family(struct netlink *n, const char *name, const char *group,
			struct netlink_family *f);

/* Starts a generic netlink request in @buf. @flags is 0 or NLM_F_DUMP. */
struct nlmsghdr *netlink_begin(void *buf, __u16 family, __u8 cmd, __u16 flags);

#endif /* COMMON_NETLINK_SOCKET_H */
