// SPDX-License-Identifier: GPL-2.0-only
/* One schedule: the virtual clock, invariant checks and the end conditions. */
#include <stdarg.h>
#include <stdio.h>
#include "report.h"
#include "sim.h"

#define STEPS_MAX 1000000	/* per schedule; most take about a thousand */
#define SETTLE (60000 * MS)	/* time allowed for recovery */
#define LINGER (12000 * MS)
#define PROGRESS (2000 * MS)	/* time until a connected majority has a running view */

/* Large rings */
#define TICK (MS / 10)		/* the clock's resolution, so that one step runs many hosts */
#define WARM_UP (100 * MS)	/* time without faults, in which all hosts exchange messages */

void sim_fail(struct world *w, const char *what, u32 node, const char *why)
{
	if (w->failed)
		return;
	snprintf(w->text, sizeof(w->text), "%s (host %u): %s", what, node, why);
	w->failed = w->text;
}

struct hosts_text hosts_text(u128 set)
{
	struct hosts_text t;

	if (set >> 64)
		snprintf(t.text, sizeof(t.text), "%llx%016llx", (u64)(set >> 64), (u64)set);
	else
		snprintf(t.text, sizeof(t.text), "%llx", (u64)set);
	return t;
}

void sim_trace(const struct world *w, const char *fmt, ...)
{
	va_list args;

	if (!w->o.trace)
		return;
	printf("%10.3f ms  %s", (w->now - SIM_START) / 1e6, w->base ? "follower: " : "");
	va_start(args, fmt);
	vprintf(fmt, args);
	va_end(args);
	printf("\n");
}

/*
 * Invariants that hold at all times
 */

static void observe(struct world *w, const struct host *h)
{
	const struct dmring_core *c = &h->core;
	u16 i, o;

	if (c->retain.used > w->o.log || c->retain.next - c->retain.first > sim_slots(w))
		sim_fail(w, "log size exceeded", h->no + 1, "");
	if (c->retain.event_used > dmring_event_share(w->o.log))
		sim_fail(w, "event share exceeded", h->no + 1, "");
	if (c->change.phase == DMRING_PHASE_FILL || !is_compared_now(h))
		return;
	for (i = 0; i < w->o.hosts; i++) {
		const struct host *other = &w->host[i];

		if (!other->up || !report_same_view(&c->view, &other->core.view) ||
		    other->core.change.phase == DMRING_PHASE_FILL)
			continue;
		if (c->retain.order.stable > other->core.retain.order.have)
			sim_fail(w, "a stable position is unknown on some host", h->no + 1, "");
		for (o = 0; o < c->view.count; o++)
			if (c->retain.origin[o].stable_seq > other->core.retain.origin[o].have_seq)
				sim_fail(w, "stable, but missing on some host", h->no + 1, "");
	}
}

u128 world_running_hosts(const struct world *w)
{
	const struct host *h;
	u128 set = 0;

	for (h = w->host; h < w->host + w->o.hosts; h++)
		if (h->up && h->core.closed && h->core.change.phase == DMRING_PHASE_RUN &&
		    !blocked(w, h->no, h->no))
			set |= HOST_BIT(h->no);
	return set;
}

/*
 * After the faults
 */

/* All that was sent in this view has been delivered and freed, and the windows are open. */
static bool delivered(const struct world *w)
{
	u16 i, o;

	for (i = 0; i < w->o.hosts; i++) {
		const struct dmring_core *c = &w->host[i].core;

		if (!w->host[i].up)
			continue;
		if (!core_is_idle(c) || dmring_core_notice_due(c))
			return false;
		for (o = 0; o < c->view.count; o++)
			if (c->retain.origin[o].have_seq !=
			    dmring_core_own_seq(&w->host[c->view.node[o] - 1].core))
				return false;
	}
	return true;
}

/* All requests have ended, and no host keeps any state for them. */
static bool answered(const struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		if (w->host[i].up && !members_done(&w->host[i]))
			return false;
	return ledger_complete(w);
}

static bool is_settled(const struct world *w)
{
	return coord_done(w) && delivered(w) && answered(w) && !progress_voters_differ(w) &&
	       lease_all_held(w);
}

/* Lost disks held the votes needed for quorum. Only an administrator can recover from that. */
static bool is_lost(const struct world *w)
{
	return w->wiped && (!w->o.majority || w->o.f.edits) && daemons_wait(w);
}

static const char *stalled_views(const struct world *w)
{
	if (progress_find_misfit(w) == MISFIT_BEYOND)
		return "a host has passed the cut of a record";
	return "views";
}

