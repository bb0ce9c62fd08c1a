// SPDX-License-Identifier: GPL-2.0-or-later
/* This host's promises and accepted records */
#include "votes.h"

static void update_live(struct votes *v)
{
	v->live = !v->k.fresh &&
		  (!v->disk.obsolete || v->disk.obsolete != report_view_hash(&v->k.view));
}

/*
 * Writes
 */

static int end_write(struct votes *v, int err)
{
	struct state_change *change = &v->change;

	v->store_failed = err;
	if (!err && v->write == WRITE_CHANGE) {
		v->disk = change->state;
		v->cut_hash = change->cut_hash;
		update_live(v);
	}

	if (err || v->write == WRITE_CHANGE)
		change->is_pending = false;
	v->write = WRITE_NONE;
	return err;
}

/* Writes the pending change, or else the stored state once more. */
static int begin_write(struct votes *v)
{
	int err;

	if (v->write)
		return -EINPROGRESS;

	v->write = votes_wait(v) ? WRITE_CHANGE : WRITE_TEST;
	err = v->ops->store(v->host, votes_wait(v) ? &v->change.state : &v->disk);
	return err == -EINPROGRESS ? err : end_write(v, err);
}

/* Store @ps, whose view comes from a record with this @cut_hash. */
static int store_view(struct votes *v, const struct persistent_state *ps, u64 cut_hash)
{
	if (votes_wait(v))
		return -EINPROGRESS;

	v->change = (struct state_change){ .is_pending = true, .state = *ps, .cut_hash = cut_hash };
	return begin_write(v);
}

static int store(struct votes *v, const struct persistent_state *ps)
{
	return store_view(v, ps, v->cut_hash);
}

static int prepare_kernel(struct votes *v, const struct promise *p)
{
	int err = v->ops->prepare(v->host, p->number, p->attempt, p->joins);

	if (!err)
		v->leader = p->leader;
	return err;
}

void votes_on_stored(struct votes *v, int err)
{
	bool has_promised = v->write == WRITE_CHANGE && v->change.promise.leader;

	if (end_write(v, err))
		return;

	if (has_promised)
		prepare_kernel(v, &v->change.promise);
	else if (votes_wait(v))
		begin_write(v);
}

void votes_test_disk(struct votes *v)
{
	begin_write(v);
}

/*
 * Views and votes
 */

static int store_installed(struct votes *v, const struct persistent_state *ps)
{
	const struct dmring_view_record *rec = &v->disk.accepted;

	return store_view(v, ps, report_record_yields(rec, &ps->view) ? report_cut_hash(rec) : 0);
}

/* Record a new view. The promises applied to the previous view. */
static void enter(struct persistent_state *ps, const struct dmring_view *view, u64 cluster_id,
		  const struct voters *voters)
{
	ps->view = *view;
	ps->cluster_id = cluster_id;
	ps->voters = *voters;
	ps->fill_voters = *voters;
	ps->promised = 0;
	if (ps->accepted.number <= view->number)
		ps->accepted.number = 0;
}

/* The kernel's view comes from the accepted record, unless it was installed by hand. */
static void enter_kernel_view(const struct votes *v, struct persistent_state *ps)
{
	const struct persistent_state *was = &v->disk;

	if (was->accepted.number == v->k.view.number)
		enter(ps, &v->k.view, was->next_cluster_id, &was->next_voters);
	else
		enter(ps, &v->k.view, was->cluster_id, &was->voters);
	ps->obsolete = 0;
}

static void leave_kernel_view(const struct votes *v, struct persistent_state *ps)
{
	ps->obsolete = v->k.fresh ? 0 : report_view_hash(&v->k.view);
}

static bool is_newly_accepted(const struct votes *v)
{
	const struct dmring_view_record *rec = &v->k.record;

	/* The kernel can still be filling a record from before the view that this host learned. */
	if (!v->live && v->disk.voters.count && !v->leader)
		return false;
	return v->k.phase == DMRING_PHASE_FILL && v->k.complete &&
	       (v->disk.accepted.number != rec->number || v->disk.accepted.attempt != rec->attempt);
}

