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
static int stop_signal;	/* the signal that has asked it to stop; or 0 */
static bool is_reaped;	/* its first process has exited with @first_status; others may remain */
static int first_status;
static GSList *spared;	/* the IDs of the processes that have not got @stop_signal; see is_job() */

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
	stop_signal = 0;
	is_reaped = false;
	return program ? 0 : -errno;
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

/* Returns NULL if /proc belongs to another PID namespace, whose IDs mean other processes here. */
static GDir *open_own_proc(void)
{
	g_autofree char *self = g_file_read_link("/proc/self", NULL);

	return self && atoi(self) == getpid() ? g_dir_open("/proc", 0, NULL) : NULL;
}

static bool mask_has_sigterm(const char *status, const char *field)
{
	const char *at = strstr(status, field);

	return at && strtoull(at + strlen(field), NULL, 16) & 1ULL << (SIGTERM - 1);
}

/* A process that reads its signals from a descriptor blocks them. */
static bool handles_sigterm(pid_t pid)
{
	g_autofree char *path = g_strdup_printf("/proc/%d/status", pid);
	g_autofree char *status = NULL;

	if (!g_file_get_contents(path, &status, NULL, NULL))
		return false;

	return mask_has_sigterm(status, "\nSigCgt:") || mask_has_sigterm(status, "\nSigBlk:");
}

/*
 * A server such as "ringctl serve" runs each job in a process group of its own, and lets it finish
 * at a shutdown. A signal to the job would fail its request.
 */
static bool is_job(pid_t pid)
{
	pid_t owner = parent_of(getpgid(pid));

	return is_descendant(owner) && handles_sigterm(owner);
}

static void signal_unless_job(pid_t pid, int signo)
{
	if (signo != SIGKILL && is_job(pid))
		spared = g_slist_prepend(spared, GINT_TO_POINTER(pid));
	else
		kill(pid, signo);
}

static void signal_abandoned_jobs(void)
{
	GSList *jobs = g_steal_pointer(&spared), *job;

	for (job = jobs; job; job = job->next)
		if (is_descendant(GPOINTER_TO_INT(job->data)))
			signal_unless_job(GPOINTER_TO_INT(job->data), SIGTERM);
	g_slist_free(jobs);
}

/*
 * Signals each process of the program once. Wrappers such as "npm start" pass no signal on, and
 * some put their child into a group of its own. The ID of an empty group may have been reused.
 */
static int signal_all(int signo)
{
	g_autoptr(GDir) dir = open_own_proc();
	bool has_group = !is_reaped;
	const char *name;

	g_clear_pointer(&spared, g_slist_free);
	while (dir && (name = g_dir_read_name(dir))) {
		if (!is_descendant(atoi(name)))
			continue;

		if (getpgid(atoi(name)) == program)
			has_group = true;
		else
			signal_unless_job(atoi(name), signo);
	}

	return has_group && kill(-program, signo) ? -errno : 0;
}

int program_signal(int signo)
{
	bool stops = signo == SIGTERM || signo == SIGINT || signo == SIGQUIT || signo == SIGKILL;

	if (!stops && signo != SIGHUP && signo != SIGUSR1 && signo != SIGUSR2)
		return -EPERM;
	if (!program || (is_reaped && !stops))
		return -ESRCH;
	if (!stops)
		return kill(program, signo) ? -errno : 0;

	stop_signal = signo == SIGKILL ? 0 : signo;
	return signal_all(signo);
}

/*
 * After a crash, the remaining processes would keep the port open. After a stop signal they get
 * their time, but a shell has made its background jobs ignore SIGINT and SIGQUIT.
 */
static void note_first_exit(int status)
{
	if (stop_signal != SIGTERM)
		signal_all(stop_signal ? SIGTERM : SIGKILL);

	is_reaped = true;
	first_status = status;
}

bool program_reap(int *status)
{
	pid_t pid;

	while ((pid = waitpid(-1, status, WNOHANG)) > 0)
		if (pid == program && !is_reaped)
			note_first_exit(*status);
	signal_abandoned_jobs();

	/* waitpid() has returned 0 if a process remains. */
	if (!program || !is_reaped || (stop_signal && !pid))
		return false;

	program = 0;
	*status = first_status;
	return true;
}
