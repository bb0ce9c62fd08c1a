// SPDX-License-Identifier: GPL-2.0-only
/*
 * Accepting, counting and ending this host's jobs; see jobs.h.
 *
 * Locking: ring->lock.
 */
#include <linux/slab.h>

#include "jobs.h"
#include "ring/user.h"

/*
 * Backlogs
 */

static struct hlist_head *bucket_of(struct dmring_ring *ring, const char *name)
{
	return &ring->rpc->queue.backlogs[dmring_name_hash(name) % DMRING_LANE_BUCKETS];
}

struct dmring_backlog *dmring_jobs_backlog(const struct dmring_member *m, const char *name)
{
	struct dmring_backlog *backlog;

	lockdep_assert_held(&m->ring->lock);
	hlist_for_each_entry(backlog, bucket_of(m->ring, name), hash_node)
		if (backlog->user == m->user && !memcmp(backlog->name, name, DMRING_NAME_SIZE))
			return backlog;
	return NULL;
}

static struct dmring_backlog *new_backlog(const struct dmring_member *m, const char *name)
{
	struct dmring_backlog *backlog = dmring_alloc_charged(m->proc.memcg, sizeof(*backlog));

	if (!backlog)
		return NULL;

	*backlog = (struct dmring_backlog){ .user = m->user };
	memcpy(backlog->name, name, sizeof(backlog->name));
	INIT_LIST_HEAD(&backlog->jobs);
	hlist_add_head(&backlog->hash_node, bucket_of(m->ring, name));
	return backlog;
}

static void free_if_empty(struct dmring_backlog *backlog)
{
	if (!list_empty(&backlog->jobs))
		return;

	hlist_del(&backlog->hash_node);
	kfree(backlog);
}

/*
 * Acceptance
 */

static bool has_entry(const struct dmring_member *m)
{
	u32 free = DMRING_EXCHANGE_JOBS - m->ring->rpc->exchange.jobs;

	return dmring_share_allows(m->user->caller.jobs, free);
}

bool dmring_jobs_are_full(const struct dmring_member *m, const struct dmring_backlog *backlog)
{
	return (backlog && backlog->bytes >= DMRING_JOBS_USER_BYTES) || !has_entry(m) ||
	       !dmring_stored_has_room(m);
}

bool dmring_jobs_have_room(const struct dmring_member *m, const struct dmring_in_request *req)
{
	const struct dmring_backlog *backlog = dmring_jobs_backlog(m, req->service);

	/* A sender that has left can no longer be slowed down, nor be told of a failure. */
	if (!m->attached)
		return !backlog || backlog->bytes < 2 * DMRING_JOBS_USER_BYTES;

	/* The drain waits for the jobs of a worker, which may need to send further ones. */
	if (m->ring->drains_jobs && req->flags & DMRING_REQUEST_RECEIPT && !m->rpc.party.jobs)
		return false;

	/* A sender's jobs are not counted for each service, so the smaller sum is the bound. */
	if (backlog && min(backlog->bytes, m->rpc.stored_bytes) >= DMRING_JOBS_SENDER_BYTES)
		return false;
	return !dmring_jobs_are_full(m, backlog);
}

/* The coordinator records that a failure of this host would lose jobs. It polls for their end. */
static void note_first_job(struct dmring_ring *ring)
{
	u64 now = dmring_rpc_batch_time(ring);

	if (now >= ring->rpc->jobs_recent_until && dmring_ring_is_network(ring))
		dmring_ring_kick(ring, DMRING_WORK_UNCONFIRMED);
	ring->rpc->jobs_recent_until = now + NSEC_PER_SEC;
}

