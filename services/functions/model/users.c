// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The rule that a function runs as root only if its definition says so
 *
 * A revision without "user" runs as the agent's user. Up to release 1.4, that could be root, and
 * such functions are stored. They keep running as root. Their revisions cannot be rewritten,
 * because another hash would restart them.
 */
#include "operations.h"

#define LISTED_MAX	256	/* names; the entry must fit into one commit */

static bool is_listed(const struct model *m, const char *name)
{
	const struct entry *e = model_entry(m, KEY_IMPLICIT_ROOT);

	return !e || list_contains(e->implicit_root.functions, name);
}

bool users_is_implicit_root(const struct model *m, const char *name)
{
	const struct function_spec *spec = model_function(m, name);
	const struct revision *stable = spec ? model_revision(m, name, spec->stable) : NULL;

	if (!spec || spec->unprivileged)
		return false;

	return stable ? !*stable->user : is_listed(m, name);
}

void users_record_implicit_root(struct batch *b)
{
	struct implicit_root record = { };
	const struct entry *e = NULL;
	const struct revision *r;
	const char *name;

	if (model_entry(b->model, KEY_IMPLICIT_ROOT))
		return;

	record.functions = json_object_new_array();
	while ((e = model_next(b->model, KEY_FUNCTION, e))) {
		name = e->key + strlen(KEY_FUNCTION);
		r = model_revision(b->model, name, e->function.revision);
		if (r && !*r->user && !*e->function.stable &&
		    json_object_array_length(record.functions) < LISTED_MAX)
			json_object_array_add(record.functions, json_object_new_string(name));
	}

	batch_swap(b, record_encode(schema_implicit_root, &record), KEY_IMPLICIT_ROOT);
	json_object_put(record.functions);
}

bool users_has_root_agent(const struct model *m)
{
	const struct entry *e = NULL;

	while ((e = model_next(m, KEY_HOST, e)))
		if (!e->host.unprivileged)
			return true;

	return !model_count_agents(m);
}

/* A stopped function that is defined again loses its stable revision, so it counts as new. */
static bool stays_implicit_root(const struct model *m, const struct definition *d,
				const struct revision *current)
{
	return users_is_implicit_root(m, d->name) && !model_function(m, d->name)->stopped &&
	       (d->is_previous || revision_is_same(current, &d->revision));
}

char *users_check(const struct model *m, const struct definition *d, bool as_root)
{
	const struct revision *old = model_target(m, d->name);
	const char *which = d->is_previous ? "previous" : "new";

	if (*d->revision.user)
		return NULL;

	if (old && *old->user)
		return g_strdup_printf("the %s definition of function \"%s\" lacks \"user %s\"; %s",
				       which, d->name, old->user,
				       "define it with \"user\" and all its other options");

	if (!as_root || stays_implicit_root(m, d, old))
		return NULL;

	return g_strdup_printf("the %s definition of function \"%s\" " USERS_MISSING, which,
			       d->name);
}
