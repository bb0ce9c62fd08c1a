/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Views and view records. A view is the agreed list of hosts in ring order (ascending node ID),
 * with their incarnations. An incarnation is a random number that changes when a host restarts or
 * joins. A view record describes the proposed next view, and the cut: the last message of each host
 * that still belongs to the old view.
 */
#ifndef _DMRING_CORE_VIEW_H
#define _DMRING_CORE_VIEW_H

#include "types.h"
#include "wire.h"

#define DMRING_VIEW_NONE	0xffff	/* no such host */

/*
 * Payload size of the record that announces a view to members (bytes): an event and a list of the
 * old and new hosts
 */
#define DMRING_VIEW_EV(hosts)	(sizeof(struct dmring_ev) + \
				 2 * (hosts) * sizeof(struct dmring_ev_host))
#define DMRING_VIEW_EV_MAX	DMRING_VIEW_EV(DMRING_HOSTS_MAX)

/* A log needs this many bytes for each host, so that its share for events holds a view record. */
#define DMRING_LOG_HOST		1024U

/*
 * No ring reaches this order position. A joining host has to trust the base in the record, so this
 * limit keeps its positions from overflowing.
 */
#define DMRING_VIEW_BASE_MAX	0x4000000000000000ULL

#define DMRING_VIEW_STATIC	1	/* number of the only view of a static ring */

/**
 * struct dmring_view - the hosts of the ring
 * @number: view number; DMRING_VIEW_STATIC until a view is installed
 * @quorum: the view has a majority of the previous hosts and may accept messages
 * @count: number of hosts; 1 without peers, and in a ring with scope machine
 * @self: index of this host
 * @succ: index of the successor, or DMRING_VIEW_NONE
 * @pred: index of the predecessor, or DMRING_VIEW_NONE
 * @node: node IDs, ascending
 * @base: order position at which the view begins
 * @inc: incarnations, 0 while unknown
 */
struct dmring_view {
	u32 number;
	bool quorum;
	u16 count;
	u16 self;
	u16 succ;
	u16 pred;
	u64 base;
	u32 node[DMRING_HOSTS_MAX];
	u64 inc[DMRING_HOSTS_MAX];
};

/* A host of the next view. It either continues from the old view (@stays), or joins. */
struct dmring_next_host {
	u32 node;
	bool stays;
	u64 inc;
};

/*
 * The end of one host's messages in the old view. @seq is the number of its last message. If the
 * host does not stay, @reason is a DMRING_AWAY_* value that says why.
 */
struct dmring_cut {
	u32 node;
	u16 reason;
	u64 seq;
};

/**
 * struct dmring_view_record - the proposal that the hosts of a view agree on
 * @number: view number
 * @attempt: attempt number; a higher attempt supersedes a lower one
 * @prev: number of the old view
 * @sequencer: node ID
 * @quorum: see struct dmring_view
 * @count: number of hosts
 * @cuts: number of streams in the old view; 0 for a host that joins
 * @ordered: the highest position of the old view's total order that any staying host knows. The
 *           remaining messages of the cut have no position yet. With "order safe" and no quorum,
 *           this is instead the position that all hosts of the old view know, and later messages
 *           are not delivered.
 * @base: order position at which the new view begins
 * @host: sorted by node ID
 * @cut: sorted by node ID
 */
struct dmring_view_record {
	u32 number;
	u32 attempt;
	u32 prev;
	u32 sequencer;
	bool quorum;
	u16 count;
	u16 cuts;
	u64 ordered;
	u64 base;
	struct dmring_next_host host[DMRING_HOSTS_MAX];
	struct dmring_cut cut[DMRING_HOSTS_MAX];
};

/* Returns the maximum number of hosts that a log of @log bytes supports. */
static inline u16 dmring_view_hosts(u32 log)
{
	return min_t(u32, log / DMRING_LOG_HOST, DMRING_HOSTS_MAX);
}

/* Without a total order, the origin of an express copy can send it to a few hosts itself. */
static inline bool dmring_copies_take_one_hop(u16 hosts, bool is_fifo)
{
	return is_fifo && hosts >= 3 && hosts <= 5;
}

/* Other copies take two hops. So does a ring of two hosts, or of three without a total order. */
static inline bool dmring_copies_save_hops(u16 hosts, bool is_fifo)
{
	return hosts >= (is_fifo ? 4 : 3);
}

/*
 * Make @v the view of a static ring with this host (@self, @inc) and the hosts @nodes. @nodes may
 * be unsorted and may include this host. The incarnations of the other hosts become unknown.
 */
int dmring_view_set(struct dmring_view *v, u32 self, u64 inc, const u32 *nodes,
		    u16 count, char *why);

/* Build the view from @rec, which must have been validated. */
void dmring_view_from_record(struct dmring_view *v, u32 self, const struct dmring_view_record *rec);

/* Check the record's internal consistency. Returns 0 or -EINVAL. */
int dmring_view_check_record(const struct dmring_view_record *rec, char *why);

/* Check that the record can follow @v. Returns 0, -EINVAL or -ESTALE. */
int dmring_view_check_next(const struct dmring_view *v, const struct dmring_view_record *rec,
			   char *why);

/* Returns the entry of host @node in the record, or NULL. */
const struct dmring_next_host *dmring_view_next_host(const struct dmring_view_record *rec,
						     u32 node);

/* Is host @node of the ending view absent from the record, or back as a new incarnation? */
bool dmring_view_has_left(const struct dmring_view_record *rec, u32 node);

/* Returns the number of hosts in the record that stay. */
u16 dmring_view_count_staying(const struct dmring_view_record *rec);

/* Returns the index of host @node in the view, or DMRING_VIEW_NONE. */
u16 dmring_view_index(const struct dmring_view *v, u32 node);

/* Returns -ESTALE if @inc contradicts the known incarnation of host @idx. @inc 0 always passes. */
int dmring_view_check_inc(const struct dmring_view *v, u16 idx, u64 inc, char *why);

/* Store the incarnation of host @idx if it was unknown. Call dmring_view_check_inc() first. */
void dmring_view_learn(struct dmring_view *v, u16 idx, u64 inc);

/* Returns -ENXIO if the host list in @h differs; the message names the first differing host. */
int dmring_view_same_hosts(const struct dmring_view *v, const struct dmring_hello *h,
			   char *why);

#endif /* _DMRING_CORE_VIEW_H */
