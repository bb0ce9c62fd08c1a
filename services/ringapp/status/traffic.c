// SPDX-License-Identifier: GPL-2.0-or-later
/* The requests that this gateway has forwarded to each service */
#include "common/health/services.h"
#include "common/util/utf8.h"
#include "protocol/ring.h"
#include "status.h"

#define SERVICES_MAX	1024
#define SLICE_S		10
#define FIRST_ERROR	500

const double traffic_bounds[TRAFFIC_BUCKETS] = {
	0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30
};

static GTree *services;

/* Names that differ only in unprintable bytes have the same text, and so the same counters. */
static char *key_of(const char *service, char key[DMRING_NAME_SIZE])
{
	g_strlcpy(key, service, DMRING_NAME_SIZE);
	return make_printable(key);
}

static struct traffic *find(const char *service)
{
	char key[DMRING_NAME_SIZE];

	return services ? g_tree_lookup(services, key_of(service, key)) : NULL;
}

const struct traffic *traffic_next(const struct traffic *previous)
{
	GTreeNode *node;

	if (!services)
		return NULL;
	node = previous ? g_tree_upper_bound(services, previous->service) :
			  g_tree_node_first(services);
	return node ? g_tree_node_value(node) : NULL;
}

/* Finds the oldest entry. HTTP applications go last, as a web page can offer endless names. */
static gboolean find_expendable(void *name, void *traffic, void *result)
{
	struct traffic *t = traffic, **best = result;
	int order = -1;

	if (*best)
		order = served_by_application(name) - served_by_application((*best)->service);
	if (service_is_plain(name) && (order < 0 || (!order && t->slice < (*best)->slice)))
		*best = t;
	return false;
}

static bool make_space(const char *service)
{
	struct traffic *old = NULL;

	if (!services || g_tree_nnodes(services) < SERVICES_MAX)
		return true;
	g_tree_foreach(services, find_expendable, &old);
	if (served_by_application(old->service) && !served_by_application(service))
		return false;
	return g_tree_remove(services, old->service);
}

static struct traffic *add(const char *service)
{
	struct traffic *t = g_new0(struct traffic, 1);

	services = services ?: string_tree_new(g_free);
	g_tree_insert(services, key_of(service, t->service), t);
	return t;
}

/* A client can ask for any name, so only a name that has had a server gets its own counters. */
static struct traffic *admit(const char *service)
{
	if ((served_recently(service) || served_by_application(service)) &&
	    make_space(service))
		return add(service);
	return find(TRAFFIC_UNKNOWN) ?: add(TRAFFIC_UNKNOWN);
}

static void count_status(struct traffic *t, unsigned int status)
{
	int i;

	for (i = 0; i < TRAFFIC_CODES; i++) {
		if (t->codes[i].count && t->codes[i].status != status)
			continue;
		t->codes[i].status = status;
		t->codes[i].count++;
		return;
	}
	t->classes[MIN(status / 100, TRAFFIC_CLASSES - 1)]++;
}

static void count_latency(struct traffic *t, double seconds)
{
	int i = 0;

	while (i < TRAFFIC_BUCKETS && seconds > traffic_bounds[i])
		i++;
	if (i < TRAFFIC_BUCKETS)
		t->buckets[i]++;
	t->count++;
	t->seconds += seconds;
}

static __u64 current_slice(void)
{
	return now() / SLICE_S;
}

static void count_recent(struct traffic *t, unsigned int requests, unsigned int errors)
{
	__u64 slice = current_slice(), i;

	for (i = 0; i < MIN(slice - t->slice, TRAFFIC_SLICES); i++)
		t->slices[(slice - i) % TRAFFIC_SLICES] = (struct traffic_sum){ 0 };
	t->slice = slice;
	t->slices[slice % TRAFFIC_SLICES].requests += requests;
	t->slices[slice % TRAFFIC_SLICES].errors += errors;
}

void traffic_record(const char *service, unsigned int status, double seconds)
{
	struct traffic *t;

	if (!service_is_plain(service))
		return;
	t = find(service) ?: admit(service);
	t->last = now();
	count_status(t, status);
	count_latency(t, seconds);
	count_recent(t, 1, status >= FIRST_ERROR);
}

void traffic_record_truncated(const char *service, unsigned int status)
{
	struct traffic *t = find(service);

	if (t)
		count_recent(t, 0, status < FIRST_ERROR);
}

bool traffic_is_recent(const struct traffic *t)
{
	return now() < t->last + SERVICE_RECENT_MS / 1e3;
}

struct traffic_sum traffic_recent(const char *service)
{
	const struct traffic *t = find(service);
	__u64 slice = current_slice(), age;
	struct traffic_sum sum = { 0 };

	if (!t)
		return sum;
	for (age = slice - t->slice; age < TRAFFIC_SLICES && age <= slice; age++) {
		sum.requests += t->slices[(slice - age) % TRAFFIC_SLICES].requests;
		sum.errors += t->slices[(slice - age) % TRAFFIC_SLICES].errors;
	}
	return sum;
}
