/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The addresses and the device that the ring's own links use to reach another process */
#ifndef RINGAPP_RELAY_PATH_H
#define RINGAPP_RELAY_PATH_H

#include <net/if.h>
#include <string.h>

#include <linux/types.h>

#include "common/util/sockaddr.h"

/* The ports are 0. */
struct path {
	struct addr local;	/* may be the wildcard address */
	struct addr remote;
	char dev[IF_NAMESIZE];	/* "" for none */
};

/* Looks up the process with this ID; see service_of_process(). Returns false if it is unknown. */
bool path_find(struct path *p, __u64 process);

static inline bool path_same(const struct path *a, const struct path *b)
{
	return addr_same(&a->local, &b->local) && addr_same(&a->remote, &b->remote) &&
	       !strcmp(a->dev, b->dev);
}

/* These return a non-blocking TCP socket, or -1 and errno. Ports are in network byte order. */
int path_listen(const struct path *p, in_port_t *port);
int path_connect(const struct path *p, in_port_t port);

#endif /* RINGAPP_RELAY_PATH_H */
