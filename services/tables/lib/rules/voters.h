/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: which keepers count, and what a majority of them has on disk
 *
 * Sans-IO. This is part of the replicated state: all replicas make the same calls in one order.
 *
 * A *mark* is a position in the table's history: its version plus the number of changes of the
 * voters. Those changes cannot take a version, because replicas of older libraries do not see them.
 * An *epoch* lasts from one restore to the next, and is named by its first version.
 */
#ifndef LIBDMRING_TABLE_RULES_VOTERS_H
#define LIBDMRING_TABLE_RULES_VOTERS_H

#include "../base/bytes.h"

#define DMT_GAPS	8

/* dmt_voter.flags */
#define DMT_VOTES	0x1U	/* a member of the current set */
#define DMT_VOTED	0x2U	/* a member of the previous set, while a change is not durable */
#define DMT_PRESENT	0x4U	/* its keeper has a session */
#define DMT_PROMISED	0x8U	/* has stored that this epoch exists */
#define DMT_SILENT	0x10U	/* stores the table without reporting it, as older keepers do */
#define DMT_ASYNC	0x20U	/* had the option nosync when it last joined */

/* dmt_voters.flags */
#define DMT_NOSYNC	0x1U	/* all voters have DMT_ASYNC: commits need not wait for disks */
#define DMT_ESTABLISHED	0x2U	/* a majority has promised, so keepers may store this epoch */
#define DMT_READABLE	0x4U	/* the published step will not be rolled back */
#define DMT_CONFIRMED	0x8U	/* no host had another table on disk when this one began */
#define DMT_AGREED	0x10U	/* readable as soon as it is established */
#define DMT_WRITTEN	0x20U	/* a restore has seen a commit, and may have discarded it */

/**
 * struct dmt_voter - the keeper of one host
 * @error: the errno of its last attempt to write, or 0
 * @stored: the last mark of this epoch that it has reported, or 0
 */
struct dmt_voter {
	__u32 node;
	__u16 flags;
	__u16 error;
	__u64 stored;
};

/* A restore has skipped the versions between these two. */
struct dmt_gap {
	__u64 resumed;
	__u64 began;
};

/**
 * struct dmt_voters - the keepers of a table
 * @born: the table's first epoch, which identifies it; 0 if a backup or an older library lost that
 * @began: the current epoch
 * @salvaged: the version at which acknowledged commits may last have been left behind
 * @changes: of the voters and of DMT_NOSYNC, in this epoch
 * @joint_at: the mark of the change that is not durable yet, or 0
 * @nosync_at: the mark at which DMT_NOSYNC was set; it takes effect when that is durable
 * @durable: a majority has stored this mark
 * @hosts: of the ring, as the last keeper to join saw it
 * @gap: newest first; unused ones are zero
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

/* The bytes that are in use */
static inline size_t dmt_voters_size(const struct dmt_voters *v)
{
	return offsetof(struct dmt_voters, voter) + v->count * sizeof(*v->voter);
}

static inline __u64 dmt_mark(const struct dmt_voters *v, __u64 version)
{
	return version + v->changes;
}

static inline unsigned int dmt_majority(unsigned int count)
{
	return count / 2 + 1;
}

const struct dmt_voter *dmt_voters_find(const struct dmt_voters *v, __u32 node);
/* The number of keepers that have all of @flags */
unsigned int dmt_voters_count(const struct dmt_voters *v, unsigned int flags);
/* Readers may see the table up to this mark. */
__u64 dmt_voters_visible(const struct dmt_voters *v);
/* Why no commit can become durable now: -EROFS disks fail, -EHOSTDOWN keepers are missing; or 0 */
int dmt_voters_stall(const struct dmt_voters *v);

/* For a table from a library that has no voters */
void dmt_voters_from_origin(struct dmt_voters *v, const struct dmring_table_origin *origin);
/* Such a table, at @version, gets the voters back that it had in the @known state. */
void dmt_voters_recall(struct dmt_voters *v, __u64 version, const struct dmt_voters *known);
/* Add @flags to the keeper on @node, which is added if there is room */
void dmt_voters_add(struct dmt_voters *v, __u32 node, unsigned int flags);
/* All keepers count as absent, until they are added again. */
void dmt_voters_clear_presence(struct dmt_voters *v);
/*
 * @keeper joins while the table has @version. Its flags are DMT_ASYNC or 0.
 * @stored: the voters in its file if that is of this table, or NULL
 */
void dmt_voters_join(struct dmt_voters *v, __u64 version, const struct dmt_voter *keeper,
		     const struct dmt_voters *stored, unsigned int hosts);
/* A keeper reports on the epoch @began, while the table has @version. A mark of 0 is a promise. */
void dmt_voters_stored(struct dmt_voters *v, __u64 version, __u64 began,
		       const struct dmt_voter *report);
/* The keeper on @node runs an older library, which never reports. It no longer counts. */
void dmt_voters_downgrade(struct dmt_voters *v, __u64 version, __u32 node);
/* Remove a voter for good. -ENOENT; -EBUSY: it is present, or the last one */
int dmt_voters_forget(struct dmt_voters *v, __u64 version, __u32 node);

void dmt_voters_write(struct dmt_buf *b, const struct dmt_voters *v);
/* False if it is malformed or cut off; the latter sets r->bad */
bool dmt_voters_read(struct dmt_reader *r, struct dmt_voters *v);

#endif /* LIBDMRING_TABLE_RULES_VOTERS_H */
