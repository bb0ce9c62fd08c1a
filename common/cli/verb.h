/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tables of objects and verbs, and dispatch of "OBJECT VERB OPERANDS OPTIONS"
 *
 * Help (help.c) and shell completion (complete.c) are generated from the same tables. Functions
 * that return int return an enum exit_status.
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
 * @run: parses the operands and options, and runs the command
 * @options: the table that @run parses the options with, or NULL
 * @get_options: replaces @options by a table that is built at run time
 * @help: what the command does, in whole sentences
 * @example: a shell command that uses it. Only an internal verb has neither.
 */
struct verb {
	const char *name;
	const char *operands;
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
 * @command: the object also parses "--" itself, because a command line follows
 * @external: the first verb starts another program, which calls dispatch_object()
 * @delegated: the object in that other program, which also gets requests for help and completion
 */
struct object {
	const char *name;
	const char *summary;
	const struct verb *verbs;
	const char *before_verb;
	const char *const *flags;
	bool command;
	bool external;
	bool delegated;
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
 * complete.c: Shell completion, generated from the tables of verbs and options
 *
 * The output has one candidate per line. A lower-case line is a keyword. An upper-case line is a
 * placeholder from the syntax; ctl/ringctl.bash expands those that it knows, such as NAME or FILE.
 */

#define COMPLETE_FLAG	"--complete"

/* Prints the candidates for the argument that follows @w, the arguments typed after the object. */
void complete_object(const struct object *o, struct args *w);

/*
 * dispatch.c: Entry point from a command line to a verb, to help or to completion
 */

/*
 * Handles "OBJECT ARGUMENTS", "OBJECT help [VERB]" and "OBJECT --complete|--help ARGUMENTS" for one
 * of @objects. The global flags must be in cli_flags already. Returns an enum exit_status.
 */
int dispatch_object(const struct object *objects, struct args *w);

/*
 * help.c: Help text, generated from the tables of verbs and options
 */

/* Prints the usage, options and example of @verb to stdout, or of all verbs if it is NULL. */
void help_object(const struct object *o, const struct verb *verb);

#endif /* COMMON_CLI_VERB_H */
