/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: a handle's membership of its ring
 *
 * The session belongs to a member that only sends, and so is never evicted as a slow reader. A
 * replica reads the ring through a second member.
 */
#ifndef LIBDMRING_TABLE_RING_LINK_H
#define LIBDMRING_TABLE_RING_LINK_H

#include <pthread.h>

#include "wire.h"

#define DMT_CONF	"/etc/dmring.conf"
#define DMT_WHY_SIZE	256

/* What the kernel says about a ring. @hosts: in its view */
struct dmt_ring_info {
	__u32 node;
	__u32 hosts;
	__u8 scope;
	__u8 order;
};

enum dmt_role {
	DMT_ROLE_LEGACY,	/* a handle of a library without DMT_MODERN */
	DMT_ROLE_CLIENT,
	DMT_ROLE_REPLICA,
	DMT_ROLE_KEEPER,
};

/**
 * struct dmt_presence - a member of the ring that has the table open, by its status
 * @socket: names a keeper's socket, or is 0
 * @loaded: it has a live replica
 * @leases: it may own leases, or has lost some and has not had the table since
 */
struct dmt_presence {
	__u64 session;
	__u64 socket;
	__u32 node;
	__u32 member;
	enum dmt_role role;
	bool loaded;
	bool leases;
};

/**
 * struct dmt_link - invariant after dmt_link_open(), except for what @lock protects
 * @lock: protects the sending side of @ring, @status, @lessee, and changes of @reader
 * @ring: the session's member; the table's thread is its receiving side
 * @reader: the replica's member, or NULL; belongs to the table's thread
 * @status: what the member's status shows
 * @lessee: the session for which @status shows leases, or 0
 * @flags: what every introduction has: DMT_MODERN, and perhaps DMT_GUARDED
 * @network: it has other hosts, or may have
 * @tentative: what is delivered here may yet be lost with this host (order total)
 * @awaits_keeper: it was to create the table, but leaves that to the keeper in DMT_CONF
 */
struct dmt_link {
	pthread_mutex_t lock;
	struct dmring *ring;
	struct dmring *reader;
	struct dmt_presence status;
	__u64 lessee;
	char *name;
	char *device;
	__u32 scope;
	__u32 node;
	__u32 flags;
	bool network;
	bool tentative;
	bool awaits_keeper;
};

/* conf.c: false also if the file cannot be read */
bool dmt_conf_keeps(const char *name);

/* netlink.c: 0, or -errno and a message */
int dmt_ring_info(const char *name, struct dmt_ring_info *info);
/* The number of other hosts that the ring has addresses of, or -errno */
int dmt_ring_peers(const char *name);

/* dmt_link_close() is due after a failure, too. */
int dmt_link_open(struct dmt_link *l, const char *name, const struct dmring_table_opts *o);
int dmt_link_close(struct dmt_link *l);

/* Any thread. Results of dmring_send(), which never waits */
int dmt_link_send(struct dmt_link *l, const struct dmt_buf *msg);
/* The same, but between hosts the message may wait for dmt_link_flush() */
int dmt_link_queue(struct dmt_link *l, const struct dmt_buf *msg);
void dmt_link_flush(struct dmt_link *l);
/* A message that has only a head */
int dmt_link_say(struct dmt_link *l, enum dmt_type type, __u64 session, __u64 ref);
/* A JOIN or BID. The link fills in the node and the member. @bid may be NULL. */
int dmt_link_introduce(struct dmt_link *l, const struct dmt_msg *m, const struct dmt_bid *bid);
/* Has every host received all that this member has sent? */
bool dmt_link_is_stable(struct dmt_link *l);
/* Interrupt the reader's wait, if there is a reader */
void dmt_link_wake(struct dmt_link *l);

/* The table's thread. Attach the reader, in place of one that was evicted; and detach it */
int dmt_link_attach_reader(struct dmt_link *l);
void dmt_link_detach_reader(struct dmt_link *l);

/* status.c, any thread. Publish session, role, socket and @loaded, unless they are current. */
int dmt_status_announce(struct dmt_link *l, struct dmt_presence p);
/* Publish that @session may own leases, before it takes one. 0: no session does. */
int dmt_status_set_lessee(struct dmt_link *l, __u64 session);
__u64 dmt_status_lessee(struct dmt_link *l);
/* Calls @fn for all that have announced themselves; 0 or -errno */
int dmt_status_survey(struct dmt_link *l, void (*fn)(const struct dmt_presence *p, void *arg),
		      void *arg);

#endif /* LIBDMRING_TABLE_RING_LINK_H */
