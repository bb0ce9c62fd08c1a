// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A distributed lock with a lease and a fencing token
 *
 * Three workers compete for the lock. Each dies while holding it, and the next one takes over.
 *
 *   ringctl ring add locks order safe && lock locks
 */
#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <dmring_table.h>

#define STEP_US	10000

/* Exit if a call has failed. Some errors have no message beyond their errno. */
static void check(long long ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

/* One step of the guarded work. It must not begin unless the lock will outlast it. */
static void step(struct dmring_table *t, long long token)
{
	long long until = dmring_table_lock_until(t, "lock", 4, token);
	struct timespec now;

	check(until);
	clock_gettime(CLOCK_BOOTTIME, &now);
	if (now.tv_sec * 1000000000LL + now.tv_nsec + STEP_US * 1000LL > until)
		errx(1, "the lock is about to be lost");

	usleep(STEP_US);
}

static void work(const char *ring, int worker)
{
	struct dmring_table_opts opts = { .size = sizeof(opts), .flags = DMRING_TABLE_MEMORY };
	struct dmring_table *t;
	long long token;

	check(dmring_table_open(&t, ring, &opts, 30000));
	token = dmring_table_lock(t, "lock", 4, "", 0, -1);
	check(token);

	/* Pass the fencing token to the guarded resource, which must reject lower tokens. */
	dprintf(STDOUT_FILENO, "worker %d has the lock, token %lld\n", worker, token);
	for (int i = 0; i < 10; i++)
		step(t, token);

	/* A write to the table needs no check: it fails with -ENOLCK if the lock is lost. */
	check(dmring_table_put(t, "done", 4, "yes", 3, 30000));

	/* A worker that stays alive unlocks with dmring_table_del_if(t, "lock", 4, token, -1). */
	dprintf(STDOUT_FILENO, "worker %d dies\n", worker);
	raise(SIGKILL);
}

int main(int argc, char **argv)
{
	int status, killed = 0;

	for (int worker = 1; worker <= 3; worker++) {
		pid_t pid = fork();

		if (pid < 0)
			err(1, "cannot start worker %d", worker);
		if (!pid)
			work(argc > 1 ? argv[1] : "locks", worker);
	}

	/* A worker that has exited instead has printed its error. */
	while (wait(&status) > 0)
		killed += WIFSIGNALED(status);
	return killed != 3;
}
