// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Leading a view change through its steps
 *
 *	prepare	all participants promise; the leader then chooses the record
 *	fill	only for a new record: its hosts get its messages
 *	vote	the participants store the record, which a quorum of them makes the chosen one
 *	install	each host carries the record out, or gives up its place
 */
#include "internal.h"

#define MS		DMRING_NS_PER_MS
#define RESEND_INTERVAL	(15 * MS)
#define RESEND_PAUSE_MAX (250 * MS)	/* one lost request must not cost a large ring its lease */
#define TURN		(80 * MS)	/* after this, the next host in line may lead */

static void end_attempt(struct coordinator *c, bool done)
{
	c->step = REQ_NONE;
	c->tries = done ? 0 : c->tries + 1;
	if (!done)
		c->retry_at = c->now + (c->ops->random(c->host) % 16 + 1) * MS *
			    (1 << min(c->tries, 5U));
}

static bool has_promised(const struct coordinator *c, const struct report *r)
{
	return r->number == c->plan.number && r->attempt == c->attempt &&
	       r->leader == c->known[c->self].node;
}

static bool has_voted(const struct coordinator *c, const struct report *r)
{
	return r->accepted.number == c->plan.number && r->accepted.attempt == c->attempt;
}

/* A host that lacks the last view has no vote, and stores the record in the fill step. */
static bool has_filled(const struct coordinator *c, const struct report *r)
{
	return has_voted(c, r) ||
	       (has_promised(c, r) && r->complete && report_same_view(&r->view, &c->plan.base));
}

/* Has the host at index @i completed the requested step, or does the step not concern it? */
static bool is_done(const struct coordinator *c, u16 i)
{
	const struct report *r = report_of(c, i);
	bool is_listed = dmring_view_next_host(&c->request.rec, r->node);

	if (c->step == REQ_PREPARE)
		return has_promised(c, r) && r->phase == DMRING_PHASE_PREPARED &&
		       !rules_role_outdated(c, &c->plan, i);
	if (c->step == REQ_FILL)
		return !role_is_member(c->plan.role[i]) || has_filled(c, r);
	if (c->step == REQ_VOTE)
		return has_voted(c, r) || (!is_listed && !quorum_has_vote(&c->plan, r));

	/* A view replaces the vote. With dynamic quorum, only the hosts of the view store it. */
	return !has_voted(c, r) || (!is_listed && !c->request.voters.count);
}

static void request_step(struct coordinator *c, u16 i)
{
	struct step_request *req = &c->request;
	const struct report *r = report_of(c, i);

	req->joins = c->plan.role[i] == ROLE_JOINS || !r->live;
	req->abstains = c->step == REQ_VOTE && dmring_view_next_host(&req->rec, r->node) &&
			!report_can_carry_out(r, &req->rec);
	if (i != c->self) {
		if (c->step == REQ_PREPARE)
			detector_asked(c, &c->known[i]);
		c->ops->request(c->host, c->known[i].node, req);
		return;
	}
	votes_handle_request(&c->votes, c->known[i].node, req);
	c->poll_at = 0;
}

/* The number of hosts that stay in the view, and have not stopped it for a view change */
static u16 count_running(const struct coordinator *c)
{
	u16 i, n = 0;

	for (i = 0; i < c->count; i++)
		n += c->plan.role[i] == ROLE_STAYS && c->known[i].r.phase == DMRING_PHASE_RUN;
	return n;
}

/* The attempt has not stopped any host of the current view yet. */
static bool is_harmless(const struct coordinator *c)
{
	return c->step == REQ_PREPARE && count_running(c) == c->plan.base.count;
}

/* A running ring is not stopped until the joining hosts have shown that they respond. */
static bool awaits_joiners(const struct coordinator *c)
{
	u16 i;

	if (!is_harmless(c))
		return false;
	for (i = 0; i < c->count; i++)
		if (c->plan.role[i] == ROLE_JOINS && !is_done(c, i))
			return true;
	return false;
}

static void request_step_from_all(struct coordinator *c)
{
	u64 pause = min(c->round / 4, RESEND_PAUSE_MAX);
	bool only_joiners = awaits_joiners(c);
	u16 n, i;

	/* This host comes last, so that the other hosts do not wait for its disk. */
	for (n = 1; n <= c->count; n++) {
		i = (c->self + n) % c->count;
		if (c->plan.role[i] && !is_done(c, i) &&
		    (!only_joiners || c->plan.role[i] == ROLE_JOINS))
			request_step(c, i);
	}
	/* Back off: repeating a request does not speed up a slow host. */
	c->resend_at = c->now + max(RESEND_INTERVAL, pause) +
		       min((c->now - c->step_at) / 4, RESEND_PAUSE_MAX);
}

