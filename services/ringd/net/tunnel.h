/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The tunnel of a ring: a WireGuard device whose peers are the other hosts
 *
 *    fd..:..:..::1 --- dmr-fleet === UDP, port 17700 === dmr-fleet --- fd..:..:..::2
 *
 * The device outlives ringd. A restarted ringd adopts it, and connections continue.
 * These functions can block while the kernel applies other network changes.
 */
#ifndef RINGD_NET_TUNNEL_H
#define RINGD_NET_TUNNEL_H

#include <net/if.h>

#include "common/netlink/socket.h"
#include "common/util/sockaddr.h"
#include "key.h"

/* Reading and configuring WireGuard devices */

#define WG_REQUEST_SIZE	60000	/* enough to change 300 peers */

/**
 * struct wg - a netlink connection for one device
 * @sock: generic netlink socket
 * @family: WireGuard's family ID
 * @index: interface index
 * @nlh: the request being built, or NULL
 * @peers: the nest of peers in @nlh
 * @buf: storage for @nlh; it follows a pointer, so that it is aligned
 * @is_full: some changes did not fit into @buf
 */
struct wg {
	struct netlink sock;
	__u16 family;
	__u32 index;
	struct nlmsghdr *nlh;
	struct nlattr *peers;
	char buf[WG_REQUEST_SIZE];
	bool is_full;
};

/* The settings of a device; zero where unset */
struct wg_device {
	__u8 private[KEY_SIZE];
	__u16 port;
};

/**
 * struct wg_peer - another host of a tunnel
 * @public: public key
 * @preshared: preshared key
 * @endpoint: outer address; length 0 means unknown when read, and unchanged when written
 * @addr: the only allowed inner address; all zeros for none
 * @initiate: write only: start a handshake at once, not with the first packet
 * @unexpected: the kernel has settings for this peer that ringd does not make
 * @handshake_at: read only: time of the last handshake (ns since 1970), 0 for never
 */
struct wg_peer {
	__u8 public[KEY_SIZE];
	__u8 preshared[KEY_SIZE];
	struct addr endpoint;
	struct in6_addr addr;
	bool initiate;
	bool unexpected;
	__u64 handshake_at;
};

typedef void (*wg_fn)(const struct wg_peer *peer, void *arg);

/* These functions return 0 or a negative errno. wg_open(): -ENOENT if WireGuard is missing. */
int wg_open(struct wg *w, __u32 index);
void wg_close(struct wg *w);

/*
 * Calls @fn, unless it is NULL, once for each peer. -EINTR: the device changed during the dump.
 * Retry on a new connection.
 */
int wg_read(struct wg *w, struct wg_device *d, wg_fn fn, void *arg);

int wg_set_port(struct wg *w, __u16 port);

/*
 * Peer changes are queued, and wg_change() applies them in order in one request. If @private is
 * given, the private key changes first. wg_change() returns 1 if some changes did not fit; the
 * caller must queue those again.
 */
void wg_put_peer(struct wg *w, const struct wg_peer *peer);
void wg_put_removal(struct wg *w, const __u8 public[KEY_SIZE]);
int wg_change(struct wg *w, const __u8 *private);

/* The tunnel */

#define TUNNEL_MTU_MIN	1280	/* the minimum of IPv6 */

#define TUNNEL_ANY_KEY	(-1)

/**
 * struct tunnel_peer - another host
 * @node: node ID
 * @key: index of the key that it uses, or TUNNEL_ANY_KEY if that is unknown
 * @endpoint: initial address of its end of the tunnel
 */
struct tunnel_peer {
	__u32 node;
	int key;
	struct addr endpoint;
};

/**
 * struct tunnel_conf - settings of this host's end
 * @keys: the ring's keys, with secrets; must stay valid while the tunnel is open
 * @node: this host's node ID
 * @port: UDP port, in network byte order
 */
