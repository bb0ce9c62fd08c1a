// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Asking for a copy of the table, and electing a member to start the table if no replica is live
 *
 * A timeout cannot prove that no replica exists, because its process may be stopped. So the
 * election waits for a BID from every member whose status shows that it has the table open. A BID
 * says that its sender has no live replica, and describes the state that it could restore
 * (r->fallback). The best bidder then sends FOUND. That counts only if no JOIN has opened a new
 * round in the meantime.
 *
 * A durable table has all acknowledged commits on its keepers' disks. After a grace period, its
 * election therefore waits only for holders of leases. A keeper's client is awaited only while no
 * bid has a state, because it proves that one exists.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "replica.h"

/* After a view change, hosts resend their statuses, with no end marker. Wait this long for them. */
#define SETTLE_MS	250
/* how long a durable table waits for members that it does not need */
#define GRACE_MS	2000
/* how long DMRING_TABLE_CREATE waits for a first keeper that no record announces */
#define FIRST_KEEPER_MS	1000
/* how long a table in memory waits for its other handles after the loss of its ring */
#define RETURN_MS	1000

/**
 * struct census - the members that have the table open, by their statuses and bids
 * @lenient: the grace period is over, so only indispensable members are awaited
 * @has_state: some bid describes a state of the table
 * @leases: some member's status shows that it owns leases or has just lost them
 * @loaded: an awaited member that has a live replica; its session is 0 if there is none
 * @silent: an awaited member that has not bid; its session is 0 if there is none
 * @bids: an array of pointers to the bids of the members that are still on the ring
 */
struct census {
	const struct dmt_replica *replica;
	bool lenient;
	bool has_state;
	bool leases;
	struct dmt_presence loaded;
	struct dmt_presence silent;
	struct dmt_buf bids;
};

static bool has_waited(const struct dmt_replica *r, int ms)
{
	return ms >= 0 && r->seeking_since && now_ns() - r->seeking_since >= ms * 1000000ULL;
}

static struct dmt_bid *bid_at(const struct dmt_round *round, size_t i)
{
	struct dmt_bid *bids = (void *)round->bids.data;

	return i < round->bids.len / sizeof(*bids) ? &bids[i] : NULL;
}

static struct dmt_bid *find_bid(const struct dmt_round *round, __u64 session)
{
	struct dmt_bid *bid;
	size_t i;

	for (i = 0; (bid = bid_at(round, i)); i++) {
		if (bid->session == session)
			return bid;
	}
	return NULL;
}

void dmt_round_add_bid(struct dmt_replica *r, const struct dmt_msg *m)
{
	struct dmt_bid bid, *old = find_bid(&r->round, m->session);

	dmt_read_bid(m, &bid);
	if (old)
		*old = bid;
	else
		dmt_buf_add(&r->round.bids, &bid, sizeof(bid));
	if (m->session == r->session && r->round.unseen)
		r->round.unseen--;
}

bool dmt_round_has_local_keeper(const struct dmt_replica *r)
{
	const struct dmt_bid *bid;
	size_t i;

	for (i = 0; (bid = bid_at(&r->round, i)); i++) {
		if (bid->flags & DMT_DISK && bid->node == r->link->node)
			return true;
	}
	return false;
}

/* ---- sending JOIN and BID ---- */

static int count_view(const struct dmt_link *l)
{
	struct dmt_ring_info info = { .hosts = 1 };

	if (!l->network)
		return 1;
	return dmt_ring_info(l->name, &info) ?: (int)info.hosts;
}

/* Hosts that are down count too, because they may have the table on disk. */
static int count_hosts(const struct dmt_link *l)
{
	int peers = l->network ? dmt_ring_peers(l->name) : 0;

	return peers < 0 ? peers : peers + 1;
}

/* Updates r->bid and r->fallback, and fills in the sender's description in the JOIN or BID @m. */
static int describe(struct dmt_replica *r, struct dmt_msg *m, int hosts)
{
	int ret = dmt_record_read(r);
	__u64 record = r->link->record;

	if (ret)
		return ret;

	r->bid.flags = 0;
	if (r->disk) {
		dmt_disk_bid(r->disk, &r->bid, &r->fallback);
		record = MAX(record, dmt_disk_record(r->disk));
	}
	r->bid.voters.hosts = r->keepers ? MIN(r->keepers, (size_t)hosts) : (size_t)hosts;
	r->bid.node = r->link->node;
	r->bid.flags |= r->flags;
	dmt_bid_apply_record(&r->bid, record);

	m->session = r->session;
	m->join.rank = r->bid.id ? r->bid.version : 0;
	m->join.attempt = r->attempts;
	m->join.flags = r->bid.flags;
	if (r->flags & DMT_KEEPS && has_waited(r, r->patience_ms))
		m->join.flags |= DMT_IMPATIENT;
	return 0;
}

