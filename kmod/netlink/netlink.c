// SPDX-License-Identifier: GPL-2.0-only
/*
 * The generic netlink family: command dispatch and dumps.
 *
 * The policies here and read.c validate single values; config/ validates their combination. show.c
 * builds the replies. Every rejection has an error message.
 *
 * Locking: none of its own; commands run in parallel.
 *
 * A dump holds no reference between two messages. It remembers the ring's serial number and the ID
 * of the peer or member at which it stopped.
 */
#include <linux/in.h>
#include <linux/in6.h>
#include <net/genetlink.h>
#include <net/sock.h>

#include "compat/compat.h"
#include "config/config.h"
#include "lifetime/lifetime.h"
#include "netlink.h"
#include "rpc/rpc.h"
#include "util/report.h"

static struct genl_family dmring_family;

/*
 * Policies
 */

/*
 * These attribute numbers are the same in the nests of all objects, so one parser serves them all.
 */
#define ATTR_RING	1
#define ATTR_ID		2
static_assert(DMRING_A_RING_NAME == ATTR_RING && DMRING_A_PEER_RING == ATTR_RING &&
	      DMRING_A_MEMBER_RING == ATTR_RING && DMRING_A_VIEW_RING == ATTR_RING &&
	      DMRING_A_SERVICE_RING == ATTR_RING && DMRING_A_STATUS_RING == ATTR_RING);
static_assert(DMRING_A_RESERVATION_RING == ATTR_RING && DMRING_A_TOPIC_RING == ATTR_RING);
static_assert(DMRING_A_PEER_NODE == ATTR_ID && DMRING_A_MEMBER_ID == ATTR_ID);
static_assert(DMRING_A_MEMBER_MAX >= DMRING_A_PEER_MAX);
static_assert(DMRING_A_AUTH_RING == ATTR_RING && DMRING_A_MEMBER_MAX >= DMRING_A_AUTH_MAX);
static_assert(DMRING_A_EVENT_RING == ATTR_RING && DMRING_A_MEMBER_MAX >= DMRING_A_EVENT_MAX);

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
TOP_POLICY(status_name_top, STATUS, name_policy);
TOP_POLICY(topic_name_top, TOPIC, name_policy);
TOP_POLICY(reservation_top, RESERVATION, dmring_reservations_policy);
TOP_POLICY(reservation_name_top, RESERVATION, name_policy);
TOP_POLICY(alert_top, EVENT, alert_policy);
TOP_POLICY(auth_top, AUTH, auth_policy);
TOP_POLICY(container_top, CONTAINER, container_policy);

static const struct nla_policy empty_top[DMRING_A_MAX + 1];

static const struct nla_policy view_top[DMRING_A_MAX + 1] = {
	[DMRING_A_VIEW] = { .type = NLA_NESTED, .len = DMRING_A_VIEW_MAX,
			    .nested_policy = dmring_view_policy },
};

/*
 * Commands that change something
 */

static int do_ring_add(struct sk_buff *skb, struct genl_info *info)
{
	struct dmring_ring_config cfg;
	int err = dmring_read_config(skb, info, &cfg);

	return err ? err : dmring_ring_add(genl_info_net(info), &cfg, info->extack);
}

static int do_ring_set(struct sk_buff *skb, struct genl_info *info)
{
	struct dmring_ring_config cfg;
	int err = dmring_read_config(skb, info, &cfg);

	return err ? err : dmring_ring_set(genl_info_net(info), &cfg, info->extack);
}

static int do_ring_del(struct sk_buff *skb, struct genl_info *info)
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
};

static int do_on_ring(struct sk_buff *skb, struct genl_info *info)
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

static int do_reservation_set(struct sk_buff *skb, struct genl_info *info)
{
	return dmring_reservations_set(info, sk_user_ns(NETLINK_CB(skb).sk));
}

/*
 * Commands that show something
 */

/* All other commands, except for dumps, change something. */
static bool is_query(const struct genl_info *info)
{
	u8 cmd = info->genlhdr->cmd;

	return cmd == DMRING_CMD_RING_GET || cmd == DMRING_CMD_VIEW_GET;
}

static int check_visible(struct dmring_ring *ring, struct sock *sk, struct netlink_ext_ack *extack)
{
	if (!dmring_ring_is_hidden(ring, sk))
		return 0;
	dmring_extack(extack,
		      "permission denied: you may not see the details of control ring \"%s\"",
		      ring->cfg.name);
	return -EACCES;
}

