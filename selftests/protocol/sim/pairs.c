// SPDX-License-Identifier: GPL-2.0-only
/*
 * Schedules with a slow disk or an outage, and a second trouble. The timeouts are ringd's defaults.
 * The promises:
 *
 *  - A healthy host is never excluded.
 *  - Beside one slow disk, a crash or a drain pauses the healthy hosts for at most 2.2 s.
 *  - If the quorum needs slow disks, the view change waits for them, and ends.
 *  - An outage of the network causes no view change, unless a host has died in it.
 *  - A host that restarts during a view change does not make it wait for a timeout.
 */
#include "coordinator.h"
#include "sim.h"

#define SECOND		(1000 * MS)
#define STEP		(10 * MS)

/**
 * struct trial - one schedule
 * @healthy: the hosts that must stay in the view
 * @pause_max: for how long their ring may stand still
 * @ran_at: when it last ran
 * @first: the first of the hosts that get a trouble
 */
struct trial {
	struct world *w;
	u128 healthy;
	u64 pause_max;
	u64 ran_at;
	u16 first;
};

static bool is_running(const struct trial *t)
{
	const struct host *h;
	u128 needed = t->healthy;

	for (h = t->w->host; h < t->w->host + t->w->o.hosts; h++)
		if (t->healthy & HOST_BIT(h->no))
			needed |= host_members(h);
	return !(needed & ~world_running_hosts(t->w));
}

static void check(struct trial *t)
{
	struct world *w = t->w;
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		if (t->healthy & HOST_BIT(i) && t->healthy & ~host_members(&w->host[i]))
			sim_fail(w, "a healthy host is excluded", 0, "");

	if (is_running(t))
		t->ran_at = w->now;
	if (w->now - t->ran_at > t->pause_max)
		sim_fail(w, "the healthy hosts pause for too long", 0, "");
}

static void run_for(struct trial *t, u64 time)
{
	struct world *w = t->w;
	u64 end = w->now + time;

	while (!w->failed && w->now < end) {
		struct host *h = &w->host[below(w, w->o.hosts)];

		if (h->up && !below(w, 20))
			host_send(h);
		world_run_until(w, w->now + STEP);
		check(t);
	}
}

static struct host *nth(const struct trial *t, u16 n)
{
	return &t->w->host[(t->first + n) % t->w->o.hosts];
}

static void crash(struct trial *t, struct host *h, u64 silence)
{
	t->healthy &= ~HOST_BIT(h->no);
	faults_isolate(t->w, h->no, t->w->now + silence);
	host_crash(t->w, h->no, false);
}

/*
 * Slow disks
 */

/* A write has two fsyncs. */
static u64 slow_down(struct trial *t, u16 count)
{
	static const u32 fsync_ms[] = { 100, 290, 310, 450, 600, 2000, 10000 };
	u64 time = 2 * MS * fsync_ms[below(t->w, ARRAY_SIZE(fsync_ms))];

	while (count--) {
		nth(t, count)->write_time = time;
		sim_trace(t->w, "host %u: a write takes %llu ms", nth(t, count)->no + 1, time / MS);
	}
	return time;
}

static void expect_named(struct trial *t, const struct host *h, bool is_slow)
{
	const struct coordinator *c;
	u16 i;

	for (i = 0; i < t->w->o.hosts; i++) {
		c = daemon_coordinator(t->w, i);
		if (t->w->host[i].up && disk_is_slow(c, &c->known[h->no].r) != is_slow)
			sim_fail(t->w, "a host has a wrong verdict on a disk", i + 1, "");
	}
}

static void repair_disks(struct trial *t, u64 write_time)
{
	u16 i;

	sim_trace(t->w, "all disks are repaired");
	for (i = 0; i < t->w->o.hosts; i++)
		t->w->host[i].write_time = t->w->o.write_time;

	run_for(t, write_time * 9 / 8 + 5 * SECOND);
	expect_named(t, nth(t, 0), false);
	if (!coord_done(t->w))
		sim_fail(t->w, "a host whose disk has recovered does not return", 0, "");
}

