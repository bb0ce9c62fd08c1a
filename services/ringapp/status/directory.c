// SPDX-License-Identifier: GPL-2.0-or-later
/* A short-lived cache of the ring's service names, which tell what kind each service is */
#include <linux/dmring_netlink.h>

#include "common/netlink/attr.h"
#include "monitor/monitor.h"
#include "protocol/ring.h"
#include "status.h"

#define FOUND_S		1	/* the cache's lifetime for a name that it has */
#define MISSING_S	0.1

/* The names that @add finds in a netlink dump */
struct cache {
	__u8 cmd;
	__u16 object;
	nl_fn add;
	GTree *names;
	double read_at;
};

static void forget_names(void *names)
{
	tree_clear(names);
}

static bool contains(struct cache *c, const char *name)
{
	c->names = c->names ?: string_tree_new(g_free);
	if (now() > c->read_at + (g_tree_lookup(c->names, name) ? FOUND_S : MISSING_S)) {
		forget_names(c->names);
		if (monitor_dump(c->cmd, c->object, ringapp_opts.ring, c->add, forget_names,
				 c->names))
			forget_names(c->names);
		c->read_at = now();
	}
	return g_tree_lookup(c->names, name);
}

static void add_offered(const struct nlattr *nest, void *names)
{
	char *name = g_strdup(attr_find_str(nest, DMRING_A_SERVICE_NAME) ?: "");

	g_tree_replace(names, name, name);
}

static bool is_offered(const char *name)
{
	static struct cache offered = {
		.cmd = DMRING_CMD_SERVICE_GET, .object = DMRING_A_SERVICE, .add = add_offered,
	};

	return contains(&offered, name);
}

bool directory_is_application(const char *service)
{
	char name[DMRING_NAME_SIZE];

	service_of_http(name, service);
	return service_may_speak_http(service) &&
	       (served_by_application(service) || is_offered(name));
}

bool directory_allows_any_origin(const char *service)
{
	char name[DMRING_NAME_SIZE];

	service_of_any_origin(name, service);
	return service_is_plain(service) && strlen(service) <= SERVICE_ANY_ORIGIN_MAX &&
	       is_offered(name);
}

static void add_replaced(const struct nlattr *nest, void *names)
{
	__u32 state = attr_find_u32(nest, DMRING_A_STATUS_STATE);
	char subject[DMRING_STATUS_SIZE], *name;

	if (state != OFFER_STOPPING && state != OFFER_STARTING)
		return;
	if (!offer_state_read(state, attr_find_str(nest, DMRING_A_STATUS_TEXT) ?: "", subject))
		return;

	name = g_strdup(subject);
	g_tree_replace(names, name, name);
}

bool directory_is_being_replaced(const char *service)
{
	static struct cache replaced = {
		.cmd = DMRING_CMD_STATUS_GET, .object = DMRING_A_STATUS, .add = add_replaced,
	};

	return contains(&replaced, service);
}
