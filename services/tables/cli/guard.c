// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The guard of "ringctl table lock": a process that runs the command, and dies at the lock's
 * deadline
 *
 * The lock's owner sends each new deadline over a socket. A kernel timer kills the guard when the
 * deadline passes, and the command dies with the guard.
 */
#include <errno.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/fence/fence.h"
#include "common/util/log.h"
#include "common/util/spawn.h"
#include "verbs.h"

#define HINT	"; run as root, or use the option \"unconfined\""

int guard_exit_status(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* A late guard delays the kill, so try real-time priority. It is no error to lack the privilege. */
static void try_realtime(void)
{
	fence_set_realtime();
}

static bool confine(void)
{
	return fence_start_init(try_realtime) ||
	       (errno == EPERM && fence_enter_user_namespace() && fence_start_init(try_realtime));
}

/* Returns only if the command cannot be executed, with the exit status that a shell would use. */
static int exec_command(const struct guard_opts *opts)
{
	if (!opts->unconfined && !fence_mount_proc())
		return log_err("cannot mount /proc for the command: %m" HINT);
	signal(SIGPIPE, SIG_DFL);
	sigprocmask(SIG_SETMASK, &opts->mask, NULL);
	execvp(opts->command[0], opts->command);
	log_err("cannot run %s: %m", opts->command[0]);
	return errno == ENOENT ? 127 : 126;
}

static void read_deadline(int fd, timer_t timer)
{
	__u64 ns;

	if (read(fd, &ns, sizeof(ns)) != sizeof(ns) || !fence_set_deadline(timer, ns))
		raise(SIGKILL);
}

static int supervise(pid_t command, int deadlines, int signals, timer_t timer)
{
	struct pollfd fds[] = { { deadlines, POLLIN, 0 }, { signals, POLLIN, 0 } };
	struct signalfd_siginfo info;
	int status = 0;

	while (!waitpid(command, &status, WNOHANG)) {
		if (poll(fds, 2, -1) > 0 && fds[0].revents)
			read_deadline(deadlines, timer);
		if (read(signals, &info, sizeof(info)) > 0 && info.ssi_signo != SIGCHLD)
			kill(command, info.ssi_signo);
	}
	return guard_exit_status(status);
}

/*
 * Only the command stays in the caller's process group, which may own the terminal. The guard
 * starts a new session. With only a new group, its death could orphan the caller's group and cause
 * SIGHUP.
 */
int guard_run(const struct guard_opts *opts, int fd)
{
	int signals = signalfd(-1, &opts->signals, SFD_CLOEXEC | SFD_NONBLOCK);
	timer_t timer;
	pid_t command;

	if (signals < 0 || !fence_create_timer(&timer))
		return log_err("cannot create the fencing timer: %m");
	read_deadline(fd, timer);
	if (!opts->unconfined && !confine())
		return log_err("cannot create a PID namespace for the command: %m" HINT);
	command = opts->unconfined ? spawn_fork(SIGKILL) : fork();
	if (!command)
		_exit(exec_command(opts));
	if (command < 0)
		return log_err("cannot run %s: %m", opts->command[0]);
	setsid();
	try_realtime();
	return supervise(command, fd, signals, timer);
}
