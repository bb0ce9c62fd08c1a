// SPDX-License-Identifier: GPL-2.0-only
/*
 * Schedules in which the path between two zones fails, while the other hosts reach both. In some,
 * the whole network fails instead. Meanwhile a host leaves or restarts, and a disk may be slow.
 * The hosts have a base ring and a follower, and each ring is a world of its own. The timeouts are
 * ringd's defaults.
 *
 * The winners are the hosts without a trouble that the base ring has kept in the end. If they are a
 * majority, the promises are:
 *
 *  - Neither ring has excluded a winner.
 *  - No winner has waited for more than PAUSE_MAX in either ring.
 *
 * If the quorum needs a slow disk, that takes longer. Both rings still end up on the same side.
 *
 * Other schedules have no second trouble, but more kinds of cuts, and all disks take up to
 * ORDINARY_WRITE. No winner may then lose its quorum lease in either ring.
 */
#include "coordinator.h"
#include "sim.h"

#define SECOND		(1000 * MS)
#define STEP		(5 * MS)
#define PAUSE_MAX	(4 * SECOND)
#define REST_TIME	(9 * SECOND)	/* until a resting follower relies on its base ring */
#define CUT_TIME	(12 * SECOND)
#define ORDINARY_WRITE	(600 * MS)	/* two calls of fsync() */

enum { BASE, FOLLOWER, RINGS };

enum cut { CUT_BOTH_WAYS, CUT_ONE_WAY, CUT_LINKS, CUT_PARTITION, CUT_KINDS };

/**
 * struct ring - what the hosts have experienced in one ring
 * @ran_at: when the view of each host last ran
 * @pause: the longest time for which it did not
 * @excluded: the hosts that were missing from a view
 * @expired: the hosts that were without a quorum lease
 */
struct ring {
	struct world *w;
	u64 ran_at[SIM_HOSTS];
	u64 pause[SIM_HOSTS];
	u128 excluded;
	u128 expired;
};

/**
 * struct trial - one schedule
 * @w: the world of the base ring
 * @victim: the host with the second trouble
 * @troubled: that host, and the one with a slow disk
 * @cut_at: when the network fails
 * @cut: how the path between the zones fails
 * @outage: for how long all of it fails, or 0 if only the path between two zones does
 */
struct trial {
	struct world *w;
	struct ring ring[RINGS];
	u16 victim;
	u128 troubled;
	u64 cut_at;
	enum cut cut;
	u64 outage;
};

#define for_each_ring(r, t)	for (r = (t)->ring; r < (t)->ring + RINGS; r++)

/*
 * Observations
 */

static u128 latest_members(const struct world *w)
{
	const struct host *h, *latest = w->host;

	for (h = w->host; h < w->host + w->o.hosts; h++)
		if (h->core.view.number > latest->core.view.number)
			latest = h;
	return host_members(latest);
}

static void observe(struct ring *r)
{
	const struct world *w = r->w;
	u128 running = world_running_hosts(w);
	u16 i;

	r->excluded |= ~latest_members(w);
	for (i = 0; i < w->o.hosts; i++) {
		r->pause[i] = max(r->pause[i], w->now - (r->ran_at[i] ?: w->now));
		if (!(host_members(&w->host[i]) & ~running) || blocked(w, i, i))
			r->ran_at[i] = w->now;
		if (dmring_quorum_is_lost(w->host[i].core.lease.changes))
			r->expired |= HOST_BIT(i);
	}
}

/* A view may run with both ends of a failed path, as long as they are not neighbours. */
static u128 find_winners(const struct trial *t)
{
	u128 kept = latest_members(t->w) & ~t->troubled, winners = kept;
	u16 a, b;

	if (t->outage)
		return first_hosts(t->w->o.hosts) & ~t->troubled;

	/* If the winning side loses a host, the quorum may need the other side. */
	if (t->troubled & t->ring[BASE].excluded)
		winners &= ~t->ring[BASE].excluded;

	for (a = 0; a < t->w->o.hosts; a++)
		for (b = 0; b < t->w->o.hosts; b++)
			if (kept & HOST_BIT(b) && blocked(t->w, a, b))
				winners &= ~HOST_BIT(a);
	return winners;
}

static void check(const struct trial *t, const struct ring *r, u128 winners)
{
	const char *name = r->w == t->w ? "base ring" : "follower";
	u16 i;

	for (i = 0; i < t->w->o.hosts; i++) {
		if (!(winners & HOST_BIT(i)))
			continue;

		if (r->excluded & HOST_BIT(i))
			sim_fail(t->w, "a winner was excluded", i + 1, name);
		if (r->pause[i] > PAUSE_MAX)
			sim_fail(t->w, "a winner pauses for too long", i + 1, name);
	}
}

