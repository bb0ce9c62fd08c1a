// SPDX-License-Identifier: GPL-2.0-only
/* The workload's processes: faults, clocks, random numbers and children */
#include <fcntl.h>
#include <sched.h>
#include <stdarg.h>
#include <sys/prctl.h>

#include "../../lib/random.h"
#include "common/util/nanoseconds.h"
#include "workload.h"

#define FAULTS_PRINTED	20

volatile sig_atomic_t terminating;
static uint32_t *fault_count;	/* shared, so that a fault outlives a process that is killed */
static uint64_t random_state;

void process_init(void)
{
	/* Each line is one write, so lines of several processes do not mix and survive a kill. */
	setlinebuf(stdout);
	fault_count = rig_shared(sizeof(*fault_count));
	random_state = opt.seed;
}

static void on_sigterm(int sig)
{
	terminating = sig;
}

void catch_sigterm(void)
{
	const struct sigaction action = { .sa_handler = on_sigterm };

	sigaction(SIGTERM, &action, NULL);
}

void fault(const char *fmt, ...)
{
	char text[512];
	va_list args;

	if (shared_add(fault_count, 1) >= FAULTS_PRINTED)
		return;
	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	printf("fault: %s\n", text);
}

uint32_t faults(void)
{
	return shared_load(fault_count);
}

int check(int ret, const char *what)
{
	if (ret < 0)
		fail("cannot %s: %s: %s", what, dmring_strerror(ret), dmring_why());
	return ret;
}

uint64_t unix_ms(void)
{
	return ns_now(CLOCK_REALTIME) / NS_PER_MS;
}

uint32_t random_below(uint32_t limit)
{
	return next_random(&random_state) % limit;
}

bool gate_is_open(const char *suffix)
{
	char path[256];

	snprintf(path, sizeof(path), "%s.%s", opt.gate, suffix);
	return !access(path, F_OK);
}

void enter_host(unsigned int host)
{
	char path[32];
	int fd;

	snprintf(path, sizeof(path), "/run/netns/h%u", host);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || setns(fd, CLONE_NEWNET))
		fail("cannot enter %s: %m", path);
	close(fd);
}

pid_t spawn_on(unsigned int host, void (*fn)(unsigned int arg), unsigned int arg)
{
	uint64_t seed = next_random(&random_state);
	pid_t pid = fork();

	if (pid < 0)
		fail("cannot fork: %m");
	if (pid)
		return pid;
	random_state = seed;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	enter_host(host);
	fn(arg);
	_exit(0);
}
