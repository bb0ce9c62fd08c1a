/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Passing a keeper's arena (the table in shared memory) to the other processes of its host
 *
 * Any local user can reach an abstract socket. So the keeper receives nothing on its sockets: no
 * stranger can fill a listen queue, or pass a descriptor that blocks in close(). All requests
 * travel on the ring, where they prove that their sender may read the table.
 *
 * 1. The client binds a datagram socket to a random name, and sends JOIN with that name.
 * 2. The keeper sends an offer there: one end of a new connection, and a random round.
 * 3. The client sends JOIN with that round. This proves that no stranger has taken over the name.
 * 4. The keeper sends a notice with each new arena on the connection. It never waits for a client.
 *
 * The keeper gives no heartbeat during a long step, such as a large transaction. So a notice also
 * carries the stat file of the keeper's thread, in which clients of any namespace see its CPU time.
 *
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#ifndef DMT_KEEPER_SERVER_H
#define DMT_KEEPER_SERVER_H

#include <sys/socket.h>
#include <sys/un.h>

#include "../state/state.h"
#include "../ring/link.h"

/**
 * struct dmt_notice - a message to a client. It carries an arena, or else ends the session.
 * @version: the table's version when the client's JOIN was delivered
 * @seq: the sequence number of the last revision at that time; in an offer, the round
 * @flags: DMT_NOTICE_LONG. The notice of a keeper of release 1.4 ends before this field
 * @boottime_offset: what the keeper's time namespace adds to CLOCK_BOOTTIME (ns)
 */
struct dmt_notice {
	__u64 layout;
	__u64 version;
	__u64 seq;
	__u64 flags;
	__s64 boottime_offset;
};

#define DMT_NOTICE_LONG	0x1

#define DMT_NOTICE_FDS	2	/* the arena, and the stat file of the keeper's thread */
#define DMT_NOTICE_CONTROL \
	(CMSG_SPACE(DMT_NOTICE_FDS * sizeof(int)) + CMSG_SPACE(sizeof(struct ucred)))

/**
 * struct dmt_server - the keeper's side; only the replica's thread uses it
 * @socket: sends the offers
 * @id: the random part of the socket's name; 0 if there is no socket
 * @clients: the connections, oldest first
 * @count: the number of @clients
 * @arena: the last arena that was offered to the clients; holds a reference
 * @departures: the value of dmt_state.departures when the clients' sessions were last checked
 * @due: some client has not been sent @arena yet
 */
struct dmt_server {
	int socket;
	__u64 id;
	struct cds_list_head clients;
	unsigned int count;
	struct dmt_arena *arena;
	__u64 departures;
	bool due;
};

socklen_t dmt_server_address(struct sockaddr_un *at, __u64 id);

/* Creates the socket if @wanted. Without a socket, each process keeps a replica of its own. */
void dmt_server_open(struct dmt_server *srv, bool wanted);
void dmt_server_close(struct dmt_server *srv);
/* Admits the local client that has sent @join. Call it after applying @join to @s. */
void dmt_server_admit(struct dmt_server *srv, const struct dmt_state *s, const struct dmt_link *l,
		      const struct dmt_msg *join);
/* Sends a new arena to the clients, and disconnects those whose sessions have ended. */
void dmt_server_update(struct dmt_server *srv, const struct dmt_state *s);
/* Disconnects all clients. With @ended, it also tells them that their sessions have ended. */
void dmt_server_drop_all(struct dmt_server *srv, bool ended);
bool dmt_server_is_connected(const struct dmt_server *srv, __u64 session);

/**
 * struct dmt_client - a handle's side; only the table's thread uses it
 * @fd: the socket, or -1 while the client is not connected
 * @keeper: the keeper's address while the client waits for the offer, and then 0
 * @round: the random number in the client's last JOIN
 * @is_join_due: that JOIN has not been sent yet
 * @arena: the latest arena, or NULL before the first notice; holds a reference
 * @joined: the keeper's notice, which says where in the table's history the client joined
 * @notices: the count of notices in the arena's header when the socket was last read
 * @keeper_stat: the stat file of the keeper's thread, or -1; valid only with @arena
 * @life: the sum of the keeper's heartbeat and CPU time at that time
 * @deadline: the keeper must send its first notice, or change @life, by this time (ns)
 * @silent_ms: the keeper has had unread records, and the same @life, for at least this long
 * @check_at: when to read the socket at the latest (ns)
 */
struct dmt_client {
	int fd;
	__u64 session;
	__u64 keeper;
	__u64 round;
	bool is_join_due;
	struct dmt_arena *arena;
	struct dmt_notice joined;
	__u32 notices;
	int keeper_stat;
	__u64 life;
	__u64 deadline;
	unsigned int silent_ms;
	__u64 check_at;
};

/* client.c: connects and sends JOIN. Retry after -EAGAIN; after other errors, avoid this keeper. */
int dmt_client_connect(struct dmt_client *c, struct dmt_link *l, __u64 socket, __u64 session);
void dmt_client_close(struct dmt_client *c);
/*
 * Reads the next notice. -ESTALE: the session has ended. -ECONNRESET: the keeper has disconnected.
 * With @is_urgent, checks are due more often.
 */
int dmt_client_check(struct dmt_client *c, struct dmt_link *l, bool is_urgent);

#endif /* DMT_KEEPER_SERVER_H */
