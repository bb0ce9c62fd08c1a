/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the thread of a cache */
#ifndef DMRING_CACHE_WORKER_H
#define DMRING_CACHE_WORKER_H

#include "cache.h"

/* These two return at once, with 0 or -ENOMEM. Begin an attempt to connect, unless one runs. */
int dmring_worker_connect(struct local *l);
/* Queue an invalidation, whose number is then l->outbox.started. */
int dmring_worker_send(struct local *l, const struct tag *tag);

/* The cache is closed. Wait until the thread has ended; this releases the lock. */
void dmring_worker_stop(struct local *l);

#endif /* DMRING_CACHE_WORKER_H */
