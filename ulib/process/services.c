// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: services, and the choice of a request's server
 *
 * Threads: any, under the ring's calls_lock.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "services.h"

static struct cds_hlist_head *bucket_of(struct process_ring *ring, const char *name)
{
	return &ring->by_name[name_hash(name) % OFFER_BUCKETS];
}

struct offer *dmring_process_find_offer(struct process_ring *ring, const char *name)
{
	struct offer *o;

	cds_hlist_for_each_entry_2(o, bucket_of(ring, name), hash_node) {
		if (!strcmp(o->name, name))
			return o;
	}
	return NULL;
}

struct offer *dmring_process_find_offer_by_handle(struct process_ring *ring, __u32 handle)
{
	struct offer *o;

	cds_list_for_each_entry(o, &ring->offers, node) {
		if (o->handle == handle)
			return o;
	}
	return NULL;
}

static struct server *find_server(struct offer *o, const struct process_member *m)
{
	struct server *s;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m == m)
			return s;
	}
	return NULL;
}

static struct offer *new_offer(struct process_ring *ring, const char *name)
{
	struct offer *o = calloc(1, sizeof(*o));

	if (!o)
		return NULL;
	CDS_INIT_LIST_HEAD(&o->servers);
	o->handle = ++ring->handles;
	strcpy(o->name, name);
	cds_list_add_tail(&o->node, &ring->offers);
	cds_hlist_add_head(&o->hash_node, bucket_of(ring, name));
	ring->offer_count++;
	return o;
}

static void drop_offer_if_empty(struct process_ring *ring, struct offer *o)
{
	if (!cds_list_empty(&o->servers))
		return;
	cds_list_del(&o->node);
	cds_hlist_del(&o->hash_node);
	ring->offer_count--;
	free(o);
}

static void del_server(struct process_ring *ring, struct offer *o, struct server *s)
{
	cds_list_del(&s->node);
	free(s);
	drop_offer_if_empty(ring, o);
}

static int offer_locked(struct process_member *m, const char *name, __u32 *handle)
{
	struct offer *o = dmring_process_find_offer(m->ring, name);
	struct server *s;

	if (o && find_server(o, m))
		return dmring_fail(-EEXIST, "this member already offers service \"%s\"", name);
	if (!o && m->ring->offer_count == DMRING_OFFERS_MAX)
		return dmring_fail(-ENOSPC, "cannot offer \"%s\": too many services (at most %d)",
				   name, DMRING_OFFERS_MAX);
	s = malloc(sizeof(*s));
	if (s && !o)
		o = new_offer(m->ring, name);
	if (!s || !o) {
		free(s);
		return dmring_fail(-ENOMEM, "cannot offer the service: out of memory");
	}
	s->m = m;
	cds_list_add(&s->node, &o->servers);
	*handle = o->handle;
	return 0;
}

static int withdraw_locked(struct process_member *m, const char *name)
{
	struct offer *o = dmring_process_find_offer(m->ring, name);
	struct server *s = o ? find_server(o, m) : NULL;

	if (!s)
		return dmring_fail(-ENOENT, "this member does not offer service \"%s\"", name);
	del_server(m->ring, o, s);
	return 0;
}

int dmring_process_offer(struct dmring *r, const char *service, bool end, __u32 *handle)
{
	struct process_member *m = process_member(r);
	int ret;

	pthread_mutex_lock(&m->ring->calls_lock);
	ret = end ? withdraw_locked(m, service) : offer_locked(m, service, handle);
	pthread_mutex_unlock(&m->ring->calls_lock);
	/* The set of servers has changed, so blocked clients must check again. */
	dmring_process_wake_senders(m->ring);
	return ret;
}

void dmring_process_withdraw_all(struct process_member *m)
{
	struct process_ring *ring = m->ring;
	struct offer *o, *n;
	struct server *s;

	cds_list_for_each_entry_safe(o, n, &ring->offers, node) {
		s = find_server(o, m);
		if (s)
			del_server(ring, o, s);
	}
}

/* ---- choosing a server ---- */

/* Whether the service has a server other than @m */
bool dmring_process_has_other(const struct offer *o, const struct process_member *m)
{
	struct server *s;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m != m)
			return true;
	}
	return false;
}

static unsigned int calls_of(const struct process_member *m, const struct offer *o)
{
	unsigned int count = 0;
	struct call *c;

	cds_list_for_each_entry(c, &m->serving, of_server)
		count += c->request->service == o->handle;
	return count;
}

static bool takes_calls(const struct process_member *m, const struct offer *o)
{
	if (m->serving_count >= DMRING_CALLS_MAX ||
	    load_relaxed(&m->paused) & DMRING_PAUSE_REQUESTS)
		return false;
	return m->serving_count < m->max_requests || calls_of(m, o) < m->max_requests;
}

