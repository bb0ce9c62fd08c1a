/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: tables: the message format, see Documentation/internals/table-protocol.rst */
#ifndef LIBDMRING_TABLE_RING_WIRE_H
#define LIBDMRING_TABLE_RING_WIRE_H

#include "../rules/recovery.h"

#define DMT_FORMAT	1
#define DMT_HEAD_SIZE	24
/* No table gets this far. Calls return versions as int64_t, so a copy or file must stay below. */
#define DMT_VERSION_MAX	0x4000000000000000ULL

/* Libraries without DMT_MODERN skip the types after PROBE. */
enum dmt_type {
	DMT_TXN = 1,	/* ref: the sender's number for it; operations */
	DMT_JOIN,	/* ref: the round that it opens; struct dmt_join */
	DMT_COPY,	/* ref: the joiner's round; an offset, and a piece of the table */
	DMT_READY,	/* the sender can give copies; with a ref, it is only alive */
	DMT_GONE,	/* ref: a session that has ended */
	DMT_BID,	/* ref: a round; struct dmt_join */
	DMT_FOUND,	/* ref: the round that the sender has won */
	DMT_PROBE,	/* ref: a session that is to show by READY that it lives */
	DMT_STREAM,	/* as COPY, with all kinds of records */
	DMT_STORED,	/* ref: a keeper's mark; the epoch, and an errno */
};

/* Libraries without DMT_MODERN skip a transaction that has an operation after DEL. */
enum dmt_opcode {
	DMT_OP_EXPECT = 1,	/* key, version */
	DMT_OP_RANGE,		/* prefix, and its summary in number and count */
	DMT_OP_PUT,		/* key, value */
	DMT_OP_LEASE,		/* key, value */
	DMT_OP_DEL,		/* key */
	DMT_OP_EXPIRING,	/* key, time to live (ms), value */
	DMT_OP_DEL_PREFIX,	/* prefix */
	DMT_OP_ADVANCE,		/* a version to reach */
	DMT_OP_FORGET,		/* a keeper's node ID; the only operation of its transaction */
};

/**
 * struct dmt_join - a member introduces itself
 * @rank: version of the state that it could restore, 0 for none
 * @node: its host
 * @member: its id there
 * @flags: DMT_CREATES and the others
 * @attempt: how often it has asked for a copy in vain
 */
struct dmt_join {
	__u64 rank;
	__u32 node;
	__u32 member;
	__u32 flags;
	__u32 attempt;
};

/* A parsed message; @join is of JOIN and BID, @body what follows */
struct dmt_msg {
	enum dmt_type type;
	__u64 session;
	__u64 ref;
	struct dmt_join join;
	struct dmt_reader body;
};

struct dmt_op {
	enum dmt_opcode code;
	struct dmt_bytes key;
	struct dmt_bytes value;
	__u64 number;
	__u32 count;
};

/* Begins a message, or replaces the head of one */
void dmt_write_head(struct dmt_buf *b, enum dmt_type type, __u64 session, __u64 ref);
void dmt_write_join(struct dmt_buf *b, const struct dmt_join *join);
/* What a JOIN or BID has after that */
void dmt_write_bid(struct dmt_buf *b, const struct dmt_bid *bid);
/* For a message without it, @bid is derived from m->join. */
void dmt_read_bid(const struct dmt_msg *m, struct dmt_bid *bid);
void dmt_write_op(struct dmt_buf *b, const struct dmt_op *op);
/* False at the end, and at a malformed one, which sets r->bad */
bool dmt_read_op(struct dmt_reader *r, struct dmt_op *op);

/* Checks all of it. -EBADMSG not a table's; -EPROTONOSUPPORT another format: m->session is set */
int dmt_parse(struct dmt_bytes bytes, struct dmt_msg *m);

#endif /* LIBDMRING_TABLE_RING_WIRE_H */
