// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: which state to restore when no replica is live, and when that is safe
 *
 * An acknowledged commit is on a majority of the voters' disks. The newest of enough *intact* disks
 * therefore has it. A disk is intact if nothing indicates that it has lost what it once reported.
 */
#include "recovery.h"

/* Versions that a salvage skips, because lost commits may have had them */
#define SALVAGE_GAP	0x100000ULL
#define BLIND_GAP	0x40000000ULL	/* if the clock is no help */
#define SCATTER		0x10000		/* two salvages of one state must begin different epochs */
#define CLOCK_SLACK	0x1000000ULL	/* views let versions run a little ahead of the clock */

static const struct dmt_bid *bid_at(const struct dmt_ballot *ballot, size_t i)
{
	return i < ballot->count ? ballot->bid[i] : NULL;
}

#define for_each_bid(b, ballot)	for (size_t i_ = 0; ((b) = bid_at(ballot, i_)); i_++)

/* The ID comes with the first commit, which a restore may discard. */
bool dmt_is_same_table(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters)
{
	if (b->voters.born && voters->born)
		return b->voters.born == voters->born;
	return id && b->id == id;
}

/* The last version of @old's epoch that the table has inherited, if that epoch has ended */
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

bool dmt_is_superseded(const struct dmt_bid *stored, __u64 id, __u64 version,
		       const struct dmt_voters *voters)
{
	const struct dmt_voters *old = &stored->voters;
	__u64 acknowledged = stored->version;

	if (!stored->id)
		return false;
	if (!dmt_is_same_table(stored, id, voters))
		return true;
	/* A restore by the majority discards only commits that were in flight. */
	if (old->salvaged == voters->salvaged && dmt_is_durable(stored))
		acknowledged = old->durable > old->changes ? old->durable - old->changes : 0;
	return acknowledged > (old->began == voters->began ? version : inherited(voters, old));
}

bool dmt_is_durable(const struct dmt_bid *b)
{
	return !(b->voters.flags & DMT_NOSYNC) && dmt_voters_count(&b->voters, DMT_VOTES);
}

/* A program that starts before the keepers creates the table anew. The stored one has to win. */
enum standing { UNWRITTEN, IN_MEMORY, STORED, CONFIRMED };

static enum standing standing_of(__u64 id, const struct dmt_voters *v)
{
	if (!id && !(v->flags & DMT_WRITTEN))
		return UNWRITTEN;
	if (v->flags & DMT_CONFIRMED)
		return CONFIRMED;
	return dmt_voters_count(v, DMT_VOTES) ? STORED : IN_MEMORY;
}

/* A table with fewer keepers than hosts is never confirmed. Of two such, the older wins. */
static bool outranks(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters)
{
	enum standing own = standing_of(b->id, &b->voters), other = standing_of(id, voters);

	return own != other ? own > other : own == STORED && b->voters.born < voters->born;
}

bool dmt_must_give_way(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters,
		       bool legacy)
{
	return !dmt_is_same_table(b, id, voters) && outranks(b, id, voters) &&
	       (!id || (b->flags & DMT_DISK && !legacy));
}

/* The epoch comes first: an old epoch may go on for long on a disk that never had a majority. */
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

/* Among the states of the table that @best has */
static const struct dmt_bid *newest_like(const struct dmt_ballot *ballot, __u32 flags,
					 const struct dmt_bid *best)
{
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		if (b->flags & flags && dmt_is_same_table(b, best->id, &best->voters) &&
		    is_newer(b, best))
			best = b;
	}
	return best;
}

static const struct dmt_bid *newest_with(const struct dmt_ballot *ballot, __u32 flags)
{
	const struct dmt_bid *b, *best = NULL;

	for_each_bid(b, ballot) {
		if (!(b->flags & flags) || !b->version)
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
		if ((b->flags & flags) == flags)
			return b;
	}
	return NULL;
}

/* An older library restores its state if that has the highest version, whatever this one does. */
static const struct dmt_bid *find_best(const struct dmt_ballot *ballot)
{
	const struct dmt_bid *b, *best = newest_with(ballot, DMT_DISK);

	if (!best || !best->id || !dmt_is_durable(best))
		best = newest_with(ballot, DMT_MODERN);
	for_each_bid(b, ballot) {
		if (!(b->flags & DMT_MODERN) && b->id &&
		    (!best || !best->id || b->version > best->version))
			best = b;
	}
	return best;
}

