/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The messages that the replicas of a table exchange; see
 * Documentation/internals/table-protocol.rst
 *
 * Each message has a type, its sender's session and a number "ref". A new member sends JOIN to ask
 * for a copy of the table. Each JOIN also opens a round, in which the members without a table can
 * elect one of them to restore it.
 */
#ifndef DMT_RING_WIRE_H
#define DMT_RING_WIRE_H

#include "../rules/recovery.h"

#define DMT_FORMAT	1
#define DMT_HEAD_SIZE	24
/* Calls return versions as int64_t, so a copy or a file with a higher version is rejected. */
#define DMT_VERSION_MAX	0x4000000000000000ULL
/* The most bytes of operations in a transaction, and in all unfinished ones together */
#define DMT_PARTS_MAX	0x100000000ULL
#define DMT_PART_HEAD	(DMT_HEAD_SIZE + 16)

enum dmt_type {
	DMT_TXN = 1,	/* a transaction; ref is the sender's number for it */
	DMT_JOIN,	/* ref is a new, random round; a struct dmt_join follows */
	DMT_RESERVED,	/* invalid */
	DMT_READY,	/* the sender can give copies; a non-zero ref only proves it alive */
	DMT_GONE,	/* the session ref has ended */
	DMT_BID,	/* the state that the sender could restore in round ref */
	DMT_FOUND,	/* the sender has won round ref, and starts the table */
	DMT_PROBE,	/* the session ref must answer with READY if it is alive */
	DMT_COPY,	/* an offset and a piece of the table, for the joiner of round ref */
	DMT_STORED,	/* a keeper has stored up to position ref; an epoch and errno follow */
	DMT_PART,	/* like DMT_TXN, but with a struct dmt_part of the operations */
};

enum dmt_opcode {
	DMT_OP_EXPECT = 1,	/* a condition: the key has the version in @number */
	DMT_OP_RANGE,		/* a condition: the prefix has this newest version and count */
	DMT_OP_PUT,		/* key, value */
	DMT_OP_LEASE,		/* key, value */
	DMT_OP_DEL,		/* key */
	DMT_OP_EXPIRING,	/* key, time to live (ms), value */
	DMT_OP_DEL_PREFIX,	/* prefix */
	DMT_OP_ADVANCE,		/* raises the table's version to at least @number */
	DMT_OP_FORGET,		/* removes the keeper on node @count; must be the only operation */
	DMT_OP_REPLACE,		/* deletes the data with this prefix that no later put writes */
};

/**
 * struct dmt_join - the sender's description of itself in a JOIN or BID
 * @rank: the version of the state that the sender could restore, or 0 for none
 * @node: the node ID of its host
 * @member: its member ID on that host
 * @flags: DMT_CREATES and the other session flags of recovery.h
 * @attempt: the number of its earlier JOINs that brought no copy
 * @uid: instead, a client's user ID outside of its user namespace
 */
struct dmt_join {
	__u64 rank;
	__u32 node;
	__u32 member;
	__u32 flags;
	union {
		__u32 attempt;
		__u32 uid;
	};
};

/*
 * Where the bytes of a PART belong among the @total bytes of a transaction's operations. A @total
 * of 0 withdraws the earlier parts.
 */
struct dmt_part {
	__u64 offset;
	__u64 total;
};

/* A parsed message. @join is for JOIN and BID, and @part for PART. @body holds the other bytes. */
struct dmt_msg {
	enum dmt_type type;
	__u64 session;
	__u64 ref;
	struct dmt_join join;
	struct dmt_part part;
	struct dmt_reader body;
};

struct dmt_op {
	enum dmt_opcode code;
	struct dmt_bytes key;
	struct dmt_bytes value;
	__u64 number;
	__u32 count;
};

static inline bool dmt_op_is_put(const struct dmt_op *op)
{
	return op->code == DMT_OP_PUT || op->code == DMT_OP_LEASE || op->code == DMT_OP_EXPIRING;
}

/* Returns the operations of the transaction in @msg, which has at least a header. */
static inline struct dmt_reader dmt_ops_of(const struct dmt_buf *msg)
{
	return (struct dmt_reader){
		.at = msg->data + DMT_HEAD_SIZE, .left = msg->len - DMT_HEAD_SIZE,
	};
}

/* Writes the header. If @b already holds a message, only its header is overwritten. */
void dmt_write_head(struct dmt_buf *b, enum dmt_type type, __u64 session, __u64 ref);
void dmt_write_join(struct dmt_buf *b, const struct dmt_join *join);
/* Appends @bid, which follows the struct dmt_join in a BID and in a keeper's JOIN. */
void dmt_write_bid(struct dmt_buf *b, const struct dmt_bid *bid);
/* For a JOIN without a bid, @bid is derived from m->join. */
void dmt_read_bid(const struct dmt_msg *m, struct dmt_bid *bid);
void dmt_write_part(struct dmt_buf *b, struct dmt_part part);
void dmt_write_op(struct dmt_buf *b, const struct dmt_op *op);
/*
 * Returns false after the last operation. A malformed operation also returns false, and sets
 * r->bad.
 */
bool dmt_read_op(struct dmt_reader *r, struct dmt_op *op);
bool dmt_ops_valid(struct dmt_reader r);

/*
 * Parses and validates a whole message. Returns -EBADMSG if it is not a valid table message, and
 * -EPROTONOSUPPORT if it has another format version. In the latter case, m->session is set.
 */
int dmt_parse(struct dmt_bytes bytes, struct dmt_msg *m);

#endif /* DMT_RING_WIRE_H */
