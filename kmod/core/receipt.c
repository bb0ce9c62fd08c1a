// SPDX-License-Identifier: GPL-2.0-only
/* Passing on and applying receipts; see receipt.h. An index @i is one of dmring_receipts.of. */
#include "receipt.h"

static bool is_order(const struct dmring_retain *r, u16 i)
{
	return i == r->hosts;
}

static bool starts_here(const struct dmring_retain *r, u16 i)
{
	return r->self == (is_order(r, i) ? r->order.sequencer : i);
}

/* Returns @passed, unless the receipt starts here. It then covers what the link has sent. */
static u64 value_for_successor(const struct dmring_retain *r, u16 i, u64 passed)
{
	if (!starts_here(r, i))
		return passed;
	return is_order(r, i) ? r->order.link : r->origin[i].link_seq;
}

/* Returns false if the host at which the receipt starts already knows that @value is stable. */
static bool is_news(const struct dmring_ack_state *a, const struct dmring_retain *r, u16 i,
		    u64 value)
{
	if (is_order(r, i))
		return value > r->order.stable;
	return value > (i == r->self ? r->origin[i].stable_seq : a->up[i].stable);
}

static inline bool is_pending(const struct dmring_receipts *s, const struct dmring_ack_state *a,
			      const struct dmring_retain *r, u16 i)
{
	u64 value = value_for_successor(r, i, s->of[i].up);

	return value > s->of[i].down && is_news(a, r, i, value);
}

bool dmring_receipts_pending(const struct dmring_receipts *s, const struct dmring_ack_state *a,
			     const struct dmring_retain *r)
{
	u16 i;

	for (i = 0; i <= r->hosts; i++)
		if (is_pending(s, a, r, i))
			return true;
	return false;
}

bool dmring_receipts_urgent(const struct dmring_receipts *s, const struct dmring_ack_state *a,
			    const struct dmring_retain *r)
{
	u16 i;

	for (i = 0; i <= r->hosts; i++)
		if (is_pending(s, a, r, i) && !(i == r->succ && a->up[i].ignores_stable))
			return true;
	return false;
}

/* A busy link may never send the whole log, so receipts wait only for a fixed part of it. */
static void pass_barrier(struct dmring_receipts *s, const struct dmring_retain *r)
{
	struct dmring_receipt *e;

	if (r->sent < s->barrier)
		return;

	for (e = s->of; e <= s->of + r->hosts; e++) {
		e->ready = r->sent == r->next ? e->up : e->staged;
		e->staged = e->up;
	}
	s->barrier = r->next;
}

u32 dmring_receipts_encode(struct dmring_receipts *s, const struct dmring_ack_state *a,
			   const struct dmring_retain *r, u8 *buf)
{
	u16 i, count = 0;

	if (dmring_order_pending(r))
		return 0;

	pass_barrier(s, r);
	for (i = 0; i <= r->hosts; i++) {
		u64 value = value_for_successor(r, i, s->of[i].ready);

		if (value <= s->of[i].down || !is_news(a, r, i, value))
			continue;
		s->of[i].down = value;
		dmring_wire_put_receipt(buf, count++, i, value);
	}

	return count ? dmring_wire_put_receipts(buf, count) : 0;
}

static int check(const struct dmring_retain *r, u32 i, u64 value, char *why)
{
	if (i > r->hosts)
		return dmring_eproto(why, "RECEIPT for a host that is not on the ring");
	if (value > (is_order(r, i) ? r->order.have : r->origin[i].have_seq))
		return dmring_eproto(why, "RECEIPT is ahead of the messages or their order");
	return 0;
}

static void apply(struct dmring_receipts *s, struct dmring_retain *r, u16 i, u64 value)
{
	s->of[i].up = max(s->of[i].up, value);
	if (!starts_here(r, i))
		return;

	if (is_order(r, i))
		dmring_order_set_stable(r, value);
	else
		dmring_retain_set_stable(r, i, value);
}

int dmring_receipts_apply(struct dmring_receipts *s, struct dmring_retain *r, const u8 *buf,
			  u32 len, char *why)
{
	int n, count = dmring_wire_get_receipts(len, why);
	u64 value;
	u32 i;

	if (count < 0)
		return count;

	for (n = 0; n < count; n++) {
		value = dmring_wire_get_receipt(buf, n, &i);
		if (check(r, i, value, why))
			return -EPROTO;
	}

	for (n = 0; n < count; n++) {
		value = dmring_wire_get_receipt(buf, n, &i);
		apply(s, r, i, value);
	}
	return 0;
}

void dmring_receipts_restart(struct dmring_receipts *s)
{
	u16 i;

	for (i = 0; i < ARRAY_SIZE(s->of); i++)
		s->of[i] = (struct dmring_receipt){ .up = s->of[i].up };
	s->barrier = 0;
}
