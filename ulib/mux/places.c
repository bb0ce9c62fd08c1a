// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the places that limit how many handlers of a multiplexer run at once
 *
 * A handler has a place of its service. It keeps that until it answers, or until its request
 * expires: it may be waiting for a request that needs the place.
 *
 * The ring keeps the same limits, but does not see own calls and requests to each server. So it is
 * told while a service is full. Requests that were on their way wait here, and so do those of a
 * ring that keeps no limits. A job that waits for long goes back to the ring, if that can take it.
 */
#include "../connection/entry.h"
#include "../timers.h"
#include "inbox.h"
#include "names.h"
#include "output.h"
#include "places.h"

#define PLACES_MAX	(2 * DMRING_CALLS_MAX)	/* of all services together */
#define EXPIRED_MAX	(2 * DMRING_CALLS_MAX)	/* handlers that never return cost memory */
#define WAITING_BYTES	(16 << 20)
#define OVERDUE_MS	10000	/* for an own call without a deadline */
#define RETURN_MS	100	/* for a job */

/**
 * struct service - a service that has unanswered requests
 * @node: in the busy services
 * @offer: as its latest request has found it
 * @requests: how many are unanswered
 * @taken: how many of them have a place
 * @jobs: how many of those are jobs
 * @calling: how many of @taken wait for own calls, as far as the binding has said so
 * @waiting: those that have not started, oldest first
 * @stranded: how many of those are jobs that the ring cannot take back
 * @is_full: what the connection was told
 * @has_all_jobs: it is counted in the places' @full_of_jobs
 */
struct service {
	struct cds_list_head node;
	struct offered offer;
	size_t requests;
	size_t taken;
	size_t jobs;
	size_t calling;
	struct cds_list_head waiting;
	size_t stranded;
	bool is_full;
	bool has_all_jobs;
};

/**
 * struct request - an unanswered request
 * @node: in the started requests, or in the waiting ones of @service
 * @job: the result of dmring_keep_job()
 * @started_at: when (ns) a job has got its place
 * @deadline: in ns; 0 for never
 * @overdue_at: when (ns) an own call starts without a free place, or a job goes back; 0 for never
 * @own_calls: those that its handler waits for
 * @record: its copy while it waits
 */
struct request {
	struct cds_list_head node;
	__u64 id;
	__u64 job;
	__u64 started_at;
	__u64 deadline;
	__u64 overdue_at;
	struct service *service;
	bool has_place;
	bool is_job;
	bool is_own;
	unsigned int own_calls;
	struct records record;
};

void dmring_mux_init_places(struct dmring_mux *m)
{
	CDS_INIT_LIST_HEAD(&m->places.services);
	CDS_INIT_LIST_HEAD(&m->places.started);
}

static bool is_full(const struct service *s)
{
	return s->offer.limit && s->taken >= s->offer.limit;
}

static bool has_all_jobs(const struct service *s)
{
	return s->offer.has_default_jobs && s->jobs >= JOBS_MAX;
}

/* Jobs alone leave room for calls, unless further ones would pile up here. */
static bool wants_no_more(const struct service *s)
{
	return is_full(s) || s->stranded;
}

/* In a drain, the ring no longer keeps the limits of services. */
static bool must_pause(struct dmring_mux *m)
{
	const struct places *all = &m->places;

	if (all->taken >= PLACES_MAX || all->expired >= EXPIRED_MAX)
		return true;
	if (!all->full)
		return false;
	if (m->drain.until || all->waiting_bytes >= WAITING_BYTES)
		return true;
	return all->full >= load_relaxed(&m->names.offers) && !dmring_mux_inbox_serves(m);
}

static void update_job_places(struct dmring_mux *m, struct service *s)
{
	if (s->has_all_jobs == has_all_jobs(s))
		return;

	s->has_all_jobs = !s->has_all_jobs;
	m->places.full_of_jobs += s->has_all_jobs ? 1 : -1;
	if (dmring_connection_set_jobs_full(m->r, m->places.full_of_jobs))
		wake_binding(m);
}

