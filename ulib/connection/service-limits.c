// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the limits of single services of a connection
 *
 * They tell a kernel ring to keep further requests for whichever server is free. Some arrive
 * nevertheless, and all do in process scope and from a host of release 1.4. The multiplexer lets
 * those wait.
 */
#include <sys/param.h>

#include "entry.h"
#include "service-limits.h"
#include "settings.h"

static struct service_limit *find_limit(const struct connection *c, __u32 service)
{
	for (unsigned int i = 0; i < c->limits.count; i++) {
		if (c->limits.all[i].service == service)
			return &c->limits.all[i];
	}
	return NULL;
}

unsigned int dmring_conn_places(const struct connection *c, __u32 service)
{
	const struct service_limit *limit = find_limit(c, service);

	return limit ? limit->places & ~DMRING_LIMIT_DEFAULT_JOBS : c->opts.max_requests;
}

bool dmring_conn_ring_keeps_limits(const struct connection *c)
{
	return c->kernel && c->limits.count <= DMRING_OFFER_LIMITS &&
	       load_relaxed(&c->kernel->s.kernel->marks) & DMRING_MARK_WATERMARK;
}

void dmring_conn_show_service_limits(struct connection *c)
{
	unsigned int count = c->limits.count;
	struct dmring_user_page *page;

	if (!c->kernel || !c->limits.all)
		return;

	page = c->kernel->s.user;
	for (unsigned int i = 0; i < MIN(count, DMRING_OFFER_LIMITS); i++) {
		const struct service_limit *limit = &c->limits.all[i];

		store_relaxed(&page->offer_limits[i].handle,
			      dmring_conn_service_handle(c, limit->service));
		store_relaxed(&page->offer_limits[i].calls, limit->places);
		store_relaxed(&page->offer_limits[i].is_full, limit->is_full);
	}
	if (count < DMRING_OFFER_LIMITS)
		store_relaxed(&page->offer_limits[count].calls, 0);

	/* Pairs with the kernel's load-acquire. */
	store_release(&page->offer_limits_serial, page->offer_limits_serial + 1);
	dmring_slot_ioctl(&c->kernel->s, DMRING_IOC_SUBMIT, NULL);
}

static struct service_limit *add_limit(struct limits *limits, __u32 service)
{
	struct service_limit *all = reallocarray(limits->all, limits->count + 1, sizeof(*all));

	if (!all)
		return NULL;

	limits->all = all;
	all[limits->count] = (struct service_limit){ .service = service };
	return &all[limits->count++];
}

int dmring_connection_limit_service(struct dmring *r, __u32 service, unsigned int places)
{
	struct connection *c = lock_connection(r);
	struct service_limit *limit = find_limit(c, service);

	if (!limit && places)
		limit = add_limit(&c->limits, service);
	if (!limit)
		return unlock_with(c, places ? -ENOMEM : 0);

	limit->places = places;
	if (!places) {
		c->limits.full -= limit->is_full;
		*limit = c->limits.all[--c->limits.count];
	}

	dmring_conn_show_service_limits(c);
	return unlock_with(c, 0);
}

bool dmring_conn_set_service_full(struct connection *c, __u32 service, bool is_full)
{
	struct service_limit *limit = find_limit(c, service);

	if (!limit || limit->is_full == is_full)
		return false;

	limit->is_full = is_full;
	c->limits.full += is_full ? 1 : -1;
	dmring_conn_show_service_limits(c);
	return true;
}

void dmring_connection_set_aside(struct dmring *r, __u64 cap)
{
	struct connection *c = lock_connection(r);

	for (unsigned int i = 0; i < c->serving.count; i++)
		c->serving.all[i].is_aside |= c->serving.all[i].cap == cap;
	pthread_mutex_unlock(&c->lock);
}
