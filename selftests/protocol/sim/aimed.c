// SPDX-License-Identifier: GPL-2.0-only
/*
 * Schedules that aim at view changes. A first fault starts a change, while all hosts have messages
 * in flight. Up to three more faults each hit that change after some hosts have completed a step.
 * The schedule sees the steps in the kernels and on the disks, so it fits any coordinator.
 *
 * The last faults persist. world.c then requires progress, before and after their repair.
 */
#include "sim.h"

#define AIMS_MAX	3
#define STALL		(600 * MS)	/* longer than a failure takes to be detected */

enum change_stage { PROMISED, FILL_BEGUN, PARTLY_FILLED, FILLED, VOTED, INSTALLED, STAGES };

static const char *const stage_names[STAGES] = {
	"promised", "begun to fill", "partly filled", "filled", "voted", "installed",
};

/**
 * struct trial - one schedule
 * @mark: for each host and stage, a value that changes whenever the host passes that stage
 * @passed: for each stage, the hosts that have passed it in @attempt
 * @attempt: the highest one that any host has promised
 * @stage: the one at which the next fault aims
 * @victims: the hosts that the last fault has hit
 */
struct trial {
	struct world *w;
	u64 mark[SIM_FEW_HOSTS][STAGES];
	u128 passed[STAGES];
	u64 attempt;
	enum change_stage stage;
	u128 victims;
};

/*
 * Watching the change
 */

static u64 attempt_mark(u32 number, u32 attempt)
{
	return number ? (u64)number << 32 | attempt : 0;
}

static u64 count_received(const struct dmring_core *c)
{
	u64 sum = 0;
	u16 i;

	for (i = 0; i < c->view.count; i++)
		sum += c->retain.origin[i].have_seq;
	return sum;
}

static void note(struct trial *t, u16 no, enum change_stage stage, u64 mark, bool counts)
{
	if (counts && mark != t->mark[no][stage])
		t->passed[stage] |= HOST_BIT(no);
	t->mark[no][stage] = mark;
}

static void watch_host(struct trial *t, const struct host *h)
{
	const struct state_file *disk = daemon_disk(t->w, h->no);
	const struct dmring_core *c = &h->core;
	u64 promise = attempt_mark(disk->view.number + 1, disk->promised);
	u64 vote = attempt_mark(disk->accepted.number, disk->accepted.attempt);
	u64 attempt = attempt_mark(c->change.number, c->change.attempt);
	bool fills = c->change.phase == DMRING_PHASE_FILL, complete = dmring_core_complete(c);

	if (disk->promised && promise > t->attempt) {
		t->attempt = promise;
		memset(t->passed, 0, sizeof(t->passed));
	}

	note(t, h->no, PROMISED, promise, disk->promised);
	note(t, h->no, FILL_BEGUN, fills ? attempt : 0, fills);
	note(t, h->no, PARTLY_FILLED, count_received(c), fills && !complete);
	note(t, h->no, FILLED, complete ? attempt : 0, complete);
	note(t, h->no, VOTED, vote, vote);
	note(t, h->no, INSTALLED, c->view.number, c->view.number != DMRING_VIEW_STATIC);
}

static void watch(struct trial *t)
{
	u16 i;

	for (i = 0; i < t->w->o.hosts; i++)
		if (t->w->host[i].up)
			watch_host(t, &t->w->host[i]);
}

/* Have @count hosts passed @stage? A smaller change never gets so far, so a later stage counts. */
static bool has_reached(const struct trial *t, enum change_stage stage, u32 count)
{
	if (count_hosts(t->passed[stage]) >= count)
		return true;

	/* A host without missing messages is complete before any other has received one. */
	for (stage = stage == PARTLY_FILLED ? INSTALLED : stage + 1; stage < STAGES; stage++)
		if (t->passed[stage])
			return true;
	return false;
}

