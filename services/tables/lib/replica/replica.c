// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A replica's handling of the ring's messages and events
 *
 * A live replica applies them to its state at once. A joiner has sent JOIN, and a donor sends it a
 * copy of the table as of that JOIN. The joiner postpones the records that arrive meanwhile,
 * replays them after the copy, and sends READY. If no replica is live, the members send BIDs, and
 * the winner starts the table with FOUND. A keeper is a replica that stores the table in a file.
 * Voters are the keepers that commits wait for.
 */
#include "replica.h"

/* A joiner starts over when it has postponed more than this, plus four times the bytes copied. */
#define POSTPONED_MAX	0x4000000
#define KEEPER_FIRST_MS	200	/* delays a JOIN, so that this host's keeper gets the copy first */

static void out_of_memory(struct dmt_replica *r)
{
	dmt_replica_reset(r, DMT_LOST, -ENOMEM, "out of memory for the replica");
}

static void go_live(struct dmt_replica *r)
{
	/*
	 * Send READY before any commit of this handle, so that it already counts as a replica then.
	 */
	r->ready_due = dmt_link_send_head(r->link, DMT_READY, r->session, 0);
	if (r->disk)
		dmt_disk_switch(r->disk, &r->state);

	dmt_attempt_clear(&r->attempt);
	dmt_snapshot_set(&r->fallback, NULL, NULL);
	r->bid = (struct dmt_bid){ 0 };
	r->was_written = r->state.origin.id;
	r->phase = DMT_LIVE;
	r->listed = r->state.version;
}

/*
 * A host's vote belongs to its oldest keeper, so the file of a later keeper would look old once the
 * vote had passed it. A temporary keeper therefore ends before it applies anything further.
 */
static void end_if_replaced(struct dmt_replica *r)
{
	if (r->is_temporary && dmt_state_has_other_keeper(&r->state, r->link->node, r->session))
		dmt_replica_reset(r, DMT_LOST, -EALREADY,
				  "another keeper on this host has replaced the temporary one");
}

/* ---- input of the state machine, applied at once or in the replay ---- */

/*
 * Handles the state machine's result @ret, and notices if this replica's own session was removed.
 */
static void check_result(struct dmt_replica *r, int ret)
{
	const char *why = "the other replicas declared this handle dead";

	if (ret) {
		out_of_memory(r);
	} else if (dmt_state_member(&r->state, r->session)) {
		return;
	} else if (r->phase != DMT_LIVE) {
		dmt_replica_reset(r, DMT_LOST, 0, why);
	} else if (r->listed) {
		dmt_replica_explain(r, "%s", why);
		r->broken = DMT_LOST;
		r->listed = 0;
	}
}

/*
 * Returns true if the sender of the transaction @m looks for its outcome in this replica's arena.
 */
static bool is_awaited_here(const struct dmt_replica *r, const struct dmt_msg *m)
{
	const struct dmt_member *sender;

	if (!m->ref || m->session == r->session)
		return m->ref;
	sender = r->server.count ? dmt_state_member(&r->state, m->session) : NULL;
	return sender && sender->node == r->link->node;
}

static void apply_txn(struct dmt_replica *r, const struct dmt_msg *m)
{
	r->expiring &= m->session != r->session || m->ref;

	if (dmt_state_txn(&r->state, m, is_awaited_here(r, m)))
		out_of_memory(r);
}

static void admit_joiner(struct dmt_replica *r, const struct dmt_msg *m)
{
	if (m->session == r->session && r->phase == DMT_LIVE && m->ref == r->attempt.round) {
		r->listed = r->state.version;
		r->attempt.round = 0;
	}
	if (r->server.id && m->join.flags & DMT_CLIENT && m->join.node == r->link->node)
		dmt_server_admit(&r->server, &r->state, r->link, m);
}

static void apply_join(struct dmt_replica *r, const struct dmt_msg *m)
{
	struct dmt_bid bid;
	int ret;

	dmt_read_bid(m, &bid);
	if (m->join.rank && dmt_must_give_way(&bid, r->state.origin.id, &r->state.voters)) {
		dmt_replica_reset(r, DMT_LOST, 0, "restoring the table from a keeper's file");
		return;
	}
	dmt_donor_cancel(&r->donor, m->session);
	ret = dmt_state_join(&r->state, m->session, &m->join, &bid);
	if (!ret)
		admit_joiner(r, m);
	if (!ret && dmt_state_donor(&r->state, &m->join) == r->session)
		ret = dmt_donor_start(&r->donor, &r->state, m);
	check_result(r, ret);
}

static void apply_stored(struct dmt_replica *r, const struct dmt_msg *m)
{
	if (r->disk && m->session == r->session)
		dmt_disk_reported(r->disk);
	if (dmt_state_stored(&r->state, m))
		out_of_memory(r);
}

