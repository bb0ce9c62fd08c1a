// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Separation of the global flags from the arguments of a command
 *
 * A word is a value wherever the syntax of the verb requires one, even if it looks like a flag.
 * The exception is the first operand, so that "ringctl ring add --help" prints the help. Anywhere
 * else, a flag is a flag, and "--" ends the flags.
 *
 * A flag or "--" may also stand before a value. So the line is scanned in each way of enum reading,
 * and the first one wins in which the fewest words are missing or left over.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "args.h"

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

/* What the syntax expects next */
enum place {
	AT_KEYWORD,	/* the object, the verb, or an operand that is the first or optional */
	AT_OPTION,
	AT_OPERAND,
	AT_VALUE,	/* of an option */
};

/* What may precede the value at AT_OPERAND and AT_VALUE */
enum reading {
	READ_ESCAPED,	/* "--", before an operand or before a value that starts with "-" */
	READ_LITERAL,	/* nothing */
	READ_FLAGGED,	/* "--", and before an operand also the flags that let the command run */
	READINGS
};

/**
 * struct scan - one reading of a command line
 * @reading: which one
 * @in: the words that are left
 * @out: receives the words that are not flags
 * @object: NULL until it is known
 * @options: those of the verb, or NULL
 * @has_operand: the first operand has passed
 * @is_plain: "--" has ended the flags
 * @misfits: the number of words that are missing or left over
 * @status: of the first error in a flag
 */
struct scan {
	enum reading reading;
	struct args in;
	struct args *out;
	const struct object *object;
	const struct arg_spec *options;
	bool has_operand;
	bool is_plain;
	int misfits;
	int status;
};

/*
 * The flags
 */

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

/* Returns one bit for each of flags[] in @word, such as "-j", "-jp" or "--json", or else 0. */
static unsigned int parse_flags(const char *word)
{
	const struct flag *f;
	unsigned int found = 0;

	if (!strncmp(word, "--", 2)) {
		f = find_long(word + 2);
		return f ? 1U << (f - flags) : 0;
	}
	if (*word != '-')
		return 0;

	while (*++word) {
		f = find_letter(*word);
		if (!f)
			return 0;
		found |= 1U << (f - flags);
	}
	return found;
}

static void set_flags(unsigned int found)
{
	const struct flag *f;

	for (f = flags; f->word; f++, found >>= 1)
		*f->set |= found & 1;
}

static bool is_netns(const char *word)
{
	return !strcmp(word, "-n") || !strcmp(word, "--netns");
}

static int take_netns(struct args *w, const char *flag)
{
	const char *before = cli_flags.netns;

	if (args_require(w, &cli_flags.netns, "%s needs the name of a network namespace", flag))
		return STATUS_USAGE;
	if (before && strcmp(before, cli_flags.netns))
		return args_error(w, "%s is given twice, with different namespaces", flag);
	return STATUS_OK;
}

static bool is_object_flag(const struct object *o, const char *word)
{
	const char *const *own = o ? o->flags : NULL;

	for (; own && *own; own++)
		if (!strcmp(*own, word))
			return true;
	return false;
}

/*
 * The next word
 */

static bool ends_flags(const struct scan *s, enum place place)
{
	if (strcmp(s->in.argv[0], "--"))
		return false;

	if (place == AT_KEYWORD)
		return true;
	if (place == AT_OPTION)
		return !args_find(s->options, "--");
	if (place == AT_VALUE && s->reading == READ_ESCAPED)
		return s->in.argc > 1 && s->in.argv[1][0] == '-';
	return s->reading != READ_LITERAL;
}

static bool is_flag(const struct scan *s, enum place place)
{
	const char *word = s->in.argv[0];
	unsigned int found = parse_flags(word);

	if ((!found && !is_netns(word)) || is_object_flag(s->object, word))
		return false;

	/* A mistyped write must fail, and not succeed with the help. */
	if (place == AT_OPERAND)
		return s->reading == READ_FLAGGED && !(found & parse_flags("-hV"));
	return place != AT_VALUE;
}

static void take_flag(struct scan *s)
{
	const char *word = args_next(&s->in);

	if (is_netns(word))
		s->status = take_netns(&s->in, word);
	else
		set_flags(parse_flags(word));
}

