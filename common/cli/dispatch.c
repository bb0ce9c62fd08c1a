// SPDX-License-Identifier: GPL-2.0-or-later
/* Entry point from a command line to a verb, to help or to completion */
#include <string.h>

#include "common/util/stdout.h"
#include "args.h"

/* The verb of an external object returns only if its program cannot be started. */
static int show_help(const struct object *o)
{
	char help[] = "help", *argv[] = { help, NULL };

	if (o->external)
		o->verbs->run(&(struct args){ .argc = 1, .argv = argv, .where = "" });
	help_object(o);
	return output_commit();
}

int dispatch_object(const struct object *objects, struct args *w)
{
	const struct object *o;
	const char *name;

	if (args_require(w, &name, "the object is missing; see \"ringctl help\""))
		return STATUS_USAGE;
	o = verb_find_object(objects, name);
	if (!o)
		return args_error(w, "unknown object \"%s\"; see \"ringctl help\"", name);
	if (cli_flags.help || (w->argc == 1 && !strcmp(w->argv[0], "help")))
		return show_help(o);
	if (o->external)
		return o->verbs->run(w);
	if (!o->delegated || !w->argc || strcmp(w->argv[0], COMPLETE_FLAG))
		return verb_run(o, w);
	args_next(w);
	complete_object(o, w);
	return output_commit();
}