/* Returns false if the hosts do not get there. */
static bool await_stage(struct trial *t, enum change_stage stage, u32 count)
{
	struct world *w = t->w;
	u64 end = w->now + STALL;

	while (!has_reached(t, stage, count)) {
		if (!world_step_before(w, end))
			return false;
		watch(t);
	}
	return true;
}

/*
 * Choosing the victims
 */

static u16 pick(struct world *w, u128 set)
{
	u32 n = below(w, count_hosts(set));
	u16 no;

	for (no = 0; !(set & HOST_BIT(no)) || n--; no++)
		;
	return no;
}

static u128 some_pool(const struct trial *t)
{
	struct world *w = t->w;
	u128 passed = t->passed[t->stage], leader = HOST_BIT(w->leader);
	u128 pools[] = { passed & ~leader, t->passed[PROMISED] & ~passed, leader, passed, 0 };

	/* A host that has failed and returned tends to fail again. */
	if (t->victims & t->passed[PROMISED] && below(w, 2))
		return t->victims;

	return pools[below(w, below(w, 2) ? 2 : ARRAY_SIZE(pools))];
}

/* One host, or the largest minority: the rest is then a quorum that needs each of its hosts. */
static u128 some_victims(const struct trial *t)
{
	struct world *w = t->w;
	u32 count = !below(w, 4) ? 1 : max(1, (w->o.hosts - 1) / 2);
	u128 left = first_hosts(w->o.hosts), pool = some_pool(t);

	while (count--)
		left &= ~HOST_BIT(pick(w, pool & left ?: t->passed[PROMISED] & left ?: left));
	return first_hosts(w->o.hosts) & ~left;
}

/*
 * The faults
 */

static void block_between(struct world *w, u128 from, u128 to, u8 layers)
{
	u16 a, b;

	for (a = 0; a < w->o.hosts; a++)
		for (b = 0; b < w->o.hosts; b++)
			if (a != b && from & HOST_BIT(a) && to & HOST_BIT(b))
				faults_block(w, a, b, layers, w->now + SIM_LASTING);
}

static void cut_layers(struct world *w, u128 victims, u128 others, u8 layers)
{
	block_between(w, victims, others, layers);
	block_between(w, others, victims, layers);
}

static void cut_off(struct world *w, u128 victims)
{
	cut_layers(w, victims, ~victims, LAYERS_ALL);
}

static void isolate(struct world *w, u128 victims)
{
	cut_layers(w, victims, ~(u128)0, LAYERS_ALL);
}

static void cut_path(struct world *w, u128 victims)
{
	u16 other = below(w, w->o.hosts);

	sim_trace(w, "the path leads to host %u", other + 1);
	cut_layers(w, victims, HOST_BIT(other), LAYERS_ALL);
}

static void cut_tcp(struct world *w, u128 victims)
{
	cut_layers(w, victims, ~victims, LAYER_LINKS);
}

static void cut_udp(struct world *w, u128 victims)
{
	cut_layers(w, victims, ~victims, LAYER_DATAGRAMS);
}

static void cut_outgoing(struct world *w, u128 victims)
{
	block_between(w, victims, ~victims, LAYERS_ALL);
}

static void cut_incoming(struct world *w, u128 victims)
{
	block_between(w, ~victims, victims, LAYERS_ALL);
}

static void slow_link(struct host *h)
{
	struct lane *l = below(h->w, 2) ? &h->in : &h->out;

	l->kbit = 4000 << below(h->w, 4);
}

static void crash(struct host *h)
{
	host_crash(h->w, h->no, below(h->w, 2));
}

static void reboot(struct host *h)
{
	host_crash(h->w, h->no, false);
	faults_boot(h->w, h->no);
}

static void restart_ringd(struct host *h)
{
	daemon_start(h->w, h->no);
}

static void drain(struct host *h)
{
	daemon_drain(h->w, h->no);
}

static void pause_host(struct host *h)
{
	h->frozen = h->w->now + below(h->w, 400 * MS);
}

