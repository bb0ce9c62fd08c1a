/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The keys of a ring, and the WireGuard tunnel that ringd creates for its links
 *
 * With a tunnel, the kernel knows hosts by their addresses inside it, and binds the ring to its
 * device. A ring has no tunnel if it has no key, or has "encrypt tls", "dev" or "insecure".
 */
#ifndef RINGD_NET_SECURE_H
#define RINGD_NET_SECURE_H

#include "hosts.h"
#include "tunnel.h"

struct conf_ring;

/**
 * struct secure - the encryption state of a ring
 * @keys: the ring's keys
 * @has_tunnel: the following fields are in use
 * @tunnel: see tunnel.h
 * @port: the ring's port inside the tunnel, in network byte order
 * @stale: the tunnel's peers or keys are out of date
 * @settle_at: when to check the handshakes after a key change (ns), else 0
 * @rekeyed_at: time of the last key change (ns), else 0
 */
struct secure {
	struct keyring keys;
	bool has_tunnel;
	struct tunnel tunnel;
	in_port_t port;
	bool stale;
	u64 settle_at;
	u64 rekeyed_at;
};

/*
 * Checks that the running ring has the node ID, address and tunnel that @conf requires. Otherwise
 * other hosts must not be directed to it: returns -EBUSY with a message in @errbuf.
 */
int secure_check(const struct kernel_ring *has, const struct conf_ring *conf, char *errbuf);

/*
 * Copies @keys, and creates the tunnel if the ring needs one. @keys is NULL without the option
 * "key". @conf must have this host's node ID. Returns NULL with a message in @errbuf on failure.
 */
struct secure *secure_open(const struct conf_ring *conf, const struct key_file *keys, char *errbuf);

/*
 * Replaces the keys. This host then sends with the first of @keys. Returns 0, or a negative
 * errno with a message in @errbuf; the keys are then unchanged.
 */
int secure_reload(struct secure *s, const struct conf_ring *conf, const struct key_file *keys,
		  char *errbuf);

/* Changes @conf to place the ring inside the tunnel, if there is one. @conf then points into @s. */
void secure_place(const struct secure *s, struct conf_ring *conf);

/* The address of a host inside the tunnel. @tunnel: a struct secure */
struct addr secure_addr(const void *tunnel, u32 node);

/*
 * Updates the tunnel with the address and key of each host. Recreates the device if it was deleted.
 * Returns 0, or a negative errno with a message in @errbuf.
 */
int secure_sync_tunnel(struct secure *s, const struct hosts *h, char *errbuf);

/* Sets @s->stale if the tunnel needs an update, and checks the handshakes after a key change. */
void secure_poll(struct secure *s, struct hosts *h);

/*
 * Refines the result of a probe with the state of the tunnel. A failure just after a key change is
 * inconclusive. Handshakes can cross, and cross again every 5 s, so the host with the lower node ID
 * restarts one that has not completed.
 */
enum probe_result secure_explain_probe(struct secure *s, u32 node, enum probe_result result);

/* Drops the WireGuard session with a host, and the time of its last handshake. */
void secure_drop_session(struct secure *s, u32 node);

/* Drops all sessions; call secure_sync_tunnel() next. Returns as secure_sync_tunnel(). */
int secure_drop_sessions(struct secure *s, char *errbuf);

/* Frees @s. The tunnel device remains, and the ring keeps using it. */
void secure_close(struct secure *s);

#endif /* RINGD_NET_SECURE_H */