int votes_refresh(struct votes *v)
{
	struct persistent_state ps;
	bool enters;
	int err = v->ops->get_view(v->host, &v->k);

	if (err)
		return err;
	update_live(v);
	if (votes_wait(v))
		return -EINPROGRESS;

	enters = votes_live(v) && !report_same_view(&v->k.view, &v->disk.view);
	/* After a failed write, retry. Until it works this host is silent, and gets excluded. */
	if (!enters && !is_newly_accepted(v) && !v->store_failed)
		return 0;
	ps = v->disk;
	if (enters)
		enter_kernel_view(v, &ps);
	if (is_newly_accepted(v)) {
		ps.accepted = v->k.record;
		ps.next_cluster_id = v->cluster_id;
		ps.next_voters = ps.fill_voters;
	}
	return enters ? store_installed(v, &ps) : store(v, &ps);
}

int votes_init(struct votes *v, const struct votes_ops *ops, void *host,
	       const struct persistent_state *ps)
{
	memset(v, 0, sizeof(*v));
	v->ops = ops;
	v->host = host;
	v->disk = *ps;
	v->cluster_id = ps->next_cluster_id;
	return votes_refresh(v);
}

/* Does the request decide on the successor of this host's last view? */
static bool has_vote(const struct votes *v, const struct step_request *req)
{
	return req->rec.number == v->disk.view.number + 1 &&
	       req->base == report_view_hash(&v->disk.view);
}

/* The request is stale: this host has advanced beyond it. */
static bool is_stale(const struct votes *v, const struct step_request *req)
{
	return v->disk.cluster_id && (req->cluster_id == v->disk.cluster_id || !req->cluster_id) &&
	       (!req->cluster_id || req->rec.number <= v->disk.view.number);
}

/* This host is in the last view. A leader that asks it to give up its place is out of date. */
static bool may_stay(const struct votes *v, const struct step_request *req)
{
	return has_vote(v, req) && votes_live(v) && !v->k.gave_up;
}

static int store_promise(struct votes *v, const struct promise *p)
{
	struct persistent_state ps = v->disk;
	int err;

	if (p->attempt <= ps.promised)
		return -ESTALE;

	ps.promised = p->attempt;
	err = store(v, &ps);
	v->change.promise = *p;
	return err;
}

static int prepare(struct votes *v, u32 from, const struct step_request *req)
{
	const struct promise p = { from, req->rec.number, req->rec.attempt, req->joins };
	int err = 0;

	if (is_stale(v, req) || (req->joins && may_stay(v, req)))
		return -ESTALE;

	if (has_vote(v, req))
		err = store_promise(v, &p);
	return err ?: prepare_kernel(v, &p);
}

/* A host that has given up its place keeps its kernel's incarnation, but cannot stay. */
static bool matches_kernel(const struct votes *v, const struct dmring_next_host *h)
{
	return h->stays ? h->inc == v->k.inc && votes_live(v) : h->inc == v->k.next_inc;
}

/*
 * Accept a record that omits this host, or lists its incarnation from before a restart. The kernel
 * has nothing to fill, but the vote counts.
 */
static int accept_without_fill(struct votes *v, const struct step_request *req)
{
	struct persistent_state ps = v->disk;

	/* A joining host has no vote in the old view, but can accept the same record again. */
	if (has_vote(v, req) ? req->rec.attempt != ps.promised :
			     !report_same_record(&req->rec, &ps.accepted))
		return -ESTALE;
	ps.accepted = req->rec;
	ps.next_cluster_id = v->cluster_id;
	ps.next_voters = req->voters;
	if (req->abstains)
		leave_kernel_view(v, &ps);
	return store(v, &ps);
}

/* The kernel's record has no voters, and the kernel may complete it after ringd has restarted. */
static int fill_kernel(struct votes *v, const struct step_request *req)
{
	struct persistent_state ps = v->disk;
	int err = 0;

	if (req->rec.number != v->k.number || req->rec.attempt != v->k.attempt)
		return -ESTALE;
	ps.fill_voters = req->voters;
	if (!voters_same(&ps.fill_voters, &v->disk.fill_voters))
		err = store(v, &ps);
	return err ?: v->ops->fill(v->host, &req->rec);
}