static void check_sides(const struct trial *t)
{
	u128 base = latest_members(t->w), follower = latest_members(t->ring[FOLLOWER].w);
	u16 a, b;

	/* A drained host is only in a ring that needs it for the quorum. */
	if (daemon_coordinator(t->w, t->victim)->leaves)
		base &= ~HOST_BIT(t->victim) | follower;

	for (a = 0; a < t->w->o.hosts; a++)
		for (b = 0; b < t->w->o.hosts; b++)
			if (base & ~follower & HOST_BIT(a) && follower & ~base & HOST_BIT(b) &&
			    blocked(t->w, a, b))
				sim_fail(t->w, "the rings are on different sides", b + 1, "");
}

/* This also holds if the winners are no majority, unless a disk needs seconds for each write. */
static void check_progress(const struct trial *t)
{
	const struct ring *base = &t->ring[BASE], *follower = &t->ring[FOLLOWER];
	u128 kept = latest_members(base->w) & latest_members(follower->w) & ~t->troubled;
	u16 i;

	for (i = 0; i < t->w->o.hosts; i++)
		if (t->w->host[i].write_time > SECOND)
			return;

	for (i = 0; i < t->w->o.hosts; i++)
		if (kept & HOST_BIT(i) && base->ran_at[i] > follower->ran_at[i] + 2 * PAUSE_MAX)
			sim_fail(t->w, "the follower stands still beside its base ring", i + 1, "");
}

/*
 * The network
 */

static void cut_pair(struct world *w, u16 a, u16 b, enum cut cut)
{
	sim_trace(w, "the path between hosts %u and %u fails%s", a + 1, b + 1,
		  cut == CUT_ONE_WAY ? " one way" : cut == CUT_LINKS ? " for links" : "");
	faults_cut_path(w, a, b, w->now + CUT_TIME);

	if (cut == CUT_ONE_WAY)
		w->blocked[b][a] = 0;
	if (cut == CUT_ONE_WAY || cut == CUT_LINKS)
		w->muted[b][a] = 0;
	if (cut == CUT_LINKS)
		w->muted[a][b] = 0;
}

static void shuffle(struct world *w, u16 *order)
{
	u16 i, other;

	for (i = 0; i < w->o.hosts; i++) {
		other = below(w, i + 1);
		order[i] = order[other];
		order[other] = i;
	}
}

static void cut_zones(struct trial *t)
{
	u16 hosts = t->w->o.hosts, order[SIM_HOSTS] = { 0 }, a, b;
	u16 left = 1 + below(t->w, hosts / 2), right = 1 + below(t->w, hosts / 2);
	struct ring *r;

	if (t->cut == CUT_PARTITION)
		right = hosts - left;

	shuffle(t->w, order);
	for_each_ring(r, t)
		for (a = 0; a < left; a++)
			for (b = max_t(u16, left, hosts - right); b < hosts; b++)
				cut_pair(r->w, order[a], order[b], t->cut);
}

static void cut_all(struct trial *t)
{
	struct ring *r;
	u16 i;

	sim_trace(t->w, "the network fails for %llu ms", t->outage / MS);
	for_each_ring(r, t)
		for (i = 0; i < t->w->o.hosts; i++)
			faults_isolate(r->w, i, r->w->now + t->outage);
}

static void step(struct trial *t)
{
	u64 end = t->w->now + STEP;
	struct ring *r;

	if (t->w->now < t->cut_at && t->cut_at <= end) {
		if (t->outage)
			cut_all(t);
		else
			cut_zones(t);
	}

	for_each_ring(r, t) {
		struct host *h = &r->w->host[below(r->w, r->w->o.hosts)];

		if (h->up && !below(r->w, 20))
			host_send(h);
		world_run_until(r->w, end);
		if (t->cut_at)
			observe(r);
	}
}

static void run_for(struct trial *t, u64 time)
{
	u64 steps = time / STEP;

	while (steps--)
		step(t);
}

/*
 * Second troubles
 */

static void drain(struct trial *t)
{
	struct ring *r;

	for_each_ring(r, t)
		daemon_drain(r->w, t->victim);
}

static void crash(struct trial *t)
{
	u64 silence = below(t->w, 2) * 300 * MS;
	struct ring *r;

	for_each_ring(r, t) {
		faults_isolate(r->w, t->victim, r->w->now + silence);
		host_crash(r->w, t->victim, false);
	}
}

