// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Encoding a table as a stream of records, for a copy to another replica or for a file
 *
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include "state.h"

#define PART_RECORD_MAX	16000	/* bytes of operations in one DMT_REC_PART */

/*
 * A file stores expiries in Unix time. A copy has the time left, plus a bias to keep it positive.
 */
__u64 dmt_clock_shift(enum dmt_stream_kind dialect)
{
	__u64 zero = dialect == DMT_FOR_FILE ? clock_ns(CLOCK_REALTIME) / 1000000 :
					       DMRING_TABLE_TTL_MAX;

	return zero - boottime_ns() / 1000000;
}

static void encode_delete(struct dmt_buf *b, const struct dmt_entry *e)
{
	dmt_write(b, DMT_REC_DELETE, 1);
	dmt_write_bytes(b, dmt_key(e), 2);
}

static void encode_entry(struct dmt_buf *b, const struct dmt_entry *e,
			 const struct dmt_encoder *enc)
{
	if (e->expires) {
		__u64 shift = enc->clock_shift ?: dmt_clock_shift(enc->dialect);

		dmt_write(b, DMT_REC_EXPIRY, 1);
		dmt_write(b, e->expires - enc->clock_ahead + shift, 8);
	}
	dmt_write(b, DMT_REC_ENTRY, 1);
	dmt_write(b, e->version, 8);
	dmt_write(b, e->owner, 8);
	dmt_write_bytes(b, dmt_key(e), 2);
	dmt_write_bytes(b, dmt_value(e), 4);
}

static void encode_revision(struct dmt_buf *b, const struct dmt_revision *rev)
{
	dmt_write(b, DMT_REC_REVISION, 1);
	dmt_write(b, rev->version, 8);
	dmt_write(b, rev->position, 8);
}

static bool is_left_out(const struct dmt_encoder *enc, const struct dmt_entry *e)
{
	return (e->owner && enc->dialect == DMT_FOR_FILE) || dmt_is_expired(e, enc->now);
}

struct piece {
	struct dmt_encoder *enc;
	struct dmt_buf *buf;
	size_t len;
};

static int encode_until_full(const struct dmt_entry *e, void *arg)
{
	const struct piece *p = arg;

	if (!is_left_out(p->enc, e))
		encode_entry(p->buf, e, p->enc);
	p->enc->entry = e;
	return p->buf->len >= p->len || p->buf->failed;
}

static void encode_change(struct dmt_encoder *enc, struct dmt_buf *b)
{
	const struct dmt_change *change = &enc->rev->change[enc->rev->count - enc->left--];
	const struct dmt_entry *e = dmt_get(&change->entry);

	if (change->deleted || is_left_out(enc, e))
		encode_delete(b, e);
	else
		encode_entry(b, e, enc);
}

static void begin_revision(struct dmt_encoder *enc, struct dmt_buf *b)
{
	__u64 position = enc->rev->position;

	enc->rev = dmt_load(&enc->rev->next);
	enc->left = enc->rev->count;
	if (enc->dialect == DMT_FOR_REPLICA && enc->rev->position != position)
		encode_revision(b, enc->rev);
}

/* The bytes of @parts from @next up to @end are still to be encoded. It holds a reference. */
struct unfinished {
	struct dmt_parts *parts;
	size_t next;
	size_t end;
};

static struct unfinished *last_unfinished(const struct dmt_encoder *enc)
{
	return (struct unfinished *)(enc->unfinished.data + enc->unfinished.len) - 1;
}

static void drop_last_unfinished(struct dmt_encoder *enc)
{
	dmt_parts_put(last_unfinished(enc)->parts);
	enc->unfinished.len -= sizeof(struct unfinished);
}

static void encode_part(struct dmt_encoder *enc, struct dmt_buf *b)
{
	struct unfinished *u = last_unfinished(enc);
	size_t len = MIN(u->end - u->next, PART_RECORD_MAX);

	dmt_write(b, DMT_REC_PART, 1);
	dmt_write(b, u->parts->session, 8);
	dmt_write(b, u->parts->total, 8);
	dmt_write_bytes(b, DMT_BYTES(u->parts->ops.data + u->next, len), 4);

	u->next += len;
	if (u->next == u->end)
		drop_last_unfinished(enc);
}

