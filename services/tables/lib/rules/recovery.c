// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The choice of the state to restore when no replica has the table, and when that is safe (sans-IO)
 *
 * Each member sends a bid that describes the state it could restore. The bid of a keeper describes
 * its file. Voters are the keepers that count towards the majority, and an acknowledged commit is
 * on the disks of a majority of them. The newest of enough intact disks therefore has that commit.
 * A disk is intact if nothing indicates that it has lost what it once reported.
 *
 * A restore begins a new epoch, which is named by its first version (voters.began). A keeper
 * promises an epoch by recording it as its floor. A salvage is a restore that may lose acknowledged
 * commits. A cache is a table whose keepers all have the option nosync.
 *
 * Empty disks cannot show that a table has existed, so each host has a record of it. Once a record
 * says that keepers have stored the table, nobody creates it again until an operator resets it.
 */
#include "recovery.h"

/* A salvage skips this many versions, because the lost commits may have used them. */
#define SALVAGE_GAP	0x100000ULL
#define BLIND_GAP	0x40000000ULL	/* the same, if the clock is behind the versions */
#define SCATTER		0x10000		/* varies the gap, so two salvages begin different epochs */
#define CLOCK_SLACK	0x1000000ULL	/* versions may be this far ahead of the clock (µs) */
#define ANY_BID		0		/* as the flags that a bid must have */
#define RESET_MAX	0x10000000000000ULL	/* µs; a later reset would exhaust the versions */

static const struct dmt_bid *bid_at(const struct dmt_ballot *ballot, size_t i)
{
	return i < ballot->count ? ballot->bid[i] : NULL;
}

#define for_each_bid(b, ballot)	for (size_t i_ = 0; ((b) = bid_at(ballot, i_)); i_++)

/*
 * Prefer the first epoch: a table gets its ID with its first commit, which a restore may discard.
 */
bool dmt_is_same_table(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters)
{
	if (b->voters.born && voters->born)
		return b->voters.born == voters->born;
	return id && b->id == id;
}

/*
 * @old is from an epoch that has ended. Returns the last version of that epoch which is part of the
 * history of the live table @v, or 0 if none is known to be.
 */
static __u64 inherited(const struct dmt_voters *v, const struct dmt_voters *old)
{
	const struct dmt_gap *gap = v->gap, *last = v->gap + DMT_GAPS - 1;

	for (; gap < last && gap[1].began; gap++) {
		if (old->began >= gap[1].began)
			return old->began == gap[1].began ? gap->resumed : 0;
	}
	if (old->began >= gap->began || (gap == last && old->salvaged != v->salvaged))
		return 0;
	return gap->resumed;
}

__u64 dmt_last_shared(const struct dmt_bid *stored, __u64 id, __u64 version,
		      const struct dmt_voters *voters)
{
	const struct dmt_voters *old = &stored->voters;

	if (!dmt_is_same_table(stored, id, voters))
		return 0;
	return old->began == voters->began ? version : inherited(voters, old);
}

bool dmt_is_superseded(const struct dmt_bid *stored, __u64 id, __u64 version,
		       const struct dmt_voters *voters)
{
	const struct dmt_voters *old = &stored->voters;
	__u64 acknowledged = stored->version;

	if (!stored->id)
		return false;
	if (!dmt_is_same_table(stored, id, voters))
		return true;
	/* Without a salvage since then, only the commits that were durable in the file matter. */
	if (old->salvaged == voters->salvaged && dmt_is_durable(stored))
		acknowledged = old->durable > old->changes ? old->durable - old->changes : 0;
	return acknowledged > dmt_last_shared(stored, id, version, voters);
}

bool dmt_is_durable(const struct dmt_bid *b)
{
	return !(b->voters.flags & DMT_NOSYNC) && dmt_voters_count(&b->voters, DMT_VOTES);
}

/*
 * Ranks different tables on one ring. A program that starts before the keepers creates a new, empty
 * table, and the table in the keepers' files must win against that one.
 */
enum rank { UNWRITTEN, IN_MEMORY, STORED, CONFIRMED };

static enum rank rank_of(__u64 id, const struct dmt_voters *v)
{
	if (!id && !(v->flags & DMT_WRITTEN))
		return UNWRITTEN;
	if (v->flags & DMT_CONFIRMED)
		return CONFIRMED;
	return dmt_voters_count(v, DMT_VOTES) ? STORED : IN_MEMORY;
}

/*
 * A table is confirmed only with a keeper on each host. Of two that are only stored, the older
 * wins.
 */
