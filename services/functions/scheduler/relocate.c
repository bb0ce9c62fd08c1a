// SPDX-License-Identifier: GPL-2.0-or-later
/* Moving instances away from hosts on which they keep failing */
#include "scheduler.h"

/* About 13 s */
#define IMMINENT_FAILURES	8

/* Marks the hosts on which an instance of @f is failing and none is steady. */
static void find_failing_hosts(const struct layout *l, const struct function *f, bool *failing)
{
	const struct instance *in;

	for (in = f->instances; in < f->instances + f->count; in++)
		if (instance_has_failed(in))
			failing[in->host - l->hosts] = true;
	for (in = f->instances; in < f->instances + f->count; in++)
		if (instance_is_steady(in))
			failing[in->host - l->hosts] = false;
}

/* A failure during an update starts a rollback instead. */
static bool is_candidate(const struct layout *l, const struct instance *in)
{
	return instance_is_broken(in) && !layout_must_replace(l, in) &&
	       !function_can_roll_back(in->function);
}

/*
 * Skips the hosts that still report the instance, including its own. Their old failure count would
 * send it on at once.
 */
static struct host *find_target(const struct layout *l, const struct instance *in,
				const bool *failing)
{
	bool excluded[DMRING_HOSTS_MAX];
	unsigned int i;

	for (i = 0; i < l->host_count; i++)
		excluded[i] = failing[i] || model_status(l->model, l->hosts[i].node,
							 in->function->name, in->number);
	return place_find_host(l, in, excluded);
}

/* Each further host takes one more failure, and so twice the time. A second visit takes longest. */
static unsigned int failures_needed(const struct instance *in, const struct host *to)
{
	if (history_rank(&in->history, to->node))
		return RELOCATE_FAILURES_MAX;
	return MIN(BROKEN_FAILURES + history_length(&in->history), RELOCATE_FAILURES_MAX);
}

/* An instance that has started again may be recovering, so it moves only during its back-off. */
void relocate_step(struct layout *l, struct function *f)
{
	bool failing[DMRING_HOSTS_MAX] = { };
	struct instance *in;
	struct host *to;

	find_failing_hosts(l, f, failing);
	for (in = f->instances; in < f->instances + f->count; in++) {
		if (!is_candidate(l, in) || strcmp(in->status->state, STATE_FAILED))
			continue;
		to = find_target(l, in, failing);
		if (!to || in->status->failures < failures_needed(in, to))
			continue;
		history_add(&in->history, in->host->node, in->status->failure);
		layout_move(l, in, to);
	}
}

bool relocate_is_imminent(const struct layout *l, const struct instance *in)
{
	bool failing[DMRING_HOSTS_MAX] = { };
	const struct host *to;

	if (!is_candidate(l, in) || in->status->failures > IMMINENT_FAILURES)
		return false;
	find_failing_hosts(l, in->function, failing);
	to = find_target(l, in, failing);
	return to && failures_needed(in, to) <= IMMINENT_FAILURES;
}
