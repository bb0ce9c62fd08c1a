// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The voters of a table, and what a majority of them has on disk (sans-IO)
 *
 * A keeper stores the table in a file, and a voter is a keeper that counts towards the majority.
 * Keepers report their progress as positions in the table's history. An epoch lasts from one
 * restore of the table to the next.
 *
 * The voters change by joint consensus, as in Raft. Until a change is durable, every decision needs
 * a majority of the previous set (DMT_VOTED) and a majority of the new set (DMT_VOTES).
 */
#include "voters.h"

#define COUNTS		(DMT_VOTES | DMT_VOTED)
#define NUMBER_MAX	0x4000000000000000ULL

const struct dmt_voter *dmt_voters_find(const struct dmt_voters *v, __u32 node)
{
	const struct dmt_voter *k;

	dmt_for_each_voter(k, v) {
		if (k->node == node)
			return k;
	}
	return NULL;
}

unsigned int dmt_voters_count(const struct dmt_voters *v, unsigned int flags)
{
	const struct dmt_voter *k;
	unsigned int n = 0;

	dmt_for_each_voter(k, v)
		n += (k->flags & flags) == flags;
	return n;
}

/*
 * Returns true if a majority of the voters in @set has all @flags and has stored @position. With
 * @healthy, a voter whose last write has failed does not count.
 */
static bool set_agrees(const struct dmt_voters *v, unsigned int set, unsigned int flags,
		       __u64 position, bool healthy)
{
	unsigned int all = 0, good = 0;
	const struct dmt_voter *k;

	dmt_for_each_voter(k, v) {
		if (!(k->flags & set))
			continue;
		all++;
		good += (k->flags & flags) == flags && k->stored >= position &&
			!(healthy && k->error);
	}
	return !all || good >= dmt_majority(all);
}

static bool quorum_agrees(const struct dmt_voters *v, unsigned int flags, __u64 position,
			  bool healthy)
{
	return set_agrees(v, DMT_VOTES, flags, position, healthy) &&
	       set_agrees(v, DMT_VOTED, flags, position, healthy);
}

/*
 * Commits skip the disks only once the flag DMT_NOSYNC itself is durable. A later restore can then
 * tell from the files that acknowledged commits may be missing.
 */
bool dmt_voters_wait_for_disks(const struct dmt_voters *v)
{
	return dmt_voters_count(v, DMT_VOTES) &&
	       (!(v->flags & DMT_NOSYNC) || v->durable < v->nosync_at);
}

__u64 dmt_voters_visible(const struct dmt_voters *v)
{
	if (!dmt_voters_wait_for_disks(v))
		return ~0ULL;
	if (v->durable)
		return v->durable;
	return v->flags & DMT_READABLE ? v->began : 0;
}

int dmt_voters_stall(const struct dmt_voters *v)
{
	if (!dmt_voters_wait_for_disks(v) || quorum_agrees(v, DMT_PRESENT, 0, true))
		return 0;
	return quorum_agrees(v, DMT_PRESENT, 0, false) ? -EROFS : -EHOSTDOWN;
}

void dmt_voters_from_origin(struct dmt_voters *v, const struct dmring_table_origin *origin)
{
	__u32 i;

	*v = (struct dmt_voters){
		.born = origin->id ? 0 : origin->began,
		.began = origin->began, .salvaged = origin->began,
		.flags = DMT_ESTABLISHED | DMT_READABLE,
		.gap[0] = { origin->resumed, origin->began },
	};
	for (i = 0; i < origin->keepers; i++)
		dmt_voters_add(v, origin->keeper[i], DMT_PRESENT | DMT_SILENT);
}

void dmt_voters_add(struct dmt_voters *v, __u32 node, unsigned int flags)
{
	struct dmt_voter *k = (struct dmt_voter *)dmt_voters_find(v, node);

	if (k)
		k->flags |= flags;
	else if (v->count < DMRING_HOSTS_MAX)
		v->voter[v->count++] = (struct dmt_voter){ .node = node, .flags = flags };
}

/* Clears @flags in all keepers, and drops the keepers that were neither voters nor running. */
static void clear_flags(struct dmt_voters *v, unsigned int flags)
{
	struct dmt_voter *k, *to = v->voter;

	dmt_for_each_voter(k, v) {
		bool listed = k->flags & (COUNTS | DMT_PRESENT);

		k->flags &= ~flags;
		if (listed)
			*to++ = *k;
	}
	v->count = to - v->voter;
}

