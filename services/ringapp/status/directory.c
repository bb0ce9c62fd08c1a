// SPDX-License-Identifier: GPL-2.0-or-later
/* A short-lived cache of the ring's service names, which tell what kind each service is */
#include <linux/dmring_netlink.h>

#include "common/netlink/attr.h"
#include "monitor/monitor.h"
#include "protocol/ring.h"
#include "status.h"

#define FOUND_S		1	/* the cache's lifetime for a name that it has */
#define MISSING_S	0.1

static GTree *names;

static void add_name(const struct nlattr *nest, void *arg)
{
	char *name = g_strdup(attr_find_str(nest, DMRING_A_SERVICE_NAME) ?: "");

	g_tree_replace(names, name, name);
}

static void forget_names(void *arg)
{
	g_tree_remove_all(names);
}

static bool is_offered(const char *name)
{
	static double read_at;

	names = names ?: string_tree_new(g_free);
	if (now() > read_at + (g_tree_lookup(names, name) ? FOUND_S : MISSING_S)) {
		forget_names(NULL);
		if (monitor_dump(DMRING_CMD_SERVICE_GET, DMRING_A_SERVICE, ringapp_opts.ring,
				 add_name, forget_names, NULL))
			forget_names(NULL);
		read_at = now();
	}
	return g_tree_lookup(names, name);
}

bool directory_is_application(const char *service)
{
	char name[DMRING_NAME_SIZE];

	service_of_http(name, service);
	return service_may_speak_http(service) &&
	       (history_is_application(service) || is_offered(name));
}

bool directory_allows_any_origin(const char *service)
{
	char name[DMRING_NAME_SIZE];

	service_of_any_origin(name, service);
	return service_is_plain(service) && strlen(service) <= SERVICE_ANY_ORIGIN_MAX &&
	       is_offered(name);
}
