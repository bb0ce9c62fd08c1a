// SPDX-License-Identifier: GPL-2.0-or-later
/* Queue depths and addresses for the alternatives */
#include <stdio.h>
#include <sys/param.h>

#include "peer.h"

#define QUEUE_BYTES	(8 << 20)

int peer_depth(const struct bench_case *c, int most)
{
	return MIN(QUEUE_BYTES / (int)c->size, most);
}

const char *peer_address(const struct bench_case *c, int nr)
{
	static char address[24];

	if (!c->hosts)
		return "127.0.0.1";
	snprintf(address, sizeof(address), BENCH_ADDRESS, bench_host(c, nr));
	return address;
}

const char *peer_url(const struct bench_case *c, int nr, bool tcp)
{
	static char url[64];

	if (tcp)
		snprintf(url, sizeof(url), "tcp://%s:%d", peer_address(c, nr), PEER_PORT + nr);
	else
		snprintf(url, sizeof(url), "ipc://" PEER_DIR "/end-%d", nr);
	return url;
}
