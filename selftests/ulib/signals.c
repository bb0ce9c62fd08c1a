// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Tests that every thread that the library starts, directly or through liburcu, blocks all signals.
 * Each test runs in a new process, because liburcu starts its helper only once.
 *
 *	main thread: uses the library --> then blocks SIGTERM --> kill(SIGTERM) --> sigwait()
 */
#include <glob.h>

#include <dmring_table.h>
#include "../lib/fixture.h"

uint32_t test_scope = DMRING_PROCESS;

/*
 * The signals that the thread with this /proc status file blocks, a bit for each. A new thread
 * blocks everything until it has started, so wait until another thread sleeps.
 */
static unsigned long long blocked_by(const char *path)
{
	unsigned long long mask = 0;
	char line[256], state = 0;
	int tid = 0, ms;
	FILE *f;

	for (ms = 0; ms < 6 * WAIT_MS && state != 'S' && tid != getpid(); ms++) {
		usleep(1000);
		f = fopen(path, "r");
		while (f && fgets(line, sizeof(line), f))
			if (sscanf(line, "State: %c", &state) != 1 &&
			    sscanf(line, "Pid: %d", &tid) != 1 &&
			    sscanf(line, "SigBlk: %llx", &mask) == 1)
				break;
		if (f)
			fclose(f);
	}
	return mask;
}

/* The signals that every thread of the process blocks */
static unsigned long long blocked_by_all(size_t *threads)
{
	unsigned long long mask = ~0ULL;
	glob_t tasks = { };
	size_t i;

	glob("/proc/self/task/*/status", 0, NULL, &tasks);
	for (i = 0; i < tasks.gl_pathc; i++)
		mask &= blocked_by(tasks.gl_pathv[i]);
	*threads = tasks.gl_pathc;
	globfree(&tasks);
	return mask;
}

/* The test may have inherited blocked signals. */
static void __attribute__((constructor)) unblock_all(void)
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

/* The test must have started at least @least threads. */
static void check_threads(size_t least)
{
	const char *self = "/proc/thread-self/status";
	size_t threads;
	sigset_t all;
	int got = 0;

	/* the caller's own mask is unchanged */
	CHECK(!blocked_by(self));
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	CHECK(!(blocked_by(self) & ~blocked_by_all(&threads)));
	CHECK(threads > least);
	kill(getpid(), SIGTERM);
	CHECK(!sigwait(&all, &got) && got == SIGTERM);
}

TEST(liburcu_helper_takes_no_signals)
{
	join("r");
	check_threads(1);
}

static void ignore(struct dmring *r, const struct dmring_msg *m, void *arg)
{
}

TEST(dispatch_thread_takes_no_signals)
{
	CHECK(!dmring_dispatch_start(join("r"), ignore, NULL));
	check_threads(2);
}

TEST(threads_of_a_table_take_no_signals)
{
	struct dmring_table_opts o = {
		.size = sizeof(o), .flags = DMRING_TABLE_CREATE, .scope = DMRING_PROCESS,
	};
	struct dmring_table *t;

	CHECK(!dmring_table_open(&t, "t", &o, 6 * WAIT_MS));
	check_threads(2);
}

TEST_HARNESS_MAIN
