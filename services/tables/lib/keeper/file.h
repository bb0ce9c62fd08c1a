/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: a keeper's file, a snapshot followed by a log of commits. The format is in
 * Documentation/internals/table-protocol.rst.
 *
 * One thread at a time may use a file. Functions return 0, or -errno with a message in @why.
 */
#ifndef LIBDMRING_TABLE_KEEPER_FILE_H
#define LIBDMRING_TABLE_KEEPER_FILE_H

#include <limits.h>

#include "../state/stream.h"

#define DMT_FILE_MAGIC	"dmring table 2\n"
#define DMT_FILE_HEADER	512	/* bytes; one sector, so that it is replaced atomically */
#define DMT_BLOCK_HEAD	16	/* bytes */
#define DMT_BLOCK_SIZE	65536	/* bytes, plus one record at most */
#define DMT_BLOCK_COMMITS 0x1U

/**
 * struct dmt_extent - a file up to the end of a block
 * @last: where that block begins
 * @sum: its checksum, which covers the earlier ones too
 */
struct dmt_extent {
	int fd;
	__u64 length;
	__u64 last;
	__u64 sum;
};

/**
 * struct dmt_file - an open file
 * @name: of the table
 * @synced: up to the last commit
 * @size: of the file, which has only zeros after that, unless @tail is set
 * @tail: there may be other bytes after the last commit
 * @cut: when it was loaded, it ended in the middle of a block
 * @in_header: the length that the header vouches for
 * @open: what is being written; the descriptor is another one during a rewrite
 * @floor_fd: of the floor, from its last synced write; or -1
 * @block: the block that is being filled, with its head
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

/* A writer creates a missing file, and locks it. dmt_file_close() is due after a failure, too. */
int dmt_file_open(struct dmt_file *f, const char *path, const char *name, bool write);
void dmt_file_close(struct dmt_file *f);
/* Sets the message; NULL selects the text of @error */
int dmt_file_fail(struct dmt_file *f, int error, const char *why);
/* The checksum of the block at @head, after a block with the checksum @before */
__u64 dmt_block_sum(const __u8 *head, size_t len, __u64 before);
/* Was it deleted, replaced, cut or overwritten by somebody else? */
bool dmt_file_is_lost(const struct dmt_file *f);

/* A commit is one call of begin, any number of add, and one of end. A failure cancels it. */
int dmt_file_begin(struct dmt_file *f, bool rewrite);
int dmt_file_add(struct dmt_file *f, struct dmt_encoder *enc);
/* A rewrite renames the old file to @aside, unless that is NULL. */
int dmt_file_end(struct dmt_file *f, const struct dmt_step *step, const struct dmt_voters *voters,
		 const char *aside);
/* Record the length in the header, so that a shorter file counts as damaged */
int dmt_file_settle(struct dmt_file *f);
int dmt_sync_directory(const char *path);

/* read.c: an empty file leaves @s empty. -EBADMSG: it is damaged; -EINVAL: it is something else. */
int dmt_file_load(struct dmt_file *f, struct dmt_state *s);

#endif /* LIBDMRING_TABLE_KEEPER_FILE_H */
