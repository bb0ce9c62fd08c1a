/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The connection of a table handle to its ring
 *
 * A handle attaches up to two members. The first only sends, and so is never evicted as a slow
 * reader. It carries the handle's session, which owns the handle's leases. If the handle runs a
 * replica of the table, the second member reads the ring for that replica. The first member also
 * publishes a status, which tells the other handles that this one has the table open.
 */
#ifndef DMT_RING_LINK_H
#define DMT_RING_LINK_H

#include <pthread.h>

#include "wire.h"

/* A handle that has lost its ring tries to attach this often. */
#define DMT_REJOIN_MS	50
/* No table starts on a younger ring. Handles of an earlier ring may yet return, or still read. */
#define DMT_NEW_RING_MS	(5 * DMT_REJOIN_MS)

/**
 * struct dmt_ring_info - what the kernel reports about a ring
 * @note: the table's record
 * @hosts: the number of hosts in the current view
 * @has_note: false with the module or the daemon of release 1.4
 * @is_managed: ringd has created the ring
 */
struct dmt_ring_info {
	__u64 note;
	__u32 node;
	__u32 hosts;
	__u32 age_ms;
	__u8 scope;
	__u8 order;
	bool has_note;
	bool is_managed;
};

enum dmt_role {
	DMT_ROLE_NONE,		/* not announced yet */
	DMT_ROLE_CLIENT,
	DMT_ROLE_REPLICA,
	DMT_ROLE_KEEPER,
};

/**
 * struct dmt_presence - the parsed status of a handle that has the table open
 * @socket: the ID in the name of a keeper's socket; 0 for other roles
 * @unshared: the errno with which sharing the memory of its host's keeper has failed, or 0
 * @loaded: the handle has a replica with the current table
 * @storage: DMT_STATUS_STORED or DMT_STATUS_UNSTORED; 0 for a client, and in release 1.4
 * @leases: the handle may own leases, or may not have noticed yet that it lost them
 */
struct dmt_presence {
	__u64 session;
	__u64 socket;
	__u32 node;
	__u32 member;
	enum dmt_role role;
	int unshared;
	__u32 storage;
	bool loaded;
	bool leases;
};

/**
 * struct dmt_link - only the table's thread changes it after dmt_link_open()
 * @lock: protects the sending side of @ring, and changes of @ring and @reader
 * @ring_lock: also protects changes of @ring. It is taken inside @lock, and is never held for long
 * @ring: the member that carries the session; only the table's thread receives from it.
 *        NULL between dmt_link_leave() and the next dmt_link_open()
 * @why_left: why the last member was detached, or NULL; static text, set before @ring is cleared
 * @reader: the member that the replica reads, or NULL; belongs to the table's thread
 * @reader_position: points to the index position that @reader has reached, or is NULL
 * @group: the group page of @ring, or NULL if it is of no use; protected by RCU
 * @boottime_offset: converts the times of @group; atomic
 * @process_page: in process scope, the page that serves as @group; invariant
 * @waiting_reads: the number of reads that wait for the arena's writer; atomic
 * @status: the status that @ring has published last
 * @unshared: for the next @status; belongs to the table's thread
 * @lease_session: the session for which @status shows leases, or 0
 * @new_until: until then (ns), handles of an earlier ring with this name may not have returned
 * @rejoined_at: when @ring was last replaced (ns), or 0
 * @record: the highest record of the table that is known (common/text/table-record.h)
 * @daemon: the socket of dmring-host if the ring is one of its, or else NULL
 * @flags: the flags that every JOIN and BID gets, such as DMT_MODERN
 * @attach_flags: further flags of @ring
 * @network: the ring has scope network; atomic, like @node and @tentative
 * @tentative: the ring has order total, so a delivered message may still be lost with this host
 * @has_record: the kernel can hold a record
 * @has_recorder: ringd keeps the record
 */
struct dmt_link {
	pthread_mutex_t lock;
	pthread_mutex_t ring_lock;
	struct dmring *ring;
	const char *why_left;
	struct dmring *reader;
	const __u64 *reader_position;
	const struct dmring_group_page *group;
	__s64 boottime_offset;
	struct dmring_group_page *process_page;
	unsigned int waiting_reads;
	struct dmt_presence status;
	int unshared;
	__u64 lease_session;
	__u64 new_until;
	__u64 rejoined_at;
	__u64 record;
	char *name;
	char *device;
	char *daemon;
	__u32 scope;
	__u32 node;
	__u32 flags;
	__u32 attach_flags;
	bool network;
	bool tentative;
	bool has_record;
	bool has_recorder;
};

