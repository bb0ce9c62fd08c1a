/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Identification of the local user at the other end of a connection */
#ifndef RINGAPP_AUTH_IDENTITY_H
#define RINGAPP_AUTH_IDENTITY_H

#include <linux/inet_diag.h>
#include <sys/types.h>

#include "common/ev/base.h"
#include "common/util/sockaddr.h"

/* peer.c: Identification of the local user behind a connection */

enum peer_kind {
	PEER_UNKNOWN,	/* not identified; perhaps a local user who has closed the socket */
	PEER_REMOTE,	/* on another host, or in another network namespace */
	PEER_LOCAL,
};

/* The identity of one connection's client. It consists of zeros before peer_identify(). */
struct peer_user {
	enum peer_kind kind;
	uid_t uid;		/* valid only with PEER_LOCAL */
	GArray *groups;		/* the user's groups (gid_t); NULL if they are unknown */
};

/*
 * Identifies the peer of @fd, unless @user already holds the result. A Unix socket reports the
 * groups of the peer's process. TCP reports only the user, whose groups are then looked up in the
 * user database if @with_groups is set.
 */
void peer_identify(struct peer_user *user, int fd, bool with_groups);

/* Is the user a member of @gid? @user->groups must not be NULL. */
bool peer_is_in_group(const struct peer_user *user, gid_t gid);

void peer_forget(struct peer_user *user);

/* socket-owner.c: Identification of the local user that an outgoing connection has reached */

/*
 * Finds the user whose server the TCP or Unix socket @fd has reached. @opened is a time before
 * connect(). Returns 0, -EREMOTE for another host or network namespace, or a negative errno.
 */
int socket_owner_of_peer(int fd, double opened, uid_t *uid);

/* sock-diag.c: Look-up of this host's TCP sockets. An int result is 0 or a negative errno. */

#define LOOPBACK_IFINDEX	1

/* These wrap getsockname() and getpeername(). An IPv4-mapped address becomes an IPv4 address. */
int sock_diag_local_addr(int fd, struct addr *to);
int sock_diag_peer_addr(int fd, struct addr *to);

/* Copies the IP address to @to, and returns its length. */
size_t sock_diag_copy_ip(__be32 to[4], const struct addr *from);

/*
 * Finds the socket that would receive a segment from @from to @to on @device: a connection, or else
 * a listener. -ENOENT: there is neither. -EBADMSG: the kernel's reply is incomplete.
 */
int sock_diag_find(const struct addr *to, const struct addr *from, int device,
		   struct inet_diag_msg *found);

#endif /* RINGAPP_AUTH_IDENTITY_H */
