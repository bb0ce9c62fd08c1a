// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: how many requests a fast server takes in advance
 *
 * With the limit of serving.c alone, a sequential server sleeps for every other request. So while
 * requests are queued, it takes as many as it answers in WORK_NS. The prefetch ends when the
 * server becomes slow, or when the queue is empty. The background thread then returns those
 * that the program has not read, so that free servers get them.
 */
#include <sys/param.h>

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

void dmring_prefetch_measure(struct connection *c)
{
	struct prefetch *p = &c->prefetch;
	__u64 began = p->began_at, now = now_ns();

	p->began_at = has_more_work(c) ? now : 0;
	/* If earlier requests are still in progress, the time says nothing about their handlers. */
	if (!began || c->serving.count > 1 || c->opts.max_requests)
		return;

	/* A server that mixes slow requests with fast ones must not hoard the next slow ones. */
	if (now - began >= SLOW_NS)
		p->allowed_at = now + MIN(BACK_OFF * (now - began), BACK_OFF_MAX_NS);

	p->expires = now + SLOW_NS;
	p->busy_ns += now - began;
	if (++p->samples < SAMPLES + p->count && p->busy_ns < SLOW_NS)
		return;

	set_count(c, now < p->allowed_at ? 0 : count_for(p));
	p->samples = 0;
	p->busy_ns = 0;
}

/* Keep the first *@places requests of @list. One that cannot be returned is served here. */
static void return_calls(struct connection *c, struct cds_list_head *list, unsigned int *places)
{
	struct item *item, *next;

	cds_list_for_each_entry_safe(item, next, list, node) {
		if (item->m.type != DMRING_REC_REQUEST || !item->m.ref || item->is_claimed)
			continue;

		if (*places)
			--*places;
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
	return_calls(c, &c->inbox.parked, &places);
	return_calls(c, &c->inbox.items, &places);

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
