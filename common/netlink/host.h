/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which host a program uses: the kernel module, or the dmring-host that DMRING_HOST names
 */
#ifndef COMMON_NETLINK_HOST_H
#define COMMON_NETLINK_HOST_H

#include <stdbool.h>
#include <sys/types.h>

#include <linux/types.h>

#define HOST_SYSTEM_SOCKET	"/run/dmring-host/socket"	/* of dmring-host.service */

/* dmring_host(), for programs that include kmod/core/ and therefore cannot include <dmring.h> */
const char *host_socket(void);

/*
 * A number that differs between the hosts of this machine. It is the same in each container that
 * shares the host. For the module, it is the inode number of the network namespace.
 */
__u64 host_id(void);

/* The user who runs dmring-host. It is root for the module, and if the daemon does not answer. */
uid_t host_user(void);

/* Is this process run by root, or by the user who runs its dmring-host? */
bool host_is_admin(void);

/* Is the host a user's own dmring-host, which the files in /etc do not describe? */
bool host_is_private(void);

/* Makes DMRING_HOST absolute, for this process and children that change their directory. */
void host_resolve_path(void);

#endif /* COMMON_NETLINK_HOST_H */
