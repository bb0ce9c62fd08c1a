// SPDX-License-Identifier: GPL-2.0-or-later
/* The guard's command line and environment for a revision */
#include <stdlib.h>

#include "agent.h"

#define PATH_DEFAULT	"/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

#define add(to, ...)	g_ptr_array_add(to, g_strdup_printf(__VA_ARGS__))

static void add_with_port(GPtrArray *to, const char *prefix, const char *text, unsigned int port)
{
	g_autoptr(GString) arg = g_string_new(text);
	g_autofree char *number = g_strdup_printf("%u", port);

	if (port)
		g_string_replace(arg, PORT_PLACEHOLDER, number, 0);
	add(to, "%s%s", prefix, arg->str);
}

/* Appends the strings of @list, which may be NULL, and converts @to into a string vector. */
static char **finish(GPtrArray *to, struct json_object *list, const char *prefix, unsigned int port)
{
	struct json_object *item;
	size_t i;

	for (i = 0; list && (item = json_object_array_get_idx(list, i)); i++)
		add_with_port(to, prefix, json_object_get_string(item), port);
	g_ptr_array_add(to, NULL);
	return (char **)g_ptr_array_free(to, false);
}

static void add_guard(GPtrArray *to, const struct launch *l)
{
	char path[PATH_MAX];

	add(to, "%s", spawn_find_program("ringd-guard", path));
	if (*l->revision.address)
		add(to, GUARD_ADDRESS "%s", l->revision.address);
	if (l->is_takeover)
		add(to, GUARD_TAKEOVER);
	add(to, "%s", l->revision.user);
	add(to, "%s", l->revision.dir);
	/* A precision of 0 prints the value 0 as "", which selects the default. */
	add(to, "%.0llu", l->revision.files);
	add(to, "%s%s", l->cgroup ?: "", l->cgroup ? "/cgroup.procs" : "");
}

static void add_option(GPtrArray *to, const struct launch *l, const char *key, const char *value)
{
	if (!*value)
		return;
	add(to, "%s", key);
	add_with_port(to, "", value, l->port);
}

char **command_argv(const struct launch *l)
{
	const struct revision *r = &l->revision;
	GPtrArray *to = g_ptr_array_new();
	char path[PATH_MAX];

	add_guard(to, l);
	add(to, "%s", spawn_find_program("ringapp", path));
	add_option(to, l, "ring", agent_ctx.ring);
	add_option(to, l, "offer", *r->at ? l->function : "");
	add_option(to, l, "at", r->at);
	add_option(to, l, "health", r->health);
	add_option(to, l, "health-host", r->health_host);
	if (r->health_timeout) {
		add(to, "health-timeout");
		add(to, "%g", r->health_timeout / 1e3);
	}
	if (r->sticky)
		add(to, "sticky");
	if (r->any_origin)
		add(to, "any-origin");
	add_option(to, l, "table", r->table);
	add(to, "grace");
	add(to, "%g", r->grace / 1e3);
	add(to, "supervised");
	add(to, "--");
	return finish(to, r->command, "", l->port);
}

char **command_env(const struct launch *l)
{
	GPtrArray *to = g_ptr_array_new();
	char ip[PREFIX_TEXT_SIZE];

	add(to, GUARD_ENV "PATH=%s", getenv("PATH") ?: PATH_DEFAULT);
	add(to, GUARD_ENV "LANG=%s", getenv("LANG") ?: "C.UTF-8");
	if (getenv("DMRING_HOST"))
		add(to, GUARD_ENV "DMRING_HOST=%s", getenv("DMRING_HOST"));
	add(to, GUARD_ENV "DMRING_FUNCTION=%s", l->function);
	add(to, GUARD_ENV "DMRING_INSTANCE=%u", l->number);
	add(to, GUARD_ENV "DMRING_NODE=%u", agent_ctx.holder.node);
	if (l->token)
		add(to, GUARD_ENV "DMRING_FENCE=%llu", l->token);
	if (*revision_ip(&l->revision, ip))
		add(to, GUARD_ENV "DMRING_ADDRESS=%s", ip);
	if (l->is_on_trial)
		add(to, GUARD_ENV "DMRING_TRIAL=1");
	if (l->port)
		add(to, GUARD_ENV "PORT=%u", l->port);
	return finish(to, l->revision.env, GUARD_ENV, l->port);
}