/* netlink.c: returns 0, or -errno and sets the error message. */
int dmt_ring_info(const char *name, struct dmt_ring_info *info);
/* Returns the number of other hosts that are configured for the ring, or -errno. */
int dmt_ring_peers(const char *name);
/* Raises the ring's note to at least @note. Returns 0 or -errno; -EPERM without CAP_NET_ADMIN. */
int dmt_ring_raise_note(const char *name, __u64 note);

/* process.c: returns a reference to the page of the table @name, or NULL if memory runs out. */
struct dmring_group_page *dmt_process_page_get(const char *name);
void dmt_process_page_put(struct dmring_group_page *page);
/* Call this before a replica publishes the revision at @position. */
void dmt_process_page_raise(struct dmring_group_page *page, __u64 position);

/* Call dmt_link_close() even if dmt_link_init() fails. */
int dmt_link_init(struct dmt_link *l, const char *name, const struct dmring_table_opts *o);
/* Attaches the session's member. On success, that replaces a member that has lost its ring. */
int dmt_link_open(struct dmt_link *l);
int dmt_link_close(struct dmt_link *l);
/* Frees the members of a lost ring, which would keep the module loaded. Sends then fail. */
void dmt_link_leave(struct dmt_link *l, const char *why);
/* Attaches a further member to the ring, like dmring_attach(). The caller detaches it. */
int dmt_link_attach(const struct dmt_link *l, struct dmring **ring, __u32 flags);

/* Any thread may send. These functions never block, and return the results of dmring_send(). */
int dmt_link_send(struct dmt_link *l, const struct dmt_buf *msg);
/* The same for a message that ends with a watermark */
int dmt_link_send_watermark(struct dmt_link *l, const struct dmt_buf *msg);
/* Like dmt_link_send(), but on a network ring the message may stay until dmt_link_flush(). */
int dmt_link_queue(struct dmt_link *l, const struct dmt_buf *msg);
void dmt_link_flush(struct dmt_link *l);
/* Sends a message without a body. */
int dmt_link_send_head(struct dmt_link *l, enum dmt_type type, __u64 session, __u64 ref);
/* Sends @m, a JOIN or BID, with this link's node ID, member ID and flags. @bid may be NULL. */
int dmt_link_send_join(struct dmt_link *l, const struct dmt_msg *m, const struct dmt_bid *bid);
/* For any thread: dmring_quorum_get(), and a getter such as dmring_sent() */
int dmt_link_quorum(struct dmt_link *l, struct dmring_quorum *quorum);
__u64 dmt_link_count(struct dmt_link *l, uint64_t (*get)(struct dmring *r));
/* For any thread: is the session's member still on its ring? This asks dmring-host. */
bool dmt_link_is_attached(struct dmt_link *l);
/* Has every host received all that this member has sent? */
bool dmt_link_is_stable(struct dmt_link *l);
/* Wakes the table's thread if it is waiting for a message from @reader. */
void dmt_link_wake(struct dmt_link *l);

/* Only for the table's thread. Attaching again replaces a reader that was evicted. */
int dmt_link_attach_reader(struct dmt_link *l);
void dmt_link_detach_reader(struct dmt_link *l);

/* status.c, for the table's thread: publishes @p as the status if that has changed. */
int dmt_status_announce(struct dmt_link *l, struct dmt_presence p);
/* Publishes that @session may own leases. Call it before taking a lease. 0 withdraws that. */
int dmt_status_set_leases(struct dmt_link *l, __u64 session);
/* Makes the next status show leases of the ended @session, so that a restore fences all locks. */
void dmt_status_assume_leases(struct dmt_link *l, __u64 session);
/* Calls @fn for each handle on the ring that has published a status. Returns 0 or -errno. */
int dmt_status_survey(struct dmt_link *l, void (*fn)(const struct dmt_presence *p, void *arg),
		      void *arg);

/*
 * notice.c: announces the backup @number of the file @path, or the -errno @error of writing one
 * into the directory @path. *@notice starts as NULL, and belongs to one thread. Returns 0 or
 * -errno. Repeat the call regularly, because the notice's member may be evicted.
 */
int dmt_notice_show(struct dmring **notice, const struct dmt_link *l, const char *path,
		    unsigned int number, int error);
void dmt_notice_withdraw(struct dmring **notice);

#endif /* DMT_RING_LINK_H */
