// SPDX-License-Identifier: GPL-2.0-or-later
/* Rules for choosing the next view */
#include "internal.h"

/*
 * The ring and its last view
 */

/* The size of one ring. Hosts that are in it outweigh hosts that only remember it. */
static u32 weight(const struct coordinator *c, u64 cluster_id)
{
	u32 n = 0;
	u16 i;

	for (i = 0; i < c->count && cluster_id; i++)
		if (detector_is_reachable(c, i) && report_of(c, i)->cluster_id == cluster_id)
			n += report_of(c, i)->live ? DMRING_HOSTS_MAX : 1;
	return n;
}

/* Rings that formed separately merge into the larger one. */
static u64 choose_ring(const struct coordinator *c)
{
	u64 best = 0, cluster_id;
	u32 capacity = 0, n;
	u16 i;

	for (i = 0; i < c->count; i++) {
		cluster_id = detector_is_reachable(c, i) ? report_of(c, i)->cluster_id : 0;
		n = cluster_id == best ? 0 : weight(c, cluster_id);
		if (n > capacity || (n && n == capacity && cluster_id < best)) {
			capacity = n;
			best = cluster_id;
		}
	}
	return best;
}

/* Partitions can have views with the same number. Prefer more hosts, then the higher hash. */
static bool is_later(const struct dmring_view *a, const struct dmring_view *b)
{
	if (a->number != b->number)
		return a->number > b->number;
	if (a->count != b->count)
		return a->count > b->count;
	return report_view_hash(a) > report_view_hash(b);
}

/* The report with the latest view, or NULL */
static const struct report *find_latest(const struct coordinator *c, u64 cluster_id)
{
	const struct report *best = NULL, *r;
	u16 i;

	for (i = 0; i < c->count; i++) {
		r = report_of(c, i);
		if (detector_is_reachable(c, i) && r->cluster_id == cluster_id && r->view.count &&
		    (!best || is_later(&r->view, &best->view)))
			best = r;
	}
	return best;
}

static bool is_any_uncertain(const struct coordinator *c, const struct dmring_view *among)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (detector_state(c, i) == HOST_UNCERTAIN &&
		    dmring_view_index(among, c->known[i].node) != DMRING_VIEW_NONE)
			return true;
	return false;
}

static u64 find_cut_hash(const struct coordinator *c, const struct dmring_view *view)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (report_of(c, i)->cut_hash && report_same_view(&report_of(c, i)->view, view))
			return report_of(c, i)->cut_hash;
	return 0;
}

/*
 * Hosts that have not entered the last view yet
 */

/* An earlier attempt may have had the same hosts, but fewer messages of the ending view. */
bool rules_has_accepted_base(const struct plan *p, const struct report *r)
{
	return report_record_yields(&r->accepted, &p->base) && r->accepted.base == p->base.base &&
	       voters_same(&r->next_voters, &p->voters) &&
	       (!p->cut_hash || p->cut_hash == report_cut_hash(&r->accepted));
}

/* The last view lists the host, and its state file shows that it has helped to make that view. */
static bool has_taken_part(const struct plan *p, const struct report *r)
{
	if (!p->cluster_id || dmring_view_index(&p->base, r->node) == DMRING_VIEW_NONE)
		return false;
	/* A new host has no cluster ID yet. A host of another ring has its own view numbers. */
	if (r->cluster_id && r->cluster_id != p->cluster_id)
		return report_record_yields(&r->accepted, &p->base);

	return r->accepted.number == p->base.number ||
	       (r->promised && r->view.number + 1 == p->base.number);
}

/*
 * The host must enter the last view before it can vote or join. With dynamic quorum, a new or
 * restored state file gives no vote: the ring may since have shrunk to hosts that are not heard.
 */
static bool is_behind(const struct plan *p, const struct report *r)
{
	return !report_same_view(&r->view, &p->base) &&
	       (p->voters.count || has_taken_part(p, r) || upgrade_awaits(p, r));
}

bool rules_is_behind(const struct coordinator *c, const struct plan *p)
{
	const struct report *r = report_of(c, c->self);

	/* A host leaves its own ring only when it knows how much of that ring is left. */
	return is_behind(p, r) && (!r->cluster_id || r->cluster_id == p->cluster_id ||
				   rules_has_accepted_base(p, r) || !is_any_uncertain(c, &r->view));
}

