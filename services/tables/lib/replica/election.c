// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: asking for a copy, and electing a founder if no replica is live
 *
 * Silence proves nothing: a replica may be stopped. So a table is founded only after every member
 * whose status shows it open has said, in the current round, that it has no live replica. The best
 * bidder then sends FOUND, which counts if the round is still open when that is delivered.
 *
 * A durable table does not depend on that, because its disks have all acknowledged commits. Only
 * members that have to be told first are then waited for: holders of leases, and older libraries.
 */
#include <stdlib.h>

#include "replica.h"

/* Hosts repeat their members' statuses at the beginning of a view, and nothing marks the end. */
#define SETTLE_MS	250
#define GRACE_MS	2000	/* for members that the election does not need */

/**
 * struct census - what statuses and bids say
 * @lenient: members that the election does not need are ignored
 * @leases: a member has had leases until now
 * @loaded: a member that has a live replica; session 0 for none
 * @silent: likewise one that has not bid
 * @bids: array of pointers to the bids of the members that are still there
 */
struct census {
	const struct dmt_replica *replica;
	bool lenient;
	bool leases;
	struct dmt_presence loaded;
	struct dmt_presence silent;
	struct dmt_buf bids;
};

static bool has_sought(const struct dmt_replica *r, int ms)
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

/* ---- introducing itself ---- */

static int count_view(const struct dmt_link *l)
{
	struct dmt_ring_info info = { .hosts = 1 };

	return (l->network ? dmt_ring_info(l->name, &info) : 0) ?: (int)info.hosts;
}

/* Hosts that are down count too, because they may have the table on disk. */
static int count_hosts(const struct dmt_link *l)
{
	int peers = l->network ? dmt_ring_peers(l->name) : 0;

	return peers < 0 ? peers : peers + 1;
}

/* Brings r->bid and r->fallback up to date. @m: gets the rank and the flags */
static void describe(struct dmt_replica *r, struct dmt_msg *m, int hosts)
{
	if (r->disk)
		dmt_disk_bid(r->disk, &r->bid, &r->fallback);
	r->bid.voters.hosts = hosts;
	r->bid.node = r->link->node;
	r->bid.flags |= r->flags & DMT_UNSYNCED;
	m->session = r->session;
	m->join.rank = r->bid.id ? r->bid.version : 0;
	m->join.attempt = r->attempts;
	m->join.flags = r->flags | r->bid.flags;
	if (r->link->awaits_keeper || r->bid.flags & DMT_DAMAGED)
		m->join.flags &= ~DMT_CREATES;
	if (r->flags & DMT_KEEPS && has_sought(r, r->patience_ms))
		m->join.flags |= DMT_IMPATIENT;
}

/* @keeper: one of this library is running */
struct donors {
	bool modern;
	bool keeper;
};

static void find_donors(const struct dmt_presence *p, void *arg)
{
	struct donors *found = arg;

	found->modern |= p->loaded && p->role != DMT_ROLE_LEGACY;
	found->keeper |= p->role == DMT_ROLE_KEEPER;
}

/* A keeper goes first, because its file has the voters. */
bool dmt_needs_legacy_copy(const struct dmt_replica *r)
{
	struct donors found = { 0 };

	return !dmt_status_survey(r->link, find_donors, &found) && !found.modern &&
	       (r->disk || !found.keeper);
}

static int send_join(struct dmt_replica *r)
{
	struct dmt_msg m = { .type = DMT_JOIN, .ref = dmt_random() };
	int hosts = r->disk ? count_hosts(r->link) : 1, ret;
	bool live = r->phase == DMT_LIVE;

	if (hosts < 0)
		return hosts;
	describe(r, &m, hosts);
	m.join.flags |= live ? DMT_NO_COPY | DMT_SERVES : DMT_COPYING;
	m.join.rank = live ? 0 : m.join.rank;
	ret = dmt_link_introduce(r->link, &m, r->disk ? &r->bid : NULL);
	if (live)
		dmt_snapshot_set(&r->fallback, NULL, NULL);
	r->attempt.round = ret ? 0 : m.ref;
	return ret;
}

/* The bid is repeated when it changes, so the last one delivered describes r->fallback. */
static int send_bid(struct dmt_replica *r, int hosts)
{
	struct dmt_msg m = { .type = DMT_BID, .ref = r->round.id };
	struct dmt_buf *sent = &r->round.sent, now = { 0 };
	int ret = 0;

	describe(r, &m, hosts);
	dmt_write_join(&now, &m.join);
	dmt_write_bid(&now, &r->bid);
	if (now.failed || now.len != sent->len || memcmp(now.data, sent->data, now.len)) {
		ret = dmt_link_introduce(r->link, &m, &r->bid);
		r->round.unseen += !ret;
	}
	dmt_buf_free(sent);
	*sent = now;
	sent->len = ret ? 0 : sent->len;
	return ret;
}

/* ---- deciding ---- */