static bool outranks(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters)
{
	enum rank own = rank_of(b->id, &b->voters), other = rank_of(id, voters);

	return own != other ? own > other : own == STORED && b->voters.born < voters->born;
}

bool dmt_must_give_way(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters)
{
	return !dmt_is_same_table(b, id, voters) && outranks(b, id, voters) &&
	       (!id || b->flags & DMT_DISK);
}

/* A backup in the place of a keeper's file lists no voters. An operator has put it there. */
static bool predates(const struct dmt_bid *b, __u64 reset_at)
{
	if (b->flags & DMT_DISK && !b->voters.count)
		return false;
	return (b->voters.born ?: b->voters.began) < reset_at;
}

/* A reset voids all earlier tables, and a stored table voids those that were only in memory. */
static bool is_void(const struct dmt_bid *b, __u64 record)
{
	if (b->flags & DMT_RESET)
		return predates(b, dmt_record_reset_at(record));
	return b->flags & DMT_RECORDED && !(b->flags & DMT_KEEPS) && !b->voters.count;
}

void dmt_bid_apply_record(struct dmt_bid *b, __u64 record)
{
	enum dmt_stage stage = dmt_record_stage(record);
	__u64 reset_at = dmt_record_reset_at(record);

	if (stage != DMT_STAGE_UNKEPT && !(b->flags & DMT_KEEPS))
		b->flags &= ~DMT_CREATES;
	if (stage == DMT_STAGE_STORED)
		b->flags |= DMT_RECORDED;
	else if (reset_at)
		b->flags = (b->flags & ~DMT_DAMAGED) | DMT_RESET;

	if (is_void(b, record)) {
		b->id = 0;
		b->version = 0;
		b->flags &= ~DMT_OUTDATED;
		b->voters = (struct dmt_voters){ .hosts = b->voters.hosts };
	}

	if (stage == DMT_STAGE_STORED && b->flags & DMT_DISK && !b->version)
		b->flags |= DMT_DAMAGED;
	if (b->flags & DMT_DAMAGED)
		b->flags &= ~DMT_CREATES;

	/* The next table begins after the reset, whatever the clock of its founder says. */
	if (b->floor < reset_at && reset_at < RESET_MAX)
		b->floor = reset_at;
}

/*
 * Compare epochs before versions: a disk without a majority may have reached a high version in an
 * old epoch, with commits that were never acknowledged.
 */
static bool is_newer(const struct dmt_bid *a, const struct dmt_bid *b)
{
	if (a->voters.began != b->voters.began)
		return a->voters.began > b->voters.began;
	if (a->version != b->version)
		return a->version > b->version;
	if (a->voters.changes != b->voters.changes)
		return a->voters.changes > b->voters.changes;
	return a->flags & DMT_DISK && !(b->flags & DMT_DISK);
}

static bool has_flags(const struct dmt_bid *b, __u32 flags)
{
	return (b->flags & flags) == flags;
}

/* Returns the newest bid that has all of @flags and is of the same table as @best. */
static const struct dmt_bid *newest_like(const struct dmt_ballot *ballot, __u32 flags,
					 const struct dmt_bid *best)
{
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		if (has_flags(b, flags) && dmt_is_same_table(b, best->id, &best->voters) &&
		    is_newer(b, best))
			best = b;
	}
	return best;
}

static const struct dmt_bid *newest_with(const struct dmt_ballot *ballot, __u32 flags)
{
	const struct dmt_bid *b, *best = NULL;

	for_each_bid(b, ballot) {
		if (!has_flags(b, flags) || !b->version)
			continue;
		if (!best || outranks(b, best->id, &best->voters) ||
		    (!outranks(best, b->id, &b->voters) && is_newer(b, best)))
			best = b;
	}
	return best ? newest_like(ballot, flags, best) : NULL;
}

static const struct dmt_bid *first_with(const struct dmt_ballot *ballot, __u32 flags)
{
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		if (has_flags(b, flags))
			return b;
	}
	return NULL;
}

static const struct dmt_bid *find_best(const struct dmt_ballot *ballot)
{
	const struct dmt_bid *best = newest_with(ballot, DMT_DISK);

	if (!best || !best->id || !dmt_is_durable(best))
		best = newest_with(ballot, ANY_BID);
	return best;
}

