// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: joining a table, and bootstrapping it if no replica exists
 *
 * Silence proves nothing: a replica may be stopped. So a table is founded only after every member
 * whose status shows it open has said, in the current round, that it has no live replica. The best
 * bidder then sends FOUND, which counts if the round is still open when that is delivered.
 */
#include <sys/param.h>

#include "table.h"

#define ANSWER_MS	250	/* for the first piece; doubles with each attempt */
#define PIECE_MS	1000	/* for each further one, likewise */
#define DOUBLINGS	4U
/* Hosts repeat their members' statuses at the beginning of a view, and nothing marks the end. */
#define SETTLE_MS	250

/**
 * struct census - what statuses and bids say
 * @loaded: a member that has a live replica; session 0 for none
 * @silent: likewise one that has not bid
 * @best: the winning bid among the members that are still there, or NULL
 */
struct census {
	const struct dmt_round *round;
	struct dmt_presence loaded;
	struct dmt_presence silent;
	const struct dmt_msg *best;
};

static bool has_sought(const struct dmt_replica *r, int ms)
{
	return ms >= 0 && r->seeking_since && now_ns() - r->seeking_since >= ms * 1000000ULL;
}

struct dmt_join dmt_introduce(const struct dmring_table *t)
{
	const struct dmt_replica *r = &t->replica;
	struct dmt_join join = {
		.rank = dmt_image_rank(&r->fallback), .node = t->link.node,
		.member = dmring_id(t->link.ring), .attempt = r->attempts,
	};

	if ((t->flags & DMRING_TABLE_CREATE || t->info.copies) && !t->link.awaits_keeper)
		join.flags |= DMT_CREATES;
	if (t->keeps)
		join.flags |= DMT_KEEPS | (has_sought(r, t->patience_ms) ? DMT_IMPATIENT : 0);
	return join;
}

void dmt_attempt_clear(struct dmt_attempt *a)
{
	dmt_buf_free(&a->intake.rest);
	dmt_buf_free(&a->backlog);
	memset(a, 0, sizeof(*a));
}

void dmt_attempt_extend(struct dmt_replica *r)
{
	int ms = r->phase == DMT_SEEKING ? ANSWER_MS : PIECE_MS;

	r->attempt.deadline = dmt_deadline(ms << MIN(r->attempts, DOUBLINGS));
}

void dmt_attempt_again(struct dmt_replica *r)
{
	dmt_attempt_clear(&r->attempt);
	dmt_state_clear(&r->state);
	r->phase = DMT_SEEKING;
	r->attempts++;
}

void dmt_round_open(struct dmt_round *round, __u64 id)
{
	dmt_buf_free(&round->bids);
	*round = (struct dmt_round){ .id = id };
}

static const struct dmt_msg *bid_at(const struct dmt_round *round, size_t i)
{
	const struct dmt_msg *bids = (const void *)round->bids.data;

	return i < round->bids.len / sizeof(*bids) ? &bids[i] : NULL;
}

static const struct dmt_msg *find_bid(const struct dmt_round *round, __u64 session)
{
	const struct dmt_msg *bid;
	size_t i;

	for (i = 0; (bid = bid_at(round, i)); i++)
		if (bid->session == session)
			break;
	return bid;
}

/* The newest state wins, or else anybody who may create one. */
static bool beats(const struct dmt_msg *bid, const struct dmt_msg *best)
{
	if (best)
		return bid->join.rank > best->join.rank;
	return bid->join.rank || bid->join.flags & DMT_CREATES;
}

/* All see the statuses in one order, and so agree among equal bids. */
static void count_member(const struct dmt_presence *p, void *arg)
{
	struct census *c = arg;
	const struct dmt_msg *bid = c->silent.session ? NULL : find_bid(c->round, p->session);

	if (p->loaded)
		c->loaded = *p;
	else if (!bid && !c->silent.session)
		c->silent = *p;
	else if (bid && beats(bid, c->best))
		c->best = bid;
}

/* Also a keeper that has bid a state newer than @rank, and has died since */
static bool is_awaited(const struct dmt_round *round, __u32 node, __u64 rank)
{
	const struct dmt_msg *bid;
	size_t i;

	for (i = 0; (bid = bid_at(round, i)); i++) {
		if (bid->join.flags & DMT_IMPATIENT)
			return false;
		if (bid->join.flags & DMT_KEEPS && bid->join.node == node && bid->join.rank <= rank)
			return false;
	}
	return true;
}

