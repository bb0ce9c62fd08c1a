// SPDX-License-Identifier: GPL-2.0-only
/*
 * The simulator's main program. Each schedule is derived from a seed. A failure is reported with
 * its seed, shrunk by removing kinds of faults, and can be replayed with a trace.
 */
#include <stdio.h>
#include <time.h>
#include <unistd.h>
#include "daemon.h"

static bool quick;	/* stop at the first failure, without shrinking */
static bool shipped;	/* use ringd's coordinators */
static bool has_key;	/* see struct sim_opts */
static bool majority;	/* the same */
static bool aimed;	/* the same */
static u8 releases;	/* the same */
static bool impaired;	/* the same */
static bool pairs;	/* the same */
static bool zones;	/* the same */
static bool counts_hops;	/* the same */
static u16 version = DMRING_WIRE_NEWEST;	/* the same */

/*
 * Mostly few hosts, where faults coincide sooner. Some faults need the majority of a larger ring.
 */
static u16 some_hosts(u64 *rnd)
{
	u64 r = next_random(rnd);

	return r % 32 ? 2 + r / 32 % 4 : 6 + r / 32 % 4;
}

/* Few schedules of a large ring fit into a run, so each gets many faults, and the orders rotate. */
static void adapt_to_large_ring(struct sim_opts *o)
{
	o->log = SIM_LARGE_LOG;
	o->order = o->seed % 3;
	o->length = 500 * MS;
	o->fresh = false;
	o->parts = false;
	o->lingers = false;
	o->f.disks = 0;
	/* ringd takes many seconds here, and heartbeats would use most of the CPU time. */
	if (o->shipped)
		o->dead_ms = 1000;

	o->f.cuts += 4;
	o->f.crashes += 4;
	o->f.blocks++;
	o->f.freezes++;
	o->f.readers++;
	o->f.deaths++;
	/* A lost disk would turn off the checks for split brain. */
	o->f.wipes = 0;
}

/* The impaired host is the only fault, and the timeouts are ringd's own. */
static struct sim_opts impaired_options(u64 seed, u16 hosts)
{
	static const u16 sizes[] = { 3, 3, 4, 5, 5, 8 };
	struct sim_opts o = {
		.seed = seed, .log = SIM_LOG, .dead_ms = DMRING_DEFAULT_DEAD_MS, .version = version,
		.shipped = true, .fresh = true, .impaired = true, .pairs = pairs, .zones = zones,
		.write_time = MS,
	};
	u64 rnd = ~seed;

	o.hosts = hosts ?: sizes[next_random(&rnd) % ARRAY_SIZE(sizes)];
	if (pairs)
		o.hosts = hosts ?: 5;
	o.order = next_random(&rnd) % 3;
	o.majority = next_random(&rnd) % 3;
	o.excludes_slow = o.majority && next_random(&rnd) % 2;
	return o;
}

static struct sim_opts aimed_options(u64 seed, u16 hosts)
{
	static const u16 sizes[] = { 3, 3, 3, 3, 3, 5, 5, 5, 5, 5, 5, 5, 2, 4, 4, 7 };
	struct sim_opts o = {
		.seed = seed, .log = SIM_LOG, .dead_ms = 100, .version = version, .shipped = true,
		.aimed = true, .releases = releases, .has_key = has_key,
	};
	u64 rnd = ~seed * 0x5851f42d4c957f2dULL;

	o.hosts = hosts ?: sizes[next_random(&rnd) % ARRAY_SIZE(sizes)];
	o.order = next_random(&rnd) % 3;
	o.majority = next_random(&rnd) % 4 || majority;
	o.fresh = !(next_random(&rnd) % 16);
	o.lingers = !(next_random(&rnd) % 128);
	o.write_time = 1 + next_random(&rnd) % (4 * MS);
	o.f.disks = !(next_random(&rnd) % 8);
	o.f.late = next_random(&rnd) % 2 * (next_random(&rnd) % 30);
	return o;
}

static struct sim_opts hops_options(u64 seed, u16 hosts)
{
	return (struct sim_opts){
		.seed = seed, .log = SIM_LARGE_LOG, .dead_ms = DMRING_DEFAULT_DEAD_MS,
		.hosts = hosts ?: 2 + seed / 3 % 8, .order = seed % 3, .version = version,
		.counts_hops = true,
	};
}

static struct sim_opts random_options(u64 seed, u16 hosts)
{
	u64 rnd = seed * 0x5851f42d4c957f2dULL + 1;
	struct sim_opts o = {
		.seed = seed,
		.hosts = hosts ?: some_hosts(&rnd),
		.log = SIM_LOG,
		.dead_ms = 100,
		.order = next_random(&rnd) % 3,
		.length = (50 + next_random(&rnd) % 150) * MS,
	};

