// SPDX-License-Identifier: GPL-2.0-only
/* Express copies: validating and applying received frames. See express.h. */
#include "mesh-internal.h"

/*
 * The structure of a frame
 */

static bool is_head_valid(const struct dmring_retain *r, const u8 *buf)
{
	bool has_results = get_unaligned_le64(buf + EXPRESS_STABLE) ||
			   get_unaligned_le64(buf + EXPRESS_ORDERED);
	u8 allowed = DMRING_EXPRESS_COMPLETE | DMRING_EXPRESS_URGENT, flags = buf[EXPRESS_FLAGS];

	if (get_unaligned_le16(buf + EXPRESS_FLAGS + 1) ||
	    get_unaligned_le32(buf + EXPRESS_RECEIVED + 4))
		return false;
	if (!(flags & DMRING_EXPRESS_COMPLETE))
		return !flags && !has_results && !get_unaligned_le64(buf + EXPRESS_SYNC_POS);
	if (r->one_hop)
		return !(flags & ~allowed);
	if (dmring_retain_is_sequencer(r))
		return !(flags & ~allowed) && !has_results;
	return !(flags & ~(allowed | DMRING_EXPRESS_COVERED));
}

/* Returns the length of the DATA or ORDER frame at offset @at of @f, or -EPROTO. */
static int check_part(struct dmring_express_frame *f, u32 at, char *why)
{
	struct dmring_frame part;

	if (f->len - at < DMRING_WIRE_HDR || dmring_wire_frame(f->buf + at, &part, NULL) ||
	    part.len > f->len - at || part.flags & DMRING_FRAME_BURST ||
	    (part.type != DMRING_FRAME_DATA && part.type != DMRING_FRAME_ORDER))
		return dmring_eproto(why, "EXPRESS has invalid content at offset %u", at);

	f->has_unicast |= part.type == DMRING_FRAME_DATA && dmring_wire_is_unicast(f->buf + at);
	return part.len;
}

int dmring_express_open(const struct dmring_mesh *m, struct dmring_mesh_peer *peer, const u8 *buf,
			u32 len, struct dmring_express_frame *f, char *why)
{
	int size;
	u32 at;

	if (!dmring_express_is_up(peer))
		return dmring_eproto(why, "EXPRESS on a link that carries no copies");
	if (len < DMRING_EXPRESS_HEAD || len > DMRING_EXPRESS_MAX ||
	    !is_head_valid(&m->core->retain, buf))
		return dmring_eproto(why, "EXPRESS has an invalid length or header");

	*f = (struct dmring_express_frame){
		.peer = peer, .buf = buf, .len = len, .at = DMRING_EXPRESS_HEAD,
	};
	for (at = f->at; at < len; at += size) {
		size = check_part(f, at, why);
		if (size < 0)
			return size;
	}
	return 0;
}

/*
 * Acknowledgements
 */

/* Returns the lowest dmring_express_link.confirmed, or 0 if a host has no link. */
static u64 confirmed_by_all(const struct dmring_mesh *m)
{
	const struct dmring_mesh_peer *peer;
	u32 missing = m->core->view.count - 1;
	u64 least = ~0ULL;

	for (peer = m->peer; peer < m->peer + m->peers; peer++) {
		if (!dmring_express_is_up(peer))
			continue;
		least = min(least, peer->express.confirmed);
		missing--;
	}
	return missing ? 0 : least;
}

/* The limits on a link's send queue and its bytes in flight bound this loop. */
static void update_stable(struct dmring_mesh *m)
{
	struct dmring_retain *r = &m->core->retain;
	u64 no, end = confirmed_by_all(m), ordered = r->order.stable;

	dmring_express_trim(m);
	for (no = m->express.oldest; no < end; no++) {
		u16 origin = dmring_retain_entry(r, no)->origin;

		if (origin == DMRING_ORIGIN_EVENT)
			continue;
		dmring_retain_set_stable(r, origin, dmring_retain_seq(r, no));
		ordered++;
	}

	m->express.oldest = no;
	if (dmring_express_orders(m))
		dmring_order_set_stable(r, ordered);
}