/* Nobody in a container administers the rings of its host. */
static bool administers(const struct sk_buff *request, struct net *net,
			const struct dmring_ring *ring)
{
	return net_eq(net, ring->net) && netlink_ns_capable(request, net->user_ns, CAP_NET_ADMIN);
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
		.admin = administers(skb, genl_info_net(info), ring),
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
	err = s.skb ? check_visible(ring, s.sk, info->extack) : -ENOMEM;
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

typedef int (*show_fn)(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);

static int show_ring(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	return dmring_show_ring(s, ring);
}

/* Rings of scope machine have no views. */
static int show_one_view(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	return dmring_ring_is_network(ring) ? dmring_show_view(s, ring) : 0;
}

static const show_fn dumps[DMRING_CMD_MAX + 1] = {
	[DMRING_CMD_RING_GET] = show_ring,
	[DMRING_CMD_PEER_GET] = dmring_show_peers,
	[DMRING_CMD_MEMBER_GET] = dmring_show_members,
	[DMRING_CMD_VIEW_GET] = show_one_view,
	[DMRING_CMD_SERVICE_GET] = dmring_show_services,
	[DMRING_CMD_STATUS_GET] = dmring_show_statuses,
	[DMRING_CMD_RESERVATION_GET] = dmring_reservations_show,
	[DMRING_CMD_TOPIC_GET] = dmring_show_topics,
	[DMRING_CMD_SERVICE_STATS_GET] = dmring_show_service_stats,
};

/**
 * struct dump - progress of a dump
 * @serial: the ring to continue with
 * @only: serial of the only ring requested, 0 for all
 * @next: number of the next object in that ring
 * @why: error message, or NULL; netlink reads it until done()
 * @show: appends the objects of one ring; NULL until the request has been parsed
 * @details: the objects are details, which a control ring hides
 */
struct dump {
	u64 serial;
	u64 only;
	u64 next;
	const char *why;
	show_fn show;
	bool details;
};

/*
 * Parse a dump request. If it has a nest, the dump is limited to the ring named there. Netlink has
 * already checked the attributes against the policy.
 */
static int read_filter(struct netlink_callback *cb, struct net *net, struct dump *d,
		       struct netlink_ext_ack *extack)
{
	struct nlattr *tb[ATTR_RING + 1] = { };
	struct dmring_ring *ring;
	struct nlattr *nest;
	int rem, err = 0;

	nlmsg_for_each_attr(nest, cb->nlh, GENL_HDRLEN, rem) {
		err = nla_parse_nested(tb, ATTR_RING, nest, NULL, extack);
		if (err)
			return err;
		ring = dmring_read_visible_ring(net, tb[ATTR_RING], extack);
		if (IS_ERR(ring))
			return PTR_ERR(ring);
		d->only = ring->serial;
		err = d->details ? check_visible(ring, NETLINK_CB(cb->skb).sk, extack) : 0;
		dmring_ring_put(ring);
		if (err)
			return err;
	}
	return 0;
}

static int dump_begin(struct netlink_callback *cb, struct net *net, struct dump *d)
{
	struct dmring_extack_buf ack = { };
	const struct genlmsghdr *head = nlmsg_data(cb->nlh);
	int err;

	d->show = dumps[head->cmd];
	d->details = head->cmd != DMRING_CMD_RING_GET;
	err = read_filter(cb, net, d, &ack.extack);
	if (err && cb->extack) {
		d->why = kstrdup(ack.extack._msg, GFP_KERNEL);
		*cb->extack = ack.extack;
		cb->extack->_msg = d->why;
	}
	return err;
}

static int dump_done(struct netlink_callback *cb)
{
	kfree(((struct dump *)cb->ctx)->why);
	return 0;
}

static int dump_ring(const struct dmring_show *s, struct dmring_ring *ring, struct dump *d)
{
	int err;

	if (d->only && ring->serial != d->only)
		return 0;
	if (d->details && dmring_ring_is_hidden(ring, s->sk))
		return 0;
	if (ring->serial != d->serial)
		d->next = 0;
	d->serial = ring->serial;
	err = d->show(s, ring, &d->next);
	if (err)
		return err;
	d->serial++;
	d->next = 0;
	return 0;
}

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

static int dump_containers(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct dmring_show s = dump_reply(skb, cb);
	int err = dmring_containers_show(&s, &((struct dump *)cb->ctx)->next);

	return skb->len ? skb->len : err;
}

static int dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct dmring_show s = dump_reply(skb, cb);
	struct dump *d = (struct dump *)cb->ctx;
	struct net *net = sock_net(skb->sk);
	struct dmring_ring *ring;
	int err = 0;

	BUILD_BUG_ON(sizeof(*d) > sizeof(cb->ctx));
	if (!d->show)
		err = dump_begin(cb, net, d);
	if (err)
		return err;

	ring = dmring_ring_from(net, max(d->serial, d->only));
	for (; ring; ring = dmring_ring_next(net, ring)) {
		s.admin = administers(cb->skb, net, ring);
		err = dump_ring(&s, ring, d);
		if (err || d->only) {
			dmring_ring_put(ring);
			return skb->len ? skb->len : err;
		}
	}
	return skb->len;
}

