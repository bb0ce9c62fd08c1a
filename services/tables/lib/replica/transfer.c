// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * State transfer: a live replica (the donor) sends a copy of the table to a joining one
 *
 * A copy is a stream of records, which is cut into pieces at any byte. An entry thus need not fit
 * into one message, whose maximum size shrinks as a ring gains hosts. The donor encodes each piece
 * from a snapshot just before sending it.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "replica.h"

#define PIECE_SIZE	16000U		/* bytes; two pieces fit into the default input space */
#define PIECE_HEAD	(DMT_HEAD_SIZE + 8)
#define WINDOW		8		/* pieces in flight; a commit queues behind at most these */

/**
 * struct copy - a copy that this replica is sending
 * @arena: the arena that @encoder reads; holds a reference
 * @encoded: the bytes that are encoded but not sent yet
 * @offset: the number of bytes sent
 * @complete: the last record, DMT_REC_END, has been encoded
 */
struct copy {
	struct cds_list_head list;
	__u64 joiner;
	__u64 round;
	struct dmt_arena *arena;
	struct dmt_encoder encoder;
	struct dmt_buf encoded;
	__u64 offset;
	bool complete;
};

int dmt_donor_start(struct dmt_donor *d, const struct dmt_state *s, const struct dmt_msg *join)
{
	struct copy *c = calloc(1, sizeof(*c));

	if (!c)
		return -ENOMEM;
	c->joiner = join->session;
	c->round = join->ref;
	c->arena = dmt_arena_get(dmt_state_arena(s));
	dmt_encode_state(&c->encoded, s, &c->encoder);
	cds_list_add(&c->list, &d->copies);
	return 0;
}

static void free_copy(struct copy *c)
{
	cds_list_del(&c->list);
	dmt_encoder_free(&c->encoder);
	dmt_arena_put(c->arena);
	dmt_buf_free(&c->encoded);
	free(c);
}

void dmt_donor_cancel(struct dmt_donor *d, __u64 joiner)
{
	struct copy *c, *next;

	cds_list_for_each_entry_safe(c, next, &d->copies, list) {
		if (!joiner || c->joiner == joiner)
			free_copy(c);
	}
}

static int send_piece(struct copy *c, struct dmt_link *l, __u64 session)
{
	size_t len = MIN(PIECE_SIZE, dmring_max_msg(l->ring) - PIECE_HEAD);
	struct dmt_buf msg = { 0 };
	int ret;

	if (!c->complete && dmt_encode(&c->encoder, &c->encoded, len)) {
		dmt_write(&c->encoded, DMT_REC_END, 1);
		c->complete = true;
	}
	len = MIN(len, c->encoded.len);
	dmt_write_head(&msg, DMT_COPY, session, c->round);
	dmt_write(&msg, c->offset, 8);
	dmt_buf_add(&msg, c->encoded.data, len);
	ret = c->encoded.failed ? -ENOMEM : dmt_link_send(l, &msg);
	dmt_buf_free(&msg);
	if (ret)
		return ret;
	dmt_buf_consume(&c->encoded, len);
	c->offset += len;
	return 0;
}

int dmt_donor_send(struct dmt_donor *d, const struct dmt_state *s, struct dmt_link *l,
		   __u64 session)
{
	while (!cds_list_empty(&d->copies) && d->in_flight < WINDOW) {
		struct copy *c = cds_list_first_entry(&d->copies, struct copy, list);
		int ret;

		/* It is safe to drop a copy: its joiner times out, and asks the next donor. */
		if (c->encoded.failed || !dmt_state_member(s, c->joiner)) {
			free_copy(c);
			continue;
		}
		ret = send_piece(c, l, session);
		if (ret)
			return ret;
		d->in_flight++;
		cds_list_del(&c->list);
		cds_list_add_tail(&c->list, &d->copies);
		if (c->complete && !c->encoded.len)
			free_copy(c);
	}
	return 0;
}

int dmt_receiver_add(struct dmt_receiver *in, struct dmt_reader piece)
{
	struct dmt_reader r;
	size_t left;
	int ret;

	if (dmt_read(&piece, 8) != in->offset || piece.bad || in->rest.len > DMT_RECORD_MAX)
		return -EBADMSG;
	in->offset += piece.left;
	dmt_buf_add(&in->rest, piece.at, piece.left);
	if (in->rest.failed)
		return -ENOMEM;
	r = (struct dmt_reader){ .at = in->rest.data, .left = in->rest.len };
	do {
		left = r.left;
		ret = dmt_load_record(&in->loader, &r);
	} while (!ret);
	dmt_buf_consume(&in->rest, in->rest.len - left);
	return ret == -EAGAIN ? 0 : ret;
}
