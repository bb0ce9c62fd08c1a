/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The generic netlink family "dmring": request parsing and reply building for netlink.c.
 */
#ifndef _DMRING_NETLINK_H
#define _DMRING_NETLINK_H

#include <net/genetlink.h>

#include "ring/member.h"

int dmring_netlink_init(void);
/* Unregister the family. No command is running and no event is being sent when this returns. */
void dmring_netlink_exit(void);

/*
 * These attribute numbers are the same in the nests of all objects, so one parser serves them all.
 */
#define ATTR_RING	1
#define ATTR_ID		2
static_assert(DMRING_A_RING_NAME == ATTR_RING && DMRING_A_PEER_RING == ATTR_RING &&
	      DMRING_A_MEMBER_RING == ATTR_RING && DMRING_A_VIEW_RING == ATTR_RING &&
	      DMRING_A_SERVICE_RING == ATTR_RING && DMRING_A_STATUS_RING == ATTR_RING);
static_assert(DMRING_A_RESERVATION_RING == ATTR_RING && DMRING_A_TOPIC_RING == ATTR_RING);
static_assert(DMRING_A_QUEUE_GROUP_RING == ATTR_RING);
static_assert(DMRING_A_PEER_NODE == ATTR_ID && DMRING_A_MEMBER_ID == ATTR_ID);
static_assert(DMRING_A_MEMBER_MAX >= DMRING_A_PEER_MAX);
static_assert(DMRING_A_AUTH_RING == ATTR_RING && DMRING_A_MEMBER_MAX >= DMRING_A_AUTH_MAX);
static_assert(DMRING_A_EVENT_RING == ATTR_RING && DMRING_A_MEMBER_MAX >= DMRING_A_EVENT_MAX);

/*
 * read.c: request parsing. The policy has been applied. Errors set a message in @extack.
 */

/* Parse the @object nest of @info into @tb, up to attribute @max. Returns 0 or -errno. */
int dmring_read_nest(const struct genl_info *info, u16 object, struct nlattr **tb, int max);

/* Validate a ring name; *@to points into the message. Returns 0, -EINVAL or -ENAMETOOLONG. */
int dmring_read_name(const struct nlattr *attr, const char **to, struct netlink_ext_ack *extack);

/* Copy a service name into DMRING_NAME_SIZE bytes, padded with zeros. Returns 0 or -EINVAL. */
int dmring_read_service(const struct nlattr *attr, char *name, struct netlink_ext_ack *extack);

/* The ring named by @attr, with a reference, or an ERR_PTR */
struct dmring_ring *dmring_read_ring(struct net *net, const struct nlattr *attr,
				     struct netlink_ext_ack *extack);
/* The same for a command that only shows the ring, which a container may do */
struct dmring_ring *dmring_read_visible_ring(struct net *net, const struct nlattr *attr,
					     struct netlink_ext_ack *extack);

/* Parse an IPv4 or IPv6 address with a port. Returns 0 or -EINVAL. */
int dmring_read_addr(const struct nlattr *attr, struct sockaddr_storage *to,
		     struct netlink_ext_ack *extack);
bool dmring_is_any_addr(const struct sockaddr_storage *addr);

/* Parse RING_ADD or RING_SET. IDs are in the user namespace of @skb's socket. 0 or -errno. */
int dmring_read_config(struct sk_buff *skb, struct genl_info *info,
		       struct dmring_ring_config *cfg);

/* Returns 0, or -EACCES if @ring hides its details from the socket @sk. */
int dmring_check_visible(struct dmring_ring *ring, struct sock *sk, struct netlink_ext_ack *extack);
/* Returns 0, or -EACCES if @sk may not see what the members of @ring publish. */
int dmring_check_readable(struct dmring_ring *ring, struct sock *sk,
			  struct netlink_ext_ack *extack);
/* Whether the sender of @request, which is in @net, may administer @ring */
bool dmring_administers(const struct sk_buff *request, struct net *net,
			const struct dmring_ring *ring);

/*
 * change.c: commands that change something. Each returns 0, or -errno with a message.
 */

int dmring_do_ring_add(struct sk_buff *skb, struct genl_info *info);
int dmring_do_ring_set(struct sk_buff *skb, struct genl_info *info);
int dmring_do_ring_del(struct sk_buff *skb, struct genl_info *info);
/* The commands about a ring's peers, members, alerts and keys */
int dmring_do_on_ring(struct sk_buff *skb, struct genl_info *info);
int dmring_do_reservation_set(struct sk_buff *skb, struct genl_info *info);

/*
 * show.c: replies about rings, peers and members, one message each
 */

/**
 * struct dmring_show - destination of a reply
 * @skb: the buffer to append to
 * @family: the dmring family
 * @sk: the requesting socket
 * @uid: the requester; a ring's owner may see its statistics
 * @portid: port ID of the requesting socket
 * @seq: sequence number of the request
 * @flags: NLM_F_*
 * @admin: the requester has CAP_NET_ADMIN and may see counters that could identify a sender
 */
struct dmring_show {
	struct sk_buff *skb;
	const struct genl_family *family;
	struct sock *sk;
	kuid_t uid;
	u32 portid;
	u32 seq;
	int flags;
	bool admin;
};

/* A message under construction */
struct dmring_show_nest {
	void *head;
	struct nlattr *nest;
};

