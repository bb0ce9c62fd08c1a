/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A keeper's table file: a snapshot followed by a log of commits. The format is in
 * Documentation/internals/table-protocol.rst.
 *
 * One thread at a time may use a file. Functions return 0, or -errno with a message in @why.
 */
#ifndef DMT_KEEPER_FILE_H
#define DMT_KEEPER_FILE_H

#include <limits.h>

#include "../state/stream.h"

#define DMT_FILE_MAGIC	"dmring table 2\n"
#define DMT_FILE_HEADER	512	/* bytes; one sector, so that it is replaced atomically */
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
	int floor_fd;
	struct dmt_buf block;
	char why[128];
};

/* With @write, creates a missing file and locks it. Call dmt_file_close() even after a failure. */
int dmt_file_open(struct dmt_file *f, const char *path, const char *name, bool write);
void dmt_file_close(struct dmt_file *f);
/* Sets f->why to @why, or to the description of @error if @why is NULL. Returns @error. */
int dmt_file_fail(struct dmt_file *f, int error, const char *why);
/* Returns the checksum of the block at @head. @before is the checksum of the previous block. */
__u64 dmt_block_sum(const __u8 *head, size_t len, __u64 before);
/* Returns true if somebody else has deleted, replaced, truncated or overwritten the file. */
bool dmt_file_is_lost(const struct dmt_file *f);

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
int dmt_sync_directory(const char *path);

/* read.c: an empty file leaves @s empty. -EBADMSG: damaged; -EINVAL: not a file of this table */
int dmt_file_load(struct dmt_file *f, struct dmt_state *s);

#define DMT_FLOOR_SUFFIX	".floor"

/* floor.c: the floor file beside @f, which reveals a lost or outdated table file */
int dmt_floor_read(struct dmt_file *f, struct dmt_floor *floor);
/* Without @sync, the new floor survives a crash of the keeper, but perhaps not a power failure. */
int dmt_floor_write(struct dmt_file *f, const struct dmt_floor *floor, bool sync);

#endif /* DMT_KEEPER_FILE_H */
