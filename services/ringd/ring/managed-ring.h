/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a ring whose membership ringd manages */
#ifndef RINGD_RING_MANAGED_RING_H
#define RINGD_RING_MANAGED_RING_H

#include "core/coordinator.h"
#include "drain.h"
#include "kernel/kernel.h"
#include "net/discovery.h"
#include "net/hosts.h"
#include "net/prober.h"
#include "net/secure.h"
#include "net/transport.h"
#include "state/state.h"
#include "status.h"
#include "util/loop.h"

/**
 * struct daemon - resources that all rings share
 * @kernel: netlink sockets
 * @dir: the state directory
 * @loop: the event loop, see util/loop.h
 */
struct daemon {
	struct kernel kernel;
	struct state_dir dir;
	int loop;
};

enum error_kind {
	ERROR_VIEW,
	ERROR_STEP,
	ERROR_STATE_FILE,
	ERROR_PEER,
	ERROR_TUNNEL,
	ERROR_TRANSPORT,
	ERROR_AUTH,
	ERROR_PROBE,
	ERROR_KINDS
};

/**
 * struct managed_ring - a managed ring. Times are in ns.
 * @name: ring name
 * @daemon: the shared resources
 * @base: the ring whose hosts and ports it uses, or NULL; see share.c
 * @followers: list of the rings that have this one as their base
 * @next_follower: next in the list of @base
 * @is_like: it has "like", and so no ports of its own
 * @transport: UDP socket to the other hosts; closed with @is_like
 * @watch: watch on that socket
 * @at: this host's address
 * @host_name: this host's name in the configuration file, or ""
 * @hosts: the other hosts
 * @secure: keys and tunnel
 * @prober: see prober.h
 * @probe_watch: watch on @prober
 * @resvport: links come from ports below 1024
 * @can_authenticate: the module has protocol version 6
 * @auth_stale: the kernel may not have the current link keys
 * @auth_required: the kernel was told to reject unauthenticated links
 * @open: hosts that the configuration does not list may join
 * @full: the rejection of a host because of a full roster has been logged
 * @id_conflict: another host uses this host's random node ID, so this host needs a new one
 * @discovery: see discovery.h
 * @due: when ring_run() is next due
 * @deleted: the kernel no longer has the ring
 * @drain: see drain.h
 * @last_error: the last result of each enum error_kind, so that an error is logged once
 * @fault: the last error that kept this host from voting
 * @fault_sent_at: when the other hosts were last told about it
 * @log_key_at: rate limit: no host with an unknown key is logged before this time
 * @log_duplicate_at: the same for a duplicate node ID
 * @log_unlisted_at: the same for an unlisted host
 * @status: see status.h
 * @c: the coordinator
 */
struct managed_ring {
	char name[DMRING_NAME_SIZE];
	struct daemon *daemon;
	struct managed_ring *base;
	struct managed_ring *followers;
	struct managed_ring *next_follower;
	bool is_like;
	struct transport transport;
	struct watch watch;
	struct addr at;
	char host_name[HOST_NAME_SIZE];
	struct hosts hosts;
	struct secure *secure;
	struct prober prober;
	struct watch probe_watch;
	bool resvport;
	bool can_authenticate;
	bool auth_stale;
	bool auth_required;
	bool open;
	bool full;
	bool id_conflict;
	struct discovery discovery;
	u64 due;
	bool deleted;
	struct drain drain;
	int last_error[ERROR_KINDS];
	char fault[HOST_FAULT_SIZE];
	u64 fault_sent_at;
	u64 log_key_at;
	u64 log_duplicate_at;
	u64 log_unlisted_at;
	struct ring_status status;
	struct coordinator *c;
};

/* Do reports from host @node arrive? */
static inline bool ring_hears(const struct managed_ring *mr, u32 node)
{
	u16 i = roster_index(mr->c, node);

	return i < mr->c->count && mr->c->known[i].heard_at && !mr->c->known[i].missing_since;
}

#endif /* RINGD_RING_MANAGED_RING_H */