static void reboot(struct trial *t)
{
	struct ring *r;

	crash(t);
	run_for(t, 300 * MS + below(t->w, 3 * SECOND));
	for_each_ring(r, t)
		faults_boot(r->w, t->victim);
}

static void drain_and_reboot(struct trial *t)
{
	drain(t);
	run_for(t, below(t->w, 2 * SECOND));
	reboot(t);
}

/* The host keeps running until the others have reloaded their files. */
static void remove_host(struct trial *t)
{
	struct ring *r;
	u16 i;

	drain(t);
	for (i = 0; i < t->w->o.hosts; i++) {
		for_each_ring(r, t) {
			r->w->configured &= ~HOST_BIT(t->victim);
			if (i != t->victim)
				daemon_reload(r->w, i);
		}
		run_for(t, below(t->w, 500 * MS));
	}
	crash(t);
}

static void slow_down_disk(struct trial *t)
{
	u64 time = (below(t->w, 2) ? 700 : 4000) * MS;
	u16 no = below(t->w, t->w->o.hosts);
	struct ring *r;

	sim_trace(t->w, "host %u: a write takes %llu ms", no + 1, time / MS);
	t->troubled |= HOST_BIT(no);
	for_each_ring(r, t)
		r->w->host[no].write_time = time;
}

static void try_troubles(struct trial *t)
{
	static void (*const kinds[])(struct trial *t) = {
		NULL, drain, crash, reboot, drain_and_reboot, remove_host,
	};
	struct world *w = t->w;
	u32 kind = w->o.seed % ARRAY_SIZE(kinds);
	struct ring *r;
	u128 winners;

	t->cut_at = w->now + 3 * SECOND;
	t->outage = below(w, 3) ? 0 : SECOND + below(w, 2 * SECOND);
	if (!below(w, 3))
		slow_down_disk(t);

	run_for(t, below(w, 6 * SECOND));
	if (kinds[kind]) {
		t->troubled |= HOST_BIT(t->victim);
		kinds[kind](t);
	}
	run_for(t, t->cut_at + CUT_TIME - 2 * STEP - w->now);

	check_sides(t);
	check_progress(t);
	winners = find_winners(t);
	if (2 * count_hosts(winners) > w->o.hosts)
		for_each_ring(r, t)
			check(t, r, winners);
}

/*
 * Ordinary disks
 */

/* The disks are alike or differ, and ringd has not seen their speed yet. */
static void load_disks(struct trial *t)
{
	/* A write has a jitter of an eighth. */
	u64 longest = ORDINARY_WRITE * 8 / 9, time;
	bool are_alike = below(t->w, 2);
	struct ring *r;
	u16 i;

	for (i = 0; i < t->w->o.hosts; i++) {
		time = are_alike ? longest : 1 + below(t->w, longest);
		sim_trace(t->w, "host %u: a write takes %llu ms", i + 1, time / MS);
		for_each_ring(r, t)
			r->w->host[i].write_time = time;
	}
}

static void try_ordinary_disks(struct trial *t)
{
	struct ring *r;
	u128 winners;

	load_disks(t);
	t->cut = below(t->w, CUT_KINDS);
	t->cut_at = t->w->now + STEP;
	run_for(t, CUT_TIME / 2);

	winners = latest_members(t->w);
	for_each_ring(r, t)
		if (r->expired & winners)
			sim_fail(r->w, "a winner has lost its lease", 0,
				 hosts_text(r->expired & winners).text);
}

void zones_run(struct world *w)
{
	struct trial t = { .w = w, .victim = below(w, w->o.hosts) };
	struct world *follower = w->follower ?: world_new();
	struct sim_opts o = w->o;
	struct ring *r;

	o.seed = ~o.seed;
	w->follower = follower;
	follower->base = w;
	world_begin(follower, &o);

	t.ring[BASE].w = w;
	t.ring[FOLLOWER].w = follower;
	for_each_ring(r, &t) {
		r->w->quiet = true;
		r->w->fault_at = SIM_NEVER;
		r->w->delay = MS / 2;
	}
	run_for(&t, 4 * SECOND + below(w, SECOND));
	if (relay_is_used(follower))
		run_for(&t, REST_TIME);
	if (w->o.seed % 7 == 6)
		try_ordinary_disks(&t);
	else
		try_troubles(&t);

	if (follower->failed)
		sim_fail(w, "the follower has failed", 0, follower->failed);
	world_end(follower);
}
