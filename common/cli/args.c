// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Argument cursor and table-driven option parsing
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/util/utf8.h"
#include "args.h"

/* Replaces control characters: the message quotes input, which a terminal could interpret. */
static void report(const struct args *w, const char *fmt, va_list args)
{
	char *text;

	if (vasprintf(&text, fmt, args) < 0)
		return;
	make_printable(text);
	if (w->why) {
		free(*w->why);
		*w->why = text;
		return;
	}
	log_err("%s%s", w->where, text);
	free(text);
}

int args_error(const struct args *w, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	report(w, fmt, args);
	va_end(args);
	return STATUS_USAGE;
}

const char *args_next(struct args *w)
{
	if (!w->argc)
		return NULL;
	w->argc--;
	return *w->argv++;
}

int args_require(struct args *w, const char **to, const char *fmt, ...)
{
	va_list args;

	*to = args_next(w);
	if (*to)
		return STATUS_OK;
	va_start(args, fmt);
	report(w, fmt, args);
	va_end(args);
	return STATUS_USAGE;
}

int args_invalid(const struct args *w, const char *word, const char *fmt, ...)
{
	const char *invalid = invalid_char_find(word);
	va_list args;

	if (invalid)
		return args_error(w, "\"%s\" has %s", word, invalid);
	va_start(args, fmt);
	report(w, fmt, args);
	va_end(args);
	return STATUS_USAGE;
}

int args_ring(struct args *w, const char **to)
{
	return args_require(w, to, "the ring name is missing");
}

int args_new_ring(struct args *w, const char **to)
{
	const char *at, *invalid;

	if (args_ring(w, to))
		return STATUS_USAGE;
	/* The kernel checks ASCII characters only: it must accept the names of existing rings. */
	for (at = *to; *at && !(*at & 0x80); at++)
		;
	invalid = *at ? invalid_char_find(*to) : NULL;
	return invalid ? args_error(w, "\"%s\" has %s", *to, invalid) : STATUS_OK;
}

int args_end(struct args *w)
{
	if (w->argc)
		return args_invalid(w, w->argv[0], "unexpected argument \"%s\"", w->argv[0]);
	return STATUS_OK;
}

int args_last(struct args *w, const char **to)
{
	*to = args_next(w);
	return args_end(w);
}

const struct arg_spec *args_find(const struct arg_spec *d, const char *name)
{
	for (; d && d->name; d++)
		if (!strcasecmp(d->name, name))
			return d;
	return NULL;
}

#define NOT_FOUND	-1

static int parse_from(struct args *w, const struct arg_spec *table, __u64 *seen, const char *name,
		      void *to)
{
	const struct arg_spec *d;
	__u64 bit = 1;

	for (d = table; d && d->name; d++, bit <<= 1) {
		if (strcasecmp(d->name, name))
			continue;
		if (*seen & bit && !d->repeats)
			return args_error(w, "\"%s\" is given twice", d->name);
		*seen |= bit;
		return d->take(w, d, to);
	}
	return NOT_FOUND;
}

static int parse_option(struct args *w, const struct arg_spec *table, const char *name, void *to)
{
	int status = parse_from(w, w->more, &w->seen_more, name, w->more_to);

	if (status == NOT_FOUND)
		status = parse_from(w, table, &w->seen, name, to);
	if (status == NOT_FOUND)
		return args_invalid(w, name, "unknown option \"%s\"", name);
	return status;
}

static int check_required(struct args *w, const struct arg_spec *table)
{
	const struct arg_spec *d;
	__u64 bit = 1;

	for (d = table; d->name; d++, bit <<= 1)
		if (d->required && !(w->seen & bit))
			return args_error(w, "required option \"%s\" is missing", d->name);
	return STATUS_OK;
}

int args_parse(struct args *w, const struct arg_spec *table, void *to)
{
	const char *name;
	int status;

	w->seen = 0;
	w->seen_more = 0;
	w->bits = 0;
	while ((name = args_next(w))) {
		status = parse_option(w, table, name, to);
		if (status)
			return status;
	}
	return check_required(w, table);
}