/* Tell the connection of a change in @s, and free @s if it is idle. */
static void update(struct dmring_mux *m, struct service *s)
{
	if (s->is_full != wants_no_more(s)) {
		s->is_full = !s->is_full;
		m->places.full += s->is_full ? 1 : -1;
		dmring_connection_set_service_full(m->r, s->offer.number, s->is_full);
	}
	update_job_places(m, s);
	dmring_mux_set_paused(m, DMRING_PAUSE_REQUESTS, must_pause(m));

	if (s->requests)
		return;
	cds_list_del(&s->node);
	free(s);
}

static void note_deadline(struct places *all, const struct request *r)
{
	all->expires_at = earlier(all->expires_at, r->deadline ?: r->overdue_at);
}

static void take_place(struct places *all, struct request *r)
{
	cds_list_add_tail(&r->node, &all->started);
	r->has_place = true;
	r->started_at = r->is_job ? now_ns() : 0;
	r->overdue_at = 0;
	r->service->taken++;
	r->service->jobs += r->is_job;
	all->taken++;
	note_deadline(all, r);
}

static void leave_place(struct places *all, struct request *r)
{
	r->has_place = false;
	r->service->taken--;
	r->service->jobs -= r->is_job;
	r->service->calling -= !!r->own_calls;
	all->taken--;
}

static void end_wait(struct places *all, struct request *r)
{
	cds_list_del(&r->node);
	r->service->stranded -= r->is_job && !r->job;
	store_relaxed(&all->waiting_bytes, all->waiting_bytes - records_size(&r->record));
	dmring_records_clear(&r->record, 0);
}

static void free_request(struct request *r)
{
	r->service->requests--;
	free(r);
}

/*
 * New requests
 */

/* A service that is offered again shares its places with the handlers of the earlier offer. */
static struct service *find_service(struct dmring_mux *m, __u32 number)
{
	struct offered offer;
	struct service *s;

	dmring_mux_find_offer(&m->names, number, &offer);
	cds_list_for_each_entry(s, &m->places.services, node) {
		if (strcmp(s->offer.name, offer.name))
			continue;

		m->places.full -= s->is_full && s->offer.number != number;
		s->is_full &= s->offer.number == number;
		s->offer = offer;
		return s;
	}

	s = malloc(sizeof(*s));
	if (!s)
		return NULL;

	*s = (struct service){ .offer = offer };
	CDS_INIT_LIST_HEAD(&s->waiting);
	cds_list_add_tail(&s->node, &m->places.services);
	return s;
}

static void begin_wait(struct dmring_mux *m, struct request *r, const struct parts *p)
{
	struct places *all = &m->places;
	size_t size = dmring_records_add(&r->record, p);

	if (!size) {
		m->output.has_lost = true;
		free_request(r);
		return;
	}

	/* The handlers may be waiting for it although the binding does not know that. */
	if (r->is_own && !r->deadline)
		r->overdue_at = deadline_in(OVERDUE_MS);
	if (r->job)
		r->overdue_at = deadline_in(RETURN_MS);

	cds_list_add_tail(&r->node, &r->service->waiting);
	r->service->stranded += r->is_job && !r->job;
	store_relaxed(&all->waiting_bytes, all->waiting_bytes + size);
	note_deadline(all, r);
	dmring_connection_set_aside(m->r, r->job ?: r->id);
}

/*
 * The connection limits its own calls, but cannot count the handlers that may be waiting for them.
 * A binding with an inbox says which ones are, whenever it knows that.
 */
static bool has_place_for(const struct dmring_mux *m, const struct request *r)
{
	const struct service *s = r->service;

	if (r->is_job && has_all_jobs(s))
		return false;
	if (!r->is_own)
		return !is_full(s);
	if (r->overdue_at && r->overdue_at <= now_ns())
		return true;
	return !m->inbox || m->places.unknown_callers ||
	       s->taken - s->calling < (s->offer.limit ?: PLACES_MAX);
}

