/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The voters of a table, and what a majority of them has on disk (sans-IO)
 *
 * A *keeper* stores the table in a file. A *voter* is a keeper that counts towards the majority.
 * The voters are part of the replicated state: all replicas make the same calls in the same order.
 *
 * A *position* is a place in the table's history: the version plus the number of changes of the
 * voters. Such a change does not raise the version. An *epoch* lasts from one restore of the table
 * to the next, and is named by its first version.
 */
#ifndef DMT_RULES_VOTERS_H
#define DMT_RULES_VOTERS_H

#include "../base/base.h"

#define DMT_GAPS	8

/* dmt_voter.flags */
#define DMT_VOTES	0x1U	/* is in the current set of voters */
#define DMT_VOTED	0x2U	/* is in the previous set, while the change is not durable */
#define DMT_PRESENT	0x4U	/* is running, and has joined the table */
#define DMT_PROMISED	0x8U	/* has recorded on its disk that this epoch exists */
#define DMT_SILENT	0x10U	/* stores the table without reporting it: the option "kept" */
#define DMT_ASYNC	0x20U	/* had the option nosync when it last joined */

/* dmt_voters.flags */
#define DMT_NOSYNC	0x1U	/* all voters have DMT_ASYNC: commits need not wait for disks */
#define DMT_ESTABLISHED	0x2U	/* a majority has DMT_PROMISED, so keepers may store the epoch */
#define DMT_READABLE	0x4U	/* the state that readers see will not be rolled back */
#define DMT_CONFIRMED	0x8U	/* no host had another table on disk when this one began */
#define DMT_AGREED	0x10U	/* DMT_READABLE will be set together with DMT_ESTABLISHED */
/* the table has had a commit, though a restore may have discarded it */
#define DMT_WRITTEN	0x20U

/**
 * struct dmt_voter - the keeper of one host
 * @error: the errno of its last attempt to write, or 0
 * @stored: the last position of this epoch that it has reported, or 0
 */
struct dmt_voter {
	__u32 node;
	__u16 flags;
	__u16 error;
	__u64 stored;
};

/* A restore took the state of version @resumed, and continued at version @began. */
struct dmt_gap {
	__u64 resumed;
	__u64 began;
};

/**
 * struct dmt_voters - the keepers of a table
 * @born: the table's first epoch, which identifies the table. It is 0 if the table has passed
 *        through a backup, a file of format 1 or the option "kept", which do not store it
 * @began: the current epoch
 * @salvaged: the version at which acknowledged commits may last have been lost
 * @changes: how often the set of voters or DMT_NOSYNC has changed in this epoch
 * @joint_at: the position of a change of the voters that is not durable yet, or 0
 * @nosync_at: the position at which DMT_NOSYNC was set; the flag applies once that is durable
 * @durable: a majority has stored this position
 * @hosts: the number of hosts of the ring, as seen by the last keeper that joined
 * @gap: the most recent restores, newest first; unused elements are zero
 */
struct dmt_voters {
	__u64 born;
	__u64 began;
	__u64 salvaged;
	__u64 changes;
	__u64 joint_at;
	__u64 nosync_at;
	__u64 durable;
	__u32 flags;
	__u16 hosts;
	__u16 count;
	struct dmt_gap gap[DMT_GAPS];
	struct dmt_voter voter[DMRING_HOSTS_MAX];
};

static inline struct dmt_voter *dmt_voter_at(const struct dmt_voters *v, size_t i)
{
	return i < v->count ? (struct dmt_voter *)&v->voter[i] : NULL;
}

#define dmt_for_each_voter(k, v)	for (size_t i_ = 0; ((k) = dmt_voter_at(v, i_)); i_++)

/* Returns the size of @v without the unused elements of its array of voters. */
static inline size_t dmt_voters_size(const struct dmt_voters *v)
{
	return offsetof(struct dmt_voters, voter) + v->count * sizeof(*v->voter);
}

static inline __u64 dmt_position(const struct dmt_voters *v, __u64 version)
{
	return version + v->changes;
}

static inline unsigned int dmt_majority(unsigned int count)
{
	return count / 2 + 1;
}

const struct dmt_voter *dmt_voters_find(const struct dmt_voters *v, __u32 node);
/* Returns the number of keepers that have all of @flags. */
unsigned int dmt_voters_count(const struct dmt_voters *v, unsigned int flags);
/* Does a commit stay invisible until it is durable? */
bool dmt_voters_wait_for_disks(const struct dmt_voters *v);
/* Returns the position up to which readers may see the table. */
__u64 dmt_voters_visible(const struct dmt_voters *v);
/* Returns 0 if commits can become durable. -EROFS: disks fail; -EHOSTDOWN: keepers are missing. */
int dmt_voters_stall(const struct dmt_voters *v);

/* Initializes @v for a table that was stored without voters; see @born. */
void dmt_voters_from_origin(struct dmt_voters *v, const struct dmring_table_origin *origin);
/* Sets @flags in the keeper on @node. An unknown keeper is added to the list if there is room. */
void dmt_voters_add(struct dmt_voters *v, __u32 node, unsigned int flags);
/* Marks all keepers as absent. The caller then adds DMT_PRESENT to those that are running. */
void dmt_voters_clear_presence(struct dmt_voters *v);
/*
 * Records that @keeper has joined the table at @version. The keeper's flags are DMT_ASYNC or 0.
 * @stored are the voters in the keeper's file, or NULL if that file is not of this table.
 */
void dmt_voters_join(struct dmt_voters *v, __u64 version, const struct dmt_voter *keeper,
		     const struct dmt_voters *stored, unsigned int hosts);
/*
 * Applies a keeper's @report on the epoch @began, while the table is at @version. A report with the
 * position 0 says only that the keeper has recorded that the epoch exists.
 */
void dmt_voters_stored(struct dmt_voters *v, __u64 version, __u64 began,
		       const struct dmt_voter *report);
/* Removes a voter permanently. -ENOENT; -EBUSY: it is running or the last one; -EAGAIN */
int dmt_voters_forget(struct dmt_voters *v, __u64 version, __u32 node);

void dmt_voters_write(struct dmt_buf *b, const struct dmt_voters *v);
/* Returns false if the data are malformed or truncated. Truncated data also set r->bad. */
bool dmt_voters_read(struct dmt_reader *r, struct dmt_voters *v);

#endif /* DMT_RULES_VOTERS_H */
