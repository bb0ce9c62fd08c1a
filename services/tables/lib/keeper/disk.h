/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A keeper's disk thread
 *
 * The replica offers each new state of the table to this thread. The thread stores all changes
 * since its last write in one commit, and reports that on the ring. A slow disk therefore delays
 * neither the ring nor the host's readers. The thread writes again only when its report has been
 * delivered, so a busy ring gets fewer reports, each for more transactions.
 */
#ifndef DMT_KEEPER_DISK_H
#define DMT_KEEPER_DISK_H

#include <limits.h>

#include "../ring/link.h"
#include "../state/state.h"

/*
 * A keeper's table file: a snapshot followed by a log of commits. The format is in
 * Documentation/internals/table-protocol.rst.
 *
 * One thread at a time may use a file. Functions return 0, or -errno with a message in @why.
 */

#define DMT_FILE_MAGIC	"dmring table 2\n"
#define DMT_FILE_HEADER	512	/* bytes; one sector, so that it is replaced atomically */
#define DMT_CLOCK_SIZE	24	/* bytes of the header for the file's clock */
#define DMT_BLOCK_HEAD	16	/* bytes */
#define DMT_BLOCK_SIZE	65536	/* bytes, plus one record at most */
#define DMT_BLOCK_COMMITS 0x1U

/**
 * struct dmt_extent - the part of a file from its start to the end of a block
 * @last: the offset of that last block
 * @sum: the checksum of that block, which also covers all earlier blocks
 */
struct dmt_extent {
	int fd;
	__u64 length;
	__u64 last;
	__u64 sum;
};

/**
 * struct dmt_file - an open file
 * @name: the name of the table
 * @synced: the part up to the end of the last complete commit
 * @size: the size of the file. Only zeros follow @synced, unless @tail is set
 * @tail: bytes of an unfinished commit may follow @synced
 * @cut: the file ended in the middle of a block when it was loaded
 * @in_header: the length that the header records; a shorter file is damaged
 * @open: the part written so far, with the current commit; in a rewrite, it is of the new file
 * @clock_shift: the file's own clock minus CLOCK_BOOTTIME (ms). Its times of expiry are by that
 *               clock, which starts as the wall clock, but does not follow its steps
 * @written_at: when the loaded file's clock was last recorded, by CLOCK_BOOTTIME (ms), or 0. What
 *              had expired then has expired, whatever the wall clock did; invariant after loading
 * @floor_fd: the descriptor of the floor file, or -1
 * @block: the block that is being filled, including its header
 */
struct dmt_file {
	char path[PATH_MAX];
	char name[DMRING_NAME_SIZE];
	struct dmt_extent synced;
	__u64 size;
	bool tail;
	bool cut;
	__u64 in_header;
	struct dmt_extent open;
	__u64 clock_shift;
	__u64 written_at;
	int floor_fd;
	struct dmt_buf block;
	char why[128];
};

/* With @write, creates a missing file and locks it. Call dmt_file_close() even after a failure. */
int dmt_file_open(struct dmt_file *f, const char *path, const char *name, bool write);
void dmt_file_close(struct dmt_file *f);
/* Is there no file at @path? A file that cannot be examined is not missing. */
bool dmt_file_is_missing(const char *path);
/* Returns a number that changes with the file at @path; 0 if that is missing or empty. */
__u64 dmt_file_signature(const char *path);
/* Sets f->why to @why, or to the description of @error if @why is NULL. Returns @error. */
int dmt_file_fail(struct dmt_file *f, int error, const char *why);
/* Returns the checksum of the block at @head. @before is the checksum of the previous block. */
__u64 dmt_block_sum(const __u8 *head, size_t len, __u64 before);
/* Returns true if somebody else has deleted, replaced, truncated or overwritten the file. */
bool dmt_file_is_lost(const struct dmt_file *f);
/* Returns true if its path names another file that is not empty, as after a mount. */
bool dmt_file_is_replaced(const struct dmt_file *f);
/* Removes an unfinished commit, with which the file would be rejected as a backup. */
int dmt_file_trim(struct dmt_file *f);