struct tunnel_conf {
	const struct keyring *keys;
	__u32 node;
	in_port_t port;
};

/**
 * struct tunnel - this host's end of the tunnel
 * @conf: its settings
 * @name: device name
 * @index: interface index; changes when the device is recreated
 * @initiate: the next tunnel_set_peers() starts handshakes at once. Set it only if the peers know
 *	this host: an unanswered handshake is retried after 5 seconds, and packets wait for it.
 * @hosts: the desired peers, one for each host and key
 * @count: entries in @hosts
 * @changed: this or another host has switched keys since the last tunnel_settle()
 * @switched_at: when this host last switched keys (ns since 1970), else 0
 * @mtu: the device's MTU
 * @mtu_limit: larger packets were lost, so the MTU must not exceed this; 0 for no limit
 * @lost_at: since when packets of the current MTU are lost (ns), or 0
 */
struct tunnel {
	struct tunnel_conf conf;
	char name[IFNAMSIZ];
	__u32 index;
	bool initiate;
	struct tunnel_host *hosts;
	size_t count;
	bool changed;
	__u64 switched_at;
	int mtu;
	int mtu_limit;
	__u64 lost_at;
};

/* Is @dev the name of the tunnel device of @ring? */
bool tunnel_is_of(const char *ring, const char *dev);

/*
 * The functions with @errbuf return 0, or a negative errno with a message in @errbuf.
 */

/* Creates the device, or adopts an existing one with its sessions if it has a key of the ring. */
int tunnel_open(struct tunnel *t, const struct tunnel_conf *conf, char *errbuf);

/*
 * Sets the peers. List each host once, in any order; this host may be included. Only differences
 * are applied, so sessions with remaining hosts continue. An endpoint is set only when @peers
 * changes it, so roaming is not undone. -ENODEV: the device was deleted; open the tunnel again.
 *
 * If the ring's keys have changed, this host switches keys here. That needs a handshake with each
 * host, and packets wait for it. The other hosts must learn of the switch at once, and set @key.
 */
int tunnel_set_peers(struct tunnel *t, const struct tunnel_peer *peers, size_t count, char *errbuf);

/*
 * Drops the session with a host and its last handshake time. WireGuard would otherwise ignore a
 * host that returns with its clock set back. -ENOENT: the host is not a peer.
 */
int tunnel_renew_peer(struct tunnel *t, __u32 node, char *errbuf);

/*
 * Call shortly after @changed was set. Two crossing handshakes both fail, and the retry comes
 * seconds later. So the host with the lower node ID restarts each handshake that has not completed.
 */
int tunnel_settle(struct tunnel *t, char *errbuf);

/* Has a handshake with the host completed, recently enough for its keys to be valid? */
bool tunnel_has_session(struct tunnel *t, __u32 node);

/*
 * Drops the session with a host, and starts a handshake. Best effort. That aborts a handshake in
 * flight, so repeated calls back off: they do nothing until a slow path has had time to answer.
 */
void tunnel_force_handshake(struct tunnel *t, __u32 node);

/* tunnel-mtu.c: sets the MTU by the routes to @peers. Returns 0 or a negative errno. */
int tunnel_follow_routes(struct tunnel *t, const struct tunnel_peer *peers, size_t count);
/* A full-size packet was lost at @now (ns). Returns false if no lower MTU remains to be tried. */
bool tunnel_note_large_loss(struct tunnel *t, __u64 now);

/* Does the device still exist? */
bool tunnel_exists(const struct tunnel *t);

/*
 * Leaves the device in place, and discards the cached peers. Also call this when the ring's keys
 * have changed.
 */
void tunnel_close(struct tunnel *t);

/* Deletes the device, and closes the tunnel. */
int tunnel_remove(struct tunnel *t, char *errbuf);

/* Deletes the device of a tunnel that is not open. */
int tunnel_remove_of(const char *ring, char *errbuf);

#endif /* RINGD_NET_TUNNEL_H */
