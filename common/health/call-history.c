// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The recent calls of all services, from successive surveys
 *
 * Each host has cumulative counters of its own members' calls. Their growth is taken for each host
 * on that host's clock, and then added. So a host that restarts or stops answering causes no jump.
 * Only an administrator gets each host's counters. For others, ringd's sum acts as one host.
 */
#include <search.h>

#include "common/proto/ringd-client.h"
#include "common/util/alloc.h"
#include "services.h"

#define WINDOW_MS	1800	/* the figures cover one to two windows */
#define OUTDATED_MS	15000	/* nobody has looked since such an old sample */

/* An element of a tree by name; see tsearch(). A sample uses only the stats. */
struct named_calls {
	char name[DMRING_NAME_SIZE];
	struct recent_calls calls;
};

/**
 * struct sample - the counters of one source at one time
 * @is_taken: false if there is no such sample
 * @is_cut: it lacks some services that have been called
 * @time_ms: on the source's clock
 * @tree: the services that have been called
 */
struct sample {
	bool is_taken;
	bool is_cut;
	__u64 time_ms;
	void *tree;
};

/**
 * struct call_source - a host, or the sum of a set of hosts
 * @next: in struct call_history
 * @id: the node ID, or call_history_hosts_id()
 * @older: growth is measured from this sample
 * @newer: replaces @older when it is a window old
 */
struct call_source {
	struct call_source *next;
	__u64 id;
	struct sample older;
	struct sample newer;
};

/**
 * struct update - the work on one survey
 * @previous: the sources of the last survey that this one has not had yet
 * @current: the others
 * @sums: the calls so far
 * @result: their descriptions
 * @quiet: the one in @result for a quiet service, without and with rates; or NULL
 * @latest: the sample of the source that is being added
 * @base: its earlier sample
 */
struct update {
	struct call_history previous;
	struct call_history *current;
	void *sums;
	struct json_object *result;
	struct json_object *quiet[2];
	struct sample latest;
	const struct sample *base;
};

/* The name comes first in an entry, so a name is a key. */
static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

static struct named_calls *find_entry(void *tree, const char *name)
{
	struct named_calls **found = tfind(name, &tree, compare_names);

	return found ? *found : NULL;
}

static struct named_calls *get_entry(void **tree, const char *name)
{
	struct named_calls *e = find_entry(*tree, name);

	if (e)
		return e;

	e = must_alloc(sizeof(*e));
	strcpy(e->name, name);
	if (!tsearch(e, tree, compare_names))
		exit(log_err("cannot list the services: out of memory"));
	return e;
}

/* Returns the entry once for each node that twalk_r() visits, and otherwise NULL. */
static const struct named_calls *visited(const void *node, VISIT visit)
{
	return visit == postorder || visit == leaf ? *(struct named_calls *const *)node : NULL;
}

static void clear_sample(struct sample *s)
{
	tdestroy(s->tree, free);
	*s = (struct sample){};
}

static void add_to_sample(struct sample *s, struct json_object *service)
{
	static const struct service_stats none;
	char name[DMRING_NAME_SIZE];
	struct service_stats stats;

	service_stats_read_net(service, &stats);
	if (memcmp(&stats, &none, sizeof(none)) &&
	    service_subject(field_text(service, "service"), name))
		service_stats_add(&get_entry(&s->tree, name)->calls.stats, &stats);
}

/* A name that a cut sample has lacked need not be new, so its growth is unknown. */
static void add_growth(const void *node, VISIT visit, void *update)
{
	const struct named_calls *latest = visited(node, visit), *found;
	struct service_stats before = {}, growth;
	struct update *u = update;
	__u64 ms;

	if (!latest)
		return;

	found = find_entry(u->base->tree, latest->name);
	if (found)
		before = found->calls.stats;

	growth = latest->calls.stats;
	ms = u->base->is_taken ? u->latest.time_ms - u->base->time_ms : 0;
	if (found ? u->latest.is_cut && !service_stats_subtract(&growth, &before) : u->base->is_cut)
		ms = 0;
	calls_add(&get_entry(&u->sums, latest->name)->calls, &latest->calls.stats, &before, ms);
}