static void apply_ready(struct dmt_replica *r, const struct dmt_msg *m)
{
	dmt_state_ready(&r->state, m);
	end_if_replaced(r);
}

static void apply_message(struct dmt_replica *r, const struct dmt_msg *m)
{
	if (m->type == DMT_TXN || m->type == DMT_PART)
		apply_txn(r, m);
	else if (m->type == DMT_JOIN)
		apply_join(r, m);
	else if (m->type == DMT_GONE)
		check_result(r, dmt_state_gone(&r->state, m));
	else if (m->type == DMT_READY)
		apply_ready(r, m);
	else
		apply_stored(r, m);
}

static void apply_event(struct dmt_replica *r, struct dmt_bytes bytes)
{
	struct dmring_ev ev;

	memcpy(&ev, bytes.data, sizeof(ev));
	bytes = DMT_BYTES(bytes.data + sizeof(ev), bytes.len - sizeof(ev));
	if (ev.what == DMRING_EV_LEFT)
		check_result(r, dmt_state_left(&r->state, &ev));
	else
		check_result(r, dmt_state_view(&r->state, bytes));
}

static void postpone(struct dmt_replica *r, unsigned int type, struct dmt_bytes bytes)
{
	struct dmt_attempt *a = &r->attempt;

	if (!a->placed)
		return;
	dmt_write(&a->postponed, type, 1);
	dmt_write_bytes(&a->postponed, bytes, 4);
	if (a->postponed.failed) {
		out_of_memory(r);
	} else if (a->postponed.len > POSTPONED_MAX + 4 * a->receiver.offset) {
		dmt_replica_explain(r, "the table changes faster than it can be copied");
		dmt_attempt_restart(r);
	}
}

static void replay_one(struct dmt_replica *r)
{
	struct dmt_attempt *a = &r->attempt;
	struct dmt_reader rest = {
		.at = a->postponed.data + a->replayed, .left = a->postponed.len - a->replayed,
	};
	unsigned int type = dmt_read(&rest, 1);
	struct dmt_bytes bytes = dmt_read_bytes(&rest, 4);
	struct dmt_msg m;

	a->replayed = a->postponed.len - rest.left;
	if (type == DMRING_REC_EVENT)
		apply_event(r, bytes);
	else if (!dmt_parse(bytes, &m))
		apply_message(r, &m);
}

void dmt_replica_replay(struct dmt_replica *r, unsigned int count)
{
	while (r->phase == DMT_REPLAYING && count--) {
		if (r->attempt.replayed < r->attempt.postponed.len)
			replay_one(r);
		else
			go_live(r);
	}
}

/* ---- messages that are handled at once, even while a copy is arriving ---- */

/*
 * Returns true if @m is a piece of the copy that this joiner uses. The first piece selects the
 * donor.
 */
static bool is_awaited(struct dmt_replica *r, const struct dmt_msg *m)
{
	struct dmt_attempt *a = &r->attempt;

	if (r->phase > DMT_LOADING || !a->placed || m->ref != a->round)
		return false;
	if (!a->receiver.donor) {
		a->receiver.donor = m->session;
		a->receiver.loader = (struct dmt_loader){
			.state = &r->state, .dialect = DMT_FOR_REPLICA, .shared = r->server.id,
		};
	}
	return a->receiver.donor == m->session;
}

/*
 * Returns what readers on this host have seen last. A keeper has that from its file, where a wrong
 * wall clock may have counted the time since then.
 */
static struct dmt_view last_seen(const struct dmt_replica *r)
{
	struct dmt_view v = dmt_view_of(r->fallback);

	if (r->disk)
		v.now = r->live_until ?: r->disk->file.written_at;
	return v;
}

static void take_piece(struct dmt_replica *r, const struct dmt_msg *m)
{
	int ret;

	dmt_round_open(&r->round, 0);
	if (m->session == r->session && r->donor.in_flight)
		r->donor.in_flight--;
	if (!is_awaited(r, m))
		return;
	r->attempt.receiver.loader.earlier = last_seen(r);
	ret = dmt_receiver_add(&r->attempt.receiver, m->body);
	r->phase = ret > 0 ? DMT_REPLAYING : DMT_LOADING;
	dmt_attempt_extend(r);
	dmt_replica_explain(r, "the table is still being copied");
	if (ret == -ENOMEM)
		out_of_memory(r);
	else if (ret < 0)
		dmt_attempt_restart(r);
	else if (ret > 0)
		end_if_replaced(r);
}