void dmt_voters_clear_presence(struct dmt_voters *v)
{
	clear_flags(v, DMT_PRESENT | DMT_SILENT);
}

static void confirm_if_complete(struct dmt_voters *v)
{
	if (dmt_voters_count(v, DMT_VOTES) >= v->hosts)
		v->flags |= DMT_CONFIRMED;
}

/*
 * The table is nosync only if all voters have that option, including the absent ones. Otherwise one
 * nosync keeper could turn off durability just by being the last one that runs.
 */
static void update_nosync(struct dmt_voters *v, __u64 version)
{
	unsigned int count = dmt_voters_count(v, DMT_VOTES);
	bool nosync = count && dmt_voters_count(v, DMT_VOTES | DMT_ASYNC) == count;

	if (nosync == !!(v->flags & DMT_NOSYNC))
		return;
	v->flags ^= DMT_NOSYNC;
	v->changes++;
	v->nosync_at = dmt_position(v, version);
}

/* Gives a table, which is at @version, the voters that it had in the earlier state @known. */
static void recall_voters(struct dmt_voters *v, __u64 version, const struct dmt_voters *known)
{
	const struct dmt_voter *k;

	dmt_for_each_voter(k, known) {
		if (k->flags & DMT_VOTES)
			dmt_voters_add(v, k->node, k->flags & (DMT_VOTES | DMT_ASYNC));
	}
	if (known->began == v->began) {
		v->salvaged = known->salvaged;
		memcpy(v->gap, known->gap, sizeof(v->gap));
	}
	v->born = known->born;
	v->changes += known->changes;
	v->flags |= known->flags & DMT_CONFIRMED;
	update_nosync(v, version);
}

/*
 * Called when a keeper joins a table without voters. Either the table is new, or it was restored
 * from a state without voters. In that case the keeper's file (@stored) may have them.
 */
static void take_first_voters(struct dmt_voters *v, __u64 version, __u32 node,
			      const struct dmt_voters *stored)
{
	if (stored)
		recall_voters(v, version, stored);
	dmt_voters_add(v, node, DMT_VOTES);
	v->changes++;
	confirm_if_complete(v);
}

void dmt_voters_join(struct dmt_voters *v, __u64 version, const struct dmt_voter *keeper,
		     const struct dmt_voters *stored, unsigned int hosts)
{
	struct dmt_voter *k;

	/* Drop absent non-voters, so that a returning one does not keep its old reports. */
	clear_flags(v, 0);
	v->hosts = hosts ?: 1;
	if (!dmt_voters_count(v, DMT_VOTES))
		take_first_voters(v, version, keeper->node, stored);
	dmt_voters_add(v, keeper->node, DMT_PRESENT);
	dmt_for_each_voter(k, v) {
		if (k->node == keeper->node)
			k->flags = (k->flags & ~DMT_ASYNC) | keeper->flags;
	}
	update_nosync(v, version);
}

static void begin_change(struct dmt_voters *v, __u64 version, struct dmt_voter *changed)
{
	struct dmt_voter *k;

	dmt_for_each_voter(k, v)
		k->flags |= k->flags & DMT_VOTES ? DMT_VOTED : 0;
	changed->flags ^= DMT_VOTES;
	v->changes++;
	v->joint_at = dmt_position(v, version);
	update_nosync(v, version);
}

static void end_change(struct dmt_voters *v)
{
	clear_flags(v, DMT_VOTED);
	v->changes++;
	v->joint_at = 0;
	confirm_if_complete(v);
}

static void advance(struct dmt_voters *v)
{
	const struct dmt_voter *k;

	if (quorum_agrees(v, DMT_PROMISED, 0, false))
		v->flags |= DMT_ESTABLISHED | (v->flags & DMT_AGREED ? DMT_READABLE : 0);
	dmt_for_each_voter(k, v) {
		if (k->stored > v->durable && quorum_agrees(v, 0, k->stored, false))
			v->durable = k->stored;
	}
	if (v->durable)
		v->flags |= DMT_READABLE;
	if (v->joint_at && v->durable >= v->joint_at)
		end_change(v);
}

/* A keeper becomes a voter only after it has stored the table, so no commit waits for its copy. */
static void promote(struct dmt_voters *v, __u64 version)
{
	struct dmt_voter *k;

	dmt_for_each_voter(k, v) {
		if (v->durable && !v->joint_at && k->stored && !k->error &&
		    (k->flags & (DMT_PRESENT | DMT_VOTES)) == DMT_PRESENT)
			begin_change(v, version, k);
	}
}

