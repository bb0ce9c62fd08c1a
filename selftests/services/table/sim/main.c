// SPDX-License-Identifier: GPL-2.0-only
/*
 * The main program of the keepers' simulator. Each schedule is derived from a seed.
 */
#include <stdlib.h>
#include <unistd.h>

#include "sim.h"

struct world w;

/* A failed check may have left a member with its locks held, so no member can be freed. */
static void abandon_members(void)
{
	for_each_member(m)
		m->phase = DOWN;
}

static bool fails(__u64 seed)
{
	if (setjmp(w.failed)) {
		abandon_members();
		printf("# replay with a trace: sim -t %llu\n", seed);
		return true;
	}
	schedule_run(seed);
	return false;
}

static bool cases_fail(void)
{
	if (setjmp(w.failed)) {
		abandon_members();
		return true;
	}
	cases_run();
	return false;
}

static void print_totals(const struct totals *t)
{
	printf("# %lu durable commits, %lu power cuts, %lu restores by a majority\n", t->durable,
	       t->cuts, t->restores);
	printf("# %lu tables had a majority at the end, and committed\n", t->comebacks);
	printf("# without a majority: %lu starts by the option wait, %lu salvages by all hosts\n",
	       t->forced, t->salvages);
	printf("# exempt: %lu restores relied on a hidden rollback; %lu of them lost commits\n",
	       t->rollbacks, t->rollback_losses);
	printf("# exempt: %lu tables with durable commits gave way to a stored table\n",
	       t->provisional);
	printf("# exempt: %lu pairs of epochs overlap, after a loss with the clock behind\n",
	       t->repeats);
	printf("# %lu files set aside\n", t->set_aside);
}

static int explain(void)
{
	printf("usage: sim [-n SCHEDULES] [-s FIRST_SEED] [-t SEED] [-q]\n%s",
	       "  -t  run one schedule with a trace\n"
	       "  -q  stop at the first failure\n");
	return 2;
}

int main(int argc, char **argv)
{
	__u64 first = 1, count = 1000, done, failed = 0, most = 10;
	bool bad;
	int opt;

	while ((opt = getopt(argc, argv, "n:s:t:q")) != -1) {
		if (opt == 'n')
			count = strtoull(optarg, NULL, 0);
		else if (opt == 's' || opt == 't')
			first = strtoull(optarg, NULL, 0);
		else if (opt == 'q')
			most = 1;
		else
			return explain();
		w.trace |= opt == 't';
	}
	printf("KTAP version 1\n1..2\n");
	bad = cases_fail();
	printf("%sok 1 directed cases\n", bad ? "not " : "");
	if (bad && most == 1)
		return 1;
	for (done = 0; done < (w.trace ? 1 : count) && failed < most; done++)
		failed += fails(first + done);
	print_totals(&w.totals);
	printf("%sok 2 %llu schedules, %llu violations\n", failed ? "not " : "", done, failed);
	printf("# Totals: pass:%d fail:%d xfail:0 xpass:0 skip:0 error:0\n", !bad + !failed,
	       bad + !!failed);
	return bad || failed;
}
