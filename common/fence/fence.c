// SPDX-License-Identifier: GPL-2.0-or-later
/* Self-fencing: the timer and the PID namespace of a guard */
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "fence.h"

#define NS_PER_S	1000000000

bool fence_create_timer(timer_t *timer)
{
	struct sigevent expiry = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL };

	return !prctl(PR_SET_PDEATHSIG, SIGKILL) && !timer_create(CLOCK_BOOTTIME, &expiry, timer);
}

bool fence_set_deadline(timer_t timer, __u64 ns)
{
	struct itimerspec when = { .it_value = { ns / NS_PER_S, ns % NS_PER_S } };

	return !timer_settime(timer, TIMER_ABSTIME, &when, NULL);
}

bool fence_set_realtime(void)
{
	const struct sched_param lowest = { .sched_priority = 1 };

	return !sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &lowest);
}

static bool write_text(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	bool done = fd >= 0 && write(fd, text, strlen(text)) > 0;

	if (fd >= 0)
		close(fd);
	return done;
}

bool fence_enter_user_namespace(void)
{
	char users[32], groups[32];

	snprintf(users, sizeof(users), "%u %u 1", geteuid(), geteuid());
	snprintf(groups, sizeof(groups), "%u %u 1", getegid(), getegid());
	return !unshare(CLONE_NEWUSER) && write_text("/proc/self/uid_map", users) &&
	       write_text("/proc/self/setgroups", "deny") &&
	       write_text("/proc/self/gid_map", groups);
}

/* The write fails if the guard died before the prctl() took effect. */
__attribute((noreturn))
static void run_init(int ready[2], void (*prepare)(void))
{
	close(ready[0]);
	signal(SIGCHLD, SIG_IGN);
	if (prepare)
		prepare();
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || write(ready[1], "", 1) != 1)
		_exit(1);
	close_range(0, ~0U, 0);
	for (;;)
		pause();
}

bool fence_start_init(void (*prepare)(void))
{
	int ready[2];
	bool started;
	char byte;
	pid_t pid;

	if (unshare(CLONE_NEWPID) || pipe2(ready, O_CLOEXEC))
		return false;
	pid = fork();
	if (!pid)
		run_init(ready, prepare);
	close(ready[1]);
	started = pid > 0 && read(ready[0], &byte, 1) == 1;
	close(ready[0]);
	return started;
}

bool fence_mount_proc(void)
{
	return !unshare(CLONE_NEWNS) && !mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) &&
	       !mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL);
}