static void begin_step(struct coordinator *c, u8 step)
{
	c->step = step;
	c->request.step = step;
	c->step_at = c->now;
	request_step_from_all(c);
}

static u32 next_attempt(const struct coordinator *c)
{
	u32 last = c->request.rec.number == c->plan.number ? c->attempt : 0;
	u16 i;

	for (i = 0; i < c->count; i++) {
		const struct report *r = &c->known[i].r;

		if (r->number == c->plan.number)
			last = max(last, r->attempt);
		if (r->view.number + 1 == c->plan.number)
			last = max(last, r->promised);
	}
	return last + (upgrade_allows(c, last + 1, !record_find_accepted(c, &c->plan)) ? 1 : 2);
}

static void begin_attempt(struct coordinator *c)
{
	/* An exclusion is no retry of a failed admission. Retries are not logged. */
	if (c->was_harmless && count_role(c, &c->plan, ROLE_STAYS) < c->plan.base.count)
		c->tries = 0;
	c->was_harmless = false;

	describe_attempt(c);
	detector_forget_requests(c);
	c->attempt = next_attempt(c);
	c->request.cluster_id = c->plan.cluster_id;
	c->request.base = report_view_hash(&c->plan.base);
	c->request.voters = c->plan.next_voters;
	c->request.all_prepared = false;
	c->request.rec.number = c->plan.number;
	c->request.rec.attempt = c->attempt;
	begin_step(c, REQ_PREPARE);
}

static bool all_done(const struct coordinator *c)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (c->plan.role[i] && !is_done(c, i))
			return false;
	return true;
}

/* Has another leader obtained a higher promise from this host, or installed the view on it? */
static bool is_preempted(const struct coordinator *c, const struct report *r)
{
	/* The requests for a first view have no cluster ID yet. */
	if (r->cluster_id && !c->request.cluster_id)
		return true;
	if (r->cluster_id == c->request.cluster_id && r->view.number >= c->request.rec.number)
		return true;
	return r->number == c->request.rec.number &&
	       (r->attempt > c->attempt ||
		(r->attempt == c->attempt && r->leader != c->known[c->self].node));
}

/* The fill step needs links between the hosts. Returns one that lacks some, or c->count. */
static u16 find_unlinked(const struct coordinator *c)
{
	struct mesh m;
	u16 i;

	if (c->step != REQ_FILL)
		return c->count;

	mesh_build(&m, c, &c->plan);
	for (i = 0; i < c->count; i++)
		if (role_is_member(c->plan.role[i]) && !is_done(c, i) &&
		    mesh_has_conflict(&m, c->plan.role, i))
			break;
	return i;
}

/* The plan is older than the verdict on host @i. */
static bool has_become_lossy(const struct coordinator *c, u16 i)
{
	return c->step != REQ_INSTALL && c->known[i].impaired_since > c->step_at &&
	       host_is_lossy(c, i);
}

/* The disk of host @i has turned out to be slow, and a new plan would do without that host. */
static bool has_become_slow(const struct coordinator *c, u16 i)
{
	struct plan fresh;

	if (!disk_is_slow(c, report_of(c, i)))
		return false;

	fresh = c->plan;
	rules_plan(c, &fresh);
	return report_of(c, i)->write_ms > fresh.write_limit;
}

/* The participant at index @i has completed the step, but the attempt would still fail on it. */
static bool is_later_obstacle(const struct coordinator *c, u16 i)
{
	/* After a slow promise of a joining host, the ring would be stopped in vain. */
	if (is_harmless(c))
		return has_become_slow(c, i);

	/* The fill step needs all hosts of the record, because the messages travel through them. */
	return c->step < REQ_VOTE && role_is_member(c->plan.role[i]) &&
	       detector_state(c, i) == HOST_MISSING;
}

/* The participant at index @i is missing, or will not complete the step. */
static bool is_obstacle(const struct coordinator *c, u16 i)
{
	if (has_become_lossy(c, i))
		return true;
	if (is_done(c, i))
		return is_later_obstacle(c, i);

	/* This also ends an install step, or a hung disk would keep the leader from a new plan. */
	return has_become_slow(c, i) || detector_state(c, i) == HOST_MISSING ||
	       is_preempted(c, &c->known[i].r) || detector_is_deaf(c, &c->known[i]) ||
	       (c->step < REQ_VOTE && rules_role_outdated(c, &c->plan, i));
}

