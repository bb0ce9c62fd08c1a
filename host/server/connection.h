/* SPDX-License-Identifier: GPL-2.0-only */
/* Connections of clients. One task serves each, so no member needs a lock. */
#ifndef HOST_SERVER_CONNECTION_H
#define HOST_SERVER_CONNECTION_H

#include <sys/socket.h>

#include "shim/events.h"
#include "shim/wait.h"
#include "ulib/host/protocol.h"

/* The longest packet of either kind of connection */
#define PACKET_MAX	(DMRING_HOST_DATA_MAX + 2 * DMRING_HOST_ARG_MAX)

/**
 * struct connection - a client's socket, and the task that serves it
 * @node: among all connections
 * @account: pays for the socket; referenced
 * @serve: runs in the task. The connection is closed when it returns
 * @context: for @serve
 * @awaited: the event for which the task sleeps, or 0
 * @has_passed: a descriptor was sent on it
 */
struct connection {
	struct event_source source;
	struct list_head node;
	struct mem_cgroup *account;
	struct task_struct *task;
	void (*serve)(struct connection *connection);
	void *context;
	u32 awaited;
	bool has_passed;
};

/* Starts a task that calls @serve. On failure it returns NULL, and the caller still owns @fd. */
struct connection *connection_start(int fd, struct mem_cgroup *account,
				    void (*serve)(struct connection *connection), void *context);

/* Ends the connection soon, from any context. It interrupts the call that is in progress. */
void connection_end(struct connection *connection);
/* Ends all connections, and waits until they are closed. */
void connections_end_all(void);

/* Sleeps until EPOLLIN or EPOLLOUT. Returns false if the connection has ended. */
bool connection_wait(struct connection *connection, u32 event);

/*
 * Sleeps until a packet arrives, and returns its length. Returns 0 if the connection has ended, or
 * if the packet is too long or carries descriptors. @sender must be NULL unless SO_PASSCRED is set.
 */
size_t connection_receive(struct connection *connection, void *packet, size_t size,
			  struct ucred *sender);

/* Sends a packet, with @fd unless that is negative. A client that does not read is disconnected. */
void connection_reply(struct connection *connection, const void *packet, size_t len, int fd);

/* Is this the ID of root or of the daemon's user? */
bool user_is_admin(uid_t uid);

/* Where those two users must run, to have the rights of CAP_NET_ADMIN on a socket */
enum admins {
	ADMINS_NONE,		/* the applications' socket */
	ADMINS_UNCONFINED,	/* not in a container; see common/util/container.h */
	ADMINS_ANYWHERE,
};

/* client.c: serves a connection that was just accepted. It takes over @fd. */
void client_accept(int fd, enum admins admins);

/* file.c and netlink.c: they answer the hello, and serve the connection until it ends. */
void file_serve(struct connection *connection);
void netlink_serve(struct connection *connection);

#endif /* HOST_SERVER_CONNECTION_H */
