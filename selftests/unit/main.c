// SPDX-License-Identifier: GPL-2.0-only
/*
 * Test runner for the protocol core. Runs all tests, or those whose name contains argv[1].
 * DMRING_ROUNDS: number of rounds of the random tests, in per cent.
 * DMRING_STOP: if set, exit at the first failure.
 */
#include <stdio.h>
#include "test.h"

static unsigned int failures;	/* in the current test */
bool test_failed;

void test_fail(const char *file, int line, const char *what)
{
	test_failed = true;
	if (failures++ < 10)
		printf("# %s:%d: %s\n", file, line, what);
	fflush(stdout);
	if (getenv("DMRING_STOP"))
		exit(1);
}

static const struct test *const suites[] = {
	wire_tests, size_tests, call_tests, exchange_tests, exchange_host_tests, retain_tests,
	core_tests, error_tests, view_tests, election_tests, latency_tests, ring_tests, frame_tests,
	burst_tests, ack_tests, auth_tests, lease_tests, mesh_tests, order_tests,
};

static unsigned int each(const char *only, bool run, unsigned int *failed)
{
	const struct test *t;
	unsigned int i, n = 0;

	for (i = 0; i < 2 * ARRAY_SIZE(suites); i++) {
		for (t = suites[i % ARRAY_SIZE(suites)]; t->name; t++) {
			if (t->slow != i / ARRAY_SIZE(suites) || (only && !strstr(t->name, only)))
				continue;
			n++;
			if (!run)
				continue;
			failures = 0;
			test_failed = false;
			t->run();
			*failed += !!failures;
			printf("%sok %u %s\n", failures ? "not " : "", n, t->name);
			fflush(stdout);
		}
	}
	return n;
}

int main(int argc, char **argv)
{
	const char *only = argc > 1 ? argv[1] : NULL;
	unsigned int failed = 0, n;

	printf("KTAP version 1\n1..%u\n", each(only, false, &failed));
	n = each(only, true, &failed);
	printf("# Totals: pass:%u fail:%u xfail:0 xpass:0 skip:0 error:0\n", n - failed, failed);
	return failed || !n;
}
