// SPDX-License-Identifier: GPL-2.0-only
/*
 * Parsing of netlink requests into names, addresses and configurations, with the checks that a
 * policy cannot express.
 *
 * Locking: none; the data belongs to the caller.
 */
#include <linux/in.h>
#include <linux/in6.h>
#include <net/genetlink.h>
#include <net/ipv6.h>
#include <net/sock.h>

#include "compat/compat.h"
#include "config/config.h"
#include "core/text.h"
#include "core/unicast.h"
#include "lifetime/lifetime.h"
#include "netlink.h"
#include "util/report.h"

int dmring_read_nest(const struct genl_info *info, u16 object, struct nlattr **tb, int max)
{
	if (!info->attrs[object]) {
		dmring_extack(info->extack, "the request lacks the nested attribute of its object");
		return -EINVAL;
	}
	return nla_parse_nested(tb, max, info->attrs[object], NULL, info->extack);
}

int dmring_read_name(const struct nlattr *attr, const char **to, struct netlink_ext_ack *extack)
{
	char why[DMRING_WHY_SIZE];
	int err;

	*to = attr ? nla_data(attr) : "";
	err = dmring_name_check(*to, why);
	if (err)
		dmring_extack(extack, "%s", why);
	return err;
}

int dmring_read_service(const struct nlattr *attr, char *name, struct netlink_ext_ack *extack)
{
	if (!attr) {
		dmring_extack(extack, "the service name is missing");
		return -EINVAL;
	}
	if (nla_strscpy(name, attr, DMRING_NAME_SIZE) > 0 && dmring_service_name_ok(name))
		return 0;

	dmring_extack(extack, "invalid service name: use 1 to %d printable bytes",
		      DMRING_NAME_SIZE - 1);
	return -EINVAL;
}

static struct dmring_ring *read_ring(struct net *net, const struct nlattr *attr,
				     struct dmring_ring *(*get)(struct net *net, const char *name),
				     struct netlink_ext_ack *extack)
{
	struct dmring_ring *ring;
	const char *name;
	int err = dmring_read_name(attr, &name, extack);

	if (err)
		return ERR_PTR(err);
	ring = get(net, name);
	if (ring)
		return ring;
	dmring_extack(extack, DMRING_NO_RING_FMT, name);
	return ERR_PTR(-ENOENT);
}

struct dmring_ring *dmring_read_ring(struct net *net, const struct nlattr *attr,
				     struct netlink_ext_ack *extack)
{
	return read_ring(net, attr, dmring_ring_get, extack);
}

struct dmring_ring *dmring_read_visible_ring(struct net *net, const struct nlattr *attr,
					     struct netlink_ext_ack *extack)
{
	return read_ring(net, attr, dmring_ring_get_visible, extack);
}

static bool read_in(const struct nlattr *attr, struct sockaddr_in *to)
{
	if (nla_len(attr) != sizeof(*to))
		return false;
	nla_memcpy(to, attr, sizeof(*to));
	return to->sin_family == AF_INET && to->sin_port &&
	       !memchr_inv(to->__pad, 0, sizeof(to->__pad));
}

static bool read_in6(const struct nlattr *attr, struct sockaddr_in6 *to)
{
	if (nla_len(attr) != sizeof(*to))
		return false;
	nla_memcpy(to, attr, sizeof(*to));
	return to->sin6_family == AF_INET6 && to->sin6_port && !to->sin6_flowinfo;
}

int dmring_read_addr(const struct nlattr *attr, struct sockaddr_storage *to,
		     struct netlink_ext_ack *extack)
{
	const struct sockaddr_in6 *to6 = (struct sockaddr_in6 *)to;

	memset(to, 0, sizeof(*to));
	if (!read_in(attr, (struct sockaddr_in *)to) &&
	    !read_in6(attr, (struct sockaddr_in6 *)to)) {
		dmring_extack(extack, "invalid address: expected IPv4 or IPv6 with a nonzero port");
		return -EINVAL;
	}
	if (to->ss_family == AF_INET || to6->sin6_scope_id ||
	    !(ipv6_addr_type(&to6->sin6_addr) & IPV6_ADDR_LINKLOCAL))
		return 0;
	dmring_extack(extack,
		      "a link-local address needs its interface, as in [fe80::1%%eth0]:7000");
	return -EINVAL;
}

bool dmring_is_any_addr(const struct sockaddr_storage *addr)
{
	if (addr->ss_family == AF_INET)
		return ((struct sockaddr_in *)addr)->sin_addr.s_addr == htonl(INADDR_ANY);
	return ipv6_addr_any(&((struct sockaddr_in6 *)addr)->sin6_addr);
}

static int read_conf_path(const struct nlattr *attr, struct dmring_ring_config *cfg,
			  struct netlink_ext_ack *extack)
{
	if (nla_strscpy(cfg->conf_path, attr, sizeof(cfg->conf_path)) >= 0)
		return 0;
	NL_SET_BAD_ATTR(extack, attr);
	dmring_extack(extack, "the path of the configuration file is longer than %d bytes",
		      DMRING_CONF_SIZE - 1);
	return -ENAMETOOLONG;
}

