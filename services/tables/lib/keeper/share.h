/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: handing a keeper's arena to the other processes of its host
 *
 * A client connects to the keeper's abstract socket and sends a random number. It then sends JOIN
 * with that number on the ring, which proves that it may read the table. When that is delivered,
 * the keeper passes it the arena's descriptor. The keeper never waits for a client.
 */
#ifndef LIBDMRING_TABLE_KEEPER_SHARE_H
#define LIBDMRING_TABLE_KEEPER_SHARE_H

#include <sys/socket.h>
#include <sys/un.h>

#include "../state/state.h"
#include "../ring/link.h"

/**
 * struct dmt_notice - from the keeper. It comes with an arena, unless the session has ended.
 * @version: of the table when the JOIN was delivered
 * @seq: of the last step at that time
 */
struct dmt_notice {
	__u64 layout;
	__u64 version;
	__u64 seq;
};

/**
 * struct dmt_share - the keeper's side; used only by the replica's thread
 * @id: names the socket; 0 if there is none
 * @clients: oldest first
 * @count: of these
 * @arena: the one that clients have been told of; a reference
 * @departures: of the state, when the sessions were last checked
 * @due: a client has not been told of @arena
 */
struct dmt_share {
	int listener;
	__u64 id;
	struct cds_list_head clients;
	unsigned int count;
	struct dmt_arena *arena;
	__u64 departures;
	bool due;
};

socklen_t dmt_share_address(struct sockaddr_un *at, __u64 id);

/* Without @wanted, or if that fails, there is no socket, and processes keep private replicas. */
void dmt_share_open(struct dmt_share *sh, bool wanted);
void dmt_share_close(struct dmt_share *sh);
/* A JOIN of a client on this host has been applied to @s. */
void dmt_share_admit(struct dmt_share *sh, const struct dmt_state *s, const struct dmt_msg *join);
/* Tell clients of a new arena, and of the end of their sessions */
void dmt_share_update(struct dmt_share *sh, const struct dmt_state *s);
/* Disconnect all. @ended: their sessions have ended, too. */
void dmt_share_drop_all(struct dmt_share *sh, bool ended);
bool dmt_share_is_connected(const struct dmt_share *sh, __u64 session);

/**
 * struct dmt_client - a handle's side; used only by the table's thread
 * @fd: -1 while it is not connected
 * @round: of its JOIN; it also identifies this connection
 * @arena: the latest one, or NULL before the first; a reference
 * @joined: the keeper's first notice
 * @notices: as in the header, when the socket was last read
 * @heartbeat: likewise
 * @deadline: for the first notice, or for the next heartbeat (ns)
 * @check_at: when to read the socket at the latest (ns)
 */
struct dmt_client {
	int fd;
	__u64 round;
	struct dmt_arena *arena;
	struct dmt_notice joined;
	__u32 notices;
	__u64 heartbeat;
	__u64 deadline;
	__u64 check_at;
};

/* client.c. Connect and send JOIN. -EAGAIN: try again soon; any other error: not this keeper. */
int dmt_client_connect(struct dmt_client *c, struct dmt_link *l, __u64 socket, __u64 session);
void dmt_client_close(struct dmt_client *c);
/* Read the notices. -ESTALE: the session has ended; -ECONNRESET: the keeper has; other errors */
int dmt_client_check(struct dmt_client *c, struct dmt_link *l);

#endif /* LIBDMRING_TABLE_KEEPER_SHARE_H */
