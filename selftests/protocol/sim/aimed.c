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
#define REACTION	(600 * MS)	/* longer than a failure takes to be detected */

enum change_stage {
	PROMISED, FILL_BEGUN, PARTLY_FILLED, FILLED, VOTE_BEGUN, VOTED, INREACTIONED, STAGES
};

static const char *const stage_names[STAGES] = {
	"promised", "begun to fill", "partly filled", "filled", "begun to vote", "voted",
	"installed",
};

/* The step at which all faults of a schedule aim */
enum focus { FOCUS_FILL, FOCUS_VOTE, FOCUS_ANY, FOCUSES };

/**
 * struct trial - one schedule
 * @mark: for each host and stage, a value that changes whenever the host passes that stage
 * @passed: for each stage, the hosts that have passed it in @attempt
 * @attempt: the highest one that any host has promised
 * @stage: the one at which the next fault aims
 * @victims: the hosts that the last fault has hit
 * @stalls_until: the end of the last stall of all links
 */
struct trial {
	struct world *w;
	enum focus focus;
	u64 mark[SIM_FEW_HOSTS][STAGES];
	u128 passed[STAGES];
	u64 attempt;
	enum change_stage stage;
	u128 victims;
	u64 stalls_until;
};

/*
 * Watching the change
 */

static u64 attempt_mark(u32 number, u32 attempt)
{
	return number ? (u64)number << 32 | attempt : 0;
}

static u64 vote_mark(const struct state_file *f)
{
	return attempt_mark(f->accepted.number, f->accepted.attempt);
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
	u64 vote = vote_mark(disk), next_vote = vote_mark(daemon_last_write(t->w, h->no));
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
	note(t, h->no, VOTE_BEGUN, next_vote, next_vote);
	note(t, h->no, VOTED, vote, vote);
	note(t, h->no, INREACTIONED, c->view.number, c->view.number != DMRING_VIEW_STATIC);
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
	for (stage = stage == PARTLY_FILLED ? INREACTIONED : stage + 1; stage < STAGES; stage++)
		if (t->passed[stage])
			return true;
	return false;
}

/* Returns false if the hosts do not get there. */
static bool await_stage(struct trial *t, enum change_stage stage, u32 count)
{
	struct world *w = t->w;
	u64 end = w->now + REACTION;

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
	/* The leader is the first to vote and to install, so the others may never learn of that. */
	if (t->stage >= VOTE_BEGUN && below(w, 2))
		return passed;

	return pools[below(w, below(w, 2) ? 2 : ARRAY_SIZE(pools))];
}

/* One host, or the largest minority: the rest is then a quorum that needs each of its hosts. */
static u128 some_victims(const struct trial *t)
{
	struct world *w = t->w;
	u32 count = below(w, 4) ? max(1, (w->o.hosts - 1) / 2) : 1;
	u128 left = first_hosts(w->o.hosts), pool = some_pool(t);

	while (count--)
		left &= ~HOST_BIT(pick(w, pool & left ?: t->passed[PROMISED] & left ?: left));
	return first_hosts(w->o.hosts) & ~left;
}

/* Only some hosts complete a step if a follower's reply arrives, or a leader's request does not. */
static bool drops_sent_datagrams(const struct trial *t)
{
	bool is_usual = below(t->w, 8);

	return t->victims & HOST_BIT(t->w->leader) ? is_usual : !is_usual;
}

/*
 * The schedule
 */

static void inject(struct trial *t, bool is_first)
{
	struct world *w = t->w;

	t->victims = some_victims(t);
	w->unharmed &= ~aimed_hit(w, t->victims, is_first);
	daemons_drop_muted(w, drops_sent_datagrams(t) ? first_hosts(w->o.hosts) : t->victims);
}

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
	u64 end = w->now + 4 * REACTION;
	u16 i;

	/* With quorum majority, a first change stores the voters. */
	while (!coord_done(w) || progress_voters_differ(w))
		if (!world_step_before(w, end))
			break;

	send_some(w);
	world_run_until(w, w->now + below(w, 4 * w->delay));
	for (i = below(w, w->o.hosts); i; i--)
		aimed_slow_link(&w->host[below(w, w->o.hosts)]);

	progress_note_places(w);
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
	u64 time = progress_is_due(w) ? 2 * REACTION : REACTION / 2 + below(w, REACTION / 2);

	if (await_promise(t, below(w, 8) ? time : below(w, time)))
		return true;

	/* Probes that span the healing fail on some paths only, and may blame either end. */
	w->unharmed = 0;
	aimed_heal(w);
	return await_promise(t, 2 * REACTION);
}

/* Earlier faults leave some hosts behind in a step. The last one hits a later attempt. */
static enum change_stage some_stage(const struct trial *t, bool is_last)
{
	struct world *w = t->w;

	if (t->focus == FOCUS_ANY)
		return below(w, STAGES);
	if (t->focus == FOCUS_FILL)
		return is_last ? PARTLY_FILLED : below(w, 2) ? PROMISED : FILL_BEGUN;

	return is_last ? INREACTIONED : below(w, 4) ? VOTE_BEGUN : VOTED;
}

/* The first promise is mostly the leader's own. */
static u32 some_count(const struct trial *t)
{
	u32 hosts = t->w->o.hosts;

	if (!below(t->w, 4))
		return 1 + below(t->w, hosts);
	if (t->stage == PROMISED)
		return hosts / 2 + 1;
	return t->stage >= VOTE_BEGUN ? 1 : 1 + below(t->w, hosts - 1);
}

static void aim(struct trial *t, bool is_last)
{
	struct world *w = t->w;

	t->stage = some_stage(t, is_last);
	if (await_stage(t, t->stage, some_count(t)))
		sim_trace(w, "hosts %s have %s", hosts_text(t->passed[t->stage]).text,
			  stage_names[t->stage]);

	if (!below(w, t->stage == INREACTIONED ? 2 : 8))
		aimed_heal(w);
	inject(t, false);
	send_some(w);

	/* Otherwise the remaining hosts end their small fills at once. */
	if (t->stage == PARTLY_FILLED && !t->passed[INREACTIONED] && below(w, 4)) {
		t->stalls_until = w->now + REACTION / 2 + below(w, REACTION / 2);
		aimed_stall_links(w, t->stalls_until);
		w->unharmed = 0;
	}
}

void aimed_run(struct world *w)
{
	u32 aims = below(w, 2) ? 2 : 1 + below(w, AIMS_MAX);
	struct trial t = { .w = w, .focus = below(w, FOCUSES) };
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

	/* A second interruption may cost any host its place, and so may a late datagram. */
	if (i > 1 || !w->quiet)
		w->unharmed = 0;
	world_run_until(w, t.stalls_until);
}
