// SPDX-License-Identifier: GPL-2.0-only
/* Express copies: when a link sends a frame, and what that frame has. See express.h. */
#include "mesh-internal.h"

#define IN_FLIGHT_MAX	(64U << 10)	/* bytes on one link; this bounds a slow path's queue */
#define ACK_BYTES	(4U << 10)	/* so many are acknowledged at once */
#define SEND_QUEUE_MAX	(512U << 10)	/* cost; a link catches up with no more than this */
#define BURST_NS	(128 * DMRING_NS_PER_MS)	/* the budget that can be saved up */
#define LINK_NS		512U		/* for each byte: 2 MB/s on one link */
#define ONE_HOP_NS	128U		/* instead: 8 MB/s on all links, below 100 Mbit/s */
#define TOTAL_NS	32U		/* for each byte: 31 MB/s on all links of the sequencer */
#define HEADER_BYTES	192U		/* of a record that travels alone, including TCP and IP */
#define LATE_NS		(100 * DMRING_NS_PER_MS)
#define PAUSE_MIN	(2000 * DMRING_NS_PER_MS)
#define PAUSE_MAX	(64 * PAUSE_MIN)

/* Does this host have a link to each other one? */
static bool fans_out(const struct dmring_retain *r)
{
	return dmring_retain_is_sequencer(r) || r->one_hop;
}

/*
 * The budget
 */

/*
 * All records count, whether or not they are copied. A load above the budget thus stays on the
 * ring, instead of alternating between the two paths.
 */
static void charge(struct dmring_express *e, const struct dmring_retain *r, u64 now)
{
	u64 bytes = (u64)(r->tail - e->charged_tail) * DMRING_ALIGN +
		    (r->next - e->charged_no) * HEADER_BYTES;
	u32 links = r->hosts - 1;
	u64 price = bytes * (r->one_hop ? ONE_HOP_NS * links : max(LINK_NS, TOTAL_NS * links));

	e->charged_tail = r->tail;
	e->charged_no = r->next;

	e->paid_at = min(max(e->paid_at, now) + price, now + 2 * BURST_NS);
	e->has_budget = e->paid_at <= now + BURST_NS && now >= e->paused_until;
}

/* Returns true if the link waits for an ack that the peer does not delay, and that is late. */
static bool is_ack_late(struct dmring_express_flow *f, u64 now)
{
	if ((int)(f->acked - f->timed) > 0)
		f->timed_at = 0;

	if (!f->timed_at && f->sent - f->acked >= ACK_BYTES) {
		f->timed = f->sent - ACK_BYTES;
		f->timed_at = now;
	}
	return f->timed_at && now >= f->timed_at + LATE_NS;
}

/*
 * If most links are late, this host's own connection is too narrow for all the copies. They
 * would then slow down the ring, and make this host look lossy.
 */
static void check_congestion(struct dmring_mesh *m, u64 now)
{
	struct dmring_express *e = &m->express;
	struct dmring_mesh_peer *peer;
	u32 late = 0;

	for (peer = m->peer; peer < m->peer + m->peers; peer++)
		if (dmring_express_is_up(peer))
			late += is_ack_late(&peer->express.flow, now);
	if (2 * late < m->core->view.count)
		return;

	if (e->pause && now < e->paused_until + 4 * PAUSE_MIN)
		e->pause = min(4 * e->pause, PAUSE_MAX);
	else
		e->pause = PAUSE_MIN;
	e->paused_until = now + e->pause;
	e->has_budget = false;
}

/*
 * What a peer lacks
 */

static bool fits_frame(const struct dmring_retain *r, u64 no)
{
	return dmring_retain_cost_from(r, no) <= DMRING_EXPRESS_COST;
}

/* Returns the last record of origin @o that all peers of this host are known to have. */
static u64 known_seq(const struct dmring_mesh *m, u16 o)
{
	const struct dmring_retain *r = &m->core->retain;

	if (fans_out(r))
		return r->origin[o].stable_seq;
	if (o == r->order.sequencer)
		return r->origin[o].have_seq;
	return max(r->origin[o].stable_seq, m->express.shared[o]);
}

