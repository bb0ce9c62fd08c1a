/* SPDX-License-Identifier: GPL-2.0-only */
/* Trimming: returning the pages of a member's idle staging area and large input space */
#ifndef HOST_SERVER_TRIM_H
#define HOST_SERVER_TRIM_H

#include <linux/dmring.h>

#include "shim/task.h"

/**
 * struct trimmer - the large areas of one member; initialize it with zeros
 * @user: the user page, or NULL until it is mapped, like the next two
 * @kernel: the kernel page
 * @input: the large input space
 * @staging: a staging area that has pages to return, or NULL
 * @staging_size: its size
 * @has_staged: it was used in this period
 * @claim: in_claim at the start of this period
 * @trimmed_at: in_head when the input space was last trimmed
 * @task: exists only while there is something to trim, so an idle member causes no wake-ups
 */
struct trimmer {
	struct dmring_user_page *user;
	const struct dmring_kernel_page *kernel;
	const void *input;
	const void *staging;
	size_t staging_size;
	bool has_staged;
	u64 claim;
	u64 trimmed_at;
	struct task_struct *task;
};

/* @offset: DMRING_MAP_* */
void trim_note_mapping(struct trimmer *t, u64 offset, void *start);
/* An ioctl has finished with the buffer in @staging. Call this before the reply. */
void trim_note_staged(struct trimmer *t, const void *staging, size_t size);
/* Call this before @staging is freed. */
void trim_forget_staging(struct trimmer *t, const void *staging);

/* Call this after each request. A member that sends rings at least once in each clock tick. */
void trim_schedule(struct trimmer *t);
/* Call this before the slot is freed. It may sleep. */
void trim_stop(struct trimmer *t);

#endif /* HOST_SERVER_TRIM_H */
