// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * table-bench: from kill(2) of a lock's holder until one of two waiting processes has the lock
 *
 * A holder also takes a robust mutex, which the kernel releases when its owner dies. If that mutex
 * is already locked, the table lock has two holders.
 */
#include <errno.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "table.h"

#define WAITERS		2
#define SETTLE_US	5000	/* so that a new waiter has gone to sleep */

/* Shared by all processes; @witness protects what follows it */
static struct shared {
	sem_t joined;
	sem_t acquired;
	pthread_mutex_t witness;
	pid_t holder;
	long long token;
	double since;
} *shared;

static void map_shared(void)
{
	pthread_mutexattr_t attr;

	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
		      -1, 0);
	if (shared == MAP_FAILED)
		err(1, "mmap");
	sem_init(&shared->joined, 1, 0);
	sem_init(&shared->acquired, 1, 0);
	pthread_mutexattr_init(&attr);
	pthread_mutexattr_setpshared(&attr, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&attr, PTHREAD_MUTEX_ROBUST);
	pthread_mutex_init(&shared->witness, &attr);
}

static long long lock(struct dmring_table *t)
{
	long long seen = 0, token = -EAGAIN;

	while (token == -EAGAIN) {
		seen = must(dmring_table_wait(t, seen, -1));
		token = dmring_table_put_if(t, "lock", 4, "", 0, DMRING_TABLE_ABSENT,
					    DMRING_TABLE_LEASE, -1);
	}
	return must(token);
}

static void contend(const char *ring)
{
	struct dmring_table *t = open_table(ring);
	long long token;

	sem_post(&shared->joined);
	token = lock(t);
	if (pthread_mutex_trylock(&shared->witness) == EBUSY || token <= shared->token) {
		kill(getppid(), SIGTERM);
		errx(1, "two holders, or a token that did not increase");
	}
	shared->since = now();
	pthread_mutex_consistent(&shared->witness);
	shared->token = token;
	shared->holder = getpid();
	sem_post(&shared->acquired);
	for (;;)
		pause();
}

static void await(sem_t *sem)
{
	struct timespec end = { .tv_sec = time(NULL) + PATIENCE_MS / 1000 };

	if (sem_timedwait(sem, &end))
		err(1, "waiting for a contender");
}

static void add_contender(const char *ring)
{
	pid_t pid = fork();

	if (pid < 0)
		err(1, "fork");
	if (!pid) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		contend(ring);
	}
	await(&shared->joined);
	usleep(SETTLE_US);
}

static double hand_over_ms(void)
{
	pid_t victim = shared->holder;
	double before = now();

	kill(victim, SIGKILL);
	await(&shared->acquired);
	waitpid(victim, NULL, 0);
	return (shared->since - before) / 1e6;
}

static int compare(const void *a, const void *b)
{
	return (*(double *)a > *(double *)b) - (*(double *)a < *(double *)b);
}

void bench_lock(const char *ring, int kills)
{
	double *ms = must_calloc(kills, sizeof(*ms));

	map_shared();
	for (int i = 0; i < WAITERS; i++)
		add_contender(ring);
	await(&shared->acquired);
	for (int i = 0; i < kills; i++) {
		add_contender(ring);
		ms[i] = hand_over_ms();
	}
	qsort(ms, kills, sizeof(*ms), compare);
	printf("lock: %d kills, never two holders; p50 %.2f ms, p99 %.2f ms, max %.2f ms\n", kills,
	       ms[kills / 2], ms[kills * 99 / 100], ms[kills - 1]);
	free(ms);
}
