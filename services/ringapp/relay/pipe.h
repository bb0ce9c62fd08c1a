/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pipes: the copying of bytes between a socket and a relay */
#ifndef RINGAPP_RELAY_PIPE_H
#define RINGAPP_RELAY_PIPE_H

#include "bypass.h"

#define PIPE_DRAIN_S	2	/* at shutdown; nobody knows when a pipe would end by itself */

/**
 * struct pipe - zero it before pipe_start()
 * @relay: the other end
 * @wire: this end
 * @bypasses: carry bulk data instead of @relay
 * @closed: both are closed, and the owner may free the pipe. @reason is for the log, or NULL
 * @held: bytes from @relay that are not yet returned as credit
 * @check: looks for a reset while @wire is not being read
 * @shut: the end of @relay was passed on
 */
struct pipe {
	struct relay relay;
	struct wire *wire;
	struct bypasses bypasses;
	void (*closed)(struct pipe *p, const char *reason);
	size_t held;
	struct ev_timer check;
	bool shut;
};

/* Takes over @w with its unconsumed input, and attaches to the exchange @id. */
void pipe_start(struct pipe *p, struct wire *w, struct trunk *t, __u64 id,
		void (*closed)(struct pipe *p, const char *reason));

/* Resets both ends, and calls p->closed. */
void pipe_reset(struct pipe *p, const char *reason);

#endif /* RINGAPP_RELAY_PIPE_H */
