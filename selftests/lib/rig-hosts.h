/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Hosts for C tests: network namespaces on a bridge, which end with the test's process. Host N has
 * the address 10.9.0.N, and its own dmring-host if the test runs on the daemon.
 *
 * All functions return 0 or -errno.
 */
#ifndef SELFTESTS_LIB_RIG_HOSTS_H
#define SELFTESTS_LIB_RIG_HOSTS_H

#include "rig.h"

#define RIG_HOSTS_MAX	8
#define RIG_HOSTS_PORT	7000

/* Creates host @node, from 1, and enters it. */
int rig_host_add(unsigned int node);
int rig_host_enter(unsigned int node);
/* Connects hosts 1 to @count, which have @ring, and returns on host 1 when the ring is closed. */
int rig_hosts_connect(const char *ring, unsigned int count);
/* Creates @count hosts with @ring, and connects them. It chooses the node IDs and the port. */
int rig_hosts_start(const char *ring, unsigned int count, struct rig_conf conf);

/*
 * Makes the next ring's switch harness/wire, with a delay of 1 ms. The test must run at the top of
 * the tree, and end with rig_hosts_wire("stop").
 */
void rig_hosts_use_wire(void);
/* Enters the switch, and runs wire with @arguments. */
int rig_hosts_wire(const char *arguments);

/* Creates a bridge in the caller's namespace, and a device eth0 with @ifindex in each of @netns. */
int rig_bridge_add(const int *netns, unsigned int count, int ifindex);

#endif /* SELFTESTS_LIB_RIG_HOSTS_H */
