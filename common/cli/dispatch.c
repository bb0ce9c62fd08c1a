// SPDX-License-Identifier: GPL-2.0-or-later
/* Entry point from a command line to a verb, to help or to completion */
#include <stdio.h>
#include <string.h>

#include "common/util/alloc.h"
#include "common/util/stdout.h"
#include "about.h"
#include "args.h"
#include "deadline.h"
#include "netns.h"

static bool starts_with(const struct args *w, const char *word)
{
	return w->argc && !strcmp(w->argv[0], word);
}

/* Consumes the next argument if it is @word. */
static bool accept_word(struct args *w, const char *word)
{
	return starts_with(w, word) && args_next(w);
}

/* Starts the program of an external object with the whole @line. Returns only after a failure. */
static int delegate(const struct object *o, const struct args *line)
{
	struct args copy = *line;

	return o->verbs->run(&copy);
}

/*
 * Help
 */

/* Describes the verb in @w, or all verbs. The operand before the verb may be missing. */
static int show_help(const struct object *o, const struct args *w)
{
	const struct verb *v = NULL;

	if (o->before_verb && w->argc > 1)
		v = verb_find_named(o, w->argv[1]);
	if (!v && w->argc)
		v = verb_find_named(o, w->argv[0]);

	help_object(o, v);
	return output_commit();
}

/* "help OBJECT [VERB]". Unlike --help, it rejects other arguments. */
static int run_help(const struct object *o, struct args *w)
{
	const char *name = o->verbs->name || o->external ? args_next(w) : NULL;
	const struct verb *v = name && !o->external ? verb_find_named(o, name) : NULL;

	if (name && !v && !o->external)
		return args_error(w, "unknown verb \"%s\"; see \"ringctl %s help\"", name, o->name);
	if (args_end(w))
		return STATUS_USAGE;

	help_object(o, v);
	return output_commit();
}

/* Where an operand comes first, "help" before more arguments is the name of a ring. */
static bool accept_help_verb(const struct object *o, struct args *w)
{
	return (w->argc == 1 || (o->verbs->name && !o->before_verb)) && accept_word(w, "help");
}

/*
 * Commands
 */

static int run_verb(const struct object *o, struct args *w)
{
	/* Before the options are parsed: interface and host names depend on the namespace. */
	int status = cli_flags.netns ? netns_enter(cli_flags.netns) : STATUS_OK;

	if (status)
		return status;

	status = verb_run(o, w);
	if (status)
		deadline_explain_failure();
	return status;
}

static int run_object(const struct object *o, const struct args *line, struct args *w,
		      bool wants_help)
{
	int status = o->external ? delegate(o, line) : STATUS_OK;

	if (wants_help || accept_help_verb(o, w))
		return run_help(o, w);
	if (cli_flags.help)
		return show_help(o, w);
	return status ?: run_verb(o, w);
}

static int run_line(const struct object *objects, const struct args *line, struct args *w)
{
	const struct object *o;
	const char *name;
	bool wants_help;

	if (flags_take(objects, line, w))
		return STATUS_USAGE;
	if (cli_flags.version) {
		about_print_version("ringctl");
		return output_commit();
	}

	wants_help = accept_word(w, "help");
	if (wants_help)
		accept_word(w, "help");
	if (!w->argc && (wants_help || cli_flags.help)) {
		help_overview(objects);
		return output_commit();
	}

	if (args_require(w, &name, "the object is missing; see \"ringctl help\""))
		return STATUS_USAGE;
	o = verb_find_object(objects, name);
	if (!o)
		return args_error(w, "unknown object \"%s\"; see \"ringctl help\"", name);

	return run_object(o, line, w, wants_help);
}

/*
 * "--complete ARGUMENTS CURRENT", for ringctl.bash. An empty marker replaces the word at the
 * cursor, which may be half of a flag, or the value of --netns.
 */
static int complete_line(const struct object *objects, const struct args *line, struct args *w)
{
	char **last = &line->argv[line->argc - 1], *current = *last, marker[] = "";
	struct args typed = *line;
	const struct object *o;
	int status;

	args_next(&typed);
	*last = marker;
	status = flags_take(objects, &typed, w);
	*last = current;
	if (status)
		return status;

	if (cli_flags.netns == marker) {
		puts("NETNS");
		return output_commit();
	}

	w->argc--;
	accept_word(w, "help");
	o = w->argc ? verb_find_object(objects, w->argv[0]) : NULL;

	if (*current == '-')
		flags_complete(o);
	else if (!args_next(w))
		complete_objects(objects);
	else if (o && o->external)
		delegate(o, line);
	else if (o)
		complete_object(o, w);
	return output_commit();
}

int dispatch_command(const struct object *objects, const struct args *line)
{
	char **words = must_alloc((line->argc + 1) * sizeof(*words));
	struct args w = { .argv = words, .where = line->where, .why = line->why };
	int status;

	if (line->argc > 1 && starts_with(line, "--complete"))
		status = complete_line(objects, line, &w);
	else
		status = run_line(objects, line, &w);

	free(words);
	return status;
}