static u16 origin_of(const struct dmring_mesh *m, u64 no)
{
	return dmring_retain_entry(&m->core->retain, no)->origin;
}

static inline bool may_be_missing(const struct dmring_mesh *m, u64 no)
{
	u16 o = origin_of(m, no);

	return o != DMRING_ORIGIN_EVENT &&
	       dmring_retain_seq(&m->core->retain, no) > known_seq(m, o);
}

static bool needs_copy(const struct dmring_mesh *m, const struct dmring_express_link *x, u64 no)
{
	return origin_of(m, no) != x->index && may_be_missing(m, no);
}

static bool needs_position(const struct dmring_mesh *m, u64 no)
{
	return dmring_express_orders(m) && origin_of(m, no) != DMRING_ORIGIN_EVENT;
}

/* Skip what the ring has spread. After a stream, that may take several polls. */
static void find_oldest(struct dmring_mesh *m)
{
	struct dmring_express *e = &m->express;
	u64 end;

	dmring_express_trim(m);
	if (dmring_express_orders(m))
		return;

	end = min_t(u64, m->core->retain.next, e->oldest + SEND_QUEUE_MAX / DMRING_COST_MIN);
	while (e->oldest < end && !may_be_missing(m, e->oldest))
		e->oldest++;
}

/* Returns how much of a frame record @no takes. */
static u32 cost_in_frame(const struct dmring_mesh *m, const struct dmring_express_link *x, u64 no)
{
	if (!needs_copy(m, x, no))
		return DMRING_COST_MIN;
	return dmring_retain_cost(&m->core->retain, no, 1);
}

static bool has_own_missing(const struct dmring_mesh *m)
{
	return dmring_core_own_seq(m->core) > known_seq(m, m->core->view.self);
}

/* Advance @x to the first record that its peer needs. Returns true if a frame can start there. */
static inline bool seek_missing(struct dmring_mesh *m, struct dmring_express_link *x)
{
	const struct dmring_retain *r = &m->core->retain;

	if (x->next <= m->express.oldest) {
		x->next = m->express.oldest;
		x->position = r->order.stable;
	}

	if (!m->express.has_budget || dmring_retain_cost_from(r, x->next) > SEND_QUEUE_MAX ||
	    x->flow.sent - x->flow.acked >= IN_FLIGHT_MAX)
		return false;

	while (x->next < r->next && !needs_position(m, x->next) && !needs_copy(m, x, x->next))
		x->next++;
	if (fits_frame(r, x->next))
		return true;

	/* A mere ack is not worth sending a send queue to the sequencer. */
	return (dmring_retain_is_sequencer(r) || has_own_missing(m)) &&
	       cost_in_frame(m, x, x->next) <= DMRING_EXPRESS_COST;
}

/*
 * When a frame is due
 */

static inline bool must_urge(const struct dmring_mesh *m, const struct dmring_express_link *x)
{
	const struct dmring_retain *r = &m->core->retain;
	u64 awaited = r->order.awaits_stable ? r->next : m->core->awaited;

	if (!dmring_retain_is_sequencer(r))
		return m->core->awaited > x->urged && r->order.kind != DMRING_ORDER_SAFE;
	return awaited > max(x->urged, x->confirmed);
}

/* With "order total", a host needs to know only that the positions of its own records are safe. */
static bool awaits_order(const struct dmring_retain *r, const struct dmring_express_link *x)
{
	return r->order.stable > x->told_ordered &&
	       (r->order.kind == DMRING_ORDER_SAFE || x->told_ordered < x->last_position);
}

static bool has_news(const struct dmring_mesh *m, const struct dmring_express_link *x)
{
	const struct dmring_retain *r = &m->core->retain;

	if (must_urge(m, x))
		return true;
	if (!dmring_retain_is_sequencer(r))
		return has_own_missing(m);
	return x->next < r->next || r->origin[x->index].stable_seq > x->told_stable ||
	       awaits_order(r, x);
}

