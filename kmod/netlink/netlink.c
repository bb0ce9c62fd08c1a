// SPDX-License-Identifier: GPL-2.0-only
/*
 * The generic netlink family: its policies, and the dispatch of commands and queries.
 *
 * The policies here and read.c validate single values; config/ validates their combination. show.c
 * builds the replies. Every rejection has an error message.
 *
 * Locking: none of its own; commands run in parallel.
 */
#include <linux/in.h>
#include <linux/in6.h>
#include <net/genetlink.h>
#include <net/sock.h>

#include "compat/compat.h"
#include "config/config.h"
#include "lifetime/lifetime.h"
#include "netlink.h"
#include "util/report.h"

static struct genl_family dmring_family;

/*
 * Policies
 */

static const struct nla_policy name_policy[] = {
	[ATTR_RING] = { .type = NLA_NUL_STRING },
};

static const struct nla_policy id_policy[] = {
	[ATTR_RING] = { .type = NLA_NUL_STRING },
	[ATTR_ID] = { .type = NLA_U32 },
};

static const struct nla_policy peer_policy[] = {
	[DMRING_A_PEER_RING] = { .type = NLA_NUL_STRING },
	[DMRING_A_PEER_NODE] = { .type = NLA_U32 },
	[DMRING_A_PEER_ADDR] = NLA_POLICY_RANGE(NLA_BINARY, sizeof(struct sockaddr_in),
						sizeof(struct sockaddr_in6)),
	[DMRING_A_PEER_OUT ... DMRING_A_PEER_PAD] = DMRING_POLICY_READ_ONLY,
	[DMRING_A_PEER_CONF] = { .type = NLA_FLAG },
	[DMRING_A_PEER_SHARED] = { .type = NLA_FLAG },
	[DMRING_A_PEER_RTT ... DMRING_A_PEER_BACKLOG] = DMRING_POLICY_READ_ONLY,
};

static const struct nla_policy alert_policy[] = {
	[DMRING_A_EVENT_RING] = { .type = NLA_NUL_STRING },
	[DMRING_A_EVENT_WHY] = { .type = NLA_NUL_STRING, .len = DMRING_WHY_SIZE - 1 },
};

static const struct nla_policy auth_policy[] = {
	[DMRING_A_AUTH_RING] = { .type = NLA_NUL_STRING },
	[DMRING_A_AUTH_KEYS] = { .type = NLA_BINARY },
	[DMRING_A_AUTH_REQUIRED] = { .type = NLA_FLAG },
};

static const struct nla_policy senders_policy[] = {
	[DMRING_A_SENDERS_RING] = { .type = NLA_NUL_STRING },
	[DMRING_A_SENDERS_DRAINED] = NLA_POLICY_MAX(NLA_U8, 1),
	[DMRING_A_SENDERS_NOTICE] = { .type = NLA_FLAG },
	[DMRING_A_SENDERS_MISSED] = { .type = NLA_U32 },
	[DMRING_A_SENDERS_JOBS_DRAINED] = NLA_POLICY_MAX(NLA_U8, 1),
};

static const struct nla_policy purge_policy[] = {
	[DMRING_A_SERVICE_RING] = { .type = NLA_NUL_STRING },
	[DMRING_A_SERVICE_NAME] = { .type = NLA_NUL_STRING, .len = DMRING_NAME_SIZE - 1 },
};

static const struct nla_policy container_policy[] = {
	[DMRING_A_CONTAINER_FD] = { .type = NLA_U32 },
};

