// SPDX-License-Identifier: GPL-2.0-only
/* "dmring-host run": a command with a private host */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli.h"
#include "common/util/spawn.h"

int parse_command(struct args *w, const char **file)
{
	const char *word;

	while (w->argc && w->argv[0][0] == '-') {
		word = args_next(w);
		if (!strcmp(word, "--"))
			break;
		if (!file || strcmp(word, "-c"))
			return args_invalid(w, word, "unknown option \"%s\"", word);
		if (args_require(w, file, "\"-c\" needs a file"))
			return STATUS_USAGE;
	}
	return STATUS_OK;
}

void exec_command(char *const *argv)
{
	execvp(argv[0], argv);
	log_err("cannot execute %s: %m", argv[0]);
	_exit(errno == ENOENT ? 127 : 126);
}

/* The terminal sends SIGINT and SIGQUIT to the whole process group, and so to the child too. */
static int forward_until_exit(pid_t child, const sigset_t *signals)
{
	siginfo_t info;
	int status;

	while (!waitpid(child, &status, WNOHANG))
		if (sigwaitinfo(signals, &info) > 0 && info.si_signo != SIGCHLD &&
		    (info.si_code != SI_KERNEL || info.si_signo == SIGHUP))
			kill(child, info.si_signo);
	return status;
}

/* Returns the status as waitpid() does. The signals stay blocked, so that none cuts the end short. */
static int run_command(char *const *argv)
{
	static const int caught[] = { SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, 0 };
	sigset_t signals, before;
	pid_t child;
	int i;

	sigemptyset(&signals);
	for (i = 0; caught[i]; i++)
		sigaddset(&signals, caught[i]);
	sigprocmask(SIG_BLOCK, &signals, &before);
	child = spawn_fork(SIGKILL);
	if (child < 0)
		return W_EXITCODE(log_err("cannot start %s: %m", argv[0]), 0);
	if (child)
		return forward_until_exit(child, &signals);
	sigprocmask(SIG_SETMASK, &before, NULL);
	exec_command(argv);
}

int run_tool(char *const *argv)
{
	pid_t pid = spawn_fork(SIGKILL);
	int status;

	if (!pid)
		exec_command(argv);
	if (pid < 0 || waitpid(pid, &status, 0) < 0)
		return log_err("cannot run %s: %m", argv[0]);
	return status ? STATUS_FAILED : STATUS_OK;
}

int run_and_stop(char *const *argv)
{
	int status = run_command(argv), signo = WTERMSIG(status);
	sigset_t set;

	supervisor_stop();
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	/* A core dump of this process would replace the command's. */
	setrlimit(RLIMIT_CORE, &(struct rlimit){ });
	signal(signo, SIG_DFL);
	sigemptyset(&set);
	sigaddset(&set, signo);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	raise(signo);
	/* The first process of a container is immune to its own signals. */
	return 128 + signo;
}

static int start(const char *file)
{
	if (mkdir(host_file(1, ""), 0700))
		return log_err("cannot create %s: %m", host_file(1, ""));
	if (supervisor_start(1, false) || select_host(1))
		return STATUS_FAILED;
	return file ? run_tool((char *[]){ "ringctl", "up", (char *)file, NULL }) : STATUS_OK;
}

int command_run(struct args *w)
{
	char *shell[] = { getenv("SHELL") ?: "/bin/sh", NULL };
	const char *file = NULL;
	int status = parse_command(w, &file) ?: directory_create() ?: start(file);

	if (!status)
		return run_and_stop(w->argc ? w->argv : shell);
	supervisor_stop();
	return status;
}
