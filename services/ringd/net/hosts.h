/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Addresses and transport state of the other hosts of a ring */
#ifndef RINGD_NET_HOSTS_H
#define RINGD_NET_HOSTS_H

#include "kernel/kernel.h"
#include "transport.h"

struct conf_ring;

#define HOST_NAME_SIZE	64
#define HOST_FAULT_SIZE	160

enum host_order {
	ORDER_NONE,
	ORDER_LEAVE,	/* drain */
	ORDER_FORCE,	/* the same, without waiting for jobs */
	ORDER_STAY,	/* withdraws those */
};

/**
 * struct host - another host
 * @name: its name in the configuration file, or ""
 * @contact: its transport state
 * @configured: its address in the configuration file, if resolved
 * @mapped: behind NAT: the address that is assumed to lead to its listener; otherwise unset
 * @mapped_at: @contact.restarts when a probe of @mapped last passed
 * @in_kernel: the address that was last given to the kernel
 * @base_at: in a follower: its address on the base ring
 * @base_restarts: @contact.restarts on the base ring
 * @listed: the configuration file lists it
 * @retired: it was removed from this ring, and only the ring's followers still use it
 * @positional: @configured comes from a position in the "join" list, and may belong to another host
 * @session: the session of its ringd that the tunnel was configured for
 * @key: the key that the tunnel was configured for
 * @reported: the last session from which a report arrived
 * @table_sent: @contact.restarts when it was last sent the table of hosts
 * @order: an operator's order that its reports do not confirm yet
 * @ordered_at: when that was given (ns)
 * @omits_self: its configuration file does not list this host
 * @queried_at: when it was last asked whether that still holds (ns)
 * @key_logged: its unknown key has been logged
 * @probe_logged: the enum probe_result that was last logged for it
 * @lack_log_at: when to log that it runs only the base ring (ns), or 0 if it runs this one too
 * @bad_key_at: when its last datagram with an unknown key arrived (ns), else 0
 * @outdated_at: when its last datagram of an unsupported release arrived (ns), else 0
 * @log_outdated_at: rate limit: that is not logged again before this time
 * @fault: why it cannot take part, in its own words
 * @fault_at: when it last said so (ns), else 0
 * @differs: the OPTIONS_* bits in which its ring differs from this host's, see struct report
 * @formed: its ring has had a view
 */
struct host {
	char name[HOST_NAME_SIZE];
	struct contact contact;
	struct addr configured;
	struct addr mapped;
	unsigned long mapped_at;
	struct addr in_kernel;
	struct addr base_at;
	unsigned long base_restarts;
	bool listed;
	bool retired;
	bool positional;
	u64 session;
	unsigned int key;
	u64 reported;
	unsigned long table_sent;
	enum host_order order;
	u64 ordered_at;
	bool omits_self;
	u64 queried_at;
	bool key_logged;
	u8 probe_logged;
	u64 lack_log_at;
	u64 bad_key_at;
	u64 outdated_at;
	u64 log_outdated_at;
	char fault[HOST_FAULT_SIZE];
	u64 fault_at;
	u8 differs;
	bool formed;
};

/**
 * struct hosts - all other hosts of a ring; initially all zeros
 * @count: entries in @of
 * @of: the hosts, sorted by node ID
 * @inside: returns a host's address inside the tunnel; NULL without a tunnel
 * @tunnel: argument for @inside
 * @base: the hosts of the base ring, or NULL
 * @retry_at: when to retry an update that the kernel rejected (ns)
 */
struct hosts {
	u16 count;
	struct host of[DMRING_HOSTS_MAX];
	struct addr (*inside)(const void *tunnel, u32 node);
	const void *tunnel;
	const struct hosts *base;
	u64 retry_at;
};

struct host *hosts_find(struct hosts *h, u32 node);

/* Finds or adds a host; NULL if the table is full. Invalidates pointers to other hosts. */
struct host *hosts_get(struct hosts *h, u32 node);

/* The host with this address, or NULL. Of several hosts, one that is not silent comes first. */
struct host *hosts_at(struct hosts *h, const struct addr *at);

void hosts_drop(struct hosts *h, u32 node);

/*
 * Applies the configuration. A changed address overrides the address that a host sends from, unless
 * hosts have changed positions in the "join" list. @self: this host's node ID.
 */
void hosts_apply_config(struct hosts *h, const struct conf_ring *conf, u32 self);

/* Lists exactly the hosts that the base ring lists. */
void hosts_apply_base(struct hosts *h);

/* Copies the host name of the configured address @text to @name; "" for an IP address or NULL. */
void hosts_copy_name(char name[HOST_NAME_SIZE], const char *text);

/* The address at which other hosts reach the host, outside any tunnel */
const struct addr *hosts_addr(const struct host *host);

/* The address at which the host's kernel accepts links */
struct addr hosts_link_addr(const struct hosts *h, const struct host *host);

/* Does any host have an address that the kernel does not know yet? */
bool hosts_have_moved(const struct hosts *h);

/* Gives one host's address to the kernel. Returns 0 or a negative errno. */
int hosts_sync_one(const struct hosts *h, struct host *host, struct kernel *k, const char *ring);

/* Gives the new addresses to the kernel. Returns 0, or the last error. */
int hosts_sync_kernel(struct hosts *h, struct kernel *k, const char *ring);

/*
 * nat.c: The address of a host behind a port mapping
 */

/* Updates @mapped of all hosts from their datagrams. Call it before the kernel gets addresses. */
void nat_update(struct hosts *h);

/* A probe of @host has ended. After a failure, this may choose another address. */
void nat_note_probe(const struct hosts *h, struct host *host, enum probe_result result);

#endif /* RINGD_NET_HOSTS_H */
