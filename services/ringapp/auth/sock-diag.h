/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Look-up of this host's TCP sockets. Functions that return int return 0 or a negative errno. */
#ifndef RINGAPP_AUTH_SOCK_DIAG_H
#define RINGAPP_AUTH_SOCK_DIAG_H

#include <stddef.h>

#include <linux/inet_diag.h>

#include "common/util/sockaddr.h"

#define LOOPBACK_IFINDEX	1

/* getsockname() and getpeername(). An IPv4-mapped address becomes an IPv4 address. */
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

#endif /* RINGAPP_AUTH_SOCK_DIAG_H */
