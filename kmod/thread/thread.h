/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Starting, configuring and stopping the ring's kernel thread. Lower layers request work from it
 * with dmring_ring_kick().
 */
#ifndef _DMRING_THREAD_H
#define _DMRING_THREAD_H

#include "ring/member.h"

/* Call each of these once for a ring. Both may sleep. An error sets a message in @extack. */
int dmring_thread_start(struct dmring_ring *ring, struct netlink_ext_ack *extack);
void dmring_thread_stop(struct dmring_ring *ring);
/*
 * Make the thread apply the ring's configuration, or perform a step of a view change if @view is
 * not NULL, and wait for it. Returns 0, or an error with a message in @extack; nothing has changed
 * then.
 */
int dmring_thread_config(struct dmring_ring *ring, const struct dmring_view_request *view,
			 struct netlink_ext_ack *extack);

/* Measure the links with peer @node, under ring->conf. It does not wait for the thread. */
void dmring_thread_link_stats(struct dmring_ring *ring, u32 node, struct dmring_link_stats *stats);

#endif /* _DMRING_THREAD_H */