static int fill(struct votes *v, const struct step_request *req)
{
	const struct dmring_next_host *h = dmring_view_next_host(&req->rec, v->disk.node);

	/* The cluster ID is the incarnation of the first host of the first view. */
	v->cluster_id = req->cluster_id ?: req->rec.host[0].inc;
	if (req->abstains)
		return accept_without_fill(v, req);
	if (h && matches_kernel(v, h))
		return fill_kernel(v, req);
	return h && votes_live(v) ? -ESTALE : accept_without_fill(v, req);
}

static int install(struct votes *v, const struct step_request *req)
{
	struct persistent_state ps = v->disk;
	struct dmring_view view;

	if (v->k.phase == DMRING_PHASE_FILL)
		return v->ops->install(v->host, req->rec.number, req->rec.attempt);
	/* With quorum majority, hosts that only vote may be the only ones to know the view. */
	if ((votes_live(v) && !ps.next_voters.count) || ps.accepted.number != req->rec.number ||
	    ps.accepted.attempt != req->rec.attempt)
		return -ESTALE;
	leave_kernel_view(v, &ps);
	dmring_view_from_record(&view, ps.node, &ps.accepted);
	enter(&ps, &view, ps.next_cluster_id, &v->disk.next_voters);
	return store_installed(v, &ps);
}

int votes_handle_request(struct votes *v, u32 from, const struct step_request *req)
{
	int err;

	/* The leader repeats its request. */
	if (votes_wait(v))
		return -EINPROGRESS;

	if (req->step == REQ_PREPARE)
		err = prepare(v, from, req);
	/* Two hosts can lead at the same time with the same attempt number. */
	else if (from != v->leader)
		err = -ESTALE;
	else if (req->step == REQ_FILL)
		err = fill(v, req);
	else
		err = install(v, req);
	return err ?: votes_refresh(v);
}

int votes_learn(struct votes *v, u64 cluster_id, const struct dmring_view *view,
		const struct voters *voters, u64 cut_hash)
{
	struct persistent_state ps = v->disk;

	if (ps.next_cluster_id != cluster_id)
		ps.accepted.number = 0;
	enter(&ps, view, cluster_id, voters);
	ps.view.self = dmring_view_index(view, ps.node);
	if (ps.accepted.number == view->number + 1)
		ps.promised = ps.accepted.attempt;
	leave_kernel_view(v, &ps);
	/* A late step of an earlier view change must not take the host back. */
	v->leader = 0;
	return store_view(v, &ps, cut_hash);
}

int votes_set_founders(struct votes *v, const struct dmring_view *view)
{
	struct persistent_state ps = v->disk;

	if (ps.cluster_id || ps.accepted.number)
		return 0;

	/* This host need not be a founder, so it is not passed as the view's own host. */
	dmring_view_set(&ps.view, view->node[0], 0, view->node, view->count, NULL);
	return report_same_view(&ps.view, &v->disk.view) ? 0 : store(v, &ps);
}

/* A joining host's record for a later view has replaced its vote on the next view. */
static bool has_lost_vote(const struct persistent_state *ps)
{
	return ps->accepted.number > ps->view.number + 1 && ps->next_cluster_id == ps->cluster_id;
}

void votes_report(const struct votes *v, struct report *r)
{
	const struct kernel_view *k = &v->k;

	r->node = v->disk.node;
	r->id = v->disk.id;
	r->cluster_id = v->disk.cluster_id;
	r->live = votes_live(v);
	r->closed = k->closed && !v->disk.obsolete;
	r->gave_up = (k->gave_up && votes_live(v)) || has_lost_vote(&v->disk);
	r->phase = k->phase;
	r->number = k->number;
	r->attempt = k->attempt;
	r->promised = v->disk.promised;
	r->leader = v->leader;
	r->inc = k->inc;
	r->next_inc = k->next_inc;
	r->ordered = k->ordered;
	r->view = v->disk.view;
	r->cut_hash = v->cut_hash;
	memcpy(r->have, k->have, k->view.count * sizeof(*k->have));
	r->voters = v->disk.voters;
	r->accepted.number = 0;
	r->next_voters.count = 0;
	if (v->disk.accepted.number) {
		r->accepted = v->disk.accepted;
		r->next_voters = v->disk.next_voters;
	}
	memcpy(r->down, k->down, sizeof(r->down));
}
