/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Fixture: tunnels between two hosts, which are network namespaces of a guest
 *
 *   fd..::1                                                       fd..::2
 *   dmr-fleet === e0 10.8.0.1 --- veth --- e0 10.8.0.2 === dmr-fleet
 *
 * A session is unchanged if the time of its last handshake is unchanged.
 */
#ifndef SELFTESTS_SERVICES_RINGD_TUNNEL_HOSTS_H
#define SELFTESTS_SERVICES_RINGD_TUNNEL_HOSTS_H

#include <arpa/inet.h>
#include <fcntl.h>

#include <linux/time_types.h>

#include "common/util/log.h"
#include "services/ringd/net/tunnel.h"
#include "../../lib/kself.h"
#include "../../lib/rig-process.h"

#define HOSTS		2
#define PORT		17700
#define LIMIT_S		100	/* timeout of every wait */

/* The kernel's state of a peer, including fields that ringd does not read */
struct seen {
	__u8 public[KEY_SIZE];
	struct __kernel_timespec handshake;
	struct sockaddr_in endpoint;
	__u64 sent;
	bool is_there;
	int count;		/* of all peers */
};

/* A TCP connection through the tunnel */
struct conn {
	int from, to;
};

extern struct keyring keys;
extern struct tunnel tunnels[HOSTS + 1];
extern char errbuf[ERRMSG_SIZE];

bool shell(const char *command);
void go_to(int host);
struct tunnel_peer peer_at(__u32 node, const char *at, __u16 port);
/* Sets both hosts as peers, including the local one, as a configuration file lists them. */
bool set_both(struct tunnel *t);
int open_tunnel(int host);
void begin(void);
void end(void);
/* The peer entry for @node on @host */
struct seen see(int host, __u32 node);
bool is_same_session(const struct seen *a, const struct seen *b);
struct sockaddr_in6 inside(int host);
/* No lingering: retransmissions of a closed socket would wake the tunnel of a later test. */
int new_socket(int host);
int listen_at(int host);
struct conn dial(int from, int to);
void hang_up(struct conn *c);
/* Sends more than one packet of data, and one byte back. */
bool passes(const struct conn *c);
/* Starts a session with one datagram, so that the receiver has nothing to retransmit. */
void send_one(int from, int to);
double ms_since(uint64_t from);
void set_clock(int hours);

#endif /* SELFTESTS_SERVICES_RINGD_TUNNEL_HOSTS_H */