/*
 * Participants of a new view
 */

static bool may_take_part(const struct coordinator *c, const struct plan *p, u16 i)
{
	return detector_is_reachable(c, i) && report_of(c, i)->write_ms <= p->write_limit;
}

/* Hosts that are kept out of the view, in the order in which they are used to reach a majority */
enum reserve {
	RESERVE_NONE,
	RESERVE_SLOW,
	RESERVE_LEAVING,
	RESERVE_DAMPED,
	RESERVE_LOSSY,
	RESERVE_DRAINED,
	RESERVE_END
};

static enum reserve reserve_of(const struct coordinator *c, const struct plan *p, u16 i)
{
	const struct report *r = report_of(c, i);

	if (r->leaves)
		return plan_may_stay(p, r) ? RESERVE_LEAVING : RESERVE_DRAINED;
	if (blame_breaks_ring(c, i))
		return RESERVE_LOSSY;
	if (c->known[i].node == p->slow_host)
		return RESERVE_SLOW;
	if (r->holds_back)
		return RESERVE_DAMPED;
	if (plan_may_stay(p, r))
		return RESERVE_NONE;

	return c->known[i].damped_until > c->now ? RESERVE_DAMPED : RESERVE_NONE;
}

static u8 member_role(const struct coordinator *c, const struct plan *p, u16 i)
{
	const struct report *r = report_of(c, i);

	if (!may_take_part(c, p, i) || is_behind(p, r))
		return ROLE_NONE;
	return plan_may_stay(p, r) ? ROLE_STAYS : ROLE_JOINS;
}

static u8 wanted_role(const struct coordinator *c, const struct plan *p, u16 i)
{
	enum reserve kind = reserve_of(c, p, i);
	u8 role = member_role(c, p, i);

	if (!role || kind == RESERVE_NONE)
		return role;

	/* Each step of the change would wait for its vote. */
	if (kind == RESERVE_LOSSY || kind == RESERVE_SLOW)
		return ROLE_NONE;

	return plan_has_host(p, report_of(c, i)) ? ROLE_VOTES : ROLE_NONE;
}

/* Hosts of the last view come first, unless only another choice of hosts has a quorum. */
static void drop_unreachable(const struct coordinator *c, struct plan *p, const struct mesh *m)
{
	bool first[DMRING_HOSTS_MAX], votes[DMRING_HOSTS_MAX];
	int spare = quorum_spare_votes(c, p);
	u8 all[DMRING_HOSTS_MAX];
	u16 i;

	memcpy(all, p->role, c->count);
	for (i = 0; i < c->count; i++)
		first[i] = plan_has_host(p, report_of(c, i));
	mesh_drop_unreachable(m, p->role, first);
	if (spare < 0 || quorum_spare_votes(c, p) >= 0)
		return;
	for (i = 0; i < c->count; i++)
		votes[i] = quorum_has_vote(p, report_of(c, i));
	if (mesh_search(m, all, votes, spare))
		memcpy(p->role, all, c->count);
}

/* The joining host to leave out because a log is too small for @hosts hosts, or c->count */
static u16 find_excess(const struct coordinator *c, const struct plan *p, u16 hosts)
{
	u16 i, last = c->count, smallest = c->count;
	const struct report *r;

	for (i = 0; i < c->count; i++) {
		r = report_of(c, i);
		if (p->role[i] == ROLE_JOINS)
			last = i;
		if (role_is_member(p->role[i]) && !report_supports(r, hosts) &&
		    (smallest == c->count || r->capacity <= report_of(c, smallest)->capacity))
			smallest = i;
	}
	return smallest == c->count || p->role[smallest] == ROLE_JOINS ? smallest : last;
}

/* A kernel would reject the record only after the ring has been stopped for it. */
static void drop_excess(const struct coordinator *c, struct plan *p)
{
	u16 i, hosts = count_role(c, p, ROLE_STAYS) + count_role(c, p, ROLE_JOINS);

	while ((i = find_excess(c, p, hosts--)) < c->count)
		p->role[i] = plan_has_host(p, report_of(c, i)) ? ROLE_VOTES : ROLE_NONE;
}

