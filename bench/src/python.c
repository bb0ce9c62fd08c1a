// SPDX-License-Identifier: GPL-2.0-or-later
/* Transports whose ends are Python programs; see bench/python-end */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "bench.h"
#include "topics.h"

#define SCRIPT	"python-end"

static void exec_python(const struct bench_end *e)
{
	const struct bench_case *c = e->c;
	char size[24], receivers[16], url[64] = "ipc://@bench-python";

	snprintf(size, sizeof(size), "%zu", c->size);
	snprintf(receivers, sizeof(receivers), "%d", e->who == BENCH_SENDER ? c->receivers : 0);
	if (c->hosts > 1)
		snprintf(url, sizeof(url), "tcp://%s:%d", bench_address(c, c->receivers),
			 BENCH_PORT);

	if (setenv("LD_LIBRARY_PATH", "ulib:services/tables/lib", 1) ||
	    setenv("PYTHONPATH", "ulib/python", 1))
		return;
	execl("bench/" SCRIPT, SCRIPT, c->t->name, c->t == &bench_pyzmq ? url : c->ring, size,
	      receivers, c->topics ? bench_topics[0] : "", c->topics ? BENCH_PREFIX : "", NULL);
}

const struct bench_transport bench_dmring_python = {
	.name = "dmring-python",
	.shapes = _BITUL(BENCH_STREAM),
	.traits = BENCH_NETWORK | BENCH_ONE_SENDER | BENCH_ONE_TOPIC,
	.servers = "@(" SCRIPT "|" BENCH_DMRING_SERVERS ")",
	.exec = exec_python,
};

const struct bench_transport bench_pyzmq = {
	.name = "pyzmq",
	.shapes = _BITUL(BENCH_STREAM),
	.traits = BENCH_NETWORK | BENCH_ONE_SENDER | BENCH_ONE_TOPIC,
	.servers = SCRIPT,
	.exec = exec_python,
};