/* The ring's heartbeats cause enough polls for this, so an idle link needs no timer. */
static inline void check_flow(struct dmring_mesh *m, struct dmring_mesh_peer *peer, u64 now)
{
	struct dmring_express_link *x = &peer->express;
	struct dmring_express_flow *f = &x->flow;
	u64 dead = m->core->out.dead;

	if (f->received != f->reported) {
		f->owed_since = f->owed_since ?: now;
		x->is_due |= f->received - f->reported >= ACK_BYTES ||
			     now >= f->owed_since + dead / 4;
	}

	if (f->sent == f->acked || !f->progress_at)
		f->progress_at = now;
	if (x->is_stalled || now < f->progress_at + 2 * max(dead, peer->dead))
		return;

	x->is_stalled = true;
	m->schedule(m->exchange->ring);
}

/* On the sequencer: note what follows from the log alone about the peer of @x. */
static void track_peer(const struct dmring_retain *r, struct dmring_express_link *x)
{
	dmring_express_confirm(x, x->confirmed);

	if (x->last_seq != r->origin[x->index].have_seq)
		x->last_position = r->order.have;
	x->last_seq = r->origin[x->index].have_seq;
}

/* Returns true if the link spares the ring from forwarding this host's log at once. */
static bool poll_link(struct dmring_mesh *m, struct dmring_mesh_peer *peer, u64 now)
{
	const struct dmring_retain *r = &m->core->retain;
	struct dmring_express_link *x = &peer->express;

	check_flow(m, peer, now);
	if (!seek_missing(m, x))
		return false;

	if (dmring_retain_is_sequencer(r))
		track_peer(r, x);
	x->is_due |= has_news(m, x);

	/* While the ring is broken, the sequencer may be the host that has failed. */
	if (!fits_frame(r, x->next) || !m->core->closed)
		return false;
	if (dmring_retain_is_sequencer(r))
		return !x->is_behind;
	return x->is_covered && (x->is_due || x->next == r->next);
}

static void poll_links(struct dmring_mesh *m, u64 now)
{
	const struct dmring_retain *r = &m->core->retain;
	bool is_sequencer = dmring_retain_is_sequencer(r);
	u32 uncovered = is_sequencer ? r->hosts - 1 : 1;
	struct dmring_mesh_peer *peer;

	for (peer = m->peer; peer < m->peer + m->peers; peer++)
		if (dmring_express_is_up(peer))
			uncovered -= poll_link(m, peer, now);

	m->express.covers = is_sequencer && !uncovered;
	m->core->covered = uncovered ? 0 : r->next + 1;

	for (peer = m->peer; peer < m->peer + m->peers; peer++) {
		if (!dmring_express_is_up(peer))
			continue;
		/* A host that defers its output must learn at once that the cover has ended. */
		peer->express.is_due |= is_sequencer && uncovered && peer->express.is_covered;
		if (peer->express.is_due)
			dmring_mesh_note(m, &m->output, peer);
	}
}

/*
 * The same with one hop
 */

static bool lacks_own(const struct dmring_core *c, const struct dmring_express_link *x)
{
	return dmring_core_own_seq(c) > max(x->sent_seq, dmring_core_own_stable(c));
}

static bool must_urge_peer(const struct dmring_core *c, const struct dmring_express_link *x)
{
	return c->awaited > x->urged &&
	       dmring_core_own_seq(c) > max(x->confirmed, dmring_core_own_stable(c));
}

/* Returns true if the link takes all own records to its peer, and brings back their acks. */
static bool poll_peer(struct dmring_mesh *m, struct dmring_mesh_peer *peer, u64 now)
{
	struct dmring_express_link *x = &peer->express;
	bool lacks = lacks_own(m->core, x);

	check_flow(m, peer, now);
	if (lacks && !seek_missing(m, x))
		return false;

	x->is_due |= lacks || must_urge_peer(m->core, x);
	return !x->is_behind && (!lacks || fits_frame(&m->core->retain, x->next));
}

/* Has the peer of @x sent to all hosts whatever this host has of its records? */
static bool is_origin_covered(const struct dmring_retain *r, const struct dmring_express_link *x)
{
	const struct dmring_origin *origin = &r->origin[x->index];

	return origin->have_seq <= max(origin->stable_seq, x->covered_seq);
}

