// SPDX-License-Identifier: GPL-2.0-or-later
/* Placement and health of all instances */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#include "layout.h"

static void add_host(struct layout *l, __u32 node, const struct host_info *info)
{
	if (l->host_count == DMRING_HOSTS_MAX)
		return;
	l->hosts[l->host_count++] = (struct host){
		.node = node, .info = info, .draining = model_entry(l->model, KEY_DRAIN "%u", node),
		.endpoints = g_hash_table_new(g_str_hash, g_str_equal),
	};
}

static int by_node(const void *left, const void *right)
{
	const struct host *a = left, *b = right;

	return (a->node > b->node) - (a->node < b->node);
}

static void read_hosts(struct layout *l, const __u32 *awaited)
{
	const struct entry *e = NULL;

	while ((e = model_next(l->model, KEY_HOST, e)))
		add_host(l, model_host_node(e), &e->host);
	for (; awaited && *awaited; awaited++)
		add_host(l, *awaited, NULL);
	qsort(l->hosts, l->host_count, sizeof(*l->hosts), by_node);
}

/* An awaited host always matches: its name is unknown, and it gets no new instances anyway. */
static bool host_matches(const struct host *h, char **patterns)
{
	char id[16];

	if (!*patterns || !h->info)
		return true;
	snprintf(id, sizeof(id), "%u", h->node);
	for (; *patterns; patterns++)
		if (!strcmp(*patterns, id) || !fnmatch(*patterns, h->info->name, FNM_CASEFOLD))
			return true;
	return false;
}

static const char *endpoint_of(const struct layout *l, const struct instance *in)
{
	return revision_endpoint(model_revision(l->model, in->function->name, in->revision));
}

bool layout_fits(const struct layout *l, const struct instance *in, const struct host *h)
{
	const char *endpoint = g_hash_table_size(h->endpoints) ? endpoint_of(l, in) : NULL;
	const void *owner = endpoint ? g_hash_table_lookup(h->endpoints, endpoint) : NULL;

	return in->function->allowed[h - l->hosts] && (!owner || owner == in);
}

bool layout_must_replace(const struct layout *l, const struct instance *in)
{
	return in->host && (instance_is_outdated(in) || !layout_fits(l, in, in->host));
}

/* If one instance of a proven revision works, a broken one may be the fault of its host. */
enum replace_gate layout_replace_gate(const struct layout *l, const struct function *f)
{
	bool any_steady = false, any_broken = false;
	const struct instance *in;

	for (in = f->instances; in < f->instances + f->count; in++) {
		if (!in->host || layout_must_replace(l, in))
			continue;
		if (instance_is_steady(in))
			any_steady = true;
		else if (instance_is_broken(in) && !function_is_unproven(f))
			any_broken = true;
		else
			return REPLACE_WAIT;
	}
	return any_broken && !any_steady ? REPLACE_BLOCKED : REPLACE_ALLOWED;
}

const char *layout_unplaceable_reason(const struct layout *l, const struct instance *in)
{
	const char *reason = "no available host matches \"hosts\"";
	unsigned int i;

	for (i = 0; i < l->host_count; i++) {
		if (layout_fits(l, in, &l->hosts[i]))
			return NULL;
		if (in->function->allowed[i])
			reason = "the \"at\" address is in use on every allowed host";
	}
	return reason;
}

static void add_load(struct layout *l, const struct instance *in, int n)
{
	in->host->load += n;
	in->function->load[in->host - l->hosts] += n;
}

void layout_move(struct layout *l, struct instance *in, struct host *to)
{
	const char *endpoint = endpoint_of(l, in);

	if (in->host)
		add_load(l, in, -1);
	if (in->host && endpoint && g_hash_table_lookup(in->host->endpoints, endpoint) == in)
		g_hash_table_remove(in->host->endpoints, endpoint);
	in->host = to;
	in->status = NULL;
	if (to)
		add_load(l, in, 1);
	if (to && endpoint && !g_hash_table_contains(to->endpoints, endpoint))
		g_hash_table_insert(to->endpoints, (char *)endpoint, in);
}

static void read_instance(struct layout *l, struct function *f, unsigned int number)
{
	const struct entry *e = model_entry(l->model, KEY_INSTANCE "%s/%u", f->name, number);
	struct host key = { .node = e ? e->placement.node : 0 };
	struct instance *in = &f->instances[number - 1];
	const struct instance_status *status;

	*in = (struct instance){
		.function = f, .number = number, .was_placed = key.node,
		.revision = key.node ? e->placement.revision : f->target,
	};
	layout_move(l, in, bsearch(&key, l->hosts, l->host_count, sizeof(key), by_node));
	status = model_status(l->model, key.node, f->name, number);
	if (in->host && status && !strcmp(status->revision, in->revision))
		in->status = status;
	if (key.node)
		in->history = history_read(&e->placement);
}

static void read_function(struct layout *l, struct function *f, const struct entry *e)
{
	g_auto(GStrv) patterns = g_strsplit_set(e->function.hosts, ", ", 0);
	unsigned int i;

	f->name = e->key + strlen(KEY_FUNCTION);
	f->spec = &e->function;
	f->target = function_target(f->spec);
	f->count = function_count(f->spec);
	/* Never NULL, because loops compute the end of the array. */
	f->instances = g_new(struct instance, MAX(f->count, 1));
	for (i = 0; i < l->host_count; i++)
		f->allowed[i] = !l->hosts[i].draining && host_matches(&l->hosts[i], patterns);
	for (i = 1; i <= f->count; i++)
		read_instance(l, f, i);
}

struct layout *layout_new(const struct model *m, const __u32 *awaited)
{
	struct layout *l = g_new0(struct layout, 1);
	const struct entry *e = NULL;
	struct function *f;

	l->model = m;
	read_hosts(l, awaited);
	while ((e = model_next(m, KEY_FUNCTION, e)))
		l->function_count++;
	l->functions = g_new0(struct function, l->function_count + 1);
	for (f = l->functions; (e = model_next(m, KEY_FUNCTION, e)); f++)
		read_function(l, f, e);
	return l;
}

void layout_free(struct layout *l)
{
	while (l->function_count--)
		g_free(l->functions[l->function_count].instances);
	while (l->host_count--)
		g_hash_table_unref(l->hosts[l->host_count].endpoints);
	g_free(l->functions);
	g_free(l);
}

static int by_name(const void *name, const void *function)
{
	return strcmp(name, ((const struct function *)function)->name);
}

struct function *layout_find(const struct layout *l, const char *name)
{
	return bsearch(name, l->functions, l->function_count, sizeof(*l->functions), by_name);
}

/* @info is NULL if the host has no agent. */
static char *describe(const struct instance *in, __u32 node, const struct host_info *info,
		      const char *cause)
{
	if (!info || !*info->name)
		return g_strdup_printf("instance %u on host %u: %s", in->number, node, cause);
	return g_strdup_printf("instance %u on host %u (%s): %s", in->number, node, info->name,
			       cause);
}

char *layout_describe_failure(const struct instance *in)
{
	return describe(in, in->host->node, in->host->info, in->status->failure);
}

char *layout_describe_move(const struct layout *l, const struct instance *in)
{
	g_autofree char *failure = NULL;
	const struct history *h = &in->history;
	const struct entry *host;

	if (!h->last || !*h->cause)
		return NULL;
	host = model_entry(l->model, KEY_HOST "%u", h->last);
	failure = describe(in, h->last, host ? &host->host : NULL, h->cause);
	return g_strconcat(failure, "; it was moved to another host", NULL);
}