static const char *unsettled(const struct world *w)
{
	if (coord_done(w) && progress_voters_differ(w))
		return "voters";
	if (coord_done(w) && !lease_all_held(w))
		return "leases";
	if (!coord_done(w))
		return stalled_views(w);
	return delivered(w) ? "calls" : "messages";
}

/*
 * The clock
 */

static u64 next_time(struct world *w)
{
	u64 at = w->fault_at;
	u32 i;

	for (i = 0; i < w->o.hosts; i++) {
		const struct host *h = &w->host[i];

		if (h->up)
			at = min(min(at, h->calls.run_at),
				 min(h->run_at, min(h->send_at, h->read_at)));
	}
	if (w->o.shipped)
		return min(at, daemons_due(w));
	for (i = 0; i < SIM_COORDS; i++)
		at = min(at, w->coord[i].run_at);
	for (i = 0; i < w->requests; i++)
		at = min(at, w->request[i].at);
	return at;
}

/* Pass the kernel's events to the daemon. */
static void notify_daemon(struct world *w, struct host *h)
{
	const struct dmring_core *c = &h->core;
	u8 now = c->closed | c->change.phase << 1 | dmring_core_complete(c) << 4 |
		 (c->in.state == DMRING_SESSION_STREAM) << 5 |
		 (c->out.state == DMRING_SESSION_STREAM) << 6;

	if (w->o.shipped && now != h->was)
		daemon_news(w, h->no);
	h->was = now;
}

static void run_hosts(struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++) {
		struct host *h = &w->host[i];

		if (!h->up)
			continue;
		if (h->send_at <= w->now && !w->quiet)
			host_send(h);
		if (h->send_at <= w->now)
			h->send_at = SIM_NEVER;
		if (h->read_at <= w->now)
			host_read(h);
		if (!w->quiet && !below(w, 40))
			host_event(h);
		if (h->calls.run_at <= w->now)
			members_run(h);
		if (h->run_at <= w->now) {
			host_run(h);
			direct_run(h);
			notify_daemon(w, h);
			observe(w, h);
		}
		lease_check(h);
		reads_check(h);
	}
}

static void run_requests(struct world *w)
{
	u32 i = 0;

	while (i < w->requests) {
		struct request q = w->request[i];

		if (q.at > w->now) {
			i++;
			continue;
		}
		w->request[i] = w->request[--w->requests];
		coord_request(w, &q);
	}
}

static void step(struct world *w)
{
	u32 i;

	w->now = max(w->now, next_time(w));
	if (is_large(w))
		w->now = (w->now + TICK - 1) / TICK * TICK;
	if (w->steps++ > w->steps_end)
		sim_fail(w, "step limit exceeded", 0, "");
	if (w->fault_at <= w->now)
		faults_inject(w);
	run_requests(w);
	if (w->o.shipped)
		daemons_run(w);
	for (i = 0; i < SIM_COORDS && !w->o.shipped; i++)
		if (w->coord[i].run_at <= w->now)
			coord_run(w, i);
	run_hosts(w);
}

/* ringd paces its datagrams by a round of N * N ms. A large ring needs several to recover. */
static u64 ringd_time(const struct world *w)
{
	/*
	 * A preempted attempt and two view changes take eight writes. A leader repeats no request
	 * while it writes, so its write and that of another host may follow each other.
	 */
	if (w->o.f.disks)
		return 16 * SIM_WRITE_MAX;

	return is_large(w) && w->o.shipped ? 8 * MS * w->o.hosts * w->o.hosts : 0;
}

static u64 extra_time(const struct world *w)
{
	return ringd_time(w) + SIM_READ_WAIT;
}

/*
 * A leader of release 1.4 may stall on a record; see enum misfit. In a mixed ring, the upgrade of
 * all daemons must end that. Returns false if the ring is not in that state.
 */
static bool rescue_by_upgrade(struct world *w)
{
	bool was_mixed = false;
	u16 i;

	if (w->failed || w->o.releases != RELEASES_MIXED || !progress_find_misfit(w))
		return false;

	for (i = 0; i < w->o.hosts; i++) {
		if (!w->host[i].is_old)
			continue;

		sim_trace(w, "host %u: is upgraded to end the stall", i + 1);
		w->host[i].is_old = false;
		if (w->host[i].up)
			daemon_start(w, i);
		was_mixed = true;
	}

	w->rescues += was_mixed;
	w->calm = w->now;
	return was_mixed;
}

static void run_until_settled(struct world *w, u64 end)
{
	while (!w->failed && w->now < end && !is_settled(w) && !is_lost(w))
		step(w);
}

