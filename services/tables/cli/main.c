// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Entry point of ringctl-table, which implements "ringctl table". It is a separate program so that
 * ringctl needs neither the table library nor SQLite.
 *
 * ringctl executes this program with its own command line.
 */
#include <string.h>
#include <sys/prctl.h>

#include "common/cli/about.h"
#include "common/cli/args.h"
#include "common/netlink/host.h"
#include "common/util/stdout.h"
#include "verbs.h"

static const struct object objects[] = {
	{ .name = "table", .verbs = table_verbs },
	{ }
};

static int run(struct args *w)
{
	if (w->argc == 2 && !strcmp(w->argv[0], TABLE_STATE_COMMAND))
		return table_state_print(w->argv[1]);
	return dispatch_command(objects, w);
}

static const char usage[] =
	"Usage: ringctl table VERB [ARGUMENTS]\n"
	"\n"
	"Reads, writes and stores replicated key-value tables. ringctl starts\n"
	"ringctl-table for these commands. See \"ringctl help table\" and ringctl-table(8).\n";

int main(int argc, char **argv)
{
	struct args w = { .argc = argc - 1, .argv = argv + 1, .where = "" };

	if (argc == 2)
		about_exit_if_asked(argv[1], "ringctl-table", usage);

	/* Process lists and "ringctl member show" name the command that the user has typed. */
	prctl(PR_SET_NAME, "ringctl");
	host_resolve_path();
	signal(SIGPIPE, SIG_IGN);
	return output_open() ? STATUS_FAILED : output_close(run(&w));
}
