// SPDX-License-Identifier: GPL-2.0-or-later
/* The coordinator's timers and incoming messages */
#include "coordinator.h"
#include "internal.h"

#define MS		DMRING_NS_PER_MS
#define LAG_STEP	(50 * MS)
#define RELOAD_TIME	(2000 * MS)	/* until the links that a reload resets are up again */
#define RETRY_INTERVAL	(100 * MS)	/* after an error of the kernel or the disk */
#define POLL_INTERVAL	(500 * MS)	/* for polling the kernel when it sends no event */

static struct report *own_report(struct coordinator *c)
{
	return &c->known[c->self].r;
}

/* This host is in a view whose links are all up. */
static bool is_running(struct coordinator *c)
{
	const struct report *r = own_report(c);

	return r->live && r->closed && r->phase == DMRING_PHASE_RUN;
}

int coordinator_init(struct coordinator *c, u16 capacity, const struct coordinator_cfg *cfg,
		     const struct coordinator_ops *ops, void *host,
		     const struct persistent_state *ps, u64 now)
{
	int err;

	memset(c, 0, sizeof(*c));
	c->cfg = *cfg;
	c->ops = ops;
	c->host = host;
	c->capacity = capacity;
	c->founding.since = now;
	c->now = now;
	c->entered_at = now;
	err = votes_init(&c->votes, &ops->votes, host, ps);
	if (err && err != -EINPROGRESS)
		return err;
	c->self = roster_add(c, ps->node);
	roster_add_voters(c, &c->votes.disk.view, &c->votes.disk.voters, &c->votes.disk.accepted);
	return 0;
}

void coordinator_kernel_changed(struct coordinator *c)
{
	c->poll_at = 0;
}

void coordinator_resend(struct coordinator *c, u32 node)
{
	u16 i = roster_index(c, node);

	if (i == c->count)
		return;

	c->known[i].sent_at = 0;
	c->known[i].reported_at = 0;
}

void coordinator_announce_reload(struct coordinator *c, u64 now)
{
	u16 i;

	c->now = now;
	c->reloads_until = now + RELOAD_TIME;
	own_report(c)->reloads = true;

	for (i = 0; i < c->count; i++)
		if (i != c->self && !c->known[i].missing_since)
			gossip_reply(c, c->known[i].node);
}

void coordinator_set_leaving(struct coordinator *c, bool leaves)
{
	c->leaves = leaves;
}

int coordinator_remove(struct coordinator *c, u32 node)
{
	u16 i = roster_index(c, node);

	if (i == c->count)
		return -ENOENT;
	if (detector_state(c, i) != HOST_MISSING)
		return -EBUSY;
	if (voters_has(&c->votes.disk.voters, node) && is_running(c))
		return -EPERM;
	c->known[i].removed = true;
	roster_note_end(c, &c->known[i]);
	return 0;
}

/*
 * Reports
 */

/* The fields of a report whose changes other hosts must learn promptly */
struct digest {
	bool closed, complete, leaves, holds_back, is_unconfirmed, leads, is_writing, may_rest;
	bool has_jobs, awaits_jobs, has_lost_jobs;
	u8 phase;
	u32 view, attempt, accepted, accepted_attempt, down[2];
	u64 wants, note;
};

static struct digest digest_of(const struct report *r)
{
	struct digest g;

	/* Clear the padding: digests are compared with memcmp(). */
	memset(&g, 0, sizeof(g));
	g.closed = r->closed;
	g.complete = r->complete;
	g.leaves = r->leaves;
	g.holds_back = r->holds_back;
	g.is_unconfirmed = r->is_unconfirmed;
	g.has_jobs = r->has_jobs;
	g.awaits_jobs = r->awaits_jobs;
	g.has_lost_jobs = r->has_lost_jobs;
	g.leads = r->leads;
	g.is_writing = r->is_writing;
	g.may_rest = r->may_rest;
	g.phase = r->phase;
	g.wants = r->wants;
	g.note = r->note;
	g.view = r->view.number;
	g.attempt = r->attempt;
	g.accepted = r->accepted.number;
	g.accepted_attempt = r->accepted.attempt;
	memcpy(g.down, r->down, sizeof(g.down));
	return g;
}

/* The other hosts count every voter of a view, so this one must too. */
static void restore_voters(struct coordinator *c)
{
	struct known_host *k;

	for (k = c->known; k < c->known + c->count; k++)
		if (k->removed && voters_has(&c->votes.disk.voters, k->node))
			k->removed = false;
}

static void note_view_change(struct coordinator *c, const struct report *r)
{
	if (r->node && r->view.number != c->votes.disk.view.number) {
		c->entered_at = c->now;
		c->linked = false;
		c->tries = 0;
		restore_voters(c);
		detector_count_departures(c, &r->view, &c->votes.disk.view);
		if (r->live && !votes_live(&c->votes) &&
		    c->votes.disk.view.self != DMRING_VIEW_NONE)
			describe_lost_place(c);
	}
}

