// SPDX-License-Identifier: GPL-2.0-or-later
/* Rolling updates and rollback */
#include "scheduler.h"

/* The stable revision becomes the target again, so the normal steps perform the rollback. */
static void roll_back(const struct function *f, struct batch *b, const char *reason)
{
	struct function_spec spec = *f->spec;

	spec.halted = reason;
	batch_swap_function(b, f->name, &spec);
}

static bool roll_back_if_failed(const struct function *f, struct batch *b)
{
	g_autofree char *reason = NULL;
	const struct instance *in;

	if (!function_can_roll_back(f))
		return false;
	for (in = f->instances; in < f->instances + f->count && !reason; in++)
		if (!instance_is_outdated(in) && instance_has_failed(in))
			reason = layout_describe_failure(in);
	if (reason)
		roll_back(f, b, reason);
	return reason;
}

/* Only release 1.4 stores such an update. Its agents would run it as root. */
static bool roll_back_if_user_is_lost(const struct function *f, struct batch *b)
{
	const struct revision *stable = model_revision(b->model, f->name, f->spec->stable);
	const struct revision *target = model_revision(b->model, f->name, f->target);

	if (!stable || !target || !*stable->user || *target->user)
		return false;

	roll_back(f, b, "the new definition " USERS_MISSING);
	return true;
}

/* A release may serve for a while before it fails. A minority may be the fault of its hosts. */
static bool roll_back_if_regressed(const struct function *f, struct batch *b)
{
	const struct instance *in, *example = NULL;
	g_autofree char *reason = NULL;
	unsigned int count = 0;

	if (function_is_unproven(f) || *f->spec->halted)
		return false;

	for (in = f->instances; in < f->instances + f->count; in++) {
		if (in->status && in->status->regressed && !instance_is_outdated(in)) {
			example = in;
			count++;
		}
	}
	if (count <= f->count / 2)
		return false;

	reason = layout_describe_failure(example);
	return previous_reinstate(f->name, reason, b);
}

/* The first revision becomes stable with one steady instance, a later one when all are steady. */
static void promote_if_proven(const struct function *f, struct batch *b)
{
	struct function_spec spec = *f->spec;
	unsigned int placed = 0, proven = 0;
	const struct instance *in;

	for (in = f->instances; in < f->instances + f->count; in++) {
		placed += !!in->host;
		proven += instance_is_steady(in) && !instance_is_outdated(in);
	}
	if (proven && function_is_unproven(f) && (proven == placed || !*spec.stable)) {
		spec.stable = f->target;
		batch_swap_function(b, f->name, &spec);
	}
}

static void replace(struct layout *l, struct instance *in)
{
	struct host *old_host = in->host;

	layout_move(l, in, NULL);
	if (instance_is_outdated(in))
		in->history = (struct history){ };
	in->revision = in->function->target;
	if (layout_fits(l, in, old_host))
		layout_move(l, in, old_host);
	else
		place_instance(l, in);
}

/* A revision that no host can run counts as a failed update. */
static void replace_or_roll_back(struct layout *l, struct instance *in, struct batch *b)
{
	const struct instance old = *in;

	replace(l, in);
	if (in->host || !instance_is_outdated(&old) || !function_can_roll_back(in->function))
		return;
	roll_back(in->function, b, layout_unplaceable_reason(l, in) ?: "no host has an agent");
	in->revision = old.revision;
	in->history = old.history;
	layout_move(l, in, old.host);
}

/*
 * An instance that is not running can be replaced at once. The exception is an outdated instance
 * of the stable revision that is still starting: it will serve soon.
 */
static bool is_expendable(const struct instance *in)
{
	return !instance_is_running(in) &&
	       (instance_has_failed(in) || !instance_is_outdated(in) ||
		strcmp(in->revision, in->function->spec->stable));
}

/* Prefers an instance that is not running. */
static struct instance *next_to_replace(const struct layout *l, const struct function *f)
{
	struct instance *in, *next = NULL;

	for (in = f->instances; in < f->instances + f->count; in++)
		if (layout_must_replace(l, in) && (!next || !instance_is_running(in)))
			next = in;
	return next && layout_replace_gate(l, f) == REPLACE_ALLOWED ? next : NULL;
}

void rollout_step(struct layout *l, struct function *f, struct batch *b)
{
	struct instance *in;

	if (roll_back_if_user_is_lost(f, b) || roll_back_if_failed(f, b) ||
	    roll_back_if_regressed(f, b))
		return;
	promote_if_proven(f, b);
	for (in = f->instances; in < f->instances + f->count; in++)
		if (layout_must_replace(l, in) && is_expendable(in))
			replace(l, in);
	in = next_to_replace(l, f);
	if (in)
		replace_or_roll_back(l, in, b);
}
