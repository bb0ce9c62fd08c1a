// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The jobs of a drain
 *
 *	new jobs wait --- no ring has a job ---> senders wait too --- still no job ---> may leave
 *	      ^                                        |
 *	      '------------ jobs stand still ----------'
 *
 * A job's handler may publish on any ring, or write to its table. So all rings that are being
 * drained take each step together. A queue group makes new jobs until the senders stop, so a ring
 * whose jobs have grown needs only idle workers for the first step.
 *
 * The caller reads the kernel and the clock.
 */
#include "managed-ring.h"

#define SECOND		(1000 * DMRING_NS_PER_MS)
#define SETTLE_TIME	(SECOND / 20)	/* for the kernel to withdraw this host's services */
#define STILL_TIMEOUT	(5 * SECOND)	/* for so long, senders wait for jobs that do not end */
#define FIRST_PAUSE	(10 * SECOND)	/* then they may send again; it doubles each time */
#define PAUSE_MAX	(300 * SECOND)

bool drain_has_jobs(const struct drain *d)
{
	return d->since && !d->is_forced && (!d->jobs.is_known || d->jobs.own || d->jobs.held);
}

static bool holds_back(const struct drain *d)
{
	return drain_has_jobs(d) && !d->is_needed;
}

bool drain_awaits_jobs(const struct managed_ring *mr)
{
	if (!mr->drain.since || mr->drain.is_forced || mr->c->leaves)
		return false;

	for (struct managed_ring *o = mr->daemon->draining; o; o = o->drain.next)
		if (holds_back(&o->drain))
			return true;
	return drain_has_jobs(&mr->drain);
}

bool drain_stops_jobs(const struct drain *d)
{
	return d->since && !d->is_needed;
}

void drain_force(struct managed_ring *mr)
{
	if (!mr->drain.since || mr->drain.is_forced)
		return;

	mr->drain.is_forced = true;
	mr->drain.spares_senders = false;
	mr->due = 0;
}

/*
 * A host that the majority needs works as usual. It could be excluded as soon as another host
 * returns, so it withdraws its departure whenever it has jobs.
 */
static void follow_majority(struct drain *d, struct coordinator *c)
{
	bool was_needed = d->is_needed;

	if (d->is_final || d->is_forced)
		d->is_needed = false;
	else
		d->is_needed = drain_is_held(c, c->self) || (was_needed && drain_is_needed(c));

	if (d->is_needed) {
		coordinator_set_leaving(c, !c->has_jobs);
	} else if (was_needed && !c->leaves) {
		d->spares_senders = !d->is_forced;
		d->jobs = (struct drain_jobs){ };
	}
}

static void count(struct drain *d, const struct kernel_view *k, u64 now)
{
	struct drain_jobs *j = &d->jobs;

	if (k->tracks_senders && !k->jobs_drained && drain_stops_jobs(d))
		return;

	/* The other hosts must receive the result of a job, like a message. */
	if (j->own != k->jobs_own || j->held != k->jobs_held) {
		j->changed_at = now;
		d->more = true;
	}

	j->has_grown |= j->is_known && k->jobs_own > j->own;
	j->own = k->jobs_own;
	j->held = k->jobs_held;
	j->is_known = true;
}

static bool is_quiet(const struct drain *d, u64 now)
{
	return !holds_back(d) || (!d->jobs.held && d->jobs.has_grown && now >= d->jobs.retry_at);
}

static void stop_senders_if_quiet(struct managed_ring *mr, u64 now)
{
	for (struct managed_ring *o = mr->daemon->draining; o; o = o->drain.next)
		if (!is_quiet(&o->drain, now))
			return;

	for (struct managed_ring *o = mr->daemon->draining; o; o = o->drain.next) {
		if (!o->drain.spares_senders)
			continue;

		o->drain.spares_senders = false;
		o->drain.jobs.changed_at = now;
		o->due = 0;
	}
}

/* The jobs lack a worker, or their handlers are among the senders that wait. */
static void resume_senders(struct managed_ring *mr, u64 now)
{
	struct drain_jobs *j = &mr->drain.jobs;

	j->pause = j->pause ? min(2 * j->pause, PAUSE_MAX) : FIRST_PAUSE;
	j->retry_at = now + j->pause;
	j->has_grown = false;
	drain_spare_senders(mr->daemon);
}

void drain_note_jobs(struct managed_ring *mr, const struct kernel_view *k, u64 now)
{
	struct drain *d = &mr->drain;

	if (!d->since)
		return;

	follow_majority(d, mr->c);
	count(d, k, now);

	if (d->spares_senders)
		stop_senders_if_quiet(mr, now);
	else if (holds_back(d) && !mr->c->leaves && now >= d->jobs.changed_at + STILL_TIMEOUT)
		resume_senders(mr, now);
}

bool drain_may_leave(struct managed_ring *mr)
{
	const struct kernel_view *k = &mr->c->votes.k;
	struct drain *d = &mr->drain;

	if (d->spares_senders || d->is_needed || (k->tracks_senders && !mr->losses.is_drained))
		return false;

	/* The other hosts must have that withdrawal too, so that no request is on its way here. */
	if (k->tracks_senders && mr->c->now < d->jobs.changed_at + SETTLE_TIME) {
		d->more = true;
		return false;
	}
	if (!drain_is_done(d, mr->c))
		return false;

	/* The last messages may have made jobs since drain_note_jobs(). */
	return d->is_forced || !(drain_awaits_jobs(mr) || k->jobs_own || k->jobs_held);
}