/* A view cannot be split across messages, so the buffer must hold a whole one. */
static int start_views(struct netlink_callback *cb)
{
	cb->min_dump_alloc = DMRING_VIEW_REPLY_MAX;
	return 0;
}

/*
 * A member cannot be split across messages, and its service names can make it large. Ask for a
 * large buffer only if a ring has more names than protocol version 5 allowed. Older programs, which
 * read with small buffers, thus keep working on all other rings.
 */
static int start_members(struct netlink_callback *cb)
{
	struct dmring_ring *ring = NULL;

	while ((ring = dmring_ring_next(sock_net(cb->skb->sk), ring))) {
		dmring_ring_lock(ring);
		if (ring->rpc && ring->rpc->announcer.names > DMRING_OFFERS_V5)
			cb->min_dump_alloc = DMRING_MEMBER_REPLY_MAX;
		dmring_ring_unlock(ring);
	}
	return 0;
}

/*
 * The family
 */

typedef int (*do_fn)(struct sk_buff *skb, struct genl_info *info);

static const do_fn commands[DMRING_CMD_MAX + 1] = {
	[DMRING_CMD_RING_ADD] = do_ring_add,
	[DMRING_CMD_RING_SET] = do_ring_set,
	[DMRING_CMD_RING_DEL] = do_ring_del,
	[DMRING_CMD_RING_GET] = do_ring_get,
	[DMRING_CMD_PEER_ADD] = do_on_ring,
	[DMRING_CMD_PEER_SET] = do_on_ring,
	[DMRING_CMD_PEER_DEL] = do_on_ring,
	[DMRING_CMD_MEMBER_EVICT] = do_on_ring,
	[DMRING_CMD_PROXY_ELECT] = do_on_ring,
	[DMRING_CMD_VIEW_GET] = do_view_get,
	[DMRING_CMD_VIEW_PREPARE] = do_view_prepare,
	[DMRING_CMD_VIEW_FILL] = do_view_fill,
	[DMRING_CMD_VIEW_INSTALL] = do_view_install,
	[DMRING_CMD_ALERT] = do_on_ring,
	[DMRING_CMD_AUTH_SET] = do_on_ring,
	[DMRING_CMD_RESERVATION_SET] = do_reservation_set,
	[DMRING_CMD_CONTAINER_ADD] = dmring_containers_change,
	[DMRING_CMD_CONTAINER_DEL] = dmring_containers_change,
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
	  .done = dump_done, .policy = (top), .maxattr = DMRING_A_MAX }

static const struct genl_ops dmring_ops[] = {
	DO(RING_ADD, ring_top),
	DO(RING_SET, ring_top),
	DO(RING_DEL, ring_name_top),
	SHOW(RING_GET, do_command, ring_name_top),
	DO(PEER_ADD, peer_top),
	DO(PEER_SET, peer_top),
	DO(PEER_DEL, peer_id_top),
	SHOW(PEER_GET, NULL, peer_name_top),
	{ .cmd = DMRING_CMD_MEMBER_GET, .start = start_members, .dumpit = dump,
	  .done = dump_done, .policy = member_name_top, .maxattr = DMRING_A_MAX },
	DO(MEMBER_EVICT, member_id_top),
	DO(PROXY_ELECT, member_id_top),
	{ .cmd = DMRING_CMD_VIEW_GET, .doit = do_command, .start = start_views,
	  .dumpit = dump, .done = dump_done, .policy = view_name_top,
	  .maxattr = DMRING_A_MAX },
	DO(VIEW_PREPARE, view_top),
	DO(VIEW_FILL, view_top),
	DO(VIEW_INSTALL, view_top),
	DO(ALERT, alert_top),
	DO(AUTH_SET, auth_top),
	SHOW(SERVICE_GET, NULL, service_name_top),
	SHOW(STATUS_GET, NULL, status_name_top),
	DO(RESERVATION_SET, reservation_top),
	SHOW(RESERVATION_GET, NULL, reservation_name_top),
	SHOW(TOPIC_GET, NULL, topic_name_top),
	{ .cmd = DMRING_CMD_CONTAINER_GET, .dumpit = dump_containers, .policy = empty_top,
	  .maxattr = DMRING_A_MAX },
	DO(CONTAINER_ADD, container_top),
	DO(CONTAINER_DEL, container_top),
	SHOW(SERVICE_STATS_GET, NULL, service_name_top),
};

static const struct genl_multicast_group dmring_groups[] = {
	[DMRING_GROUP_ADMIN] = { .name = DMRING_GENL_ADMIN_EVENTS,
				 .flags = GENL_MCAST_CAP_NET_ADMIN },
	[DMRING_GROUP_PUBLIC] = { .name = DMRING_GENL_EVENTS },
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
