// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl: entry point, top-level help and top-level completion
 */
#include <signal.h>
#include <string.h>

#include "common/cli/about.h"
#include "common/util/stdout.h"
#include "ringctl.h"

/* Two columns let the overview fit a terminal of 24 lines. */
static void print_summaries(void)
{
	const struct object *left, *right;
	size_t count = 0, rows;

	while (objects_all[count].name)
		count++;
	rows = (count + 1) / 2;

	for (left = objects_all; left < objects_all + rows; left++) {
		right = left + rows;
		printf("  %-8s %-29s", left->name, left->summary);
		if (right->name)
			printf(" %-9s %s", right->name, right->summary);
		putchar('\n');
	}
}

static int show_help(void)
{
	puts("Usage: ringctl [FLAGS] OBJECT [VERB] [ARGUMENTS]");
	print_summaries();
	flags_help(stdout);

	puts("\n\"ringctl help OBJECT [VERB]\" gives options and examples. See also ringctl(8).");
	return output_commit();
}

static int show_version(void)
{
	about_print_version("ringctl");
	return output_commit();
}

/* "ringctl help [OBJECT [VERB]]" */
static int run_help(struct args *w)
{
	char *help = w->argv[0];
	const struct object *o;

	if (w->argc == 1 || !strcmp(w->argv[1], help))
		return show_help();

	o = verb_find_object(objects_all, w->argv[1]);
	if (o && o->verbs->name) {
		/* Unlike --help, "OBJECT help VERB" rejects an unknown verb. */
		w->argv[0] = w->argv[1];
		w->argv[1] = help;
	} else {
		args_next(w);
		cli_flags.help = true;
	}

	return dispatch_object(objects_all, w);
}

static void print_objects(void)
{
	const struct object *o;

	for (o = objects_all; o->name; o++)
		puts(o->name);
	puts("help");
}

/* The program of an external object gets "--complete ARGUMENTS". */
static void complete_arguments(const struct object *o, struct args *w)
{
	if (cli_flags.netns)
		printf("NETNS=%s\n", cli_flags.netns);
	if (o->external) {
		output_flush();
		w->argv[0] = COMPLETE_FLAG;
		o->verbs->run(w);
	} else {
		args_next(w);
		complete_object(o, w);
	}
}

/*
 * "ringctl --complete ARGUMENTS CURRENT", for ringctl.bash. An empty marker replaces the word at
 * the cursor, to find out whether that word is the value of --netns.
 */
static int complete(struct args *w)
{
	bool wants_flag = w->argv[w->argc - 1][0] == '-';
	const struct object *o;
	char marker[] = "";

	w->argv[w->argc - 1] = marker;
	if (flags_take(w))
		return STATUS_USAGE;
	if (cli_flags.netns == marker) {
		puts("NETNS");
		return output_commit();
	}
	w->argv[--w->argc] = NULL;

	if (w->argc && !strcmp(w->argv[0], "help"))
		args_next(w);
	o = w->argc ? verb_find_object(objects_all, w->argv[0]) : NULL;
	if (wants_flag)
		flags_complete(o);
	else if (!w->argc)
		print_objects();
	else if (o)
		complete_arguments(o, w);
	return output_commit();
}

static int run(struct args *w)
{
	int status;

	if (w->argc > 1 && !strcmp(w->argv[0], COMPLETE_FLAG)) {
		args_next(w);
		return complete(w);
	}
	status = flags_take(w);
	if (status)
		return status;
	if (cli_flags.version)
		return show_version();
	if (w->argc && !strcmp(w->argv[0], "help"))
		return run_help(w);
	if (!w->argc && cli_flags.help)
		return show_help();
	/* Before the options are parsed: interface and host names depend on the namespace. */
	if (cli_flags.netns && !cli_flags.help)
		status = netns_enter(cli_flags.netns);
	return status ?: dispatch_object(objects_all, w);
}

int main(int argc, char **argv)
{
	struct args w = { .argc = argc - 1, .argv = argv + 1, .where = "" };

	signal(SIGPIPE, SIG_IGN);
	return output_open() ? STATUS_FAILED : output_close(run(&w));
}
