// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The proxy role, for work that one process on each host must do
 *
 *   loadavg RING   print the load average of every host, once a second
 *
 * Start several copies on each host of a network ring. Every copy prints the reports of all hosts,
 * but only the proxy of a host sends that host's report. Kill the proxy, and the kernel elects
 * another copy. The copies need no lock file and no master process.
 *
 * Any member can be the proxy, and a new member does not displace it. So give this program a ring
 * of its own, or let the ring's other programs connect with DMRING_UNWILLING.
 */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>
#include <dmring.h>

#define PERIOD_MS 1000

/* Exit if a call has failed. Some errors have no message beyond their errno. */
static void check(long long ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

static long long now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static void send_report(struct dmring *ring)
{
	struct utsname host;
	char text[160];
	double load;
	int len, ret;

	if (uname(&host))
		err(1, "cannot read the host's name");
	if (getloadavg(&load, 1) != 1)
		errx(1, "cannot read the load average");
	len = snprintf(text, sizeof(text), "%s: load %.2f, reported by process %d",
		       host.nodename, load, getpid());

	/* After a full ring or a network cut, the next report replaces this one. */
	ret = dmring_send(ring, text, len);
	if (ret == -EAGAIN || ret == -ECONNRESET)
		warnx("skipped a report: %s", dmring_strerror(ret));
	else
		check(ret);
}

static void print_next(struct dmring *ring, int timeout_ms)
{
	const struct dmring_msg *m;
	int ret = dmring_next(ring, &m, timeout_ms);

	/* A gap needs no action either, because newer reports follow. */
	if (ret == -ETIMEDOUT || ret == -EOVERFLOW)
		return;
	check(ret);

	if (dprintf(STDOUT_FILENO, "%.*s\n", (int)m->len, (const char *)m->data) < 0)
		err(1, "cannot write to stdout");
}

int main(int argc, char **argv)
{
	struct dmring *ring;

	if (argc != 2)
		errx(2, "usage: loadavg RING");

	/* The highest weight wins elections against observers, such as "ringctl recv". */
	check(dmring_connect(&ring, argv[1], NULL, 0));
	check(dmring_ballot(ring, 1, DMRING_WEIGHT_MAX));

	for (;;) {
		long long end = now_ms() + PERIOD_MS;

		/* The role can move at any time, so ask before each piece of work. */
		if (dmring_in_office(ring))
			send_report(ring);

		for (long long left = PERIOD_MS; left > 0; left = end - now_ms())
			print_next(ring, left);
	}
}