/* Gives the hosts the @wanted roles, as far as possible. Returns true if probes are outstanding. */
static bool assign_roles(const struct coordinator *c, struct plan *p, const struct mesh *m,
			 const u8 *wanted)
{
	bool unproven;

	memcpy(p->role, wanted, c->count);
	drop_unreachable(c, p, m);
	unproven = mesh_drop_unproven(m, p->role);
	drop_excess(c, p);
	quorum_choose_voters(c, p);
	return unproven;
}

/*
 * Removes the hosts of the opposite side from @wanted, if a quorum remains. With dynamic quorum,
 * they first vote themselves out.
 */
static void take_side_of_base(const struct coordinator *c, struct plan *p, const struct mesh *m,
			      u8 *wanted)
{
	u8 side[DMRING_HOSTS_MAX];
	u16 i;

	memcpy(side, wanted, c->count);
	for (i = 0; i < c->count; i++)
		if (wanted[i] && sides_is_opposite(c, m, i))
			side[i] = ROLE_NONE;
	if (!memcmp(side, wanted, c->count))
		return;

	assign_roles(c, p, m, side);
	if (quorum_is_reached(c, p)) {
		memcpy(wanted, side, c->count);
		return;
	}

	p->opposes_base = true;
	for (i = 0; i < c->count && !p->voters.count; i++)
		if (wanted[i] == ROLE_STAYS && !side[i])
			wanted[i] = ROLE_VOTES;
}

/* Availability comes first. With dynamic quorum, drained and damped hosts vote from outside. */
static void call_up_reserve(const struct coordinator *c, struct plan *p, const struct mesh *m,
			    u8 *wanted)
{
	enum reserve kind;
	u16 i;

	for (kind = RESERVE_NONE + 1; kind < RESERVE_END; kind++) {
		if (!p->voters.count && !p->next_voters.count && kind != RESERVE_LOSSY)
			continue;

		for (i = 0; i < c->count; i++) {
			if (reserve_of(c, p, i) != kind || !member_role(c, p, i) ||
			    !quorum_has_vote(p, report_of(c, i)))
				continue;
			if (quorum_is_reached(c, p))
				return;
			wanted[i] = member_role(c, p, i);
			assign_roles(c, p, m, wanted);
		}
	}
}

bool rules_role_outdated(const struct coordinator *c, const struct plan *p, u16 i)
{
	bool may_stay = plan_may_stay(p, report_of(c, i));

	return role_is_member(p->role[i]) && may_stay != (p->role[i] == ROLE_STAYS);
}

/*
 * The plan
 */

static bool must_go(const struct plan *p, const struct known_host *k)
{
	return k->removed || k->r.leaves || k->node == p->slow_host;
}

/* A promise that reaches the disk after its attempt has ended still stops the host's kernel. */
static bool has_stopped_late(const struct plan *p, const struct known_host *k)
{
	return k->r.write_ms > p->write_limit && k->r.number == p->number &&
	       k->r.phase != DMRING_PHASE_RUN;
}

/*
 * While all links are up, a silent ringd, a slow disk or a lossy host stops nobody. Such a host
 * keeps its place until a view change is needed for another reason.
 */
static bool runs_without_absent(const struct coordinator *c, const struct plan *p)
{
	const struct known_host *k;

	for (k = c->known; k < c->known + c->count; k++) {
		if (dmring_view_index(&p->base, k->node) == DMRING_VIEW_NONE)
			continue;
		if (p->role[k - c->known] ? !k->r.closed : must_go(p, k) || has_stopped_late(p, k))
			return false;
	}
	return count_role(c, p, ROLE_STAYS) && !is_any_uncertain(c, &p->base);
}

static bool is_unchanged(const struct coordinator *c, const struct plan *p)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (p->role[i] &&
		    (p->role[i] != ROLE_STAYS || report_of(c, i)->phase != DMRING_PHASE_RUN))
			return false;
	if (count_role(c, p, ROLE_STAYS) == p->base.count)
		return voters_same(&p->voters, &p->next_voters);
	return runs_without_absent(c, p);
}

/* A host outside the last view leads only if none of that view's hosts is left. */
static bool is_outsider(const struct coordinator *c, const struct plan *p, u16 i)
{
	u16 o;

	if (plan_has_host(p, report_of(c, i)))
		return false;
	for (o = 0; o < c->count; o++)
		if (p->role[o] && plan_has_host(p, report_of(c, o)))
			return true;
	return !quorum_has_vote(p, report_of(c, i));
}

