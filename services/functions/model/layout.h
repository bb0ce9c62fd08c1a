/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Placement and health of all instances, derived from a model and valid until it changes */
#ifndef FUNCTIONS_MODEL_LAYOUT_H
#define FUNCTIONS_MODEL_LAYOUT_H

#include "model.h"

/* The hosts that an instance was moved away from because it kept failing there */

/**
 * struct history - the failed hosts of one instance and revision; all zeros if there are none
 * @stored: their node IDs as in the table, oldest first
 * @last: the latest of them; it differs from the end of @stored after history_add()
 * @cause: of the last failure on @last; "" if a later host was removed from the list
 *
 * The pointers belong to the model.
 */
struct history {
	struct json_object *stored;
	__u32 last;
	const char *cause;
};

struct history history_read(const struct placement *p);

/* Records one more host. At most once between history_read() and history_write(). */
void history_add(struct history *h, __u32 node, const char *cause);

/* Stores @h in @p, without the host of @p. The caller puts @p->failed. */
void history_write(const struct history *h, struct placement *p);

/* The number of stored hosts */
unsigned int history_length(const struct history *h);

/* 0 if the instance has not failed on @node. Otherwise, a later failure has a higher rank. */
unsigned int history_rank(const struct history *h, __u32 node);

/* Instances and their placement */

#define BROKEN_FAILURES	3	/* consecutive failures after which an instance counts as broken */

/**
 * struct host - a host that has an agent, or whose agent is awaited
 * @info: NULL while the agent is awaited
 * @load: number of instances on the host
 * @endpoints: maps each revision_endpoint() in use to its instance
 */
struct host {
	__u32 node;
	const struct host_info *info;
	bool draining;
	unsigned int load;
	GHashTable *endpoints;
};

/**
 * struct instance - an instance that should run
 * @number: counts from 1
 * @host: NULL if the instance is not placed
 * @revision: hash of its revision
 * @was_placed: the table assigns it a host, which may have left
 * @status: the report of @host for this revision, or NULL
 * @history: the hosts on which this revision kept failing
 */
struct instance {
	struct function *function;
	unsigned int number;
	struct host *host;
	const char *revision;
	bool was_placed;
	const struct instance_status *status;
	struct history history;
};

/**
 * struct function - a defined function
 * @target: hash of the revision that all instances should run
 * @load: number of its instances on each host, indexed like layout.hosts
 * @allowed: whether each host may run it, indexed likewise
 */
struct function {
	const char *name;
	const struct function_spec *spec;
	const char *target;
	unsigned int count;
	struct instance *instances;
	__u16 load[DMRING_HOSTS_MAX];
	bool allowed[DMRING_HOSTS_MAX];
};

/* @hosts is sorted by node ID. @functions is sorted by name and ends with a NULL name. */
struct layout {
	const struct model *model;
	unsigned int host_count;
	struct host hosts[DMRING_HOSTS_MAX];
	unsigned int function_count;
	struct function *functions;
};

/* Whether a running instance of a function may be stopped in order to update or move it */
enum replace_gate {
	REPLACE_ALLOWED,
	REPLACE_WAIT,		/* another instance is not steady yet */
	REPLACE_BLOCKED,	/* all instances that stay are broken; an operator must act */
};

/* @awaited: NULL, or 0-terminated node IDs of hosts that keep their instances without an agent */
struct layout *layout_new(const struct model *m, const __u32 *awaited);
void layout_free(struct layout *l);

/* NULL if no function has this name */
struct function *layout_find(const struct layout *l, const char *name);

/* Whether @h may run the instance at its current revision */
bool layout_fits(const struct layout *l, const struct instance *in, const struct host *h);

/* Whether the instance is placed, but has an old revision or a host that may not run it */
bool layout_must_replace(const struct layout *l, const struct instance *in);

enum replace_gate layout_replace_gate(const struct layout *l, const struct function *f);

/* @to may be NULL. An instance's revision may change only while it has no host. */
void layout_move(struct layout *l, struct instance *in, struct host *to);

/* The reason why no host can run the instance, or NULL if one can */
const char *layout_unplaceable_reason(const struct layout *l, const struct instance *in);

/* A message with the instance, its host and its last failure. The caller frees it. */
char *layout_describe_failure(const struct instance *in);

/* The same for the host that the instance was last moved away from; NULL if there is none */
char *layout_describe_move(const struct layout *l, const struct instance *in);

/* Whether the target revision has not become the stable revision yet */
static inline bool function_is_unproven(const struct function *f)
{
	return strcmp(f->target, f->spec->stable);
}

static inline bool function_can_roll_back(const struct function *f)
{
	return function_is_unproven(f) && *f->spec->stable;
}

static inline bool instance_is_running(const struct instance *in)
{
	return in->status && !strcmp(in->status->state, STATE_RUNNING);
}

static inline bool instance_is_steady(const struct instance *in)
{
	return in->status && in->status->steady;
}

static inline bool instance_has_failed(const struct instance *in)
{
	return in->status && in->status->failures;
}

static inline bool instance_is_broken(const struct instance *in)
{
	return in->status && in->status->failures >= BROKEN_FAILURES;
}

static inline bool instance_is_outdated(const struct instance *in)
{
	return strcmp(in->revision, in->function->target);
}

#endif /* FUNCTIONS_MODEL_LAYOUT_H */