/* A host may run several keepers. Only those with the table of @of count, or all if it is NULL. */
static const struct dmt_bid *keeper_on(const struct dmt_ballot *ballot, __u32 node,
				       const struct dmt_bid *of)
{
	const struct dmt_bid *b, *best = NULL;

	for_each_bid(b, ballot) {
		if (of && !dmt_is_same_table(b, of->id, &of->voters))
			continue;
		if (b->flags & DMT_KEEPS && b->node == node &&
		    (!best || b->version > best->version))
			best = b;
	}
	return best;
}

/* Returns true if some bid recalls that keeper @k has promised or stored more than it now has. */
static bool has_regressed(const struct dmt_ballot *ballot, const struct dmt_bid *k)
{
	const struct dmt_voter *seen;
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		seen = dmt_voters_find(&b->voters, k->node);
		if (!seen || !dmt_is_same_table(b, k->id, &k->voters))
			continue;
		if (seen->flags & DMT_PROMISED && k->floor < b->voters.began)
			return true;
		if (seen->stored && (k->voters.began < b->voters.began ||
				     (k->voters.began == b->voters.began &&
				      dmt_position(&k->voters, k->version) < seen->stored)))
			return true;
	}
	return false;
}

/* A file that lists no voters is a backup, and does not prove what the keeper had stored. */
static bool is_intact(const struct dmt_ballot *ballot, const struct dmt_bid *k)
{
	return (k->flags & (DMT_DISK | DMT_OUTDATED)) == DMT_DISK && k->voters.count &&
	       !has_regressed(ballot, k);
}

/**
 * struct voter_counts - the voters of one set, counted by what their bids show
 * @present: voters that have bid
 * @with_file: voters whose file is of the same table as the best bid
 * @with_best: voters that have the best state, and have promised no later epoch that may lack it
 * @absent: the node ID of one voter that has not bid, for the error message
 * @lost: the node ID of one voter that has bid without an intact file
 */
struct voter_counts {
	unsigned int all;
	unsigned int present;
	unsigned int with_file;
	unsigned int intact;
	unsigned int with_best;
	__u32 absent;
	__u32 lost;
};

static void count_voter(struct voter_counts *t, const struct dmt_ballot *ballot,
			const struct dmt_bid *best, __u32 node)
{
	const struct dmt_bid *k = keeper_on(ballot, node, best) ?: keeper_on(ballot, node, NULL);
	bool has_file = k && dmt_is_same_table(k, best->id, &best->voters);

	t->all++;
	t->present += !!k;
	t->with_file += has_file;
	t->with_best += has_file && k->version == best->version &&
			k->voters.began == best->voters.began && k->floor <= k->version;
	if (has_file && is_intact(ballot, k))
		t->intact++;
	else
		*(k ? &t->lost : &t->absent) = node;
}

static struct voter_counts count_voters(const struct dmt_ballot *ballot, const struct dmt_bid *best,
					unsigned int flags)
{
	const struct dmt_voter *k;
	struct voter_counts t = { 0 };

	dmt_for_each_voter(k, &best->voters) {
		if ((k->flags & flags) == flags)
			count_voter(&t, ballot, best, k->node);
	}
	return t;
}

/* Every possible majority must include an intact disk, and a majority must be running. */
static bool is_quorum(const struct voter_counts *t)
{
	return !t->all ||
	       (t->intact + dmt_majority(t->all) > t->all && t->present >= dmt_majority(t->all));
}

static struct dmt_decision wait_for_voter(const struct voter_counts *t)
{
	if (t->present < t->all)
		return (struct dmt_decision){ .action = DMT_AWAIT_KEEPER, .node = t->absent };
	return (struct dmt_decision){ .action = DMT_AWAIT_DISK, .node = t->lost };
}

static unsigned int count_keepers(const struct dmt_ballot *ballot, __u32 without)
{
	const struct dmt_bid *b;
	unsigned int n = 0;

	for_each_bid(b, ballot)
		n += b == keeper_on(ballot, b->node, NULL) && !(b->flags & without);
	return n;
}

static bool is_cache(const struct dmt_ballot *ballot)
{
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		if (b->flags & DMT_DISK && !(b->flags & DMT_UNSYNCED))
			return false;
	}
	return true;
}

/*
 * An old file lists an old set of voters, so only bids from all hosts prove that no newer file
 * exists. For a cache, the reachable hosts suffice if they include the keepers that were running
 * last.
 */