/* Paused messages fill the queue, and must not keep the requests out. */
static __u64 queues_of(const struct process_member *m)
{
	return load_relaxed(&m->paused) == DMRING_PAUSE_MESSAGES ? 2 : 1;
}

/* As on a kernel ring, the sender of a one-way request does not wait for a paused server. */
static bool queues_job(const struct process_member *m, __u32 flags)
{
	return flags & DMRING_REQUEST_ONE_WAY && load_relaxed(&m->paused) & DMRING_PAUSE_REQUESTS;
}

static struct process_member *take_turn(struct offer *o, struct server *s)
{
	cds_list_del(&s->node);
	cds_list_add_tail(&s->node, &o->servers);
	return s->m;
}

static struct process_member *next_server(struct offer *o, const struct unicast *u, bool may_queue)
{
	struct server *s;

	cds_list_for_each_entry(s, &o->servers, node) {
		bool is_willing = takes_calls(s->m, o) || (may_queue && queues_job(s->m, u->flags));

		if (s->m->r.id == u->from && !u->is_own)
			continue;
		if (!(u->is_own || is_willing) ||
		    !dmring_process_take_space(s->m, cost(u->p.len), queues_of(s->m))) {
			dmring_process_wake_reader(s->m);
			continue;
		}
		return take_turn(o, s);
	}
	return NULL;
}

/*
 * Pick the next server with space, round-robin, and reserve the space. NULL if all are full. A
 * server's own one-way request ignores its limit, because a handler may be the sender.
 */
struct process_member *dmring_process_choose_server(struct offer *o, const struct unicast *u)
{
	return next_server(o, u, false) ?: next_server(o, u, true);
}

/* The same for a job that can wait in the ring. It does not go to a paused server. */
struct process_member *dmring_process_choose_worker(struct offer *o, const struct unicast *job)
{
	struct server *s;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m->r.id == job->from && !job->job.is_of_group)
			continue;
		if (!(load_relaxed(&s->m->paused) & DMRING_PAUSE_REQUESTS) &&
		    s->m->job_count < DMRING_CALLS_MAX &&
		    dmring_process_take_space(s->m, cost(job->p.len), queues_of(s->m)))
			return take_turn(o, s);
		dmring_process_wake_reader(s->m);
	}
	return NULL;
}

/* Reserve space at every server, or at none; returns whether it succeeded */
bool dmring_process_take_space_all(struct process_member *m, struct offer *o, __u64 bytes)
{
	struct server *s, *full = NULL;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m != m && !dmring_process_take_space(s->m, bytes, queues_of(s->m))) {
			full = s;
			break;
		}
	}
	if (!full)
		return true;
	cds_list_for_each_entry(s, &o->servers, node) {
		if (s == full)
			break;
		if (s->m != m)
			__atomic_sub_fetch(&s->m->load, ONE_MESSAGE + bytes, __ATOMIC_RELEASE);
	}
	dmring_process_wake_reader(full->m);
	dmring_process_wake_senders(m->ring);
	return false;
}

bool dmring_process_is_for_self(const struct offer *o, const struct process_member *m, __u32 flags)
{
	if (!(flags & DMRING_REQUEST_ONE_WAY) || flags & DMRING_REQUEST_EACH)
		return false;
	return o && flags & DMRING_REQUEST_SELF && !dmring_process_has_other(o, m);
}

/* Whether any server (with DMRING_REQUEST_EACH: every server) has space for the blocked request */
static bool would_accept(struct process_member *m, struct offer *o)
{
	const struct blocked_send *q = &m->blocked;
	bool each = q->flags & DMRING_REQUEST_EACH;
	struct server *s;

	cds_list_for_each_entry(s, &o->servers, node) {
		if (s->m == m)
			continue;
		if ((each || takes_calls(s->m, o) || queues_job(s->m, q->flags)) &&
		    fits(s->m, load_relaxed(&s->m->load), cost(q->len), queues_of(s->m))) {
			if (!each)
				return true;
		} else {
			dmring_process_wake_reader(s->m);
			if (each)
				return false;
		}
	}
	return each;
}

bool dmring_process_can_request(struct process_member *m)
{
	struct offer *o;
	bool may;

	pthread_mutex_lock(&m->ring->calls_lock);
	o = dmring_process_find_offer(m->ring, m->blocked.service);
	if (dmring_process_is_for_self(o, m, m->blocked.flags))
		may = fits(m, load_relaxed(&m->load), cost(m->blocked.len), queues_of(m));
	else
		may = !o || !dmring_process_has_other(o, m) || would_accept(m, o);
	pthread_mutex_unlock(&m->ring->calls_lock);
	return may;
}
