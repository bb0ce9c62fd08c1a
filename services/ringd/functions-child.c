// SPDX-License-Identifier: GPL-2.0-or-later
/* The program ringd-functions as a child of ringd, or in its place */
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/util/log.h"
#include "registry.h"
#include "util/loop.h"

#define PROGRAM		"ringd-functions"
#define RESTART_S	2	/* minimum time between two starts */

void functions_child_init(struct functions_child *f, const char *conf, const char *dir)
{
	*f = (struct functions_child){
		.argv = { PROGRAM, "-c", (char *)conf, "-d", (char *)dir },
		.child.backoff = { .min = RESTART_S, .max = RESTART_S },
	};
}

int functions_child_exec(struct functions_child *f)
{
	char path[PATH_MAX];

	execvp(spawn_find_program(PROGRAM, path), f->argv);
	return log_err("cannot start " PROGRAM ": %m; install the package dmring-functions");
}

void functions_child_want(struct functions_child *f, const struct conf_ring *rings)
{
	while (rings && !rings->functions)
		rings = rings->next;
	f->wanted = rings;

	if (f->child.pid)
		kill(f->child.pid, f->wanted ? SIGHUP : SIGTERM);
}

u64 functions_child_run(struct functions_child *f)
{
	int status = 0;

	if (spawn_child_reap(&f->child, &status)) {
		if (WIFSIGNALED(status))
			log_err(PROGRAM " was killed by signal %d; its agents stop",
				WTERMSIG(status));
		return 0;
	}

	if (!f->child.pid && f->wanted && !spawn_child_delay(&f->child))
		spawn_child_start(&f->child, f->argv);

	if (f->child.pid || !f->wanted)
		return UINT64_MAX;
	return loop_now() + (u64)(spawn_child_delay(&f->child) * 1000 * DMRING_NS_PER_MS);
}