static void poll_one_hop(struct dmring_mesh *m, u64 now)
{
	const struct dmring_retain *r = &m->core->retain;
	struct dmring_express *e = &m->express;
	u32 uncovered = r->hosts - 1;
	struct dmring_mesh_peer *peer;

	for (peer = m->peer; peer < m->peer + m->peers; peer++)
		if (dmring_express_is_up(peer))
			uncovered -= poll_peer(m, peer, now);

	e->covers = !uncovered && m->core->closed && e->has_budget;
	m->core->covered = e->covers ? r->next + 1 : 0;

	for (peer = m->peer; peer < m->peer + m->peers; peer++) {
		struct dmring_express_link *x = &peer->express;

		if (!dmring_express_is_up(peer))
			continue;
		if (!is_origin_covered(r, x))
			m->core->covered = 0;

		x->is_due |= x->is_covered && !e->covers;
		if (x->is_due)
			dmring_mesh_note(m, &m->output, peer);
	}
}

/* A record after a pause may well be the last. If it stayed unstable, a failure would doubt it. */
static void await_if_isolated(struct dmring_mesh *m, u64 now)
{
	struct dmring_express *e = &m->express;

	if (e->own_seq == dmring_core_own_seq(m->core))
		return;

	if (now >= e->own_at + DMRING_COVERED_DELAY)
		dmring_core_await(m->core, dmring_core_next_no(m->core));
	e->own_seq = dmring_core_own_seq(m->core);
	e->own_at = now;
}

void dmring_express_poll(struct dmring_mesh *m, u64 now)
{
	const struct dmring_retain *r = &m->core->retain;
	struct dmring_express *e = &m->express;

	m->core->covered = 0;
	if (!r->express || !m->core->gate || !dmring_mesh_may_link(m))
		return;

	if (!e->is_started) {
		e->is_started = dmring_mesh_open_express(m, now);
		e->own_seq = 0;
		e->charged_no = r->next;
		e->charged_tail = r->tail;
	}

	await_if_isolated(m, now);
	charge(e, r, now);
	/* A stream is timing the ring. Its copies would only compete for this host's link. */
	if (m->core->flight.limit.probe.end)
		e->has_budget = false;
	if (e->has_budget && fans_out(r))
		check_congestion(m, now);
	if (e->has_budget)
		find_oldest(m);

	if (r->one_hop)
		poll_one_hop(m, now);
	else
		poll_links(m, now);
}

/*
 * Encoding
 */

/* Add the next @count positions. The sequencer's log is in the total order. */
static u32 put_positions(struct dmring_core *c, struct dmring_express_link *x, u32 count, u8 *buf)
{
	struct dmring_order_frame f = { .view = c->view.number, .inc = c->cfg.inc };
	u32 len = 0;

	while (count) {
		x->position = dmring_order_list(&c->retain, &c->view, x->position, x->next, &f);
		count -= x->position - f.from;
		len += dmring_wire_put_order(buf + len, &f);
	}
	return len;
}

static inline u32 put_content(struct dmring_mesh *m, struct dmring_express_link *x,
			      dmring_copy_fn *copy, u8 *buf)
{
	const struct dmring_retain *r = &m->core->retain;
	u32 len = 0, positions = 0, cost = 0;

	for (; x->next < r->next; x->next++) {
		cost += cost_in_frame(m, x, x->next);
		if (cost > DMRING_EXPRESS_COST)
			break;

		positions += needs_position(m, x->next);
		if (!needs_copy(m, x, x->next))
			continue;

		len += copy(m->exchange->ring, x->next, buf + len);
		m->express.shared[origin_of(m, x->next)] = dmring_retain_seq(r, x->next);
		if (r->one_hop && origin_of(m, x->next) == r->self)
			x->sent_seq = m->express.shared[r->self];
	}

	if (dmring_retain_is_sequencer(r))
		x->sync_pos = x->next;
	return positions ? len + put_positions(m->core, x, positions, buf + len) : len;
}