static int send_join(struct dmt_replica *r)
{
	struct dmt_msg m = { .type = DMT_JOIN, .ref = dmt_random() };
	int hosts = r->disk ? count_hosts(r->link) : 1, ret;
	bool live = r->phase == DMT_LIVE;

	if (hosts < 0)
		return hosts;
	ret = describe(r, &m, hosts);
	if (!ret && !live)
		ret = dmt_record_check_donors(r);
	if (ret)
		return ret;
	m.join.flags |= live ? DMT_NO_COPY | DMT_SERVES : DMT_COPYING;
	m.join.rank = live ? 0 : m.join.rank;
	ret = dmt_link_send_join(r->link, &m, r->disk ? &r->bid : NULL);
	if (live)
		dmt_snapshot_set(&r->fallback, NULL, NULL);
	r->attempt.round = ret ? 0 : m.ref;
	return ret;
}

/* Sends a BID whenever the bid has changed, so the last one delivered describes r->fallback. */
static int send_bid(struct dmt_replica *r, int hosts)
{
	struct dmt_msg m = { .type = DMT_BID, .ref = r->round.id };
	struct dmt_buf *sent = &r->round.sent, now = { 0 };
	int ret = describe(r, &m, hosts);

	if (ret)
		return ret;
	dmt_write_join(&now, &m.join);
	dmt_write_bid(&now, &r->bid);
	if (now.failed || now.len != sent->len || memcmp(now.data, sent->data, now.len)) {
		ret = dmt_link_send_join(r->link, &m, &r->bid);
		r->round.unseen += !ret;
	}
	dmt_buf_free(sent);
	*sent = now;
	sent->len = ret ? 0 : sent->len;
	return ret;
}

/* ---- deciding ---- */

static bool has_state(const struct dmt_round *round)
{
	const struct dmt_bid *bid;
	size_t i;

	for (i = 0; (bid = bid_at(round, i)); i++) {
		if (bid->version)
			return true;
	}
	return false;
}

/*
 * Bids are collected in the order of the statuses. All members see that order, so they break ties
 * alike.
 */
static void count_member(const struct dmt_presence *p, void *arg)
{
	struct census *c = arg;
	const struct dmt_bid *bid = find_bid(&c->replica->round, p->session);
	bool needed = p->leases || p->session == c->replica->session ||
		      (p->role == DMT_ROLE_CLIENT ? !c->has_state : !c->lenient);

	c->leases |= p->leases;
	if (bid && !p->loaded)
		dmt_buf_add(&c->bids, &bid, sizeof(bid));
	else if (needed && p->loaded)
		c->loaded = *p;
	else if (needed && !c->silent.session)
		c->silent = *p;
}

/* No keeper has bid, and the table cannot be created. Returns -ESRCH if that ends the handle. */
static int explain_absence(struct dmt_replica *r, bool is_stored)
{
	const struct dmt_link *l = r->link;
	bool has_keepers = is_stored || dmt_record_stage(l->record) != DMT_STAGE_UNKEPT;

	if (has_keepers)
		dmt_replica_explain(r,
				    "table \"%s\" has keepers, but none is running; start them, see \"systemctl status dmring-tables\"; to give up the stored table, run \"ringctl table reset %s\"",
				    l->name, l->name);
	else
		dmt_replica_explain(r,
				    "table \"%s\" does not exist: nobody holds a replica; add \"table %s keep FILE\" to dmring.conf, or ask for a table in memory: DMRING_TABLE_MEMORY, memory=True, memory-table or \"ringctl table hold\"",
				    l->name, l->name);

	if (!r->expects_keeper)
		return r->waits ? 0 : -ESRCH;
	return has_keepers || !l->has_record || !has_waited(r, FIRST_KEEPER_MS) ? 0 : -ESRCH;
}

static int explain_decision(struct dmt_replica *r, const struct dmt_decision *v)
{
	if (v->action == DMT_AWAIT_KEEPER) {
		dmt_replica_explain(r,
				    "waiting for the keeper on host %u, which may have a newer state",
				    v->node);
	} else if (v->action == DMT_AWAIT_DISK) {
		dmt_replica_explain(r,
				    "the file on host %u is missing, damaged or old, and too few are intact; put it back, accept the loss with the keeper's option \"wait\", or start empty with \"ringctl table reset %s\"",
				    v->node, r->link->name);
	} else if (v->action == DMT_AWAIT_HOSTS) {
		dmt_replica_explain(r,
				    "waiting for a keeper on every host, because any may have the table on disk; if only some hosts have one, give each keeper the option \"keepers\"");
	} else if (v->action == DMT_AWAIT_REPAIR) {
		dmt_replica_explain(r,
				    "the file on host %u is missing or damaged, and no running keeper has another; mount its disk, put the file back, start the other keepers, or start empty with \"ringctl table reset %s\"",
				    v->node, r->link->name);
	} else {
		return explain_absence(r, v->action == DMT_AWAIT_START);
	}
	return 0;
}