/*
 * To commit, call dmt_file_begin(), dmt_file_add() as needed, and dmt_file_end(). Errors cancel it.
 */
int dmt_file_begin(struct dmt_file *f, bool rewrite);
int dmt_file_add(struct dmt_file *f, struct dmt_encoder *enc);
/* A rewrite renames the old file to @aside, unless that is NULL. */
int dmt_file_end(struct dmt_file *f, const struct dmt_revision *rev,
		 const struct dmt_voters *voters, const char *aside);
/* Records the current length in the header, so that a shorter file is recognized as damaged. */
int dmt_file_settle(struct dmt_file *f);
/* Records the current time in the header of a settled file, without a sync. */
int dmt_file_stamp(struct dmt_file *f);
int dmt_sync_directory(const char *path);
/* Makes sure that what is read from @fd is on the disk. Returns 0 or -errno. */
int dmt_sync_before_reading(int fd, const char *path);

/* read.c: an empty file leaves @s empty. -EBADMSG: damaged; -EINVAL: not a file of this table */
int dmt_file_load(struct dmt_file *f, struct dmt_state *s);
/* Reads only the header. The errors are the same, but an empty file counts as damaged. */
int dmt_file_check_header(struct dmt_file *f);

#define DMT_FLOOR_SUFFIX	".floor"

/* floor.c: the floor file beside @f, which reveals a lost or outdated table file */
int dmt_floor_read(struct dmt_file *f, struct dmt_floor *floor);
/* Without @sync, the new floor survives a crash of the keeper, but perhaps not a power failure. */
int dmt_floor_write(struct dmt_file *f, const struct dmt_floor *floor, bool sync);

/* The disk thread */

/* A state of the table. @store is the ID of the struct dmt_store that holds @snapshot, or 0. */
struct dmt_offer {
	struct dmt_snapshot snapshot;
	__u64 store;
	struct dmt_voters voters;
};

/**
 * struct dmt_disk - a keeper's file and its thread
 * @link: invariant, as are the fields down to @thread
 * @path: of the file, as the program has given it
 * @lock: protects the fields down to @flags. Only the disk thread changes @floor; it reads @stored
 *        and @floor without the lock
 * @offer: the replica's latest state
 * @session: the session in whose name to report; 0 while the replica does not have the table
 * @due: @offer has not been stored, or a report has not been sent
 * @in_flight: the ring has not delivered the last report yet
 * @busy: the disk thread is writing, without the lock
 * @stored: the state that the file holds
 * @unsaved: the last state of a superseded table, if the file lacks it. Once it is set, only the
 *           disk thread changes it
 * @flags: DMT_DAMAGED or DMT_OUTDATED, if that describes the file
 * @file: this and all further fields belong to the disk thread
 * @is_open: @file is open. A missing file of a stored table is created only for a copy
 * @loaded: dmt_file_signature() when the file was last loaded
 * @seen: the same when the thread last looked for the file
 * @taken: the disk thread's copy of @offer, which it is storing
 * @rewrite_at: the length (bytes) at which the file is compacted by writing a new one
 * @stamped_shift: dmt_clock_shift() at the last check of the time in the file's header
 * @shrink_at: the earliest time of the next attempt to shrink the file (ns)
 * @floor_unsynced: the floor has been written since its last sync
 * @error: the result of the last attempt to write
 * @settle_at: when to sync the file's header and the floor file next (ns)
 * @may_have_backups: superseded copies of the file may exist
 * @notice: announces them; see dmt_notice_show()
 */
struct dmt_disk {
	struct dmt_link *link;
	char path[PATH_MAX];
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
	struct dmt_offer unsaved;
	struct dmt_floor floor;
	__u32 flags;

