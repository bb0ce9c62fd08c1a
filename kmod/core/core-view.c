// SPDX-License-Identifier: GPL-2.0-only
/*
 * View changes. A coordinator drives each host through three steps. The coordinator may crash, be
 * slow or repeat a step. A host that has promised one attempt therefore rejects lower ones, and a
 * host installs a view only when it has everything that the view's hosts agreed on.
 *
 *	prepare	traffic stops, so the state that each host reports stays accurate
 *	fill	the staying hosts form a temporary ring and send each other the missing
 *		part of the cut, which is the union of what they have
 *	install	the cut is delivered, then the view; new streams begin
 *
 * Each step validates its arguments before it changes any state.
 *
 * Every staying host can get the whole cut. A message that one staying host has and another lacks
 * was not acknowledged by all hosts, so no host has freed it. It fits into every log, because it
 * was within its sender's window. Hosts that install a record have the same cut and the same order,
 * so they deliver the same sequence. What any of them delivered earlier is a prefix of that
 * sequence.
 */
#include "core-internal.h"

/*
 * Prepare
 */

static int check_follows(const struct dmring_core *c, u32 number, char *why)
{
	if (number == c->view.number + 1)
		return 0;
	if (number <= c->view.number)
		return dmring_why(why, -ESTALE,
				  "view %u is outdated: host %u is already in view %u", number,
				  c->cfg.node, c->view.number);
	return dmring_why(why, -ESTALE, "view %u does not follow view %u of host %u", number,
			  c->view.number, c->cfg.node);
}

static int check_prepare(const struct dmring_core *c, u32 number, u32 attempt, bool joins,
			 char *why)
{
	u32 last = 0;

	if (!c->cfg.network)
		return dmring_why(why, -EOPNOTSUPP, "a ring with scope machine has no views");
	if (number <= DMRING_VIEW_STATIC || !attempt)
		return dmring_why(why, -EINVAL,
				  "the view number must be at least %u and the attempt at least 1",
				  DMRING_VIEW_STATIC + 1);
	if (!joins && dmring_core_lacks_view(c))
		return dmring_why(why, -ESTALE, "host %u is not in a view yet, so it can only join",
				  c->cfg.node);
	if (!joins && check_follows(c, number, why))
		return -ESTALE;
	if (!joins && c->change.gave_up)
		return dmring_why(why, -ESTALE, "host %u has left view %u, so it can only join",
				  c->cfg.node, c->view.number);
	if (number == c->change.number)
		last = c->change.attempt;
	if (!joins)
		last = max(last, c->change.stays);
	if (attempt <= last)
		return dmring_why(why, -ESTALE,
				  "attempt %u at view %u is outdated: attempt %u was already prepared",
				  attempt, number, last);
	return 0;
}

static void stop_session(struct dmring_session *s)
{
	if (s->state != DMRING_SESSION_STREAM)
		s->state = DMRING_SESSION_IDLE;
}

int dmring_core_prepare(struct dmring_core *c, u32 number, u32 attempt, bool joins, u64 next_inc,
			char *why)
{
	int err = check_prepare(c, number, attempt, joins, why);

	if (err)
		return err;
	/*
	 * Close the temporary links of an earlier fill. The established links of a running view
	 * stay open, because their heartbeats detect failed neighbours.
	 */
	if (c->change.phase == DMRING_PHASE_FILL) {
		c->change.held = dmring_core_complete(c);
		c->in.state = DMRING_SESSION_IDLE;
		c->out.state = DMRING_SESSION_IDLE;
	}
	stop_session(&c->in);
	stop_session(&c->out);
	/*
	 * Repeated attempts to join the same view keep the same new incarnation, because a later
	 * attempt may reuse the view record of an earlier one.
	 */
	if (c->change.phase == DMRING_PHASE_RUN || c->change.number != number || !c->change.joins)
		c->change.next_inc = next_inc;
	if (c->change.phase == DMRING_PHASE_RUN)
		c->change.beats = 0;
	c->change.joins = joins;
	c->change.stays = joins ? c->change.stays : attempt;
	c->change.number = number;
	c->change.attempt = attempt;
	c->change.phase = DMRING_PHASE_PREPARED;
	c->gate = false;
	c->closed = false;
	return 0;
}

/*
 * Fill
 */

static int check_promise(const struct dmring_core *c, u32 number, u32 attempt, char *why)
{
	if (c->change.phase == DMRING_PHASE_RUN)
		return dmring_why(why, -ESTALE, "no view is prepared: host %u is in view %u",
				  c->cfg.node, c->view.number);
	if (!c->change.number)
		return dmring_why(why, -ESTALE, "no view is prepared: host %u is not in a view yet",
				  c->cfg.node);
	if (number != c->change.number || attempt != c->change.attempt)
		return dmring_why(why, -ESTALE,
				  "attempt %u at view %u is prepared, not attempt %u at view %u",
				  c->change.attempt, c->change.number, attempt, number);
	return 0;
}