/* How many of the ring's @hosts may have a keeper? The keeper that expects the most decides. */
static int expected_keepers(const struct dmt_ballot *ballot, int hosts)
{
	int most = 0;
	size_t i;

	for (i = 0; i < ballot->count; i++) {
		if (ballot->bid[i]->flags & DMT_KEEPS)
			most = MAX(most, (int)ballot->bid[i]->voters.hosts ?: hosts);
	}
	return most ? MIN(most, hosts) : hosts;
}

/* Called when all awaited members have bid. Sends FOUND if this member has won. */
static int decide(struct dmt_replica *r, const struct census *c, int hosts)
{
	struct dmt_ballot ballot = {
		.bid = (void *)c->bids.data, .count = c->bids.len / sizeof(*ballot.bid),
		.settled = has_waited(r, GRACE_MS),
	};
	int in_view = count_view(r->link), ret;
	struct dmt_decision decision;

	if (in_view < 0)
		return in_view;

	ballot.hosts = expected_keepers(&ballot, hosts);
	ballot.in_view = MIN((unsigned int)in_view, ballot.hosts);
	decision = dmt_recovery_decide(&ballot);
	if (decision.action < DMT_CREATE)
		return explain_decision(r, &decision);
	if (decision.winner->session != r->session) {
		dmt_replica_explain(r, "host %u will restore the table when all keepers are back",
				    decision.winner->node);
		return 0;
	}

	dmt_recovery_found(&ballot, &decision, clock_ns(CLOCK_REALTIME) / 1000, &r->round.voters);
	ret = dmt_link_send_head(r->link, DMT_FOUND, r->session, r->round.id);
	r->round.claimed = !ret;
	r->round.fences = c->leases || in_view < hosts;
	r->round.restores = decision.action != DMT_CREATE;
	return ret;
}

/* A handle has no status while it has no ring, and may yet return with the newest state. */
static bool has_all_statuses(const struct dmt_replica *r)
{
	const struct dmt_link *l = r->link;

	if (now_ns() < l->new_until || (l->network && !has_waited(r, SETTLE_MS)))
		return false;
	return !l->rejoined_at || dmt_is_durable(&r->bid) ||
	       now_ns() - l->rejoined_at >= RETURN_MS * 1000000ULL;
}

/*
 * Bids, and decides once all bids are in. A restored table has no leases, so a holder of leases
 * ends its session instead of bidding. @stable: all hosts have received this member's messages.
 */
static int bid_and_decide(struct dmt_replica *r, const struct census *c, bool stable)
{
	int hosts, ret;

	/* No replica can give a copy, so another JOIN would only restart the election. */
	dmt_attempt_extend(r);
	if (r->round.claimed || !has_all_statuses(r))
		return 0;
	if (r->link->lease_session == r->session) {
		dmt_replica_explain(r, "no replica of the table is left");
		r->broken = DMT_LOST;
		return 0;
	}
	hosts = count_hosts(r->link);
	if (hosts < 0)
		return hosts;
	ret = send_bid(r, hosts);
	if (ret || c->silent.session || c->bids.failed || r->round.unseen || !stable)
		return ret;
	return decide(r, c, hosts);
}

static int elect(struct dmt_replica *r)
{
	struct census c = {
		.replica = r, .has_state = has_state(&r->round),
		.lenient = r->disk && dmt_is_durable(&r->bid) && has_waited(r, GRACE_MS),
	};
	bool stable = dmt_link_is_stable(r->link);
	int ret = dmt_status_survey(r->link, count_member, &c);
	const struct dmt_presence *awaited = c.loaded.session ? &c.loaded : &c.silent;

	if (awaited->session && awaited->session != r->session)
		dmt_replica_explain(r,
				    "member %u on host %u has the table open but has not answered",
				    awaited->member, awaited->node);
	if (!ret && !c.loaded.session)
		ret = bid_and_decide(r, &c, stable);
	dmt_buf_free(&c.bids);
	return ret;
}

int dmt_join_advance(struct dmt_replica *r)
{
	int ret = 0;

	if (r->phase == DMT_SEEKING && r->attempt.placed && r->round.id)
		ret = elect(r);
	if (!left_ms(r->attempt.deadline) || r->round.bids.failed) {
		dmt_round_open(&r->round, 0);
		dmt_attempt_restart(r);
	}
	if (ret || r->attempt.round || now_ns() < r->join_at)
		return ret;
	return send_join(r);
}
