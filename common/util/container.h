/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether the peer of a local socket is in a container
 *
 * Most containers share the host's user IDs. Their root has the ID 0, and can switch to any other.
 * So a server that grants privileges to an ID must also ask where the peer runs.
 * CONFINED CLIENTS in dmring-host(1) has the rules.
 */
#ifndef COMMON_UTIL_CONTAINER_H
#define COMMON_UTIL_CONTAINER_H

#include <stdbool.h>

/*
 * Is the peer of @fd confined, so that its user ID must grant no privileges? The result is also
 * true if the peer cannot be inspected. Call this soon after accept(): before Linux 6.5, the peer
 * is known only by its PID.
 */
bool container_confines_peer(int fd);

/*
 * The same for the process that has the TCP socket @inode of the user @uid open. If the caller may
 * not read that user's descriptors, any of the user's containers in this network makes it true.
 * It may have to read all of /proc. Only one thread may call it.
 */
bool container_confines_socket(unsigned int inode, unsigned int uid);

/*
 * Does the next packet on @fd prove that the peer has power over this process? That overrules
 * container_confines_peer(). The packet stays unread. If @fd blocks, this waits for the packet.
 */
bool container_has_proof(int fd);

/* Sends a connection's first packet, with that proof if possible. Returns what send() returns. */
long container_send_proof(int fd, const void *packet, unsigned long len);

/* Returns a pidfd of the peer of @fd, or -1. @pid is its ID from SO_PEERCRED. */
int container_peer_pidfd(int fd, int pid);

#endif /* COMMON_UTIL_CONTAINER_H */
