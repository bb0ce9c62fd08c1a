/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: tables: a replica's membership of its ring */
#ifndef LIBDMRING_TABLE_MEMBERSHIP_H
#define LIBDMRING_TABLE_MEMBERSHIP_H

#include <pthread.h>

#include "wire.h"

#define DMT_CONF	"/etc/dmring.conf"

/* What the kernel says about a ring */
struct dmt_ring_info {
	__u32 node;
	__u8 scope;
	__u8 order;
};

/**
 * struct dmt_link - invariant after dmt_link_open(), but for @ring
 * @lock: the sending side of @ring
 * @ring: replaced by the table's thread under @lock; that thread is its receiving side
 * @network: it has other hosts, or may have
 * @tentative: what is delivered here may yet be lost with this host (order total)
 * @awaits_keeper: it was to create the table, but leaves that to the keeper in DMT_CONF
 */
struct dmt_link {
	pthread_mutex_t lock;
	struct dmring *ring;
	char *name;
	char *device;
	__u32 scope;
	__u32 node;
	bool network;
	bool tentative;
	bool awaits_keeper;
};

/* A member of the ring that has the table open, by its status */
struct dmt_presence {
	__u64 session;
	__u32 node;
	__u32 member;
	bool loaded;
};

/* conf.c: false also if the file cannot be read */
bool dmt_conf_keeps(const char *name);

/* netlink.c: 0, or -errno and a sentence */
int dmt_ring_info(const char *name, struct dmt_ring_info *info);

/* dmt_link_close() is due after a failure, too. */
int dmt_link_open(struct dmt_link *l, const char *name, const struct dmring_table_opts *o);
int dmt_link_close(struct dmt_link *l);

/* Any thread. Results of dmring_send(), which never waits */
int dmt_link_send(struct dmt_link *l, const struct dmt_buf *msg);
/* The same, but between hosts the message may wait for dmt_link_flush() */
int dmt_link_queue(struct dmt_link *l, const struct dmt_buf *msg);
void dmt_link_flush(struct dmt_link *l);
/* A message that has only a head, and @join unless that is NULL */
int dmt_link_say(struct dmt_link *l, enum dmt_type type, __u64 session, __u64 ref,
		 const struct dmt_join *join);
/* @counter: dmring_sent or dmring_stable */
__u64 dmt_link_count(struct dmt_link *l, uint64_t (*counter)(struct dmring *r));
/* As dmring_quorum_get(), whose errors show in the result */
struct dmring_quorum dmt_link_quorum(struct dmt_link *l);
void dmt_link_wake(struct dmt_link *l);

/* The table's thread. Attach, in place of a member that was evicted */
int dmt_link_attach(struct dmt_link *l);
int dmt_link_announce(struct dmt_link *l, __u64 session, bool loaded);
/* Calls @fn for all that have announced themselves; 0 or -errno */
int dmt_link_survey(struct dmt_link *l, void (*fn)(const struct dmt_presence *p, void *arg),
		    void *arg);

#endif /* LIBDMRING_TABLE_MEMBERSHIP_H */
