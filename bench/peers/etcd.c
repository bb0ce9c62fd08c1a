// SPDX-License-Identifier: GPL-2.0-or-later
/* etcd, through the minimal client of store-bench. Each end uses the server on its own host. */
#include "../store/store.h"
#include "peer.h"

static int client_open(struct bench_end *e)
{
	etcd_open(bench_address(e->c, e->nr));
	etcd_write(bench_key(e), bench_value(e->c), e->c->size);
	return 0;
}

static int client_send(struct bench_end *e, const void *data, size_t len)
{
	if (e->c->shape == BENCH_COMMITS) {
		etcd_write(bench_key(e), data, len);
		return 0;
	}

	data = etcd_read(bench_key(e), &len);
	return bench_check_value(e->c, data, len);
}

const struct bench_transport bench_etcd = {
	.name = "etcd",
	.shapes = BENCH_STORE,
	.traits = BENCH_NETWORK,
	.most = ETCD_VALUE_MAX,
	.servers = "etcd",
	.open = client_open,
	.send = client_send,
};