	struct dmt_file file;
	bool is_open;
	__u64 loaded;
	__u64 seen;
	struct dmt_offer taken;
	__u64 rewrite_at;
	__u64 stamped_shift;
	__u64 shrink_at;
	bool floor_unsynced;
	int error;
	__u64 settle_at;
	bool may_have_backups;
	struct dmring *notice;
	char logged[PATH_MAX + 2 * DMT_WHY_SIZE];
};

/*
 * Loads @kept, which the program stores itself, into the empty @s. Failures set the error message.
 */
int dmt_load_kept(struct dmt_state *s, const struct dmring_table_kept *kept);

/* Loads o->file, or o->kept in its place, and starts the thread. Failures set the error message. */
int dmt_disk_open(struct dmt_disk **d, struct dmt_link *link, const struct dmring_table_opts *o);
/* Stores the last offer and frees @d. Returns -errno with an error message if that write fails. */
int dmt_disk_close(struct dmt_disk *d);

/*
 * For the replica's thread, as are the next six: offers @s, to be reported in the name of
 * @session.
 */
void dmt_disk_offer(struct dmt_disk *d, const struct dmt_state *s, __u64 session);
/* The ring has delivered this keeper's report, so the disk thread may write the next offer. */
void dmt_disk_reported(struct dmt_disk *d);
/* Stops the reports. After this call, dmt_disk_bid() covers everything that was reported. */
void dmt_disk_withdraw(struct dmt_disk *d);
/*
 * Describes the file for a restore: sets *@snapshot, and all of @bid except the session and node.
 */
void dmt_disk_bid(struct dmt_disk *d, struct dmt_bid *bid, struct dmt_snapshot *snapshot);
/* Returns the record that the files prove: a floor file remembers a table file that is gone. */
__u64 dmt_disk_record(struct dmt_disk *d);
/* @s was restored from @snapshot. If the file holds that snapshot, the thread can append to it. */
void dmt_disk_resume(struct dmt_disk *d, struct dmt_snapshot snapshot, const struct dmt_state *s);
/* Call this before the first offer of @s, which may be a different table than the last offer. */
void dmt_disk_switch(struct dmt_disk *d, const struct dmt_state *s);

/* log.c: passes a message to the program, unless it repeats the last one. */
void dmt_disk_log(struct dmt_disk *d, const char *fmt, ...) __attribute((format(printf, 2, 3)));

/* load.c: loads o->file, or o->kept in its place, before the thread starts. Sets the message. */
int dmt_disk_load(struct dmt_disk *d, const struct dmring_table_opts *o);
/* For the disk thread, while d->stored is empty: loads a file that has appeared or changed. */
void dmt_disk_look_for_file(struct dmt_disk *d);
/* For the disk thread: opens or creates the file, and loads it. Errors are in d->file.why. */
int dmt_disk_reopen(struct dmt_disk *d);
/* The same before a write, if the file is not open, or has appeared since it was found empty */
int dmt_disk_prepare_file(struct dmt_disk *d);

/* save.c, for the disk thread */
void dmt_offer_copy(struct dmt_offer *to, const struct dmt_offer *from);
void dmt_disk_describe_locked(const struct dmt_disk *d, struct dmt_bid *bid);
/* Stores d->taken if the rules allow that yet. @settle: also sync the header and the floor file. */
int dmt_disk_save(struct dmt_disk *d, bool settle);
/* Stores d->unsaved, so that the file is complete when it becomes a backup. */
int dmt_disk_complete(struct dmt_disk *d);

/*
 * data-loss.c: returns true if @live lacks a write or a deletion that @old got after the version
 * @shared. Leases and expired entries do not count. @name is the name of the table.
 */
bool dmt_loses_data(const char *name, const struct dmt_revision *old,
		    const struct dmt_revision *live, __u64 shared);

/* superseded.c, for the disk thread: updates d->notice and d->may_have_backups. */
void dmt_disk_announce_backups(struct dmt_disk *d);

#endif /* DMT_KEEPER_DISK_H */
