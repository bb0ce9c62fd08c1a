/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Ring instances, for those who make and end them. Netlink's part is in group.h.
 */
#ifndef _DMRING_RING_H
#define _DMRING_RING_H

#include <net/netlink.h>

#include "group.h"

/* A ring that nobody else has yet; ERR_PTR with a sentence in @extack. Process context. */
struct dmring_ring *dmring_ring_new(struct net *net, const struct dmring_ring_config *cfg,
				    struct netlink_ext_ack *extack);

int dmring_rings_init(void);
/* All rings have ended: waits until the last one is freed, which waits for its zaps. */
void dmring_rings_exit(void);

/* Bytes of memory a ring takes, members not counted. */
size_t dmring_ring_bytes(const struct dmring_ring *ring);

/*
 * What belongs to a network namespace: its rings by name, and files that were opened there
 */

extern struct mutex dmring_mutex;	/* lists of rings and of open files, of all namespaces */

/* All of it protected by dmring_mutex */
struct dmring_net {
	struct list_head rings;
	struct list_head files;
};

extern unsigned int dmring_net_id;
struct dmring_net *dmring_netns(struct net *net);

/* Bind an open file to the caller's namespace, and end that. Take dmring_mutex. */
void dmring_netns_add_file(struct dmring_member *m);
void dmring_netns_del_file(struct dmring_member *m);
/*
 * The ring of that name where the file belongs, with a reference, or NULL.
 * *@admin: the caller may do there as it likes.
 */
struct dmring_ring *dmring_netns_ring(struct dmring_member *m, const char *name, bool *admin);

/*
 * options.c: the options of a ring, in one table: what netlink may say of each, what it is without
 * that, and whether it can change. A new one has its attribute in the uAPI, its member in
 * struct dmring_ring_config, its line in the table, and the place where it acts.
 */

#define DMRING_OPTION_SET	BIT(0)	/* it can change while the ring is in use */
#define DMRING_OPTION_NETWORK	BIT(1)	/* it goes with scope network */
#define DMRING_OPTION_NEVER	BIT(2)	/* DMRING_ROTATE_NEVER is a value, too */
#define DMRING_OPTION_APART	BIT(3)	/* netlink's value is another one: read and shown apart */

/**
 * struct dmring_option - one of them
 * @attr: DMRING_A_RING_*
 * @at: where its value is in struct dmring_ring_config
 * @size: of that, in bytes; netlink's has the same
 * @how: DMRING_OPTION_*
 * @usual: what it is if nothing is said
 * @min: least value, if @why is not NULL
 * @max: greatest value, likewise
 * @why: a sentence with the places of @min, @max and the value that was given
 */
struct dmring_option {
	u16 attr;
	u16 at;
	u16 size;
	u8 how;
	u32 usual;
	u32 min;
	u32 max;
	const char *why;
};

extern const struct dmring_option dmring_options[];	/* until one without @attr */
extern const struct nla_policy dmring_ring_policy[DMRING_A_RING_MAX + 1];

/* Into @cfg, from an attribute that has passed the policy; 0 or -ERANGE with a sentence */
int dmring_option_read(const struct dmring_option *o, const struct nlattr *attr,
		       struct dmring_ring_config *cfg, struct netlink_ext_ack *extack);
/* 0 or -EMSGSIZE */
int dmring_option_put(const struct dmring_option *o, struct sk_buff *skb,
		      const struct dmring_ring_config *cfg);

/* What was not said gets its usual value; owner and group are the caller's. */
void dmring_options_complete(struct dmring_ring_config *cfg);
/* All that is said in @from goes to @cfg, if it can change. */
void dmring_options_change(struct dmring_ring_config *cfg, const struct dmring_ring_config *from);
/* A bit for each that is of all kinds in @how, as in dmring_ring_config.given */
u64 dmring_options_of(u8 how);

#endif /* _DMRING_RING_H */
