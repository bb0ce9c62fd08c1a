// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink commands that change rings, peers and members. netlink.c has checked the permission and
 * the policy.
 *
 * Locking: none of its own; commands run in parallel.
 */
#include <net/genetlink.h>
#include <net/sock.h>

#include "compat/compat.h"
#include "config/config.h"
#include "lifetime/lifetime.h"
#include "netlink.h"
#include "util/report.h"

int dmring_do_ring_add(struct sk_buff *skb, struct genl_info *info)
{
	struct dmring_ring_config cfg;
	int err = dmring_read_config(skb, info, &cfg);

	return err ? err : dmring_ring_add(genl_info_net(info), &cfg, info->extack);
}

int dmring_do_ring_set(struct sk_buff *skb, struct genl_info *info)
{
	struct dmring_ring_config cfg;
	int err = dmring_read_config(skb, info, &cfg);

	return err ? err : dmring_ring_set(genl_info_net(info), &cfg, info->extack);
}

int dmring_do_ring_del(struct sk_buff *skb, struct genl_info *info)
{
	struct nlattr *tb[DMRING_A_RING_MAX + 1];
	const char *name;
	int err = dmring_read_nest(info, DMRING_A_RING, tb, DMRING_A_RING_MAX);

	if (!err)
		err = dmring_read_name(tb[DMRING_A_RING_NAME], &name, info->extack);
	return err ? err : dmring_ring_del(genl_info_net(info), name, info->extack);
}

/* PEER_ADD and PEER_SET need both node ID and address. */
static int read_peer(struct nlattr **tb, struct dmring_peer *peer, struct netlink_ext_ack *extack)
{
	int err;

	peer->node = nla_get_u32(tb[ATTR_ID]);
	peer->from_conf = nla_get_flag(tb[DMRING_A_PEER_CONF]);
	peer->shared = nla_get_flag(tb[DMRING_A_PEER_SHARED]);
	if (!tb[DMRING_A_PEER_ADDR]) {
		dmring_extack(extack, "the address of the peer is missing");
		return -EINVAL;
	}
	err = dmring_read_addr(tb[DMRING_A_PEER_ADDR], &peer->addr, extack);
	if (err)
		return err;
	if (dmring_is_any_addr(&peer->addr)) {
		dmring_extack(extack, "the address of a peer cannot be a wildcard address");
		return -EINVAL;
	}
	return 0;
}

static int add_peer(struct dmring_ring *ring, struct nlattr **tb, struct netlink_ext_ack *extack)
{
	struct dmring_peer peer;

	return read_peer(tb, &peer, extack) ?:
	       dmring_peer_change(ring, DMRING_NTF_PEER_ADD, &peer, extack);
}

static int set_peer(struct dmring_ring *ring, struct nlattr **tb, struct netlink_ext_ack *extack)
{
	struct dmring_peer peer;

	return read_peer(tb, &peer, extack) ?:
	       dmring_peer_change(ring, DMRING_NTF_PEER_SET, &peer, extack);
}

static int del_peer(struct dmring_ring *ring, struct nlattr **tb, struct netlink_ext_ack *extack)
{
	struct dmring_peer peer = { .node = nla_get_u32(tb[ATTR_ID]) };

	return dmring_peer_change(ring, DMRING_NTF_PEER_DEL, &peer, extack);
}

static int evict(struct dmring_ring *ring, struct nlattr **tb, struct netlink_ext_ack *extack)
{
	return dmring_member_evict(ring, nla_get_u32(tb[ATTR_ID]), extack);
}

static int elect(struct dmring_ring *ring, struct nlattr **tb, struct netlink_ext_ack *extack)
{
	u32 id = tb[ATTR_ID] ? nla_get_u32(tb[ATTR_ID]) : 0;
	char why[DMRING_WHY_SIZE] = "";
	int err = dmring_election_elect(ring, tb[ATTR_ID] ? &id : NULL, why);

	if (err)
		dmring_extack(extack, "%s", why);
	return err;
}

static int publish_alert(struct dmring_ring *ring, struct nlattr **tb,
			 struct netlink_ext_ack *extack)
{
	if (!tb[DMRING_A_EVENT_WHY]) {
		dmring_extack(extack, "the text of the alert is missing");
		return -EINVAL;
	}
	dmring_ring_notify(ring, &(struct dmring_ntf_info){
		.what = DMRING_NTF_ALERT,
		.why = nla_data(tb[DMRING_A_EVENT_WHY]) });
	return 0;
}

/**
 * struct ring_command - a command that only needs its ring and the attributes of one nest
 * @object: that nest
 * @fn: performs the command
 * @id: if the nest must have an ID attribute, its name for the error message
 */
struct ring_command {
	u16 object;
	int (*fn)(struct dmring_ring *ring, struct nlattr **tb, struct netlink_ext_ack *extack);
	const char *id;
};

static const struct ring_command ring_commands[DMRING_CMD_MAX + 1] = {
	[DMRING_CMD_PEER_ADD] = { DMRING_A_PEER, add_peer, "node ID" },
	[DMRING_CMD_PEER_SET] = { DMRING_A_PEER, set_peer, "node ID" },
	[DMRING_CMD_PEER_DEL] = { DMRING_A_PEER, del_peer, "node ID" },
	[DMRING_CMD_MEMBER_EVICT] = { DMRING_A_MEMBER, evict, "member ID" },
	[DMRING_CMD_PROXY_ELECT] = { DMRING_A_MEMBER, elect },
	[DMRING_CMD_ALERT] = { DMRING_A_EVENT, publish_alert },
	[DMRING_CMD_AUTH_SET] = { DMRING_A_AUTH, dmring_auth_set },
	[DMRING_CMD_SENDERS_SET] = { DMRING_A_SENDERS, dmring_senders_set },
};

int dmring_do_on_ring(struct sk_buff *skb, struct genl_info *info)
{
	const struct ring_command *cmd = &ring_commands[info->genlhdr->cmd];
	struct nlattr *tb[DMRING_A_MEMBER_MAX + 1];
	struct dmring_ring *ring;
	int err = dmring_read_nest(info, cmd->object, tb, DMRING_A_MEMBER_MAX);

	if (err)
		return err;
	if (cmd->id && !tb[ATTR_ID]) {
		dmring_extack(info->extack, "the %s is missing", cmd->id);
		return -EINVAL;
	}
	ring = dmring_read_ring(genl_info_net(info), tb[ATTR_RING], info->extack);
	if (IS_ERR(ring))
		return PTR_ERR(ring);
	err = cmd->fn(ring, tb, info->extack);
	dmring_ring_put(ring);
	return err;
}

int dmring_do_reservation_set(struct sk_buff *skb, struct genl_info *info)
{
	return dmring_reservations_set(info, sk_user_ns(NETLINK_CB(skb).sk));
}