static struct call_source *take_source(struct update *u, __u64 id)
{
	struct call_source **at = &u->previous.first, *source;

	while (*at && (*at)->id != id)
		at = &(*at)->next;

	source = *at ?: must_alloc(sizeof(*source));
	*at = source->next;

	source->id = id;
	source->next = u->current->first;
	u->current->first = source;
	return source;
}

/* Adds the growth up to u->latest, and consumes that sample. */
static void add_source(struct update *u, __u64 id)
{
	struct call_source *s = take_source(u, id);
	__u64 age = u->latest.time_ms - s->newer.time_ms;
	bool advances = !s->newer.is_taken || age >= WINDOW_MS;

	/* The age is huge if the host has booted again. */
	if (age > OUTDATED_MS)
		clear_sample(&s->newer);
	if (advances)
		clear_sample(&s->older);

	u->base = s->older.is_taken ? &s->older : &s->newer;
	twalk_r(u->latest.tree, add_growth, u);

	if (advances) {
		s->older = s->newer;
		s->newer = u->latest;
	} else {
		clear_sample(&u->latest);
	}
}

static void begin_sample(struct update *u, struct json_object *host)
{
	u->latest = (struct sample){
		.is_taken = true,
		.is_cut = field_flag(host, "stats_cut"),
		.time_ms = field_number(host, "time_ms"),
	};
}

static void add_each_host(struct update *u, struct json_object *survey)
{
	struct json_object *host, *service;

	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++) {
		if (!field_flag(host, "answered"))
			continue;

		begin_sample(u, host);
		report_for_each(service, host, "services")
			add_to_sample(&u->latest, service);
		add_source(u, field_number(host, "node"));
	}
}

__u64 call_history_hosts_id(struct json_object *survey)
{
	struct json_object *host;
	__u64 hash = 0;

	report_for_each(host, survey, "hosts")
		if (field_flag(host, "answered"))
			hash = hash * 1000003 + field_number(host, "node");
	return ~hash;
}

/* The sum has the clock of the last host that has answered. */
static void add_sum(struct update *u, struct json_object *survey, struct json_object *sums)
{
	struct json_object_iter sum;
	struct json_object *host;
	bool is_cut = false;

	begin_sample(u, NULL);
	report_for_each(host, survey, "hosts") {
		is_cut |= field_flag(host, "stats_cut");
		if (field_flag(host, "answered"))
			begin_sample(u, host);
	}
	u->latest.is_cut = is_cut;

	json_object_object_foreachC(sums, sum)
		add_to_sample(&u->latest, sum.val);
	add_source(u, call_history_hosts_id(survey));
}

static bool is_quiet(const struct service_stats *growth)
{
	static const struct service_stats none;

	return !memcmp(growth, &none, offsetof(struct service_stats, server_failures)) &&
	       !calls_are_failing(growth, true);
}

/* Most services of a large ring are quiet, and share one description. */
static void describe(const void *node, VISIT visit, void *update)
{
	const struct named_calls *e = visited(node, visit);
	struct json_object **shared;
	struct update *u = update;

	if (!e)
		return;
	if (!is_quiet(&e->calls.stats)) {
		json_object_object_add(u->result, e->name, calls_describe(&e->calls));
		return;
	}

	shared = &u->quiet[e->calls.is_measured];
	*shared = *shared ? json_object_get(*shared) : calls_describe(&e->calls);
	json_object_object_add(u->result, e->name, *shared);
}

struct json_object *call_history_update(struct call_history *h, struct json_object *survey)
{
	struct json_object *sums = field(survey, "services", json_type_object);
	struct update u = { .previous = *h, .current = h, .result = json_object_new_object() };

	h->first = NULL;
	if (sums && strcmp(field_text(survey, "role"), "admin"))
		add_sum(&u, survey, sums);
	else
		add_each_host(&u, survey);
	call_history_free(&u.previous);

	twalk_r(u.sums, describe, &u);
	tdestroy(u.sums, free);
	return u.result;
}

void call_history_free(struct call_history *h)
{
	while (h->first) {
		struct call_source *s = h->first;

		h->first = s->next;
		clear_sample(&s->older);
		clear_sample(&s->newer);
		free(s);
	}
}