/* A free place is for the oldest request that can use it. */
static bool must_wait(const struct dmring_mux *m, const struct request *r)
{
	const struct request *older;

	if (!has_place_for(m, r))
		return true;
	if (r->is_own)
		return false;

	cds_list_for_each_entry(older, &r->service->waiting, node) {
		if (has_place_for(m, older))
			return true;
	}
	return false;
}

static void admit(struct dmring_mux *m, struct request *r, const struct dmring_msg *request)
{
	const char *name = r->service->offer.name, *headers = dmring_headers(m->r, request);
	char full_name[DMRING_SERVICE_MAX + 1];
	struct parts p = {
		.head = { .type = DMRING_MUX_REQUEST, .id = r->id, .value = request->left_ms,
			  .name_len = r->service->offer.full_len, .headers_len = strlen(headers),
			  .len = request->len },
		.name = name, .headers = headers, .data = request->data, .sender = request->ident,
	};

	if (p.head.name_len >= DMRING_NAME_SIZE) {
		p.name = dmring_mux_full_name(&m->names, request->service, full_name);
		p.head.name_len = strlen(full_name);
	}
	if (must_wait(m, r)) {
		begin_wait(m, r, &p);
		return;
	}

	dmring_mux_emit(m, &p);
	take_place(&m->places, r);
}

void dmring_mux_take_request(struct dmring_mux *m, const struct dmring_msg *request)
{
	struct request *r = malloc(sizeof(*r));
	struct service *s = r ? find_service(m, request->service) : NULL;

	if (!s) {
		free(r);
		m->output.has_lost = true;
		return;
	}

	*r = (struct request){ .id = request->ref, .service = s, .is_job = is_job(request) };
	r->job = r->is_job ? dmring_keep_job(m->r) : 0;
	r->is_own = request->ref && request->flags & DMRING_REQUEST_SELF;
	if (r->id)
		r->deadline = deadline_in(request->left_ms);
	else if (s->offer.has_ids)
		r->id = new_one_way_id(m);

	s->requests++;
	admit(m, r, request);
	update(m, s);
}

/*
 * Freeing places
 */

/* A started job is ending. The reader of an inbox would get the same prefetch, however slow. */
static void time_job(struct dmring_mux *m)
{
	struct places *all = &m->places;
	struct request *oldest;
	__u64 now = now_ns();

	cds_list_for_each_entry(oldest, &all->started, node) {
		if (oldest->is_job)
			break;
	}

	if (!dmring_mux_inbox_serves(m))
		dmring_connection_time_job(m->r, now, now - MAX(all->timed_at, oldest->started_at),
					   now - oldest->started_at);
	all->timed_at = now;
}

static void end_started(struct dmring_mux *m, struct request *r)
{
	struct service *s = r->service;

	/* A job that runs alone is no sign of a queue. */
	if (r->is_job && s->offer.has_default_jobs && s->jobs > 1)
		time_job(m);

	if (r->has_place)
		leave_place(&m->places, r);
	else
		m->places.expired--;
	cds_list_del(&r->node);
	free_request(r);

	if (!cds_list_empty(&s->waiting))
		wake_binding(m);
	update(m, s);
}

static struct request *find_started(struct dmring_mux *m, __u64 id)
{
	struct request *r;

	cds_list_for_each_entry(r, &m->places.started, node) {
		if (r->id == id)
			return r;
	}
	return NULL;
}

__u64 dmring_mux_running_job(struct dmring_mux *m, __u64 id)
{
	struct request *r = find_started(m, id);

	return r ? r->job : 0;
}

void dmring_mux_end_request(struct dmring_mux *m, __u64 id)
{
	struct request *r = find_started(m, id);

	if (r)
		end_started(m, r);
	note_progress(m);
}

int dmring_mux_await_own(struct dmring_mux *mux, __u64 id, int is_waiting)
{
	struct places *all = &mux->places;
	struct request *r;

	if (all->waiting_bytes)
		wake_binding(mux);

	if (!id) {
		if (is_waiting ? !all->taken : !all->unknown_callers)
			return 0;
		all->unknown_callers += is_waiting ? 1 : -1;
		return 1;
	}

	r = find_started(mux, id);
	if (!r || !r->has_place)
		return 0;

	r->service->calling -= !!r->own_calls;
	r->own_calls += is_waiting ? 1 : -1;
	r->service->calling += !!r->own_calls;
	return 1;
}

