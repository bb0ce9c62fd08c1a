/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A member's two spaces. ring->lock held throughout.
 */
#ifndef _DMRING_SPACES_H
#define _DMRING_SPACES_H

#include "group.h"

/*
 * Input: what it has accepted and the pump has not moved: its input space, a message that is too
 * large for it, and replies that found no room there.
 *
 * Messages and requests go in the order in which they were accepted, and so do replies. A reply
 * goes in its place among the others, unless a request that has to wait stands before it: then it
 * goes past. So members that ask each other do not all wait for replies behind their requests.
 */

/* @tail: end of the accepted ones. 1 there is one, 0 none, -EPROTO nonsense */
int dmring_input_next(struct dmring_member *m, u64 tail, struct dmring_input *in);
/* Add the next messages to @b. If there are any, @all stands for them as one input. */
void dmring_input_burst(struct dmring_member *m, u64 tail, struct dmring_burst *b,
			struct dmring_input *all);
/*
 * Past a request that waits: the next reply, or what stands before it and is to be passed.
 * Likewise, but 0 for nonsense, too.
 */
int dmring_input_ahead(struct dmring_member *m, u64 tail, struct dmring_input *in);

/* It went past a request. */
static inline bool dmring_input_has_gone(const struct dmring_member *m,
					 const struct dmring_input *in)
{
	return in->type == DMRING_REC_REPLY && !in->big && !in->err &&
	       (s64)(m->reply_at - in->at) > 0;
}

/* It is done with: its room is free, as soon as all that stands before it is. */
void dmring_input_done(struct dmring_member *m, const struct dmring_input *in);

/* Keep a reply, header first, for which there was no room. False: too many are kept. */
bool dmring_input_keep(struct dmring_member *m, struct dmring_big *reply);

/*
 * Output: records for this member alone
 */

/* A record: header, identity if @ident, @head, then @len bytes of @body */
struct dmring_out {
	u16 type;
	const struct dmring_ident *ident;
	const void *head;
	u32 head_len;
	struct dmring_source body;
	u32 len;
};

/* What the end of a request takes that has no reply (bytes) */
#define DMRING_END_ROOM		ALIGN(sizeof(struct dmring_rec) + sizeof(struct dmring_reply), \
				      DMRING_ALIGN)

/* What it takes (bytes) */
u32 dmring_out_need(const struct dmring_out *out);
/* Is there room for @need bytes? Would there be, if all had been read? */
bool dmring_out_has_room(struct dmring_member *m, u32 need);
static inline bool dmring_out_fits(const struct dmring_member *m, u32 need)
{
	return need <= m->slot.out_size;
}

/* Put it there, for which there is room; returns its position in the space. */
u64 dmring_out_put(struct dmring_member *m, const struct dmring_out *out);
/*
 * Keep a reply for which there is no room: until it stands there, there is none for anything else.
 * False: there is no memory, or too much is kept.
 */
bool dmring_out_keep(struct dmring_member *m, const struct dmring_ident *ident,
		     const struct dmring_reply *reply, const struct dmring_source *body, u32 len);
/* Put there what there is room for now; true: nothing is kept any more. */
bool dmring_out_catch_up(struct dmring_member *m);
/* It does not read: of what is kept only ends stay, which say that there was no room; no parts. */
void dmring_out_shorten(struct dmring_member *m);
/* It has left: free what is kept. */
void dmring_out_drop(struct dmring_member *m);

/* Put a private event there; false if there is no room, or @m has left. */
bool dmring_out_event(struct dmring_member *m, const struct dmring_ev *ev);

/* End of what it says it has read, or less where it says nonsense. */
u64 dmring_out_head(struct dmring_member *m);
/* Have it ring the doorbell when it has read more; true if it has meanwhile. */
bool dmring_out_ask(struct dmring_member *m);
/* It has been asked to, and has. */
bool dmring_out_has_rung(struct dmring_member *m);

#endif /* _DMRING_SPACES_H */
