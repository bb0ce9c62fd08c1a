/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The machine's other network namespaces, and their access to this host's rings */
#ifndef CTL_MODULE_NAMESPACES_H
#define CTL_MODULE_NAMESPACES_H

#include <stdbool.h>
#include <linux/types.h>

#include "common/cli/netns.h"

#define NETNS_OWN	"/proc/self/ns/net"

/**
 * struct namespace - a network namespace, in a list
 * @inode: its number, as lsns(8) prints it
 * @path: a file that refers to it, or NULL if the caller can open none
 * @fd: that file, or -1. It keeps the namespace alive, so no other one can get its number.
 * @is_container: it may use this host's rings
 */
struct namespace {
	struct namespace *next;
	__u32 inode;
	char *path;
	int fd;
	bool is_container;
};

/* Functions that return int log their errors, and return an enum exit_status. */

/* Lists all containers, and the other namespaces that have a process or a name, in *@list. */
int namespaces_read(struct namespace **list);
void namespaces_free(struct namespace *list);

/* Sends DMRING_CMD_CONTAINER_ADD or _DEL for the namespace @fd. */
int namespaces_change(__u8 cmd, int fd);

#endif /* CTL_MODULE_NAMESPACES_H */