/* The index of the first host that keeps the attempt from succeeding, or c->count */
static u16 find_obstacle(const struct coordinator *c)
{
	u16 i = 0;

	while (i < c->count && !(c->plan.role[i] && is_obstacle(c, i)))
		i++;
	return i < c->count ? i : find_unlinked(c);
}

/* The index of the first host that the step waits for; there must be one. */
static u16 find_awaited(const struct coordinator *c)
{
	bool joiner = awaits_joiners(c);
	u16 i = 0;

	while (!c->plan.role[i] || is_done(c, i) || (joiner && c->plan.role[i] != ROLE_JOINS))
		i++;
	return i;
}

/* What the log says about host @i, which has made the attempt fail */
static const char *cause_of_failure(const struct coordinator *c, u16 i)
{
	if (has_become_lossy(c, i))
		return "loses packets";
	if (is_done(c, i))
		return is_harmless(c) ? "has a slow disk" : "does not respond";

	if (c->step == REQ_VOTE)
		return "did not vote";

	return c->step == REQ_FILL ? "did not complete the fill step" :
				     "did not complete the prepare step";
}

/* A host that has only restarted its ringd, or promised another leader, must keep its place. */
static bool may_do_without(const struct coordinator *c, u16 i)
{
	return c->step == REQ_VOTE && !upgrade_is_tentative(c->attempt) &&
	       (has_promised(c, report_of(c, i)) || !detector_is_reachable(c, i));
}

/* Host @i fails. That ends the attempt, unless a quorum can vote without it. */
static void give_up_on(struct coordinator *c, u16 i)
{
	const char *cause = cause_of_failure(c, i);
	bool succeeds = c->step == REQ_INSTALL;

	c->was_harmless = is_harmless(c);
	if (may_do_without(c, i)) {
		c->plan.role[i] = ROLE_NONE;
		succeeds = quorum_is_reached(c, &c->plan);
	}

	describe_failure(c, i, succeeds ? NULL : cause);
	if (!succeeds || c->step == REQ_INSTALL)
		end_attempt(c, succeeds);
}

static bool is_overdue(const struct coordinator *c)
{
	/* The other hosts wait for read leases about as long as this one. */
	u64 since = max(max(c->step_at, c->disk.awaited_at), c->leases_end_at);

	return c->now > since + 2 * detector_reply_timeout(c) + 2 * c->round;
}

static void await_step(struct coordinator *c)
{
	u16 i = find_obstacle(c);

	if (i < c->count)
		give_up_on(c, i);
	else if (is_overdue(c))
		give_up_on(c, find_awaited(c));
	else if (c->now >= c->resend_at)
		request_step_from_all(c);
}

/*
 * Has the prepare step ended the read leases of all hosts? A restarted host does not count, because
 * the members of its old daemon may still see the old lease.
 */
static bool have_all_prepared(const struct coordinator *c)
{
	const struct plan *p = &c->plan;
	u16 i, prepared = 0;

	/* Only a host that stays knows the leases of earlier views. A lone host's has no end. */
	if (!dmring_view_count_staying(&c->request.rec))
		return c->count == 1;

	for (i = 0; i < c->count; i++)
		prepared += p->role[i] && plan_may_stay(p, report_of(c, i));
	return prepared == p->base.count;
}

/* All participants have promised. A record that a voter has accepted needs no fill step. */
static void choose_record(struct coordinator *c)
{
	const struct report *voter = record_find_accepted(c, &c->plan);
	struct step_request *req = &c->request;

	if (!upgrade_allows(c, c->attempt, !voter)) {
		end_attempt(c, false);
		return;
	}

	if (voter) {
		describe_earlier_record(c, voter->node);
		req->rec = voter->accepted;
		req->voters = voter->next_voters;
	} else {
		record_build(c, &c->plan, &req->rec);
	}

	req->rec.attempt = c->attempt;
	req->all_prepared = have_all_prepared(c);
	if (!req->voters.count)
		c->plan.rec = req->rec;
	begin_step(c, voter ? REQ_VOTE : REQ_FILL);
}

static void advance_attempt(struct coordinator *c)
{
	if (!all_done(c))
		await_step(c);
	else if (c->step == REQ_INSTALL)
		end_attempt(c, true);
	/* A participant may have lost its vote, or have entered a later view. */
	else if (quorum_spare_votes(c, &c->plan) < 0)
		end_attempt(c, false);
	else if (c->step == REQ_PREPARE)
		choose_record(c);
	else
		begin_step(c, c->step + 1);
}