static int read_like(const struct nlattr *attr, struct dmring_ring_config *cfg,
		     struct netlink_ext_ack *extack)
{
	const char *name = nla_data(attr);
	int err = name[0] ? dmring_read_name(attr, &name, extack) : 0;

	if (!err)
		strscpy(cfg->like, name, sizeof(cfg->like));
	return err;
}

static int read_dev(const struct nlattr *attr, char to[IFNAMSIZ], struct netlink_ext_ack *extack)
{
	if (nla_strscpy(to, attr, IFNAMSIZ) >= 0 && (!to[0] || dev_valid_name(to)))
		return 0;
	NL_SET_BAD_ATTR(extack, attr);
	dmring_extack(extack,
		      "invalid device name: use at most %d bytes, and no slash, colon or space",
		      IFNAMSIZ - 1);
	return -EINVAL;
}

static int read_owner(struct sk_buff *skb, struct nlattr **tb, struct dmring_ring_config *cfg,
		      struct netlink_ext_ack *extack)
{
	struct user_namespace *ns = sk_user_ns(NETLINK_CB(skb).sk);

	if (tb[DMRING_A_RING_UID])
		cfg->uid = make_kuid(ns, nla_get_u32(tb[DMRING_A_RING_UID]));
	if (tb[DMRING_A_RING_GID])
		cfg->gid = make_kgid(ns, nla_get_u32(tb[DMRING_A_RING_GID]));
	if ((tb[DMRING_A_RING_UID] && !uid_valid(cfg->uid)) ||
	    (tb[DMRING_A_RING_GID] && !gid_valid(cfg->gid))) {
		dmring_extack(extack, "the owner or the group is unknown in this user namespace");
		return -EINVAL;
	}
	return 0;
}

int dmring_read_config(struct sk_buff *skb, struct genl_info *info,
		       struct dmring_ring_config *cfg)
{
	struct nlattr *tb[DMRING_A_RING_MAX + 1];
	const char *name;
	int err, i;

	memset(cfg, 0, sizeof(*cfg));
	err = dmring_read_nest(info, DMRING_A_RING, tb, DMRING_A_RING_MAX);
	if (!err)
		err = dmring_read_name(tb[DMRING_A_RING_NAME], &name, info->extack);
	if (!err)
		err = dmring_options_read(tb, cfg, info->extack);
	if (!err && tb[DMRING_A_RING_LISTEN])
		err = dmring_read_addr(tb[DMRING_A_RING_LISTEN], &cfg->listen, info->extack);
	if (!err && tb[DMRING_A_RING_CONF])
		err = read_conf_path(tb[DMRING_A_RING_CONF], cfg, info->extack);
	if (!err && tb[DMRING_A_RING_DEV])
		err = read_dev(tb[DMRING_A_RING_DEV], cfg->dev, info->extack);
	if (!err && tb[DMRING_A_RING_LIKE])
		err = read_like(tb[DMRING_A_RING_LIKE], cfg, info->extack);
	if (!err && tb[DMRING_A_RING_LIKE_DEV])
		err = read_dev(tb[DMRING_A_RING_LIKE_DEV], cfg->like_dev, info->extack);
	if (!err)
		err = read_owner(skb, tb, cfg, info->extack);
	if (err)
		return err;
	strscpy(cfg->name, name, sizeof(cfg->name));
	cfg->root_uid = make_kuid(genl_info_net(info)->user_ns, 0);
	for (i = 0; i <= DMRING_A_RING_MAX; i++)
		cfg->given |= tb[i] ? BIT_ULL(i) : 0;

	/* cfg->default_owner is 0, unless the request has set it. */
	if (tb[DMRING_A_RING_UID])
		cfg->given |= BIT_ULL(DMRING_A_RING_DEFAULT_OWNER);
	return 0;
}

int dmring_check_visible(struct dmring_ring *ring, struct sock *sk, struct netlink_ext_ack *extack)
{
	if (!dmring_ring_is_hidden(ring, sk))
		return 0;
	dmring_extack(extack,
		      "permission denied: you may not see the details of control ring \"%s\"",
		      ring->cfg.name);
	return -EACCES;
}

int dmring_check_readable(struct dmring_ring *ring, struct sock *sk, struct netlink_ext_ack *extack)
{
	int err = dmring_check_visible(ring, sk, extack);

	if (err || dmring_ring_is_readable(ring, sk))
		return err;

	dmring_extack(extack,
		      "permission denied: statuses and services need read permission on ring \"%s\"; join its group",
		      ring->cfg.name);
	return -EACCES;
}

/* Nobody in a container administers the rings of its host. */
bool dmring_administers(const struct sk_buff *request, struct net *net,
			const struct dmring_ring *ring)
{
	return net_eq(net, ring->net) && netlink_ns_capable(request, net->user_ns, CAP_NET_ADMIN);
}
