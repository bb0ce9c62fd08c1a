// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the requests that the program of a connection is working on
 *
 * The member takes a limited number of requests, so that the others stay in the ring for whichever
 * server is free. The default limit is twice what the program has ever had in progress at once.
 * That grows without end if handlers wait for a common resource. Calls expire, but jobs do not, so
 * a service takes at most JOBS_MAX of those. prefetch.c raises both limits for a fast server.
 */
#include <sys/param.h>

#include "entry.h"
#include "inbox.h"
#include "service-limits.h"
#include "serving.h"
#include "settings.h"

/* A program need not answer a request that has expired. */
static void forget_expired(struct serving *s)
{
	__u64 now = now_ns();
	unsigned int i, kept = 0;

	for (i = 0; i < s->count; i++) {
		if (!s->all[i].deadline || s->all[i].deadline > now)
			s->all[kept++] = s->all[i];
	}
	s->count = kept;
}

static bool make_room(struct serving *s)
{
	unsigned int capacity;
	struct served *all;

	forget_expired(s);
	capacity = 2 * s->count + 8;
	all = reallocarray(s->all, capacity, sizeof(*all));
	if (!all)
		return false;

	s->all = all;
	s->capacity = capacity;
	return true;
}

void dmring_conn_write_limit(const struct connection *c, struct dmring_member *member)
{
	unsigned int jobs = c->opts.max_requests ?: MIN(c->serving.limit, JOBS_MAX);
	unsigned int calls = MAX(c->serving.limit, c->prefetch.count);
	__u32 flags = DMRING_SERVING_ENDS_JOBS | DMRING_SERVING_SKIPS_LATE;
	struct dmring_user_page *page = member->s.user;

	if (c->opts.max_requests)
		flags |= DMRING_SERVING_LIMITS_EACH;

	/* A draining server takes the calls that no other one can. Jobs wait for a successor. */
	if (c->drain_step != DRAIN_NONE) {
		flags |= DMRING_SERVING_ALL_CALLS;
		calls = DMRING_CALLS_MAX;
	}

	store_relaxed(&page->serving, flags);
	store_relaxed(&page->call_limit, calls);
	store_relaxed(&page->one_way_limit, MAX(jobs, c->prefetch.count));
}

void dmring_conn_show_limit(struct connection *c)
{
	if (!c->kernel)
		return;

	dmring_conn_write_limit(c, c->kernel);
	dmring_slot_ioctl(&c->kernel->s, DMRING_IOC_SUBMIT, NULL);
}

static void raise_limit(struct connection *c)
{
	struct serving *s = &c->serving;

	if (c->opts.max_requests || s->limit >= DMRING_CALLS_MAX)
		return;
	forget_expired(s);
	if (2 * s->count <= s->limit)
		return;

	s->limit *= 2;
	dmring_conn_show_limit(c);
}

/*
 * The program sees no capability, unless it asks for one. A module of release 1.4 gives none, and
 * may wait until this job is seen. The claim's barrier precedes the load of seen_kick.
 */
static __attribute((noinline)) void note_one_way(struct connection *c, struct item *request)
{
	request->job = request->m.ref;
	request->m.ref = 0;
	if (request->job && !c->kernel && c->member)
		dmring_process_start_job(c->member, request->job);

	c->serving.has_one_way = true;
	if (c->kernel && load_relaxed(&c->kernel->s.kernel->seen_kick))
		dmring_slot_ioctl(&c->kernel->s, DMRING_IOC_SUBMIT, NULL);
}

static inline void note_reader(struct serving *s)
{
	if (s->readers && pthread_equal(s->reader, pthread_self()))
		return;

	s->reader = pthread_self();
	s->readers += s->readers < 2;
}

/* A job that has started has no deadline. */
static inline void add_served(struct connection *c, const struct item *request)
{
	struct serving *s = &c->serving;

	s->all[s->count++] = (struct served){
		.cap = request->job ?: request->m.ref, .is_job = request->job,
		.deadline = request->job ? 0 : request->deadline,
		.last_call = c->queue.serial, .service = request->m.service,
	};
	if (2 * s->count > s->limit)
		raise_limit(c);
}

