/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Identification of the local user that an outgoing connection has reached */
#ifndef RINGAPP_AUTH_SOCKET_OWNER_H
#define RINGAPP_AUTH_SOCKET_OWNER_H

#include <sys/types.h>

/*
 * @fd is a connected TCP or Unix socket, opened at the time @opened. Returns 0, -EREMOTE if the
 * server is on another host or in another network namespace, or another negative errno.
 */
int socket_owner_of_peer(int fd, double opened, uid_t *uid);

#endif /* RINGAPP_AUTH_SOCKET_OWNER_H */
