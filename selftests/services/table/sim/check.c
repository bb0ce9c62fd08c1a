// SPDX-License-Identifier: GPL-2.0-only
/*
 * The checks. They judge by what the simulator knows about commits and disks, not by the rules.
 *
 * A rollback of a disk is exempt only if nothing shows it: the file is not older than the floor
 * beside it, and no bid of the election records a later report or promise of that keeper.
 */
#include "sim.h"

static bool contains(int commit, int wanted)
{
	while (commit > wanted)
		commit = w.commit[commit].parent;
	return commit == wanted;
}

/* The last commit up to @commit that was acknowledged, or 0 */
static int last_acknowledged(int commit, bool durable)
{
	while (commit && !(durable ? w.commit[commit].durable : w.commit[commit].acknowledged))
		commit = w.commit[commit].parent;
	return commit;
}

static bool is_before(const struct image *i, __u64 began, __u64 position)
{
	return i->voters.began != began ? i->voters.began < began : position_of(i) < position;
}

/* Of the sets of voters in @i: does @hosts have a majority, or else overlap every majority? */
static bool covers(const struct image *i, unsigned int hosts, bool majority)
{
	for (unsigned int set = DMT_VOTES; set <= DMT_VOTED; set++) {
		int all = 0, in = 0;
		const struct dmt_voter *k;

		dmt_for_each_voter(k, &i->voters) {
			all += !!(k->flags & set);
			in += k->flags & set && hosts & BIT(k->node);
		}
		if (all && 2 * in < all + majority)
			return false;
	}
	return true;
}

/* ---- elections ---- */

void accept_loss(void)
{
	w.era++;
	w.skips++;
	w.forked = true;
}

static bool is_of_old_era(const struct image *i)
{
	return i->version && w.epoch[i->epoch].era != w.era;
}

static bool has_old_era(const struct member *m)
{
	const struct disk *d = m->disk;

	if (d && (is_of_old_era(&d->file) || (d->unmounted && is_of_old_era(&d->hidden))))
		return true;
	if (m->phase == DOWN)
		return false;
	if (d && m->replica->disk->busy &&
	    is_of_old_era(image_of(m->replica->disk->taken.snapshot.rev)))
		return true;
	return is_of_old_era(&w.step[m->cursor].state) ||
	       ((!d || m->has_bid) && is_of_old_era(&m->fallback));
}

/* Old copies of the other history are thrown away when no member has it any more. */
static void end_fork(void)
{
	for_each_member(m) {
		if (has_old_era(m))
			return;
	}
	w.forked = false;
	image_clear(&w.backup);
	for_each_host(h) {
		image_clear(&w.disk[h].old_file);
		w.disk[h].old_floor = (struct dmt_floor){ 0 };
	}
}

static bool has_paid(const struct member *m)
{
	const struct debt *debt = &m->disk->debt;

	return m->bid.floor >= debt->promised &&
	       (!debt->table || (debt->table == table_of(&m->fallback) &&
				 !is_before(&m->fallback, debt->began, debt->position)));
}

static bool is_exposed(const struct member *m)
{
	const struct dmt_floor *floor = &m->disk->floor;

	if (m->bid.flags & DMT_OUTDATED || !floor->began ||
	    (!m->cursor && is_before(&m->fallback, floor->began, floor->position)))
		return true;
	for_each_member(witness) {
		const struct dmt_voters *v = &witness->fallback.voters;
		const struct dmt_voter *seen = dmt_voters_find(v, m->host);

		if (!witness->has_bid || !seen ||
		    table_of(&witness->fallback) != table_of(&m->fallback))
			continue;
		if ((seen->stored && is_before(&m->fallback, v->began, seen->stored)) ||
		    (seen->flags & DMT_PROMISED && m->bid.floor < v->began))
			return true;
	}
	return false;
}

static bool lacks_durable(const struct image *best)
{
	for (int e = 1; e < w.epochs; e++) {
		if (w.epoch[e].table == table_of(best) && w.epoch[e].era == w.era &&
		    !contains(best->commit, w.epoch[e].durable))
			return true;
	}
	return false;
}

static void check_quorum(const struct image *best)
{
	unsigned int intact = 0, hidden = 0;

	for_each_host(h) {
		const struct member *m = &w.member[h];

		if (!m->has_bid || table_of(&m->fallback) != table_of(best))
			continue;
		if (has_paid(m))
			intact |= BIT(h);
		else if (!is_exposed(m))
			hidden |= BIT(h);
	}
	if (covers(best, intact, false))
		return;
	if (!covers(best, intact | hidden, false))
		fail("(c) the table is restored, but only the disks %#x are intact", intact);
	trace("the rollback of the disks %#x is exempt", hidden);
	w.totals.rollbacks++;
	w.totals.rollback_losses += lacks_durable(best);
	w.deceived = true;
	accept_loss();
}

