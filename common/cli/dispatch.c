// SPDX-License-Identifier: GPL-2.0-or-later
/* Entry point from a command line to a verb, to help or to completion */
#include <string.h>

#include "common/util/stdout.h"
#include "args.h"
#include "deadline.h"

static bool starts_with(const struct args *w, const char *word)
{
	return w->argc && !strcmp(w->argv[0], word);
}

/* Returns only if the program of the external object cannot be started. */
static void delegate_help(const struct object *o, const struct args *w)
{
	char flag[] = "--help", *argv[4] = { flag };
	struct args request = { .argc = 1, .argv = argv, .where = "" };

	/* The verb is one of the first two arguments. */
	for (; request.argc <= 2 && request.argc <= w->argc; request.argc++)
		argv[request.argc] = w->argv[request.argc - 1];

	o->verbs->run(&request);
}

/* Describes the verb in @w, or all verbs. The operand before the verb may be missing. */
static int show_help(const struct object *o, const struct args *w)
{
	const struct verb *v = NULL;

	if (o->external)
		delegate_help(o, w);

	if (o->before_verb && w->argc > 1)
		v = verb_find_named(o, w->argv[1]);
	if (!v && w->argc)
		v = verb_find_named(o, w->argv[0]);

	help_object(o, v);
	return output_commit();
}

/* "OBJECT help VERB" */
static int show_verb_help(const struct object *o, struct args *w)
{
	args_next(w);
	if (!verb_find(o, w->argv[0]))
		return args_error(w, "unknown verb \"%s\"; see \"ringctl %s help\"", w->argv[0],
				  o->name);

	return show_help(o, w);
}

static int dispatch_arguments(const struct object *o, struct args *w)
{
	if (cli_flags.help || (w->argc == 1 && starts_with(w, "help")))
		return show_help(o, w);
	if (o->external)
		return o->verbs->run(w);

	/* Where an operand comes first, "help" is the name of a ring. */
	if (starts_with(w, "help") && o->verbs->name && !o->before_verb)
		return show_verb_help(o, w);

	if (o->delegated && starts_with(w, "--help")) {
		args_next(w);
		return show_help(o, w);
	}

	if (o->delegated && starts_with(w, COMPLETE_FLAG)) {
		args_next(w);
		complete_object(o, w);
		return output_commit();
	}

	return verb_run(o, w);
}

int dispatch_object(const struct object *objects, struct args *w)
{
	const struct object *o;
	const char *name;
	int status;

	if (args_require(w, &name, "the object is missing; see \"ringctl help\""))
		return STATUS_USAGE;

	o = verb_find_object(objects, name);
	if (!o)
		return args_error(w, "unknown object \"%s\"; see \"ringctl help\"", name);

	status = dispatch_arguments(o, w);
	if (status)
		deadline_explain_failure();
	return status;
}
