// SPDX-License-Identifier: GPL-2.0-only
/*
 * Command line of the workload program, which generates and checks the load of the multi-host
 * tests. The status is 1 if a verb has found a fault, and 2 for a wrong command line.
 *
 *	workload VERB [OPTIONS] OPERAND…
 */
#include <getopt.h>

#include "workload.h"

struct options opt = {
	.plant = "", .count = 1000, .min_len = 1, .seed = 1, .parts = 1, .in_flight = 16,
	.out_size = RPC_SPACE,
};

static const struct verb {
	const char *name;
	int (*run)(void);
	int operands;		/* at least */
	uint32_t max_len;	/* the default of -l */
} verbs[] = {
	{ "send", verb_send, 1, 4096 },			/* send.c */
	{ "recv", verb_recv, 1, 4096 },			/* recv.c */
	{ "publish", verb_publish, 2, 3000 },		/* topics.c */
	{ "subscribe", verb_subscribe, 1, 3000 },
	{ "converse", verb_converse, 1, 1000 },		/* converse.c */
	{ "storm", verb_storm, 1, 4096 },		/* storm.c */
	{ "serve", verb_serve, 2, 200 },		/* server.c */
	{ "hold", verb_hold, 2, 200 },
	{ "ask", verb_ask, 2, 200 },			/* ask.c */
	{ "round", verb_round, 3, 200 },
	{ "job", verb_job, 2, 200 },
	{ "lazy", verb_lazy, 2, 200 },
	{ "call", verb_call, 2, 200 },			/* call.c */
	{ "long", verb_long, 2, 200 },
	{ "opens", verb_opens, 2, 200 },
	{ "enters", verb_enters, 2, 200 },
	{ "call-storm", verb_call_storm, 2, 200 },	/* call-storm.c */
	{ "mix", verb_mix, 2, 600 },			/* mix.c */
	{ "look", verb_look, 3, 200 },			/* anonymity.c */
	{ "see", verb_see, 3, 200 },
	{ "tell", verb_tell, 2, 200 },
	{ "status", verb_status, 1, 200 },		/* status.c */
	{ "statuses", verb_statuses, 1, 200 },
	{ }
};

static uint32_t *const numbers[128] = {
	['s'] = &opt.id, ['c'] = &opt.count, ['m'] = &opt.min_len, ['l'] = &opt.max_len,
	['r'] = &opt.seed, ['t'] = &opt.seconds, ['u'] = &opt.delay_us, ['U'] = &opt.read_delay_us,
	['b'] = &opt.blocked_ms, ['k'] = &opt.parts, ['n'] = &opt.interval, ['f'] = &opt.in_flight,
	['O'] = &opt.out_size, ['R'] = &opt.rate, ['T'] = &opt.topics,
};

static bool *const switches[128] = {
	['p'] = &opt.prefix, ['j'] = &opt.late, ['e'] = &opt.events, ['i'] = &opt.identify,
	['v'] = &opt.verbose, ['w'] = &opt.unwilling, ['o'] = &opt.own, ['x'] = &opt.remote,
	['S'] = &opt.total_order,
};

static bool parse_options(int argc, char **argv)
{
	static const struct option plant[] = { { "plant", required_argument, NULL, 'P' }, { } };
	static const char letters[] = "g:s:c:m:l:r:t:u:U:b:k:n:f:O:R:T:pjeivwoxS";
	int c;

	while ((c = getopt_long(argc, argv, letters, plant, NULL)) != -1) {
		if (c == 'P')
			opt.plant = optarg;
		else if (c == 'g')
			opt.gate = optarg;
		else if (numbers[c])
			*numbers[c] = strtoul(optarg, NULL, 0);
		else if (switches[c])
			*switches[c] = true;
		else
			return false;
	}
	return opt.count && opt.parts && opt.min_len <= opt.max_len &&
	       opt.max_len <= DMRING_MSG_MAX - TRAFFIC_MIN;
}

int main(int argc, char **argv)
{
	const struct verb *verb = verbs;

	while (verb->name && (argc < 2 || strcmp(verb->name, argv[1])))
		verb++;
	opt.max_len = verb->max_len;
	opt.seconds = 60 * slower();
	if (!verb->name || !parse_options(argc - 1, argv + 1) ||
	    argc - 1 - optind < verb->operands) {
		fputs("Usage: workload VERB [OPTIONS] OPERAND...\n", stderr);
		return 2;
	}
	opt.operands = argv + 1 + optind;
	opt.ring = opt.operands[0];
	opt.name = opt.operands[1];
	process_init();
	return verb->run() ?: faults() > 0;
}
