/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and helpers shared by all parts of ringd-agent */
#ifndef FUNCTIONS_AGENT_AGENT_H
#define FUNCTIONS_AGENT_AGENT_H

#include "lock.h"

/**
 * struct agent - the state of this process
 * @ring: name of the application ring
 * @control: name of its control ring
 * @dir: ringd's state directory
 * @addresses: for host_info.addresses
 * @wake: makes the main loop run reconcile_once()
 */
struct agent {
	const char *ring;
	const char *control;
	const char *dir;
	struct json_object *addresses;
	struct model model;
	struct lock_holder holder;
	struct ev_async wake;
};

extern struct agent agent_ctx;

/* Callable from any thread */
void agent_wake(void);

/* Seconds of CLOCK_BOOTTIME, which keeps running while the host is suspended */
double agent_boottime(void);

/* Sets agent_ctx.addresses. This may block while another process configures network devices. */
void agent_read_addresses(void);

/* The control ring as in "ringctl -j ring show", or NULL. The caller puts the reference. */
struct json_object *agent_control_ring(void);

/* Reads the 0-terminated node IDs of the control ring's view. Logs and returns false on failure. */
bool agent_view(__u32 nodes[DMRING_HOSTS_MAX + 1]);

#endif /* FUNCTIONS_AGENT_AGENT_H */