static void slow_disk(struct host *h)
{
	if (h->write_time != SIM_WRITE_HANGS)
		h->write_time = 1 + below(h->w, below(h->w, 3) ? 50 * MS : SIM_WRITE_MAX);
}

static void hang_disk(struct host *h)
{
	h->write_time = SIM_WRITE_HANGS;
}

static void change_release(struct host *h)
{
	faults_change_release(h->w, h->no);
}

enum fault_use { STARTS_CHANGE, ANY_SCHEDULE, WITH_DISKS, WITH_RELEASES };

/* A fault hits either a set of hosts, or each running host of that set. */
static const struct fault {
	const char *name;
	u32 weight;
	enum fault_use use;
	void (*hit_set)(struct world *w, u128 victims);
	void (*hit_host)(struct host *h);
} faults[] = {
	{ "cut off", 24, STARTS_CHANGE, cut_off },
	{ "isolate", 4, STARTS_CHANGE, isolate },
	{ "cut one path of", 2, STARTS_CHANGE, cut_path },
	{ "cut TCP of", 2, STARTS_CHANGE, cut_tcp },
	{ "cut UDP of", 2, ANY_SCHEDULE, cut_udp },
	{ "cut traffic from", 2, STARTS_CHANGE, cut_outgoing },
	{ "cut traffic to", 2, STARTS_CHANGE, cut_incoming },
	{ "crash", 3, STARTS_CHANGE, .hit_host = crash },
	{ "reboot", 3, STARTS_CHANGE, .hit_host = reboot },
	{ "drain", 3, STARTS_CHANGE, .hit_host = drain },
	{ "pause", 1, ANY_SCHEDULE, .hit_host = pause_host },
	{ "restart ringd of", 3, ANY_SCHEDULE, .hit_host = restart_ringd },
	{ "slow the link of", 1, ANY_SCHEDULE, .hit_host = slow_link },
	{ "slow the disk of", 8, WITH_DISKS, .hit_host = slow_disk },
	{ "hang the disk of", 8, WITH_DISKS, .hit_host = hang_disk },
	{ "change the release of", 10, WITH_RELEASES, .hit_host = change_release },
};

static u32 weight_of(const struct world *w, const struct fault *f, bool is_first)
{
	if (f->use == STARTS_CHANGE)
		return f->weight;
	if (is_first || (f->use == WITH_DISKS && !w->o.f.disks))
		return 0;

	return f->use == WITH_RELEASES && w->o.releases != RELEASES_MIXED ? 0 : f->weight;
}

static const struct fault *some_fault(struct world *w, bool is_first)
{
	const struct fault *f;
	u32 all = 0, n;

	for (f = faults; f < faults + ARRAY_SIZE(faults); f++)
		all += weight_of(w, f, is_first);

	n = below(w, all);
	for (f = faults; n >= weight_of(w, f, is_first); f++)
		n -= weight_of(w, f, is_first);
	return f;
}

static void inject(struct trial *t, bool is_first)
{
	struct world *w = t->w;
	const struct fault *f = some_fault(w, is_first);
	u128 victims = some_victims(t);
	u16 i;

	t->victims = victims;
	sim_trace(w, "fault: %s hosts %s", f->name, hosts_text(victims).text);
	if (f->hit_set)
		f->hit_set(w, victims);
	/* What the victims have just sent mostly arrives, so the others go on to the next step. */
	daemons_drop_muted(w, below(w, 8) ? victims : first_hosts(w->o.hosts));

	for (i = 0; i < w->o.hosts && f->hit_host; i++)
		if (victims & HOST_BIT(i) && w->host[i].up)
			f->hit_host(&w->host[i]);
}

/* Slow links stay, so that they also stretch the next fill. */
static void heal(struct world *w)
{
	u16 i;

	sim_trace(w, "the faults are healed");
	faults_unblock(w);
	for (i = 0; i < w->o.hosts; i++) {
		if (!w->host[i].up)
			faults_boot(w, i);
		if (daemon_is_drained(w, i) && w->o.releases == RELEASES_MIXED)
			faults_change_release(w, i);
		daemon_resume(w, i);
		daemon_repair_disk(w, i);
		host_wake(&w->host[i], w->now);
	}
}

