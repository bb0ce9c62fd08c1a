// SPDX-License-Identifier: GPL-2.0-only
/*
 * Members: following the order, joining, and the election of replica/election.c
 */
#include "sim.h"

static bool is_on_ring(const struct member *m)
{
	return m->phase != DOWN && w.quorum && w.view & BIT(m->host);
}

void member_start(struct member *m, __u32 flags)
{
	trace("start %d with flags %#x", number_of(m), flags);
	m->phase = SEEKING;
	m->flags = flags;
	m->stopped = false;
	m->cursor = 0;
	image_clear(&m->fallback);
	w.cached |= flags & DMT_UNSYNCED;
	w.round++;
	if (m->disk)
		disk_open(m->disk);
}

void member_kill(struct member *m)
{
	if (m->phase == DOWN)
		return;
	trace("kill %d", number_of(m));
	ring_leave(m);
	if (m->disk)
		disk_interrupt(m);
	m->phase = DOWN;
	m->round = 0;
}

/* A replica keeps the published entries, with the latest voters. */
static void lose_table(struct member *m)
{
	const struct step *step = &w.step[m->cursor];
	const struct image *shown = &w.step[step->published].state;

	trace("member %d loses the table", number_of(m));
	m->phase = SEEKING;
	w.round++;
	image_clear(&m->fallback);
	if (m->disk || !(step->state.voters.flags & DMT_READABLE))
		return;
	image_copy(&m->fallback, &step->state);
	m->fallback.id = shown->id;
	m->fallback.version = shown->version;
	m->fallback.commit = shown->commit;
	m->flags |= DMT_CREATES;
}

static void follow(struct member *m, int count)
{
	int last = m->end ?: w.steps;

	m->cursor = m->cursor + count < last ? m->cursor + count : last;
	check_reader(&w.step[m->cursor]);
	if (m->cursor == m->end)
		lose_table(m);
}

void bid_describe(struct dmt_bid *bid, const struct image *i)
{
	bid->id = i->id;
	bid->version = i->version;
	memcpy(&bid->voters, &i->voters, dmt_voters_size(&i->voters));
}

static void introduce(struct member *m)
{
	struct dmt_bid *bid = &m->bid;

	if (m->disk)
		image_copy(&m->fallback, &m->disk->file);
	bid_describe(bid, &m->fallback);
	bid->session = number_of(m);
	bid->node = m->host;
	bid->flags = m->flags | DMT_MODERN;
	if (m->disk) {
		bid->flags |= DMT_KEEPS | DMT_DISK | m->disk->flags;
		bid->floor = m->disk->floor.version;
	} else {
		bid->floor = bid->version ? w.step[m->cursor].state.version : 0;
	}
	if (bid->flags & DMT_DAMAGED || (!m->disk && w.keepers & BIT(m->host)))
		bid->flags &= ~DMT_CREATES;
}

static void join(struct member *m)
{
	introduce(m);
	if (dmt_must_give_way(&m->bid, head()->id, &head()->voters, false)) {
		trace_image("the table gives way to", number_of(m), &m->fallback);
		w.totals.provisional += !!w.epoch[w.epochs].durable;
		ring_end_table();
		w.round++;
		return;
	}
	check_joiner(m);
	ring_join(m);
}

static void found(const struct dmt_ballot *ballot, const struct dmt_decision *decision)
{
	struct member *m = &w.member[decision->winner->session];
	struct dmt_voters voters;

	if (++w.epochs == EPOCHS)
		fail("the elections do not end");
	ring_end_table();
	dmt_recovery_found(ballot, decision, w.now - w.behind[m->host], &voters);
	w.epoch[w.epochs] = (struct epoch){ .began = voters.began };
	check_election(ballot, decision);
	ring_found(m, &voters, decision->action);
}

/* Only a keeper of a durable table goes ahead without the members that have not bid. */
static void elect(struct member *m, bool settled)
{
	const struct dmt_bid *bids[MEMBERS];
	struct dmt_ballot ballot = { bids, 0, w.hosts, __builtin_popcount(w.view), settled };
	struct dmt_decision decision;
	bool complete = true;

	introduce(m);
	m->round = w.round;
	for_each_member(other) {
		if (other->round == w.round)
			bids[ballot.count++] = &other->bid;
		else if (is_on_ring(other))
			complete = false;
	}
	if (!complete && !(settled && m->disk && dmt_is_durable(&m->bid)))
		return;
	decision = dmt_recovery_decide(&ballot);
	if (decision.action >= DMT_CREATE && decision.winner == &m->bid)
		found(&ballot, &decision);
}

static bool has_donor(void)
{
	for_each_member(m) {
		if (w.listed & BIT(number_of(m)) && !m->stopped)
			return true;
	}
	return false;
}

void member_run(struct member *m, int count, bool settled)
{
	if (m->stopped)
		return;
	if (m->phase == LIVE)
		follow(m, count);
	else if (is_on_ring(m) && has_donor())
		join(m);
	else if (is_on_ring(m))
		elect(m, settled);
}
