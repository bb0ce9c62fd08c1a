// SPDX-License-Identifier: GPL-2.0-only
/*
 * A channel queues the requests and replies for one peer until they are acknowledged. They are sent
 * as frames on the direct link, or are "relayed" round the ring if that link is down. See
 * channel.h.
 */
#include "channel.h"

/* A relayed reply carries its record number at this offset of the unused service name. */
#define REPLY_SEQ_AT	4

/*
 * The queue
 */

static void queue_write(struct dmring_channel *ch, u64 pos, const u8 *from, u32 len)
{
	u32 at = pos & (ch->size - 1), n = min(len, ch->size - at);

	memcpy(ch->queue + at, from, n);
	if (n != len)
		memcpy(ch->queue, from + n, len - n);
}

static void queue_read(const struct dmring_channel *ch, u64 pos, u8 *to, u32 len)
{
	u32 at = pos & (ch->size - 1), n = min(len, ch->size - at);

	memcpy(to, ch->queue + at, n);
	if (n != len)
		memcpy(to + n, ch->queue, len - n);
}

void dmring_channel_copy(const struct dmring_channel *ch, u64 from, u8 *queue, u32 size)
{
	u32 at = from & (size - 1), len = ch->tail.at - from, n = min(len, size - at);

	queue_read(ch, from, queue + at, n);
	queue_read(ch, from + n, queue, len - n);
}

static u32 queued_len(const struct dmring_channel *ch, u64 pos)
{
	u8 len[4];

	if ((pos & (ch->size - 1)) + sizeof(len) <= ch->size)
		return get_unaligned_le32(ch->queue + (pos & (ch->size - 1)));
	queue_read(ch, pos, len, sizeof(len));
	return get_unaligned_le32(len);
}

/*
 * Frames
 */

static u32 head_len(bool identify)
{
	return DMRING_CHANNEL_HEAD_MAX - (identify ? 0 : DMRING_WIRE_IDENT);
}

/* Encode the header of a frame. Every frame acknowledges all records that were received. */
static void put_head(struct dmring_channel *ch, u8 *buf, u32 len, u8 type, u64 ordered)
{
	put_unaligned_le32(len, buf);
	put_unaligned_le32(type, buf + 4);
	put_unaligned_le32(type == DMRING_CHANNEL_RECORD ? ch->tail.seq : 0, buf + 8);
	put_unaligned_le32(ch->have, buf + 12);
	put_unaligned_le64(ordered, buf + 16);
	ch->owed = 0;
}

int dmring_channel_frame_len(const u8 *buf, char *why)
{
	u32 len = get_unaligned_le32(buf);

	if (len >= DMRING_CHANNEL_HEAD && len <= DMRING_CHANNEL_FRAME_MAX)
		return len;
	return dmring_eproto(why, "frame has an invalid length (%u bytes)", len);
}

static int decode_record(const u8 *buf, bool identify, struct dmring_channel_frame *f, char *why)
{
	u32 at = f->head - DMRING_WIRE_UNICAST;
	int err = dmring_unicast_get(buf + at, f->len - at, &f->p, why);

	if (err)
		return err;
	if (identify)
		dmring_wire_get_ident(buf + DMRING_CHANNEL_HEAD, &f->ident);
	f->p.len = f->len - f->head;
	/*
	 * A direct link carries only requests to one server and replies, which all have a call
	 * number. The sender's identity must belong to the host that sent the record.
	 */
	if (f->p.no && (!identify || f->ident.node == f->p.from))
		return 0;
	return dmring_eproto(why, "invalid record on a direct link");
}

int dmring_channel_decode(const u8 *buf, u32 len, bool identify, struct dmring_channel_frame *f,
			  char *why)
{
	u32 type = get_unaligned_le32(buf + 4);

	f->type = type & 0xff;
	f->len = len;
	f->head = type == DMRING_CHANNEL_RECORD ? head_len(identify) : DMRING_CHANNEL_HEAD;
	f->seq = get_unaligned_le32(buf + 8);
	f->ack = get_unaligned_le32(buf + 12);
	f->ordered = get_unaligned_le64(buf + 16);
	if (type == DMRING_CHANNEL_RECORD && len >= f->head)
		return decode_record(buf, identify, f, why);
	if (type == DMRING_CHANNEL_ACK && len == f->head && !f->seq)
		return 0;
	return dmring_eproto(why, "invalid frame of type %u (%u bytes)", f->type, len);
}

/*
 * Sending
 */

u64 dmring_channel_append(struct dmring_channel *ch, const struct dmring_unicast *p,
			  const struct dmring_ident *ident, u32 len, u64 ordered)
{
	u8 buf[DMRING_CHANNEL_HEAD_MAX];
	u32 head = head_len(ident);

	ch->tail.seq++;
	put_head(ch, buf, head + len, DMRING_CHANNEL_RECORD, ordered);
	if (ident)
		dmring_wire_put_ident(buf + DMRING_CHANNEL_HEAD, ident);
	dmring_unicast_put(buf + head - DMRING_WIRE_UNICAST, p);
	queue_write(ch, ch->tail.at, buf, head);
	ch->tail.at += head + len;
	return ch->tail.at - len;
}

void dmring_channel_peek(const struct dmring_channel *ch, u64 at, bool identify,
			 struct dmring_channel_frame *f)
{
	u8 buf[DMRING_CHANNEL_HEAD_MAX];

