// SPDX-License-Identifier: GPL-2.0-only
/* Generation, validation and application of acknowledgements, and the loans that they carry. */
#include "ack.h"

/*
 * An ack to the origin reports what this host has, which every host in between also has. An ack
 * to any other host forwards the origin's own value. "released" is the minimum along the path.
 */
void dmring_ack_out(const struct dmring_ack_state *a, const struct dmring_view *v,
		    const struct dmring_retain *r, const struct dmring_window *w,
		    u16 o, struct dmring_ack *m)
{
	const struct dmring_origin *here = &r->origin[o];

	m->node = v->node[o];
	if (o == v->self) {
		m->stable = here->stable_seq;
		m->released = here->freed_cost;
		m->want = w->want;
		m->loan = w->loan;
		return;
	}
	m->stable = o == v->succ ? here->have_seq : a->up[o].stable;
	m->released = min(a->up[o].released, here->freed_cost);
	m->want = a->up[o].want;
	m->loan = a->loan[o];
}

/* Acknowledge the order to the sequencer. To any other host, forward the sequencer's value. */
static u64 ordered_out(const struct dmring_view *v, const struct dmring_retain *r)
{
	return v->succ == r->order.sequencer ? r->order.have : r->order.stable;
}

static bool has_news(const struct dmring_ack_state *a, u16 o, const struct dmring_ack *m)
{
	const struct dmring_ack *last = &a->down[o];

	return m->stable > last->stable || m->released > last->released ||
	       m->want > last->want || m->loan != last->loan || a->resend[o];
}

bool dmring_ack_owed(const struct dmring_ack_state *a, const struct dmring_view *v,
		     const struct dmring_retain *r, const struct dmring_window *w)
{
	struct dmring_ack m;
	u16 o;

	if (ordered_out(v, r) > a->down_ordered)
		return true;
	for (o = 0; o < v->count; o++) {
		if (o == v->self)
			continue;
		dmring_ack_out(a, v, r, w, o, &m);
		if (has_news(a, o, &m))
			return true;
	}
	return false;
}

bool dmring_ack_pending(const struct dmring_ack_state *a, const struct dmring_view *v,
			const struct dmring_retain *r, const struct dmring_window *w)
{
	struct dmring_ack m;

	dmring_ack_out(a, v, r, w, v->self, &m);
	return has_news(a, v->self, &m) || dmring_ack_owed(a, v, r, w);
}

/* Does a member or another host wait for the news in @m itself? */
static bool is_awaited(const struct dmring_ack_state *a, const struct dmring_view *v, u16 o,
		       const struct dmring_ack *m)
{
	const struct dmring_ack *last = &a->down[o];

	return (o == v->succ && m->stable > last->stable) || m->want > last->want ||
	       m->loan != last->loan || a->resend[o];
}

/* Is origin @o blocked, or has it used a quarter of its own window? */
static bool needs_space(const struct dmring_ack *last, const struct dmring_origin *here,
			const struct dmring_sizes *s)
{
	u32 window = s->window - (last->loan ? s->loan : 0);

	return last->want > last->released || here->have_cost - last->released >= window / 4;
}

/* Records are freed in log order, so an origin that needs space depends on all streams' acks. */
bool dmring_ack_urgent(const struct dmring_ack_state *a, const struct dmring_view *v,
		       const struct dmring_retain *r, const struct dmring_window *w,
		       const struct dmring_sizes *s)
{
	struct dmring_ack m;
	u16 o;

	for (o = 0; o < v->count; o++) {
		dmring_ack_out(a, v, r, w, o, &m);
		if (is_awaited(a, v, o, &m) || needs_space(&a->down[o], &r->origin[o], s))
			return true;
	}
	return ordered_out(v, r) > a->down_ordered;
}

u32 dmring_ack_encode(struct dmring_ack_state *a, const struct dmring_view *v,
		      const struct dmring_retain *r, const struct dmring_window *w, u8 *buf)
{
	u64 ordered = ordered_out(v, r);
	struct dmring_ack m;
	u16 o, n = 0;

	for (o = 0; o < v->count; o++) {
		dmring_ack_out(a, v, r, w, o, &m);
		if (!has_news(a, o, &m))
			continue;
		a->down[o] = m;
		a->had_loan[o] |= m.loan != 0;
		a->resend[o] = false;
		dmring_wire_put_ack(buf, n++, &m);
	}
	if (!n && ordered <= a->down_ordered)
		return 0;
	a->down_ordered = ordered;
	dmring_wire_put_acks(buf, ordered, n);
	return DMRING_WIRE_ACKS + n * DMRING_WIRE_ACK;
}

void dmring_ack_restart(struct dmring_ack_state *a)
{
	u16 o;

	memset(a->down, 0, sizeof(a->down));
	/* The successor may have missed a recall. The entry then has no other news. */
	for (o = 0; o < DMRING_HOSTS_MAX; o++)
		a->resend[o] = a->had_loan[o];
	a->down_ordered = 0;
}

/*
 * A correct predecessor never exceeds these bounds. An origin declares stable only what every host
 * has received, over the same links and before the ack. It frees only what is stable.
 */
static bool is_impossible(const struct dmring_view *v, const struct dmring_retain *r,
			  const struct dmring_ack *m, u16 o, u32 window)
{
	const struct dmring_origin *here = &r->origin[o];

	if (o == v->self)
		return m->stable > here->link_seq || m->released > here->freed_cost;
	return m->stable > here->have_seq || m->released > here->have_cost ||
	       m->want > here->have_cost + window;
}

int dmring_ack_check_ordered(const struct dmring_retain *r, u64 ordered, char *why)
{
	const struct dmring_ordering *o = &r->order;

	/* The successor learns the order from this host, unless it is the sequencer. */
	if (ordered > (r->succ == o->sequencer ? o->have : o->link))
		return dmring_why(why, -EPROTO, "protocol error: ACK is ahead of the known order");
	return 0;
}

