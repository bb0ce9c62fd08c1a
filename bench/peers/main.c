// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * dmring-compare: the program that bench/compare runs in a guest. It is separate from
 * dmring-bench because it links the libraries of all alternatives. Each pass runs every case once
 * on every transport, so a temporary slowdown affects one run of many cells, but no median.
 */
#include <errno.h>
#include <malloc.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <json-c/json.h>

#include "peer.h"

#define CELLS_MAX	1024
#define HEAP_KEPT	(16 << 20)

static const struct bench_transport *const transports[] = {
	&bench_dmring, &bench_dmring_send, &bench_dmring_poll, &bench_dmring_call, &bench_seqpacket,
	&bench_seqpacket_mmsg, &bench_zeromq_ipc, &bench_zeromq_tcp, &bench_iceoryx,
	&bench_iceoryx_spin, &bench_tipc, &bench_redis, &bench_nats, &bench_tcp_relay,
	&bench_zeromq_call, &bench_tipc_call, &bench_nats_call,
};

struct bench_options bench_opts = { .repeat = 5 };

static unsigned int run_ms = 200;
static struct bench_cell cells[CELLS_MAX];
static int n_cells;

static int add_cell(struct bench_cell *cell, const char *transport)
{
	size_t i = 0;

	while (strcmp(transports[i]->name, transport))
		if (++i == ARRAY_SIZE(transports))
			return bench_fail(0, "unknown transport '%s'", transport);
	if (n_cells == CELLS_MAX)
		return bench_fail(0, "too many cases");
	cell->c.t = transports[i];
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
		fprintf(stderr, "%s: no selected transport supports this case\n", cell.name);
	return err;
}

/* If one transport fails, the others are still measured. */
static int run_cells(unsigned int nr)
{
	__u64 begin = bench_now();
	struct bench_cell *cell;
	int err = 0;

	for (cell = cells; cell < cells + n_cells; cell++) {
		if (cell->failed || !bench_cell_run(cell, run_ms * 1000000ULL))
			continue;
		cell->failed = true;
		err = bench_fail(0, "%s failed on %s", cell->name, cell->c.t->name);
	}
	fprintf(stderr, "pass %u of %u: %d runs in %.0f s\n", nr, bench_opts.repeat, n_cells,
		(bench_now() - begin) / 1e9);
	return err;
}

static int measure(void)
{
	struct json_object *list = json_object_new_array();
	unsigned int nr;
	int i, err = 0;

	/* otherwise transports that allocate each message would mostly measure page faults */
	if (!mallopt(M_MMAP_THRESHOLD, HEAP_KEPT) || !mallopt(M_TRIM_THRESHOLD, HEAP_KEPT))
		return bench_fail(EINVAL, "mallopt");
	for (nr = 1; nr <= bench_opts.repeat; nr++)
		err = run_cells(nr) ?: err;
	for (i = 0; i < n_cells; i++)
		json_object_array_add(list, bench_cell_json(&cells[i]));
	return bench_write_json(bench_opts.json, list) ?: err;
}

static int option(int c)
{
	switch (c) {
	case 'n':
		return bench_number(optarg, &bench_opts.repeat);
	case 'l':
		return bench_number(optarg, &run_ms);
	case 'o':
		bench_opts.json = optarg;
		return 0;
	}
	return -EINVAL;
}

int main(int argc, char **argv)
{
	int c, err = 0;

	while (!err && (c = getopt(argc, argv, "n:l:o:")) != -1)
		err = option(c);
	if (err || optind == argc || bench_opts.repeat > BENCH_RUNS_MAX) {
		fprintf(stderr, "usage: %s [-n 1..%d] [-l MS] [-o JSON] CASE=TRANSPORT[,...]...\n",
			argv[0], BENCH_RUNS_MAX);
		return 2;
	}
	while (optind < argc)
		if (add_cells(argv[optind++]))
			return 2;
	/* without an output file, the cases are only validated */
	return bench_opts.json && measure();
}
