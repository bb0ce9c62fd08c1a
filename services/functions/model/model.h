/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decoded snapshot of the functions' table. An entry is decoded once, when it changes.
 *
 * One thread owns every structure, and times are in seconds (see common/ev/base.h).
 */
#ifndef FUNCTIONS_MODEL_MODEL_H
#define FUNCTIONS_MODEL_MODEL_H

#include <dmring_table.h>

#include "schema.h"

/**
 * struct entry - one table entry, valid until a model_update() changes it
 * @value: a JSON object; empty if the stored value is not an object
 * @owner: the session that owns the entry, if it is a lease
 * @orphaned: for a lock: when this process first saw it without its holder, or 0
 *
 * The prefix of @key selects the member of the union.
 */
struct entry {
	char *key;
	struct json_object *value;
	__u64 version;
	__u64 owner;
	double orphaned;
	union {
		struct table_format format;
		struct function_spec function;
		struct revision revision;
		struct placement placement;
		struct host_info host;
		struct instance_status status;
		struct lock_info lock;
		struct alert alert;
		struct rebalance rebalance;
	};
};

/**
 * struct model - the snapshot; initialize with zeros and @table
 * @changed: optional; called for each change after the first update. @old is NULL for a new entry,
 *           @new is NULL for a deleted one
 * @snapshot: the read transaction that @entries reflect
 */
struct model {
	struct dmring_table *table;
	void (*changed)(const char *key, const struct entry *old, const struct entry *new);
	struct dmring_txn *snapshot;
	GTree *entries;
};

/* Catches up with the replica. An error of dmring_table_begin() leaves the model unchanged. */
int model_update(struct model *m);

/* Logs an error and returns false if the table has a newer format than this version supports. */
bool model_check_format(const struct model *m);

/* Lookups; each returns NULL if the entry does not exist. */
__printf(2, 3) struct entry *model_entry(const struct model *m, const char *fmt, ...);
const struct function_spec *model_function(const struct model *m, const char *name);
const struct revision *model_revision(const struct model *m, const char *function,
				      const char *hash);
const struct instance_status *model_status(const struct model *m, __u32 node, const char *function,
					   unsigned int number);

/* The entry with @prefix that follows @e, or the first one if @e is NULL */
struct entry *model_next(const struct model *m, const char *prefix, const struct entry *e);

/* The node ID in the key of a KEY_HOST entry */
__u32 model_host_node(const struct entry *host);

/* The supervisor's node ID, which is the lowest that has an agent; 0 if no agent runs */
__u32 model_supervisor(const struct model *m);

/* Splits "KIND/NAME" or "KIND/NAME/REST": copies NAME, and returns REST or "". */
const char *model_split_key(const char *key, char name[DMRING_NAME_SIZE]);

/* A new tree with string keys, each owned by its value */
GTree *model_tree_new(void (*free_value)(void *value));

#endif /* FUNCTIONS_MODEL_MODEL_H */
