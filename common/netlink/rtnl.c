// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Network devices, through rtnetlink
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include <linux/if.h>
#include <linux/if_addr.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>

#include "common/util/sockaddr.h"
#include "rtnl.h"
#include "socket.h"

#define REQUEST_SIZE	512

static struct nlmsghdr *begin(void *buf, __u16 type, __u16 flags, const void *head, size_t len)
{
	struct nlmsghdr *nlh = mnl_nlmsg_put_header(buf);

	nlh->nlmsg_type = type;
	nlh->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | flags;
	memcpy(mnl_nlmsg_put_extra_header(nlh, len), head, len);
	return nlh;
}

static void parse_kind(struct rtnl_device *l, const struct nlattr *info)
{
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, info)
		if (mnl_attr_get_type(attr) == IFLA_INFO_KIND)
			memcpy(l->kind, mnl_attr_get_payload(attr),
			       MIN(mnl_attr_get_payload_len(attr), sizeof(l->kind) - 1));
}

static int link_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct ifinfomsg *head = mnl_nlmsg_get_payload(nlh);
	const struct nlattr *attr;
	struct rtnl_device *l = data;

	l->index = head->ifi_index;
	mnl_attr_for_each(attr, nlh, sizeof(*head))
		if (mnl_attr_get_type(attr) == IFLA_LINKINFO)
			parse_kind(l, attr);
	return MNL_CB_OK;
}

int rtnl_find(struct netlink *n, const char *name, struct rtnl_device *l)
{
	static const struct ifinfomsg head;
	char buf[REQUEST_SIZE];
	struct nlmsghdr *nlh = begin(buf, RTM_GETLINK, 0, &head, sizeof(head));

	memset(l, 0, sizeof(*l));
	mnl_attr_put_strz(nlh, IFLA_IFNAME, name);
	return netlink_call(n, nlh, link_cb, l);
}

int rtnl_add(struct netlink *n, const char *name, const char *kind)
{
	static const struct ifinfomsg head;
	char buf[REQUEST_SIZE];
	struct nlmsghdr *nlh = begin(buf, RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &head,
				     sizeof(head));
	struct nlattr *info;

	mnl_attr_put_strz(nlh, IFLA_IFNAME, name);
	info = mnl_attr_nest_start(nlh, IFLA_LINKINFO);
	mnl_attr_put_strz(nlh, IFLA_INFO_KIND, kind);
	mnl_attr_nest_end(nlh, info);
	return netlink_call(n, nlh, NULL, NULL);
}

int rtnl_del(struct netlink *n, __u32 index)
{
	struct ifinfomsg head = { .ifi_index = index };
	char buf[REQUEST_SIZE];

	return netlink_call(n, begin(buf, RTM_DELLINK, 0, &head, sizeof(head)), NULL, NULL);
}

int rtnl_up(struct netlink *n, __u32 index, __u32 mtu)
{
	struct ifinfomsg head = {
		.ifi_index = index, .ifi_flags = IFF_UP, .ifi_change = IFF_UP,
	};
	char buf[REQUEST_SIZE];
	struct nlmsghdr *nlh = begin(buf, RTM_NEWLINK, 0, &head, sizeof(head));

	mnl_attr_put_u32(nlh, IFLA_MTU, mtu);
	return netlink_call(n, nlh, NULL, NULL);
}

/* The file applies to the network namespace of the writing process. */
static int enable_ipv6(const char *name)
{
	char path[64 + IFNAMSIZ];
	int fd, error = 0;

	snprintf(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/disable_ipv6", name);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	if (write(fd, "0", 1) < 0)
		error = -errno;
	close(fd);
	return error;
}

/* The address is unique. Skipping duplicate address detection makes it usable at once. */
static struct nlmsghdr *begin_addr(void *buf, struct ifaddrmsg head, const void *addr)
{
	struct nlmsghdr *nlh;

	head.ifa_flags = IFA_F_NODAD;
	nlh = begin(buf, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, &head, sizeof(head));
	mnl_attr_put(nlh, IFA_LOCAL, head.ifa_family == AF_INET ? sizeof(struct in_addr) :
		     sizeof(struct in6_addr), addr);
	return nlh;
}

static int send_addr(struct netlink *n, const char *name, struct nlmsghdr *nlh)
{
	int error = netlink_call(n, nlh, NULL, NULL);

	if (error == -EACCES && !enable_ipv6(name))
		error = netlink_call(n, nlh, NULL, NULL);
	return error;
}

int rtnl_add_addr(struct netlink *n, const char *name, __u32 index, const struct in6_addr *addr,
		  __u8 bits)
{
	const struct ifaddrmsg head = {
		.ifa_family = AF_INET6, .ifa_prefixlen = bits, .ifa_index = index,
	};
	char buf[REQUEST_SIZE];

	return send_addr(n, name, begin_addr(buf, head, addr));
}

/* Source address selection skips link scope in IPv4, and avoids deprecated addresses in IPv6. */
int rtnl_add_passive_addr(struct netlink *n, const char *name, __u32 index, const struct addr *a)
{
	const struct ifa_cacheinfo deprecated = { .ifa_valid = UINT32_MAX };
	const struct ifaddrmsg head = {
		.ifa_family = a->any.sa_family, .ifa_index = index, .ifa_scope = RT_SCOPE_LINK,
		.ifa_prefixlen = a->any.sa_family == AF_INET ? 32 : 128,
	};
	char buf[REQUEST_SIZE];
	struct nlmsghdr *nlh = begin_addr(buf, head, addr_bytes(a));

	if (a->any.sa_family == AF_INET6)
		mnl_attr_put(nlh, IFA_CACHEINFO, sizeof(deprecated), &deprecated);
	return send_addr(n, name, nlh);
}

/* The address to look for, and its entry. The entry's device is 0 until it is found. */
struct neighbour_search {
	const void *ip;
	size_t len;
	struct ndmsg entry;
};

static int neighbour_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct ndmsg *head = mnl_nlmsg_get_payload(nlh);
	struct neighbour_search *s = data;
	const struct nlattr *attr;

	if (mnl_nlmsg_get_payload_len(nlh) < sizeof(*head) || head->ndm_flags & ~NTF_ROUTER ||
	    !(head->ndm_state & (NUD_REACHABLE | NUD_STALE | NUD_DELAY | NUD_PROBE)))
		return MNL_CB_OK;

	mnl_attr_for_each(attr, nlh, sizeof(*head))
		if (mnl_attr_get_type(attr) == NDA_DST &&
		    mnl_attr_get_payload_len(attr) == s->len &&
		    !memcmp(mnl_attr_get_payload(attr), s->ip, s->len))
			s->entry = *head;
	return MNL_CB_OK;
}

int rtnl_forget_neighbour(struct netlink *n, const struct addr *a)
{
	struct neighbour_search s = { .ip = addr_bytes(a), .entry.ndm_family = a->any.sa_family };
	char buf[REQUEST_SIZE];
	struct nlmsghdr *nlh;
	int error;

	s.len = a->any.sa_family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr);
	nlh = begin(buf, RTM_GETNEIGH, NLM_F_DUMP, &s.entry, sizeof(s.entry));
	error = netlink_call(n, nlh, neighbour_cb, &s);
	if (error || !s.entry.ndm_ifindex)
		return error;

	nlh = begin(buf, RTM_DELNEIGH, 0, &s.entry, sizeof(s.entry));
	mnl_attr_put(nlh, NDA_DST, s.len, s.ip);
	error = netlink_call(n, nlh, NULL, NULL);
	return error == -ENOENT ? 0 : error;
}