static void one_slow_disk(struct trial *t)
{
	struct world *w = t->w;
	struct host *other = nth(t, 1 + below(w, w->o.hosts - 1));
	u64 time = slow_down(t, 1);

	t->pause_max = 2200 * MS;
	t->healthy &= ~HOST_BIT(other->no);
	if (time > SECOND / 4)
		t->healthy &= ~HOST_BIT(t->first);

	if (below(w, 2)) {
		daemon_drain(w, other->no);
		run_for(t, 2 * SECOND);
	}
	crash(t, other, below(w, 2) * 3 * SECOND);
	run_for(t, 3 * SECOND + below(w, 3 * SECOND));
	if (time > SLOW_WRITE_MS * MS)
		expect_named(t, nth(t, 0), true);

	faults_boot(w, other->no);
	run_for(t, 4 * SECOND + below(w, time));
	repair_disks(t, time);
}

/* The quorum needs one of the slow hosts, and is no faster without the others. */
static void many_slow_disks(struct trial *t)
{
	u16 hosts = t->w->o.hosts;
	u64 time = slow_down(t, below(t->w, 2) ? hosts : hosts / 2);

	t->pause_max = 2 * SECOND + 3 * time;
	crash(t, nth(t, hosts - 1), 0);
	run_for(t, t->pause_max + time + SECOND);
	repair_disks(t, time);
}

/* One disk is above the fixed limit, but not far slower than the others. */
static void uneven_disks(struct trial *t)
{
	u16 i;

	for (i = 0; i < t->w->o.hosts; i++)
		nth(t, i)->write_time = (i ? 300 : 700) * MS;

	t->pause_max = 3 * SECOND;
	crash(t, nth(t, 1), 0);
	run_for(t, 4 * SECOND);
	repair_disks(t, SECOND);
}

/*
 * Outages
 */

/* The ports of a switch do not return at the same moment. */
static void begin_outage(struct trial *t, u64 length)
{
	struct world *w = t->w;
	u64 spread = below(w, 2) ? MS : 400 * MS;
	u16 i;

	sim_trace(w, "the network fails for %llu ms", length / MS);
	for (i = 0; i < w->o.hosts; i++)
		faults_isolate(w, i, w->now + length + below(w, spread));
	t->pause_max = length + 3500 * MS;
}

static u64 some_length(struct world *w)
{
	return SECOND + below(w, below(w, 2) ? 2 * SECOND : 9 * SECOND);
}

static void outages(struct trial *t)
{
	struct world *w = t->w;
	u64 views = w->views, length = some_length(w);
	u16 i;

	for (i = 0; i < 3; i++) {
		begin_outage(t, some_length(w));
		run_for(t, t->pause_max + below(w, SECOND));
	}
	if (w->views != views)
		sim_fail(w, "an outage has caused a view change", 0, "");

	begin_outage(t, length);
	run_for(t, below(w, length));
	crash(t, nth(t, 0), 0);
	run_for(t, t->pause_max + SECOND);
}

static void silent_death(struct trial *t)
{
	t->pause_max = SECOND;
	crash(t, nth(t, 0), 2 * SECOND);
	run_for(t, 2 * SECOND);
}

/* The leader learns of the restart only after it has planned to keep that host. */
static void quick_restart(struct trial *t)
{
	struct world *w = t->w;
	u64 downtime = 50 * MS + below(w, 300 * MS);

	t->pause_max = downtime + SECOND;
	t->healthy &= ~HOST_BIT(nth(t, 1)->no);
	crash(t, nth(t, 0), downtime);
	daemon_drain(w, nth(t, 1)->no);
	run_for(t, downtime);

	faults_boot(w, t->first);
	run_for(t, 4 * SECOND);
}

void pairs_run(struct world *w)
{
	static void (*const kinds[])(struct trial *t) = {
		one_slow_disk, one_slow_disk, many_slow_disks, outages, silent_death,
		one_slow_disk, uneven_disks, many_slow_disks, outages, quick_restart,
	};
	struct trial t = { .w = w, .first = below(w, w->o.hosts) };

	w->quiet = true;
	w->fault_at = SIM_NEVER;
	w->delay = MS / 2;

	run_for(&t, 4 * SECOND + below(w, SECOND));
	t.healthy = first_hosts(w->o.hosts);
	kinds[w->o.seed % ARRAY_SIZE(kinds)](&t);
}