/* Does the record list this host with the prepared role and incarnation? */
static int check_self(const struct dmring_core *c, const struct dmring_view_record *rec, char *why)
{
	const struct dmring_next_host *h = dmring_view_next_host(rec, c->cfg.node);

	if (!h)
		return dmring_why(why, -EINVAL, "host %u is not in view %u", c->cfg.node,
				  rec->number);
	if (h->stays == c->change.joins)
		return dmring_why(why, -EINVAL,
				  "the view record requires host %u to %s, but the host was prepared to %s",
				  c->cfg.node, h->stays ? "stay" : "join",
				  h->stays ? "join" : "stay");
	if (h->inc != (h->stays ? c->cfg.inc : c->change.next_inc))
		return dmring_why(why, -ESTALE,
				  "the view record has the wrong incarnation for host %u",
				  c->cfg.node);
	return 0;
}

/*
 * The cut must include every message that this host has. What is missing must fit into the table of
 * records, and this host's own messages must end exactly at the cut.
 */
static int check_cut(const struct dmring_core *c, const struct dmring_view_record *rec, char *why)
{
	const struct dmring_origin *o = c->retain.origin;
	u16 i;

	for (i = 0; i < rec->cuts; i++) {
		u64 seq = rec->cut[i].seq;

		if (seq < o[i].have_seq || seq - o[i].freed_seq > (u64)c->retain.mask + 1)
			return dmring_why(why, -EINVAL,
					  "invalid cut for host %u at message %llu: this host has received %llu",
					  rec->cut[i].node, seq, o[i].have_seq);
	}
	if (rec->cut[c->view.self].seq != o[c->view.self].have_seq)
		return dmring_why(why, -EINVAL, "invalid cut: host %u sent %llu messages, not %llu",
				  c->cfg.node, o[c->view.self].have_seq,
				  rec->cut[c->view.self].seq);
	return 0;
}

/*
 * Returns the position in the total order at which the next view begins. Each message of the old
 * view takes one position, and so does the view record.
 */
static u64 next_base(const struct dmring_core *c, const struct dmring_view_record *rec)
{
	u64 base = c->view.base + 1;
	u16 i;

	for (i = 0; i < rec->cuts; i++)
		base += rec->cut[i].seq;
	return base;
}

bool dmring_core_safe_only(const struct dmring_core *c, const struct dmring_view_record *rec)
{
	return c->retain.order.kind == DMRING_ORDER_SAFE && !rec->quorum &&
	       dmring_retain_has_order(&c->retain);
}

static int check_positions(const struct dmring_core *c, const struct dmring_view_record *rec,
			   char *why)
{
	u64 base = dmring_retain_is_fifo(&c->retain) ? 0 : next_base(c, rec);
	u64 least = dmring_retain_has_order(&c->retain) ? c->retain.order.have : 0;
	u64 most = dmring_retain_has_order(&c->retain) ? base - 1 : 0;

	if (dmring_core_safe_only(c, rec)) {
		least = c->retain.order.stable;
		most = c->retain.order.have;
	}

	if (rec->base != base)
		return dmring_why(why, -EINVAL,
				  "invalid base: the view must begin at position %llu, not %llu",
				  base, rec->base);
	if (rec->ordered < least || rec->ordered > most)
		return dmring_why(why, -EINVAL,
				  "invalid \"ordered\" position %llu: must be from %llu to %llu",
				  rec->ordered, least, most);
	return 0;
}

static int check_record(const struct dmring_core *c, const struct dmring_view_record *rec,
			char *why)
{
	int err = dmring_view_check_record(rec, why);
	bool has_base = rec->base;

	if (!err)
		err = check_self(c, rec, why);
	if (err)
		return err;
	if (c->change.joins && has_base == dmring_retain_is_fifo(&c->retain))
		return dmring_why(why, -EINVAL,
				  "invalid base %llu: must be 0 with \"order fifo\", and non-zero otherwise",
				  rec->base);
	if (c->change.joins)
		return 0;
	err = dmring_view_check_next(&c->view, rec, why);
	if (!err)
		err = check_cut(c, rec, why);
	return err ?: check_positions(c, rec, why);
}

/*
 * Returns the index of the nearest host that stays, or DMRING_VIEW_NONE. A @step of 1 searches in
 * ring order, and a @step of the number of hosts minus 1 searches backwards.
 */
