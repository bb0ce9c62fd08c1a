// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: which state to restore when no replica is live, and when that is safe
 *
 * An acknowledged commit is on a majority of the voters' disks. The newest of enough *intact* disks
 * therefore has it. A disk is intact if nothing indicates that it has lost what it once reported.
 */
#include "recovery.h"

/* Versions that a salvage skips, because lost commits may have had them */
#define SALVAGE_GAP	(1ULL << 20)
#define BLIND_GAP	(1ULL << 30)	/* if the clock is no help */
#define CLOCK_SLACK	(1ULL << 24)	/* views let versions run a little ahead of the clock */

#define for_each_bid(b, ballot) \
	for (size_t i_ = 0; i_ < (ballot)->count && ((b) = (ballot)->bid[i_]); i_++)

bool dmt_is_same_table(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters)
{
	if (b->id && id)
		return b->id == id;
	return b->version && b->voters.born && b->voters.born == voters->born;
}

static bool was_skipped(const struct dmt_voters *v, __u64 version)
{
	const struct dmt_gap *gap;

	for (gap = v->gap; gap < v->gap + DMT_GAPS; gap++)
		if (version > gap->resumed && version < gap->began)
			return true;
	return false;
}

bool dmt_is_superseded(const struct dmt_bid *stored, __u64 id, __u64 version,
		       const struct dmt_voters *voters)
{
	const struct dmt_voters *old = &stored->voters;
	__u64 acknowledged = stored->version;

	if (!stored->id)
		return false;
	/* A restore by the majority discards only commits that were in flight. */
	if (old->began >= voters->salvaged && dmt_voters_count(old, DMT_VOTES))
		acknowledged = old->durable > old->changes ? old->durable - old->changes : 0;
	if (acknowledged > stored->version)
		acknowledged = stored->version;
	return stored->id != id || acknowledged > version || was_skipped(voters, acknowledged);
}

bool dmt_is_durable(const struct dmt_bid *b)
{
	return !(b->voters.flags & DMT_NOSYNC) && dmt_voters_count(&b->voters, DMT_VOTES);
}

/* A table that a program has created gives way to one that keepers have stored. */
static int precedence(const struct dmt_bid *b)
{
	return b->id ? 1 + !!(b->voters.flags & DMT_CONFIRMED) : 0;
}

/* The epoch comes first: an old epoch may go on for long on a disk that never had a majority. */
static bool is_newer(const struct dmt_bid *a, const struct dmt_bid *b)
{
	if (!dmt_is_same_table(a, b->id, &b->voters) && precedence(a) != precedence(b))
		return precedence(a) > precedence(b);
	if (a->voters.began != b->voters.began)
		return a->voters.began > b->voters.began;
	return dmt_mark(&a->voters, a->version) > dmt_mark(&b->voters, b->version);
}

static const struct dmt_bid *newest_with(const struct dmt_ballot *ballot, __u32 flags)
{
	const struct dmt_bid *b, *best = NULL;

	for_each_bid(b, ballot) {
		if ((b->flags & flags) == flags && b->version && (!best || is_newer(b, best)))
			best = b;
	}
	return best;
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
		if (b->flags & DMT_KEEPS && b->node == node && (!best || b->version > best->version))
			best = b;
	}
	return best;
}

/* Does another disk remember that @k reported more than it has now? */
static bool has_regressed(const struct dmt_ballot *ballot, const struct dmt_bid *k)
{
	const struct dmt_voter *seen;
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		seen = dmt_voters_find(&b->voters, k->node);
		if (!seen || !seen->stored || !dmt_is_same_table(b, k->id, &k->voters))
			continue;
		if (k->voters.began < b->voters.began ||
		    (k->voters.began == b->voters.began &&
		     dmt_mark(&k->voters, k->version) < seen->stored))
			return true;
	}
	return false;
}

/* The voters of one set, by what their bids show. @absent and @lost are examples. */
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
			k->voters.began == best->voters.began;
	if (has_file && k->flags & DMT_DISK && !(k->flags & DMT_OUTDATED) &&
	    !has_regressed(ballot, k))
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

static struct dmt_verdict judge_majority(const struct dmt_ballot *ballot,
					 const struct dmt_bid *best)
{
	struct tally now = tally(ballot, best, DMT_VOTES), before = tally(ballot, best, DMT_VOTED);

	if (is_quorum(&now) && is_quorum(&before) && (ballot->settled || now.present == now.all))
		return (struct dmt_verdict){ .ruling = DMT_RESTORE };
	/* Every disk has gone back, so an operator has restored them. */
	if (now.with_file == now.all && before.with_file == before.all)
		return (struct dmt_verdict){ .ruling = DMT_SALVAGE };
	return await(is_quorum(&now) && now.present == now.all ? &before : &now);
}

static unsigned int count_keepers(const struct dmt_ballot *ballot, __u32 without)
{
	const struct dmt_bid *b;
	unsigned int n = 0;

	for_each_bid(b, ballot)
		n += b == keeper_on(ballot, b->node) && !(b->flags & without);
	return n;
}

