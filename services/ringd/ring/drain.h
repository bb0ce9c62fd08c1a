/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Draining: a host leaves its ring only after the other hosts have received its messages */
#ifndef RINGD_RING_DRAIN_H
#define RINGD_RING_DRAIN_H

#include "core/coordinator.h"

/**
 * struct drain - progress of a drain; initially all zeros
 * @since: when the host was asked to leave (ns), else 0
 * @polled_at: when drain_is_done() was last called (ns)
 * @sending: for how long members have been able to send during the drain (ns)
 * @view: number of the view that @sent refers to
 * @sent: how many of this host's messages the other hosts must have
 * @more: at the last call, further messages had to enter the log
 */
struct drain {
	u64 since;
	u64 polled_at;
	u64 sending;
	u32 view;
	u64 sent;
	bool more;
};

/* Starts the drain. Further calls have no effect. */
void drain_begin(struct drain *d, u64 now);

/* The drain has started, but the coordinator has not announced the departure yet. */
bool drain_waits(const struct drain *d, const struct coordinator *c);

/* May the host leave now? Call while drain_waits(), after @c has polled the kernel. */
bool drain_is_done(struct drain *d, const struct coordinator *c);

#endif /* RINGD_RING_DRAIN_H */
