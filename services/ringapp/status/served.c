// SPDX-License-Identifier: GPL-2.0-or-later
/* What this gateway remembers about the services that it has called */
#include "status.h"

#define RECENT_S	60
#define SERVICES_MAX	4096

struct service {
	char name[DMRING_NAME_SIZE];
	double served;
	bool http;
};

static GTree *services;

static struct service *find(const char *name)
{
	return services ? g_tree_lookup(services, name) : NULL;
}

/* Finds the oldest entry. HTTP applications go last, so web pages cannot displace them. */
static gboolean find_expendable(void *name, void *service, void *result)
{
	struct service *s = service, **best = result;

	if (!*best || s->http < (*best)->http ||
	    (s->http == (*best)->http && s->served < (*best)->served))
		*best = s;
	return false;
}

static struct service *add(const char *name)
{
	struct service *s = g_new0(struct service, 1), *old = NULL;

	services = services ?: string_tree_new(g_free);
	if (g_tree_nnodes(services) == SERVICES_MAX) {
		g_tree_foreach(services, find_expendable, &old);
		g_tree_remove(services, old->name);
	}
	g_strlcpy(s->name, name, sizeof(s->name));
	g_tree_insert(services, s->name, s);
	return s;
}

void served_note(const char *service, bool http)
{
	struct service *s = find(service) ?: add(service);

	s->served = now();
	s->http |= http;
}

bool served_recently(const char *service)
{
	const struct service *s = find(service);

	return s && now() < s->served + RECENT_S;
}

bool served_by_application(const char *service)
{
	const struct service *s = find(service);

	return s && s->http;
}
