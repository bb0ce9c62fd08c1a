// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the names of a multiplexer's services
 *
 * A request carries the number of its service, and the binding needs the name. Requests outlast
 * the withdrawal of their service, so the name stays until they are read.
 */
#include <search.h>

#include "../connection/entry.h"
#include "names.h"

/* @number comes first, for compare_ids(). @node is in the offered or the withdrawn names. */
struct name {
	__u64 number;
	struct cds_list_head node;
	struct offered offer;
	char full[DMRING_SERVICE_MAX + 1];
};

void dmring_mux_reset_name_locks(struct names *all)
{
	pthread_mutex_init(&all->change_lock, NULL);
	pthread_mutex_init(&all->lock, NULL);
}

void dmring_mux_init_names(struct names *all)
{
	dmring_mux_reset_name_locks(all);
	CDS_INIT_LIST_HEAD(&all->offered);
	CDS_INIT_LIST_HEAD(&all->withdrawn);
}

static void forget(struct names *all, struct name *name)
{
	pthread_mutex_lock(&all->lock);
	tdelete(name, &all->by_number, compare_ids);
	pthread_mutex_unlock(&all->lock);

	cds_list_del(&name->node);
	free(name);
}

void dmring_mux_free_names(struct names *all)
{
	tdestroy(all->by_number, free);
	pthread_mutex_destroy(&all->lock);
	pthread_mutex_destroy(&all->change_lock);
}

/*
 * In process scope, a service keeps its number while any member offers it. So a withdrawn name may
 * have @number already. Returns false if out of memory.
 */
static bool remember(struct names *all, __u32 number)
{
	struct name *name = malloc(sizeof(*name));
	struct name **found;

	if (!name)
		return false;
	name->number = number;
	CDS_INIT_LIST_HEAD(&name->node);

	pthread_mutex_lock(&all->lock);
	found = tsearch(name, &all->by_number, compare_ids);
	if (found) {
		(*found)->offer = all->offering;
		strcpy((*found)->full, all->offering_name);
	}
	pthread_mutex_unlock(&all->lock);

	if (found)
		cds_list_move(&(*found)->node, &all->offered);
	if (!found || *found != name)
		free(name);
	return found;
}

static int add_service(struct dmring_mux *m, const char *service, unsigned int limit, bool has_ids)
{
	unsigned int places = limit ?: m->max_calls;
	struct offered offer = { .limit = places, .has_default_jobs = !limit, .has_ids = has_ids };
	int ret = dmring_service_name(service, offer.name);
	struct names *all = &m->names;
	__u32 number;

	if (ret)
		return ret;

	offer.full_len = strlen(service);
	pthread_mutex_lock(&all->lock);
	all->offering = offer;
	strcpy(all->offering_name, service);
	pthread_mutex_unlock(&all->lock);

	ret = dmring_offer_start(m->r, service, &number);
	if (ret)
		return ret;

	if (places && !limit)
		places |= DMRING_LIMIT_DEFAULT_JOBS;
	if (!dmring_connection_limit_service(m->r, number, places) && remember(all, number)) {
		store_relaxed(&all->offers, all->offers + 1);
		return 0;
	}

	dmring_connection_limit_service(m->r, number, 0);
	dmring_withdraw(m->r, service);
	return dmring_fail(-ENOMEM, "cannot offer service \"%s\": out of memory", service);
}

static int offer(struct dmring_mux *m, const char *service, unsigned int limit, bool has_ids)
{
	int ret;

	pthread_mutex_lock(&m->names.change_lock);
	ret = add_service(m, service, limit ?: m->max_requests, has_ids);
	pthread_mutex_unlock(&m->names.change_lock);
	return ret;
}

void dmring_mux_limit_calls(struct dmring_mux *mux, unsigned int max_calls)
{
	mux->max_calls = MIN(max_calls, DMRING_CALLS_MAX);
}

