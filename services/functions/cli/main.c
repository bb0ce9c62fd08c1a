// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Entry point of ringctl-run, which implements "ringctl run", "ringctl logs",
 * "ringctl shutdown functions" and, on a ring with functions, "ringctl host drain". It is a
 * separate program so that ringctl does not need GLib.
 *
 * ringctl executes it with its own command line.
 */
#include "common/cli/about.h"
#include "common/util/stdout.h"
#include "cli.h"

static const char usage[] =
	"Usage: ringctl run NAME ARGUMENTS...\n"
	"       ringctl logs NAME FUNCTION [OPTIONS]\n"
	"\n"
	"Keeps programs running on the hosts of a ring. ringctl starts ringctl-run for\n"
	"these commands. See \"ringctl help run\", \"ringctl help logs\" and ringctl-run(8).\n";

int main(int argc, char **argv)
{
	struct args w = { .argc = argc - 1, .argv = argv + 1, .where = "" };

	if (argc == 2)
		about_exit_if_asked(argv[1], "ringctl-run", usage);

	if (argc < 2) {
		log_err("use \"ringctl run\" or \"ringctl logs\" instead; see ringctl-run(8)");
		return STATUS_USAGE;
	}

	return output_open() ? STATUS_FAILED : output_close(verbs_dispatch(&w));
}
