/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A table as a stream of records, for copies between replicas and for files. The format is in
 * Documentation/internals/table-protocol.rst.
 *
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#ifndef DMT_STATE_STREAM_H
#define DMT_STATE_STREAM_H

#include "state.h"

#define DMT_RECORD_MAX	(DMRING_TABLE_KEY_MAX + DMRING_TABLE_VALUE_MAX + 64)

enum dmt_record {
	DMT_REC_ORIGIN = 1,
	DMT_REC_MEMBER,
	DMT_REC_ENTRY,
	DMT_REC_END,
	DMT_REC_EXPIRY,		/* the expiry time of the next entry */
	DMT_REC_DELETE,
	DMT_REC_REVISION,	/* starts a revision; the records that follow are its changes */
	DMT_REC_VOTERS,
	DMT_REC_FENCE,
};

enum dmt_stream_kind {
	DMT_FOR_LEGACY,		/* a copy for an older library: only the kinds up to DMT_REC_END */
	DMT_FOR_REPLICA,
	DMT_FOR_FILE,		/* no sessions, leases or revisions; expiry in Unix time */
};

/**
 * struct dmt_encoder - a cursor that encodes a tree, and then a range of revisions, piece by piece
 * @root: the tree whose entries come first, or NULL
 * @rev: the range begins after this revision; it advances during encoding
 * @last: the last revision of the range
 * @entry: the last entry of @root that is encoded
 * @left: the number of changes of @rev that are not encoded yet
 *
 * The caller initializes the fields up to @last, and keeps the arena mapped. Any thread may encode.
 */
struct dmt_encoder {
	enum dmt_stream_kind dialect;
	const struct dmt_node *root;
	const struct dmt_revision *rev;
	const struct dmt_revision *last;
	const struct dmt_entry *entry;
	__u32 left;
};

/* Appends records until @b has at least @len bytes. Returns true if nothing is left to encode. */
bool dmt_encode(struct dmt_encoder *enc, struct dmt_buf *b, size_t len);
void dmt_encode_origin(struct dmt_buf *b, const struct dmt_revision *rev);
void dmt_encode_voters(struct dmt_buf *b, const struct dmt_voters *voters);
/* Begins a copy of @s. The caller encodes *@enc next, and then DMT_REC_END. */
void dmt_encode_state(struct dmt_buf *b, const struct dmt_state *s, struct dmt_encoder *enc);
/* Returns the offset (ms) from an expiry by our CLOCK_BOOTTIME to its value in the stream. */
__u64 dmt_clock_shift(enum dmt_stream_kind dialect);

/**
 * struct dmt_loader - builds a state from records. The caller initializes the first four fields.
 * @shared: other processes may map the state's arenas
 * @known: an earlier tree of this table, or NULL. It supplies the times to live that a copy from an
 *         older library lacks
 * @has_origin: the record with the version and the origin has been read
 * @has_voters: the record with the voters has been read
 * @version: the version of the revision that is being loaded; for a file, 0 until the end
 * @mark: the position (dmt_mark()) of that revision
 * @published: the mark up to which the loaded revisions are durable, and so visible
 * @expires: the expiry for the next entry, or 0
 */
struct dmt_loader {
	struct dmt_state *state;
	enum dmt_stream_kind dialect;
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

/*
 * Loads one record. Returns 1 if that completes the state, and -EAGAIN if the record is truncated.
 */
int dmt_load_record(struct dmt_loader *l, struct dmt_reader *r);
int dmt_load_entry(struct dmt_loader *l, const struct dmring_entry *e);
/* Completes the state, as DMT_REC_END does. A file has no such record. */
int dmt_load_end(struct dmt_loader *l);

#endif /* DMT_STATE_STREAM_H */
