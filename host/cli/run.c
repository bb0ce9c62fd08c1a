// SPDX-License-Identifier: GPL-2.0-only
/* "dmring-host run": a command with a private host */
#include "cli.h"
#include "common/conf/config.h"

/* Returns only on failure, with the status that a shell has then. */
int exec_command(char *const *argv)
{
	execvp(argv[0], argv);
	log_err("cannot execute %s: %m", argv[0]);
	return errno == ENOENT ? 127 : 126;
}

/*
 * Runs @argv, forwards the blocked @signals to it, and returns its status as waitpid() does. The
 * terminal sends SIGINT and SIGQUIT to the whole process group, so the child has those already.
 */
static int run(char *const *argv, const sigset_t *signals)
{
	pid_t child = spawn_fork(SIGKILL);
	siginfo_t info;
	int status;

	if (child < 0)
		return W_EXITCODE(log_err("cannot start %s: %m", argv[0]), 0);
	if (!child && (!signals || !sigprocmask(SIG_UNBLOCK, signals, NULL)))
		_exit(exec_command(argv));
	while (!waitpid(child, &status, signals ? WNOHANG : 0))
		if (sigwaitinfo(signals, &info) > 0 && info.si_signo != SIGCHLD &&
		    (info.si_code != SI_KERNEL || info.si_signo == SIGHUP))
			kill(child, info.si_signo);
	return status;
}

static int run_tool(char *const *argv)
{
	return run(argv, NULL) ? STATUS_FAILED : STATUS_OK;
}

int await_host(unsigned int host, char *const *argv)
{
	return run_tool(argv) ? host_show_log(host) : STATUS_OK;
}

/* Runs @argv and destroys the hosts. Returns the command's status, or dies of its signal. */
int run_and_destroy(char *const *argv)
{
	static const int set[] = { SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, 0 };
	sigset_t signals;
	int i, status;

	sigemptyset(&signals);
	for (i = 0; set[i]; i++)
		sigaddset(&signals, set[i]);
	sigprocmask(SIG_BLOCK, &signals, NULL);
	status = run(argv, &signals);
	directory_destroy();
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	/* A core dump of this process would replace the command's. */
	setrlimit(RLIMIT_CORE, &(struct rlimit){ });
	signal(WTERMSIG(status), SIG_DFL);
	raise(WTERMSIG(status));
	sigprocmask(SIG_UNBLOCK, &signals, NULL);
	return 128 + WTERMSIG(status);
}

/* "ringctl up" skips the rings that need ringd. */
static bool gets_keeper(const struct conf *f, const struct conf_table *table)
{
	const struct conf_ring *ring = conf_find_ring(f, table->name);

	return ring && ring->nest && !conf_is_managed(ring);
}

/* The files that @f names may hold real data, so the keepers get files in the host's folder. */
static int write_tables(const struct conf *f)
{
	const char *path = host_file(1, TABLES_FILE);
	FILE *file = directory_create_file(path);
	const struct conf_table *table;

	if (!file)
		return log_err("cannot create %s: %m", path);

	for (table = f->tables; table; table = table->next)
		if (gets_keeper(f, table))
			fprintf(file, "table %s keep %s/table-%u.db\n", table->name,
				host_file(1, ""), table->line);
	return fclose(file) ? log_err("cannot write %s: %m", path) : STATUS_OK;
}

static int await_tables(const struct conf *f)
{
	const struct conf_table *table;

	for (table = f->tables; table; table = table->next) {
		char *const argv[] = { "ringctl", "table", "list", (char *)table->name, AWAIT_END };

		if (gets_keeper(f, table) && await_host(1, argv))
			return STATUS_FAILED;
	}
	return STATUS_OK;
}

static int start_host(const char *file, const struct conf *f)
{
	if (directory_create(1, host_end))
		return STATUS_FAILED;
	if (f->tables && write_tables(f))
		return STATUS_FAILED;
	if (host_start(1, SIGTERM) || select_host(1))
		return STATUS_FAILED;

	if (file && run_tool((char *[]){ "ringctl", "up", "--", (char *)file, NULL }))
		return STATUS_FAILED;
	return await_tables(f);
}

/* A pipe can be read only once, and "ringctl up" needs it. */
static int read_tables(const char *file, struct conf *f)
{
	struct stat st;

	if (!file || stat(file, &st) || !S_ISREG(st.st_mode))
		return STATUS_OK;
	return conf_read(file, f) ? STATUS_FAILED : STATUS_OK;
}

int command_run(struct args *w)
{
	char *const shell[] = { getenv("SHELL") ?: "/bin/sh", NULL };
	const char *file = NULL;
	struct conf f = { };
	int status;

	if (accept_word(w, "-c") && args_require(w, &file, "\"-c\" needs a file"))
		return STATUS_USAGE;
	if (!accept_word(w, "--") && w->argc && w->argv[0][0] == '-')
		return args_end(w);

	status = read_tables(file, &f) ?: start_host(file, &f);
	conf_free(&f);
	if (!status)
		return run_and_destroy(w->argc ? w->argv : shell);
	directory_destroy();
	return status;
}