/* Commits have not waited for some keepers, so any of those may have the newest state. */
static struct dmt_verdict judge(const struct dmt_ballot *ballot, const struct dmt_bid *best)
{
	struct tally silent = tally(ballot, best, DMT_PRESENT | DMT_SILENT);
	struct tally last = tally(ballot, best, DMT_PRESENT);
	struct dmt_verdict verdict = judge_majority(ballot, best);

	if (silent.present < silent.all)
		return await(&silent);
	if (dmt_is_durable(best))
		return verdict;
	/* A backup lists no keepers. */
	if (best->flags & DMT_DISK && !best->voters.count && count_keepers(ballot, 0) < ballot->hosts)
		return (struct dmt_verdict){ .ruling = DMT_AWAIT_HOSTS };
	if (last.present < last.all && verdict.ruling < DMT_CREATE)
		return await(&last);
	return (struct dmt_verdict){ .ruling = DMT_SALVAGE };
}

/* An empty disk proves nothing: it may be a replacement. All hosts together do. */
static struct dmt_verdict judge_creation(const struct dmt_ballot *ballot)
{
	struct dmt_verdict verdict = { .winner = first_with(ballot, DMT_CREATES) };

	if (first_with(ballot, DMT_DISK) && ballot->hosts > 1 &&
	    count_keepers(ballot, DMT_DAMAGED) < ballot->hosts && !first_with(ballot, DMT_IMPATIENT))
		verdict.ruling = DMT_AWAIT_HOSTS;
	else if (verdict.winner)
		verdict.ruling = DMT_CREATE;
	return verdict;
}

struct dmt_verdict dmt_recovery_decide(const struct dmt_ballot *ballot)
{
	const struct dmt_bid *best = find_best(ballot);
	struct dmt_verdict verdict;

	if (!best)
		return judge_creation(ballot);
	verdict = judge(ballot, best);
	if (!best->id && (verdict.ruling != DMT_RESTORE || !(best->flags & DMT_DISK)))
		return judge_creation(ballot);
	if (verdict.ruling < DMT_CREATE && first_with(ballot, DMT_IMPATIENT))
		verdict.ruling = DMT_SALVAGE;
	verdict.winner = best;
	return verdict;
}

/* Versions follow the clock where they can, so that they grow even if every disk is lost. */
static __u64 first_version(const struct dmt_ballot *ballot, bool lossless, __u64 now)
{
	const struct dmt_bid *b;
	__u64 floor = 0;

	for_each_bid(b, ballot) {
		floor = b->floor > floor ? b->floor : floor;
		floor = b->version > floor ? b->version : floor;
	}
	floor += lossless ? 1 : now + CLOCK_SLACK >= floor ? SALVAGE_GAP : BLIND_GAP;
	return now > floor ? now : floor;
}

static void keep_voters(const struct dmt_ballot *ballot, const struct dmt_bid *best,
			struct dmt_voters *v)
{
	struct tally now = tally(ballot, best, DMT_VOTES), before = tally(ballot, best, DMT_VOTED);
	const struct dmt_voter *k;

	dmt_for_each_voter(k, &best->voters) {
		if (k->flags & (DMT_VOTES | DMT_VOTED))
			dmt_voters_add(v, k->node, k->flags & (DMT_VOTES | DMT_VOTED));
	}
	v->joint_at = best->voters.joint_at ? dmt_mark(v, v->began) : 0;
	/* It can then be read even if the disks are full. */
	if (now.with_best >= dmt_majority(now.all) && !before.all)
		v->flags |= DMT_READABLE;
}

static void appoint_voters(const struct dmt_ballot *ballot, struct dmt_voters *v)
{
	const struct dmt_bid *b;

	for_each_bid(b, ballot) {
		if (b->flags & DMT_DISK)
			dmt_voters_add(v, b->node, DMT_VOTES);
	}
	if (!v->count)
		v->flags |= DMT_ESTABLISHED | DMT_READABLE;
	else if (v->count >= ballot->hosts || first_with(ballot, DMT_IMPATIENT))
		v->flags |= DMT_CONFIRMED;
}

static void inherit(struct dmt_voters *v, const struct dmt_bid *best)
{
	v->born = best->voters.born ?: v->began;
	v->salvaged = best->voters.salvaged;
	v->changes = best->voters.changes;
	v->flags = best->voters.flags & (DMT_NOSYNC | DMT_CONFIRMED);
	memcpy(v->gap + 1, best->voters.gap, sizeof(v->gap) - sizeof(*v->gap));
	v->gap[0] = (struct dmt_gap){ best->version, v->began };
}

void dmt_recovery_found(const struct dmt_ballot *ballot, const struct dmt_verdict *verdict,
			__u64 now, struct dmt_voters *v)
{
	memset(v, 0, sizeof(*v));
	v->began = first_version(ballot, verdict->ruling == DMT_RESTORE, now);
	v->born = v->began;
	v->hosts = ballot->hosts;
	if (verdict->ruling != DMT_CREATE)
		inherit(v, verdict->winner);
	if (verdict->ruling == DMT_SALVAGE) {
		v->salvaged = v->began;
		v->flags |= DMT_READABLE;
	}
	if (verdict->ruling == DMT_RESTORE)
		keep_voters(ballot, verdict->winner, v);
	else
		appoint_voters(ballot, v);
}