/* The number of hosts that may lead before this one */
static u16 leader_rank(const struct coordinator *c)
{
	u16 i, n = 0;

	for (i = c->plan.leader; i != c->self && n < c->count; i = (i + 1) % c->count)
		n += rules_may_lead(c, &c->plan, i);
	return n;
}

/* No running host of the current view is blocked until the next view. */
static bool blocks_no_host(const struct coordinator *c)
{
	u16 n = count_running(c);

	return !n || n == c->plan.base.count;
}

/* The first view is being formed, and more hosts may still appear. */
static bool is_forming(const struct coordinator *c)
{
	u16 i, n = 0;

	for (i = 0; i < c->count; i++)
		n += c->plan.role[i] && c->known[i].r.view.number == DMRING_VIEW_STATIC &&
		     dmring_view_index(&c->plan.base, c->known[i].node) != DMRING_VIEW_NONE;
	return c->plan.base.number == DMRING_VIEW_STATIC &&
	       (c->cfg.discovery || n < c->plan.base.count);
}

/* A step can take longer than a turn, so leaders would otherwise preempt each other. */
static bool is_led_by_other(const struct coordinator *c)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (i != c->self && c->plan.role[i] && report_of(c, i)->leads)
			return true;
	return false;
}

/* When it is this host's turn to lead the planned change */
static u64 turn_at(const struct coordinator *c)
{
	u64 wait = leader_rank(c) * (max(TURN, c->cfg.dead / 2) + 2 * c->round + 2 * c->lag);
	u64 busy_at = max(c->request_at, c->disk.awaited_at);

	if (!c->needed_at || !rules_may_lead(c, &c->plan, c->self) || is_led_by_other(c))
		return NEVER;
	/* A new host needs one round to contact all other hosts, and more may be starting. */
	if (blocks_no_host(c))
		wait += TURN / 2 + c->round;
	/* Such a host still leads in the end, because no other host may be able to. */
	if (host_is_lossy(c, c->self))
		wait += c->cfg.dead;
	wait += sides_wait(c, &c->plan);
	if (is_forming(c))
		wait += c->cfg.form_wait;
	return max(max(c->needed_at, busy_at ? busy_at + TURN : 0) + wait, c->retry_at);
}

/* Enters the last view, which another host has reported. */
static int catch_up(struct coordinator *c)
{
	const struct plan *p = &c->plan;

	c->needed_at = 0;
	c->poll_at = 0;
	if (rules_has_accepted_base(p, report_of(c, c->self)))
		return votes_carry_out(&c->votes);

	return votes_learn(&c->votes, p->cluster_id, &p->base, &p->voters, p->cut_hash);
}

/* The record is chosen, so the install needs no new request. Returns true if it has ended. */
static bool repeat_install(struct coordinator *c)
{
	if (!c->votes.must_install || c->now < c->leases_end_at)
		return false;

	c->poll_at = 0;
	return votes_carry_out(&c->votes) != -EAGAIN;
}

bool leader_run(struct coordinator *c)
{
	struct plan *p = &c->plan;

	/* No request is repeated meanwhile, so a host that has lost one is not deaf. */
	if (votes_wait(&c->votes)) {
		detector_forget_requests(c);
		return true;
	}

	if (repeat_install(c))
		return false;

	if (c->step == REQ_NONE)
		rules_plan(c, p);
	disk_run(c);

	if (c->step != REQ_NONE) {
		advance_attempt(c);
		return c->step != REQ_NONE;
	}
	if (rules_is_behind(c, p))
		return catch_up(c) == -EAGAIN;
	if (p->action == PLAN_WAIT)
		roster_add_voters(c, &p->base, &p->voters, &p->rec);
	if (p->action != PLAN_CHANGE)
		c->needed_at = 0;
	else if (!c->needed_at)
		c->needed_at = c->now;
	if (c->now >= turn_at(c))
		begin_attempt(c);
	return true;
}

static u64 install_due(const struct coordinator *c)
{
	if (!c->votes.must_install)
		return NEVER;

	return c->now < c->leases_end_at ? c->leases_end_at : c->now + RESEND_INTERVAL;
}

u64 leader_due(const struct coordinator *c)
{
	if (c->step == REQ_NONE)
		return min(turn_at(c), install_due(c));
	return all_done(c) ? c->now : min(c->resend_at, install_due(c));
}
