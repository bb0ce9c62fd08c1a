/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Multicast discovery of hosts on the local network (the "announce" option)
 *
 * Each host periodically sends an encrypted datagram that routers do not forward. A host that does
 * not know the sender replies, and the two proceed as with "join".
 */
#ifndef RINGD_NET_DISCOVERY_H
#define RINGD_NET_DISCOVERY_H

#include <net/if.h>

#include "common/util/sockaddr.h"
#include "util/loop.h"

struct conf_ring;
struct transport;

/**
 * struct discovery - discovery for one ring; all zeros without "announce"
 * @transport: the ring's transport, which sends the announcements
 * @at: this host's address on the ring
 * @group: the multicast group
 * @fd: socket that receives announcements
 * @watch: watch on @fd
 * @dev: the only device to announce on, or ""
 * @last: time of the last announcement (ns)
 * @no_device: the last announcement found no usable device, which has been logged
 */
struct discovery {
	struct transport *transport;
	struct addr at;
	struct addr group;
	int fd;
	struct watch watch;
	char dev[IF_NAMESIZE];
	__u64 last;
	bool no_device;
};

/*
 * Starts or stops discovery, as @conf requires. @t must stay valid until discovery_stop().
 * Returns 0, or a negative errno with a message in @errbuf.
 */
int discovery_set(struct discovery *d, const struct conf_ring *conf, struct transport *t, int loop,
		  char *errbuf);
void discovery_stop(struct discovery *d);

/* Sends an announcement if one is due: often while @searching for other hosts, else rarely. */
void discovery_run(struct discovery *d, const char *ring, bool searching);

#endif /* RINGD_NET_DISCOVERY_H */