bool rules_may_lead(const struct coordinator *c, const struct plan *p, u16 i)
{
	return p->role[i] && (p->action != PLAN_CHANGE || !is_outsider(c, p, i));
}

/* An impaired host is the last choice, and so is one that needs a second observer to lead. */
static u16 first_of(const struct coordinator *c, const struct plan *p, u8 role)
{
	u16 i, last = c->count;

	for (i = 0; i < c->count; i++) {
		if (p->role[i] != role || !rules_may_lead(c, p, i))
			continue;

		if (!host_is_impaired(c, i) && !detector_misses_reachable(c, report_of(c, i)))
			return i;
		last = min(last, i);
	}
	return last;
}

/* Prefer a host that stays in the ring. */
static void find_leader(const struct coordinator *c, struct plan *p)
{
	static const u8 order[] = { ROLE_STAYS, ROLE_JOINS, ROLE_VOTES };
	u16 i;

	p->leader = c->count;
	for (i = 0; i < ARRAY_SIZE(order) && p->leader == c->count; i++)
		p->leader = first_of(c, p, order[i]);
}

/* Plans a view with the same hosts if the sequencer must change. Returns true if it has. */
static bool plan_handover(const struct coordinator *c, struct plan *p)
{
	u16 i = sequencer_to_relieve(c, p);

	if (i == c->count || count_role(c, p, ROLE_STAYS) + !p->role[i] != p->base.count)
		return false;

	/* Even a lossy host gets one attempt. If that stalls, the next plan leaves it out. */
	if (host_is_lossy(c, i) && member_role(c, p, i) == ROLE_STAYS)
		p->role[i] = ROLE_STAYS;

	return p->role[i] == ROLE_STAYS;
}

/* Returns false if the last view needs no change. *@unproven: see assign_roles() */
static bool choose_hosts(const struct coordinator *c, struct plan *p, const struct mesh *m,
			 bool *unproven)
{
	u8 wanted[DMRING_HOSTS_MAX];
	u16 i;

	for (i = 0; i < c->count; i++)
		wanted[i] = wanted_role(c, p, i);
	take_side_of_base(c, p, m, wanted);

	*unproven = assign_roles(c, p, m, wanted);
	if (!is_unchanged(c, p))
		call_up_reserve(c, p, m, wanted);
	if (!is_unchanged(c, p))
		return true;

	return plan_handover(c, p);
}

/* The node ID of a host of the last view that only this host misses, or 0 */
static u32 find_unconfirmed(const struct coordinator *c, const struct plan *p)
{
	const struct known_host *k;

	for (k = c->known; k < c->known + c->count; k++) {
		if (!k->missing_since || must_go(p, k) || host_is_lossy(c, k - c->known) ||
		    dmring_view_index(&p->base, k->node) == DMRING_VIEW_NONE)
			continue;

		if (!detector_is_confirmed(c, p, k - c->known))
			return k->node;
	}
	return 0;
}

/* Does @p leave out a host of the last view that could have stayed? */
static bool blames_host(const struct coordinator *c, const struct plan *p)
{
	const struct known_host *k;

	for (k = c->known; k < c->known + c->count; k++)
		if (!p->role[k - c->known] && !k->removed && !k->r.leaves &&
		    dmring_view_index(&p->base, k->node) != DMRING_VIEW_NONE)
			return true;
	return false;
}

/* The host will install the last view by itself, unless it cannot hear of it. */
static bool is_installing(const struct coordinator *c, const struct plan *p, u16 i)
{
	const struct report *r = report_of(c, i);

	return may_take_part(c, p, i) && is_behind(p, r) && rules_has_accepted_base(p, r) &&
	       report_can_carry_out(r, &r->accepted) && !report_misses(r, c->known[c->self].node);
}

/* Is the place of any host in the last view still open? */
static bool awaits_reports(const struct coordinator *c, const struct plan *p)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (is_installing(c, p, i))
			return true;
	return is_any_uncertain(c, &p->base);
}

