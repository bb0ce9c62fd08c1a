// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * table-bench WHAT RING N: one measurement of a table; bench/tables runs them in guests
 */
#include <string.h>

#include "table.h"

static const struct measurement {
	const char *name;
	const char *counts;
	void (*run)(const char *ring, int n);
} measurements[] = {
	{ "get", "ENTRIES", bench_get },
	{ "readers", "THREADS", bench_readers },
	{ "fill", "ENTRIES", bench_fill },
	{ "open", "TIMES", bench_open },
	{ "scan", "ENTRIES", bench_scan },
	{ }
};

int main(int argc, char **argv)
{
	const struct measurement *m;

	for (m = measurements; m->name && argc == 4 && atoi(argv[3]) > 0; m++) {
		if (strcmp(m->name, argv[1]))
			continue;
		m->run(argv[2], atoi(argv[3]));
		return fflush(stdout) ? 1 : 0;
	}
	for (m = measurements; m->name; m++)
		fprintf(stderr, "usage: table-bench %s RING %s\n", m->name, m->counts);
	return 2;
}
