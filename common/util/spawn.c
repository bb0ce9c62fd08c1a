// SPDX-License-Identifier: GPL-2.0-or-later
/* Starting child processes, and restarting them with back-off */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "log.h"
#include "nanoseconds.h"
#include "spawn.h"

#define ERROR_FD	(SPAWN_EXTRA_FD + 1)	/* in a child, until exec */

/* Returns the installation prefix or the top of the source tree, as a part of @dir. */
static char *find_prefix(char *dir)
{
	bool installed = !fnmatch("*/bin", dir, 0) || !fnmatch("*/sbin", dir, 0);

	dir = dirname(dir);
	return installed || fnmatch("*/services", dir, 0) ? dir : dirname(dir);
}

/* Is @base/@dir/@name a program? A world-writable @base, such as /tmp, is not trusted. */
static bool has_program(const char *base, const char *dir, const char *name, char path[PATH_MAX])
{
	struct stat st;

	return !stat(base, &st) && !(st.st_mode & 0002) &&
	       snprintf(path, PATH_MAX, "%s/%s%s", base, dir, name) < PATH_MAX &&
	       !access(path, X_OK);
}

char *spawn_find_program(char *name, char path[PATH_MAX])
{
	static const char *const dirs[] = {
		"sbin/", "bin/", "ctl/", "services/functions/", "services/ringapp/",
		"services/ringd/", "services/tables/cli/", NULL
	};
	char self[PATH_MAX] = "", *base;
	const char *const *dir;

	if (readlink("/proc/self/exe", self, sizeof(self) - 1) < 0)
		return name;
	base = dirname(self);
	if (has_program(base, "", name, path))
		return path;
	base = find_prefix(base);
	for (dir = dirs; *dir; dir++)
		if (has_program(base, *dir, name, path))
			return path;
	return name;
}

/* The parent may have exited before the signal was armed. */
static void bind_to_parent(int death_signal, pid_t parent)
{
	if (death_signal && (prctl(PR_SET_PDEATHSIG, death_signal) || getppid() != parent))
		_exit(1);
}

pid_t spawn_fork(int death_signal)
{
	pid_t parent = getpid(), pid = fork();

	if (!pid)
		bind_to_parent(death_signal, parent);
	return pid;
}

/* Succeeds without /proc, where nothing can have set the score either. */
static bool reset_oom_score(void)
{
	static const char path[] = "/proc/self/oom_score_adj";
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char sign = 0;
	bool done;

	if (fd < 0)
		return errno == ENOENT;
	done = read(fd, &sign, 1) == 1;
	close(fd);
	if (sign != '-')
		return done;
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	done = write(fd, "0", 1) == 1;
	close(fd);
	return done;
}

bool spawn_reset_priority(void)
{
	int policy = sched_getscheduler(0) & ~SCHED_RESET_ON_FORK;

	if ((policy == SCHED_FIFO || policy == SCHED_RR) &&
	    sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){ }))
		return false;
	if (getpriority(PRIO_PROCESS, 0) < 0 && setpriority(PRIO_PROCESS, 0, 0))
		return false;
	return reset_oom_score();
}

/* A child could use these to speak for the service, or take them as meant for itself. */
static bool is_for_main_process(const char *variable)
{
	static const char *const prefixes[] = {
		"NOTIFY_SOCKET=", "WATCHDOG_PID=", "WATCHDOG_USEC=", "LISTEN_PID=", "LISTEN_FDS=",
		"LISTEN_FDNAMES=", NULL
	};
	const char *const *prefix;

	for (prefix = prefixes; *prefix; prefix++)
		if (!strncmp(variable, *prefix, strlen(*prefix)))
			return true;
	return false;
}

/* Returns an array for free() that shares the strings of @env and @extra, or NULL. */
static char **filter_environment(char *const *env, char *extra)
{
	size_t count = 0;
	char **copy;

	while (env[count])
		count++;
	copy = calloc(count + 2, sizeof(*copy));
	for (count = 0; copy && *env; env++)
		if (!is_for_main_process(*env))
			copy[count++] = *env;
	if (copy)
		copy[count] = extra;
	return copy;
}

/* dup2() onto the same descriptor would leave FD_CLOEXEC set. */
static bool install_fd(int fd, int target)
{
	return fd >= 0 && (fd == target ? fcntl(fd, F_SETFD, 0) : dup2(fd, target)) >= 0;
}

