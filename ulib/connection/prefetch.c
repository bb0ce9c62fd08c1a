// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: how many requests a fast server takes in advance
 *
 * With the limit of serving.c alone, a sequential server sleeps for every other request. So while
 * requests are queued, it takes as many as it answers in WORK_NS. The prefetch ends when the
 * server becomes slow, or when the queue is empty. The background thread then returns those
 * that the program has not read, so that free servers get them.
 *
 * A multiplexer runs jobs side by side, and times them itself. It would read on although it has no
 * place for the next job, and a job that was read is lost with its server. So the prefetched
 * requests stay parked meanwhile.
 */
#include <sys/param.h>

#include "entry.h"
#include "inbox.h"
#include "intake.h"
#include "jobs.h"
#include "prefetch.h"
#include "serving.h"
#include "wait.h"
#include "wake.h"

#define WORK_NS		2000000ULL
#define COUNT_MAX	256U
#define SAMPLES		64U
#define SLOW_NS		(10 * WORK_NS)	/* a shorter delay may be the scheduler's */
#define BACK_OFF	10U		/* times the duration of a slow request */
#define BACK_OFF_MAX_NS	60000000000ULL

static void set_count(struct connection *c, unsigned int count)
{
	if (count == c->prefetch.count)
		return;

	/* The background thread also times the expiry. A step of one half may be noise. */
	c->prefetch.has_surplus |= 2 * count < c->prefetch.count;
	c->prefetch.has_surplus |= count <= JOBS_MAX && awaits_place(c);
	if (!c->prefetch.count || c->prefetch.has_surplus)
		dmring_conn_wake(c, &c->background.waiter);

	c->prefetch.count = count;
	dmring_conn_show_limit(c);
}

/* Powers of two keep changes rare, because each one is announced to all hosts. */
static unsigned int count_for(const struct prefetch *p)
{
	unsigned int count = COUNT_MAX;

	while (count && count * p->busy_ns > p->samples * WORK_NS)
		count /= 2;
	return count;
}

/* A request has taken @spent_ns of the server's time. The slowest one has taken @longest_ns. */
static void add_sample(struct connection *c, __u64 now, __u64 spent_ns, __u64 longest_ns)
{
	struct prefetch *p = &c->prefetch;
	bool is_slow = longest_ns >= SLOW_NS;

	if (c->opts.max_requests)
		return;

	/* A server that mixes slow requests with fast ones must not hoard the next slow ones. */
	if (is_slow)
		p->allowed_at = now + MIN(BACK_OFF * longest_ns, BACK_OFF_MAX_NS);

	p->expires = now + SLOW_NS;
	p->busy_ns += spent_ns;
	if (++p->samples < SAMPLES + p->count && p->busy_ns < SLOW_NS && !is_slow)
		return;

	set_count(c, now < p->allowed_at ? 0 : count_for(p));
	p->samples = 0;
	p->busy_ns = 0;
}

void dmring_prefetch_measure(struct connection *c)
{
	__u64 began = c->prefetch.began_at, now = now_ns();

	c->prefetch.began_at = has_more_work(c) ? now : 0;
	/* If earlier requests are still in progress, the time says nothing about their handlers. */
	if (began && c->serving.count <= 1)
		add_sample(c, now, now - began, now - began);
}

void dmring_connection_time_job(struct dmring *r, __u64 now, __u64 spent_ns, __u64 longest_ns)
{
	struct connection *c = lock_connection(r);

	c->prefetch.began_at = 0;
	if (c->kernel)
		add_sample(c, now, spent_ns, longest_ns);
	pthread_mutex_unlock(&c->lock);
}

bool dmring_connection_set_jobs_full(struct dmring *r, bool is_full)
{
	struct connection *c = lock_connection(r);
	bool has_more = !is_full && !cds_list_empty(&c->inbox.parked);

	c->serving.lacks_place = is_full;
	if (has_more)
		dmring_conn_unpark(c);
	return unlock_with(c, has_more);
}

/* Keep the first @places requests. One that cannot be returned is served here. */
static void return_calls(struct connection *c, unsigned int places)
{
	struct item *item, *next;

	cds_list_for_each_entry_safe(item, next, &c->inbox.items, node) {
		if (item->m.type != DMRING_REC_REQUEST || !item->m.ref || item->is_claimed)
			continue;

		if (places && !(c->serving.lacks_place && item->m.flags & DMRING_REQUEST_ONE_WAY))
			places--;
		else if (item->place.may_return && dmring_conn_return(c, item->m.ref))
			dmring_conn_discard(c, item);
	}
}

static void return_surplus(struct connection *c)
{
	unsigned int places = MAX(c->serving.limit, c->prefetch.count);

	dmring_conn_collect(c);
	if (!c->kernel)
		return;

	places -= MIN(places, dmring_conn_count_from_ring(c));
	dmring_conn_unpark(c);
	return_calls(c, places);

	dmring_conn_submit(c);
	dmring_conn_notify(c);
}

void dmring_prefetch_review(struct connection *c)
{
	if (!left_ms(c->prefetch.expires))
		set_count(c, 0);
	if (!c->prefetch.has_surplus)
		return;

	c->prefetch.has_surplus = false;
	return_surplus(c);
}
