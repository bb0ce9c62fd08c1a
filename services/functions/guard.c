// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringd-guard: the sandbox that kills an instance when its agent dies or its deadline passes
 *
 *	agent -- guard -+- holder		has the floating address, if there is one
 *			+- init			\ a PID namespace
 *			'- manager -- program	/
 *
 * The kernel kills the guard when the agent dies or the timer expires. It kills init and the holder
 * when the guard dies, and the whole namespace when init dies. No user-space code runs for these
 * steps, so they work even if the processes are stopped, swapped out or blocked. init cannot own
 * the timer, because it ignores a SIGKILL from itself. Neither init nor the guard can hold the
 * address: deleting a device may block, which would delay the death of the program.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/util/errmsg.h"
#include "common/util/spawn.h"
#include "address/holder.h"
#include "guard.h"

#define NS_PER_S	1000000000
/* The agent keeps the first cause, so this one shows only if the holder could not report. */
#define HOLDER_DIED	"the process that holds the address (ringd-address) was killed"

__printf(1, 2) static _Noreturn void fail(const char *fmt, ...)
{
	char message[REPORT_SIZE];
	va_list args;

	va_start(args, fmt);
	vsnprintf(message, sizeof(message), fmt, args);
	va_end(args);
	dprintf(REPORT_FD, "failed: %s", message);
	_exit(1);
}

/*
 * Set-up of the manager process, before exec
 */

static void write_zero(const char *path)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);

	if (fd < 0 || write(fd, "0", 1) != 1)
		fail("cannot write %s: %m", path);
}

static void set_limits(const char *files, const char *cgroup)
{
	struct rlimit limit;

	if (*cgroup)
		write_zero(cgroup);
	write_zero("/proc/self/oom_score_adj");
	getrlimit(RLIMIT_NOFILE, &limit);
	limit.rlim_cur = *files ? strtoul(files, NULL, 10) : SPAWN_NOFILE;
	if (*files)
		limit.rlim_max = limit.rlim_cur;
	if (setrlimit(RLIMIT_NOFILE, &limit))
		fail("cannot set the open-file limit to %llu: %m", (__u64)limit.rlim_cur);
}

static void set_user(const char *user)
{
	const struct passwd *pw = getpwnam(*user ? user : "root");
	char *end, **env = environ;
	uid_t id = strtoul(user, &end, 10);

	pw = pw ?: *end ? NULL : getpwuid(id);
	if (!pw)
		fail("no such user: %s", user);
	if (*user && (initgroups(pw->pw_name, pw->pw_gid) || setgid(pw->pw_gid) ||
		      setuid(pw->pw_uid)))
		fail("cannot switch to user %s: %m", user);
	if (clearenv() || setenv("HOME", pw->pw_dir, 1) || setenv("USER", pw->pw_name, 1))
		fail("cannot set the environment: %m");
	for (; *env; env++)
		if (**env == *GUARD_ENV && putenv(*env + 1))
			fail("cannot set the environment: %m");
}

static _Noreturn void exec_manager(char **argv)
{
	const char *dir = *argv[GUARD_DIR] ? argv[GUARD_DIR] : "/";
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (unshare(CLONE_NEWNS) || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) ||
	    mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL))
		fail("cannot mount /proc in the PID namespace: %m");
	set_limits(argv[GUARD_FILES], argv[GUARD_CGROUP]);
	set_user(argv[GUARD_USER]);
	if (chdir(dir))
		fail("cannot change to directory %s: %m", dir);
	execvp(argv[GUARD_COMMAND], argv + GUARD_COMMAND);
	fail("cannot start %s: %m", argv[GUARD_COMMAND]);
}

/*
 * The namespace's init
 */

/* Exiting needs CPU time. The program must not be able to starve the guard or init of it. */
static void set_realtime(void)
{
	const struct sched_param lowest = { .sched_priority = 1 };

	if (sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &lowest))
		log_err("cannot set real-time priority: %m; high load may delay fencing");
}

/* The write fails if the guard died before the prctl() took effect. */
static _Noreturn void run_init(int ready[2], bool fenced)
{
	close(ready[0]);
	signal(SIGCHLD, SIG_IGN);
	if (fenced)
		set_realtime();
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || write(ready[1], "", 1) != 1)
		_exit(1);
	close_range(0, ~0U, 0);
	for (;;)
		pause();
}