struct dmring_call *dmring_jobs_begin(struct dmring_stored *s, struct dmring_party *client,
				      u64 cookie)
{
	struct dmring_member *m = s->owner;
	struct dmring_rpc *rpc = m->ring->rpc;
	struct dmring_backlog *backlog;
	struct dmring_call *c;

	backlog = dmring_jobs_backlog(m, s->name) ?: new_backlog(m, s->name);
	if (!backlog)
		return NULL;

	c = dmring_exchange_begin(&rpc->exchange, client, cookie, s->flags, s->deadline,
				  dmring_call_random(m->ring));
	if (!c) {
		free_if_empty(backlog);
		return NULL;
	}

	s->backlog = backlog;
	list_add_tail(&s->backlog_node, &backlog->jobs);
	backlog->bytes += dmring_stored_cost(s->len);

	dmring_call_charge(c, &m->user->caller);
	dmring_stats_job_begun(&rpc->stats, c);
	dmring_stored_count(s, !(s->flags & DMRING_REQUEST_OPTIONAL));

	if (rpc->exchange.jobs == 1)
		note_first_job(m->ring);
	return c;
}

void dmring_jobs_end(struct dmring_ring *ring, struct dmring_call *c, u32 error, u32 flags)
{
	struct dmring_stored *s = c->stored;

	lockdep_assert_held(&ring->lock);
	dmring_stats_job_ended(ring, c, error, flags);
	if (flags & DMRING_REPLY_RING && !s->is_cancelled)
		dmring_handover_lost(ring, s->name, s->flags, error);

	if (!(flags & DMRING_REPLY_RING))
		s->backlog->served_to = max(s->backlog->served_to, c->begun_at);

	dmring_stored_count(s, false);
	s->backlog->bytes -= dmring_stored_cost(s->len);
	list_del(&s->backlog_node);
	free_if_empty(s->backlog);
	s->backlog = NULL;
}

/*
 * For the operator
 */

u32 dmring_jobs_own(const struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	return ring->rpc ? ring->rpc->exchange.jobs : 0;
}

bool dmring_jobs_are_recent(const struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	return ring->rpc && ktime_get_ns() < ring->rpc->jobs_recent_until;
}

void dmring_jobs_log_loss(struct dmring_ring *ring)
{
	const struct dmring_call_stats *s;

	if (!dmring_jobs_own(ring))
		return;

	list_for_each_entry(s, &ring->rpc->stats.all, node)
		if (s->counts.jobs_waiting)
			dmring_ring_log(ring, "deleted with %llu unfinished jobs of \"%s\"",
					s->counts.jobs_waiting, s->name[0] ? s->name : "?");
}

u32 dmring_jobs_held(const struct dmring_ring *ring)
{
	const struct dmring_member *m;
	u32 held = 0;

	lockdep_assert_held(&ring->lock);
	list_for_each_entry(m, &ring->members.all, node)
		held += m->rpc.party.jobs;
	return held;
}

void dmring_jobs_set_drained(struct dmring_ring *ring, bool is_drained)
{
	lockdep_assert_held(&ring->lock);
	ring->drains_jobs = is_drained;
	if (ring->rpc)
		dmring_rpc_retry(ring);
}

/* All requests of a lane are of one kind. */
static struct dmring_stored *find_queued(struct dmring_ring *ring, const char *name)
{
	struct dmring_lane *lane;

	hlist_for_each_entry(lane, dmring_queue_bucket(ring, name), hash_node) {
		struct dmring_stored *s = dmring_lane_first(lane);

		if (s->flags & DMRING_CALL_JOB && !memcmp(s->name, name, DMRING_NAME_SIZE))
			return s;
	}
	return NULL;
}

u32 dmring_jobs_purge(struct dmring_ring *ring, const char *name, u32 budget)
{
	struct dmring_stored *s;
	u32 count;

	lockdep_assert_held(&ring->lock);
	if (!ring->rpc)
		return 0;

	for (count = 0; count < budget && (s = find_queued(ring, name)); count++) {
		/* A purge is deliberate, so it raises no alarm. */
		s->is_cancelled = true;
		dmring_exchange_end(&ring->rpc->exchange, s->call, ECANCELED, DMRING_REPLY_RING);
	}
	return count;
}
