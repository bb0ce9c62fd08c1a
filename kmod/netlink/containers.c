// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink commands about containers; see config/container.c.
 */
#include <net/genetlink.h>
#include <net/sock.h>

#include "config/config.h"
#include "lifetime/lifetime.h"
#include "netlink.h"
#include "util/report.h"

/* Returns the request's namespace with a reference, or an ERR_PTR. */
static struct net *read_namespace(struct genl_info *info)
{
	struct nlattr *tb[DMRING_A_CONTAINER_MAX + 1];
	struct net *net = ERR_PTR(-EINVAL);
	int err = dmring_read_nest(info, DMRING_A_CONTAINER, tb, DMRING_A_CONTAINER_MAX);

	if (err)
		return ERR_PTR(err);

	if (tb[DMRING_A_CONTAINER_FD])
		net = get_net_ns_by_fd(nla_get_u32(tb[DMRING_A_CONTAINER_FD]));
	if (IS_ERR(net))
		dmring_extack(info->extack, "the request does not name a network namespace");
	return net;
}

int dmring_containers_change(struct sk_buff *skb, struct genl_info *info)
{
	struct net *container = read_namespace(info);
	int err = -EPERM;

	if (IS_ERR(container))
		return PTR_ERR(container);

	if (!netlink_ns_capable(skb, container->user_ns, CAP_NET_ADMIN))
		dmring_extack(info->extack,
			      "permission denied: this needs CAP_NET_ADMIN over the container too");
	else if (info->genlhdr->cmd == DMRING_CMD_CONTAINER_ADD)
		err = dmring_container_add(genl_info_net(info), container, info->extack);
	else
		err = dmring_container_del(genl_info_net(info), container, info->extack);

	put_net(container);
	return err;
}

static int show_container(const struct dmring_show *s, const struct net *container)
{
	struct dmring_show_nest m;
	int err = dmring_show_begin(s, DMRING_CMD_CONTAINER_GET, DMRING_A_CONTAINER, &m);

	if (err)
		return err;

	err = nla_put_u32(s->skb, DMRING_A_CONTAINER_INODE, container->ns.inum);
	return dmring_show_end(s, &m, err);
}

int dmring_containers_show(const struct dmring_show *s, u64 *next)
{
	struct xarray *containers = &dmring_netns(sock_net(s->sk))->containers;
	struct net *container;
	unsigned long id;
	int err = 0;

	xa_lock(containers);
	xa_for_each_start(containers, id, container, *next) {
		err = show_container(s, container);
		if (err)
			break;
		*next = id + 1;
	}
	xa_unlock(containers);
	return err;
}