/* Top-level policies, by command */
#define TOP_POLICY(name, object, nested)					\
	static const struct nla_policy name[DMRING_A_MAX + 1] = {	\
		[DMRING_A_##object] = NLA_POLICY_NESTED(nested),	\
	}

TOP_POLICY(ring_top, RING, dmring_options_policy);
TOP_POLICY(ring_name_top, RING, name_policy);
TOP_POLICY(peer_top, PEER, peer_policy);
TOP_POLICY(peer_id_top, PEER, id_policy);
TOP_POLICY(peer_name_top, PEER, name_policy);
TOP_POLICY(member_id_top, MEMBER, id_policy);
TOP_POLICY(member_name_top, MEMBER, name_policy);
TOP_POLICY(view_name_top, VIEW, name_policy);
TOP_POLICY(service_name_top, SERVICE, name_policy);
TOP_POLICY(purge_top, SERVICE, purge_policy);
TOP_POLICY(status_name_top, STATUS, name_policy);
TOP_POLICY(topic_name_top, TOPIC, name_policy);
TOP_POLICY(reservation_top, RESERVATION, dmring_reservations_policy);
TOP_POLICY(reservation_name_top, RESERVATION, name_policy);
TOP_POLICY(queue_group_top, QUEUE_GROUP, dmring_queue_group_policy);
TOP_POLICY(queue_group_name_top, QUEUE_GROUP, name_policy);
TOP_POLICY(alert_top, EVENT, alert_policy);
TOP_POLICY(auth_top, AUTH, auth_policy);
TOP_POLICY(container_top, CONTAINER, container_policy);
TOP_POLICY(senders_top, SENDERS, senders_policy);

static const struct nla_policy empty_top[DMRING_A_MAX + 1];

static const struct nla_policy view_top[DMRING_A_MAX + 1] = {
	[DMRING_A_VIEW] = { .type = NLA_NESTED, .len = DMRING_A_VIEW_MAX,
			    .nested_policy = dmring_view_policy },
};

/*
 * Commands that show something
 */

/* All other commands, except for dumps, change something. */
static bool is_query(const struct genl_info *info)
{
	u8 cmd = info->genlhdr->cmd;

	return cmd == DMRING_CMD_RING_GET || cmd == DMRING_CMD_VIEW_GET;
}

/* Allocate a reply of at most @size bytes. Its skb is NULL if that fails. */
static struct dmring_show reply_new(struct sk_buff *skb, struct genl_info *info,
				    const struct dmring_ring *ring, size_t size)
{
	return (struct dmring_show){
		.skb = genlmsg_new(size, GFP_KERNEL),
		.family = &dmring_family,
		.sk = NETLINK_CB(skb).sk,
		.uid = NETLINK_CREDS(skb)->uid,
		.portid = info->snd_portid,
		.seq = info->snd_seq,
		.admin = dmring_administers(skb, genl_info_net(info), ring),
	};
}

/* Send the reply, or free it if building it has failed with @err. */
static int reply_send(struct dmring_show *s, struct genl_info *info, int err)
{
	if (!err)
		return genlmsg_reply(s->skb, info);
	nlmsg_free(s->skb);
	return err;
}

static int do_ring_get(struct sk_buff *skb, struct genl_info *info)
{
	struct nlattr *tb[DMRING_A_RING_MAX + 1];
	struct dmring_ring *ring;
	struct dmring_show s;
	int err = dmring_read_nest(info, DMRING_A_RING, tb, DMRING_A_RING_MAX);

	if (err)
		return err;
	ring = dmring_read_visible_ring(genl_info_net(info), tb[DMRING_A_RING_NAME], info->extack);
	if (IS_ERR(ring))
		return PTR_ERR(ring);
	s = reply_new(skb, info, ring, GENLMSG_DEFAULT_SIZE);
	err = reply_send(&s, info, s.skb ? dmring_show_ring(&s, ring) : -ENOMEM);
	dmring_ring_put(ring);
	return err;
}

/* The reply is allocated first, so that the number of dropped jobs can always be reported. */
static int do_service_purge(struct sk_buff *skb, struct genl_info *info)
{
	struct nlattr *tb[DMRING_A_SERVICE_MAX + 1];
	struct dmring_ring *ring;
	struct dmring_show s;
	int err = dmring_read_nest(info, DMRING_A_SERVICE, tb, DMRING_A_SERVICE_MAX);

	if (err)
		return err;
	ring = dmring_read_ring(genl_info_net(info), tb[ATTR_RING], info->extack);
	if (IS_ERR(ring))
		return PTR_ERR(ring);

	s = reply_new(skb, info, ring, GENLMSG_DEFAULT_SIZE);
	err = s.skb ? dmring_purge_service(&s, ring, tb, info->extack) : -ENOMEM;
	dmring_ring_put(ring);
	return reply_send(&s, info, err);
}

/*
 * Views
 */

static int check_has_views(const struct dmring_ring *ring, struct netlink_ext_ack *extack)
{
	if (dmring_ring_is_network(ring))
		return 0;
	dmring_extack(extack, "ring \"%s\" has scope machine: it has no views", ring->cfg.name);
	return -EOPNOTSUPP;
}

/* Parse a view command into @tb. Returns its ring with a reference, or an ERR_PTR. */
static struct dmring_ring *view_ring(struct genl_info *info, struct nlattr **tb)
{
	int err = dmring_read_nest(info, DMRING_A_VIEW, tb, DMRING_A_VIEW_MAX);
	struct dmring_ring *ring;

	if (err)
		return ERR_PTR(err);

	if (is_query(info))
		ring = dmring_read_visible_ring(genl_info_net(info), tb[ATTR_RING], info->extack);
	else
		ring = dmring_read_ring(genl_info_net(info), tb[ATTR_RING], info->extack);
	if (IS_ERR(ring))
		return ring;
	err = check_has_views(ring, info->extack);
	if (!err)
		return ring;
	dmring_ring_put(ring);
	return ERR_PTR(err);
}

static int view_step(struct genl_info *info, u8 step)
{
	struct nlattr *tb[DMRING_A_VIEW_MAX + 1];
	struct dmring_ring *ring = view_ring(info, tb);
	int err;

	if (IS_ERR(ring))
		return PTR_ERR(ring);
	err = dmring_view_do(ring, step, info->attrs[DMRING_A_VIEW], tb, info->extack);
	dmring_ring_put(ring);
	return err;
}

static int view_show(struct sk_buff *skb, struct genl_info *info, bool prepare)
{
	struct nlattr *tb[DMRING_A_VIEW_MAX + 1];
	struct dmring_ring *ring = view_ring(info, tb);
	struct dmring_show s;
	int err;

	if (IS_ERR(ring))
		return PTR_ERR(ring);
	/*
	 * Allocate the reply first, so that a step that has been performed can always be reported.
	 */
	s = reply_new(skb, info, ring, DMRING_VIEW_REPLY_MAX);
	err = s.skb ? dmring_check_visible(ring, s.sk, info->extack) : -ENOMEM;
	if (!err && prepare)
		err = dmring_view_do(ring, DMRING_VIEW_PREPARE, info->attrs[DMRING_A_VIEW], tb,
				     info->extack);
	err = reply_send(&s, info, err ?: dmring_show_view(&s, ring));
	dmring_ring_put(ring);
	return err;
}

static int do_view_get(struct sk_buff *skb, struct genl_info *info)
{
	return view_show(skb, info, false);
}

/* Unlike the other steps, PREPARE has a reply. It reports which messages this host holds. */
static int do_view_prepare(struct sk_buff *skb, struct genl_info *info)
{
	return view_show(skb, info, true);
}

static int do_view_fill(struct sk_buff *skb, struct genl_info *info)
{
	return view_step(info, DMRING_VIEW_FILL);
}

static int do_view_install(struct sk_buff *skb, struct genl_info *info)
{
	return view_step(info, DMRING_VIEW_INSTALL);
}

/*
 * Dumps
 */

static struct dmring_show dump_reply(struct sk_buff *skb, struct netlink_callback *cb)
{
	return (struct dmring_show){
		.skb = skb,
		.family = &dmring_family,
		.sk = skb->sk,
		.uid = NETLINK_CREDS(cb->skb)->uid,
		.portid = NETLINK_CB(cb->skb).portid,
		.seq = cb->nlh->nlmsg_seq,
		.flags = NLM_F_MULTI,
	};
}

static int dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct dmring_show s = dump_reply(skb, cb);

	return dmring_dump_rings(&s, cb);
}

