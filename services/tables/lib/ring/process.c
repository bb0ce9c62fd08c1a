// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The group page of a table in process scope, where the ring has none
 *
 * All handles of one table share a page. Each replica raises its watermark before it publishes a
 * revision, so the local check needs nothing else.
 */
#include <stdlib.h>
#include <urcu/list.h>

#include "link.h"

struct shared_page {
	struct dmring_group_page page;
	struct cds_list_head list;	/* protected by pages_lock, like @refs */
	unsigned int refs;
	char name[];
};

static pthread_mutex_t pages_lock = PTHREAD_MUTEX_INITIALIZER;
static CDS_LIST_HEAD(pages);

static struct shared_page *find_or_add_locked(const char *name)
{
	struct shared_page *p;

	cds_list_for_each_entry(p, &pages, list) {
		if (!strcmp(p->name, name))
			return p;
	}

	p = calloc(1, sizeof(*p) + strlen(name) + 1);
	if (!p)
		return NULL;

	strcpy(p->name, name);
	p->page.read_until = ~0ULL;
	p->page.known = ~0ULL;	/* is never delivered, so only the watermark counts */
	cds_list_add(&p->list, &pages);
	return p;
}

struct dmring_group_page *dmt_process_page_get(const char *name)
{
	struct shared_page *p;

	pthread_mutex_lock(&pages_lock);
	p = find_or_add_locked(name);
	if (p)
		p->refs++;
	pthread_mutex_unlock(&pages_lock);
	return p ? &p->page : NULL;
}

void dmt_process_page_put(struct dmring_group_page *page)
{
	struct shared_page *p = caa_container_of(page, struct shared_page, page);

	pthread_mutex_lock(&pages_lock);
	if (!--p->refs) {
		cds_list_del(&p->list);
		free(p);
	}
	pthread_mutex_unlock(&pages_lock);
}

void dmt_process_page_raise(struct dmring_group_page *page, __u64 position)
{
	__u64 old = load_relaxed(&page->watermark);

	while (old < position &&
	       !__atomic_compare_exchange_n(&page->watermark, &old, position, true,
					    __ATOMIC_SEQ_CST, __ATOMIC_RELAXED))
		;
}