static int apply_on_sequencer(struct dmring_mesh *m, struct dmring_express_link *x, const u8 *buf,
			      char *why)
{
	u64 sync_pos = get_unaligned_le64(buf + EXPRESS_SYNC_POS);

	if (sync_pos > x->sync_pos)
		return dmring_eproto(why, "EXPRESS confirms records that were never sent");

	x->is_behind = !(buf[EXPRESS_FLAGS] & DMRING_EXPRESS_COMPLETE);
	if (buf[EXPRESS_FLAGS] & DMRING_EXPRESS_URGENT)
		dmring_core_await(m->core, dmring_core_next_no(m->core));

	if (sync_pos > x->confirmed) {
		dmring_express_confirm(x, sync_pos);
		update_stable(m);
	}
	return 0;
}

static int apply_from_sequencer(struct dmring_mesh *m, struct dmring_express_link *x, const u8 *buf,
				char *why)
{
	u64 ordered = get_unaligned_le64(buf + EXPRESS_ORDERED);
	u64 stable = get_unaligned_le64(buf + EXPRESS_STABLE);
	struct dmring_retain *r = &m->core->retain;

	if (stable > dmring_core_own_seq(m->core) || ordered > r->order.have)
		return dmring_eproto(why, "EXPRESS is ahead of the messages or their order");

	x->sync_pos = max(x->sync_pos, get_unaligned_le64(buf + EXPRESS_SYNC_POS));
	x->is_covered = buf[EXPRESS_FLAGS] & DMRING_EXPRESS_COVERED;
	if (buf[EXPRESS_FLAGS] & DMRING_EXPRESS_URGENT)
		x->is_due = true;

	dmring_retain_set_stable(r, r->self, stable);
	dmring_order_set_stable(r, ordered);
	return 0;
}

static int apply_one_hop(struct dmring_mesh *m, struct dmring_express_link *x, const u8 *buf,
			 char *why)
{
	u64 sync_pos = get_unaligned_le64(buf + EXPRESS_SYNC_POS);
	u64 stable = get_unaligned_le64(buf + EXPRESS_STABLE);
	u64 covered = get_unaligned_le64(buf + EXPRESS_COVERED);
	struct dmring_retain *r = &m->core->retain;

	if (sync_pos > dmring_core_own_seq(m->core) ||
	    max(stable, covered) > r->origin[x->index].have_seq)
		return dmring_eproto(why, "EXPRESS is ahead of the messages");

	x->covered_seq = covered;
	x->is_behind = !(buf[EXPRESS_FLAGS] & DMRING_EXPRESS_COMPLETE);
	if (buf[EXPRESS_FLAGS] & DMRING_EXPRESS_URGENT)
		x->is_due = true;

	dmring_retain_set_stable(r, x->index, stable);
	if (sync_pos > x->confirmed) {
		x->confirmed = sync_pos;
		dmring_retain_set_stable(r, r->self, confirmed_by_all(m));
	}
	return 0;
}

/* The header refers to the frame's own records, so it is applied after them. */
static int apply_head(struct dmring_mesh *m, const struct dmring_express_frame *f, char *why)
{
	struct dmring_express_link *x = &f->peer->express;
	u32 acked = get_unaligned_le32(f->buf + EXPRESS_RECEIVED) - x->flow.acked;

	if (acked > x->flow.sent - x->flow.acked)
		return dmring_eproto(why, "EXPRESS acknowledges bytes that were never sent");

	x->flow.received += dmring_express_flow_bytes(f->buf, f->len);
	x->flow.acked += acked;
	if (acked) {
		x->flow.progress_at = 0;
		f->peer->backoff = 0;
	}

	if (m->core->retain.one_hop)
		return apply_one_hop(m, x, f->buf, why);
	if (dmring_retain_is_sequencer(&m->core->retain))
		return apply_on_sequencer(m, x, f->buf, why);
	return apply_from_sequencer(m, x, f->buf, why);
}

/*
 * Records
 */

int dmring_express_next(struct dmring_mesh *m, struct dmring_express_frame *f, char *why)
{
	struct dmring_express *e = &m->express;
	struct dmring_frame part;

	/* The record of the last call counts only now, because the caller may have rejected it. */
	for (;;) {
		if (f->rx.what != DMRING_RX_NONE)
			e->shared[f->rx.origin] = max(e->shared[f->rx.origin], f->rx.data.seq);
		if (f->at == f->len)
			return apply_head(m, f, why);

		if (dmring_core_copy(m->core, f->buf + f->at, &part, &f->rx, why))
			return -EPROTO;

		f->payload = f->buf + f->at + part.head;
		f->at += part.len;
		if (f->rx.what == DMRING_RX_DELIVER) {
			e->copies++;
			return 1;
		}
	}
}
