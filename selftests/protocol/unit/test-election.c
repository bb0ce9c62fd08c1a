// SPDX-License-Identifier: GPL-2.0-only
/* Exhaustive tests of the election rules for small groups. */
#include "election.h"
#include "unit.h"

#define KINDS	32U	/* variants of a member: five bits */

/* Build the ballot of member @id from five bits. */
static struct dmring_ballot kind(u32 bits, u32 id)
{
	return (struct dmring_ballot){
		.willing = bits & 1,
		.weight = bits & 2 ? 700 : 100,
		.served = bits & 4 ? 2000 : 1000,
		.since = bits & 8 ? 20 : 10,
		/* so that age and ID are independent */
		.id = bits & 16 ? 100 - id : id,
	};
}

/* Reference implementation of the rule as one number: the largest wins; 0 is unwilling. */
static u64 rank(const struct dmring_ballot *b)
{
	if (!b->willing)
		return 0;
	return (u64)b->weight << 48 | (u64)(4095 - b->served) << 32 |
	       (u64)(4095 - b->since) << 16 | (1000 - b->id);
}

TEST(election_every_ballot_word)
{
	struct dmring_ballot b;
	u32 bit, w;

	for (w = 0; w <= DMRING_BALLOT_WEIGHT; w++) {
		bool ok = w <= DMRING_WEIGHT_MAX;

		CHECK(dmring_ballot_read(w | DMRING_BALLOT_WILLING, &b) == ok);
		CHECK(b.willing == ok && b.weight == (ok ? w : 0));
		CHECK(dmring_ballot_read(w, &b) == ok && !b.willing);
	}
	for (bit = 17; bit < 64; bit++) {
		CHECK(!dmring_ballot_read(1ULL << bit | DMRING_BALLOT_WILLING | 100, &b));
		CHECK(!b.willing && !b.weight);
	}
}

TEST(election_any_two_ballots)
{
	u32 i, k;

	for (i = 0; i < KINDS; i++) {
		struct dmring_ballot a = kind(i, 1);

		CHECK(dmring_ballot_beats(&a, NULL) == a.willing);
		CHECK(!dmring_ballot_beats(&a, &a) || !a.willing);
		for (k = 0; k < KINDS; k++) {
			struct dmring_ballot b = kind(k, 2);

			CHECK(dmring_ballot_beats(&a, &b) == (rank(&a) > rank(&b)));
		}
	}
}

static u64 word(const struct dmring_ballot *b)
{
	return b->weight | (b->willing ? DMRING_BALLOT_WILLING : 0);
}

/* Count as the kernel does: in any order, and inspect a process only if it could win. */
static struct dmring_votes counted(const struct dmring_ballot *b,
				   const enum dmring_run_state *state, u32 n, u32 from)
{
	struct dmring_votes c = { };
	const struct dmring_ballot *top = &c.best[DMRING_RUNNING];
	u32 i, k;

	for (i = 0; i < n; i++) {
		k = (from + i) % n;
		if (top->willing &&
		    !dmring_ballot_may_beat(word(&b[k]), b[k].served, b[k].since, top))
			continue;
		if (dmring_votes_wants(&c, &b[k]))
			dmring_votes_add(&c, &b[k], state[k]);
	}
	return c;
}

/* The best candidate in state @which, or NULL */
static const struct dmring_ballot *best_of(const struct dmring_ballot *b,
					   const enum dmring_run_state *state, u32 n,
					   enum dmring_run_state which)
{
	const struct dmring_ballot *best = NULL;
	u32 i;

	for (i = 0; i < n; i++)
		if (state[i] == which && b[i].willing && (!best || rank(&b[i]) > rank(best)))
			best = &b[i];
	return best;
}

/* Every counting order must produce the reference winner. */
static void check_count(const struct dmring_ballot *b, const enum dmring_run_state *state, u32 n)
{
	const struct dmring_ballot *runs = best_of(b, state, n, DMRING_RUNNING);
	const struct dmring_ballot *best = runs ?: best_of(b, state, n, DMRING_STOPPED);
	u32 from;

	for (from = 0; from < n; from++) {
		struct dmring_votes c = counted(b, state, n, from);
		const struct dmring_ballot *winner = dmring_votes_winner(&c);

		CHECK(!winner == !best && (!best || winner->id == best->id));
		/* These terms end only if a running candidate exists. */
		CHECK(dmring_term_ends(DMRING_TERM_ROTATED, &c) == !!runs);
		CHECK(dmring_term_ends(DMRING_TERM_STOPPED, &c) == !!runs);
		CHECK(dmring_term_ends(DMRING_TERM_RESIGNED, &c) == !!runs);
		CHECK(dmring_term_ends(DMRING_TERM_LEFT, &c));
		CHECK(dmring_term_ends(DMRING_TERM_UNWILLING, &c));
		CHECK(dmring_term_ends(DMRING_TERM_ELECTED, &c));
		CHECK(dmring_term_ends(DMRING_TERM_VACANT, &c));
	}
}