static bool may_salvage(const struct dmt_ballot *ballot, const struct dmt_bid *best)
{
	struct voter_counts now = count_voters(ballot, best, DMT_VOTES);
	struct voter_counts before = count_voters(ballot, best, DMT_VOTED);
	struct voter_counts last = count_voters(ballot, best, DMT_PRESENT);
	unsigned int keepers = count_keepers(ballot, 0);

	if (!dmt_is_durable(best))
		return keepers >= ballot->hosts ||
		       (is_cache(ballot) && keepers >= ballot->in_view && last.present == last.all);
	/* If every voter has an outdated file, an operator has put those files back on purpose. */
	return keepers >= ballot->hosts && !now.intact && now.with_file == now.all &&
	       before.with_file == before.all;
}

static struct dmt_decision decide_by_majority(const struct dmt_ballot *ballot,
					      const struct dmt_bid *best)
{
	struct voter_counts now = count_voters(ballot, best, DMT_VOTES);
	struct voter_counts before = count_voters(ballot, best, DMT_VOTED);

	if (is_quorum(&now) && is_quorum(&before) && (ballot->settled || now.present == now.all))
		return (struct dmt_decision){ .action = DMT_RESTORE };
	if (may_salvage(ballot, best))
		return (struct dmt_decision){ .action = DMT_SALVAGE };
	return wait_for_voter(is_quorum(&now) && now.present == now.all ? &before : &now);
}

static struct dmt_decision decide(const struct dmt_ballot *ballot, const struct dmt_bid *best)
{
	struct voter_counts silent = count_voters(ballot, best, DMT_PRESENT | DMT_SILENT);

	/* Commits never waited for keepers that do not report, so any of them may be the newest. */
	if (silent.present < silent.all)
		return wait_for_voter(&silent);
	if (dmt_voters_count(&best->voters, DMT_VOTES))
		return decide_by_majority(ballot, best);
	/* A backup does not say which hosts had keepers, so wait for a keeper on every host. */
	if (best->flags & DMT_DISK && !best->voters.count &&
	    count_keepers(ballot, 0) < ballot->hosts)
		return (struct dmt_decision){ .action = DMT_AWAIT_HOSTS };
	return (struct dmt_decision){ .action = DMT_SALVAGE };
}

/*
 * Decides whether to create an empty table. One empty disk does not prove that no table exists,
 * because that disk may be a replacement. Empty disks on all hosts do. A cache does not wait for
 * the hosts that are down, and is then created without DMT_CONFIRMED.
 */
static struct dmt_decision decide_creation(const struct dmt_ballot *ballot)
{
	struct dmt_decision decision = { .winner = first_with(ballot, DMT_CREATES) };
	unsigned int hosts = is_cache(ballot) ? ballot->in_view : ballot->hosts;
	const struct dmt_bid *damaged = first_with(ballot, DMT_DAMAGED);

	decision.node = damaged ? damaged->node : 0;
	if (first_with(ballot, DMT_DISK) && (hosts > 1 || damaged) &&
	    count_keepers(ballot, DMT_DAMAGED) < hosts && !first_with(ballot, DMT_IMPATIENT))
		decision.action = damaged ? DMT_AWAIT_REPAIR : DMT_AWAIT_HOSTS;
	else if (decision.winner)
		decision.action = DMT_CREATE;
	return decision;
}

/* No member has the table that keepers have stored. */
static struct dmt_decision wait_for_files(const struct dmt_ballot *ballot)
{
	const struct dmt_bid *keeper = first_with(ballot, DMT_DISK);

	if (!keeper)
		return (struct dmt_decision){ .action = DMT_AWAIT_START };
	return (struct dmt_decision){ .action = DMT_AWAIT_REPAIR, .node = keeper->node };
}

static bool is_any_written(const struct dmt_ballot *ballot)
{
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		if (b->id)
			return true;
	}
	return false;
}

struct dmt_decision dmt_recovery_decide(const struct dmt_ballot *ballot)
{
	const struct dmt_bid *best = find_best(ballot);
	bool is_recorded = first_with(ballot, DMT_RECORDED);
	struct dmt_decision decision;

	if (!best)
		return is_recorded ? wait_for_files(ballot) : decide_creation(ballot);
	decision = decide(ballot, best);
	if (!is_any_written(ballot) && !is_recorded &&
	    (decision.action != DMT_RESTORE || !(best->flags & DMT_DISK)))
		return decide_creation(ballot);
	if (decision.action < DMT_CREATE && first_with(ballot, DMT_IMPATIENT))
		decision.action = DMT_SALVAGE;
	if (decision.action == DMT_SALVAGE)
		best = newest_like(ballot, ANY_BID, best);
	decision.winner = best;
	return decision;
}