static bool has_expired(const struct request *r, __u64 now)
{
	return r->deadline && r->deadline <= now;
}

static void expire_started(struct places *all, __u64 now)
{
	struct request *r;

	cds_list_for_each_entry(r, &all->started, node) {
		if (!has_expired(r, now)) {
			note_deadline(all, r);
		} else if (r->has_place) {
			leave_place(all, r);
			all->expired++;
		}
	}
}

/* Returns true if the ring has the job again. It may lack the space for that. */
static bool give_back(struct dmring_mux *m, struct request *r)
{
	r->overdue_at = deadline_in(RETURN_MS);
	return dmring_connection_return(m->r, r->job);
}

void dmring_mux_return_waiting(struct dmring_mux *m)
{
	struct service *s, *next_service;
	struct request *r, *next;

	cds_list_for_each_entry_safe(s, next_service, &m->places.services, node) {
		cds_list_for_each_entry_safe(r, next, &s->waiting, node) {
			if (!r->job || !give_back(m, r))
				continue;

			end_wait(&m->places, r);
			free_request(r);
		}
		update(m, s);
	}
}

/* The callers of expired ones have got the timeout from the ring. */
static void expire_waiting(struct dmring_mux *m, struct service *s, __u64 now)
{
	struct places *all = &m->places;
	struct request *r, *next;

	cds_list_for_each_entry_safe(r, next, &s->waiting, node) {
		if (has_expired(r, now) || (r->job && r->overdue_at <= now && give_back(m, r))) {
			end_wait(all, r);
			free_request(r);
		} else {
			note_deadline(all, r);
		}
	}
}

static void start_waiting(struct dmring_mux *m, struct service *s)
{
	struct request *r, *next;

	cds_list_for_each_entry_safe(r, next, &s->waiting, node) {
		struct parts p = parts_of(first_record(&r->record));

		if (!has_place_for(m, r))
			continue;
		if (r->deadline)
			p.head.value = left_ms(r->deadline);
		dmring_mux_emit(m, &p);

		end_wait(&m->places, r);
		take_place(&m->places, r);
	}
}

void dmring_mux_review_places(struct dmring_mux *m, __u64 now)
{
	struct places *all = &m->places;
	bool is_due = all->expires_at && all->expires_at <= now;
	struct service *s, *next;

	if (is_due) {
		all->expires_at = 0;
		expire_started(all, now);
	}

	if (is_due || all->waiting_bytes || all->full) {
		cds_list_for_each_entry_safe(s, next, &all->services, node) {
			if (is_due)
				expire_waiting(m, s, now);
			start_waiting(m, s);
			update(m, s);
		}
	}

	if (all->full || all->waiting_bytes || all->taken >= PLACES_MAX)
		dmring_mux_wake_at(m, all->expires_at);
}

const char *dmring_mux_busy_service(struct dmring_mux *m, size_t *count)
{
	struct service *s;

	if (cds_list_empty(&m->places.services))
		return NULL;

	s = container_of(m->places.services.next, struct service, node);
	*count = s->requests;
	return s->offer.name;
}

size_t dmring_mux_free_places(struct dmring_mux *m)
{
	struct places *all = &m->places;
	struct service *s, *next_service;
	struct request *r, *next;
	size_t one_ways = 0;

	cds_list_for_each_entry_safe(r, next, &all->started, node)
		free(r);

	cds_list_for_each_entry_safe(s, next_service, &all->services, node) {
		cds_list_for_each_entry_safe(r, next, &s->waiting, node) {
			one_ways += dmring_mux_is_one_way(r->id);
			end_wait(all, r);
			free(r);
		}
		free(s);
	}

	*all = (struct places){ };
	dmring_mux_init_places(m);
	return one_ways;
}