TEST_SLOW(election_every_group_of_up_to_four_in_any_order)
{
	const enum dmring_run_state state[4] = { };
	u32 all, i;

	for (all = 0; all < KINDS * KINDS * KINDS * KINDS; all++) {
		struct dmring_ballot b[4];

		for (i = 0; i < 4; i++)
			b[i] = kind((all >> (5 * i)) % KINDS, i);
		check_count(b, state, 1 + all % 4);
	}
}

#define VARIANTS	(8U * 3)	/* willing, weight and time served, in each process state */

TEST_SLOW(election_groups_of_up_to_four_in_every_process_state)
{
	u32 all, i, rest;

	for (all = 0; all < VARIANTS * VARIANTS * VARIANTS * VARIANTS; all++) {
		enum dmring_run_state state[4];
		struct dmring_ballot b[4];

		for (i = 0, rest = all; i < 4; i++, rest /= VARIANTS) {
			b[i] = kind(rest % 8, i);
			state[i] = rest % VARIANTS / 8;
		}
		for (i = 1; i <= 4; i++)
			check_count(b, state, i);
	}
}

/* A proxy that caused the election is not a candidate in it. */
TEST(election_when_the_proxy_may_be_re_elected)
{
	CHECK(dmring_term_renewable(DMRING_TERM_ROTATED));
	CHECK(dmring_term_renewable(DMRING_TERM_ELECTED));
	CHECK(!dmring_term_renewable(DMRING_TERM_STOPPED));
	CHECK(!dmring_term_renewable(DMRING_TERM_UNWILLING));
	CHECK(!dmring_term_renewable(DMRING_TERM_RESIGNED));
	CHECK(!dmring_term_renewable(DMRING_TERM_LEFT));
}

#define MS	DMRING_NS_PER_MS

static struct dmring_term_state current_term(void)
{
	return (struct dmring_term_state){
		.occupied = true, .willing = true, .since = 1000 * MS,
		.stopped = DMRING_NEVER, .timeout = 400 * MS, .rotate = DMRING_NEVER,
	};
}

TEST(election_when_an_election_is_held)
{
	struct dmring_term_state o = current_term();
	u64 next;

	CHECK(!dmring_term_check(&o, 5000 * MS, &next) && next == 5100 * MS);
	o.willing = false;
	CHECK(dmring_term_check(&o, 5000 * MS, &next) == DMRING_TERM_UNWILLING);
	o.occupied = false;
	CHECK(dmring_term_check(&o, 5000 * MS, &next) == DMRING_TERM_VACANT);
	CHECK(next == (5000 + DMRING_BALLOT_LOOK_MS) * MS);
	o = current_term();
	o.timeout = 60000 * MS;
	CHECK(!dmring_term_check(&o, 5000 * MS, &next));
	CHECK(next == (5000 + DMRING_BALLOT_LOOK_MS) * MS);
	o.timeout = 10 * MS;
	CHECK(!dmring_term_check(&o, 5000 * MS, &next) && next > 5002 * MS && next < 5003 * MS);
	o.timeout = 1 * MS;
	CHECK(!dmring_term_check(&o, 5000 * MS, &next) && next == 5001 * MS);
}

/* Around both deadlines: the term never ends early, and the next check is on time. */
TEST(election_exact_deadlines)
{
	struct dmring_term_state o = current_term();
	long long d;
	u64 next;

	for (d = -3; d <= 3; d++) {
		o = current_term();
		o.stopped = 3000 * MS;
		CHECK(dmring_term_check(&o, 3400 * MS + d, &next) ==
		      (d < 0 ? 0 : DMRING_TERM_STOPPED));
		CHECK(d >= 0 || next == 3400 * MS);
		o.stopped = DMRING_NEVER;
		o.rotate = 2000 * MS;
		CHECK(dmring_term_check(&o, 3000 * MS + d, &next) ==
		      (d < 0 ? 0 : DMRING_TERM_ROTATED));
		CHECK(d >= 0 || next == 3000 * MS);
		/* A stop takes precedence over rotation, so members learn the real reason. */
		o.stopped = 2600 * MS;
		CHECK(dmring_term_check(&o, 3000 * MS + d, &next) ==
		      (d < 0 ? 0 : DMRING_TERM_STOPPED));
	}
	o = current_term();
	o.stopped = DMRING_NEVER - 1;
	o.rotate = DMRING_NEVER - 1;
	CHECK(!dmring_term_check(&o, 5000 * MS, &next));
}