static int dump_containers(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct dmring_show s = dump_reply(skb, cb);

	return dmring_dump_containers(&s, cb);
}

/*
 * The family
 */

typedef int (*do_fn)(struct sk_buff *skb, struct genl_info *info);

static const do_fn commands[DMRING_CMD_MAX + 1] = {
	[DMRING_CMD_RING_ADD] = dmring_do_ring_add,
	[DMRING_CMD_RING_SET] = dmring_do_ring_set,
	[DMRING_CMD_RING_DEL] = dmring_do_ring_del,
	[DMRING_CMD_RING_GET] = do_ring_get,
	[DMRING_CMD_PEER_ADD] = dmring_do_on_ring,
	[DMRING_CMD_PEER_SET] = dmring_do_on_ring,
	[DMRING_CMD_PEER_DEL] = dmring_do_on_ring,
	[DMRING_CMD_MEMBER_EVICT] = dmring_do_on_ring,
	[DMRING_CMD_PROXY_ELECT] = dmring_do_on_ring,
	[DMRING_CMD_SERVICE_PURGE] = do_service_purge,
	[DMRING_CMD_VIEW_GET] = do_view_get,
	[DMRING_CMD_VIEW_PREPARE] = do_view_prepare,
	[DMRING_CMD_VIEW_FILL] = do_view_fill,
	[DMRING_CMD_VIEW_INSTALL] = do_view_install,
	[DMRING_CMD_ALERT] = dmring_do_on_ring,
	[DMRING_CMD_AUTH_SET] = dmring_do_on_ring,
	[DMRING_CMD_SENDERS_SET] = dmring_do_on_ring,
	[DMRING_CMD_RESERVATION_SET] = dmring_do_reservation_set,
	[DMRING_CMD_CONTAINER_ADD] = dmring_containers_change,
	[DMRING_CMD_CONTAINER_DEL] = dmring_containers_change,
	[DMRING_CMD_QUEUE_GROUP_ADD] = dmring_queue_group_change,
	[DMRING_CMD_QUEUE_GROUP_DEL] = dmring_queue_group_change,
};

/*
 * Run a command and send its ack from here, while the error message on our stack is still valid.
 * -EINTR stops netlink from sending a second ack.
 */