/* Each attempt with a kernel that rejects its record stops the ring, so the pauses grow. */
static void update_hold(struct coordinator *c)
{
	if (c->holds_until && c->now >= c->holds_until)
		c->votes.fill_failed = false;

	if (!c->votes.fill_failed) {
		c->holds_until = 0;
		c->hold = is_running(c) ? 0 : c->hold;
	} else if (!c->holds_until) {
		c->hold = min(max(2 * c->hold, c->cfg.damp_min), c->cfg.damp_max);
		c->holds_until = c->now + c->hold;
	}
}

/* Update this host's report from the last poll. */
static void update_report(struct coordinator *c)
{
	struct report *r = own_report(c);
	struct digest was = digest_of(r), is;
	bool changed;

	if (!votes_wait(&c->votes)) {
		note_view_change(c, r);
		votes_report(&c->votes, r);
	} else if (r->view.number == c->votes.k.view.number && r->phase == c->votes.k.phase) {
		memcpy(r->down, c->votes.k.down, sizeof(r->down));
	}
	disk_report(c, r);
	update_hold(c);
	r->holds_back = c->holds_until;
	r->leads = c->step != REQ_NONE;
	r->leaves = c->leaves;
	r->is_unconfirmed = c->is_unconfirmed;
	r->has_jobs = c->has_jobs;
	r->awaits_jobs = c->awaits_jobs;
	r->has_lost_jobs = c->now < c->lost_jobs_until;
	r->may_rest = c->may_rest;
	if (c->votes.k.closed)
		c->closed_at = c->now;
	r->reloads = c->now < c->reloads_until;
	detector_excuse_links(c, r);
	r->options = c->cfg.options;
	r->settings = c->cfg.settings;
	r->note = c->cfg.note;
	r->wants = quorum_wanted(c);
	is = digest_of(r);
	changed = detector_list_missing(c, r);
	changed |= probe_list(c, r);
	if (changed || memcmp(&was, &is, sizeof(is)))
		gossip_changed(c);
}

/* The kernel sends no event when the fill step completes, so it must be polled. */
static bool is_filling(const struct coordinator *c)
{
	return c->votes.k.phase == DMRING_PHASE_FILL && !c->votes.k.complete;
}

/* Poll the kernel if it may have changed, and update the report. Returns false on failure. */
static bool poll_kernel(struct coordinator *c)
{
	u64 poll_at = c->poll_at ? c->poll_at + rest_interval(c) : 0;

	if (c->now >= poll_at || !c->poll_ok || c->votes.store_failed || is_filling(c)) {
		int err = votes_refresh(&c->votes);

		if (err != -EINPROGRESS)
			c->poll_ok = !err;
		if (!err && c->votes.k.install_wait)
			c->leases_end_at = c->now + c->votes.k.install_wait * MS;
		c->poll_at = c->now + POLL_INTERVAL;
	}
	if (c->poll_ok)
		update_report(c);
	return c->poll_ok;
}

/* A report below an earlier one means an old state file, such as one restored from a backup. */
static bool is_rolled_back(const struct known_host *k)
{
	const struct report *r = &k->r;

	return r->id == k->last.id && r->cluster_id == k->last.cluster_id &&
	       (r->view.number < k->last.view ||
		(r->view.number == k->last.view && r->promised < k->last.promised));
}

/* A host that has lost its promises could break them, so it gets no vote. */
static void check_rollback(struct coordinator *c, struct known_host *k)
{
	struct report *r = &k->r;

	if (is_rolled_back(k)) {
		if (!k->last.rolled_back)
			describe_rollback(c, k->node);
		k->last.rolled_back = true;
		r->gave_up = true;
		return;
	}
	k->last.id = r->id;
	k->last.cluster_id = r->cluster_id;
	k->last.view = r->view.number;
	k->last.promised = r->promised;
	k->last.rolled_back = false;
}

/* Flap damping is for the host that has failed, not for its replacement. */
static void check_replacement(struct coordinator *c, struct known_host *k, const struct report *r)
{
	if (!k->r.id || k->r.id == r->id)
		return;

	k->departures = 0;
	k->damped_until = 0;
	roster_note_end(c, k);
}

/* Could this report change what this host does? */
static bool is_significant(const struct coordinator *c, u16 i, const struct report *r)
{
	const struct known_host *k = &c->known[i];
	struct digest was = digest_of(&k->r), is = digest_of(r);

	return detector_state(c, i) != HOST_REACHABLE || memcmp(&was, &is, sizeof(is)) ||
	       !probe_same(&k->r, r) || k->r.misses != r->misses ||
	       memcmp(k->r.miss, r->miss, r->misses * sizeof(*r->miss)) ||
	       k->r.silents != r->silents;
}

/* No host waits for a non-leader, so a non-leader can batch the reports that it receives. */
static u64 batch_delay(const struct coordinator *c)
{
	return c->step != REQ_NONE || c->plan.leader == c->self ? 0 : c->round / 4;
}

