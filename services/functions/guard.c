// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringd-guard: the sandbox that kills an instance when its agent dies or its deadline passes
 *
 *	agent -- guard -+- holder		has the floating address, if there is one
 *			+- init			\ a PID namespace
 *			'- manager -- program	/
 *
 * common/fence/fence.h describes how the kernel kills the namespace. The holder dies with the guard
 * too. Neither init nor the guard can hold the address: deleting a device may block, which would
 * delay the death of the program.
 */
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/cli/about.h"
#include "common/fence/fence.h"
#include "common/util/log.h"
#include "common/util/spawn.h"
#include "address/address.h"
#include "guard.h"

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

static void set_realtime(void)
{
	if (!fence_set_realtime())
		log_err("cannot set real-time priority: %m; high load may delay fencing");
}

/*
 * Set-up of the sidecar process, before exec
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
	/* Only root's agent is protected from the OOM killer. */
	if (!geteuid())
		write_zero("/proc/self/oom_score_adj");
	getrlimit(RLIMIT_NOFILE, &limit);
	limit.rlim_cur = *files ? strtoul(files, NULL, 10) : SPAWN_NOFILE;
	if (*files)
		limit.rlim_max = limit.rlim_cur;
	if (setrlimit(RLIMIT_NOFILE, &limit))
		fail("cannot set the open-file limit to %llu: %m", (__u64)limit.rlim_cur);
}

/* The default is the agent's user, who needs no account. */
static const struct passwd *find_user(const char *user)
{
	static const struct passwd unnamed = { .pw_name = "", .pw_dir = "/" };
	const struct passwd *pw;
	char *end;
	uid_t id = strtoul(user, &end, 10);

	if (!*user)
		return getpwuid(geteuid()) ?: &unnamed;
	pw = getpwnam(user);
	return pw ?: *end ? NULL : getpwuid(id);
}

static void set_user(const char *user)
{
	const struct passwd *pw = find_user(user);
	char **env = environ;
	bool switches;

	if (!pw)
		fail("no such user: %s", user);

	switches = *user && pw->pw_uid != geteuid();
	if (switches && geteuid())
		fail("cannot switch to user %s: ringd does not run as root", user);
	if (switches &&
	    (initgroups(pw->pw_name, pw->pw_gid) || setgid(pw->pw_gid) || setuid(pw->pw_uid)))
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
	if (!fence_mount_proc())
		fail("cannot mount /proc in the PID namespace: %m");
	set_limits(argv[GUARD_FILES], argv[GUARD_CGROUP]);
	set_user(argv[GUARD_USER]);
	if (chdir(dir))
		fail("cannot change to directory %s: %m", dir);
	execvp(argv[GUARD_COMMAND], argv + GUARD_COMMAND);
	fail("cannot start %s: %m", argv[GUARD_COMMAND]);
}

/*
 * The holder of the floating address
 */

/* SIGTERM stays blocked, so the address remains while the program shuts down. */
static _Noreturn void run_holder(const char *address, bool probes, pid_t guard, int ready)
{
	struct holder holder = { };
	char why[ERRMSG_SIZE];

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || getppid() != guard)
		_exit(1);
	prctl(PR_SET_NAME, "ringd-address");
	set_realtime();
	if (holder_start(&holder, address, probes, why))
		fail("cannot add address %s: %s", address, why);
	if (write(ready, "", 1) != 1)
		_exit(1);
	holder_run(&holder, why);
	fail("lost address %s: %s", address, why);
}

/*
 * The guard
 */

/* Returns false for "no deadline". */
static bool read_deadline(timer_t timer)
{
	__u64 ns;

	if (read(REPORT_FD, &ns, sizeof(ns)) != sizeof(ns))
		_exit(1);
	if (!fence_set_deadline(timer, ns))
		fail("cannot set the fencing timer: %m");
	return ns;
}

/* Returns when the address exists. Loading the tun module may take longer than a lease. */
static pid_t start_holder(const char *address, bool probes, timer_t timer)
{
	struct pollfd fds[] = { { REPORT_FD, POLLIN, 0 }, { -1, POLLIN, 0 } };
	pid_t guard = getpid(), pid;
	int ready[2];
	char byte;

	pid = pipe2(ready, O_CLOEXEC) ? -1 : fork();
	if (!pid)
		run_holder(address, probes, guard, ready[1]);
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

/* If the next argument starts with @option, removes it and returns the rest. Otherwise NULL. */
static const char *shift_option(int *argc, char ***argv, const char *option)
{
	if (*argc < 2 || strncmp((*argv)[1], option, strlen(option)))
		return NULL;
	--*argc;
	return *++*argv + strlen(option);
}

static const char usage[] =
	"Usage: ringd-guard ARGUMENTS... COMMAND...\n"
	"\n"
	"Runs one instance of a function, and kills it when its agent dies or its lease\n"
	"ends. ringd-agent starts this program; use \"ringctl run\" instead.\n"
	"ringd-guard(8) describes the arguments.\n";

int main(int argc, char **argv)
{
	const char *address = shift_option(&argc, &argv, GUARD_ADDRESS);
	bool probes = address && !shift_option(&argc, &argv, GUARD_TAKEOVER);
	int signals = catch_signals();
	pid_t manager, holder;
	timer_t timer;
	bool fenced;

	if (argc == 2)
		about_exit_if_asked(argv[1], "ringd-guard", usage);

	if (argc <= GUARD_COMMAND) {
		log_err("this program is started by ringd-agent; see ringd-guard(8)");
		return STATUS_USAGE;
	}
	if (!fence_create_timer(&timer))
		fail("cannot create the fencing timer: %m");
	fenced = read_deadline(timer);
	if (fenced)
		set_realtime();
	holder = address ? start_holder(address, probes, timer) : 0;
	if (geteuid() && !fence_enter_user_namespace())
		fail("cannot create a user namespace: %m; allow that, or run ringd as root");
	if (!fence_start_init(fenced ? set_realtime : NULL))
		fail("cannot create a PID namespace: %m");
	manager = fork();
	if (!manager)
		exec_manager(argv);
	if (manager < 0)
		fail("cannot start the sidecar process: %m");
	return supervise(manager, holder, signals, timer);
}
