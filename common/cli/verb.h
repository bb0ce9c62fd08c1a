/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tables of objects and verbs, and dispatch of "OBJECT VERB OPERANDS OPTIONS"
 *
 * Help (help.c), shell completion (complete.c) and the places of flags (flags.c) follow from the
 * same tables. Functions that return int return an enum exit_status.
 */
#ifndef COMMON_CLI_VERB_H
#define COMMON_CLI_VERB_H

#include "common/util/log.h"

struct arg_spec;
struct args;

/* The global flags */
struct cli_flags {
	bool json;
	bool pretty;
	bool stats;
	bool help;
	bool version;
	const char *netns;	/* NULL for the current network namespace */
};

extern struct cli_flags cli_flags;

/**
 * struct verb - a command of an object
 * @name: the keyword. NULL matches any command line; such a verb is the last or only one.
 * @operands: syntax of the positional arguments, such as "NAME [FILE]"
 * @selector: a keyword that, followed by a value, may replace the last operand; or NULL
 * @run: parses the operands and options, and runs the command
 * @options: the table that @run parses the options with, or NULL
 * @get_options: replaces @options by a table that is built at run time
 * @help: what the command does, in whole sentences
 * @example: a shell command that uses it. Only an internal verb has neither.
 */
struct verb {
	const char *name;
	const char *operands;
	const char *selector;
	int (*run)(struct args *w);
	const struct arg_spec *options;
	const struct arg_spec *(*get_options)(void);
	const char *help;
	const char *example;
};

#define VERB(keyword, syntax, fn, ...) \
	{ .name = (keyword), .operands = (syntax), .run = (fn), __VA_ARGS__ }

/**
 * struct object - a group of verbs
 * @name: the keyword
 * @summary: at most 29 characters for the overview of "ringctl --help"
 * @verbs: ends with a NULL @run
 * @before_verb: syntax of one operand that precedes the verb, or NULL. It is not part of the verbs'
 *               @operands, but their @run gets it as the first argument.
 * @flags: NULL-terminated flags that the object parses itself
 * @external: the first verb gets the whole command line, and starts another program with it
 */
struct object {
	const char *name;
	const char *summary;
	const struct verb *verbs;
	const char *before_verb;
	const char *const *flags;
	bool external;
};

/* These return NULL if nothing matches. @objects ends with a NULL name. */
const struct object *verb_find_object(const struct object *objects, const char *name);
const struct verb *verb_find(const struct object *o, const char *name);

/* Ignores a verb without a name. "list" finds "show", unless @o has a verb "list" of its own. */
const struct verb *verb_find_named(const struct object *o, const char *name);

/* The verb's options, or NULL */
const struct arg_spec *verb_options(const struct verb *v);

/* Removes the verb from the arguments that follow the object, and runs it. */
int verb_run(const struct object *o, struct args *w);

/*
 * flags.c: Separation of the global flags from the arguments of a command
 */

/*
 * Sets cli_flags from @line, and puts the other words into @w, whose array needs space for all of
 * @line and a NULL. Unknown flags after the object, and the object's own flags, are such words.
 */
int flags_take(const struct object *objects, const struct args *line, struct args *w);

void flags_help(void);

/* Prints the long flags that are valid with @o, which may be NULL, one per line. */
void flags_complete(const struct object *o);

/*
 * complete.c: Shell completion, generated from the tables of verbs and options
 *
 * The output has one candidate per line. A lower-case line is a keyword. An upper-case line is a
 * placeholder from the syntax; ctl/ringctl.bash expands those that it knows, such as NAME or FILE.
 */

void complete_objects(const struct object *objects);

/* Prints the candidates for the argument that follows @w, the arguments typed after the object. */
void complete_object(const struct object *o, struct args *w);

/*
 * dispatch.c: Entry point from a command line to a verb, to help or to completion
 */

/* Runs ringctl's command @line, without the program's name, for one of @objects. */
int dispatch_command(const struct object *objects, const struct args *line);

/*
 * help.c: Help text, generated from the tables of verbs and options
 */

/* Prints the objects and the flags to stdout. */
void help_overview(const struct object *objects);

/* Prints the usage, options and example of @verb to stdout, or of all verbs if it is NULL. */
void help_object(const struct object *o, const struct verb *verb);

#endif /* COMMON_CLI_VERB_H */