/* Returns true if the change must wait, with the reason in @p. */
static bool must_wait(const struct coordinator *c, struct plan *p, bool unproven)
{
	bool stays = count_role(c, p, ROLE_STAYS);
	u32 unconfirmed = find_unconfirmed(c, p);

	if (awaits_reports(c, p))
		describe_append(p->wait_reason, "waiting for reports from all hosts of view %u",
				p->base.number);
	/* If no host is running, a short wait avoids a second view change. */
	else if (unproven && !stays)
		describe_append(p->wait_reason, "testing the links between the hosts");
	else if (!quorum_is_reached(c, p))
		quorum_describe_missing(c, p);
	else if (!stays && !count_role(c, p, ROLE_JOINS))
		describe_append(p->wait_reason, "all hosts are leaving; view %u remains the last",
				p->base.number);
	else if (unconfirmed)
		describe_append(p->wait_reason, "only this host does not hear host %u",
				unconfirmed);
	else if (outage_is_recent(c) && blames_host(c, p))
		describe_append(p->wait_reason, "waiting for all hosts to return after an outage");
	return p->wait_reason[0];
}

static void plan_within_limit(const struct coordinator *c, struct plan *p)
{
	const struct report *voter;
	bool unproven;
	struct mesh m;

	p->action = PLAN_NONE;
	p->rec.number = 0;
	p->wait_reason[0] = '\0';
	p->next_voters = p->voters;
	p->opposes_base = false;
	p->slow_host = blame_slow_host(c, p);

	mesh_build(&m, c, p);
	if (!choose_hosts(c, p, &m, &unproven))
		return;

	voter = record_find_accepted(c, p);
	if (voter && !voter->next_voters.count)
		p->rec = voter->accepted;
	p->action = must_wait(c, p, unproven) ? PLAN_WAIT : PLAN_CHANGE;
}

static bool lacks_quorum(const struct coordinator *c, const struct plan *p)
{
	return p->action == PLAN_WAIT && !quorum_is_reached(c, p) && !awaits_reports(c, p);
}

/* Plans again with the next slower disk. Returns false if there is none. */
static bool raise_limit(const struct coordinator *c, struct plan *p)
{
	u32 next = disk_next_slower(c, p->write_limit);

	if (!next)
		return false;

	p->write_limit = disk_limit_beside(next);
	plan_within_limit(c, p);
	return true;
}

/* The side of the base ring may have a quorum only together with a slow disk. */
static void plan_for_side_of_base(const struct coordinator *c, struct plan *p)
{
	struct plan slower = *p;

	while (slower.opposes_base)
		if (!raise_limit(c, &slower))
			return;
	*p = slower;
}

/* Hosts with slow disks take part only as far as the quorum needs them, the fastest first. */
static void plan_with_fastest(const struct coordinator *c, struct plan *p)
{
	p->write_limit = disk_limit(c, p);
	plan_within_limit(c, p);

	while (lacks_quorum(c, p))
		if (!raise_limit(c, p))
			return;
	if (p->opposes_base)
		plan_for_side_of_base(c, p);
}

/* Added hosts may outnumber an existing ring. They must not form a second ring beside it. */
static bool awaits_ring(const struct coordinator *c, struct plan *p)
{
	const struct known_host *k;

	if (p->cluster_id || votes_live(&c->votes))
		return false;
	for (k = c->known; k < c->known + c->count; k++) {
		if (!k->non_reporting || k->removed)
			continue;
		snprintf(p->wait_reason, sizeof(p->wait_reason),
			 "waiting for host %u, which is running and may already have this ring; give it the same configuration file and reload its ringd",
			 k->node);
		return true;
	}
	return false;
}

void rules_plan(const struct coordinator *c, struct plan *p)
{
	const struct report *last;

	p->rec.number = 0;
	p->wait_reason[0] = '\0';
	p->cluster_id = choose_ring(c);
	last = founding_preferred(c) ?: find_latest(c, p->cluster_id);
	if (!last) {
		p->action = PLAN_WAIT;
		describe_append(p->wait_reason, "waiting for a report from any host of the ring");
		return;
	}
	p->base = last->view;
	p->number = p->base.number + 1;
	p->cut_hash = find_cut_hash(c, &p->base);
	p->voters = last->voters;
	plan_with_fastest(c, p);
	if (awaits_ring(c, p))
		p->action = PLAN_WAIT;
	founding_restrict(c, p);
	find_leader(c, p);
}
