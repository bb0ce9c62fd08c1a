/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Scheduling of link tests
 *
 * Reports travel as UDP datagrams, and the kernel's links are TCP connections, possibly inside a
 * tunnel. A firewall or a small MTU can break one and not the other. A host is therefore admitted
 * only after it and each host of the view have probed each other. Hosts of the view probe each
 * other only after a link has gone down.
 */
#ifndef RINGD_CORE_PROBE_H
#define RINGD_CORE_PROBE_H

#include "coordinator.h"

/* Starts the probes that are due. Returns when to call it again (ns). */
u64 probe_run(struct coordinator *c);

/* The probe of the host at index @i has ended. */
void probe_done(struct coordinator *c, u16 i, enum probe_result result);

/* Lists the results in this host's report @r. Returns true if the list changed. */
bool probe_list(const struct coordinator *c, struct report *r);

/* Do the reports have the same results? */
bool probe_same(const struct report *a, const struct report *b);

#endif /* RINGD_CORE_PROBE_H */
