/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the descriptor of dmring_read_fd() */
#ifndef DMRING_CONNECTION_READ_FD_H
#define DMRING_CONNECTION_READ_FD_H

#include "connection.h"
#include "wake.h"

/* Does the ring itself wake the program's event loop? */
static inline bool is_member_polled(const struct connection *c)
{
	return c->read_fd.member_fd >= 0;
}

/* Create the set; dmring_fd() must exist. After fork(), this replaces the parent's. 0 or -errno. */
int dmring_conn_open_read_fd(struct connection *c);
void dmring_conn_close_read_fd(struct connection *c);
/*
 * There was nothing to read. Ask the ring for a wake-up if that is possible now, and return
 * is_member_polled(). After true, the caller must look for records once more.
 */
bool dmring_conn_poll_member(struct connection *c);
/* The background thread has to take over afterwards. */
void dmring_conn_unpoll_member(struct connection *c);

/* If the ring wakes the event loop itself, end that, and let the background thread take over. */
static inline void hand_member_to_background(struct connection *c)
{
	if (!is_member_polled(c))
		return;

	dmring_conn_unpoll_member(c);
	dmring_conn_wake(c, &c->background.waiter);
}

#endif /* DMRING_CONNECTION_READ_FD_H */
