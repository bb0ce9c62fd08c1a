/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The netlink requests that change the kernel's rings into those of a configuration file
 */
#ifndef COMMON_CONF_PLAN_H
#define COMMON_CONF_PLAN_H

#include <linux/dmring.h>
#include "common/text/origin.h"

struct nlattr;
struct nlmsghdr;
struct ring;
struct rings;

/**
 * struct step - one request to the kernel
 * @next: the following step
 * @prev: the preceding step
 * @act: the request, or NULL if the step only has a rollback or a description
 * @undo: the request that rolls it back, or NULL
 * @text: description of the change for the user, or NULL
 * @listen: address that this host needs for the request, or NULL; owned by the desired ring
 * @line: of the file that causes the step; 0 for something that the file no longer has
 */
struct step {
	struct step *next;
	struct step *prev;
	struct nlmsghdr *act;
	struct nlmsghdr *undo;
	char *text;
	const struct nlattr *listen;
	unsigned int line;
};

/**
 * struct plan - initialize with zeros
 * @first: its steps
 * @last: the last step
 * @removed: the first entry that the file no longer has, as in "peer fleet node 3", or ""
 */
struct plan {
	struct step *first;
	struct step *last;
	char removed[3 * DMRING_NAME_SIZE];
};

/*
 * Plans the steps from @have to @want. @from is the file's name in the kernel, @path its name in
 * messages. Logs each change that is impossible, and then returns STATUS_FAILED.
 */
int plan_up(struct plan *p, const struct rings *want, const struct rings *have, const char *from,
	    const char *path);

/* Plans the deletion of everything that the file names or has created. */
void plan_down(struct plan *p, const struct rings *named, const struct rings *have,
	       const char *from);

/* Plans the deletion of one ring. The rollback creates it with all its parts. */
void plan_delete_ring(struct plan *p, const struct ring *have);

/* Plans only the rollback that restores the reservations and groups that were made by hand. */
void plan_keep_manual(struct plan *p, const struct ring *have);

void plan_free(struct plan *p);

/*
 * desired.c: The rings and peers that a configuration file asks for
 */

#define ORIGIN_SIZE	8192	/* bytes: two concatenated paths */

struct conf;
struct conf_ring;

/*
 * Writes the name under which the kernel records the file at @path into @from (ORIGIN_SIZE bytes).
 * Logs errors and returns an enum exit_status.
 */
int desired_origin(const char *path, char *from);

/* Adds one ring of the file, with all its addresses resolved, to @r. */
void desired_add_ring(const struct conf_ring *conf, const char *from, struct rings *r);

/*
 * Adds the rings and peers of @f to @r, and marks them as coming from @from.
 * Rejects every error that can be found without the kernel. Lookups are retried until @retry_until.
 * Logs errors and returns an enum exit_status.
 */
int desired_add_all(struct conf *f, const char *from, __s64 retry_until, struct rings *r);

/* Reads only the names, for "ringctl down": see conf_read_names(). */
int desired_read_names(const char *path, struct rings *r);

#endif /* COMMON_CONF_PLAN_H */