/* The keepers of this member's state may have stored a later one. */
static bool waits_for_keeper(struct dmring_table *t)
{
	const struct dmt_image *image = &t->replica.fallback;
	__u32 i;

	for (i = 0; dmt_image_rank(image) && i < image->origin->is.keepers; i++) {
		if (!is_awaited(&t->replica.round, image->origin->is.keeper[i], image->version))
			continue;
		dmt_tell_why(t, "waiting for the keeper on host %u, which may have a newer state",
			     image->origin->is.keeper[i]);
		return true;
	}
	return false;
}

static int no_founder(struct dmring_table *t)
{
	if (t->link.awaits_keeper) {
		dmt_tell_why(t, "waiting for the keeper configured in %s; %s", DMT_CONF,
			     "see \"systemctl status dmring-tables\"");
		return 0;
	}
	dmt_tell_why(t, "table \"%s\" does not exist: nobody holds a replica", t->link.name);
	return t->flags & DMRING_TABLE_NOWAIT ? 0 : -ESRCH;
}

/* All have bid */
static int decide(struct dmring_table *t, const struct dmt_msg *best)
{
	struct dmt_replica *r = &t->replica;
	int ret;

	if (!best)
		return no_founder(t);
	if (best->session != r->session) {
		dmt_tell_why(t, "host %u will restore the table when all keepers are back",
			     best->join.node);
		return 0;
	}
	if (r->round.claimed || waits_for_keeper(t))
		return 0;
	ret = dmt_link_say(&t->link, DMT_FOUND, r->session, r->round.id, NULL);
	r->round.claimed = !ret;
	return ret;
}

static int send_bid(struct dmring_table *t)
{
	struct dmt_round *round = &t->replica.round;
	struct dmt_join join = dmt_introduce(t);
	int ret;

	if (round->has_bid && round->bid_flags == join.flags)
		return 0;
	ret = dmt_link_say(&t->link, DMT_BID, t->replica.session, round->id, &join);
	round->has_bid = !ret;
	round->bid_flags = join.flags;
	return ret;
}

static bool is_stable(struct dmring_table *t)
{
	return !t->link.network || dmring_stable(t->link.ring) == dmring_sent(t->link.ring);
}

static int elect(struct dmring_table *t)
{
	struct dmt_replica *r = &t->replica;
	struct census c = { .round = &r->round };
	const struct dmt_presence *awaited;
	bool stable = is_stable(t);
	int ret = dmt_link_survey(&t->link, count_member, &c);

	awaited = c.loaded.session ? &c.loaded : &c.silent;
	if (awaited->session && awaited->session != r->session)
		dmt_tell_why(t, "member %u on host %u has the table open but has not answered",
			     awaited->member, awaited->node);
	if (ret || c.loaded.session)
		return ret;
	/* Another JOIN would find no donor either, and only disturb the round. */
	dmt_attempt_extend(r);
	if (t->link.network && !has_sought(r, SETTLE_MS))
		return 0;
	ret = send_bid(t);
	return ret || c.silent.session || !stable ? ret : decide(t, c.best);
}

/* What an evicted member had sent may still be on its way, and must not commit after a sync. */
static int end_old_session(struct dmring_table *t)
{
	struct dmt_replica *r = &t->replica;
	int ret = 0;

	if (r->abandoned)
		ret = dmt_link_say(&t->link, DMT_GONE, r->session, r->abandoned, NULL);
	if (!ret)
		r->abandoned = 0;
	return ret;
}

static int send_join(struct dmring_table *t)
{
	struct dmt_join join = dmt_introduce(t);
	__u64 round = dmt_random();
	int ret;

	dmt_tell_joining(t);
	ret = dmt_link_say(&t->link, DMT_JOIN, t->replica.session, round, &join);
	if (!ret)
		t->replica.attempt.round = round;
	return ret;
}

int dmt_join_step(struct dmring_table *t)
{
	struct dmt_replica *r = &t->replica;
	int ret = 0;

	if (r->phase == DMT_SEEKING && r->attempt.placed && r->round.id)
		ret = elect(t);
	if (!left_ms(r->attempt.deadline) || r->round.bids.failed) {
		dmt_buf_free(&r->round.bids);
		dmt_attempt_again(r);
	}
	return ret || r->attempt.round ? ret : end_old_session(t) ?: send_join(t);
}