int dmring_conn_begin_serving(struct connection *c, struct item *request)
{
	bool is_from_ring = request != c->loopback.request;
	struct serving *s = &c->serving;

	if (request->is_claimed) {
		request->m.left_ms = left_ms(request->deadline);
		return request->m.left_ms ? 0 : -ETIMEDOUT;
	}

	if (s->count == s->capacity && !make_room(s))
		return dmring_fail(-ENOMEM, "cannot take the request: out of memory");
	if (is_from_ring && c->kernel && !dmring_claim_request(c->kernel, request->place.end))
		return -ENOTCONN;

	/* Read the clock after the claim; see DMRING_SERVING_SKIPS_LATE. */
	request->m.left_ms = left_ms(request->deadline);
	request->job = 0;
	if (request->m.flags & DMRING_REQUEST_ONE_WAY)
		note_one_way(c, request);
	if (!request->m.left_ms && !request->job)
		return -ETIMEDOUT;

	note_reader(s);
	s->is_inherited = false;
	request->is_claimed = true;
	if (is_from_ring)
		request->m.service = dmring_conn_service_number(c, request->m.service);
	if (request->m.ref || request->job)
		add_served(c, request);
	return request->m.left_ms ? 0 : -ETIMEDOUT;
}

struct served *dmring_conn_find_served(const struct connection *c, __u64 cap)
{
	const struct serving *s = &c->serving;

	for (unsigned int i = 0; i < s->count; i++) {
		if (s->all[i].cap == cap)
			return &s->all[i];
	}
	return NULL;
}

void dmring_conn_end_serving(struct connection *c, __u64 cap)
{
	struct served *at = dmring_conn_find_served(c, cap);
	struct serving *s = &c->serving;

	if (!at)
		return;

	for (s->count--; at < s->all + s->count; at++)
		at[0] = at[1];
}

/*
 * A handler that gives up at the deadline races with the ring's timer, so its client would get one
 * of two errors at random. The timers of event loops can fire up to 1 ms early.
 */
bool dmring_conn_is_too_late(const struct connection *c, __u64 cap)
{
	const struct served *request = dmring_conn_find_served(c, cap);

	return !request || (request->deadline && request->deadline <= deadline_in(1));
}

unsigned int dmring_conn_count_from_ring(const struct connection *c)
{
	unsigned int i, count = 0;

	for (i = 0; i < c->serving.count; i++)
		count += !(c->serving.all[i].cap & LOOPBACK_CAP);
	return count;
}

/* A request that was read before a call began may be waiting for that call, so it cannot count. */
__u64 dmring_conn_last_held_call(struct connection *c, __u32 service)
{
	unsigned int places = dmring_conn_places(c, service), i;
	struct serving *s = &c->serving;

	if (!places || s->count < places)
		return 0;

	forget_expired(s);
	for (i = s->count; i--;) {
		places -= s->all[i].service == service && !s->all[i].is_aside;
		if (!places)
			return s->all[i].last_call;
	}
	return 0;
}

void dmring_conn_mark_blocked(struct connection *c, __u64 cap, bool is_blocked)
{
	struct serving *s = &c->serving;
	unsigned int i;

	for (i = 0; i < s->count; i++) {
		if (s->all[i].cap == cap && left_ms(s->all[i].deadline)) {
			s->all[i].is_blocked = is_blocked;
			return;
		}
	}
	s->is_late_reply_blocked |= is_blocked;
}

bool dmring_conn_has_blocked_reply(struct connection *c)
{
	struct serving *s = &c->serving;
	unsigned int i;

	for (i = 0; i < s->count; i++) {
		if (s->all[i].is_blocked && left_ms(s->all[i].deadline))
			return true;
	}
	return s->is_late_reply_blocked;
}

bool dmring_conn_is_serving(struct connection *c)
{
	forget_expired(&c->serving);
	return c->serving.count;
}

/* A draining server takes the requests that no other one can. */
void dmring_conn_show_paused(struct connection *c)
{
	unsigned int kinds = c->paused;

	if (c->drain_step != DRAIN_NONE)
		kinds &= ~DMRING_PAUSE_REQUESTS;
	if (c->member)
		c->ops->pause(c->member, kinds, c->settings.next_number);
}
