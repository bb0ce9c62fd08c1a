/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ringctl key: new keys, and the rotation of a ring's key
 *
 * A host sends with the first key of its file, and accepts both. Each step is run on all hosts:
 *
 *	(old) --add--> (old, new) --switch--> (new, old) --retire--> (new)
 *
 * A comment in the file names the new key, so a repeated step changes nothing. Functions that
 * return int report their own errors and return an enum exit_status, unless noted.
 */
#ifndef CTL_KEY_KEY_H
#define CTL_KEY_KEY_H

#include <limits.h>
#include <stdbool.h>

#include "common/cli/args.h"
#include "common/util/key-file.h"

/**
 * struct key_state - the contents of a key file
 * @keys: the keys
 * @new_id: the ID of the new key during a rotation, else 0
 * @comments: the user's comments, as lines
 */
struct key_state {
	struct key_file keys;
	__u32 new_id;
	char comments[KEY_FILE_MAX + 2];
};

/**
 * struct key_ids - the keys of a host; an unknown ID is 0
 * @uses: the key that it sends with
 * @other: its second key, or @uses again if it has none
 */
struct key_ids {
	__u32 uses;
	__u32 other;
};

static inline struct key_ids key_ids_of(const struct key_file *f)
{
	return (struct key_ids){ key_file_id(f->key[0]), key_file_id(f->key[f->count - 1]) };
}

static inline bool key_ids_have(struct key_ids ids, __u32 id)
{
	return ids.uses == id || ids.other == id;
}

/*
 * file.c: Reading and replacing a key file. @path has no symbolic links.
 */

/* Returns a descriptor that keeps other commands from changing the file, or -1. */
int key_state_lock(const char *path);

int key_state_read(struct key_state *s, const char *path);

/* Replaces the file atomically, and keeps its owner and permissions. @lock is its lock. */
int key_state_write(const struct key_state *s, const char *path, int lock);

/*
 * hosts.c: What ringd knows about the keys of all hosts
 */

/* Finds the one key file of ringd's rings. */
int key_hosts_find_file(char path[PATH_MAX]);

/**
 * struct key_change - a change of this host's keys
 * @path: the key file
 * @from: the keys in that file
 * @to: the keys after the change
 * @new_id: the new key of the rotation, or 0
 * @force: hosts whose keys are unknown do not prevent it
 */
struct key_change {
	const char *path;
	struct key_ids from;
	struct key_ids to;
	__u32 new_id;
	bool force;
};

/* Would all hosts still accept each other? If not, @why (ERRMSG_SIZE bytes) has the reason. */
bool key_hosts_allow(const struct key_change *c, char *why);

/* Makes ringd read the file @path, if it uses that file. */
int key_hosts_reload(const char *path);

int key_hosts_show(struct args *w);

/*
 * rotate.c: The steps
 */

extern const struct arg_spec key_add_options[];
extern const struct arg_spec key_step_options[];

int key_add(struct args *w);
int key_switch(struct args *w);
int key_retire(struct args *w);
int key_cancel(struct args *w);

#endif /* CTL_KEY_KEY_H */
