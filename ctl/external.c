// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands of the optional layers, for which ringctl executes ringctl-run or ringctl-table */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/util/alloc.h"
#include "common/util/spawn.h"
#include "health/health.h"
#include "ringctl.h"

#define WORDS_MAX	4

/* Executes @name with @words, of which NULLs are skipped, and then @args. Returns on failure. */
static int exec_program(char *name, const char *package, char *const words[WORDS_MAX],
			const struct args *args)
{
	char **argv = must_alloc((WORDS_MAX + args->argc + 1) * sizeof(*argv)), **at = argv;
	char path[PATH_MAX], *program = spawn_find_program(name, path);
	int i;

	for (i = 0; i < WORDS_MAX; i++)
		if (words[i])
			*at++ = words[i];
	memcpy(at, args->argv, args->argc * sizeof(*argv));
	execvp(program, argv);
	log_err("cannot start %s: %m; install the package %s, or run \"make install-userspace\"",
		program, package);
	free(argv);
	return STATUS_FAILED;
}

static char *json_flag(void)
{
	if (!cli_flags.json)
		return NULL;
	return cli_flags.pretty ? "-jp" : "-j";
}

int run_exec(char *object, char *verb, const struct args *args)
{
	return exec_program("ringctl-run", "dmring-functions",
			    (char *[]){ "ringctl", json_flag() ?: "-", object, verb }, args);
}

static int exec_run(struct args *w)
{
	return run_exec("run", NULL, w);
}

static int exec_logs(struct args *w)
{
	return run_exec("logs", NULL, w);
}

/* The help without ringctl-run. The real tables are in services/functions/cli/verbs.c. */
const struct verb run_verbs[] = {
	VERB(NULL, "NAME FUNCTION [OPTIONS] -- COMMAND...", exec_run,
	     .help = "Keep a program running on the hosts of a ring. This needs ringctl-run.",
	     .example = "ringctl run fleet worker count 3 -- /usr/local/bin/worker"),
	VERB(NULL, "NAME VERB [ARGUMENTS]", exec_run,
	     .help = "Show, stop or restart such programs. This needs ringctl-run.",
	     .example = "ringctl run fleet show"),
	{ }
};

const struct verb logs_verbs[] = {
	VERB(NULL, "NAME FUNCTION [OPTIONS]", exec_logs,
	     .help = "Print the output of a function. This needs ringctl-run.",
	     .example = "ringctl logs fleet worker"),
	{ }
};

static int exec_table(struct args *w)
{
	return exec_program(TABLE_PROGRAM, "dmring-tables",
			    (char *[]){ program_invocation_name, json_flag(), "table", NULL }, w);
}

static const struct arg_spec lock_options[] = {
	ARG("--", args_skip, 0, .value = "", .required = true, .rest = true,
	    .help = "the command and its arguments"),
	{ }
};

/*
 * The real table is in services/tables/cli/verbs.c. "lock" is listed here because flags.c must know
 * that "--" introduces a command line there.
 */
const struct verb table_verbs[] = {
	VERB("lock", "NAME KEY [OPTIONS]", exec_table, .options = lock_options,
	     .help = "Run a command under a cluster-wide lock. This needs ringctl-table.",
	     .example = "ringctl table lock config backup -- ./backup.sh"),
	VERB(NULL, "VERB NAME [ARGUMENTS]", exec_table,
	     .help = "Read or write a replicated key-value table. This needs ringctl-table.",
	     .example = "ringctl table get config colour"),
	{ }
};
