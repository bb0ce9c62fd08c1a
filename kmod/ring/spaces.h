/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A member's input and output spaces: the two ring buffers of its slot. The pump (msg/pump.c)
 * consumes the input. ring->lock protects the kernel's side of both.
 */
#ifndef _DMRING_RING_SPACES_H
#define _DMRING_RING_SPACES_H

#include "core/window.h"
#include "slot.h"

struct dmring_member;

/*
 * Input: what the member has submitted and the pump has not consumed. That is its input space, one
 * large message or request, and the replies from DMRING_IOC_REPLY.
 *
 * Messages and requests are consumed in order, and so are replies. A reply keeps its position among
 * the others, but overtakes a blocked request. Otherwise members that call each other would
 * deadlock, each with its replies stuck behind its requests.
 */

/* A record that was sent with an ioctl, because the input space was too small or full */
struct dmring_big {
	struct dmring_big *next;	/* in m->in.replies or ring->pump.spent */
	struct dmring_account *account;	/* pays for it */
	u64 at;				/* it is consumed when m->in.head reaches this position */
	u32 len;
	u16 type;			/* DMRING_REC_* */
	u16 flags;			/* as in struct dmring_in_rec */
	bool is_stored;			/* a stored request owns it once it is consumed */
	u8 data[];
};

/* Returns a buffer for @len bytes, or an ERR_PTR of -ENOBUFS or -ENOMEM. May sleep. */
struct dmring_big *dmring_big_alloc(struct dmring_account *account, u16 type, u32 len);
/* @big may be NULL. May sleep. */
void dmring_big_free(struct dmring_big *big);

/* m->in. Written under ring->lock. @size, @head, @big and @replies_full are read without it too. */
struct dmring_input_space {
	const u8 *base;			/* the space in use: slot.in, or later slot.large_in */
	u32 size;			/* its size (bytes) */
	u64 head;			/* position of the first record that is not consumed */
	u64 end;			/* once the member has left: end of its accepted input */
	u64 reply_at;			/* the replies before this position are consumed */
	struct dmring_big *big;		/* the pending large message or request, or NULL */
	struct dmring_big *replies;	/* queue of replies from DMRING_IOC_REPLY, oldest first */
	struct dmring_big **replies_end;	/* tail of that queue */
	u32 reply_count;		/* length of that queue */
	u32 reply_bytes;		/* size of the replies in that queue */
	bool replies_full;		/* that queue takes no more */
};

/* One input record. Its header was copied once, so the member cannot change these fields. */
struct dmring_input {
	struct dmring_source src;	/* the payload */
	u32 len;
	u16 type;
	u16 flags;			/* as in struct dmring_in_rec */
	int err;			/* if not 0, the record is rejected with this error */
	struct dmring_big *big;		/* its buffer, if it is not in the input space */
	u64 at;				/* its position in the input space */
	u64 next;			/* position of the following record */
};

/* Get the next record before @tail. Returns 1, 0 if there is none, or -EPROTO if it is invalid. */
int dmring_input_next(struct dmring_member *m, u64 tail, struct dmring_input *in);
/*
 * Add the next consecutive broadcasts to the burst @b. If there are any, @all describes them as one
 * input record, with a linear source.
 */
void dmring_input_burst(struct dmring_member *m, u64 tail, struct dmring_burst *b,
			struct dmring_input *all);
/*
 * Look for replies behind a blocked request: get the next record that this scan has not seen. The
 * caller consumes it if it is a reply, and skips it otherwise. Returns 1, or 0 if there is no
 * record or it is invalid.
 */
int dmring_input_ahead(struct dmring_member *m, u64 tail, struct dmring_input *in);

/* Mark the record as consumed. Its space is free once everything before it is consumed too. */
void dmring_input_done(struct dmring_member *m, const struct dmring_input *in);

/*
 * Queue a reply from DMRING_IOC_REPLY. Its data starts with a struct dmring_in_reply. Returns false
 * if too many are queued.
 */
bool dmring_input_queue_reply(struct dmring_member *m, struct dmring_big *reply);

/*
 * Output: records for this member alone
 */

/* m->out. Written under ring->lock. Waiters also read @tail without it. */
struct dmring_output_space {
	u64 tail;			/* position of the next record to be written */
	u64 head;			/* highest valid read position that the member reported */
	struct dmring_buffered_reply *buffered;	/* replies that did not fit, oldest first */
	struct dmring_buffered_reply **buffered_tail;	/* tail of that list */
	u64 buffered_bytes;		/* what those replies count against the buffer limit */
	u32 buffered_finals;		/* how many of those replies end a call */
	u32 kept_bytes;			/* size of those that are exempt from the limit */
};

/*
 * A record to be written. It consists of a struct dmring_rec, @ident unless that is NULL, @head_len
 * bytes of @head and @len bytes of @body.
 */
struct dmring_out {
	u16 type;
	bool urgent;		/* the member gets it before its unread broadcasts */
	const struct dmring_ident *ident;
	const void *head;
	u32 head_len;
	struct dmring_source body;
	u32 len;
};

/* Size of a reply without payload, which ends a request (bytes) */
#define DMRING_END_SIZE		ALIGN(sizeof(struct dmring_rec) + sizeof(struct dmring_reply), \
				      DMRING_ALIGN)

/* Size of the record (bytes) */
u32 dmring_out_need(const struct dmring_out *out);
/* Are @need bytes free now? While replies are buffered, the space counts as full. */
bool dmring_out_has_space(struct dmring_member *m, u32 need);

/* Write a record, for which there must be space. Returns its position. */
u64 dmring_out_put(struct dmring_member *m, const struct dmring_out *out);
/*
 * Buffer a reply to call @no. The output space counts as full until the reply is written.
 * Returns false if memory or a limit is exhausted. With @is_kept, only the user's limit applies.
 */
bool dmring_out_buffer(struct dmring_member *m, const struct dmring_out *reply, u64 no,
		       bool is_kept);
/* Write the buffered replies that fit now. Returns true if none is left. */
bool dmring_out_flush(struct dmring_member *m);
/*
 * The member is not reading: drop its partial replies, and turn the final ones into ENOBUFS. @lost
 * gets the call number of each dropped part.
 */
void dmring_out_shorten(struct dmring_member *m, void (*lost)(struct dmring_member *m, u64 no));
/* The member has left: free its buffered replies. */
void dmring_out_drop(struct dmring_member *m);

/* Write an event for @m alone. Returns false if the space is full or @m has left. */
bool dmring_out_event(struct dmring_member *m, const struct dmring_ev *ev);
/* Like dmring_out_event(), but the member gets the event before its unread broadcasts. */
bool dmring_out_urgent_event(struct dmring_member *m, const struct dmring_ev *ev);

/* The member's read position; the last valid one if it reports an invalid one. */
u64 dmring_out_head(struct dmring_member *m);
/* Ask the member to ring the doorbell when it has read more. Returns true if it already has. */
bool dmring_out_request_kick(struct dmring_member *m);
/* Has the member read as far as dmring_out_request_kick() asked? If so, end that request. */
bool dmring_out_kick_reached(struct dmring_member *m);

#endif /* _DMRING_RING_SPACES_H */
