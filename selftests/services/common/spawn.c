// SPDX-License-Identifier: GPL-2.0-only
/* Unit tests of common/util/spawn.c and its back-off. They need no kernel module. */
#include <fcntl.h>
#include <stddef.h>
#include <sys/syscall.h>

#include <linux/filter.h>
#include <linux/seccomp.h>

#include "common/util/spawn.h"
#include "../../lib/kself.h"

#define SHELL(script)	((char *[]){ "sh", "-c", script, NULL })

/* Runs a program to completion and compares what it wrote to stdout and stderr. */
static bool prints(struct spawn_opts opts, const char *expected)
{
	char output[256] = "";
	int fds[2], status;
	pid_t pid;

	if (pipe2(fds, O_CLOEXEC))
		return false;
	opts.output_fd = fds[1];
	pid = spawn_program(&opts);
	close(fds[1]);
	CHECK(pid > 0 && waitpid(pid, &status, 0) == pid && !status);
	CHECK(read(fds[0], output, sizeof(output) - 1) >= 0);
	close(fds[0]);
	if (strcmp(output, expected))
		printf("# output: %s\n", output);
	return !strcmp(output, expected);
}

TEST(backoff_doubles_up_to_max)
{
	struct backoff b = { .min = 0.25, .max = 1.5 };

	CHECK(backoff_next(&b) == 0.25);
	CHECK(backoff_peek(&b) == 0.5);
	CHECK(backoff_next(&b) == 0.5);
	CHECK(backoff_next(&b) == 1);
	CHECK(backoff_next(&b) == 1.5);
	CHECK(backoff_next(&b) == 1.5);
	backoff_reset(&b);
	CHECK(backoff_next(&b) == 0.25);
}

static void check_errors(void)
{
	struct spawn_opts missing = { .argv = (char *[]){ "/dev/null/none", NULL } };
	struct spawn_opts bad_dir = { .argv = SHELL(":"), .dir = "/proc/none" };

	CHECK(spawn_program(&missing) == -1 && errno == ENOTDIR);
	CHECK(spawn_program(&bad_dir) == -1 && errno == ENOENT);
	CHECK(wait(NULL) == -1 && errno == ECHILD);
}

TEST(errors_are_returned)
{
	check_errors();
}

TEST(options_are_applied)
{
	struct spawn_opts opts = {
		.argv = SHELL("read _ _ _ _ _ sid _ </proc/$$/stat; echo $A $(pwd) $((sid - $$));"
			      "ulimit -n >&2"),
		.env = (char *[]){ "A=b", NULL }, .dir = "/proc", .new_session = true,
		.nofile = &(struct rlimit){ 50, 50 },
	};

	CHECK(prints(opts, "b /proc 0\n50\n"));
}

TEST(only_requested_descriptors_are_inherited)
{
	int zero = open("/dev/zero", O_RDONLY | O_CLOEXEC), leaked = fcntl(zero, F_DUPFD, 9);
	struct spawn_opts opts = { .argv = SHELL("cd /proc/$$/fd; readlink 0 3 4 9; :") };

	CHECK(leaked == 9);
	CHECK(prints(opts, "/dev/null\n"));
	opts.extra_fd = zero;
	CHECK(prints(opts, "/dev/null\n/dev/zero\n"));
	close(leaked);
	close(zero);
}

TEST(signals_are_inherited_or_reset)
{
	struct spawn_opts opts = {
		.argv = (char *[]){ "grep", "-cE", "^Sig(Blk|Ign).*[13579bdf]$|^Name",
				    "/proc/self/status", NULL },
	};
	sigset_t hup;

	sigemptyset(&hup);
	sigaddset(&hup, SIGHUP);
	sigprocmask(SIG_BLOCK, &hup, NULL);
	signal(SIGHUP, SIG_IGN);
	CHECK(prints(opts, "3\n"));
	opts.reset_signals = true;
	CHECK(prints(opts, "1\n"));
}

TEST(child_dies_with_parent)
{
	struct spawn_opts opts = {
		.argv = (char *[]){ "sleep", "20", NULL }, .death_signal = SIGKILL,
	};
	int status;
	pid_t pid;

	CHECK(!prctl(PR_SET_CHILD_SUBREAPER, 1));
	pid = spawn_fork(SIGKILL);
	if (!pid)
		_exit(prctl(PR_GET_PDEATHSIG, &status) || status != SIGKILL ||
		      spawn_program(&opts) < 0);
	CHECK(waitpid(pid, &status, 0) == pid && !status);
	CHECK(wait(&status) > 0 && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

static void run_once(struct spawn_child *child, double run_time)
{
	siginfo_t info;
	int status;

	spawn_child_started(child, spawn_program(&(struct spawn_opts){ .argv = SHELL("exit 7") }));
	child->started -= run_time;
	CHECK(!waitid(P_PID, child->pid, &info, WEXITED | WNOWAIT));
	CHECK(spawn_child_reap(child, &status) && WEXITSTATUS(status) == 7 && !child->pid);
	CHECK(!spawn_child_reap(child, &status));
}

TEST(restarts_back_off)
{
	struct spawn_child child = { .backoff = { .min = 100, .max = 1000 } };

	CHECK(!spawn_child_delay(&child));
	run_once(&child, 0);
	CHECK(spawn_child_delay(&child) > 0 && spawn_child_delay(&child) <= 100);
	spawn_child_started(&child, -1);
	CHECK(!child.pid && spawn_child_delay(&child) > 100);
	run_once(&child, 1000);
	CHECK(!spawn_child_delay(&child) && backoff_peek(&child.backoff) == 100);
}

/* Linux 6.1 rejects vfork() after unshare(CLONE_NEWTIME). */
TEST(works_without_vfork)
{
#ifdef SYS_vfork
	struct sock_filter reject_vfork[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_vfork, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EINVAL),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};

	CHECK(!prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
	CHECK(!prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){ 4, reject_vfork }));
#endif
	CHECK(prints((struct spawn_opts){ .argv = (char *[]){ "echo", "a", NULL } }, "a\n"));
	check_errors();
}

TEST_HARNESS_MAIN
