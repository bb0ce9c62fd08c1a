/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: a keeper's disk thread
 *
 * It stores all that the replica has offered since the last write in one commit, and reports that
 * on the ring. A slow disk therefore delays neither the ring nor the host's readers. It writes
 * again when that report has been delivered, so a busy ring gets fewer reports, of larger groups.
 */
#ifndef LIBDMRING_TABLE_KEEPER_DISK_H
#define LIBDMRING_TABLE_KEEPER_DISK_H

#include "../ring/link.h"
#include "floor.h"

/* A state of a table. @store: the ID of the store that it is in, or 0 */
struct dmt_offer {
	struct dmt_snapshot snapshot;
	__u64 store;
	struct dmt_voters voters;
};

/**
 * struct dmt_disk - a keeper's file and its thread
 * @link: invariant, like all down to @thread
 * @lock: protects all down to @flags. The thread reads @stored and @floor without it.
 * @offer: the replica's latest state
 * @session: in which to report; 0 while the replica is not live
 * @due: @offer needs to be stored, or a report to be sent
 * @in_flight: the last report has not been delivered
 * @busy: the thread is working
 * @stored: what the file has
 * @flags: DMT_DAMAGED and DMT_OUTDATED
 * @file: belongs to the thread, like all the following
 * @taken: the offer that it is working on
 * @rewrite_at: the length (bytes) at which the file is compacted
 * @floor_unsynced: the floor has been written since its last sync
 * @error: of the last attempt to write, or 0
 * @settle_at: when to bring the header and the floor up to date (ns)
 */
struct dmt_disk {
	struct dmt_link *link;
	void (*log)(const char *text, void *arg);
	void *log_arg;
	pthread_t thread;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct dmt_offer offer;
	__u64 session;
	bool due;
	bool in_flight;
	bool busy;
	bool stop;
	struct dmt_offer stored;
	struct dmt_floor floor;
	__u32 flags;

	struct dmt_file file;
	struct dmt_offer taken;
	__u64 rewrite_at;
	bool floor_unsynced;
	int error;
	__u64 settle_at;
	char logged[PATH_MAX + 2 * DMT_WHY_SIZE];
};

/* Load what a program has stored by itself into the empty @s. 0, or -errno and a message */
int dmt_load_kept(struct dmt_state *s, const struct dmring_table_kept *kept);

/* Load o->file, or o->kept in its place, and start the thread. 0, or -errno and a message */
int dmt_disk_open(struct dmt_disk **d, struct dmt_link *link, const struct dmring_table_opts *o);
/* Store the last offer and free @d. -errno and a message if the file lacks it */
int dmt_disk_close(struct dmt_disk *d);

/* The replica's thread. Offer the live state @s, and report in @session */
void dmt_disk_offer(struct dmt_disk *d, const struct dmt_state *s, __u64 session);
/* A report of this keeper has been delivered. The next offer may be written. */
void dmt_disk_reported(struct dmt_disk *d);
/* End the reports. A later bid includes all that was reported. */
void dmt_disk_withdraw(struct dmt_disk *d);
/* What the file has. Sets all of @bid except the session and the node. */
void dmt_disk_bid(struct dmt_disk *d, struct dmt_bid *bid, struct dmt_snapshot *snapshot);
/* @s was founded with @snapshot. If the file still has that, it need not be rewritten. */
void dmt_disk_resume(struct dmt_disk *d, struct dmt_snapshot snapshot, const struct dmt_state *s);

/* save.c, for the thread */
void dmt_disk_log(struct dmt_disk *d, const char *fmt, ...) __attribute((format(printf, 2, 3)));
void dmt_offer_copy(struct dmt_offer *to, const struct dmt_offer *from);
void dmt_disk_describe_locked(const struct dmt_disk *d, struct dmt_bid *bid);
/* Store as much of d->taken as may be stored. @settle: also what only speeds up a restore */
int dmt_disk_save(struct dmt_disk *d, bool settle);

#endif /* LIBDMRING_TABLE_KEEPER_DISK_H */
