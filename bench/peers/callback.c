// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Receiving for libraries that call back from their own threads. The sink runs in that thread,
 * because a queue to the main thread would add a wake-up to each message.
 */
#include <pthread.h>

#include "peer.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;

/* The current call of peer_await(); protected by @lock */
static struct {
	__u64 missing;
	bench_sink sink;
	void *arg;
	int err;
} wanted;

void peer_deliver(const void *data, size_t len)
{
	pthread_mutex_lock(&lock);
	while (!wanted.missing)
		pthread_cond_wait(&changed, &lock);

	wanted.err = wanted.sink(wanted.arg, data, len);
	wanted.missing = wanted.err ? 0 : wanted.missing - 1;
	if (!wanted.missing)
		pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&lock);
}

int peer_await(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	int err;

	pthread_mutex_lock(&lock);
	wanted.missing = max;
	wanted.sink = sink;
	wanted.arg = arg;
	pthread_cond_broadcast(&changed);

	while (wanted.missing)
		pthread_cond_wait(&changed, &lock);
	err = wanted.err;
	pthread_mutex_unlock(&lock);
	return err;
}
