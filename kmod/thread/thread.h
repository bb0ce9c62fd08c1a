/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The ring's kernel thread. Any code can request work through a bit and a wait queue.
 */
#ifndef _DMRING_THREAD_H
#define _DMRING_THREAD_H

#include "ring/member.h"

/* Call once each, without locks. An error sets a message in @extack. Process context. */
int dmring_thread_start(struct dmring_ring *ring, struct netlink_ext_ack *extack);
void dmring_thread_stop(struct dmring_ring *ring);
/*
 * Make the thread apply the peers, or perform a view-change step if @view is not NULL. ring->conf
 * held. Returns 0, or an error with a message in @extack; nothing has changed then.
 */
int dmring_thread_config(struct dmring_ring *ring, const struct dmring_view_request *view,
			 struct netlink_ext_ack *extack);

#endif /* _DMRING_THREAD_H */