	queue_read(ch, at, buf, head_len(identify));
	dmring_channel_decode(buf, get_unaligned_le32(buf), identify, f, NULL);
}

int dmring_channel_ack(struct dmring_channel *ch, u32 seq, char *why)
{
	int count = (int)(seq - ch->acked.seq);

	/* A retransmitted record carries an old acknowledgment. */
	if (count <= 0)
		return 0;
	if ((u32)count > ch->tail.seq - ch->acked.seq)
		return dmring_eproto(why, "ACK for record %u, which was never sent", seq);
	if (seq == ch->tail.seq)
		ch->acked = ch->tail;
	for (; ch->acked.seq != seq; ch->acked.seq++)
		ch->acked.at += queued_len(ch, ch->acked.at);
	if (ch->relayed.at < ch->acked.at)
		ch->relayed = ch->acked;
	ch->gathered = max(ch->gathered, ch->acked.at);
	return count;
}

void dmring_channel_reset(struct dmring_channel *ch)
{
	ch->tail.seq = 0;
	ch->acked = ch->tail;
	ch->relayed = ch->tail;
	ch->gathered = ch->tail.at;
}

void dmring_channel_resume(struct dmring_channel *ch)
{
	ch->gathered = ch->acked.at;
	ch->ack_due = true;
}

void dmring_channel_gather(struct dmring_channel *ch, u64 ordered,
			   struct dmring_channel_output *out)
{
	u32 len = ch->tail.at - ch->gathered, at = ch->gathered & (ch->size - 1);

	out->ack_len = ch->ack_due ? DMRING_CHANNEL_HEAD : 0;
	if (ch->ack_due)
		put_head(ch, out->ack, DMRING_CHANNEL_HEAD, DMRING_CHANNEL_ACK, ordered);
	out->data[0] = len ? ch->queue + at : NULL;
	out->len[0] = min(len, ch->size - at);
	out->data[1] = ch->queue;
	out->len[1] = len - out->len[0];
	ch->ack_due = false;
	ch->sending = true;
	ch->pinned = ch->gathered;
	ch->gathered = ch->tail.at;
	ch->peak = max(ch->peak, dmring_channel_load(ch));
}

/*
 * Receiving
 */

int dmring_channel_receive(struct dmring_channel *ch, const struct dmring_channel_frame *f,
			   char *why)
{
	int ahead = (int)(f->seq - ch->have);

	if (f->type == DMRING_CHANNEL_ACK)
		return 0;
	if (ahead > 1)
		return dmring_eproto(why, "record %u follows record %u", f->seq, ch->have);
	/* The peer blocks only when more than half of its window is in use, so this is in time. */
	ch->owed += f->len;
	ch->received += f->len;
	ch->ack_due |= ch->owed >= ch->ack_after;
	ch->have += ahead == 1;
	return ahead == 1;
}

/*
 * Relaying. A relayed unicast carries its record number in spare parts of the ordinary header.
 */

/* Returns the time @ns in ms, rounded up. 0 means no deadline, also if 32 bits are too few. */
static u32 ms_left(u64 ns)
{
	u64 ms = div_u64(ns, DMRING_NS_PER_MS) + !!ns;

	return ms > ~0U ? 0 : ms;
}

u64 dmring_channel_peek_relay(const struct dmring_channel *ch, bool identify, u32 max,
			      struct dmring_channel_frame *f)
{
	struct dmring_unicast *p = &f->p;

	dmring_channel_peek(ch, ch->relayed.at, identify, f);
	if (p->kind == DMRING_UNICAST_REQUEST)
		p->arg = ms_left(p->arg) | (u64)f->seq << 32;
	else
		put_unaligned_le32(f->seq, (u8 *)p->name + REPLY_SEQ_AT);
	p->no |= DMRING_RELAYED;
	/* The ring's largest message shrinks when hosts join, so a record may no longer fit. */
	if (p->len > max) {
		p->no |= DMRING_RELAYED_CUT;
		p->len = 0;
		p->headers = 0;
	}
	return ch->relayed.at + f->head;
}

void dmring_channel_relayed(struct dmring_channel *ch, const struct dmring_channel_frame *f)
{
	ch->relayed.at += f->len;
	ch->relayed.seq = f->seq;
}

/*
 * The payload was too large for the ring and was omitted. Turn a request into one that is rejected
 * with EMSGSIZE, and a reply into a failure that ends the call.
 */
static void fail_truncated(struct dmring_unicast *p)
{
	p->error = EMSGSIZE;
	if (p->kind == DMRING_UNICAST_REQUEST)
		return;
	p->flags = DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN;
	p->arg = 0;
}

bool dmring_channel_receive_relay(struct dmring_channel *ch, struct dmring_unicast *p)
{
	bool request = p->kind == DMRING_UNICAST_REQUEST;
	u32 seq = request ? p->arg >> 32 : get_unaligned_le32((u8 *)p->name + REPLY_SEQ_AT);

	if (seq != ch->have + 1)
		return false;
	ch->have = seq;
	if (request)
		p->arg = (u32)p->arg * DMRING_NS_PER_MS;
	if (p->no & DMRING_RELAYED_CUT)
		fail_truncated(p);
	p->no &= ~(DMRING_RELAYED | DMRING_RELAYED_CUT);
	return true;
}
