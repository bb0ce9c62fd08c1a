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

	if (err)
		return err;

	v->leader = p->leader;
	v->all_prepared = 0;
	v->must_install = false;
	return 0;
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

/* Record a new view. The promises applied to the previous view. */
static void enter(struct persistent_state *ps, const struct dmring_view *view, u64 cluster_id,
		  const struct voters *voters)
{
	ps->view = *view;
	ps->cluster_id = cluster_id;
	ps->voters = *voters;
	ps->promised = 0;
	if (ps->accepted.number <= view->number)
		ps->accepted.number = 0;
}

/* The kernel's view comes from the accepted record, unless it was installed by hand. */
static int store_kernel_view(struct votes *v)
{
	const struct dmring_view_record *rec = &v->disk.accepted;
	const struct dmring_view *view = &v->k.view;
	struct persistent_state ps = v->disk;

	if (rec->number == view->number)
		enter(&ps, view, v->disk.next_cluster_id, &v->disk.next_voters);
	else
		enter(&ps, view, v->disk.cluster_id, &v->disk.voters);
	ps.obsolete = 0;

	return store_view(v, &ps, report_record_yields(rec, view) ? report_cut_hash(rec) : 0);
}

int votes_refresh(struct votes *v)
{
	int err = v->ops->get_view(v->host, &v->k);

	if (err)
		return err;
	update_live(v);
	if (votes_wait(v))
		return -EINPROGRESS;

	if (v->k.phase != DMRING_PHASE_FILL)
		v->must_install = false;
	if (votes_live(v) && !report_same_view(&v->k.view, &v->disk.view))
		return store_kernel_view(v);
	/* After a failed write, retry. Until it works this host is silent, and gets excluded. */
	return v->store_failed ? store(v, &v->disk) : 0;
}

int votes_init(struct votes *v, const struct votes_ops *ops, void *host,
	       const struct persistent_state *ps)
{
	memset(v, 0, sizeof(*v));
	v->ops = ops;
	v->host = host;
	v->disk = *ps;
	return votes_refresh(v);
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
	ps.obsolete = v->k.fresh ? 0 : report_view_hash(&v->k.view);

	/* A late step of an earlier view change must not take the host back. */
	v->leader = 0;
	v->all_prepared = 0;
	v->must_install = false;
	return store_view(v, &ps, cut_hash);
}

/*
 * The chosen record
 */

/* A kernel installs only the record that it has last been given. It has all messages of @rec. */
static int install_in_kernel(struct votes *v, struct dmring_view_record rec)
{
	bool joins = !dmring_view_next_host(&rec, v->disk.node)->stays;
	bool all_prepared = v->all_prepared == rec.number && v->k.tracks_senders;
	int err;

	if (v->k.phase == DMRING_PHASE_FILL && report_same_record(&v->k.record, &rec))
		return v->ops->install(v->host, rec.number, v->k.attempt, all_prepared);

	rec.attempt = v->k.attempt + 1;
	err = v->ops->prepare(v->host, rec.number, rec.attempt, joins);
	if (!err)
		err = v->ops->fill(v->host, &rec);
	return err ?: v->ops->install(v->host, rec.number, rec.attempt, all_prepared);
}

int votes_carry_out(struct votes *v)
{
	const struct persistent_state *ps = &v->disk;
	struct dmring_view view;
	struct report own;
	int err;

	v->must_install = false;
	votes_report(v, &own);
	if (report_can_carry_out(&own, &ps->accepted)) {
		err = install_in_kernel(v, ps->accepted);
		v->must_install = err == -EAGAIN;
		if (!err || err == -EAGAIN)
			return err ?: votes_refresh(v);
		v->fill_failed = true;
	}

	dmring_view_from_record(&view, ps->node, &ps->accepted);
	return votes_learn(v, ps->next_cluster_id, &view, &ps->next_voters,
			   report_cut_hash(&ps->accepted));
}

/*
 * Requests
 */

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

static bool is_prepared(const struct votes *v, const struct step_request *req)
{
	return req->rec.number == v->k.number && req->rec.attempt == v->k.attempt;
}

