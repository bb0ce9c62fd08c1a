// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Privilege separation
 *
 * ringapp forks a child, the monitor, which keeps the privileges and starts the managed program.
 * ringapp then drops its own privileges. "The agent" is ringd-agent, which may supervise ringapp.
 */
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/capability.h>

#include "common/util/log.h"
#include "internal.h"
#include "monitor.h"

/*
 * A ringapp that root has started switches to this user and group, which Debian and systemd never
 * allocate. "nobody" would not do, because other programs of that user could send signals.
 */
#define UNPRIVILEGED_ID	65531

static long capabilities(long call, struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3])
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };

	return syscall(call, &header, sets);
}

static bool is_root(void)
{
	return !getuid() || !geteuid();
}

bool privsep_is_privileged(void)
{
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = { };

	return is_root() || capabilities(SYS_capget, sets) || sets[0].permitted ||
	       sets[1].permitted;
}

int privsep_clean_descriptors(int last)
{
	int fd;

	if (privsep_is_privileged())
		closefrom(last + 1);
	do {
		fd = open("/dev/null", O_RDWR);
	} while (fd >= 0 && fd <= STDERR_FILENO);
	return fd < 0 || close(fd) ? log_err("cannot open /dev/null: %m") : STATUS_OK;
}

/* The monitor closes the other descriptors, such as the sockets of the gateway and the agent. */
static _Noreturn void run_monitor(int channel, int exits, const char *url)
{
	int fd, last = MAX(channel, exits);

	for (fd = STDERR_FILENO + 1; fd < last; fd++)
		if (fd != channel && fd != exits)
			close(fd);
	closefrom(last + 1);
	prctl(PR_SET_NAME, "ringapp-monitor");
	_exit(serve_requests(channel, exits, url));
}

/* The monitor blocks all signals, so a signal to both processes still ends ringapp gracefully. */
static int fork_monitor(const char *url, bool privileged)
{
	int channel[2], exits[2];
	sigset_t all, mask;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, channel) ||
	    pipe2(exits, O_CLOEXEC))
		return log_err("cannot create a channel to the monitor process: %m");
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &mask);
	pid = fork();
	if (!pid)
		run_monitor(channel[1], exits[1], url);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	if (pid < 0)
		return log_err("cannot start the monitor process: %m");
	close(channel[1]);
	close(exits[1]);
	monitor_use(channel[0], exits[0], privileged);
	return STATUS_OK;
}

/*
 * Gives up the controlling terminal, through which a compromised ringapp could type into root's
 * shell (TIOCSTI). The process group stays, so Ctrl-C still works. A session leader keeps its
 * terminal, because no shell shares it.
 */
static bool leave_terminal(void)
{
	int fd = getsid(0) == getpid() ? -1 : open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return fd < 0 || (!ioctl(fd, TIOCNOTTY) && !close(fd));
}

static int leave_root(void)
{
	const unsigned int id = UNPRIVILEGED_ID;

	if (!setresgid(id, id, id) && !setgroups(0, NULL) && !setresuid(id, id, id))
		return STATUS_OK;
	if (errno != EINVAL)
		return log_err("cannot switch from root to user %u: %m; %s", id,
			       "allow CAP_SETUID and CAP_SETGID, or start as an ordinary user");
	log_info("this user namespace has no user %u; dropping only the capabilities", id);
	return STATUS_OK;
}

/* Emptying the bounding set fails without CAP_SETPCAP. no_new_privs makes that harmless. */
static int drop_privileges(void)
{
	struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = { };
	unsigned long cap = 0;

	sd_notify_connect();
	if (!leave_terminal() || chdir("/"))
		return log_err("cannot leave the terminal and the working directory: %m");
	while (!prctl(PR_CAPBSET_DROP, cap))
		cap++;
	if (is_root() && leave_root())
		return STATUS_FAILED;
	if (capabilities(SYS_capset, none))
		return log_err("cannot drop the capabilities: %m");
	return STATUS_OK;
}

/* An unprivileged ringapp also forks a monitor for a program, which must not get no_new_privs. */
int privsep_start(const char *url)
{
	bool privileged = privsep_is_privileged();

	if ((privileged || ringapp_opts.command) && fork_monitor(url, privileged))
		return STATUS_FAILED;
	if (privileged && drop_privileges())
		return STATUS_FAILED;
	/* Other processes of this user must not take the monitor's or the agent's socket. */
	if ((privileged || ringapp_opts.supervised) && prctl(PR_SET_DUMPABLE, 0))
		return log_err("cannot forbid tracing: %m");
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
		return log_err("cannot set no_new_privs: %m");
	return STATUS_OK;
}