int dmring_mux_offer(struct dmring_mux *mux, const char *service)
{
	return offer(mux, service, 0, false);
}

int dmring_mux_offer_with(struct dmring_mux *mux, const char *service, size_t max_requests)
{
	if (max_requests > DMRING_CALLS_MAX)
		return dmring_fail(-ERANGE, "the limit of the service is too large (at most %d)",
				   DMRING_CALLS_MAX);
	return offer(mux, service, max_requests, true);
}

/* The connection holds a request until after it has begun to wait for a place. */
static bool may_have_request(struct dmring_mux *m, const struct name *name)
{
	return dmring_has_request(m->r, name->number) || load_relaxed(&m->places.waiting_bytes);
}

static int withdraw(struct dmring_mux *m, const char *service)
{
	char on_ring[DMRING_NAME_SIZE];
	int ret = dmring_service_name(service, on_ring) ?: dmring_withdraw(m->r, service);
	struct names *all = &m->names;
	struct name *name, *next;

	if (ret)
		return ret;

	cds_list_for_each_entry_safe(name, next, &all->offered, node) {
		if (!strcmp(name->offer.name, on_ring))
			cds_list_move(&name->node, &all->withdrawn);
	}
	store_relaxed(&all->offers, all->offers - 1);

	cds_list_for_each_entry_safe(name, next, &all->withdrawn, node) {
		if (may_have_request(m, name))
			continue;

		dmring_connection_limit_service(m->r, name->number, 0);
		forget(all, name);
	}
	return 0;
}

int dmring_mux_withdraw(struct dmring_mux *mux, const char *service)
{
	int ret;

	pthread_mutex_lock(&mux->names.change_lock);
	ret = withdraw(mux, service);
	pthread_mutex_unlock(&mux->names.change_lock);
	return ret;
}

static bool has_name(struct cds_list_head *names, const char *service)
{
	struct name *name;

	cds_list_for_each_entry(name, names, node) {
		if (!strcmp(name->full, service))
			return true;
	}
	return false;
}

int dmring_mux_has_service(struct dmring_mux *mux, const char *service)
{
	struct names *all = &mux->names;
	bool is_known;

	pthread_mutex_lock(&all->change_lock);
	is_known = has_name(&all->withdrawn, service) || has_name(&all->offered, service);
	pthread_mutex_unlock(&all->change_lock);
	return is_known;
}

static struct name *find_number(struct names *all, __u32 number)
{
	struct name **found, *name;

	pthread_mutex_lock(&all->lock);
	found = tfind(&(__u64){ number }, &all->by_number, compare_ids);
	name = found ? *found : NULL;
	pthread_mutex_unlock(&all->lock);
	return name;
}

bool dmring_mux_has_number(struct names *all, __u32 number)
{
	return find_number(all, number);
}

void dmring_mux_forget_number(struct names *all, __u32 number)
{
	struct name *name;

	pthread_mutex_lock(&all->change_lock);
	name = find_number(all, number);
	if (name)
		forget(all, name);
	pthread_mutex_unlock(&all->change_lock);
}

/* A request can arrive before dmring_offer() has returned its number. */
void dmring_mux_find_offer(struct names *all, __u32 number, struct offered *to)
{
	struct name **found;

	pthread_mutex_lock(&all->lock);
	found = tfind(&(__u64){ number }, &all->by_number, compare_ids);
	*to = found ? (*found)->offer : all->offering;
	to->number = number;
	pthread_mutex_unlock(&all->lock);
}

const char *dmring_mux_full_name(struct names *all, __u32 number, char to[DMRING_SERVICE_MAX + 1])
{
	struct name **found;

	pthread_mutex_lock(&all->lock);
	found = tfind(&(__u64){ number }, &all->by_number, compare_ids);
	strcpy(to, found ? (*found)->full : all->offering_name);
	pthread_mutex_unlock(&all->lock);
	return to;
}
