// SPDX-License-Identifier: GPL-2.0-or-later
/* The program that ringapp manages. It is a child of the monitor, ringapp's privileged helper. */
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/util/spawn.h"
#include "options/options.h"
#include "internal.h"

#define DEPTH_MAX	256	/* generations of descendants that are searched */

static struct rlimit files;
static pid_t program;	/* 0 while it is not running */

void program_raise_file_limit(void)
{
	if (getrlimit(RLIMIT_NOFILE, &files) ||
	    setrlimit(RLIMIT_NOFILE, &(struct rlimit){ files.rlim_max, files.rlim_max }))
		log_err("cannot raise the limit of open files: %m");
}

static char **environment(const char *url)
{
	char **env = g_environ_setenv(g_get_environ(), "DMRING_URL", url, true);

	env = g_environ_setenv(env, "DMRING_RING", ringapp_opts.ring, true);
	if (ringapp_opts.token)
		env = g_environ_setenv(env, "DMRING_TOKEN", ringapp_opts.token, true);
	return env;
}

int program_start(const char *url)
{
	g_auto(GStrv) env = NULL;
	pid_t pid;

	if (program || !ringapp_opts.command)
		return -EPERM;
	if (ringapp_opts.supervised && !spawn_reset_priority())
		return -errno;
	env = environment(url);
	pid = spawn_program(&(struct spawn_opts){
		.argv = ringapp_opts.command, .env = env, .death_signal = SIGKILL,
		.new_session = true, .reset_signals = true, .nofile = &files,
	});
	program = MAX(pid, 0);
	return program ? 0 : -errno;
}

int program_signal(int signo)
{
	if (signo != SIGTERM && signo != SIGINT && signo != SIGQUIT && signo != SIGKILL &&
	    signo != SIGHUP && signo != SIGUSR1 && signo != SIGUSR2)
		return -EPERM;
	if (!program)
		return -ESRCH;
	return kill(signo == SIGKILL ? -program : program, signo) ? -errno : 0;
}

bool program_reap(int *status)
{
	bool exited = false;
	int any_status;
	pid_t pid;

	while ((pid = waitpid(-1, &any_status, WNOHANG)) > 0) {
		if (pid != program)
			continue;
		/* Kill the program's remaining processes, which would keep its port open. */
		program_signal(SIGKILL);
		program = 0;
		*status = any_status;
		exited = true;
	}
	return exited;
}

/* Returns 0 on failure. The file starts with "PID (NAME) STATE PARENT", and NAME may have ")". */
static pid_t parent_of(pid_t pid)
{
	g_autofree char *path = g_strdup_printf("/proc/%d/stat", pid);
	g_autofree char *text = NULL;
	const char *end;

	end = g_file_get_contents(path, &text, NULL, NULL) ? strrchr(text, ')') : NULL;
	return end && strlen(end) > strlen(") S") ? atoi(end + strlen(") S")) : 0;
}

/* The monitor is a subreaper, so a process that daemonizes stays its descendant. */
static bool is_descendant(pid_t pid)
{
	int depth;

	for (depth = 0; pid > 0 && depth < DEPTH_MAX; depth++) {
		pid = parent_of(pid);
		if (pid == getpid())
			return true;
	}
	return false;
}

static bool has_user(pid_t pid, uid_t uid)
{
	g_autofree char *path = g_strdup_printf("/proc/%d", pid);
	struct stat st;

	return !stat(path, &st) && st.st_uid == uid;
}

int program_runs_as(uid_t uid)
{
	g_autoptr(GDir) dir = g_dir_open("/proc", 0, NULL);
	const char *name;

	while (dir && (name = g_dir_read_name(dir)))
		if (has_user(atoi(name), uid) && is_descendant(atoi(name)))
			return 0;
	return -ESRCH;
}