/* @error_fd is at least ERROR_FD, and is moved there. */
static bool set_up_files(const struct spawn_opts *opts, int *error_fd)
{
	if (opts->output_fd && !(install_fd(opts->output_fd, STDOUT_FILENO) &&
				 install_fd(opts->output_fd, STDERR_FILENO)))
		return false;
	if (opts->extra_fd && !install_fd(opts->extra_fd, SPAWN_EXTRA_FD))
		return false;
	if (*error_fd != ERROR_FD && dup3(*error_fd, ERROR_FD, O_CLOEXEC) < 0)
		return false;
	*error_fd = ERROR_FD;
	closefrom(ERROR_FD + 1);
	if (!opts->extra_fd)
		close(SPAWN_EXTRA_FD);
	return install_fd(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
}

/* The parent's handlers must not run here: until exec, the child uses the parent's memory. */
static void set_up_signals(bool reset, sigset_t mask)
{
	struct sigaction action;
	int signo;

	for (signo = 1; signo < NSIG; signo++)
		if (!sigaction(signo, NULL, &action) && action.sa_handler != SIG_DFL &&
		    (reset || action.sa_handler != SIG_IGN))
			signal(signo, SIG_DFL);
	if (reset)
		sigemptyset(&mask);
	sigprocmask(SIG_SETMASK, &mask, NULL);
}

/* Not inlined, so that the child cannot overwrite the stack frame that called vfork(). */
__attribute((noinline, noreturn))
static void exec_child(const struct spawn_opts *opts, pid_t parent, sigset_t mask, int error_fd)
{
	bind_to_parent(opts->death_signal, parent);
	if ((!opts->new_session || setsid() >= 0) && (!opts->dir || !chdir(opts->dir)) &&
	    set_up_files(opts, &error_fd) && (!opts->reset_priority || spawn_reset_priority()) &&
	    (!opts->nofile || !setrlimit(RLIMIT_NOFILE, opts->nofile))) {
		set_up_signals(opts->reset_signals, mask);
		execvpe(opts->program ?: opts->argv[0], opts->argv, opts->env);
	}
	/* If this write fails, the parent sees the exit status instead. */
	_exit(write(error_fd, &errno, sizeof(errno)) < 0 ? 126 : 127);
}

/* posix_spawn() cannot set a death signal or a limit, and fork() would slow down a failover. */
static pid_t start_child(const struct spawn_opts *opts, int error_fd)
{
	pid_t parent = getpid(), pid;
	sigset_t all, mask;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &mask);
	pid = vfork();
	/* Linux 6.1 rejects vfork() if children enter another time namespace. */
	if (pid < 0 && errno == EINVAL)
		pid = fork();
	if (!pid)
		exec_child(opts, parent, mask, error_fd);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	return pid;
}

/* A child that fails writes its errno to a pipe. A successful exec closes the pipe. */
static pid_t start_and_confirm(const struct spawn_opts *opts)
{
	int fds[2], error_fd, err;
	pid_t pid;

	if (pipe2(fds, O_CLOEXEC))
		return -1;
	error_fd = fcntl(fds[1], F_DUPFD_CLOEXEC, ERROR_FD);
	pid = error_fd < 0 ? -1 : start_child(opts, error_fd);
	err = errno;
	close(fds[1]);
	if (error_fd >= 0)
		close(error_fd);
	if (pid > 0 && TEMP_FAILURE_RETRY(read(fds[0], &err, sizeof(err))) > 0) {
		waitpid(pid, NULL, 0);
		pid = -1;
	}
	close(fds[0]);
	errno = err;
	return pid;
}

pid_t spawn_program(const struct spawn_opts *opts)
{
	char **env = filter_environment(opts->env ?: environ, opts->notify);
	struct spawn_opts filtered = *opts;
	pid_t pid;

	filtered.env = env;
	pid = env ? start_and_confirm(&filtered) : -1;
	free(env);
	return pid;
}

static double monotonic_seconds(void)
{
	return ns_now(CLOCK_MONOTONIC) / 1e9;
}

void spawn_child_started(struct spawn_child *child, pid_t pid)
{
	child->pid = MAX(pid, 0);
	child->started = monotonic_seconds();
	backoff_next(&child->backoff);
}

static __attribute((noreturn)) void exec_dmring_program(char *const *argv)
{
	char path[PATH_MAX], *program, **env;

	/* While the disk hangs, this process must not keep the sockets and locks of its parent. */
	closefrom(STDERR_FILENO + 1);

	program = spawn_find_program(argv[0], path);
	env = filter_environment(environ, NULL);
	if (env && install_fd(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO))
		execvpe(program, argv, env);

	/* A full stderr must not keep this process from ending. */
	log_queue_start();
	log_err("cannot start %s: %m", program);
	log_queue_close();
	_exit(STATUS_FAILED);
}

void spawn_child_start(struct spawn_child *child, char *const *argv)
{
	pid_t pid = spawn_fork(SIGTERM);

	if (!pid)
		exec_dmring_program(argv);
	if (pid < 0)
		log_err("cannot start %s: %m", argv[0]);
	spawn_child_started(child, pid);
}

bool spawn_child_reap(struct spawn_child *child, int *status)
{
	if (!child->pid || !waitpid(child->pid, status, WNOHANG))
		return false;
	child->pid = 0;
	if (monotonic_seconds() - child->started >= child->backoff.max)
		backoff_reset(&child->backoff);
	return true;
}

double spawn_child_delay(const struct spawn_child *child)
{
	double left = child->started + child->backoff.delay - monotonic_seconds();

	return MAX(left, 0);
}
