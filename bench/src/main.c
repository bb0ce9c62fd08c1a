// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * dmring-bench, which bench/compare runs. dmring-compare is the same program with the libraries of
 * all alternatives. Each pass runs every case once on every transport, so a temporary slowdown
 * affects one run of many cells, but no median.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench.h"

#define CELLS_MAX	1024
#define HEAP_KEPT	(16 << 20)
#define USAGE		"usage: %s [OPTION]... CASE=TRANSPORT[,TRANSPORT]...\n"			\
	"  -n N        passes (default 1)\n"							\
	"  -l MS       length of a run (default 200)\n"					\
	"  -c N        a run has N messages of each sender instead, and no warm-up\n"		\
	"  -i          keep the processes, and make a further run for each byte on stdin\n"	\
	"  -s ID       count system calls and context switches; ID of raw_syscalls/sys_enter\n"	\
	"  -H ADDRESS  IPv4 address of the next real host, which ssh can log in to\n"		\
	"  -e NR       be this end on a real host\n"

static const struct bench_transport *const transports[] = {
	&bench_connect, &bench_connect_call, &bench_connect_job, &bench_epoll, &bench_epoll_call,
	&bench_dmring, &bench_dmring_batch, &bench_dmring_call,
	&bench_dmring_attach, &bench_reconnect, &bench_table, &bench_cache, &bench_cxx,
	&bench_seqpacket, &bench_tcp, &bench_zeromq, &bench_zeromq_call, &bench_iceoryx,
	&bench_tipc_call, &bench_redis, &bench_nats, &bench_nats_call, &bench_nats_asap,
	&bench_cyclone, &bench_zenoh, &bench_nats_connect, &bench_etcd,
	&bench_redis_gateway, &bench_redis_get,
	&bench_http, &bench_http_events, &bench_table_http, &bench_nginx,
};

static int passes = 1, run_ms = 200, count, tracepoint, remote_end = -1;
static bool on_demand;
static struct bench_cell cells[CELLS_MAX];
static int n_cells, n_hosts;

static const struct bench_transport *find_transport(const char *name)
{
	const struct bench_transport *t;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(transports); i++)
		if (transports[i] && !strcmp(transports[i]->name, name))
			return transports[i];

	for (t = bench_languages; t->name; t++)
		if (!strcmp(t->name, name))
			return t;
	return NULL;
}

static int add_cell(struct bench_cell *cell, const char *transport)
{
	cell->c.t = find_transport(transport);
	if (!cell->c.t)
		return bench_fail(0, "unknown transport '%s'", transport);
	if (n_cells == CELLS_MAX)
		return bench_fail(0, "too many cases");

	cell->c.count = count;
	cell->c.on_demand = on_demand;
	if (bench_cell_possible(cell))
		cells[n_cells++] = *cell;
	return 0;
}

static int add_cells(char *word)
{
	struct bench_cell cell;
	int err = bench_cell_parse(&cell, strsep(&word, "="));
	int before = n_cells;

	while (!err && word)
		err = add_cell(&cell, strsep(&word, ","));
	if (!err && n_cells == before)
		fprintf(stderr, "%s: no selected transport supports this case\n", cell.c.name);
	return err;
}

/* If one transport fails, the others are still measured. */
static int run_cells(void)
{
	struct bench_cell *cell;
	int err = 0;

	for (cell = cells; cell < cells + n_cells; cell++) {
		if (cell->failed || !bench_cell_run(cell, run_ms * 1000000ULL))
			continue;
		cell->failed = true;
		err = bench_fail(0, "%s failed on %s", cell->c.name, cell->c.t->name);
	}
	return err;
}

static int measure(void)
{
	int err = 0;

	/* otherwise transports that allocate each message would mostly measure page faults */
	if (!mallopt(M_MMAP_THRESHOLD, HEAP_KEPT) || !mallopt(M_TRIM_THRESHOLD, HEAP_KEPT))
		return bench_fail(EINVAL, "mallopt");
	if (remote_end >= 0)
		return bench_serve_remote(&cells->c, remote_end);
	if (tracepoint && bench_open_counters(tracepoint))
		return -EPERM;
	while (passes--)
		err = run_cells() ?: err;
	return err;
}

static bool parse_option(int letter)
{
	static int *const numbers[] = {
		['n'] = &passes, ['l'] = &run_ms, ['s'] = &tracepoint, ['e'] = &remote_end,
		['c'] = &count,
	};
	struct in_addr address;
	char *end;

	if (letter == 'i') {
		on_demand = true;
		return true;
	}
	if (letter == 'H' && n_hosts < BENCH_HOSTS_MAX) {
		bench_real_hosts[n_hosts++] = optarg;
		return inet_pton(AF_INET, optarg, &address);
	}
	if (!numbers[letter])
		return false;
	*numbers[letter] = strtol(optarg, &end, 10);
	return end != optarg && !*end && *numbers[letter] >= 0;
}

int main(int argc, char **argv)
{
	int letter;

	do {
		letter = getopt(argc, argv, "n:l:c:is:H:e:");
	} while (letter != -1 && parse_option(letter));
	if (letter != -1 || optind == argc) {
		fprintf(stderr, USAGE, argv[0]);
		return 2;
	}
	while (optind < argc)
		if (add_cells(argv[optind++]))
			return 2;
	return !n_cells || measure();
}