static void start_init(bool fenced)
{
	int ready[2];
	char byte;
	pid_t pid;

	if (unshare(CLONE_NEWPID) || pipe2(ready, O_CLOEXEC))
		fail("cannot create a PID namespace: %m");
	pid = fork();
	if (!pid)
		run_init(ready, fenced);
	if (pid < 0 || close(ready[1]) || read(ready[0], &byte, 1) != 1)
		fail("cannot start the init process of the PID namespace: %m");
}

/*
 * The holder of the floating address
 */

/* SIGTERM stays blocked, so the address remains while the program shuts down. */
static _Noreturn void run_holder(const char *address, pid_t guard, int ready)
{
	struct holder holder = { };
	char why[ERRMSG_SIZE];

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || getppid() != guard)
		_exit(1);
	prctl(PR_SET_NAME, "ringd-address");
	set_realtime();
	if (holder_start(&holder, address, why))
		fail("cannot add address %s: %s", address, why);
	if (write(ready, "", 1) != 1)
		_exit(1);
	holder_run(&holder, why);
	fail("lost address %s: %s", address, why);
}

/*
 * The guard
 */

/* Returns false for "no deadline". A deadline in the past kills the guard at once. */
static bool read_deadline(timer_t timer)
{
	struct itimerspec when = { };
	__u64 ns;

	if (read(REPORT_FD, &ns, sizeof(ns)) != sizeof(ns))
		_exit(1);
	when.it_value = (struct timespec){ ns / NS_PER_S, ns % NS_PER_S };
	if (timer_settime(timer, TIMER_ABSTIME, &when, NULL))
		fail("cannot set the fencing timer: %m");
	return ns;
}

/* Returns when the address exists. Loading the tun module may take longer than a lease. */
static pid_t start_holder(const char *address, timer_t timer)
{
	struct pollfd fds[] = { { REPORT_FD, POLLIN, 0 }, { -1, POLLIN, 0 } };
	pid_t guard = getpid(), pid;
	int ready[2];
	char byte;

	pid = pipe2(ready, O_CLOEXEC) ? -1 : fork();
	if (!pid)
		run_holder(address, guard, ready[1]);
	if (pid < 0 || close(ready[1]))
		fail("cannot start the process that holds address %s: %m", address);
	fds[1].fd = ready[0];
	while (!fds[1].revents)
		if (poll(fds, 2, -1) > 0 && fds[0].revents)
			read_deadline(timer);
	if (read(ready[0], &byte, 1) != 1)
		fail(HOLDER_DIED);
	return pid;
}

static int catch_signals(void)
{
	sigset_t set;
	int fd;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGCHLD);
	sigprocmask(SIG_BLOCK, &set, NULL);
	fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (fd < 0)
		fail("cannot create a signalfd: %m");
	return fd;
}

/* Returns the manager's exit status, or 128 plus the signal that killed it. @holder may be 0. */
static int supervise(pid_t manager, pid_t holder, int signals, timer_t timer)
{
	struct pollfd fds[] = { { REPORT_FD, POLLIN, 0 }, { signals, POLLIN, 0 } };
	struct signalfd_siginfo info;
	int status = 0;

	while (!waitpid(manager, &status, WNOHANG)) {
		if (holder && waitpid(holder, NULL, WNOHANG))
			fail(HOLDER_DIED);
		if (poll(fds, 2, -1) > 0 && fds[0].revents)
			read_deadline(timer);
		if (read(signals, &info, sizeof(info)) > 0 && info.ssi_signo == SIGTERM)
			kill(manager, SIGTERM);
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* Returns the value of GUARD_ADDRESS, or NULL. */
static const char *shift_address(int *argc, char ***argv)
{
	if (*argc < 2 || strncmp((*argv)[1], GUARD_ADDRESS, strlen(GUARD_ADDRESS)))
		return NULL;
	--*argc;
	return *++*argv + strlen(GUARD_ADDRESS);
}

int main(int argc, char **argv)
{
	struct sigevent expiry = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL };
	const char *address = shift_address(&argc, &argv);
	int signals = catch_signals();
	pid_t manager, holder;
	timer_t timer;
	bool fenced;

	if (argc <= GUARD_COMMAND) {
		log_err("this program is started by ringd-agent; see ringd-guard(8)");
		return STATUS_USAGE;
	}
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || timer_create(CLOCK_BOOTTIME, &expiry, &timer))
		fail("cannot create the fencing timer: %m");
	fenced = read_deadline(timer);
	if (fenced)
		set_realtime();
	holder = address ? start_holder(address, timer) : 0;
	start_init(fenced);
	manager = fork();
	if (!manager)
		exec_manager(argv);
	if (manager < 0)
		fail("cannot start the manager process: %m");
	return supervise(manager, holder, signals, timer);
}