int dmring_ack_check(const struct dmring_view *v, const struct dmring_retain *r,
		     const struct dmring_ack *m, u32 window, char *why)
{
	u16 o = dmring_view_index(v, m->node);

	if (o == DMRING_VIEW_NONE)
		return dmring_why(why, -EPROTO,
				  "protocol error: ACK for host %u, which is not on the ring",
				  m->node);
	if (is_impossible(v, r, m, o, window))
		return dmring_why(why, -EPROTO,
				  "protocol error: ACK for host %u is ahead of that host's messages",
				  m->node);
	return 0;
}

void dmring_ack_apply(struct dmring_ack_state *a, const struct dmring_view *v,
		      struct dmring_retain *r, struct dmring_window *w,
		      const struct dmring_ack *m)
{
	u16 o = dmring_view_index(v, m->node);

	r->origin[o].stable_seq = max(r->origin[o].stable_seq, m->stable);
	if (o == v->self) {
		w->released = max(w->released, m->released);
		w->echo = m->loan;
		return;
	}
	a->up[o].stable = max(a->up[o].stable, m->stable);
	a->up[o].released = max(a->up[o].released, m->released);
	a->up[o].want = max(a->up[o].want, m->want);
	a->up[o].loan = m->loan;
}

/*
 * Loans. An idle origin grants part of its window to a busy one, and names the borrower in its own
 * ack. That value travels round the ring and comes back as the echo. The lender changes it only
 * when the echo is equal to it, so every host sees every change.
 *
 *	grant	the lender narrows its window, then announces the borrower
 *	borrow	the borrower widens its window when it sees that
 *	recall	the lender announces 0
 *	return	the borrower narrows its window, and passes on the 0 once its outstanding cost fits
 *		the narrower window. The echo of the 0 widens the lender's window.
 *
 * A lender recalls as soon as one of its own messages does not fit. It also reconsiders after each
 * epoch, in which the ring carries twice the sum of all windows.
 */

int dmring_ack_check_loan(const struct dmring_view *v, const struct dmring_sizes *s,
			  const struct dmring_ack *m, char *why)
{
	if (!m->loan || (s->loan && dmring_view_index(v, m->loan) != DMRING_VIEW_NONE))
		return 0;
	return dmring_why(why, -EPROTO, "protocol error: ACK for host %u has an invalid loan",
			  m->node);
}

/* Has @o sent a window in this epoch? A new borrower must also have been blocked recently. */
static bool is_busy(const struct dmring_ack_state *a, const struct dmring_retain *r,
		    const struct dmring_sizes *s, u16 o, bool borrows)
{
	if (r->origin[o].have_cost - a->mark[o] < s->window)
		return false;
	return borrows || (a->up[o].want && a->up[o].want + s->total > a->mark[o]);
}

/* The lenders see the same busy origins, and divide themselves among those. 0 for no borrower. */
static u32 choose_borrower(const struct dmring_ack_state *a, const struct dmring_view *v,
			   const struct dmring_retain *r, const struct dmring_window *w,
			   const struct dmring_sizes *s)
{
	u8 busy[DMRING_HOSTS_MAX];
	u16 o, count = 0, rank = v->self;

	if (w->blocked || r->origin[v->self].have_cost - a->mark[v->self] > s->window - s->loan)
		return 0;
	for (o = 0; o < v->count; o++) {
		if (!is_busy(a, r, s, o, v->node[o] == w->loan))
			continue;
		busy[count++] = o;
		rank -= o < v->self;
	}
	return count ? v->node[busy[rank % count]] : 0;
}

static void begin_epoch(struct dmring_ack_state *a, const struct dmring_view *v,
			const struct dmring_retain *r, struct dmring_window *w)
{
	u16 o;

	a->epoch = r->tail;
	w->blocked = false;
	for (o = 0; o < v->count; o++)
		a->mark[o] = r->origin[o].have_cost;
}

/* Take the next step towards the wish. @outstanding: own cost that is not released everywhere */
static void grant(struct dmring_window *w, const struct dmring_sizes *s, u64 outstanding)
{
	if (w->echo == w->loan && w->loan != w->wish)
		w->loan = !w->loan && outstanding <= s->window - s->loan ? w->wish : 0;
	w->lent = w->loan || w->echo ? s->loan : 0;
}

static void borrow(struct dmring_ack_state *a, const struct dmring_view *v,
		   struct dmring_window *w, const struct dmring_sizes *s, u64 own_cost)
{
	u32 self = v->node[v->self];
	u16 o;

	w->limit = s->window - w->lent;
	for (o = 0; o < v->count; o++)
		w->limit += a->up[o].loan == self ? s->loan : 0;
	for (o = 0; o < v->count; o++) {
		if (a->loan[o] != self || own_cost <= w->released + w->limit)
			a->loan[o] = a->up[o].loan;
		else if (a->up[o].loan != self)	/* the lender waits, so slow readers must not */
			w->want = max(w->want, own_cost - w->limit);
	}
}

void dmring_ack_update_loans(struct dmring_ack_state *a, const struct dmring_view *v,
			     const struct dmring_retain *r, struct dmring_window *w,
			     const struct dmring_sizes *s)
{
	u64 own_cost = r->origin[v->self].have_cost;

	if (!s->loan)
		return;
	if (r->tail - a->epoch >= s->total / DMRING_ALIGN * 2) {
		w->wish = choose_borrower(a, v, r, w, s);
		begin_epoch(a, v, r, w);
	}
	grant(w, s, own_cost - w->released);
	borrow(a, v, w, s, own_cost);
}
