/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: how many requests a fast server takes in advance */
#ifndef DMRING_CONNECTION_PREFETCH_H
#define DMRING_CONNECTION_PREFETCH_H

#include "connection.h"

/* Was the next private record there when the program read the last one? */
static inline bool has_more_work(struct connection *c)
{
	return c->kernel && (c->kernel->cur.out != c->kernel->out_tail ||
			     c->inbox.items.next != c->inbox.items.prev);
}

/* The program is reading a call, and has_more_work() is true or was for the previous one. */
void dmring_prefetch_measure(struct connection *c);
/* For the background thread: at c->prefetch.expires if the count is set, and after a surplus. */
void dmring_prefetch_review(struct connection *c);

#endif /* DMRING_CONNECTION_PREFETCH_H */
