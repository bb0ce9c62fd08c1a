/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ARP and IPv6 neighbour discovery for a floating address, which is not on its uplink */
#ifndef FUNCTIONS_ADDRESS_NEIGHBOUR_H
#define FUNCTIONS_ADDRESS_NEIGHBOUR_H

#include "device.h"

/* @fd: the non-blocking socket from neighbour_ops.open */
struct neighbour {
	struct addr addr;
	struct uplink uplink;
	int fd;
};

/**
 * struct neighbour_ops - one of the two protocols. Each function returns -1 and sets errno on error
 * @open: sets @n->fd
 * @announce: tells the whole subnet that the address is at the uplink's MAC address
 * @answer: reads one packet, and replies if it asks for the address
 *
 * A reply that cannot be sent is not an error: the neighbour asks again.
 */
struct neighbour_ops {
	int (*open)(struct neighbour *n);
	int (*announce)(const struct neighbour *n);
	int (*answer)(const struct neighbour *n);
};

extern const struct neighbour_ops neighbour_arp, neighbour_ndisc;

#endif /* FUNCTIONS_ADDRESS_NEIGHBOUR_H */