static const struct dmt_bid *keeper_on(const struct dmt_ballot *ballot, __u32 node)
{
	const struct dmt_bid *b, *best = NULL;

	for_each_bid(b, ballot) {
		if (b->flags & DMT_KEEPS && b->node == node &&
		    (!best || b->version > best->version))
			best = b;
	}
	return best;
}

/* Does another bid remember that @k has promised or reported more than it has now? */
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
				      dmt_mark(&k->voters, k->version) < seen->stored)))
			return true;
	}
	return false;
}

/* A backup has no voters, and so cannot stand in for a keeper's own file. */
static bool is_intact(const struct dmt_ballot *ballot, const struct dmt_bid *k)
{
	return (k->flags & (DMT_DISK | DMT_OUTDATED)) == DMT_DISK && k->voters.count &&
	       !has_regressed(ballot, k);
}

/*
 * The voters of one set, by what their bids show. @absent and @lost are examples.
 * @with_best: have the best state and have promised no later epoch, which might lack that state
 */
struct tally {
	unsigned int all;
	unsigned int present;
	unsigned int with_file;
	unsigned int intact;
	unsigned int with_best;
	__u32 absent;
	__u32 lost;
};

static void count_voter(struct tally *t, const struct dmt_ballot *ballot,
			const struct dmt_bid *best, __u32 node)
{
	const struct dmt_bid *k = keeper_on(ballot, node);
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

static struct tally tally(const struct dmt_ballot *ballot, const struct dmt_bid *best,
			  unsigned int flags)
{
	const struct dmt_voter *k;
	struct tally t = { 0 };

	dmt_for_each_voter(k, &best->voters) {
		if ((k->flags & flags) == flags)
			count_voter(&t, ballot, best, k->node);
	}
	return t;
}

/* The intact disks overlap every majority, and the keepers can form one. */
static bool is_quorum(const struct tally *t)
{
	return !t->all ||
	       (t->intact + dmt_majority(t->all) > t->all && t->present >= dmt_majority(t->all));
}

static struct dmt_verdict await(const struct tally *t)
{
	if (t->present < t->all)
		return (struct dmt_verdict){ .ruling = DMT_AWAIT_KEEPER, .node = t->absent };
	return (struct dmt_verdict){ .ruling = DMT_AWAIT_DISK, .node = t->lost };
}

static unsigned int count_keepers(const struct dmt_ballot *ballot, __u32 without)
{
	const struct dmt_bid *b;
	unsigned int n = 0;

	for_each_bid(b, ballot)
		n += b == keeper_on(ballot, b->node) && !(b->flags & without);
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
 * An old file lists old voters, so only all hosts together show that there is no newer one. For a
 * cache, the hosts of the view will do if they include the keepers that ran last.
 */
static bool may_salvage(const struct dmt_ballot *ballot, const struct dmt_bid *best)
{
	struct tally now = tally(ballot, best, DMT_VOTES), before = tally(ballot, best, DMT_VOTED);
	struct tally last = tally(ballot, best, DMT_PRESENT);
	unsigned int keepers = count_keepers(ballot, 0);

	if (!dmt_is_durable(best))
		return keepers >= ballot->hosts ||
		       (is_cache(ballot) && keepers >= ballot->in_view && last.present == last.all);
	/* Every disk has gone back, so an operator has restored them. */
	return keepers >= ballot->hosts && !now.intact && now.with_file == now.all &&
	       before.with_file == before.all;
}

static struct dmt_verdict judge_majority(const struct dmt_ballot *ballot,
					 const struct dmt_bid *best)
{
	struct tally now = tally(ballot, best, DMT_VOTES), before = tally(ballot, best, DMT_VOTED);

	if (is_quorum(&now) && is_quorum(&before) && (ballot->settled || now.present == now.all))
		return (struct dmt_verdict){ .ruling = DMT_RESTORE };
	if (may_salvage(ballot, best))
		return (struct dmt_verdict){ .ruling = DMT_SALVAGE };
	return await(is_quorum(&now) && now.present == now.all ? &before : &now);
}

static struct dmt_verdict judge(const struct dmt_ballot *ballot, const struct dmt_bid *best)
{
	struct tally silent = tally(ballot, best, DMT_PRESENT | DMT_SILENT);

	/* Commits have not waited for these keepers, so any of them may have the newest state. */
	if (silent.present < silent.all)
		return await(&silent);
	if (dmt_voters_count(&best->voters, DMT_VOTES))
		return judge_majority(ballot, best);
	/* A backup lists no keepers. */
	if (best->flags & DMT_DISK && !best->voters.count &&
	    count_keepers(ballot, 0) < ballot->hosts)
		return (struct dmt_verdict){ .ruling = DMT_AWAIT_HOSTS };
	return (struct dmt_verdict){ .ruling = DMT_SALVAGE };
}

/*
 * An empty disk proves nothing: it may be a replacement. All hosts together do.
 * A cache does not wait for hosts that are down, but is then not confirmed.
 */
static struct dmt_verdict judge_creation(const struct dmt_ballot *ballot)
{
	struct dmt_verdict verdict = { .winner = first_with(ballot, DMT_CREATES) };
	unsigned int hosts = is_cache(ballot) ? ballot->in_view : ballot->hosts;
	const struct dmt_bid *damaged = first_with(ballot, DMT_DAMAGED);

	verdict.node = damaged ? damaged->node : 0;
	if (first_with(ballot, DMT_DISK) && (hosts > 1 || damaged) &&
	    count_keepers(ballot, DMT_DAMAGED) < hosts && !first_with(ballot, DMT_IMPATIENT))
		verdict.ruling = damaged ? DMT_AWAIT_REPAIR : DMT_AWAIT_HOSTS;
	else if (verdict.winner)
		verdict.ruling = DMT_CREATE;
	return verdict;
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

struct dmt_verdict dmt_recovery_decide(const struct dmt_ballot *ballot)
{
	const struct dmt_bid *best = find_best(ballot);
	struct dmt_verdict verdict;

	if (!best)
		return judge_creation(ballot);
	verdict = judge(ballot, best);
	if (!is_any_written(ballot) && (verdict.ruling != DMT_RESTORE || !(best->flags & DMT_DISK)))
		return judge_creation(ballot);
	if (verdict.ruling < DMT_CREATE && first_with(ballot, DMT_IMPATIENT))
		verdict.ruling = DMT_SALVAGE;
	if (verdict.ruling == DMT_SALVAGE && best->flags & DMT_MODERN)
		best = newest_like(ballot, DMT_MODERN, best);
	verdict.winner = best;
	return verdict;
}

/* Versions follow the clock where they can, so that they grow even if every disk is lost. */
static __u64 first_version(const struct dmt_ballot *ballot, bool lossless, __u64 now)
{
	const struct dmt_bid *b;
	__u64 floor = 0;

	for_each_bid(b, ballot) {
		__u64 mark = dmt_mark(&b->voters, b->version);

		floor = b->floor > floor ? b->floor : floor;
		floor = mark > floor ? mark : floor;
	}
	if (lossless)
		floor++;
	else
		floor += (now + CLOCK_SLACK >= floor ? SALVAGE_GAP : BLIND_GAP) + now % SCATTER;
	return now > floor ? now : floor;
}

/* Will every later restore have @best, even if this epoch never reaches a disk? */
static bool is_chosen(const struct dmt_ballot *ballot, const struct dmt_bid *best)
{
	struct tally now = tally(ballot, best, DMT_VOTES);

	return best->voters.durable >= dmt_mark(&best->voters, best->version) ||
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
 * Keepers may have stored the table after a replica without voters was cut off. What that replica
 * restores therefore counts as a new table, which gives way to theirs.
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

/* An older file may be why the table has won. With a lower standing it would give way at once. */
static void inherit_standing(struct dmt_voters *v, const struct dmt_ballot *ballot,
			     const struct dmt_bid *best)
{
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		if (b == best || dmt_is_same_table(b, best->id, &best->voters))
			v->flags |= (b->voters.flags & (DMT_CONFIRMED | DMT_WRITTEN)) |
				    (b->id ? DMT_WRITTEN : 0);
	}
}

void dmt_recovery_found(const struct dmt_ballot *ballot, const struct dmt_verdict *verdict,
			__u64 now, struct dmt_voters *v)
{
	const struct dmt_bid *best = verdict->winner;
	bool lossless = verdict->ruling == DMT_RESTORE && best->flags & DMT_DISK &&
			dmt_is_durable(best);
	__u64 began = first_version(ballot, lossless, now);

	*v = (struct dmt_voters){
		.born = began, .began = began, .nosync_at = began, .hosts = ballot->hosts,
		.gap[0].began = began,
	};
	if (verdict->ruling != DMT_CREATE) {
		inherit(v, best);
		inherit_standing(v, ballot, best);
	}
	if (!lossless)
		v->salvaged = began;
	/* The table can then be read even if the disks are full. */
	if (lossless ? is_chosen(ballot, best) : verdict->ruling != DMT_CREATE)
		v->flags |= DMT_AGREED;
	if (verdict->ruling == DMT_RESTORE)
		keep_voters(&best->voters, v);
	else
		appoint_voters(ballot, v);
}