/* Consumes the flags before the next argument, and returns that argument or NULL. */
static const char *peek(struct scan *s, enum place place)
{
	while (s->in.argc && !s->is_plain && !s->status) {
		s->is_plain = ends_flags(s, place);
		if (s->is_plain)
			args_next(&s->in);
		else if (is_flag(s, place))
			take_flag(s);
		else
			break;
	}
	return s->in.argc ? s->in.argv[0] : NULL;
}

/* Like peek(), and moves the argument to the output. */
static const char *pass(struct scan *s, enum place place)
{
	if (!peek(s, place)) {
		s->misfits++;
		return NULL;
	}

	s->out->argv[s->out->argc++] = s->in.argv[0];
	return args_next(&s->in);
}

/*
 * The syntax
 */

/* @item: its syntax. Returns the operand, or NULL if it is absent. */
static const char *scan_operand(struct scan *s, const char *item)
{
	enum place place = s->has_operand && *item != '[' ? AT_OPERAND : AT_KEYWORD;
	const char *word = peek(s, place);

	if (*item == '[' && (item[1] == '-' || !word || args_find(s->options, word)))
		return NULL;

	s->has_operand = true;
	return pass(s, place);
}

static void scan_operands(struct scan *s, const struct verb *v)
{
	const char *item, *last = NULL;

	for (item = v->operands; *item; item += strspn(item, " ")) {
		last = scan_operand(s, item);
		item += strcspn(item, " ");
	}

	if (last && v->selector && !strcmp(last, v->selector) && s->in.argc)
		pass(s, AT_OPERAND);
}

static void scan_options(struct scan *s)
{
	const struct arg_spec *d = NULL;

	while (!(d && d->rest) && peek(s, AT_OPTION)) {
		d = args_find(s->options, pass(s, AT_OPTION));
		if (!d)
			s->misfits++;
		else if (*args_syntax(d))
			pass(s, AT_VALUE);
	}

	s->is_plain = true;
	while (s->in.argc)
		pass(s, AT_OPTION);
}

static void scan_object(struct scan *s, const struct object *objects)
{
	const char *name = pass(s, AT_KEYWORD);

	if (name && !strcmp(name, "help"))
		name = pass(s, AT_KEYWORD);
	if (!name || s->status)
		return;

	if (*name == '-' && !s->is_plain)
		s->status = args_error(&s->in, "unknown flag \"%s\"; see \"ringctl help\"", name);
	s->object = verb_find_object(objects, name);
}

static void scan_verb(struct scan *s)
{
	const struct object *o = s->object;
	const struct verb *v;

	if (o->before_verb)
		scan_operand(s, o->before_verb);
	v = verb_find(o, peek(s, AT_KEYWORD) ?: "");
	if (!v)
		return;

	/* Only the other program knows where its values are. */
	s->is_plain |= o->external;
	s->options = verb_options(v);
	if (v->name)
		pass(s, AT_KEYWORD);
	scan_operands(s, v);
}

static int scan_line(struct scan *s, const struct object *objects)
{
	cli_flags = (struct cli_flags){ 0 };
	s->out->argc = 0;

	scan_object(s, objects);
	if (s->object)
		scan_verb(s);
	scan_options(s);

	s->out->argv[s->out->argc] = NULL;
	return s->status;
}

static int count_misfits(struct scan s, const struct object *objects)
{
	char *why = NULL;

	s.in.why = &why;
	if (scan_line(&s, objects))
		s.misfits++;
	free(why);
	return s.misfits;
}

int flags_take(const struct object *objects, const struct args *line, struct args *w)
{
	struct scan s = { .in = *line, .out = w }, best = s;
	int misfits, fewest = INT_MAX;

	for (s.reading = 0; s.reading < READINGS && fewest; s.reading++) {
		misfits = count_misfits(s, objects);
		if (misfits < fewest) {
			fewest = misfits;
			best = s;
		}
	}
	return scan_line(&best, objects);
}

/*
 * Help and completion
 */

void flags_help(void)
{
	const struct flag *f;

	for (f = flags; f->word; f++)
		printf("  -%c, --%-12s %s\n", f->letter, f->word, f->help);
	puts("  -n, --netns NETNS  run in this network namespace (see \"ip netns\")");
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