static u16 next_staying(const struct dmring_core *c, const struct dmring_view_record *rec,
			u16 step)
{
	u16 i;

	for (i = (c->view.self + step) % c->view.count; i != c->view.self;
	     i = (i + step) % c->view.count) {
		const struct dmring_next_host *h = dmring_view_next_host(rec, c->view.node[i]);

		if (h && h->stays)
			return i;
	}
	return DMRING_VIEW_NONE;
}

int dmring_core_fill(struct dmring_core *c, const struct dmring_view_record *rec, u64 now,
		     char *why)
{
	struct dmring_change *ch = &c->change;
	struct dmring_sizes sizes;
	int err = check_promise(c, rec->number, rec->attempt, why);

	if (!err && ch->phase == DMRING_PHASE_FILL)
		err = dmring_why(why, -EALREADY, "attempt %u at view %u already has a view record",
				 rec->attempt, rec->number);
	if (!err)
		err = check_record(c, rec, why);
	if (!err)
		err = dmring_core_own_sizes(c, rec->count, &sizes, why);
	/* The view event also lists the hosts that leave, so the log must support that many too. */
	if (!err)
		err = dmring_core_check_hosts(c, rec->cuts, why);
	if (err)
		return err;
	ch->record = *rec;
	ch->held = false;
	ch->gave_up = ch->joins;
	ch->phase = DMRING_PHASE_FILL;
	ch->succ = DMRING_VIEW_NONE;
	ch->pred = DMRING_VIEW_NONE;
	if (!ch->joins) {
		ch->succ = next_staying(c, rec, 1);
		ch->pred = next_staying(c, rec, c->view.count - 1);
	}
	dmring_retain_fill(&c->retain, ch->succ);
	dmring_core_restart_sessions(c, now);
	return 0;
}

bool dmring_core_complete(const struct dmring_core *c)
{
	const struct dmring_view_record *rec = &c->change.record;
	u16 i;

	if (c->change.phase != DMRING_PHASE_FILL)
		return false;
	if (c->change.joins)
		return true;
	for (i = 0; i < rec->cuts; i++)
		if (c->retain.origin[i].have_seq != rec->cut[i].seq)
			return false;
	return !dmring_retain_has_order(&c->retain) || dmring_core_safe_only(c, rec) ||
	       c->retain.order.have == rec->ordered;
}

const struct dmring_view_record *dmring_core_accepted(const struct dmring_core *c)
{
	const struct dmring_change *ch = &c->change;

	if (ch->phase == DMRING_PHASE_RUN || ch->record.number != ch->number)
		return NULL;
	return ch->held || dmring_core_complete(c) ? &ch->record : NULL;
}

/*
 * Install
 */

int dmring_core_check_install(const struct dmring_core *c, u32 number, u32 attempt, char *why)
{
	int err = check_promise(c, number, attempt, why);

	if (!err && !dmring_core_complete(c))
		err = dmring_why(why, -EAGAIN,
				 "host %u has not yet received all messages of view %u",
				 c->cfg.node, c->view.number);
	return err;
}

bool dmring_core_is_lossy(const struct dmring_core *c)
{
	return c->change.joins || dmring_core_safe_only(c, &c->change.record);
}

/*
 * Returns the order position up to which a joining host still delivers its old view. Those records
 * are moved to the positions just below @base, where the new view begins. They must fit there, and
 * dmring_order_drop() can move at most half of the table.
 */
static u64 delivery_limit(const struct dmring_retain *r, u64 base)
{
	u64 most = min_t(u64, base - 1, (r->mask + 1) / 2);

	return min(dmring_order_deliverable(&r->order), r->order.delivered + most);
}

u64 dmring_core_install(struct dmring_core *c, u32 len, u64 now)
{
	const struct dmring_view_record *rec = &c->change.record;
	struct dmring_sizes sizes;
	u64 no;

	if (c->change.joins)
		c->cfg.inc = c->change.next_inc;
	if (c->change.joins || !rec->quorum)
		c->lease.confirmed = DMRING_CONFIRMED_NEVER;
	if (c->change.joins && !dmring_retain_is_fifo(&c->retain))
		dmring_order_drop(&c->retain, delivery_limit(&c->retain, rec->base), rec->base);
	else if (dmring_core_safe_only(c, rec))
		dmring_order_drop(&c->retain, rec->ordered, rec->base);
	c->change.held = false;
	c->change.gave_up = false;
	c->change.stays = 0;
	no = dmring_retain_close(&c->retain, dmring_cost(len, 0));
	dmring_view_from_record(&c->spare, c->cfg.node, rec);
	dmring_core_own_sizes(c, rec->count, &sizes, NULL);
	dmring_core_enter_view(c, &sizes, dmring_view_index(&c->spare, rec->sequencer), now);
	return no;
}
