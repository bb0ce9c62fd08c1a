/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The quorum lease: how a host knows that the other hosts have not excluded it
 *
 * A lap number travels round the ring in the heartbeats from acceptor to connector, where no data
 * delays it. The first host of the view starts the next lap when the last one has returned. Every
 * other host passes on the number that it hears. A host that has prepared a view does neither.
 *
 * When the next lap reaches a host, all hosts have therefore been running in this view at some time
 * after it passed on the last one. Every later view needs the promise of one of them. So that time
 * is *confirmed*: no host had installed a later view by then. Delays and pauses cannot falsify this.
 *
 * The host has a quorum until one lease after that time. Times are nanoseconds of a clock that keeps
 * running during a suspend. Only the link thread accesses a lease.
 */
#ifndef _DMRING_CORE_LEASE_H
#define _DMRING_CORE_LEASE_H

#include "types.h"

#define DMRING_LAP_VERSION	6	/* the first protocol version with laps */
/* Constant, because the hosts may have different leases */
#define DMRING_LAP_INTERVAL	(125 * DMRING_NS_PER_MS)

/**
 * struct dmring_lease - the quorum lease of one host
 * @confirmed: a time, or DMRING_CONFIRMED_*
 * @changes: how often the quorum was lost or regained; odd while there is none
 * @lap: the lap that this host passes on; 0 before the first lap of a view
 * @lap_at: when this host took over @lap
 * @heard: the last lap from the successor
 * @sent: the last lap that was sent to the predecessor
 */
struct dmring_lease {
	u64 confirmed;
	u32 changes;
	u16 lap;
	u64 lap_at;
	u16 heard;
	u16 sent;
};

static inline bool dmring_quorum_is_lost(u32 changes)
{
	return changes & 1;
}

#endif /* _DMRING_CORE_LEASE_H */
