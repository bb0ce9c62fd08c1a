// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The departure of a host that stops: when its drain begins, and how long it waits for the end
 *
 * The coordinator decides on the views, as for any drain. A host that stops waiting is a failed
 * host to the others. So no timing here can create a second quorum.
 */
#include "common/util/log.h"
#include "ring.h"

#define SECOND		(1000 * DMRING_NS_PER_MS)
#define HEAD_START	(3 * SECOND)	/* of unlisted hosts that stop at the same time */
#define BLOCKED_TIMEOUT	(5 * SECOND)	/* another voter may be about to return */
#define LAST_JOBS_TIME	(3 * SECOND)	/* for those that queue groups have made meanwhile */
#define TIMEOUT		(20 * SECOND)

/*
 * With dynamic quorum, only the hosts of the last view can restart the ring. Unlisted hosts often
 * never return. So if all hosts stop, those must leave first.
 */
static bool awaits_unlisted(const struct managed_ring *mr, u64 elapsed)
{
	const struct coordinator *c = mr->c;
	const struct managed_ring *f;
	const struct known_host *k;

	if (votes_by_majority(&c->votes) || join_is_random_id(mr->transport.node))
		return false;

	for (k = c->known; k < c->known + c->count; k++)
		if (join_is_random_id(k->node) && ring_has_host(mr, k->node) &&
		    (k->r.leaves || elapsed < HEAD_START))
			return true;

	for (f = mr->followers; f; f = f->next_follower)
		if (awaits_unlisted(f, elapsed))
			return true;
	return false;
}

/* A view change that admits this host must end first, because it stops the other hosts. */
static bool is_outside(const struct managed_ring *mr)
{
	const struct coordinator *c = mr->c;

	if (votes_live(&c->votes))
		return ring_has_left(mr);
	return c->votes.k.phase == DMRING_PHASE_RUN || c->votes.k.number <= c->plan.base.number;
}

/* Why no view without this host can be installed now, or NULL */
static const char *find_obstacle(const struct coordinator *c)
{
	if (c->plan.action == PLAN_WAIT)
		return c->plan.wait_reason;
	return drain_is_held(c, c->self) ? "the other hosts are no majority" : NULL;
}

/* Logs the outcome when it returns true. */
static bool has_ended(struct managed_ring *mr, u64 elapsed)
{
	const char *obstacle = find_obstacle(mr->c);

	if (is_outside(mr) && !drain_has_jobs(&mr->drain)) {
		log_ring(mr->name, "this host has left the ring");
		return true;
	}

	if (!obstacle)
		mr->departure.unblocked = elapsed;
	if (elapsed < TIMEOUT && elapsed - mr->departure.unblocked < BLOCKED_TIMEOUT)
		return false;

	drain_force(mr);
	log_ring(mr->name, "this host stops without leaving the ring: %s", obstacle ?: "timed out");
	return true;
}

/* If new jobs are stopped without a drain, "ringctl shutdown jobs" has already waited. */
static u64 jobs_timeout(struct managed_ring *mr)
{
	struct kernel_view k;

	if (!mr->losses.has_stopped_jobs && !kernel_view_read(&mr->daemon->kernel, mr->name, &k) &&
	    k.jobs_drained)
		return LAST_JOBS_TIME;
	return DRAIN_JOBS_TIMEOUT;
}

bool departure_step(struct managed_ring *mr, u64 elapsed)
{
	struct managed_ring *base = mr->base ?: mr;

	if (!mr->departure.jobs_timeout)
		mr->departure.jobs_timeout = jobs_timeout(mr);

	/* Followers are drained with their base. */
	if (!base->drain.is_ordered && !awaits_unlisted(base, elapsed))
		ring_order(base, 0, ORDER_LEAVE);

	mr->drain.is_final = true;
	if (elapsed >= mr->departure.jobs_timeout)
		drain_force(mr);

	if (!mr->departure.ended)
		mr->departure.ended = has_ended(mr, elapsed);
	return mr->departure.ended;
}
