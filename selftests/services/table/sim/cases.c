// SPDX-License-Identifier: GPL-2.0-only
/*
 * Directed cases, for faults that fewer than one in 10,000 schedules would show. The ring has the
 * hosts 0, 1 and 2.
 */
#include "sim.h"

#define BORN	100
#define ALL	0x7

#define expect(condition) \
	((void)((condition) || (fail("%s: expected %s", __func__, #condition), 0)))

static struct dmt_voters founded;

static struct dmt_bid file(int host, __u64 began, __u64 version, unsigned int voters)
{
	struct dmt_bid b = {
		.node = host, .flags = DMT_CREATES | DMT_KEEPS | DMT_DISK, .id = 1,
		.version = version, .floor = version, .voters = { .born = BORN, .began = began },
	};

	for (int h = 0; h < HOSTS; h++) {
		if (voters & BIT(h))
			dmt_voters_add(&b.voters, h, DMT_VOTES);
	}
	return b;
}

static enum dmt_recovery_action elect(const struct dmt_bid *bid, size_t count, __u64 now)
{
	const struct dmt_bid *bids[MEMBERS];
	struct dmt_ballot ballot = { bids, count, 3, 3, true };
	struct dmt_decision decision;

	for (size_t i = 0; i < count; i++)
		bids[i] = &bid[i];

	decision = dmt_recovery_decide(&ballot);
	if (decision.action >= DMT_CREATE)
		dmt_recovery_found(&ballot, &decision, now, &founded);
	return decision.action;
}

/* Host 2 may have stored the promised epoch, without a commit that hosts 0 and 1 wrote late. */
static void later_promise(void)
{
	struct dmt_bid b[] = { file(0, BORN, 110, ALL), file(1, BORN, 110, ALL) };

	expect(elect(b, 2, 1) == DMT_RESTORE && founded.flags & DMT_AGREED);
	b[1].floor = 200;
	expect(elect(b, 2, 1) == DMT_RESTORE && !(founded.flags & DMT_AGREED));
}

static void long_old_epoch(void)
{
	struct dmt_bid b[] = { file(0, BORN, 900, ALL), file(1, 200, 210, ALL) };

	expect(elect(b, 2, 1) == DMT_RESTORE && founded.gap[0].resumed == 210);
}

/* The file is from the time when host 0 was the only voter. */
static void old_voters(void)
{
	struct dmt_bid b = file(0, BORN, 110, BIT(0));

	b.flags |= DMT_OUTDATED;
	expect(elect(&b, 1, 1) == DMT_AWAIT_DISK);
}

/* The replica was cut off before the first keeper joined. */
static void stale_replica(void)
{
	struct dmt_bid replica = file(0, BORN, 105, 0), keeper = file(1, BORN, 110, ALL);

	replica.flags = 0;
	expect(elect(&replica, 1, 1000) == DMT_SALVAGE);
	expect(dmt_must_give_way(&keeper, 1, &founded));
}

/* Only host 2 has stored the first commit, which gave the table its ID. */
static void discarded_first_commit(void)
{
	struct dmt_bid b[] = { file(0, 200, 201, ALL), file(1, 200, 201, ALL),
			       file(2, BORN, 110, ALL) };
	struct dmt_bid other = file(0, 500, 510, BIT(0));

	b[0].id = 0;
	b[1].id = 0;
	other.voters.born = 500;
	expect(elect(b, 2, 1) == DMT_RESTORE && !dmt_must_give_way(&b[2], 0, &founded));
	expect(elect(b, 3, 1) == DMT_RESTORE && !dmt_must_give_way(&other, 0, &founded));
	/* A new table would give way to host 2 for ever. */
	b[0].flags |= DMT_OUTDATED;
	b[1] = (struct dmt_bid){ .node = 1, .flags = b[1].flags };
	expect(elect(b, 3, 1) == DMT_AWAIT_DISK);
}

/* Two partitions accept the loss, each with its clock behind. */
static void twin_salvages(void)
{
	struct dmt_bid b = file(0, BORN, 110, ALL);
	__u64 first;

	b.flags |= DMT_IMPATIENT;
	expect(elect(&b, 1, 1) == DMT_SALVAGE);
	first = founded.began;
	expect(first > 110 + SALVAGE_GAP);
	expect(elect(&b, 1, 2) == DMT_SALVAGE && founded.began != first);
}

/* Readers may see a restored commit that the keeper has stored, but has never reported. */
static void promise_covers_file(void)
{
	struct dmt_floor floor = { 109, BORN, 109 };
	struct dmt_bid b = file(0, BORN, 110, ALL);

	expect(!dmt_is_outdated(&floor, &b.voters, 109));
	floor = dmt_floor_promised(floor, &b.voters, 110, 200);
	expect(dmt_is_outdated(&floor, &b.voters, 109) && !dmt_is_outdated(&floor, &b.voters, 110));
}

/* A program has created a table before the only keeper of an older one was back. */
static void older_table_wins(void)
{
	struct dmt_bid old = file(0, BORN, 110, BIT(0)), new = file(1, 500, 510, BIT(1));

	new.voters.born = 500;
	expect(dmt_must_give_way(&old, 2, &new.voters));
}

/* Each host also runs a keeper of a newer table, which is empty. */
static void second_keepers(void)
{
	struct dmt_bid b[] = { file(0, BORN, 110, ALL), file(1, BORN, 110, ALL),
			       file(0, 500, 510, ALL), file(1, 500, 510, ALL) };

	for (int i = 2; i < 4; i++) {
		b[i].id = 0;
		b[i].voters.born = 500;
	}
	expect(elect(b, 4, 1) == DMT_RESTORE && founded.gap[0].resumed == 110);
}

static void nosync_waits_for_its_record(void)
{
	struct dmt_voters v = file(0, BORN, 110, BIT(0)).voters;
	struct dmt_voter keeper = { .flags = DMT_ASYNC, .stored = 111 };

	dmt_voters_join(&v, 110, &keeper, NULL, 3);
	expect(dmt_voters_visible(&v) < 110);
	dmt_voters_stored(&v, 110, BORN, &keeper);
	expect(dmt_voters_visible(&v) == ~0ULL);
}

/* The other keepers were not gone after all, and have restored the table without host 0. */
static void forced_out(void)
{
	struct dmt_bid alone = file(0, BORN, 120, ALL);
	struct dmt_bid b[] = { file(1, BORN, 110, ALL), file(2, BORN, 110, ALL) };

	dmt_voters_add(&alone.voters, 0, DMT_PRESENT);
	expect(!dmt_voters_forget(&alone.voters, 111, 1));
	expect(!dmt_voters_forget(&alone.voters, 111, 2));
	expect(elect(b, 2, 1000) == DMT_RESTORE && dmt_is_superseded(&alone, 1, 1001, &founded));
}

static struct dmt_bid under_record(struct dmt_bid b, __u64 reset_at, enum dmt_stage stage)
{
	dmt_bid_apply_record(&b, dmt_record_reach(reset_at << DMT_STAGE_BITS, stage));
	return b;
}

static struct dmt_bid empty_disk(int host)
{
	return (struct dmt_bid){ .node = host, .flags = DMT_CREATES | DMT_KEEPS | DMT_DISK };
}

/* One host that remembers the table is enough, and the option wait does not overrule it. */
static void remembered(void)
{
	struct dmt_bid program = { .node = 2, .flags = DMT_CREATES };
	struct dmt_bid b[] = { empty_disk(0), empty_disk(1), empty_disk(2) };

	expect(elect(b, 3, 1) == DMT_CREATE && elect(&program, 1, 1) == DMT_CREATE);
	b[0].flags |= DMT_IMPATIENT;
	b[2] = under_record(program, 0, DMT_STAGE_STORED);
	expect(elect(b, 3, 1) == DMT_AWAIT_REPAIR && elect(&b[2], 1, 1) == DMT_AWAIT_START);

	b[0] = under_record(program, 0, DMT_STAGE_CONFIGURED);
	expect(elect(b, 1, 1) == DMT_NO_TABLE);

	b[0] = file(0, BORN, 110, 0);
	b[0].flags = DMT_CREATES;
	b[0] = under_record(b[0], 0, DMT_STAGE_STORED);
	expect(elect(b, 1, 1) == DMT_AWAIT_START);

	/* Members of release 1.4 wait for a damaged file. */
	expect(under_record(empty_disk(0), 0, DMT_STAGE_STORED).flags & DMT_DAMAGED);
}

/* The founder's clock is behind that of the host of the reset. */
static void after_reset(void)
{
	struct dmt_bid old = file(0, BORN, 110, ALL), b[3];
	__u64 reset_at = 1ULL << 40;

	for (int h = 0; h < 3; h++)
		b[h] = under_record(file(h, BORN, 110, ALL), reset_at, DMT_STAGE_UNKEPT);
	expect(elect(b, 3, 1) == DMT_CREATE && founded.born > reset_at);

	old.voters.flags = DMT_CONFIRMED;
	expect(!dmt_must_give_way(&old, 0, &founded));
	expect(under_record(old, BORN, DMT_STAGE_UNKEPT).version == 110);
	expect(under_record(old, reset_at, DMT_STAGE_STORED).version == 110);
	expect(under_record(file(0, BORN, 110, 0), reset_at, DMT_STAGE_UNKEPT).version == 110);
}

void cases_run(void)
{
	later_promise();
	long_old_epoch();
	old_voters();
	stale_replica();
	discarded_first_commit();
	twin_salvages();
	promise_covers_file();
	older_table_wins();
	second_keepers();
	nosync_waits_for_its_record();
	forced_out();
	remembered();
	after_reset();
}
