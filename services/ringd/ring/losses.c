// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Lost messages: readers get a gap if a host fails while it has unconfirmed senders
 *
 * The host's own disk remembers that, because the senders may start while it is cut off. The other
 * hosts remember it from its reports, because it may return without its disk, or not at all.
 */
#include <errno.h>

#include "core/coordinator.h"
#include "ring.h"

/* Short-lived senders cause at most one write in this time. */
#define CLEAR_INTERVAL	(1000 * DMRING_NS_PER_MS)

/* Returns 0, or -EINPROGRESS while the marker is being written. A failed write is repeated. */
static int check_write(struct managed_ring *mr)
{
	char errbuf[ERRMSG_SIZE] = "";
	int err = state_end_mark(&mr->daemon->dir, mr->name, MARKER_CONFIRMED, errbuf);

	if (!err || err == -EINPROGRESS)
		return err;

	errors_report(mr, ERROR_MARKER, err, errbuf);
	mr->losses.is_stored = false;
	return 0;
}

static void store(struct managed_ring *mr, bool is_unconfirmed)
{
	state_mark(&mr->daemon->dir, mr->name, MARKER_CONFIRMED, !is_unconfirmed);
	mr->losses.is_stored = true;
	mr->c->is_unconfirmed = is_unconfirmed;
	if (!is_unconfirmed)
		mr->losses.cleared_at = loop_now();
}

/* With "partition continue", a confirmation says nothing about the absent hosts. */
static bool may_lose(const struct coordinator *c, const struct kernel_view *k)
{
	if (c->cfg.partition_continue && k->view.number > DMRING_VIEW_STATIC &&
	    k->view.count < c->count)
		return true;
	return k->unconfirmed || !k->tracks_senders;
}

/* Only the step towards "unconfirmed" is urgent, and the last step of a drain. */
static void update_marker(struct managed_ring *mr, const struct kernel_view *k)
{
	bool is_unconfirmed = may_lose(mr->c, k);
	bool is_writing = check_write(mr);
	struct losses *l = &mr->losses;

	if (l->is_stored && is_unconfirmed == mr->c->is_unconfirmed)
		return;

	if (is_unconfirmed || k->drained ||
	    (!is_writing && loop_now() >= l->cleared_at + CLEAR_INTERVAL))
		store(mr, is_unconfirmed);
}

/*
 * The gap must follow the last message that the failed host has got through. During a view change,
 * the kernel holds it back until just after the new view, which is before the host's next message.
 */
static bool is_missed_due(const struct coordinator *c, const struct kernel_view *k)
{
	u16 i = dmring_view_index(&k->view, c->missed.node);

	if (!c->missed.node)
		return false;
	return k->phase != DMRING_PHASE_RUN || i == DMRING_VIEW_NONE ||
	       k->view.inc[i] != c->missed.inc;
}

static int tell_kernel(struct managed_ring *mr, const struct kernel_view *k)
{
	struct kernel_senders s = {
		.drained = drain_stops_senders(&mr->drain, mr->c, k->drained),
		.notice = mr->losses.owes_notice,
		.missed = is_missed_due(mr->c, k) ? mr->c->missed.node : 0,
	};
	int err;

	s.jobs_drained = s.drained || drain_stops_jobs(&mr->drain);
	s.sets_jobs = s.jobs_drained != k->jobs_drained &&
		      (s.jobs_drained || mr->losses.has_stopped_jobs);
	mr->losses.has_stopped_jobs = s.jobs_drained || s.sets_jobs;

	if (!k->tracks_senders ||
	    (s.drained == k->drained && !s.sets_jobs && !s.notice && !s.missed))
		return 0;

	err = kernel_senders_set(&mr->daemon->kernel, mr->name, &s);
	if (err)
		return err;

	mr->losses.owes_notice = false;
	mr->losses.has_stopped_jobs = s.jobs_drained;
	if (s.missed)
		mr->c->missed.node = 0;
	return 1;
}

static int update(struct managed_ring *mr)
{
	struct kernel *kernel = &mr->daemon->kernel;
	struct kernel_view k;
	int ret;

	ret = kernel_view_read(kernel, mr->name, &k) ?: tell_kernel(mr, &k);
	if (ret > 0)
		ret = kernel_view_read(kernel, mr->name, &k);
	if (ret)
		return ret;

	mr->losses.is_drained = k.drained;
	mr->losses.has_recent_jobs = k.jobs_recent;
	update_marker(mr, &k);
	lost_jobs_update(mr, &k);

	drain_note_jobs(mr, &k, loop_now());
	mr->c->awaits_jobs = drain_awaits_jobs(mr);
	return 0;
}

void losses_start(struct managed_ring *mr, const struct markers *markers)
{
	mr->losses.is_started = true;
	mr->losses.owes_notice = mr->c->votes.k.fresh && !markers->was_confirmed;

	/* A restart of ringd cancels a drain. */
	mr->losses.has_stopped_jobs = true;
	lost_jobs_start(mr, markers);
	losses_run(mr);
}

void losses_run(struct managed_ring *mr)
{
	struct losses *l = &mr->losses;
	bool is_settled;
	int err;

	if (loop_now() < l->due && !mr->drain.since && !l->is_drained && !mr->c->missed.node)
		return;

	err = update(mr);
	if (err != -ENOENT)
		errors_report_kernel(mr, ERROR_LOSSES, err);

	/*
	 * The kernel sends no event when the last unconfirmed message has become stable, or for the
	 * end of the last job.
	 */
	is_settled = !err && l->is_stored && !mr->c->is_unconfirmed && l->are_jobs_stored &&
		     !mr->c->has_jobs && !l->has_recent_jobs;
	l->due = is_settled ? NEVER : loop_now() + CLEAR_INTERVAL;
}

void losses_check_write(struct managed_ring *mr)
{
	check_write(mr);
	lost_jobs_check_write(mr);
	if (!mr->losses.is_stored || !mr->losses.are_jobs_stored)
		mr->losses.due = min(mr->losses.due, loop_now() + CLEAR_INTERVAL);
}

void losses_stop(struct managed_ring *mr)
{
	if (!mr->losses.is_started || mr->deleted || update(mr))
		return;

	/* Nobody will notice a new sender. */
	if (!mr->losses.is_drained && !mr->c->is_unconfirmed)
		store(mr, true);
}