/*
 * Begin and end a message with one @object nest. Both return 0 or -EMSGSIZE. Nothing is appended if
 * the message could not be begun, or if @err is not 0.
 */
int dmring_show_begin(const struct dmring_show *s, u8 cmd, u16 object,
		      struct dmring_show_nest *m);
int dmring_show_end(const struct dmring_show *s, struct dmring_show_nest *m, int err);

/* Append one ring. Returns 0, or -EMSGSIZE with nothing appended. May sleep. */
int dmring_show_ring(const struct dmring_show *s, struct dmring_ring *ring);

/* Dump from node ID or member ID *@next. After -EMSGSIZE, resume at *@next. */
int dmring_show_peers(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);
int dmring_show_members(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);

/* Append entry @i of the list of @source. Returns 0, -EMSGSIZE, or -ENOENT at the list's end. */
typedef int (*dmring_show_entry_fn)(const struct dmring_show *s, struct dmring_ring *ring,
				    u8 source, u32 i);

/* Dump the list of each source (enum dmring_reserved_by). After -EMSGSIZE, resume at *@next. */
int dmring_show_by_source(const struct dmring_show *s, struct dmring_ring *ring, u64 *next,
			  dmring_show_entry_fn show_entry);

/*
 * services.c and topics.c: replies about services, statuses and topics
 */

/* Dump the objects from number *@next on. After -EMSGSIZE, *@next says where to resume. */
int dmring_show_services(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);
int dmring_show_service_stats(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);
int dmring_show_statuses(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);
int dmring_show_topics(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);

/*
 * auth.c: the keys of a ring's links
 */

/* Perform AUTH_SET. @tb has passed the policy; its keys are wiped. Returns 0 or -errno. */
int dmring_auth_set(struct dmring_ring *ring, struct nlattr **tb, struct netlink_ext_ack *extack);

/*
 * senders.c: drains and lost messages
 */

/* Perform SENDERS_SET. @tb has passed the policy. Returns 0 or -errno. */
int dmring_senders_set(struct dmring_ring *ring, struct nlattr **tb,
		       struct netlink_ext_ack *extack);

/*
 * purge.c: dropping the jobs of a service
 */

/* Perform SERVICE_PURGE, and append its reply. @tb has passed the policy. Returns 0 or -errno. */
int dmring_purge_service(const struct dmring_show *s, struct dmring_ring *ring, struct nlattr **tb,
			 struct netlink_ext_ack *extack);

/*
 * view.c: view-change requests of a coordinator, and their replies
 */

extern const struct nla_policy dmring_view_policy[];

/* Perform one DMRING_VIEW_* step. @nest has passed the policy; @tb has its attributes. */
int dmring_view_do(struct dmring_ring *ring, u8 step, const struct nlattr *nest,
		   struct nlattr **tb, struct netlink_ext_ack *extack);

/* Maximum size of a member in a dump (bytes). Programs read dumps with buffers of 32 KiB. */
#define DMRING_MEMBER_REPLY_MAX	(30 << 10)
/* Maximum size of a view reply (bytes) */
#define DMRING_VIEW_REPLY_MAX	(24 << 10)

/* Append the ring's view and the state of its change. Returns 0 or -EMSGSIZE. May sleep. */
int dmring_show_view(const struct dmring_show *s, struct dmring_ring *ring);

/*
 * reservations.c: the reservations of service names
 */

extern const struct nla_policy dmring_reservations_policy[DMRING_A_RESERVATION_MAX + 1];

/* Perform RESERVATION_SET. User IDs are in @ns. Returns 0, or -errno with a message. */
int dmring_reservations_set(struct genl_info *info, struct user_namespace *ns);

/* Dump the objects from number *@next on. After -EMSGSIZE, *@next says where to resume. */
int dmring_reservations_show(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);

/*
 * groups.c: the bindings of queue groups
 */

extern const struct nla_policy dmring_queue_group_policy[DMRING_A_QUEUE_GROUP_MAX + 1];

/* Perform QUEUE_GROUP_ADD or QUEUE_GROUP_DEL. Returns 0, or -errno with a message. */
int dmring_queue_group_change(struct sk_buff *skb, struct genl_info *info);

/* Dump the objects from number *@next on. After -EMSGSIZE, *@next says where to resume. */
int dmring_queue_groups_show(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);

/*
 * containers.c: the network namespaces that use the requester's rings
 */

/* Perform CONTAINER_ADD or CONTAINER_DEL. Returns 0, or -errno with a message. */
int dmring_containers_change(struct sk_buff *skb, struct genl_info *info);
/* Dump them from number *@next on, and advance that. Returns 0 or -EMSGSIZE. */
int dmring_containers_show(const struct dmring_show *s, u64 *next);

/*
 * dump.c: the callbacks of dumps, whose progress is in cb->ctx
 */

int dmring_dump_start_views(struct netlink_callback *cb);
int dmring_dump_start_members(struct netlink_callback *cb);
/* Fill one buffer. Both return its length, 0 at the end of the dump, or -errno. */
int dmring_dump_rings(struct dmring_show *s, struct netlink_callback *cb);
int dmring_dump_containers(const struct dmring_show *s, struct netlink_callback *cb);
int dmring_dump_done(struct netlink_callback *cb);

#endif /* _DMRING_NETLINK_H */
