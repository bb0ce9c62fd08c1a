// SPDX-License-Identifier: GPL-2.0-or-later
/* Creation, placement and reaping of the processes of a run */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench.h"

const char *bench_real_hosts[BENCH_HOSTS_MAX];

static int unshifted_host(const struct bench_case *c, int nr)
{
	if (nr >= c->receivers)
		return 1 + (nr - c->receivers) % c->hosts;
	if (bench_has_replies(c) || bench_has_worker(c))
		return c->hosts > 1 ? 2 : 1;
	return c->hosts - nr % c->hosts;
}

int bench_host(const struct bench_case *c, int nr)
{
	return 1 + (unshifted_host(c, nr) - 1 + c->shift) % c->hosts;
}

const char *bench_host_address(const struct bench_case *c, int host)
{
	static char address[24];

	if (bench_is_remote(c))
		return bench_real_hosts[host - 1];
	snprintf(address, sizeof(address), "10.9.1.%d", host);
	return c->hosts > 1 ? address : "127.0.0.1";
}

const char *bench_address(const struct bench_case *c, int nr)
{
	return bench_host_address(c, bench_host(c, nr));
}

static int enter_namespace(int host)
{
	char path[32];
	int fd, err;

	snprintf(path, sizeof(path), "/run/netns/bench-%d", host);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	err = fd < 0 || setns(fd, CLONE_NEWNET) ? errno : 0;
	if (fd >= 0)
		close(fd);
	return err ? bench_fail(err, "%s", path) : 0;
}

static int place(const struct bench_end *e)
{
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (e->c->hosts == 1 || bench_is_remote(e->c))
		return 0;
	return enter_namespace(bench_host(e->c, e->nr));
}

/* The program must have the same path on all hosts. */
static void exec_ssh(const struct bench_end *e)
{
	char *command, program[PATH_MAX] = "";
	size_t len;
	FILE *f = open_memstream(&command, &len);
	int i;

	if (!f || readlink("/proc/self/exe", program, sizeof(program) - 1) < 0)
		return;
	fprintf(f, "'%s' -e %d", program, e->nr);
	for (i = 0; i < e->c->hosts; i++)
		fprintf(f, " -H %s", bench_real_hosts[i]);
	fprintf(f, " '%s=%s'", e->c->name, e->c->t->name);
	if (!fclose(f))
		execlp("ssh", "ssh", bench_address(e->c, e->nr), command, NULL);
}

int bench_start_remote(const struct bench_end *e)
{
	void (*exec)(const struct bench_end *e) = e->c->t->program ? bench_exec_program : exec_ssh;
	const char *name = e->c->t->program ?: "ssh";
	int pair[2];
	pid_t pid = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) ? -1 : fork();

	if (pid < 0)
		return bench_fail(errno, "cannot start %s", name);
	if (!pid) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (dup2(pair[1], STDIN_FILENO) >= 0 && dup2(pair[1], STDOUT_FILENO) >= 0)
			exec(e);
		_exit(!!bench_fail(errno, "cannot run %s", name));
	}
	close(pair[1]);
	return pair[0];
}

static void kill_all(const pid_t *pid, int n)
{
	int i;

	for (i = 0; i < n; i++)
		if (pid[i] > 0)
			kill(pid[i], SIGKILL);
}

static int wait_all(pid_t *pid, int n)
{
	int left = n, status, err = 0, i;
	pid_t who;

	while (left) {
		who = wait(&status);
		if (who < 0)
			return -errno;
		for (i = 0; i < n; i++)
			if (pid[i] == who)
				break;
		if (i == n)
			continue;
		pid[i] = 0;
		left--;
		if (!status || err)
			continue;
		err = -EPROTO;
		if (WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM)
			bench_fail(0, "a process timed out");
		else if (WIFSIGNALED(status))
			bench_fail(0, "a process was killed by signal %d", WTERMSIG(status));
		kill_all(pid, n);
	}
	return err;
}

static void child(struct bench_end *e, bench_role role, void *arg)
{
	int status = place(e) || role(e, arg);

	if (e->c->t->traits & BENCH_DESTRUCTORS)
		exit(status);
	_exit(status);
}

/* Start the receivers first, so that the sender does not wait for them. */
static int fork_all(struct bench_end *e, bench_role role, void *arg)
{
	static pid_t pid[BENCH_ENDS_MAX];
	int err;

	fflush(NULL);
	for (e->nr = 0; e->nr < bench_ends(e->c); e->nr++) {
		e->who = e->nr < e->c->receivers ? e->nr : BENCH_SENDER;
		pid[e->nr] = fork();
		if (!pid[e->nr])
			child(e, role, arg);
		if (pid[e->nr] > 0)
			continue;
		err = bench_fail(errno, "fork");
		kill_all(pid, e->nr);
		wait_all(pid, e->nr);
		return err;
	}
	return wait_all(pid, e->nr);
}

int bench_processes(const struct bench_case *c, bench_role role, void *arg)
{
	static unsigned int runs;
	struct bench_end e = { .c = c, .run = runs++ };
	int err = c->t->prepare ? c->t->prepare(c, &e.shared) : 0;

	if (err)
		return err;
	err = fork_all(&e, role, arg);
	if (c->t->cleanup)
		c->t->cleanup(c, e.shared);
	return err;
}
