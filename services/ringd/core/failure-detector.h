/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Failure detection and flap damping. Hosts are given by roster index. */
#ifndef RINGD_CORE_FAILURE_DETECTOR_H
#define RINGD_CORE_FAILURE_DETECTOR_H

#include "coordinator.h"

/* The report interval for host @i (ns). For this host: the shortest interval to any host. */
u64 detector_interval(const struct coordinator *c, u16 i);

/* Declares hosts missing that have been silent for too long. A report clears that state. */
void detector_run(struct coordinator *c);

/* Call when a missing host is heard again. */
void detector_recovered(struct coordinator *c, struct known_host *k);

/* Is any host suspected, but not yet declared missing? */
bool detector_has_suspects(const struct coordinator *c);

enum reachability { HOST_REACHABLE, HOST_UNCERTAIN, HOST_MISSING };

/* The reachability of host @i */
enum reachability detector_state(const struct coordinator *c, u16 i);

/* Host @i is reachable, and has reported. */
bool detector_is_reachable(const struct coordinator *c, u16 i);

/* Lists the missing hosts in this host's report @r. Returns true if the list changed. */
bool detector_list_missing(const struct coordinator *c, struct report *r);

/* Counts a departure for each host of @old that is not in @view. */
void detector_count_departures(struct coordinator *c, const struct dmring_view *old,
			       const struct dmring_view *view);

/* This host sends @k a prepare request; or @k has followed the request of any leader. */
void detector_asked(struct coordinator *c, struct known_host *k);
void detector_answered(struct known_host *k);

/* Has @k ignored these requests for so long that it counts as unreachable? */
bool detector_is_deaf(const struct coordinator *c, const struct known_host *k);

#endif /* RINGD_CORE_FAILURE_DETECTOR_H */