/* ringd has restarted between the write and the kernel's step, so no leader has this promise. */
static bool is_promise_unused(const struct votes *v, const struct step_request *req)
{
	return req->rec.attempt == v->disk.promised && votes_live(v) && !is_prepared(v, req);
}

static int prepare(struct votes *v, u32 from, const struct step_request *req)
{
	const struct promise p = { from, req->rec.number, req->rec.attempt, req->joins };
	int err = 0;

	if (req->joins && may_stay(v, req))
		return -ESTALE;

	if (has_vote(v, req) && !is_promise_unused(v, req))
		err = store_promise(v, &p);
	return err ?: prepare_kernel(v, &p);
}

static int vote(struct votes *v, const struct step_request *req)
{
	struct persistent_state ps = v->disk;

	if (has_vote(v, req) ? req->rec.attempt != ps.promised : !is_prepared(v, req))
		return -ESTALE;
	if (ps.accepted.number == req->rec.number && ps.accepted.attempt == req->rec.attempt &&
	    report_same_record(&ps.accepted, &req->rec))
		return 0;

	ps.accepted = req->rec;
	ps.next_voters = req->voters;
	/* The cluster ID is the incarnation of the first host of the first view. */
	ps.next_cluster_id = req->cluster_id ?: req->rec.host[0].inc;
	return store(v, &ps);
}

/*
 * A host without a vote has stored no promise, so it stores the record now. With dynamic quorum,
 * only that gives it its vote in the next view after a reboot.
 */
static int fill(struct votes *v, const struct step_request *req)
{
	int err = 0;

	if (!is_prepared(v, req))
		return -ESTALE;

	if (v->k.phase != DMRING_PHASE_FILL)
		err = v->ops->fill(v->host, &req->rec);
	v->fill_failed = err && err != -EAGAIN && err != -ESTALE;

	return err || has_vote(v, req) ? err : vote(v, req);
}

static bool is_beyond_cut(const struct report *r, const struct dmring_view_record *rec)
{
	u16 o;

	if (!dmring_view_next_host(rec, r->node)->stays)
		return false;

	for (o = 0; o < rec->cuts; o++)
		if (r->have[o] > rec->cut[o].seq)
			return true;
	return r->ordered > rec->ordered;
}

/* A leader of release 1.4 repeats its request until the host has voted. */
static int fill_and_vote(struct votes *v, const struct step_request *req)
{
	struct report own;
	int err;

	votes_report(v, &own);
	if (!report_can_take(&own, &req->rec) || is_beyond_cut(&own, &req->rec))
		return vote(v, req);

	err = fill(v, req) ?: votes_refresh(v);
	if (err)
		return err;

	/* That leader takes an earlier vote for proof that the fill can complete. */
	return v->k.complete || report_same_record(&v->disk.accepted, &req->rec) ? vote(v, req) : 0;
}

static int install(struct votes *v, const struct step_request *req)
{
	const struct dmring_view_record *rec = &v->disk.accepted;

	if (rec->number != req->rec.number || rec->attempt != req->rec.attempt)
		return -ESTALE;

	return votes_carry_out(v);
}

int votes_handle_request(struct votes *v, u32 from, const struct step_request *req)
{
	int err;

	/* The leader repeats its request. */
	if (votes_wait(v))
		return -EINPROGRESS;
	/* Two hosts can lead at the same time with the same attempt number. */
	if (is_stale(v, req) || (req->step != REQ_PREPARE && from != v->leader))
		return -ESTALE;

	/* This stays true: a host that has prepared never returns to the ending view. */
	if (req->all_prepared)
		v->all_prepared = req->rec.number;

	if (req->step == REQ_PREPARE)
		err = prepare(v, from, req);
	else if (req->step == REQ_FILL)
		err = req->includes_vote ? fill_and_vote(v, req) : fill(v, req);
	else if (req->step == REQ_VOTE)
		err = vote(v, req);
	else
		err = install(v, req);
	return err ?: votes_refresh(v);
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
	r->complete = k->complete;
	r->capacity = k->capacity;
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