/* A new epoch begins at the time in µs or later, so versions grow even if every disk is lost. */
static __u64 first_version(const struct dmt_ballot *ballot, bool lossless, __u64 now)
{
	const struct dmt_bid *b;
	__u64 floor = 0;

	for_each_bid(b, ballot) {
		__u64 position = dmt_position(&b->voters, b->version);

		floor = b->floor > floor ? b->floor : floor;
		floor = position > floor ? position : floor;
	}
	if (lossless)
		floor++;
	else
		floor += (now + CLOCK_SLACK >= floor ? SALVAGE_GAP : BLIND_GAP) + now % SCATTER;
	return now > floor ? now : floor;
}

/* Returns true if every later restore includes @best, even if the new epoch reaches no disk. */
static bool is_chosen(const struct dmt_ballot *ballot, const struct dmt_bid *best)
{
	struct voter_counts now = count_voters(ballot, best, DMT_VOTES);

	return best->voters.durable >= dmt_position(&best->voters, best->version) ||
	       (now.with_best >= dmt_majority(now.all) && !best->voters.joint_at);
}

static void keep_voters(const struct dmt_voters *old, struct dmt_voters *v)
{
	const struct dmt_voter *k;

	dmt_for_each_voter(k, old) {
		if (k->flags & (DMT_VOTES | DMT_VOTED))
			dmt_voters_add(v, k->node, k->flags & (DMT_VOTES | DMT_VOTED | DMT_ASYNC));
	}
	v->joint_at = old->joint_at ? v->began : 0;
}

static void appoint_voters(const struct dmt_ballot *ballot, struct dmt_voters *v)
{
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		if (b->flags & DMT_DISK)
			dmt_voters_add(v, b->node,
				       DMT_VOTES | (b->flags & DMT_UNSYNCED ? DMT_ASYNC : 0));
	}
	if (!v->count)
		v->flags |= DMT_ESTABLISHED | DMT_READABLE;
	else if (v->count >= ballot->hosts || first_with(ballot, DMT_IMPATIENT))
		v->flags |= DMT_CONFIRMED;
}

/*
 * A replica without voters may have been cut off before keepers stored the table. The state that it
 * restores therefore does not inherit the table's identity (born), and loses against their files.
 */
static void inherit(struct dmt_voters *v, const struct dmt_bid *best)
{
	const struct dmt_voters *old = &best->voters;

	if (!old->born || dmt_voters_count(old, DMT_VOTES))
		v->born = old->born;
	v->salvaged = old->salvaged;
	v->flags = old->flags & DMT_NOSYNC;
	memcpy(v->gap + 1, old->gap, sizeof(v->gap) - sizeof(*v->gap));
	v->gap[0].resumed = best->version;
	v->gap[1].began = old->began;
}

/*
 * The table may have won by the rank of an older bid than @best, so the new epoch gets the flags of
 * all its bids. With a lower rank, it would at once lose against a table that it has just beaten.
 */
static void inherit_rank(struct dmt_voters *v, const struct dmt_ballot *ballot,
			 const struct dmt_bid *best)
{
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		if (b == best || dmt_is_same_table(b, best->id, &best->voters))
			v->flags |= (b->voters.flags & (DMT_CONFIRMED | DMT_WRITTEN)) |
				    (b->id ? DMT_WRITTEN : 0);
	}
}

void dmt_recovery_found(const struct dmt_ballot *ballot, const struct dmt_decision *decision,
			__u64 now, struct dmt_voters *v)
{
	const struct dmt_bid *best = decision->winner;
	bool lossless = decision->action == DMT_RESTORE && best->flags & DMT_DISK &&
			dmt_is_durable(best);
	__u64 began = first_version(ballot, lossless, now);

	*v = (struct dmt_voters){
		.born = began, .began = began, .nosync_at = began, .hosts = ballot->hosts,
		.gap[0].began = began,
	};
	if (decision->action != DMT_CREATE) {
		inherit(v, best);
		inherit_rank(v, ballot, best);
	}
	if (!lossless)
		v->salvaged = began;
	/* With DMT_AGREED, readers need not wait until the new epoch is stored on full disks. */
	if (lossless ? is_chosen(ballot, best) : decision->action != DMT_CREATE)
		v->flags |= DMT_AGREED;
	if (decision->action == DMT_RESTORE)
		keep_voters(&best->voters, v);
	else
		appoint_voters(ballot, v);
	/* Even an empty table must not give way to a file from before the reset. */
	if (decision->action == DMT_CREATE && v->count && first_with(ballot, DMT_RESET))
		v->flags |= DMT_WRITTEN | DMT_CONFIRMED;
}
