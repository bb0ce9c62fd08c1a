// SPDX-License-Identifier: GPL-2.0-or-later
/* Lookup in the tables of objects and verbs */
#include <string.h>

#include "args.h"
#include "verb.h"

struct cli_flags cli_flags;

const struct object *verb_find_object(const struct object *objects, const char *name)
{
	const struct object *o;

	for (o = objects; o->name; o++)
		if (!strcmp(o->name, name))
			return o;
	return NULL;
}

const struct verb *verb_find_named(const struct object *o, const char *name)
{
	const struct verb *v;

	for (v = o->verbs; v->name; v++)
		if (!strcmp(v->name, name))
			return v;
	return strcmp(name, "list") ? NULL : verb_find_named(o, "show");
}

/* A verb without a name takes precedence over the alias "list", which may be its operand. */
const struct verb *verb_find(const struct object *o, const char *name)
{
	const struct verb *v;

	for (v = o->verbs; v->run; v++)
		if (!v->name || !strcmp(v->name, name))
			return v;
	return verb_find_named(o, name);
}

const struct arg_spec *verb_options(const struct verb *v)
{
	return v->get_options ? v->get_options() : v->options;
}

int verb_run(const struct object *o, struct args *w)
{
	int position = o->before_verb ? 1 : 0;
	const char *name = w->argc > position ? w->argv[position] : NULL;
	const struct verb *v = verb_find(o, name ?: "");

	if (!v && !name)
		return args_error(w, "the verb is missing; see \"ringctl %s help\"", o->name);
	if (!v)
		return args_error(w, "unknown verb \"%s\"; see \"ringctl %s help\"", name,
				  o->name);
	if (v->name) {
		w->argv[position] = w->argv[0];
		args_next(w);
	}
	return v->run(w);
}