void dmt_voters_stored(struct dmt_voters *v, __u64 version, __u64 began,
		       const struct dmt_voter *report)
{
	struct dmt_voter *k = (struct dmt_voter *)dmt_voters_find(v, report->node);

	if (!k || began != v->began || report->stored > dmt_position(v, version))
		return;
	k->error = report->error;
	if (!k->error)
		k->flags |= DMT_PROMISED;
	if (report->stored > k->stored)
		k->stored = report->stored;
	advance(v);
	promote(v, version);
}

/*
 * Removes voter @k without a majority's consent. The operator promises that its file is never used
 * again. Commits that only @k had stored may be lost, which @salvaged records.
 */
static void force_out(struct dmt_voters *v, __u64 version, struct dmt_voter *k)
{
	k->flags &= ~COUNTS;
	v->salvaged = version;
	end_change(v);
	update_nosync(v, version);
	advance(v);
}

int dmt_voters_forget(struct dmt_voters *v, __u64 version, __u32 node)
{
	struct dmt_voter *k = (struct dmt_voter *)dmt_voters_find(v, node);
	bool stalled = !quorum_agrees(v, DMT_PRESENT, 0, false);

	if (!k || !(k->flags & COUNTS))
		return -ENOENT;
	if (k->flags & DMT_PRESENT || (k->flags & DMT_VOTES && dmt_voters_count(v, DMT_VOTES) == 1))
		return -EBUSY;
	if (stalled)
		force_out(v, version, k);
	else if (!v->joint_at)
		begin_change(v, version, k);
	else
		return -EAGAIN;
	return 0;
}

void dmt_voters_write(struct dmt_buf *b, const struct dmt_voters *v)
{
	const __u64 numbers[] = {
		v->born, v->began, v->salvaged, v->changes, v->joint_at, v->nosync_at, v->durable,
	};
	const struct dmt_voter *k;
	size_t i, gaps = 0;

	for (i = 0; i < ARRAY_SIZE(numbers); i++)
		dmt_write(b, numbers[i], 8);
	while (gaps < DMT_GAPS && v->gap[gaps].began)
		gaps++;
	dmt_write(b, v->flags, 4);
	dmt_write(b, v->hosts, 2);
	dmt_write(b, v->count, 2);
	dmt_write(b, gaps, 1);
	for (i = 0; i < gaps; i++) {
		dmt_write(b, v->gap[i].resumed, 8);
		dmt_write(b, v->gap[i].began, 8);
	}
	dmt_for_each_voter(k, v) {
		dmt_write(b, k->node, 4);
		dmt_write(b, k->flags, 2);
		dmt_write(b, k->error, 2);
		dmt_write(b, k->stored, 8);
	}
}

static bool read_voter(struct dmt_reader *r, struct dmt_voters *v)
{
	struct dmt_voter k = { .node = dmt_read(r, 4) };

	k.flags = dmt_read(r, 2);
	k.error = dmt_read(r, 2);
	k.stored = dmt_read(r, 8);
	if (r->bad || v->count == DMRING_HOSTS_MAX || dmt_voters_find(v, k.node))
		return false;
	v->voter[v->count++] = k;
	return true;
}

bool dmt_voters_read(struct dmt_reader *r, struct dmt_voters *v)
{
	__u64 *numbers[] = {
		&v->born, &v->began, &v->salvaged, &v->changes, &v->joint_at, &v->nosync_at,
		&v->durable,
	};
	size_t i, count, gaps;

	memset(v, 0, offsetof(struct dmt_voters, voter));
	for (i = 0; i < ARRAY_SIZE(numbers); i++)
		*numbers[i] = dmt_read(r, 8);
	v->flags = dmt_read(r, 4);
	v->hosts = dmt_read(r, 2);
	count = dmt_read(r, 2);
	gaps = dmt_read(r, 1);
	if (gaps > DMT_GAPS || v->began > NUMBER_MAX || v->changes > UINT32_MAX)
		return false;
	for (i = 0; i < gaps; i++) {
		v->gap[i].resumed = dmt_read(r, 8);
		v->gap[i].began = dmt_read(r, 8);
	}
	while (v->count < count && read_voter(r, v))
		;
	return !r->bad && v->count == count;
}