/* All see the statuses in one order, and so agree among equal bids. */
static void count_member(const struct dmt_presence *p, void *arg)
{
	struct census *c = arg;
	const struct dmt_bid *bid = find_bid(&c->replica->round, p->session);
	bool needed = p->leases || p->role == DMT_ROLE_LEGACY ||
		      p->session == c->replica->session ||
		      (p->role != DMT_ROLE_CLIENT && !c->lenient);

	c->leases |= p->leases;
	if (bid && !p->loaded)
		dmt_buf_add(&c->bids, &bid, sizeof(bid));
	else if (needed && p->loaded)
		c->loaded = *p;
	else if (needed && !c->silent.session)
		c->silent = *p;
}

static int explain_verdict(struct dmt_replica *r, const struct dmt_verdict *v)
{
	if (v->ruling == DMT_AWAIT_KEEPER) {
		dmt_replica_explain(r,
				    "waiting for the keeper on host %u, which may have a newer state",
				    v->node);
	} else if (v->ruling == DMT_AWAIT_DISK) {
		dmt_replica_explain(r,
				    "the file on host %u is missing, damaged or old, and too few are intact; put it back, or accept the loss with the keeper's option \"wait\"",
				    v->node);
	} else if (v->ruling == DMT_AWAIT_HOSTS) {
		dmt_replica_explain(r,
				    "waiting for a keeper on every host, because any may have the table on disk; to start with fewer, use the keeper's option \"wait\"");
	} else if (v->ruling == DMT_AWAIT_REPAIR) {
		dmt_replica_explain(r,
				    "the file on host %u is damaged, and no running keeper has another; put a backup in its place, or move it away",
				    v->node);
	} else if (r->link->awaits_keeper) {
		dmt_replica_explain(r, "waiting for the keeper configured in %s; %s", DMT_CONF,
				    "see \"systemctl status dmring-tables\"");
	} else {
		dmt_replica_explain(r, "table \"%s\" does not exist: nobody holds a replica",
				    r->link->name);
		return r->waits ? 0 : -ESRCH;
	}
	return 0;
}

/* All have bid */
static int decide(struct dmt_replica *r, const struct census *c, int hosts)
{
	int ret = count_view(r->link);
	struct dmt_ballot ballot = {
		(void *)c->bids.data, c->bids.len / sizeof(*ballot.bid), hosts, ret,
		has_sought(r, GRACE_MS),
	};
	struct dmt_verdict verdict = dmt_recovery_decide(&ballot);

	if (ret < 0)
		return ret;
	if (verdict.ruling < DMT_CREATE)
		return explain_verdict(r, &verdict);
	if (verdict.winner->session != r->session) {
		dmt_replica_explain(r, "host %u will restore the table when all keepers are back",
				    verdict.winner->node);
		return 0;
	}
	dmt_recovery_found(&ballot, &verdict, clock_ns(CLOCK_REALTIME) / 1000, &r->round.voters);
	ret = dmt_link_say(r->link, DMT_FOUND, r->session, r->round.id);
	r->round.claimed = !ret;
	r->round.fences = c->leases || ballot.in_view < ballot.hosts;
	r->round.restores = verdict.ruling != DMT_CREATE;
	return ret;
}

/* A new epoch has no leases, so their holder must have given them up before it bids. */
static int take_part(struct dmt_replica *r, const struct census *c, bool stable)
{
	int hosts;

	/* Another JOIN would find no donor either, and only disturb the round. */
	dmt_attempt_extend(r);
	if (r->round.claimed || (r->link->network && !has_sought(r, SETTLE_MS)))
		return 0;
	if (dmt_status_lessee(r->link) == r->session) {
		dmt_replica_explain(r, "no replica of the table is left");
		r->broken = DMT_LOST;
		return 0;
	}
	hosts = count_hosts(r->link);
	return hosts < 0 ? hosts : send_bid(r, hosts) ?:
	       c->silent.session || c->bids.failed || r->round.unseen || !stable ? 0 :
	       decide(r, c, hosts);
}

static int elect(struct dmt_replica *r)
{
	struct census c = {
		.replica = r,
		.lenient = r->disk && dmt_is_durable(&r->bid) && has_sought(r, GRACE_MS),
	};
	bool stable = dmt_link_is_stable(r->link);
	int ret = dmt_status_survey(r->link, count_member, &c);
	const struct dmt_presence *awaited = c.loaded.session ? &c.loaded : &c.silent;

	if (awaited->session && awaited->session != r->session)
		dmt_replica_explain(r,
				    "member %u on host %u has the table open but has not answered",
				    awaited->member, awaited->node);
	if (!ret && !c.loaded.session)
		ret = take_part(r, &c, stable);
	dmt_buf_free(&c.bids);
	return ret;
}

int dmt_join_step(struct dmt_replica *r)
{
	int ret = 0;

	if (r->phase == DMT_SEEKING && r->attempt.placed && r->round.id)
		ret = elect(r);
	if (!left_ms(r->attempt.deadline) || r->round.bids.failed) {
		dmt_round_open(&r->round, 0);
		dmt_attempt_again(r);
	}
	return ret || r->attempt.round || now_ns() < r->join_at ? ret : send_join(r);
}