	o.f.cuts = next_random(&rnd) % 2 * (next_random(&rnd) % 8);
	o.f.blocks = next_random(&rnd) % 2 * (next_random(&rnd) % 4);
	o.f.splits = next_random(&rnd) % 2 * (next_random(&rnd) % 3);
	o.f.crashes = next_random(&rnd) % 2 * (next_random(&rnd) % 6);
	o.f.freezes = next_random(&rnd) % 3 ? 0 : next_random(&rnd) % 3;
	o.f.readers = next_random(&rnd) % 3 ? 0 : next_random(&rnd) % 4;
	o.f.deaths = next_random(&rnd) % 2 * (next_random(&rnd) % 5);
	o.f.late = next_random(&rnd) % 3 ? 0 : next_random(&rnd) % 30;
	o.f.departs = next_random(&rnd) % 2 * (next_random(&rnd) % 150);
	o.f.lazy = next_random(&rnd) % 2 * (next_random(&rnd) % 4);
	o.shipped = shipped;
	o.has_key = has_key;
	o.version = version;
	o.fresh = shipped && next_random(&rnd) % 2;
	if (shipped) {
		o.length *= 2;
		o.parts = o.order == DMRING_ORDER_FIFO && !(next_random(&rnd) % 4);
		o.f.splits *= 2;
		o.f.crashes *= 2;
	}
	o.f.wipes = next_random(&rnd) % 4 ? 0 : (o.hosts - 1) / 2;
	o.lingers = shipped && !(next_random(&rnd) % 64);
	o.majority = majority;
	if (majority) {
		o.parts = false;
		o.length *= 1 + next_random(&rnd) % 3;
		o.f.drains = next_random(&rnd) % 4 ? 0 : next_random(&rnd) % 6;
		o.f.edits = next_random(&rnd) % 4 ? 0 : next_random(&rnd) % 8;
	}
	if (shipped) {
		o.write_time = 1 + next_random(&rnd) % (2 * MS);
		o.f.disks = next_random(&rnd) % 8 ? 0 : next_random(&rnd) % 6;
	}
	o.releases = releases;
	if (releases == RELEASES_MIXED)
		o.f.upgrades = next_random(&rnd) % 6;
	if (o.hosts > SIM_FEW_HOSTS)
		adapt_to_large_ring(&o);
	return o;
}

/* Derive a schedule's options from its seed. */
static struct sim_opts options(u64 seed, u16 hosts)
{
	if (aimed)
		return aimed_options(seed, hosts);
	if (impaired)
		return impaired_options(seed, hosts);

	return counts_hops ? hops_options(seed, hosts) : random_options(seed, hosts);
}

static void describe(const struct sim_opts *o)
{
	static const char *const orders[] = { "fifo", "total", "safe" };

	if (o->aimed) {
		printf("# seed %llu: %u hosts, order %s, quorum %s\n", o->seed, o->hosts,
		       orders[o->order], o->majority ? "majority" : "dynamic");
		return;
	}

	printf("# seed %llu: %u hosts, order %s, %llu ms; %s cuts %u blocks %u splits %u crashes %u freezes %u readers %u deaths %u late %u departs %u lazy %u drains %u edits %u disks %u upgrades %u wipes %u\n",
	       o->seed, o->hosts, orders[o->order], o->length / MS,
	       !o->shipped ? "" : o->parts ? "partition continue;" :
	       o->fresh ? "not yet formed;" : "formed;",
	       o->f.cuts, o->f.blocks,
	       o->f.splits, o->f.crashes, o->f.freezes, o->f.readers, o->f.deaths, o->f.late,
	       o->f.departs, o->f.lazy, o->f.drains, o->f.edits, o->f.disks,
	       o->f.upgrades, o->f.wipes);
}

/* Remove kinds of faults and shorten the schedule while it still fails. */
static void shrink(struct world *w, struct sim_opts *o)
{
	u32 *kinds[] = { &o->f.cuts, &o->f.blocks, &o->f.splits, &o->f.crashes, &o->f.freezes,
			 &o->f.readers, &o->f.deaths, &o->f.late, &o->f.departs, &o->f.lazy,
			 &o->f.drains, &o->f.edits, &o->f.disks, &o->f.upgrades };
	struct sim_opts best = *o;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(kinds); i++) {
		u32 was = *kinds[i];

		*kinds[i] = 0;
		if (was && world_run(w, o))
			best = *o;
		*o = best;
	}
	while (o->length > 20 * MS) {
		o->length /= 2;
		if (!world_run(w, o))
			break;
		best = *o;
	}
	*o = best;
}

/* Run one schedule. On failure, report it and return true. */
static bool try(struct world *w, struct sim_opts *o)
{
	const char *error;

	if (o->trace || o->hosts > SIM_FEW_HOSTS)
		describe(o);
	error = world_run(w, o);
	if (!error)
		return false;
	printf("# %s\n", error);
	if (o->hosts > SIM_FEW_HOSTS || o->aimed || o->impaired || o->counts_hops) {
		printf("# replay with a trace: add -t %llu\n", o->seed);
	} else if (!o->trace && !quick) {
		shrink(w, o);
		printf("# replay with a trace: add -t %llu; this smaller schedule also fails:\n",
		       o->seed);
	}
	describe(o);
	return true;
}

