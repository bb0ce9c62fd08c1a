/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Test connections to other hosts' kernels
 *
 * A probe takes the path of a link: the same device, port and range of source ports. It sends one
 * full-size segment, and succeeds when that is acknowledged.
 */
#ifndef RINGD_NET_PROBER_H
#define RINGD_NET_PROBER_H

#include "common/util/sockaddr.h"
#include "core/report.h"

/**
 * struct probe_path - where a host's kernel listens
 * @to: its address
 * @dev: the device to send on, or ""
 * @resvport: the source port must be below 1024
 */
struct probe_path {
	struct addr to;
	const char *dev;
	bool resvport;
};

/**
 * struct probe_socket - a probe in flight
 * @node: node ID of the other host
 * @fd: the connection, or -1 once it has ended
 * @result: enum probe_result that applies if nothing else happens
 * @began_at: ns
 * @deadline: ns
 */
struct probe_socket {
	u32 node;
	int fd;
	u8 result;
	u64 began_at;
	u64 deadline;
};

/**
 * struct prober - the probes of a ring
 * @fd: readable when prober_run() has work
 * @count: entries in @of
 * @of: the probes in flight
 */
struct prober {
	int fd;
	u16 count;
	struct probe_socket of[DMRING_HOSTS_MAX];
};

/* May this process use ports below 1024? */
bool prober_may_bind_reserved(void);

/* Returns a non-blocking socket for @path that is not connected yet, or a negative errno. */
int prober_socket(const struct probe_path *path);

/* Returns 0 or a negative errno. Call prober_close() after a failure, too. */
int prober_open(struct prober *p);
void prober_close(struct prober *p);

/*
 * Starts a probe, which replaces an earlier one of @node. It must connect by @deadline (ns).
 * prober_run() reports a result in any case. Returns 0, or the negative errno of a local failure.
 */
int prober_start(struct prober *p, u32 node, const struct probe_path *path, u64 deadline);

/* Advances the probes, and calls @done for each that has ended. */
void prober_run(struct prober *p, void (*done)(void *arg, u32 node, enum probe_result result),
		void *arg);

/* The earliest deadline (ns), or UINT64_MAX */
u64 prober_due(const struct prober *p);

#endif /* RINGD_NET_PROBER_H */
