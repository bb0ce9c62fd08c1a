// SPDX-License-Identifier: GPL-2.0-or-later
/* Creation, placement and reaping of the processes of a run */
#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench.h"

void *bench_share(size_t size)
{
	void *p = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (p != MAP_FAILED)
		return p;
	bench_fail(errno, "cannot map shared memory");
	return NULL;
}

void bench_barrier_init(pthread_barrier_t *barrier, const struct bench_case *c)
{
	pthread_barrierattr_t attr;

	pthread_barrierattr_init(&attr);
	pthread_barrierattr_setpshared(&attr, PTHREAD_PROCESS_SHARED);
	pthread_barrier_init(barrier, &attr, bench_ends(c));
	pthread_barrierattr_destroy(&attr);
}

/* Pin two processes to a CPU each. With more, or with helper threads, the scheduler decides. */
static void pin(const struct bench_end *e)
{
	int cpu = e->who == BENCH_SENDER ? 0 : 1;
	cpu_set_t set;

	if (bench_ends(e->c) > 2 || e->c->t->traits & BENCH_HELPERS ||
	    sysconf(_SC_NPROCESSORS_ONLN) < 2)
		return;
	CPU_ZERO(&set);
	CPU_SET(cpu, &set);
	sched_setaffinity(0, sizeof(set), &set);
}

int bench_enter_host(int host)
{
	char netns[32];

	snprintf(netns, sizeof(netns), BENCH_NETNS, host);
	return bench_enter(netns);
}

static int place(const struct bench_end *e)
{
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (!e->c->hosts) {
		pin(e);
		return 0;
	}
	return bench_enter_host(bench_host(e->c, e->nr));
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
