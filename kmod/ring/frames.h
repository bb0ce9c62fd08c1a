/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Encoding records of the log as DATA frames, for the ring's link and for express copies.
 *
 * Locking: ring->lock.
 */
#ifndef _DMRING_RING_FRAMES_H
#define _DMRING_RING_FRAMES_H

#include "ring.h"

/**
 * struct dmring_frame_rest - the part of a frame that is still in the log
 * @src: its position
 * @len: its length (bytes)
 * @is_message: the record is a member's broadcast
 */
struct dmring_frame_rest {
	struct dmring_source src;
	u32 len;
	bool is_message;
};

/* An event must be converted to wire byte order, so it is never sent from the log. */
static inline u32 dmring_frame_put_event(struct dmring_frame_rest *rest, u8 *buf)
{
	struct dmring_ev ev;

	dmring_source_take(&rest->src, &ev, sizeof(ev));
	rest->len = 0;
	return dmring_wire_put_ev(buf, &ev);
}

/* Write the start of the frame of record @no to @buf, and return its length. @rest must follow. */
static __always_inline u32 dmring_frame_begin(struct dmring_ring *ring, u64 no, u8 *buf,
					      struct dmring_frame_rest *rest)
{
	const struct dmring_entry *e = dmring_retain_entry(&ring->core.retain, no);
	bool unicast = e->flags & DMRING_ENTRY_UNICAST, named = e->flags & DMRING_REC_IDENT;
	const struct dmring_rec *rec = dmring_log_at(&ring->log, e->at, unicast);
	struct dmring_ident ident;
	u32 len;

	rest->src = (struct dmring_source){
		dmring_log_space(&ring->log, unicast), rec->pos + sizeof(*rec), ring->log.size - 1
	};
	rest->len = unicast ? dmring_core_body(&ring->core, no, rec->len) : rec->len;
	rest->is_message = dmring_is_message(rec->type);

	if (named)
		dmring_source_take(&rest->src, &ident, sizeof(ident));
	len = dmring_core_data(&ring->core, no, rec->len, named ? &ident : NULL, buf);

	if (unlikely(rec->flags & DMRING_HEADERS_MASK)) {
		dmring_wire_add_headers(buf, rec->flags);
		rest->len += DMRING_HEADERS_LEN(rec->flags);
	}
	if (rec->type == DMRING_REC_EVENT)
		len += dmring_frame_put_event(rest, buf + len);
	return len;
}

#endif /* _DMRING_RING_FRAMES_H */
