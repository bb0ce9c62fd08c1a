// SPDX-License-Identifier: GPL-2.0-or-later
/* dmring-bench: command line */
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "bench.h"

/* seqpacket comes first, because it is the baseline. */
const struct bench_transport *const bench_transports[] = {
	&bench_seqpacket,
	&bench_seqpacket_mmsg,
	&bench_dmring,
	&bench_dmring_send,
	&bench_dmring_poll,
	&bench_dmring_call,
	NULL
};

struct bench_options bench_opts = {
	.ring = "bench",
	.shape = -1,
	.repeat = 3,
	.scale = 100,
	.members = 1000,
	.seconds = 5,
};

static const struct command {
	const char *name;
	int (*run)(void);
} commands[] = {
	{ "measure", bench_measure },
	{ "idle", bench_idle },
	{ "memory", bench_memory },
	{ "hosts", bench_hosts },
};

static void help(FILE *to)
{
	const struct bench_transport *const *t;

	fputs("usage: dmring-bench [OPTION]... measure | idle | memory | hosts\n"
	      "\n"
	      "  measure   round trip, requests, stream and fan-out on each transport\n"
	      "  idle      check that a ring without traffic uses no CPU\n"
	      "  memory    memory per member\n"
	      "  hosts     cost of a message when several hosts send to all\n"
	      "\n"
	      "  -r NAME   the ring, created with \"slow block\" (default bench)\n"
	      "  -i        time is instructions: needs a guest with one CPU and icount, shift 0\n"
	      "  -o FILE   write the results as JSON\n"
	      "  -t NAMES  measure: only these transports, comma-separated:", to);
	for (t = bench_transports; *t; t++)
		fprintf(to, " %s", (*t)->name);
	fputs("\n"
	      "  -s BYTES  measure: only messages of this size\n"
	      "  -k SHAPE  measure: only roundtrip, requests or stream\n"
	      "  -c N      measure: only with N receivers\n"
	      "  -n N      measure: number of runs; the median is used (default 3)\n"
	      "  -x PERC   measure: length of a case, in percent (default 100)\n"
	      "  -R        measure: between the hosts bench-1, bench-2, … of bench/guest\n"
	      "  -m N      memory: members (default 1000)\n"
	      "  -H NAMES  hosts: network namespaces with the ring, as node 1, 2, …;\n"
	      "            -r may name several rings\n"
	      "  -w SEC    idle: how long to watch (default 5)\n", to);
}

static int shape(const char *text)
{
	if (!strcmp(text, "roundtrip"))
		bench_opts.shape = BENCH_ROUNDTRIP;
	else if (!strcmp(text, "requests"))
		bench_opts.shape = BENCH_REQUESTS;
	else if (!strcmp(text, "stream"))
		bench_opts.shape = BENCH_STREAM;
	else
		return bench_fail(EINVAL, "'%s'", text);
	return 0;
}

static int option(int c)
{
	switch (c) {
	case 'r':
		bench_opts.ring = optarg;
		return 0;
	case 'i':
		bench_opts.icount = true;
		return 0;
	case 'o':
		bench_opts.json = optarg;
		return 0;
	case 't':
		bench_opts.transports = optarg;
		return 0;
	case 's':
		return bench_number(optarg, &bench_opts.size);
	case 'c':
		return bench_number(optarg, &bench_opts.receivers);
	case 'k':
		return shape(optarg);
	case 'n':
		return bench_number(optarg, &bench_opts.repeat);
	case 'x':
		return bench_number(optarg, &bench_opts.scale);
	case 'R':
		bench_opts.remote = true;
		return 0;
	case 'm':
		return bench_number(optarg, &bench_opts.members);
	case 'H':
		bench_opts.netns = optarg;
		return 0;
	case 'w':
		return bench_number(optarg, &bench_opts.seconds);
	}
	return -EINVAL;
}

int main(int argc, char **argv)
{
	size_t i;
	int c;

	while ((c = getopt(argc, argv, "r:io:t:s:k:c:n:x:Rm:w:H:h")) != -1) {
		if (c == 'h') {
			help(stdout);
			return bench_finish(0);
		}
		if (option(c)) {
			help(stderr);
			return 2;
		}
	}
	for (i = 0; i < ARRAY_SIZE(commands) && optind == argc - 1; i++)
		if (!strcmp(argv[optind], commands[i].name))
			return bench_finish(commands[i].run());
	help(stderr);
	return 2;
}