static int do_command(struct sk_buff *skb, struct genl_info *info)
{
	struct netlink_ext_ack *given = info->extack;
	struct dmring_extack_buf ack = { };
	int err;

	info->extack = &ack.extack;
	err = is_query(info) ? 0 : dmring_container_check_admin(genl_info_net(info), info->extack);
	if (!err)
		err = commands[info->genlhdr->cmd](skb, info);
	info->extack = given;
	if (err || info->nlhdr->nlmsg_flags & NLM_F_ACK)
		netlink_ack(skb, nlmsg_hdr(skb), err, &ack.extack);
	return -EINTR;
}

#define DO(command, top)							\
	{ .cmd = DMRING_CMD_##command, .doit = do_command, .policy = (top),	\
	  .maxattr = DMRING_A_MAX, .flags = GENL_UNS_ADMIN_PERM }

#define SHOW(command, do_fn, top)						\
	{ .cmd = DMRING_CMD_##command, .doit = (do_fn), .dumpit = dump,		\
	  .done = dmring_dump_done, .policy = (top), .maxattr = DMRING_A_MAX }

static const struct genl_ops dmring_ops[] = {
	DO(RING_ADD, ring_top),
	DO(RING_SET, ring_top),
	DO(RING_DEL, ring_name_top),
	SHOW(RING_GET, do_command, ring_name_top),
	DO(PEER_ADD, peer_top),
	DO(PEER_SET, peer_top),
	DO(PEER_DEL, peer_id_top),
	SHOW(PEER_GET, NULL, peer_name_top),
	{ .cmd = DMRING_CMD_MEMBER_GET, .start = dmring_dump_start_members, .dumpit = dump,
	  .done = dmring_dump_done, .policy = member_name_top, .maxattr = DMRING_A_MAX },
	DO(MEMBER_EVICT, member_id_top),
	DO(PROXY_ELECT, member_id_top),
	{ .cmd = DMRING_CMD_VIEW_GET, .doit = do_command, .start = dmring_dump_start_views,
	  .dumpit = dump, .done = dmring_dump_done, .policy = view_name_top,
	  .maxattr = DMRING_A_MAX },
	DO(VIEW_PREPARE, view_top),
	DO(VIEW_FILL, view_top),
	DO(VIEW_INSTALL, view_top),
	DO(ALERT, alert_top),
	DO(AUTH_SET, auth_top),
	SHOW(SERVICE_GET, NULL, service_name_top),
	DO(SERVICE_PURGE, purge_top),
	SHOW(STATUS_GET, NULL, status_name_top),
	DO(RESERVATION_SET, reservation_top),
	SHOW(RESERVATION_GET, NULL, reservation_name_top),
	SHOW(TOPIC_GET, NULL, topic_name_top),
	{ .cmd = DMRING_CMD_CONTAINER_GET, .dumpit = dump_containers, .policy = empty_top,
	  .maxattr = DMRING_A_MAX },
	DO(CONTAINER_ADD, container_top),
	DO(CONTAINER_DEL, container_top),
	SHOW(SERVICE_STATS_GET, NULL, service_name_top),
	DO(SENDERS_SET, senders_top),
	DO(QUEUE_GROUP_ADD, queue_group_top),
	DO(QUEUE_GROUP_DEL, queue_group_top),
	SHOW(QUEUE_GROUP_GET, NULL, queue_group_name_top),
};

static const struct genl_multicast_group dmring_groups[] = {
	[DMRING_GROUP_ADMIN] = { .name = DMRING_GENL_ADMIN_EVENTS,
				 .flags = GENL_MCAST_CAP_NET_ADMIN },
	[DMRING_GROUP_PUBLIC] = { .name = DMRING_GENL_EVENTS },
	[DMRING_GROUP_COORDINATOR] = { .name = DMRING_GENL_COORDINATOR_EVENTS,
				       .flags = GENL_MCAST_CAP_NET_ADMIN },
};

static struct genl_family dmring_family __ro_after_init = {
	.name = DMRING_GENL_NAME,
	.version = DMRING_GENL_VERSION,
	.maxattr = DMRING_A_MAX,
	.netnsok = true,
	.parallel_ops = true,
	.module = THIS_MODULE,
	.ops = dmring_ops,
	.n_ops = ARRAY_SIZE(dmring_ops),
	.mcgrps = dmring_groups,
	.n_mcgrps = ARRAY_SIZE(dmring_groups),
};

int __init dmring_netlink_init(void)
{
	int err;

	dmring_options_init();
	err = genl_register_family(&dmring_family);
	if (!err)
		dmring_notify_set(&dmring_family);
	return err;
}

void dmring_netlink_exit(void)
{
	dmring_notify_set(NULL);
	genl_unregister_family(&dmring_family);
}

MODULE_ALIAS_GENL_FAMILY(DMRING_GENL_NAME);
