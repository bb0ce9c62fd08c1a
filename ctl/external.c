// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands of the optional layers, for which ringctl executes ringctl-run or ringctl-table */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/util/alloc.h"
#include "common/util/spawn.h"
#include "health/health.h"
#include "ringctl.h"

#define WORDS_MAX	3

/* Executes @name with @words, which end at a NULL, and then @args. Returns on failure. */
static int exec_program(char *name, const char *package, char *const *words,
			const struct args *args)
{
	char **argv = must_alloc((WORDS_MAX + args->argc + 2) * sizeof(*argv)), **at = argv;
	char path[PATH_MAX], *program = spawn_find_program(name, path);

	*at++ = "ringctl";
	while (words && *words)
		*at++ = *words++;
	memcpy(at, args->argv, args->argc * sizeof(*argv));

	execvp(program, argv);
	log_err("cannot start %s: %m; install the package %s, or run \"make install-userspace\"",
		program, package);
	free(argv);
	return STATUS_FAILED;
}

static int exec_functions(char *const *words, const struct args *args)
{
	return exec_program("ringctl-run", "dmring-functions", words, args);
}

int run_exec(char *object, char *verb, const struct args *args)
{
	char *words[WORDS_MAX + 1] = { "--", object, verb };

	return exec_functions(words, args);
}

static int exec_run(struct args *w)
{
	return exec_functions(NULL, w);
}

/* The help without ringctl-run. The real tables are in services/functions/cli/verbs.c. */
const struct verb run_verbs[] = {
	VERB(NULL, "NAME FUNCTION [OPTIONS] -- COMMAND...", exec_run,
	     .help = "Keep a program running on the hosts of a ring. This needs ringctl-run.",
	     .example = "ringctl run fleet worker count 3 user www-data -- /usr/local/bin/worker"),
	VERB(NULL, "NAME VERB [ARGUMENTS]", exec_run,
	     .help = "Show, stop or restart such programs. This needs ringctl-run.",
	     .example = "ringctl run fleet show"),
	{ }
};

const struct verb logs_verbs[] = {
	VERB(NULL, "NAME FUNCTION [OPTIONS]", exec_run,
	     .help = "Print the output of a function. This needs ringctl-run.",
	     .example = "ringctl logs fleet worker"),
	{ }
};

static int exec_table(struct args *w)
{
	return exec_program(TABLE_PROGRAM, "dmring-tables", NULL, w);
}

/* The help without ringctl-table. The real table is in services/tables/cli/verbs.c. */
const struct verb table_verbs[] = {
	VERB(NULL, "VERB NAME [ARGUMENTS]", exec_table,
	     .help = "Read or write a replicated key-value table. This needs ringctl-table.",
	     .example = "ringctl table get config colour"),
	{ }
};
