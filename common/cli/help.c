// SPDX-License-Identifier: GPL-2.0-or-later
/* Help text, generated from the tables of verbs and options */
#include <stdio.h>
#include <string.h>

#include "args.h"

#define WIDTH	80
#define INDENT	"     "		/* of continuation lines */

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
	if (v->note)
		printf(INDENT " (%s)\n", v->note);
}

void help_object(const struct object *o)
{
	const struct verb *v;

	for (v = o->verbs; v->run; v++)
		print_verb(o, v);
}
