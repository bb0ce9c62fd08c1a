/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: a table as a stream of records, for copies and for files. The format is in
 * Documentation/internals/table-protocol.rst.
 */
#ifndef LIBDMRING_TABLE_STATE_STREAM_H
#define LIBDMRING_TABLE_STATE_STREAM_H

#include "state.h"

#define DMT_RECORD_MAX	(DMRING_TABLE_KEY_MAX + DMRING_TABLE_VALUE_MAX + 64)

enum dmt_record {
	DMT_REC_ORIGIN = 1,
	DMT_REC_MEMBER,
	DMT_REC_ENTRY,
	DMT_REC_END,
	DMT_REC_EXPIRY,		/* of the next entry */
	DMT_REC_DELETE,
	DMT_REC_STEP,		/* the following changes belong to it */
	DMT_REC_VOTERS,
	DMT_REC_FENCE,
};

enum dmt_dialect {
	DMT_FOR_LEGACY,		/* only the records up to END */
	DMT_FOR_REPLICA,
	DMT_FOR_FILE,		/* no sessions, leases or steps; expiry by the wall clock */
};

/**
 * struct dmt_encoder - encodes entries and steps piece by piece, in any thread. The caller keeps
 *                      their arena mapped, and initializes the first four fields.
 * @root: entries to encode first, or NULL
 * @step: the steps after this one follow...
 * @last: ...up to this one
 * @entry: the last entry of @root that is encoded
 * @left: changes of @step that are not encoded
 */
struct dmt_encoder {
	enum dmt_dialect dialect;
	const struct dmt_node *root;
	const struct dmt_step *step;
	const struct dmt_step *last;
	const struct dmt_entry *entry;
	__u32 left;
};

/* Add records until @b has @len bytes. Returns whether all are encoded. */
bool dmt_encode(struct dmt_encoder *enc, struct dmt_buf *b, size_t len);
void dmt_encode_origin(struct dmt_buf *b, const struct dmt_step *step);
void dmt_encode_voters(struct dmt_buf *b, const struct dmt_voters *voters);
/* Begins a copy of @s. The caller encodes *@enc next, and then DMT_REC_END. */
void dmt_encode_state(struct dmt_buf *b, const struct dmt_state *s, struct dmt_encoder *enc);
/* What makes a time of CLOCK_BOOTTIME (ms) meaningful to the reader of a stream */
__u64 dmt_clock_shift(enum dmt_dialect dialect);

/**
 * struct dmt_loader - builds a state from records. The caller initializes the first four fields.
 * @shared: as in struct dmt_store
 * @known: earlier entries of the table, or NULL; for times to live that an older library has lost
 * @has_origin: the state has its version and origin
 * @has_voters: likewise
 * @version: of the open step; in a file, 0 until the end
 * @mark: likewise
 * @published: the mark of the first step
 * @expires: for the next entry
 */
struct dmt_loader {
	struct dmt_state *state;
	enum dmt_dialect dialect;
	bool shared;
	const struct dmt_node *known;
	bool has_origin;
	bool has_voters;
	__u64 version;
	__u64 mark;
	__u64 published;
	__u64 expires;
};

/* loader.c: all return -EBADMSG or -ENOMEM on failure. The state must then be cleared. */

/* Load one record. 1: it was END, and the state is complete. -EAGAIN: it is cut off. */
int dmt_load_record(struct dmt_loader *l, struct dmt_reader *r);
int dmt_load_entry(struct dmt_loader *l, const struct dmring_entry *e);
/* Complete the state, as END does */
int dmt_load_end(struct dmt_loader *l);

#endif /* LIBDMRING_TABLE_STATE_STREAM_H */