u64 coordinator_on_report(struct coordinator *c, const struct report *r, bool want_reply, u64 now)
{
	int i = roster_add(c, r->node);

	c->now = now;
	if (i < 0 || i == c->self)
		return c->due;
	if (is_significant(c, i, r))
		c->due = min(c->due, now + batch_delay(c));
	if (c->known[i].missing_since) {
		detector_recovered(c, &c->known[i]);
		c->tries = 0;
	}
	if (r->is_writing || r->number != c->known[i].r.number ||
	    r->attempt != c->known[i].r.attempt)
		detector_answered(&c->known[i]);
	/* Probes of a drained host fail while it restarts. That says nothing about its links. */
	if (c->known[i].r.leaves && !r->leaves)
		probe_forget(&c->known[i].probe);
	check_replacement(c, &c->known[i], r);
	c->known[i].r = *r;
	check_rollback(c, &c->known[i]);
	c->known[i].heard_at = now;
	c->known[i].reported_at = now;
	c->known[i].missing_since = 0;
	c->known[i].removed = false;
	if (want_reply)
		gossip_reply(c, r->node);
	return c->due;
}

void coordinator_on_request(struct coordinator *c, u32 from, const struct step_request *req,
			    u64 now)
{
	c->now = now;
	c->request_at = now;
	/* A successful step has also polled the kernel. */
	c->poll_at = votes_handle_request(&c->votes, from, req) ? 0 : now + POLL_INTERVAL;
	poll_kernel(c);
	gossip_reply(c, from);
}

void coordinator_on_probe(struct coordinator *c, u32 node, enum probe_result result, u64 now)
{
	u16 i = roster_index(c, node);

	c->now = now;
	if (i < c->count)
		probe_done(c, i, result);
}

u64 coordinator_on_stored(struct coordinator *c, int err, u64 duration, u64 now)
{
	c->now = now;
	disk_note_end(c, duration);
	votes_on_stored(&c->votes, err);
	if (c->votes.store_failed) {
		c->poll_ok = false;
		return now + RETRY_INTERVAL;
	}

	/* The leader waits for this vote. */
	c->poll_at = 0;
	if (poll_kernel(c) && c->votes.leader != c->votes.disk.node)
		gossip_reply(c, c->votes.leader);
	return now;
}

/*
 * Timers
 */

/* All links are up, and any pending join or departure is led by another host. */
static bool is_healthy(struct coordinator *c)
{
	if (own_report(c)->is_writing)
		return false;

	return is_running(c) && (c->plan.action == PLAN_NONE || c->plan.leader != c->self);
}

static void update_clock(struct coordinator *c, u64 now)
{
	u64 steps = min((now - c->run_at) / LAG_STEP + 1, 64ULL);

	c->now = now;
	c->run_at = now;

	/*
	 * This process was stalled: do not count that time as silence, and ask for new reports. Its
	 * usual lag is no stall, or a busy host would never have the reports of all hosts.
	 */
	if (c->degraded_at && c->due && now > c->due + max(100 * MS, c->round) + 2 * c->lag)
		c->degraded_at = now;

	/* A long lag also makes runs rare, so it must fade with time, too. */
	while (steps--)
		c->lag -= c->lag / 16;
	if (c->due && now > c->due)
		c->lag = max(c->lag, now - c->due);
}

static void check_degraded(struct coordinator *c)
{
	if (!c->degraded_at && !is_healthy(c)) {
		c->degraded_at = c->now;
		gossip_changed(c);
	}
}

/* Call after planning. Waits until hosts that may want to join have had time to report again. */
static void check_recovered(struct coordinator *c)
{
	u16 i;

	if (!c->degraded_at || !is_healthy(c))
		return;
	restore_voters(c);

	/* The links can return before the reports from the outage are replaced. */
	if (c->outage.lasts || (outage_is_recent(c) && c->plan.action == PLAN_WAIT))
		return;

	for (i = 0; i < c->count; i++)
		if (detector_state(c, i) == HOST_UNCERTAIN &&
		    !votes_has(&c->votes, c->known[i].node))
			return;
	c->degraded_at = 0;
	c->linked = true;
}

/* The time of the next run. @at: when the next report is due */
static u64 due(struct coordinator *c, u64 at)
{
	if (votes_wait(&c->votes))
		return min(at, disk_due(c));

	if (is_filling(c))
		at = min(at, c->now + max(5 * MS, c->round / 8));
	if (c->degraded_at && (c->needed_at || detector_has_suspects(c)))
		at = min(at, c->now + detector_interval(c, c->self) / 2);
	if (!c->degraded_at && !is_healthy(c))
		return c->now;
	return min(at, leader_due(c));
}

u64 coordinator_run(struct coordinator *c, u64 now)
{
	u64 at;

	update_clock(c, now);
	if (!poll_kernel(c)) {
		c->due = now + RETRY_INTERVAL;
		return c->due;
	}
	rest_hear_base(c);
	check_degraded(c);
	outage_run(c);
	detector_run(c);
	at = leader_run(c) ? probe_run(c) : now;
	check_recovered(c);
	/* A leader has also changed its own kernel. */
	if (c->step != REQ_NONE)
		poll_kernel(c);
	else
		update_report(c);
	c->due = due(c, min(at, gossip_run(c)));
	return c->due;
}
