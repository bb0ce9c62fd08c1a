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

/*
 * Agents follow the table in their event loop, and commands sync where they must. A read lease
 * would only delay the control ring's failover.
 */
#define MODEL_TABLE_FLAGS	DMRING_TABLE_LOCAL_READS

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
		struct previous previous;
		struct placement placement;
		struct host_info host;
		struct instance_status status;
		struct lock_info lock;
		struct turn turn;
		struct alert alert;
		struct rebalance rebalance;
		struct implicit_root implicit_root;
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
const struct revision *model_target(const struct model *m, const char *function);
const struct instance_status *model_status(const struct model *m, __u32 node, const char *function,
					   unsigned int number);

/* The entry with @prefix that follows @e, or the first one if @e is NULL */
struct entry *model_next(const struct model *m, const char *prefix, const struct entry *e);

/* The node ID in the key of a KEY_HOST entry */
__u32 model_host_node(const struct entry *host);

/* The supervisor's node ID, which is the lowest that has an agent; 0 if no agent runs */
__u32 model_supervisor(const struct model *m);
unsigned int model_count_agents(const struct model *m);

/* Splits "KIND/NAME" or "KIND/NAME/REST": copies NAME, and returns REST or "". */
const char *model_split_key(const char *key, char name[DMRING_NAME_SIZE]);

/* A new tree with string keys, each owned by its value */
GTree *model_tree_new(void (*free_value)(void *value));

/*
 * Batches of table writes, each limited to one message
 *
 * After each commit a writer compares the table with the desired state again. So a full batch can
 * ignore further writes: the next batch repeats them. Errors are reported by the commit.
 */

/**
 * struct batch - a write transaction
 * @model: the snapshot that the writes are based on; at least as new as @txn
 * @txn: the caller of batch_begin() must commit or abort it
 * @bytes: size of the writes so far; 0 if the batch is empty
 */
struct batch {
	struct model *model;
	struct dmring_txn *txn;
	size_t bytes;
};

/* Also updates the model. Returns 0 or an error of dmring_table_begin(). */
int batch_begin(struct batch *b, struct model *m);

/* Makes the commit fail if an entry with @prefix has changed since batch_begin(). */
void batch_depend(struct batch *b, const char *prefix);

/* Whether a further write is accepted after a few others whose values have @bytes in all */
bool batch_has_room(const struct batch *b, size_t bytes);

enum write_mode { WRITE_PUT, WRITE_LEASE, WRITE_SWAP };

/* Consumes @value, and skips the write if the model has that value. NULL deletes the key. */
__printf(4, 5) void batch_write(struct batch *b, enum write_mode mode, struct json_object *value,
				const char *fmt, ...);
#define batch_put(b, ...)	batch_write(b, WRITE_PUT, __VA_ARGS__)
#define batch_lease(b, ...)	batch_write(b, WRITE_LEASE, __VA_ARGS__)
/* Compare-and-swap: like batch_put(), but the commit fails if the entry differs from the model. */
#define batch_swap(b, ...)	batch_write(b, WRITE_SWAP, __VA_ARGS__)

/* batch_swap() for the entry of the function @name */
void batch_swap_function(struct batch *b, const char *name, const struct function_spec *spec);

/* Gives a new table its format. */
void batch_init_format(struct batch *b);

#endif /* FUNCTIONS_MODEL_MODEL_H */