/* Without a majority and without an operator. @best: NULL if the keepers create a table */
static void check_nothing_is_newer(const struct image *best)
{
	for_each_host(h) {
		const struct member *m = &w.member[h];
		const struct image *file = m->has_bid ? &m->fallback : &m->disk->file;
		int commit = last_acknowledged(file->commit, true);

		if (best && table_of(file) != table_of(best))
			continue;
		if (!contains(best ? best->commit : 0, commit))
			fail("(c) disk %d has the durable commit %d, but is outvoted", h, commit);
	}
}

/* Keepers with nosync do not wait for hosts that are down, and programs do not wait at all. */
static bool is_cache(const struct image *best)
{
	for_each_host(h) {
		if (w.member[h].has_bid && !(w.member[h].flags & DMT_UNSYNCED))
			return false;
	}
	return !best || best->voters.flags & DMT_NOSYNC;
}

static void check_ruling(struct epoch *e, enum dmt_recovery_action action,
			 const struct member *winner, __u32 flags)
{
	const struct image *best = action == DMT_CREATE ? NULL : &winner->fallback;
	bool stored = best && (winner->disk || dmt_voters_count(&best->voters, DMT_VOTES));

	e->table = stored ? table_of(best) : w.epochs;
	e->base = best ? best->commit : 0;
	e->lossless = action == DMT_RESTORE && winner->disk && !(best->voters.flags & DMT_NOSYNC);
	w.skips += !e->lossless;
	w.totals.restores += action == DMT_RESTORE;
	if (action != DMT_RESTORE && flags & DMT_IMPATIENT) {
		w.epoch[e->table].forced = true;
		w.totals.forced++;
	} else if (action != DMT_RESTORE && (stored || !best)) {
		w.totals.salvages += stored;
		if (!w.forked && !is_cache(best))
			check_nothing_is_newer(best);
	}
	for_each_host(h)
		w.deceived |= w.forked && w.member[h].has_bid && !has_paid(&w.member[h]);
	if (w.forked || (stored && action == DMT_SALVAGE))
		accept_loss();
	else if (action == DMT_RESTORE)
		check_quorum(best);
}

/* Unless the table is durable, a member's memory may have the only copy of a commit. */
static void check_nobody_is_skipped(void)
{
	for_each_member(m) {
		const struct image *i = m->phase == LIVE ? &w.step[m->cursor].state : &m->fallback;

		if (is_on_ring(m) && !m->has_bid && last_acknowledged(i->commit, false))
			fail("(c) member %d has acknowledged commits, but no bid", number_of(m));
	}
}

/* A bid tells what its host's record was when it was sent. */
static void check_creation(const struct dmt_ballot *ballot)
{
	for (size_t i = 0; i < ballot->count; i++) {
		const struct member *m = member_of(ballot->bid[i]);

		if (dmt_record_stage(m->record) == DMT_STAGE_STORED)
			fail("(f) a table is created although host %d remembers one", m->host);
	}
}

void check_election(const struct dmt_ballot *ballot, const struct dmt_decision *decision)
{
	const struct member *winner = member_of(decision->winner);
	struct epoch *e = &w.epoch[w.epochs];
	__u64 known = 0;
	__u32 flags = 0;

	for (size_t i = 0; i < ballot->count; i++) {
		const struct dmt_bid *b = ballot->bid[i];

		trace_image(b->flags & DMT_OUTDATED ? "outdated bid" : "bid",
			    number_of(member_of(b)), &member_of(b)->fallback);
		known = MAX(known, MAX(b->version, b->floor));
		flags |= b->flags;
	}
	trace("action %d for member %d: epoch %d begins at %llu", decision->action,
	      number_of(winner), w.epochs, e->began);
	if (!winner->disk || !dmt_is_durable(decision->winner))
		check_nobody_is_skipped();
	if (decision->action == DMT_CREATE)
		check_creation(ballot);
	if (w.forked)
		end_fork();
	check_ruling(e, decision->action, winner, flags);
	e->era = w.era;
	e->skips = w.skips;
	e->reach = MAX(w.now - w.behind[winner->host], known + (e->lossless ? 1 : SALVAGE_GAP));
}

/* ---- the live table ---- */

