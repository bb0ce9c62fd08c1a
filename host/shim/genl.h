/* SPDX-License-Identifier: GPL-2.0-only */
/* Generic netlink with one family. The server carries its messages over Unix sockets. */
#ifndef HOST_SHIM_GENL_H
#define HOST_SHIM_GENL_H

#include <linux/genetlink.h>

#include "nlattr.h"

#define GENLMSG_DEFAULT_SIZE	3756	/* payload bytes, as with pages of 4 KiB */

/**
 * struct netlink_client - a client's netlink socket
 * @send: sends a packet without sleeping. It tells the client if the packet is dropped
 * @wait_space: sleeps until the next packet fits. Returns false if the client is gone
 * @groups: a bit for each multicast group that it has joined
 * @node: in the list of listeners, if @groups is not 0
 */
struct netlink_client {
	void (*send)(struct netlink_client *client, const void *packet, size_t len);
	bool (*wait_space)(struct netlink_client *client);
	unsigned long groups;
	struct list_head node;
	struct sock sk;
	struct socket socket;
	struct file file;
};

/* @client must have its two functions. It keeps the credentials of the current task. */
void netlink_client_open(struct netlink_client *client);
void netlink_client_close(struct netlink_client *client);

/* Answers the requests in @packet, which the module may overwrite. It sleeps. */
void netlink_client_receive(struct netlink_client *client, const struct cred *sender, void *packet,
			    size_t len);

struct genl_info {
	u32 snd_seq, snd_portid;
	struct nlmsghdr *nlhdr;
	struct genlmsghdr *genlhdr;
	struct nlattr **attrs;
	struct netlink_ext_ack *extack;
	struct sock *sk;
};

struct netlink_callback {
	struct sk_buff *skb;
	const struct nlmsghdr *nlh;
	struct netlink_ext_ack *extack;
	u32 min_dump_alloc;
	u64 ctx[6];
};

struct genl_ops {
	int cmd, maxattr, flags;
	const struct nla_policy *policy;
	int (*doit)(struct sk_buff *skb, struct genl_info *info);
	int (*start)(struct netlink_callback *cb);
	int (*dumpit)(struct sk_buff *skb, struct netlink_callback *cb);
	int (*done)(struct netlink_callback *cb);
};

#define GENL_MCAST_CAP_NET_ADMIN	BIT(0)

struct genl_multicast_group {
	char name[GENL_NAMSIZ];
	int flags;
};

struct genl_family {
	const char *name;
	int version, maxattr, n_ops, n_mcgrps;
	bool netnsok, parallel_ops;
	void *module;
	const struct genl_ops *ops;
	const struct genl_multicast_group *mcgrps;
};

int genl_register_family(const struct genl_family *family);
#define genl_unregister_family(family)	genl_register_family(NULL)

/* A connection identifies its client, so port IDs are always 0. */
struct netlink_skb_parms {
	struct sock *sk;
	u32 portid;
};

#define NETLINK_CB(skb)		((struct netlink_skb_parms){ .sk = (skb)->sk })
#define NETLINK_CREDS(skb)	((skb)->sender)
#define genl_info_net(info)	(&init_net)
bool netlink_ns_capable(const struct sk_buff *skb, struct user_namespace *ns, enum capability cap);

#define nlmsg_hdr(skb)		((struct nlmsghdr *)(skb)->data)
#define nlmsg_data(nlh)		((void *)(nlh) + NLMSG_HDRLEN)
#define nlmsg_len(nlh)		((int)(nlh)->nlmsg_len - NLMSG_HDRLEN)
#define nlmsg_for_each_attr(attr, nlh, skip, left) \
	nla_for_each_attr(attr, nlmsg_data(nlh) + (skip), nlmsg_len(nlh) - (skip), left)

/*
 * genl-send.c: building and sending messages
 */

struct sk_buff *genlmsg_new(size_t payload, unsigned int gfp);
#define nlmsg_free(skb)	kfree(skb)
/* Appends the headers of a generic netlink message of any @type. Returns its payload, or NULL. */
void *genlmsg_begin(struct sk_buff *skb, u16 type, u32 seq, int flags, u8 cmd, u8 version);
void genlmsg_end(struct sk_buff *skb, void *payload);
void genlmsg_cancel(struct sk_buff *skb, void *payload);

#define GENL_ID_FAMILY	GENL_START_ALLOC
#define genlmsg_put(skb, portid, seq, family, flags, cmd) \
	genlmsg_begin(skb, GENL_ID_FAMILY, seq, flags, cmd, (family)->version)

/* Sends @skb to the client of @sk, and frees it. Returns 0. */
int netlink_unicast(struct sock *sk, struct sk_buff *skb);
#define genlmsg_reply(skb, info)	netlink_unicast((info)->sk, skb)

/* An acknowledgment never repeats the request's payload, and always has the extended part. */
void netlink_ack(struct sk_buff *request, const struct nlmsghdr *nlh, int err,
		 const struct netlink_ext_ack *extack);
/* Ends a dump with NLMSG_DONE. */
void netlink_done(struct sk_buff *request, int err, const struct netlink_ext_ack *extack);

/* It tells a client that messages were lost. */
extern const struct nlmsghdr netlink_overrun;

void netlink_join_group(struct netlink_client *client, unsigned int group);
bool netlink_has_listeners(unsigned int group);
/* Sends @skb to the group and frees it. NULL tells the listeners that a message was lost. */
void netlink_multicast(struct sk_buff *skb, unsigned int group);

#define genl_has_listeners(family, net, group)		netlink_has_listeners(group)
#define genl_set_err(family, net, portid, group, err)	netlink_multicast(NULL, group)
#define genlmsg_multicast_netns(family, net, skb, portid, group, gfp) netlink_multicast(skb, group)

#endif /* HOST_SHIM_GENL_H */