/*
 * The schedule
 */

static void send_some(struct world *w)
{
	u16 i, n;

	for (i = 0; i < w->o.hosts; i++)
		for (n = below(w, 8); n && w->host[i].up; n--)
			host_send(&w->host[i]);
}

static void start_change(struct trial *t)
{
	struct world *w = t->w;
	u64 end = w->now + 4 * STALL;
	u16 i;

	/* With quorum majority, a first change stores the voters. */
	while (!coord_done(w) || progress_voters_differ(w))
		if (!world_step_before(w, end))
			break;

	send_some(w);
	world_run_until(w, w->now + below(w, 4 * w->delay));
	for (i = below(w, w->o.hosts); i; i--)
		slow_link(&w->host[below(w, w->o.hosts)]);

	watch(t);
	memset(t->passed, 0, sizeof(t->passed));
	inject(t, true);
	send_some(w);
}

static bool await_promise(struct trial *t, u64 time)
{
	u64 end = t->w->now + time, last = t->attempt;

	while (t->attempt == last && world_step_before(t->w, end))
		watch(t);
	return t->attempt != last;
}

/* Without a quorum, only the healing leads to another attempt. Some faults are healed earlier. */
static bool await_attempt(struct trial *t)
{
	struct world *w = t->w;
	u64 time = progress_is_due(w) ? 2 * STALL : STALL / 2 + below(w, STALL / 2);

	if (await_promise(t, below(w, 8) ? time : below(w, time)))
		return true;

	heal(w);
	return await_promise(t, 2 * STALL);
}

/* A fault in a late stage lets the change end, so mostly the last fault aims there. */
static enum change_stage some_stage(struct world *w, bool is_last)
{
	static const enum change_stage early[] = {
		PROMISED, PROMISED, PROMISED, FILL_BEGUN, FILL_BEGUN, PARTLY_FILLED, FILLED, VOTED,
	}, last[] = {
		PROMISED, FILL_BEGUN, PARTLY_FILLED, PARTLY_FILLED, PARTLY_FILLED, PARTLY_FILLED,
		FILLED, VOTED, VOTED, INSTALLED,
	};

	if (is_last || !below(w, 8))
		return last[below(w, ARRAY_SIZE(last))];
	return early[below(w, ARRAY_SIZE(early))];
}

/* The first promise is mostly the leader's own. */
static u32 some_count(const struct trial *t)
{
	u32 hosts = t->w->o.hosts;

	if (!below(t->w, 4))
		return 1 + below(t->w, hosts);
	return t->stage == PROMISED ? hosts / 2 + 1 : 1 + below(t->w, hosts / 2);
}

static void aim(struct trial *t, bool is_last)
{
	struct world *w = t->w;

	t->stage = some_stage(w, is_last);
	if (await_stage(t, t->stage, some_count(t)))
		sim_trace(w, "hosts %s have %s", hosts_text(t->passed[t->stage]).text,
			  stage_names[t->stage]);

	if (!below(w, 8))
		heal(w);
	inject(t, false);
	send_some(w);
}

void aimed_run(struct world *w)
{
	u32 aims = below(w, 2) ? 2 : 1 + below(w, AIMS_MAX);
	struct trial t = { .w = w };
	u32 i;

	/* Background traffic is costly, so few schedules have it. */
	w->quiet = below(w, 8);
	w->fault_at = SIM_NEVER;
	w->large = below(w, 4) ? 3000 : 100;

	/* Otherwise the faults hit the change that forms the ring. */
	if (!w->o.fresh)
		start_change(&t);

	for (i = 0; i < aims && !w->failed; i++) {
		bool hits_same_attempt = i && !below(w, 8);

		if (!hits_same_attempt && !await_attempt(&t))
			break;

		aim(&t, i == aims - 1);
	}
}