void check_reader(const struct step *step)
{
	const struct image *shown = &w.step[step->published].state;
	struct epoch *e = &w.epoch[step->state.epoch];
	int c;

	if (!(step->state.voters.flags & DMT_READABLE))
		return;
	e->lowest = MIN(e->lowest ?: ~0ULL, shown->version ?: 1);
	e->highest = MAX(e->highest, shown->version);
	e->durable = MAX(e->durable, step->durable);
	for (c = shown->commit; c && w.commit[c].epoch == step->state.epoch &&
	     !w.commit[c].acknowledged; c = w.commit[c].parent)
		w.commit[c].acknowledged = true;
	for (c = step->durable; c && !w.commit[c].durable; c = w.commit[c].parent) {
		w.commit[c].durable = true;
		w.totals.durable++;
	}
}

/* Only an operator, or a clock that is set before its creation, lets a later table replace one. */
void check_joiner(const struct member *m)
{
	const struct epoch *own = &w.epoch[table_of(&m->fallback)];
	const struct epoch *live = &w.epoch[table_of(head())];

	if (m->disk && !m->disk->touched && own < live && own->began < live->began &&
	    !live->forced && !w.era && !w.replanted &&
	    last_acknowledged(m->fallback.commit, true))
		fail("(a) the table of disk %d is replaced by a later one", m->host);
}

void check_report(const struct member *m, const struct report *r)
{
	if (m->phase != LIVE)
		fail("(a) keeper %d reports more than its bid may have covered", m->host);
	if (!r->voter.error && m->disk->synced.version < r->began)
		fail("(a) keeper %d reports a promise that its disk lacks", m->host);
}

/* Otherwise a later election may begin a lower epoch, which this file would then beat. */
void check_store(const struct image *taken)
{
	unsigned int promised = 0;

	for_each_host(h)
		promised |= w.disk[h].debt.promised >= taken->voters.began ? BIT(h) : 0;
	if (!covers(w.epoch[taken->epoch].founded, promised, true))
		fail("(a) epoch %d is stored, but only the disks %#x have promised it",
		     taken->epoch, promised);
}

void check_replacement(const struct image *file, const struct image *live, bool set_aside)
{
	int commit = last_acknowledged(file->commit, false);
	/* The file does not record the loss, and its commit looks like one that was in flight. */
	bool unknown = (w.deceived || position_of(file) < w.misjudged) &&
		       dmt_position(&file->voters, w.commit[commit].version) > file->voters.durable;

	w.totals.set_aside += set_aside;
	if (!set_aside && !unknown && !contains(live->commit, commit))
		fail("(e) a file with the acknowledged commit %d is overwritten", commit);
	if (set_aside && table_of(file) == table_of(live) && file->voters.count && !w.cached &&
	    !w.era && file->voters.salvaged == live->voters.salvaged)
		fail("(e) a file is set aside although nothing was lost");
}

/* ---- at the end, because a member that lags acknowledges commits after the next election ---- */

static void check_succession(const struct epoch *old, const struct epoch *e)
{
	bool same = old->table == e->table;

	if (same && old->era == e->era && !contains(e->base, old->durable))
		fail("(a) epoch %td lacks the durable commit %d of epoch %td", e - w.epoch,
		     old->durable, old - w.epoch);
	if (!e->lowest || e->lowest > old->highest)
		return;
	if ((same && old->skips == e->skips) || e->reach > old->highest)
		fail("(b) epoch %td shows version %llu, after epoch %td has shown %llu",
		     e - w.epoch, e->lowest, old - w.epoch, old->highest);
	w.totals.repeats++;
}

void check_history(void)
{
	for (int e = 2; e <= w.epochs; e++)
		for (int old = 1; old < e; old++)
			check_succession(&w.epoch[old], &w.epoch[e]);
}

/* ---- liveness ---- */

bool must_commit(void)
{
	return w.listed && covers(head(), w.listed, true);
}

void check_nothing_is_left(void)
{
	for_each_host(h) {
		if (w.disk[h].file.version && !w.disk[h].damaged &&
		    !dmt_record_reset_at(w.record[h]))
			fail("(d) disk %d has the table, but only a reset ends the wait", h);
	}
}

bool must_restore(void)
{
	const struct image *best = NULL;
	unsigned int intact = 0;

	for_each_host(h) {
		const struct image *file = &w.disk[h].file;

		if (w.member[h].phase == DOWN || !file->version)
			continue;
		if (best && table_of(file) != table_of(best))
			return false;
		if (!best || is_before(best, file->voters.began, position_of(file)))
			best = file;
		intact |= w.disk[h].touched ? 0 : BIT(h);
	}
	if (!best || !best->voters.count || w.forked)
		return false;
	/* The replica's state counts if that of the disks is unwritten or not durable. */
	if (w.member[HOSTS].phase != DOWN && w.member[HOSTS].fallback.version &&
	    (!best->id || best->voters.flags & DMT_NOSYNC))
		return false;
	return covers(best, intact, true);
}