static void await_recovery(struct world *w)
{
	u64 end = w->now + SETTLE + extra_time(w);

	run_until_settled(w, w->now + VIEW_SETTLE / 2);
	rescue_by_upgrade(w);
	run_until_settled(w, end);

	if (!w->failed && !is_settled(w) && !is_lost(w))
		sim_fail(w, "the ring does not settle", 0, unsettled(w));
}

/* A large ring may get its last view long after the senders have stopped. */
static void send_in_last_view(struct world *w)
{
	u64 before = w->messages;
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		host_send(&w->host[i]);
	if (w->messages == before)
		sim_fail(w, "the last view accepts no message", 0, "");

	await_recovery(w);
}

bool world_step_before(struct world *w, u64 end)
{
	if (w->failed || next_time(w) >= end) {
		w->now = max(w->now, end);
		return false;
	}

	step(w);
	return true;
}

void world_run_until(struct world *w, u64 end)
{
	while (world_step_before(w, end))
		;
}

/* The faults persist until a connected majority has a running view. */
static void await_progress(struct world *w)
{
	u64 begin = w->now, end;
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		begin = max(begin, w->host[i].frozen);
	/* Aimed faults can leave a record to complete first, so the majority needs two changes. */
	end = begin + (w->o.aimed ? 2 : 1) * PROGRESS + extra_time(w);
	faults_persist(w, end + 1);
	while (!w->failed && progress_is_due(w) && next_time(w) < end)
		step(w);

	if (progress_is_due(w) && rescue_by_upgrade(w)) {
		await_progress(w);
		return;
	}
	if (progress_is_due(w))
		sim_fail(w, "a connected majority makes no progress in time", 0, stalled_views(w));
	w->longest_stall = max(w->longest_stall, w->now - min(w->now, begin));
}

/* Keep the current faults for longer than any timeout of the coordinator. */
static void linger(struct world *w)
{
	u64 end = w->now + LINGER + extra_time(w);

	faults_persist(w, end + 1);
	world_run_until(w, end);
	progress_check_lasting(w);
}

/*
 * Running a schedule
 */

static void set_voters(struct world *w, u16 voters)
{
	u16 i;

	w->voters = voters;
	w->configured = w->o.majority ? first_hosts(voters) : 0;
	for (i = 0; i < w->o.hosts; i++)
		daemon_reload(w, i);
}

/* Start hosts that know only each other's node IDs. */
static void start_fresh(struct world *w)
{
	bool all_vote = w->o.impaired || w->o.aimed || (w->o.majority && below(w, 2));
	u16 i;

	set_voters(w, all_vote ? w->o.hosts : 1 + below(w, w->o.hosts));
	for (i = 0; i < w->o.hosts; i++) {
		daemon_forget(w, i, w->voters);
		faults_boot(w, i);
	}
}

static void start_daemons(struct world *w, u16 voters)
{
	u16 i;

	set_voters(w, voters);
	for (i = 0; i < w->o.hosts; i++) {
		daemon_forget(w, i, voters);
		if (i >= voters)
			faults_enlist(w, i);
		else
			daemon_start(w, i);
	}
}

static void start(struct world *w)
{
	struct dmring_view_record first = { .number = DMRING_VIEW_STATIC, .quorum = true };
	u32 nodes[SIM_HOSTS];
	u16 i, n = w->o.hosts > 2 ? 2 + below(w, w->o.hosts - 1) : w->o.hosts;

	if (is_large(w) || w->o.counts_hops || w->o.aimed || (w->o.majority && below(w, 2)))
		n = w->o.hosts;
	for (i = 0; i < w->o.hosts; i++) {
		host_boot(w, i);
		nodes[i] = i + 1;
	}
	first.count = min_t(u16, n, w->o.hosts);
	for (i = 0; i < first.count; i++)
		first.host[i] = (struct dmring_next_host){
			.node = i + 1, .inc = w->host[i].core.cfg.inc,
		};
	first.sequencer = 1;
	history_record(&w->history, &first);
	for (i = 0; i < first.count; i++) {
		if (dmring_core_set_hosts(&w->host[i].core, nodes, first.count,
					  w->now - DMRING_SETTLE, w->text))
			w->failed = w->text;
		history_view(&w->history, w->host[i].life, &w->history.record[0]);
	}
	if (w->o.shipped)
		start_daemons(w, first.count);
}