static double seconds(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static int usage(void)
{
	printf("usage: sim [-n SCHEDULES] [-s FIRST_SEED] [-h HOSTS] [-t SEED] [-p VERSION] [-vqrmuaxoi2zl]\n%s",
	       "  -h  at most 128; a schedule with more than 16 hosts is slow\n"
	       "  -t  run one schedule with a trace\n"
	       "  -v  include messages in the trace\n"
	       "  -q  stop at the first failure, without shrinking\n"
	       "  -p  the newest protocol version of the hosts, 9 or 10\n"
	       "  -a  faults between the steps of ringd's view changes\n"
	       "  -x  with -a or -r: some hosts run the last release, and hosts change their release\n"
	       "  -o  with -a or -r: all hosts run the last release\n"
	       "  -i  one lossy, slow or stalling host, with ringd and its default timeouts\n"
	       "  -2  with -i: a slow disk or an outage instead, and a second trouble\n"
	       "  -z  with -i -2: a partial partition instead, in a ring and its follower\n"
	       "  -l  no faults; count the link delays of single messages\n"
	       "  -r  use ringd's coordinators\n"
	       "  -m  with -r: quorum majority, drained hosts and edited files\n"
	       "  -u  with -r: the links are authenticated\n");
	return 2;
}

int main(int argc, char **argv)
{
	u64 first = 1, count = 1000, trace = 0, i, failed = 0, most = 5;
	struct world *w = world_new();
	double begin = seconds();
	bool messages_too = false;
	u16 hosts = 0;
	int opt;

	while ((opt = getopt(argc, argv, "n:s:t:h:p:vqrmuaxoi2zl")) != -1) {
		if (opt == 'n')
			count = strtoull(optarg, NULL, 0);
		else if (opt == 's')
			first = strtoull(optarg, NULL, 0);
		else if (opt == 't')
			trace = strtoull(optarg, NULL, 0);
		else if (opt == 'v')
			messages_too = true;
		else if (opt == 'q')
			quick = true;
		else if (opt == 'r')
			shipped = true;
		else if (opt == 'a')
			aimed = true;
		else if (opt == 'x')
			releases = RELEASES_MIXED;
		else if (opt == 'o')
			releases = RELEASES_OLD;
		else if (opt == 'i')
			impaired = true;
		else if (opt == '2')
			pairs = true;
		else if (opt == 'z')
			zones = true;
		else if (opt == 'l')
			counts_hops = true;
		else if (opt == 'm')
			majority = true;
		else if (opt == 'u')
			has_key = true;
		else if (opt == 'p')
			version = atoi(optarg);
		else if (opt == 'h')
			hosts = atoi(optarg);
		else
			return usage();
	}
	if (hosts > (aimed ? SIM_FEW_HOSTS : SIM_HOSTS) || (releases && !aimed && !shipped))
		return usage();
	if (quick)
		most = 1;
	if (trace) {
		first = trace;
		count = 1;
	}
	if (version < DMRING_WIRE_OLDEST || version > DMRING_WIRE_NEWEST)
		return usage();

	printf("KTAP version 1\n1..1\n");
	if (releases && !&released_ringd) {
		printf("ok 1 # SKIP the last release is not in the git history of this tree\n");
		return 0;
	}

	for (i = first; i < first + count && failed < most; i++) {
		struct sim_opts o = options(i, hosts);

		o.trace = trace;
		o.messages = messages_too;
		failed += try(w, &o);
	}
	printf("# %llu messages, %llu views installed, %llu steps; %.0f schedules a second\n",
	       w->messages, w->views, w->steps, (i - first) / (seconds() - begin));
	if (shipped || aimed)
		printf("# views settled at most %.0f ms after the last fault\n", w->slowest / 1e6);
	if (majority || aimed)
		printf("# a connected majority had a running view after at most %.0f ms\n",
		       w->longest_stall / 1e6);
	if (releases == RELEASES_MIXED)
		printf("# %llu stalls of the last release ended with its upgrade\n", w->rescues);
	printf("# requests: %llu ended with a reply, %llu without\n", w->replies, w->ends);
	printf("# channels: %llu records arrived on a direct link, %llu were relayed\n", w->direct,
	       w->relayed);
	printf("# queues of channels: %llu have grown, %llu have shrunk\n", w->grown, w->shrunk);
	printf("# %llu records arrived first as an express copy\n", w->copies);
	printf("# subscribers read %llu messages\n", w->topic_reads);
	printf("# readers lacked %llu messages, and were told of %llu gaps\n", w->gaps.missed,
	       w->gaps.reported);
	printf("%sok 1 %llu schedules, %llu violations\n", failed ? "not " : "", i - first, failed);
	printf("# Totals: pass:%d fail:%d xfail:0 xpass:0 skip:0 error:0\n", !failed, !!failed);
	world_free(w);
	return !!failed;
}
