/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Bypasses: TCP connections that carry one direction of a relay during a bulk transfer */
#ifndef RINGAPP_RELAY_BYPASS_H
#define RINGAPP_RELAY_BYPASS_H

#include "socket/wire.h"
#include "relay.h"

struct bypass;

/**
 * struct bypasses - those of one relay. Set the first two fields, and zero the rest.
 * @relay: carries the data before and after a bypass
 * @local: the source of @out and the sink of @in. It is woken when anything changes
 * @error: a static string, once data may be lost. The owner must then reset the relay
 * @out: or NULL, like @in
 * @in: for the other end's @out
 * @bulk: bytes of large reads since the last @out
 */
struct bypasses {
	struct relay *relay;
	struct wire *local;
	const char *error;
	struct bypass *out;
	struct bypass *in;
	size_t bulk;
};

/* Call it whenever @local has run and @sent bytes went to the relay. */
void bypass_run(struct bypasses *all, size_t sent);

/* Must the owner keep its data and its end off the relay? */
bool bypass_is_carrying(const struct bypasses *all);

/* Handles FRAME_BYPASS, FRAME_SWITCH, FRAME_RESUME and FRAME_BROKEN. */
void bypass_take(struct bypasses *all, const struct frame *f);

/* Discards the data in flight. */
void bypass_close_all(struct bypasses *all);

#endif /* RINGAPP_RELAY_BYPASS_H */
