// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the names of a multiplexer's services
 *
 * A request carries the number of its service, and the binding needs the name. Requests outlast
 * the withdrawal of their service, so the name stays until they are read.
 */
#include <search.h>
#include <stdio.h>

#include "names.h"

/* @number comes first, for compare_ids(). @node is in the offered or the withdrawn names. */
struct name {
	__u64 number;
	struct cds_list_head node;
	char text[DMRING_NAME_SIZE];
};

void dmring_mux_init_names(struct names *all)
{
	pthread_mutex_init(&all->change_lock, NULL);
	pthread_mutex_init(&all->lock, NULL);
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
	strcpy(name->text, all->offering);

	pthread_mutex_lock(&all->lock);
	found = tsearch(name, &all->by_number, compare_ids);
	pthread_mutex_unlock(&all->lock);

	if (found)
		cds_list_move(&(*found)->node, &all->offered);
	if (!found || *found != name)
		free(name);
	return found;
}

static int add_service(struct dmring_mux *m, const char *service)
{
	struct names *all = &m->names;
	__u32 number;
	int ret;

	pthread_mutex_lock(&all->lock);
	snprintf(all->offering, sizeof(all->offering), "%s", service);
	pthread_mutex_unlock(&all->lock);

	ret = dmring_offer(m->r, service, &number);
	if (ret || remember(all, number))
		return ret;

	dmring_withdraw(m->r, service);
	return dmring_fail(-ENOMEM, "cannot offer service \"%s\": out of memory", service);
}

int dmring_mux_offer(struct dmring_mux *mux, const char *service)
{
	int ret;

	pthread_mutex_lock(&mux->names.change_lock);
	ret = add_service(mux, service);
	pthread_mutex_unlock(&mux->names.change_lock);
	return ret;
}

static int withdraw(struct dmring_mux *m, const char *service)
{
	int ret = dmring_withdraw(m->r, service);
	struct names *all = &m->names;
	struct name *name, *next;

	if (ret)
		return ret;

	cds_list_for_each_entry_safe(name, next, &all->offered, node) {
		if (!strcmp(name->text, service))
			cds_list_move(&name->node, &all->withdrawn);
	}

	cds_list_for_each_entry_safe(name, next, &all->withdrawn, node) {
		if (!dmring_has_request(m->r, name->number))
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
		if (!strcmp(name->text, service))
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

/* A request can arrive before dmring_offer() has returned its number. */
void dmring_mux_copy_name(struct names *all, __u32 number, char *to)
{
	struct name **found;

	pthread_mutex_lock(&all->lock);
	found = tfind(&(__u64){ number }, &all->by_number, compare_ids);
	strcpy(to, found ? (*found)->text : all->offering);
	pthread_mutex_unlock(&all->lock);
}
