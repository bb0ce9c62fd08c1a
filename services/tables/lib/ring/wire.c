// SPDX-License-Identifier: LGPL-2.1-or-later
/* Encoding and parsing of the messages that the replicas of a table exchange */
#include "wire.h"

#define MAGIC	0x62746d89	/* "\x89mtb" is not valid UTF-8, so no text message matches */

void dmt_write_head(struct dmt_buf *b, enum dmt_type type, __u64 session, __u64 ref)
{
	size_t len = b->len;

	b->len = 0;
	dmt_write(b, MAGIC, 4);
	dmt_write(b, DMT_FORMAT, 2);
	dmt_write(b, type, 2);
	dmt_write(b, session, 8);
	dmt_write(b, ref, 8);
	if (len)
		b->len = len;
}

void dmt_write_join(struct dmt_buf *b, const struct dmt_join *join)
{
	dmt_write(b, join->rank, 8);
	dmt_write(b, join->node, 4);
	dmt_write(b, join->member, 4);
	dmt_write(b, join->flags, 4);
	dmt_write(b, join->attempt, 4);
}

static void read_join(struct dmt_reader *r, struct dmt_join *join)
{
	join->rank = dmt_read(r, 8);
	join->node = dmt_read(r, 4);
	join->member = dmt_read(r, 4);
	join->flags = dmt_read(r, 4);
	join->attempt = dmt_read(r, 4);
}

void dmt_write_bid(struct dmt_buf *b, const struct dmt_bid *bid)
{
	dmt_write(b, bid->id, 8);
	dmt_write(b, bid->version, 8);
	dmt_write(b, bid->floor, 8);
	dmt_voters_write(b, &bid->voters);
}

void dmt_read_bid(const struct dmt_msg *m, struct dmt_bid *bid)
{
	struct dmt_reader r = m->body;

	bid->id = dmt_read(&r, 8);
	bid->version = dmt_read(&r, 8);
	bid->floor = dmt_read(&r, 8);
	if (!dmt_voters_read(&r, &bid->voters))
		*bid = (struct dmt_bid){ .id = !!m->join.rank, .version = m->join.rank };
	if (bid->version > DMT_VERSION_MAX || bid->floor > DMT_VERSION_MAX)
		*bid = (struct dmt_bid){ 0 };
	bid->session = m->session;
	bid->node = m->join.node;
	bid->flags = m->join.flags;
}

void dmt_write_part(struct dmt_buf *b, struct dmt_part part)
{
	dmt_write(b, part.offset, 8);
	dmt_write(b, part.total, 8);
}

static void read_part(struct dmt_reader *r, struct dmt_part *part)
{
	part->offset = dmt_read(r, 8);
	part->total = dmt_read(r, 8);

	if (part->total > DMT_PARTS_MAX || part->offset > part->total ||
	    r->left > part->total - part->offset || (part->total && !r->left))
		r->bad = true;
}

/* The fields that follow the key in each kind of operation */
#define NUMBER	0x1
#define COUNT	0x2
#define VALUE	0x4
#define ANY_KEY	0x8	/* not a field: the key is a prefix or unused, so it may be empty */

static const __u8 fields[] = {
	[DMT_OP_EXPECT] = NUMBER,
	[DMT_OP_RANGE] = NUMBER | COUNT | ANY_KEY,
	[DMT_OP_PUT] = VALUE,
	[DMT_OP_LEASE] = VALUE,
	[DMT_OP_EXPIRING] = NUMBER | VALUE,
	[DMT_OP_DEL_PREFIX] = ANY_KEY,
	[DMT_OP_ADVANCE] = NUMBER | ANY_KEY,
	[DMT_OP_FORGET] = COUNT | ANY_KEY,
	[DMT_OP_REPLACE] = ANY_KEY,
};

void dmt_write_op(struct dmt_buf *b, const struct dmt_op *op)
{
	dmt_write(b, op->code, 1);
	dmt_write_bytes(b, op->key, 2);
	if (fields[op->code] & NUMBER)
		dmt_write(b, op->number, 8);
	if (fields[op->code] & COUNT)
		dmt_write(b, op->count, 4);
	if (fields[op->code] & VALUE)
		dmt_write_bytes(b, op->value, 4);
}

static bool is_valid(const struct dmt_op *op)
{
	if (op->code == DMT_OP_EXPIRING && (!op->number || op->number > DMRING_TABLE_TTL_MAX))
		return false;
	if (op->code == DMT_OP_ADVANCE && op->number > DMT_VERSION_MAX / 2)
		return false;
	return fields[op->code] & ANY_KEY || dmt_sizes_valid(op->key.len, op->value.len);
}

bool dmt_read_op(struct dmt_reader *r, struct dmt_op *op)
{
	if (!r->left)
		return false;
	*op = (struct dmt_op){ .code = dmt_read(r, 1) };
	op->key = dmt_read_bytes(r, 2);
	r->bad |= !op->code || op->code >= ARRAY_SIZE(fields);
	if (r->bad)
		return false;
	if (fields[op->code] & NUMBER)
		op->number = dmt_read(r, 8);
	if (fields[op->code] & COUNT)
		op->count = dmt_read(r, 4);
	if (fields[op->code] & VALUE)
		op->value = dmt_read_bytes(r, 4);
	r->bad |= !is_valid(op);
	return !r->bad;
}

bool dmt_ops_valid(struct dmt_reader r)
{
	struct dmt_op op;

	while (dmt_read_op(&r, &op))
		;
	return !r.bad;
}

int dmt_parse(struct dmt_bytes bytes, struct dmt_msg *m)
{
	struct dmt_reader r = { .at = bytes.data, .left = bytes.len };
	unsigned int format;

	if (bytes.len < DMT_HEAD_SIZE || dmt_read(&r, 4) != MAGIC)
		return -EBADMSG;
	format = dmt_read(&r, 2);
	m->type = dmt_read(&r, 2);
	m->session = dmt_read(&r, 8);
	m->ref = dmt_read(&r, 8);
	if (format != DMT_FORMAT)
		return -EPROTONOSUPPORT;
	if (m->type == DMT_JOIN || m->type == DMT_BID)
		read_join(&r, &m->join);
	if (m->type == DMT_PART)
		read_part(&r, &m->part);
	m->body = r;
	if (r.bad || !m->session || m->type < DMT_TXN || m->type > DMT_PART ||
	    m->type == DMT_RESERVED)
		return -EBADMSG;
	return m->type != DMT_TXN || dmt_ops_valid(r) ? 0 : -EBADMSG;
}
