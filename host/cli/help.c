// SPDX-License-Identifier: GPL-2.0-only
/* The help of dmring-host and of its commands */
#include <fnmatch.h>

#include "cli.h"
#include "common/cli/about.h"

#define ENDS_FLAGS	"@(--|--gateway)"
#define TAKES_VALUE	"@(-c|-d|--app-socket|--user-memory)"

static const char overview[] =
	"Usage: dmring-host COMMAND\n\n"
	"Runs dmring without the kernel module and without root.\n\n"
	"  up [OPTIONS]                     run a whole host in the foreground\n"
	"  run [-c FILE] [--] [PROGRAM...]  run PROGRAM or a shell with a private host\n"
	"  cluster N [-- PROGRAM...]        start N private hosts that form a ring\n"
	"  on N PROGRAM...                  run PROGRAM on host N of that cluster\n"
	"  kill|start N                     crash or restart host N\n"
	"  cut|heal N                       disconnect or reconnect host N\n"
	"  serve [OPTIONS] [SOCKET]         serve programs that have DMRING_HOST=SOCKET\n"
	"  --help, --version                print this help, or the version\n\n"
	"\"dmring-host help COMMAND\" gives an example. See also dmring-host(1).\n";

#define HELP(name, operands, text, example) \
	{ #name, "Usage: dmring-host " #name " " operands "\n\n" text \
		 "\n\nExample:\n  dmring-host " #name " " example "\n" }

static const struct help {
	const char *command;
	const char *text;
} helps[] = {
	HELP(up, "[-c FILE] [-d DIR] [OPTIONS] [--gateway RING...]",
	     "Run the daemon, ringd and the keepers of FILE, and restart those that die.\n"
	     "SIGHUP reloads. SIGTERM leaves the rings. OPTIONS are those of \"serve\".\n\n"
	     "Options:\n"
	     "  -c FILE            configuration file (default /etc/dmring.conf)\n"
	     "  -d DIR             state directory (default /var/lib/dmring)\n"
	     "  --gateway RING...  also run ringapp, with all remaining arguments",
	     "-c dmring.conf -d state --gateway fleet table config"),
	HELP(run, "[-c FILE] [--] [PROGRAM...]",
	     "Run PROGRAM or a shell with a private host, which ends with it.\n\n"
	     "Options:\n"
	     "  -c FILE  first create the rings and tables of this configuration file",
	     "-c tests/dmring.conf -- pytest"),
	HELP(cluster, "N [--group ...]... [-- PROGRAM...]",
	     "Start N private hosts with the ring \"fleet\" and the table \"config\".\n"
	     "Run PROGRAM on host 1, or print how to select a host in another shell.\n\n"
	     "Options:\n"
	     "  --group SERVICE topic TOPIC    declare a queue group on all hosts\n"
	     "  --group SERVICE prefix PREFIX  the same for the topics that start with PREFIX",
	     "3 --group billing prefix orders. -- ringctl host show fleet"),
	HELP(on, "N PROGRAM...", "Run PROGRAM on host N of the selected cluster.",
	     "2 ringctl recv fleet"),
	HELP(kill, "N", "Kill host N of the selected cluster, as in a crash.", "3"),
	HELP(start, "N", "Start the killed host N again, with its state files.", "3"),
	HELP(cut, "N", "Disconnect host N from the other hosts. Its members keep running.", "3"),
	HELP(heal, "N", "Reconnect host N after \"cut\".", "3"),
	HELP(serve, "[OPTIONS] [SOCKET]",
	     "Serve the programs that have DMRING_HOST=SOCKET, until a signal arrives.\n"
	     "SOCKET is a path, or @ and an abstract name. The default is $DMRING_HOST.\n\n"
	     "Options:\n"
	     "  --app-socket PATH   a second socket, through which nobody administers\n"
	     "  --trust-containers  let the root of a container administer through SOCKET\n"
	     "  --user-memory SIZE  the memory limit of each user who is no administrator",
	     "--user-memory 256M ./host.sock"),
	{ }
};

static const char *find_help(const char *command)
{
	const struct help *h = helps;

	while (h->command && strcmp(h->command, command))
		h++;
	return h->text ?: overview;
}

/* How many arguments can be flags of the command @name? The others belong to its PROGRAM. */
static int count_own_arguments(const char *name, const struct args *w)
{
	if (!strcmp(name, "run"))
		return w->argc && !strcmp(w->argv[0], "-c") ? 3 : 1;
	return strcmp(name, "on") ? w->argc : 2;
}

void help_exit_if_asked(const char *name, const struct args *w)
{
	int i, own = MIN(count_own_arguments(name, w), w->argc);

	about_exit_if_asked(strcmp(name, "help") ? name : "--help", "dmring-host",
			    find_help(w->argc ? w->argv[0] : ""));

	for (i = 0; i < own && fnmatch(ENDS_FLAGS, w->argv[i], FNM_EXTMATCH); i++) {
		if (fnmatch(TAKES_VALUE, w->argv[i], FNM_EXTMATCH))
			about_exit_if_asked(w->argv[i], "dmring-host", find_help(name));
		else
			i++;
	}
}
