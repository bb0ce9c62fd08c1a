// SPDX-License-Identifier: GPL-2.0-only
/*
 * KCOV traces. A task can own only one, so there are three:
 *
 *	parent		owns the remote trace, which the rings' threads write to; only waits
 *	  fuzzer	owns the trace of its system calls; its rings inherit the remote handle
 *	    child	of a step "fork"; the first child that asks owns the third trace
 *
 * Code that runs in a softirq or a workqueue is not traced.
 */
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>
#include <linux/kcov.h>

#include "selftests/lib/rig.h"
#include "run.h"

#define TRACE_WORDS	(1UL << 19)
#define COUNTERS	(1U << 15)	/* several times the module's basic blocks */

enum { TRACE_THREADS, TRACE_FUZZER, TRACE_CHILD, TRACES };

static struct {
	int fd;
	uint64_t *words;	/* the number of addresses, then the addresses */
} traces[TRACES];

/* Only libFuzzer reads them. Without "used", the compiler removes the stores. */
static uint8_t counters[COUNTERS] __attribute__((used, section("__libfuzzer_extra_counters")));
static uint64_t addresses[COUNTERS];	/* a hash table with the same indexes */
static unsigned int address_count;
static FILE *address_log;

static void open_trace(int i)
{
	traces[i].fd = open("/sys/kernel/debug/kcov", O_RDWR | O_CLOEXEC);
	if (traces[i].fd < 0 || ioctl(traces[i].fd, KCOV_INIT_TRACE, TRACE_WORDS))
		err(EXIT_FAILURE, "cannot open KCOV; the fuzzer needs the debug kernel");
	traces[i].words = mmap(NULL, TRACE_WORDS * sizeof(uint64_t), PROT_READ | PROT_WRITE,
			       MAP_SHARED, traces[i].fd, 0);
	if (traces[i].words == MAP_FAILED)
		err(EXIT_FAILURE, "cannot map a KCOV trace");
}

static void trace_child(void)
{
	ioctl(traces[TRACE_CHILD].fd, KCOV_ENABLE, KCOV_TRACE_PC);
}

void kcov_start(FILE *log)
{
	struct kcov_remote_arg remote = {
		.trace_mode = KCOV_TRACE_PC, .area_size = TRACE_WORDS / 8,
		.common_handle = kcov_remote_handle(KCOV_SUBSYSTEM_COMMON, getpid()),
	};
	pid_t pid;
	int i;

	address_log = log;
	for (i = 0; i < TRACES; i++)
		open_trace(i);
	if (ioctl(traces[TRACE_THREADS].fd, KCOV_REMOTE_ENABLE, &remote))
		err(EXIT_FAILURE, "cannot trace the rings' threads");
	pid = fork();
	if (pid)
		exit(pid < 0 ? EXIT_FAILURE : rig_wait(pid));
	if (ioctl(traces[TRACE_FUZZER].fd, KCOV_ENABLE, KCOV_TRACE_PC))
		err(EXIT_FAILURE, "cannot trace system calls");
	pthread_atfork(NULL, NULL, trace_child);
}

/* Only presence counts. Hit counts depend on the timing of threads, and would flood the corpus. */
static void count(uint64_t address)
{
	unsigned int i = address / 4 % COUNTERS;

	while (addresses[i] && addresses[i] != address)
		i = (i + 1) % COUNTERS;
	if (!addresses[i]) {
		if (++address_count == COUNTERS)
			errx(EXIT_FAILURE, "the module has outgrown COUNTERS in " __FILE__);
		addresses[i] = address;
		fprintf(address_log, "%llx\n", (unsigned long long)address);
	}
	counters[i] = 1;
}

void kcov_collect(void)
{
	uint64_t i, traced;
	int t;

	for (t = 0; t < TRACES; t++) {
		traced = __atomic_load_n(&traces[t].words[0], __ATOMIC_RELAXED);
		for (i = 1; i <= traced && i < TRACE_WORDS; i++)
			if (traces[t].words[i])
				count(traces[t].words[i]);
		__atomic_store_n(&traces[t].words[0], 0, __ATOMIC_RELAXED);
	}
	fflush(address_log);
}
