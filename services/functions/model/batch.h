/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Batches of table writes, each limited to one message
 *
 * After each commit a writer compares the table with the desired state again. So a full batch can
 * ignore further writes: the next batch repeats them. Errors are reported by the commit.
 */
#ifndef FUNCTIONS_MODEL_BATCH_H
#define FUNCTIONS_MODEL_BATCH_H

#include "model.h"

/**
 * struct batch - a write transaction
 * @model: the snapshot that the writes are based on; at least as new as @txn
 * @txn: the caller of batch_begin() must commit or abort it
 * @bytes: size of the writes so far; 0 if the batch is empty
 * @format: the highest version that batch_require_format() was given
 */
struct batch {
	struct model *model;
	struct dmring_txn *txn;
	size_t bytes;
	__u64 format;
};

/* Also updates the model. Returns 0 or an error of dmring_table_begin(). */
int batch_begin(struct batch *b, struct model *m);

/* Makes the commit fail if an entry with @prefix has changed since batch_begin(). */
void batch_depend(struct batch *b, const char *prefix);

/* Each consumes @value, and skips the write if the model has that value. NULL deletes the key. */
__printf(3, 4) void batch_put(struct batch *b, struct json_object *value, const char *fmt, ...);
__printf(3, 4) void batch_lease(struct batch *b, struct json_object *value, const char *fmt, ...);

/* Compare-and-swap: like batch_put(), but the commit fails if the entry differs from the model. */
__printf(3, 4) void batch_swap(struct batch *b, struct json_object *value, const char *fmt, ...);

/* batch_swap() for the entry of the function @name */
void batch_swap_function(struct batch *b, const char *name, const struct function_spec *spec);

/* Raises the table's format to at least @version, which the following writes need. */
void batch_require_format(struct batch *b, __u64 version);

/* Sets the table's format to the lowest version that its contents allow. */
void batch_update_format(struct batch *b);

#endif /* FUNCTIONS_MODEL_BATCH_H */
