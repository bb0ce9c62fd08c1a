// SPDX-License-Identifier: GPL-2.0-or-later
/* Shell completion, generated from the tables of verbs and options */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "args.h"

/* Prints the first word of each alternative in the @len bytes of @syntax, such as "N|never". */
static void print_choices(const char *syntax, size_t len)
{
	const char *at;

	for (at = syntax; at < syntax + len; at += strcspn(at, "|") + 1) {
		at += *at == '[';
		if (isalpha((unsigned char)*at))
			printf("%.*s\n", (int)strcspn(at, " |[]"), at);
	}
}

/* Handles one item of a verb's operands. Returns false if the completion ends there. */
static bool pass_operand(const char *item, const struct arg_spec *options, struct args *w)
{
	bool optional = *item == '[';

	if (optional && item[1] == '-') {
		while (w->argc && w->argv[0][0] == '-')
			args_next(w);
	} else if (!w->argc) {
		print_choices(item, strcspn(item, " "));
		return optional;
	} else if (!optional || !args_find(options, w->argv[0])) {
		args_next(w);
	}
	return true;
}

/* Returns false if the completion ends in an option's value or in another program's arguments. */
static bool pass_options(const struct arg_spec *options, struct args *w)
{
	const struct arg_spec *d;
	const char *syntax;

	while (w->argc) {
		d = args_find(options, args_next(w));
		syntax = d ? args_syntax(d) : "";
		if (*syntax && !args_next(w)) {
			print_choices(syntax, strlen(syntax));
			return false;
		}
		if (d && (d->rest || !strcmp(d->name, "--")))
			return false;
	}
	return true;
}

static void complete_verb(const struct verb *v, struct args *w)
{
	const struct arg_spec *options = verb_options(v), *d;
	const char *item = v->operands;

	while (*item) {
		if (!pass_operand(item, options, w))
			return;
		item += strcspn(item, " ");
		item += strspn(item, " ");
	}
	if (pass_options(options, w))
		for (d = options; d && d->name; d++)
			puts(d->name);
}

static void print_verbs(const struct object *o, struct args *w)
{
	const struct verb *v, *list = verb_find_named(o, "list");

	for (v = o->verbs; v->run; v++) {
		if (v->name)
			puts(v->name);
		else
			complete_verb(v, w);
	}

	if (list && strcmp(list->name, "list"))
		puts("list");
	if (o->verbs->name && !o->before_verb)
		puts("help");
}

void complete_objects(const struct object *objects)
{
	const struct object *o;

	for (o = objects; o->name; o++)
		puts(o->name);
	puts("help");
}

void complete_object(const struct object *o, struct args *w)
{
	const struct verb *v;

	if (cli_flags.netns)
		printf("NETNS=%s\n", cli_flags.netns);

	if (o->before_verb && !pass_operand(o->before_verb, NULL, w))
		return;
	if (!w->argc) {
		print_verbs(o, w);
		return;
	}
	v = verb_find(o, w->argv[0]);
	if (!v)
		return;
	if (v->name)
		args_next(w);
	complete_verb(v, w);
}