void dmt_encoder_free(struct dmt_encoder *enc)
{
	while (enc->unfinished.len)
		drop_last_unfinished(enc);
	dmt_buf_free(&enc->unfinished);
}

bool dmt_encode(struct dmt_encoder *enc, struct dmt_buf *b, size_t len)
{
	struct piece piece = { enc, b, len };

	if (b->len >= len ||
	    dmt_tree_each_after(enc->root, enc->entry ? dmt_key(enc->entry) : DMT_EMPTY,
				encode_until_full, &piece))
		return false;
	enc->root = NULL;
	while (enc->left || enc->rev != enc->last || enc->unfinished.len) {
		if (b->len >= len)
			return false;
		if (enc->left)
			encode_change(enc, b);
		else if (enc->rev != enc->last)
			begin_revision(enc, b);
		else
			encode_part(enc, b);
	}
	dmt_encoder_free(enc);
	return true;
}

void dmt_encode_origin(struct dmt_buf *b, const struct dmt_revision *rev)
{
	const struct dmring_table_origin *origin = dmt_origin(rev);
	__u32 i;

	dmt_write(b, DMT_REC_ORIGIN, 1);
	dmt_write(b, rev->version, 8);
	dmt_write(b, origin->id, 8);
	dmt_write(b, origin->began, 8);
	dmt_write(b, origin->resumed, 8);
	dmt_write(b, origin->keepers, 4);
	for (i = 0; i < origin->keepers; i++)
		dmt_write(b, origin->keeper[i], 4);
}

void dmt_encode_voters(struct dmt_buf *b, const struct dmt_voters *voters)
{
	dmt_write(b, DMT_REC_VOTERS, 1);
	dmt_voters_write(b, voters);
}

static void encode_members(struct dmt_buf *b, const struct dmt_state *s)
{
	const struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list) {
		dmt_write(b, DMT_REC_MEMBER, 1);
		dmt_write(b, m->session, 8);
		dmt_write(b, m->node, 4);
		dmt_write(b, m->id, 4);
		dmt_write(b, m->flags, 4);
	}
}

static void encode_fence(struct dmt_buf *b, const struct dmt_state *s)
{
	int i;

	for (i = 0; i < DMT_FENCE_WORDS; i++) {
		if (!s->fence[i])
			continue;
		dmt_write(b, DMT_REC_FENCE, 1);
		dmt_write(b, i, 1);
		dmt_write(b, s->fence[i], 8);
	}
}

/* Parts that are delivered later reach the joiner as messages. */
static void list_unfinished(struct dmt_encoder *enc, const struct dmt_state *s)
{
	const struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list) {
		struct unfinished u = { .parts = m->parts };

		if (!m->parts)
			continue;

		u.end = m->parts->ops.len;
		dmt_buf_add(&enc->unfinished, &u, sizeof(u));
		m->parts->refs += !enc->unfinished.failed;
	}
}

/*
 * A copy has the durable snapshot first, and then each later revision. The joiner can thus hide
 * from its readers what is not durable yet.
 */
void dmt_encode_state(struct dmt_buf *b, const struct dmt_state *s, struct dmt_encoder *enc)
{
	const struct dmt_revision *durable = dmt_published(dmt_state_arena(s));

	*enc = (struct dmt_encoder){
		.dialect = DMT_FOR_REPLICA, .root = dmt_root(durable), .rev = durable,
		.last = dmt_journal_head(&s->store.journal),
	};

	list_unfinished(enc, s);
	b->failed |= enc->unfinished.failed;

	dmt_encode_origin(b, enc->last);
	encode_members(b, s);
	dmt_encode_voters(b, &s->voters);
	encode_fence(b, s);
	encode_revision(b, enc->rev);
}
