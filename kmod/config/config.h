/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The configuration of rings: their options, and adding, changing and deleting rings and peers.
 */
#ifndef _DMRING_CONFIG_H
#define _DMRING_CONFIG_H

#include <net/netlink.h>

#include "ring/member.h"

/* Policy of the DMRING_A_RING nest; read-only after dmring_options_init() */
extern struct nla_policy dmring_options_policy[DMRING_A_RING_MAX + 1];

void dmring_options_init(void);

/* Copy the numeric options in @tb, which passed the policy, to @cfg. Returns 0 or -ERANGE. */
int dmring_options_read(struct nlattr **tb, struct dmring_ring_config *cfg,
			struct netlink_ext_ack *extack);
/* Append the numeric options of @cfg to a reply. Returns 0 or -EMSGSIZE. */
int dmring_options_put(struct sk_buff *skb, const struct dmring_ring_config *cfg);

/* Give omitted options their defaults. Owner and group default to the caller's. */
void dmring_options_set_defaults(struct dmring_ring_config *cfg);

/* Returns -EINVAL if @cfg has an option that requires scope network, else 0. */
int dmring_options_check_machine(const struct dmring_ring_config *cfg,
				 struct netlink_ext_ack *extack);
/* Returns -EOPNOTSUPP if @cfg has an option that RING_SET cannot change, else 0. */
int dmring_options_check_change(const struct dmring_ring_config *cfg,
				struct netlink_ext_ack *extack);
/* Copy the changeable options that were given in @from to @cfg. */
void dmring_options_change(struct dmring_ring_config *cfg, const struct dmring_ring_config *from);

/*
 * ring.c and peer.c. These functions may sleep. Those with @extack return 0, or -errno with a
 * message there.
 */

/* Register with the network namespaces. The exit function deletes all rings. */
int dmring_config_init(void);
void dmring_config_exit(void);

int dmring_ring_add(struct net *net, const struct dmring_ring_config *cfg,
		    struct netlink_ext_ack *extack);
int dmring_ring_set(struct net *net, const struct dmring_ring_config *cfg,
		    struct netlink_ext_ack *extack);
int dmring_ring_del(struct net *net, const char *name, struct netlink_ext_ack *extack);
/* Add, change or delete @peer. @what is the matching event: DMRING_NTF_PEER_ADD, _SET or _DEL. */
int dmring_peer_change(struct dmring_ring *ring, u8 what, const struct dmring_peer *peer,
		       struct netlink_ext_ack *extack);
/* Perform one step of a view change; scope network only. */
int dmring_ring_view(struct dmring_ring *ring, const struct dmring_view_request *req,
		     struct netlink_ext_ack *extack);

/*
 * container.c: network namespaces that use the rings of another one
 */

/* Give @container access to the rings of @host, or end that. Both return 0 or -errno. */
int dmring_container_add(struct net *host, struct net *container, struct netlink_ext_ack *extack);
int dmring_container_del(struct net *host, struct net *container, struct netlink_ext_ack *extack);
/* Returns -EPERM if @net is a container, else 0. The result is stable only under dmring_mutex. */
int dmring_container_check_admin(struct net *net, struct netlink_ext_ack *extack);
/* @net is being destroyed. Separate it from its host and its containers. */
void dmring_container_exit_locked(struct net *net);

#endif /* _DMRING_CONFIG_H */