static void reset(struct world *w, const struct sim_opts *o)
{
	u32 i;

	w->o = *o;
	w->rnd = o->seed;
	w->now = SIM_START;
	w->quiet = false;
	w->failed = NULL;
	w->next_id = 0;
	w->requests = 0;
	w->steps_end = w->steps + (o->impaired ? 10 : 1) * STEPS_MAX;
	w->delay = below(w, 4) ? 1 + below(w, MS / 2) : below(w, 20 * MS);
	w->large = below(w, 4) ? 100 : 3000;
	w->fault_at = w->now + below(w, o->length / 4);
	if (is_large(w)) {
		/* A lap has to be shorter than the lease. */
		w->delay = TICK / 2;
		w->fault_at = w->now + WARM_UP;
	}
	memset(w->blocked, 0, sizeof(w->blocked));
	memset(w->muted, 0, sizeof(w->muted));
	memset(w->probed, 0, sizeof(w->probed));
	history_clear(&w->history);
	w->gaps.readers = 0;
	ledger_clear(w->ledger);
	daemons_begin(w);
	w->leader = 0;
	w->unharmed = 0;
	w->wiped = 0;
	w->newest_view = DMRING_VIEW_STATIC;
	w->visible = 0;
	w->history.decree = o->parts;
	w->moved = 0;
	for (i = 0; i < o->hosts; i++) {
		w->host[i].owes_notice = false;
		w->host[i].old_page = (struct old_page){ 0 };
	}
	for (i = 0; i < SIM_COORDS; i++)
		w->coord[i] = (struct coord){
			.at = below(w, o->hosts), .run_at = w->now + below(w, 60 * MS),
		};
}

void world_end(struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++) {
		links_close_all(&w->host[i].links);
		direct_close_all(&w->host[i]);
		w->host[i].in = (struct lane){ 0 };
		w->host[i].out = (struct lane){ 0 };
	}
}

static void try_lagging_reader(struct world *w)
{
	if (w->o.seed % 7 || w->o.hosts < 3 || w->o.log != SIM_LOG || w->o.impaired ||
	    w->o.aimed)
		return;
	if (w->failed || w->wiped || !is_settled(w))
		return;

	lagging_run(w);
	await_recovery(w);
}

static void choose_releases(struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		w->host[i].is_old = w->o.releases == RELEASES_MIXED ? below(w, 2) :
				    w->o.releases == RELEASES_OLD;
}

void world_begin(struct world *w, const struct sim_opts *o)
{
	reset(w, o);
	choose_releases(w);
	if (o->fresh)
		start_fresh(w);
	else
		start(w);
}

const char *world_run(struct world *w, const struct sim_opts *o)
{
	const char *error;
	u64 end;

	world_begin(w, o);
	if (o->aimed)
		aimed_run(w);
	else if (o->zones)
		zones_run(w);
	else if (o->pairs)
		pairs_run(w);
	else if (o->impaired)
		impaired_run(w);
	if (o->counts_hops)
		hops_run(w);
	end = w->now + o->length;
	while (!w->failed && w->now < end)
		step(w);
	if ((o->majority || o->aimed) && !o->zones)
		await_progress(w);
	if (o->lingers)
		linger(w);
	if (!w->failed)
		faults_stop(w);
	await_recovery(w);
	if (is_large(w) && !w->failed)
		send_in_last_view(w);
	if (w->o.shipped && !o->impaired && !w->wiped &&
	    w->moved > w->calm + VIEW_SETTLE + extra_time(w))
		sim_fail(w, "views keep changing after the last fault", 0, "");
	w->slowest = max(w->slowest, w->wiped ? 0 : w->moved - min(w->moved, w->calm));
	progress_check_places(w);
	try_lagging_reader(w);
	error = history_check(&w->history, o->order, w->text, sizeof(w->text));
	if (!error && !w->failed)
		error = gaps_check(w, is_settled(w));
	if (error && !w->failed)
		w->failed = error;
	causes_check(w);
	if (is_large(w) && !o->counts_hops && history_most_senders(&w->history) < o->hosts)
		sim_fail(w, "no view has carried messages of all hosts", 0, "");
	world_end(w);
	return w->failed;
}

struct world *world_new(void)
{
	struct world *w = calloc(1, sizeof(*w));

	w->host = calloc(SIM_HOSTS, sizeof(*w->host));
	w->ledger = calloc(1, sizeof(*w->ledger));
	return w;
}

void world_free(struct world *w)
{
	u32 i;

	if (w->follower)
		world_free(w->follower);
	for (i = 0; i < SIM_HOSTS; i++) {
		links_free(&w->host[i].links);
		direct_free(&w->host[i]);
		mock_log_free(&w->host[i].log);
		dmring_exchange_destroy(&w->host[i].calls.x);
	}
	net_free(w);
	daemons_free(w);
	for (i = 0; i < w->history.life_size; i++)
		free(w->history.life[i].item);
	free(w->causes);
	gaps_free(&w->gaps);
	free(w->history.life);
	free(w->history.record);
	free(w->ledger);
	free(w->host);
	free(w);
}
