// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Global flags of ringctl
 */
#include <limits.h>
#include <stdbool.h>
#include <string.h>

#include "ringctl.h"

static const struct flag {
	char letter;
	const char *word;
	bool *set;
	const char *help;
} flags[] = {
	{ 'j', "json", &cli_flags.json, "print JSON" },
	{ 'p', "pretty", &cli_flags.pretty, "indent the JSON" },
	{ 's', "stats", &cli_flags.stats, "print statistics too" },
	{ 'h', "help", &cli_flags.help, "print this help, or the help of an object or a verb" },
	{ 'V', "version", &cli_flags.version, "print the version" },
	{ }
};

/* Parser state, as far as it is needed to distinguish flags from arguments */
struct line {
	const struct object *object;
	const struct verb *verb;	/* NULL if it is unknown, or the object has no verbs */
	int skip;	/* number of following arguments that are not options: verb, ring name */
	int plain;	/* number of following arguments that are never flags */
};

void flags_help(FILE *to)
{
	const struct flag *f;

	for (f = flags; f->word; f++)
		fprintf(to, "  -%c, --%-12s %s\n", f->letter, f->word, f->help);
	fputs("  -n, --netns NETNS  run in this network namespace (see \"ip netns\")\n", to);
}

static const struct flag *find_long(const char *word)
{
	const struct flag *f;

	for (f = flags; f->word; f++)
		if (!strcmp(f->word, word))
			return f;
	return NULL;
}

static const struct flag *find_letter(char letter)
{
	const struct flag *f;

	for (f = flags; f->word; f++)
		if (f->letter == letter)
			return f;
	return NULL;
}

static bool are_letters(const char *text)
{
	const char *at;

	for (at = text; *at; at++)
		if (!find_letter(*at))
			return false;
	return at > text;
}

/* Sets the flags in @word, such as "-j", "-jp" or "--json". Returns false if it is not a flag. */
static bool set_flags(const char *word)
{
	const struct flag *f;

	if (word[0] != '-')
		return false;
	if (word[1] == '-') {
		f = find_long(word + 2);
		if (f)
			*f->set = true;
		return f;
	}
	if (!are_letters(word + 1))
		return false;
	while (*++word)
		*find_letter(*word)->set = true;
	return true;
}

static bool is_object_flag(const struct line *l, const char *word)
{
	const char *const *own = l->object ? l->object->flags : NULL;

	for (; own && *own; own++)
		if (!strcmp(*own, word))
			return true;
	return false;
}

static bool is_netns(const char *word)
{
	return !strcmp(word, "-n") || !strcmp(word, "--netns");
}

/*
 * Number of arguments that belong to the option @name. Only objects without verbs protect their
 * option values from being read as flags.
 */
static int count_values(const struct object *o, const char *name)
{
	const struct arg_spec *d = o->verbs->name ? NULL : verb_options(o->verbs);

	for (; d && d->name; d++)
		if (!strcmp(d->name, name))
			return d->rest ? INT_MAX : !!*args_syntax(d);
	return 0;
}

static void advance(struct line *l, const char *word)
{
	if (l->plain) {
		l->plain--;
	} else if (!l->object) {
		l->object = verb_find_object(objects_all, word);
		l->skip = l->object && l->object->verbs->name ? 2 : 1;
	} else if (l->skip) {
		if (l->skip == 2)
			l->verb = verb_find(l->object, word);
		l->skip--;
	} else {
		l->plain = count_values(l->object, word);
	}
}

/* Does "--" introduce another program's command line here? */
static bool takes_command(const struct line *l)
{
	const struct arg_spec *d = l->verb ? l->verb->options : NULL;

	while (d && d->name && strcmp(d->name, "--"))
		d++;
	return l->object && !l->skip && (l->object->command || (d && d->name));
}

/* Returns true if @word is a flag. Consumes its value from @w and reports errors in *@status. */
static bool parse_flag(struct line *l, struct args *w, const char *word, int *status)
{
	if (l->plain || word[0] != '-' || is_object_flag(l, word))
		return false;
	if (is_netns(word)) {
		*status = args_require(w, &cli_flags.netns,
				       "%s needs the name of a network namespace", word);
		return true;
	}
	if (set_flags(word))
		return true;
	if (l->object)
		return false;
	*status = args_error(w, "unknown flag \"%s\"; see \"ringctl help\"", word);
	return true;
}

int flags_take(struct args *w)
{
	struct args in = *w;
	struct line l = { 0 };
	int status = STATUS_OK;
	const char *word;

	w->argc = 0;
	while (!status && (word = args_next(&in))) {
		if (!l.plain && !strcmp(word, "--")) {
			l.plain = INT_MAX;
			if (takes_command(&l))
				w->argv[w->argc++] = (char *)word;
		} else if (!parse_flag(&l, &in, word, &status)) {
			advance(&l, word);
			w->argv[w->argc++] = (char *)word;
		}
	}
	w->argv[w->argc] = NULL;	/* "serve" passes the tail to exec */
	return status;
}

void flags_complete(const struct object *o)
{
	const char *const *own = o ? o->flags : NULL;
	const struct flag *f;

	for (f = flags; f->word; f++)
		printf("--%s\n", f->word);
	puts("--netns");
	for (; own && *own; own++)
		if (!strncmp(*own, "--", 2))
			puts(*own);
}