static void start_table(struct dmt_replica *r)
{
	struct dmt_snapshot old = r->round.restores ? r->fallback : (struct dmt_snapshot){ 0 };
	struct dmt_join self = {
		.node = r->link->node, .member = dmring_id(r->link->ring),
		.flags = r->flags | r->bid.flags | r->link->flags | DMT_SERVES,
	};

	if (dmt_state_found(&r->state, old, &r->round.voters, r->server.id) ||
	    dmt_state_join(&r->state, r->session, &self, &r->bid)) {
		out_of_memory(r);
		return;
	}
	if (r->disk)
		dmt_disk_resume(r->disk, old, &r->state);
	memset(r->state.fence, r->round.fences ? 0xff : 0, sizeof(r->state.fence));
	r->state.fence_raised = r->round.fences;
	go_live(r);
}

static void take_found(struct dmt_replica *r, const struct dmt_msg *m)
{
	bool own = m->session == r->session && r->round.claimed;

	if (!own && !(r->flags & DMT_KEEPS) && dmt_round_has_local_keeper(r))
		r->join_at = deadline_in(KEEPER_FIRST_MS);
	dmt_round_open(&r->round, 0);
	if (r->phase != DMT_SEEKING)
		dmt_replica_reset(r, DMT_LOST, 0, "another member has recreated the table");
	else if (r->attempt.placed && own)
		start_table(r);
	else if (r->attempt.placed)
		dmt_attempt_restart(r);
}

static void take_vote(struct dmt_replica *r, const struct dmt_msg *m)
{
	if (!m->ref || m->ref != r->round.id)
		return;
	if (m->type == DMT_BID)
		dmt_round_add_bid(r, m);
	else
		take_found(r, m);
}

/* Returns true if @m is this joiner's own current JOIN. It postpones all that follows. */
static bool take_join(struct dmt_replica *r, const struct dmt_msg *m)
{
	dmt_round_open(&r->round, m->ref);
	if (r->phase != DMT_LIVE)
		r->seeking_since = r->seeking_since ?: now_ns();
	if (m->session == r->session)
		r->own_round = m->ref;
	if (m->session != r->session || m->ref != r->attempt.round || r->phase == DMT_LIVE)
		return false;
	r->attempt.placed = true;
	dmt_attempt_extend(r);
	return true;
}

static void deliver_message(struct dmt_replica *r, struct dmt_bytes bytes)
{
	struct dmt_msg m;
	int ret = dmt_parse(bytes, &m);

	if (ret == -EPROTONOSUPPORT && dmt_state_member(&r->state, m.session))
		dmt_replica_reset(r, DMT_LOST, ret,
				  "the table uses a newer format; update libdmring");
	else if (ret)
		r->skipped++;
	else if (m.type == DMT_COPY)
		take_piece(r, &m);
	else if (m.type == DMT_PROBE)
		dmt_audit_probed(r, &m);
	else if (m.type == DMT_BID || m.type == DMT_FOUND)
		take_vote(r, &m);
	else if (m.type == DMT_JOIN && take_join(r, &m))
		return;
	else if (r->phase == DMT_LIVE)
		apply_message(r, &m);
	else
		postpone(r, DMRING_REC_DATA, bytes);
}

static void deliver_change(struct dmt_replica *r, struct dmt_bytes bytes)
{
	const struct dmring_ev *ev = bytes.data;

	if (ev->what == DMRING_EV_VIEW) {
		dmt_round_open(&r->round, 0);
		r->seeking_since = 0;
	}
	if (r->phase == DMT_LIVE)
		apply_event(r, bytes);
	else
		postpone(r, DMRING_REC_EVENT, bytes);
}

void dmt_replica_missed(struct dmt_replica *r)
{
	dmt_replica_reset(r, DMT_GAP, 0, "this replica has missed messages");
}

static void deliver_event(struct dmt_replica *r, struct dmt_bytes bytes)
{
	const struct dmring_ev *ev = bytes.data;
	bool is_view = ev->what == DMRING_EV_VIEW;

	/* Other gaps concern no agreed message, or come with the view that is handled below. */
	if (ev->what == DMRING_EV_GAP && ev->reason == DMRING_GAP_SLOW)
		dmt_replica_missed(r);
	else if (is_view && !(ev->arg2 & DMRING_VIEW_QUORUM))
		dmt_replica_reset(r, DMT_LOST, 0, dmring_end_str(ENOLINK));
	else if (is_view && ev->arg2 & DMRING_VIEW_JOINED)
		dmt_replica_reset(r, DMT_LOST, 0, "this host has only just joined the ring");
	else if (is_view || ev->what == DMRING_EV_LEFT)
		deliver_change(r, bytes);
}

void dmt_replica_deliver(struct dmt_replica *r, unsigned int type, struct dmt_bytes bytes)
{
	if (type == DMRING_REC_DATA)
		deliver_message(r, bytes);
	else if (type == DMRING_REC_EVENT && bytes.len >= sizeof(struct dmring_ev))
		deliver_event(r, bytes);
}
