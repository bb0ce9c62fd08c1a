// SPDX-License-Identifier: GPL-2.0-or-later
/* The supervisor: placement, rolling updates, garbage collection and alerts for all hosts */
#include <stdlib.h>

#include "scheduler.h"

static double absent_since(const struct supervisor *s, __u32 node, double time)
{
	const struct absence *a = s->absent;

	while (a->node && a->node != node)
		a++;
	return a->node ? a->since : time;
}

/* Without a grace period, the first agent to start would get the instances of all hosts. */
static void find_awaited(struct supervisor *s, const struct model *m, const __u32 *view,
			 double time, __u32 *awaited)
{
	struct absence absent[DMRING_HOSTS_MAX + 1] = { }, *a = absent;

	for (; *view; view++)
		if (!model_entry(m, KEY_HOST "%u", *view))
			*a++ = (struct absence){ *view, absent_since(s, *view, time) };
	for (a = absent; a->node; a++)
		if (time - a->since < GRACE_PERIOD_S)
			*awaited++ = a->node;
	*awaited = 0;
	memcpy(s->absent, absent, sizeof(absent));
}

/* The instances of a dead host are placed at once. New instances wait for all agents. */
static void place_pending(struct layout *l, struct function *f, bool all_agents)
{
	struct instance *in;

	for (in = f->instances; in < f->instances + f->count; in++)
		if (!in->host && (all_agents || in->was_placed))
			place_instance(l, in);
}

/* @always: the instance's history may have changed without a move */
static void write_placement(const struct instance *in, struct batch *b, bool always)
{
	struct placement placement = { .revision = in->revision };
	struct json_object *value = NULL;

	/* layout_move() clears the status, so this instance has not moved. */
	if (in->status && !always)
		return;
	if (in->host) {
		placement.node = in->host->node;
		history_write(&in->history, &placement);
		value = record_encode(schema_placement, &placement);
		json_object_put(placement.failed);
	}
	batch_put(b, value, KEY_INSTANCE "%s/%u", in->function->name, in->number);
}

static bool uses_revision(const struct function *f, const char *hash)
{
	const struct instance *in;

	for (in = f->instances; in < f->instances + f->count; in++)
		if (!strcmp(in->revision, hash))
			return true;
	return !strcmp(f->spec->revision, hash) || !strcmp(f->spec->stable, hash);
}

static bool has_instance(const struct function *f, const char *number)
{
	return strtoul(number, NULL, 10) <= f->count;
}

/* Without @in_use, an entry stays as long as its function. */
static void prune(const struct layout *l, struct batch *b, const char *prefix,
		  bool (*in_use)(const struct function *f, const char *suffix))
{
	const struct entry *e = NULL;
	char name[DMRING_NAME_SIZE];
	const struct function *f;
	const char *suffix;

	while ((e = model_next(l->model, prefix, e))) {
		suffix = model_split_key(e->key, name);
		f = layout_find(l, name);
		if (!f || (in_use && !in_use(f, suffix)))
			batch_put(b, NULL, "%s", e->key);
	}
}

/*
 * "rebalance" says that the hosts are repaired. The lists are cleared only once for each command.
 * Otherwise an instance would return to a host that is still faulty until the rebalancing ends.
 */
static void forget_failed_hosts(struct function *f)
{
	unsigned int i;

	for (i = 0; i < f->count; i++)
		f->instances[i].history = (struct history){ };
}

/* Follows the placements, so that a full batch does not record progress without them. */
static void write_rebalance(const struct entry *e, struct batch *b, bool balanced)
{
	struct rebalance rebalance = e->rebalance;

	rebalance.started = true;
	batch_swap(b, balanced ? NULL : record_encode(schema_rebalance, &rebalance), KEY_REBALANCE);
}

/* @all_agents: no agent is awaited */
static void schedule(struct layout *l, struct batch *b, bool all_agents)
{
	const struct entry *rebalance = model_entry(l->model, KEY_REBALANCE);
	bool forget = rebalance && !rebalance->rebalance.started, balanced;
	struct function *f;
	unsigned int i;

	for (f = l->functions; f->name; f++) {
		if (forget)
			forget_failed_hosts(f);
		place_pending(l, f, all_agents);
		rollout_step(l, f, b);
		relocate_step(l, f);
	}
	balanced = all_agents && rebalance && !place_rebalance(l);
	for (f = l->functions; f->name; f++)
		for (i = 0; i < f->count; i++)
			write_placement(&f->instances[i], b, forget);
	if (rebalance)
		write_rebalance(rebalance, b, balanced);
	prune(l, b, KEY_INSTANCE, has_instance);
	prune(l, b, KEY_REVISION, uses_revision);
	prune(l, b, KEY_PREVIOUS, NULL);
}

/*
 * Returns whether a function has changed. The digest is compared because this host may have
 * reloaded its files after the hosts agreed on them.
 */
static bool apply_conf_dir(const struct layout *l, struct batch *b, const struct conf_dir *conf)
{
	g_autofree char *error = alerts_check_conf_dir(l);
	size_t before = b->bytes;

	if (!error && !conf->error && l->host_count &&
	    !strcmp(l->hosts[0].info->files, conf->digest))
		conf_dir_apply(conf, b);
	return b->bytes != before;
}

void supervisor_step(struct supervisor *s, struct batch *b, const __u32 *view,
		     const struct conf_dir *conf, double time)
{
	__u32 awaited[DMRING_HOSTS_MAX + 1];
	struct layout *l;

	/* These make the commit fail if another host has become the supervisor. */
	batch_depend(b, KEY_HOST);
	batch_depend(b, KEY_FUNCTION);
	batch_depend(b, KEY_INSTANCE);
	find_awaited(s, b->model, view, time, awaited);
	l = layout_new(b->model, awaited);
	if (*awaited || !apply_conf_dir(l, b, conf)) {
		schedule(l, b, !*awaited);
		alerts_update(&s->alerts, l, b, time);
	}
	layout_free(l);
}

void supervisor_reset(struct supervisor *s)
{
	s->absent[0].node = 0;
	alerts_reset(&s->alerts);
}
