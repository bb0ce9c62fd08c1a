// SPDX-License-Identifier: GPL-2.0-or-later
/* Background processes for the benchmarks that time an event */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <dmring.h>

#include "members.h"

#define POLL_US	500

pid_t bench_start(void (*fn)(int arg), int arg)
{
	pid_t pid = fork();

	if (pid < 0)
		exit(!!bench_fail(errno, "fork"));
	if (pid)
		return pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	fn(arg);
	exit(0);
}

struct dmring *bench_attach(const char *netns, __u32 flags)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = flags };
	struct dmring *r;
	int err;

	if (netns && bench_enter(netns))
		exit(1);
	err = dmring_attach(&r, bench_opts.ring, &opts);
	if (err)
		exit(!!bench_fail(-err, "%s", dmring_why()));
	return r;
}

static bool poll_until(const __u64 *at, __u64 value, bool equal)
{
	__u64 end = bench_now() + BENCH_PATIENCE_NS;

	while ((get(at) == value) != equal && bench_now() < end)
		usleep(POLL_US);
	return (get(at) == value) == equal;
}

bool bench_await(const __u64 *at, __u64 value)
{
	return poll_until(at, value, true);
}

bool bench_await_any(const __u64 *at)
{
	return poll_until(at, 0, false);
}

int bench_bridged_hosts(char **netns, int most, int *sock)
{
	char *list = bench_opts.netns && bench_opts.bridge ? strdup(bench_opts.netns) : NULL;
	int hosts = list ? bench_list(list, netns, most) : 0;

	if (hosts < 3)
		return bench_fail(EINVAL, "-H must name three or more hosts, and -S their bridge");
	if (bench_enter(bench_opts.bridge))
		return -EINVAL;
	*sock = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return *sock < 0 ? bench_fail(errno, "socket") : hosts;
}
