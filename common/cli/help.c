// SPDX-License-Identifier: GPL-2.0-or-later
/* Help text, generated from the tables of verbs and options */
#include <stdio.h>
#include <string.h>

#include "args.h"

#define WIDTH	80
#define INDENT	"     "		/* of continuation lines */
#define VERB_COLUMN	4	/* where the description of a verb starts */
#define OPTION_COLUMN	26	/* and that of an option */

/* Placeholders that are explained if an option uses them */
static const struct placeholder {
	const char *name;
	const char *meaning;
} placeholders[] = {
	{ "SEC", "a number of seconds, or a duration such as " DURATION_EXAMPLES },
	{ "MS", "a number of milliseconds, or a duration such as " DURATION_EXAMPLES },
	{ "BYTES", "a number with an optional suffix K, M or G" },
	{ }
};

/* Wraps @text, from @column of the current line on. A newline in @text counts as a space. */
static void print_wrapped(const char *text, int column, int indent)
{
	bool overlaps = column + 2 > indent;
	int len;

	for (; *text; text += len + strspn(text + len, "\n ")) {
		len = strcspn(text, "\n ");
		if (overlaps || column + 1 + len > WIDTH) {
			putchar('\n');
			column = 0;
			overlaps = false;
		}
		column += printf("%*s%.*s", column < indent ? indent - column : 1, "", len, text);
	}
	putchar('\n');
}

/* Prints a space and @item, on a new line if necessary. Skips a NULL or empty item. */
static void print_item(const char *item, int *column)
{
	if (!item || !*item)
		return;
	if (*column + 1 + strlen(item) > WIDTH)
		*column = printf("\n" INDENT) - 1;
	*column += printf(" %s", item);
}

static void print_option(const struct arg_spec *d, int *column)
{
	const char *value = args_syntax(d);
	char item[256];

	snprintf(item, sizeof(item), "%s%s%s%s%s%s%s", d->required ? "" : "[", d->name,
		 *value ? " " : "", value, d->rest ? " COMMAND..." : "", d->required ? "" : "]",
		 d->repeats ? "..." : "");
	print_item(item, column);
}

static void print_verb(const struct object *o, const struct verb *v)
{
	int column = printf("  ringctl %s", o->name);
	const struct arg_spec *d;

	print_item(o->before_verb, &column);
	print_item(v->name, &column);
	print_item(v->operands, &column);
	for (d = verb_options(v); d && d->name; d++)
		print_option(d, &column);
	putchar('\n');

	if (v->help)
		print_wrapped(v->help, 0, VERB_COLUMN);
}

/* Does a verb from @v up to @end have the same option as @d? */
static bool has_option(const struct verb *v, const struct verb *end, const struct arg_spec *d)
{
	const struct arg_spec *other;

	for (; v < end; v++) {
		other = args_find(verb_options(v), d->name);
		if (other && !strcmp(other->help, d->help))
			return true;
	}
	return false;
}

static void describe_options(const struct verb *first, const struct verb *end)
{
	const char *heading = "\nOptions:\n";
	const struct arg_spec *d;
	const struct verb *v;
	int column;

	for (v = first; v < end; v++) {
		for (d = verb_options(v); d && d->name; d++) {
			if (has_option(first, v, d))
				continue;

			fputs(heading, stdout);
			heading = "";

			column = printf("  %s", d->name);
			print_item(args_syntax(d), &column);
			print_item(d->rest ? "COMMAND..." : NULL, &column);
			print_wrapped(d->help, column, OPTION_COLUMN);
		}
	}
}

static bool uses_placeholder(const struct verb *v, const struct verb *end, const char *name)
{
	const struct arg_spec *d;

	for (; v < end; v++)
		for (d = verb_options(v); d && d->name; d++)
			if (strstr(args_syntax(d), name))
				return true;
	return false;
}

static void describe_placeholders(const struct verb *first, const struct verb *end)
{
	const struct placeholder *p;
	const char *separator = "\n";

	for (p = placeholders; p->name; p++) {
		if (!uses_placeholder(first, end, p->name))
			continue;

		printf("%s%s is %s.\n", separator, p->name, p->meaning);
		separator = "";
	}
}

void help_object(const struct object *o, const struct verb *verb)
{
	const struct verb *v, *first = verb ?: o->verbs, *end = first + 1;

	while (!verb && end->run)
		end++;

	puts("Usage:");
	for (v = first; v < end; v++) {
		if (v > first)
			putchar('\n');
		print_verb(o, v);
	}

	describe_options(first, end);
	describe_placeholders(first, end);

	puts(end - first > 1 ? "\nExamples:" : "\nExample:");
	for (v = first; v < end; v++)
		if (v->example)
			printf("  %s\n", v->example);
}

/* Two columns let the overview fit a terminal of 24 lines. */
static void print_summaries(const struct object *objects)
{
	const struct object *left, *right;
	size_t count = 0, rows;

	while (objects[count].name)
		count++;
	rows = (count + 1) / 2;

	for (left = objects; left < objects + rows; left++) {
		right = left + rows;
		printf("  %-8s %-29s", left->name, left->summary ?: "");
		if (right->name)
			printf(" %-9s %s", right->name, right->summary ?: "");
		putchar('\n');
	}
}

void help_overview(const struct object *objects)
{
	puts("Usage: ringctl [FLAGS] OBJECT [VERB] [ARGUMENTS]");
	print_summaries(objects);
	flags_help();

	puts("\"ringctl help OBJECT [VERB]\" gives options and examples. See also ringctl(8).");
}