/* Fill in the header fields that only a complete frame has. */
static void put_progress(struct dmring_mesh *m, struct dmring_express_link *x, u8 *buf)
{
	const struct dmring_retain *r = &m->core->retain;

	buf[EXPRESS_FLAGS] = DMRING_EXPRESS_COMPLETE;
	if (must_urge(m, x)) {
		buf[EXPRESS_FLAGS] |= DMRING_EXPRESS_URGENT;
		x->urged = x->next;
	}

	if (dmring_retain_is_sequencer(r)) {
		buf[EXPRESS_FLAGS] |= m->express.covers ? DMRING_EXPRESS_COVERED : 0;
		x->told_stable = r->origin[x->index].stable_seq;
		x->told_ordered = r->order.stable;
	}

	put_unaligned_le64(x->sync_pos, buf + EXPRESS_SYNC_POS);
	put_unaligned_le64(x->told_stable, buf + EXPRESS_STABLE);
	put_unaligned_le64(x->told_ordered, buf + EXPRESS_ORDERED);
}

/* This and put_one_hop() fill in the frame @buf, and return the length of its content. */
static u32 put_two_hops(struct dmring_mesh *m, struct dmring_express_link *x, dmring_copy_fn *copy,
			u8 *buf)
{
	u32 len = 0;

	if (seek_missing(m, x)) {
		len = put_content(m, x, copy, buf + DMRING_EXPRESS_HEAD);
		if (x->next == dmring_core_next_no(m->core))
			put_progress(m, x, buf);
		else
			x->is_due = true;
	}

	if (dmring_retain_is_sequencer(&m->core->retain))
		x->is_covered = buf[EXPRESS_FLAGS] & DMRING_EXPRESS_COVERED;
	return len;
}

static u32 put_one_hop(struct dmring_mesh *m, struct dmring_express_link *x, dmring_copy_fn *copy,
		       u8 *buf)
{
	const struct dmring_core *c = m->core;
	u32 len = 0;

	if (lacks_own(c, x) && seek_missing(m, x)) {
		len = put_content(m, x, copy, buf + DMRING_EXPRESS_HEAD);
		x->is_due = lacks_own(c, x);
	}

	x->is_covered = m->express.covers && !lacks_own(c, x);
	if (lacks_own(c, x))
		return len;

	buf[EXPRESS_FLAGS] = DMRING_EXPRESS_COMPLETE;
	if (must_urge_peer(c, x)) {
		buf[EXPRESS_FLAGS] |= DMRING_EXPRESS_URGENT;
		x->urged = c->retain.next;
	}

	put_unaligned_le64(c->retain.origin[x->index].have_seq, buf + EXPRESS_SYNC_POS);
	put_unaligned_le64(dmring_core_own_stable(c), buf + EXPRESS_STABLE);
	put_unaligned_le64(x->is_covered ? dmring_core_own_seq(c) : 0, buf + EXPRESS_COVERED);
	return len;
}

static void put_flow(struct dmring_express_flow *f, u8 *buf, u32 len)
{
	f->sent += dmring_express_flow_bytes(buf, len);
	f->reported = f->received;
	f->owed_since = 0;
	put_unaligned_le32(f->received, buf + EXPRESS_RECEIVED);
}

u32 dmring_express_put(struct dmring_mesh *m, struct dmring_mesh_peer *peer, dmring_copy_fn *copy,
		       u8 *buf)
{
	struct dmring_express_link *x = &peer->express;
	u32 len = DMRING_EXPRESS_HEAD;

	if (!dmring_express_is_up(peer) || !x->is_due)
		return 0;

	memset(buf, 0, DMRING_EXPRESS_HEAD);
	dmring_express_trim(m);
	x->is_due = false;
	if (m->core->retain.one_hop)
		len += put_one_hop(m, x, copy, buf);
	else
		len += put_two_hops(m, x, copy, buf);

	put_flow(&x->flow, buf, len);
	put_unaligned_le32(len, buf);
	buf[4] = DMRING_CHANNEL_EXPRESS;
	return len;
}
