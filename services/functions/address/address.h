/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Floating addresses */
#ifndef FUNCTIONS_ADDRESS_ADDRESS_H
#define FUNCTIONS_ADDRESS_ADDRESS_H

#include <net/ethernet.h>
#include <net/if.h>

#include "common/util/sockaddr.h"

/* A floating address with the prefix length of its subnet, such as 192.0.2.9/24 */

#define PREFIX_TEXT_SIZE	(INET6_ADDRSTRLEN + sizeof("/128") - 1)

/**
 * struct prefix - a parsed floating address
 * @bits: the prefix length
 * @host: @addr in its canonical notation
 * @text: "@host/@bits"
 */
struct prefix {
	struct addr addr;
	unsigned int bits;
	char host[INET6_ADDRSTRLEN];
	char text[PREFIX_TEXT_SIZE];
};

/* Returns NULL, or why @text cannot be a floating address. */
const char *prefix_parse(struct prefix *p, const char *text);

/* The number of leading bits that @a shares with the address of @p; 0 for another family */
unsigned int prefix_common_bits(const struct prefix *p, const struct addr *a);

/* 32 or 128 */
static inline unsigned int prefix_max_bits(const struct prefix *p)
{
	return p->addr.any.sa_family == AF_INET ? 32 : 128;
}

/* Holding a floating address on this host */

/*
 * device.c: The two network devices of a floating address: the one that has it, and the one to its
 * subnet
 */

/**
 * struct uplink - the Ethernet device that leads to the subnet of a floating address
 * @name: "" if no such device is up
 * @running: it has a carrier
 */
struct uplink {
	char name[IFNAMSIZ];
	int index;
	unsigned char mac[ETH_ALEN];
	bool running;
};

/**
 * struct device_survey - this host's devices, as far as they concern a floating address
 * @owner: a device that has the address, or ""
 */
struct device_survey {
	struct uplink uplink;
	char owner[IFNAMSIZ];
};

/* These return 0, or a negative errno with a message in @why, which has ERRMSG_SIZE bytes. */
int device_survey(struct device_survey *s, const struct prefix *p, char *why);

/* Creates a device that has the address. The kernel deletes both when this process exits. */
int device_create(const struct prefix *p, char *why);

/*
 * ARP and IPv6 neighbour discovery for a floating address, which is not on its uplink
 */

/**
 * struct neighbour - this host as a neighbour on the subnet
 * @fd: the non-blocking socket from neighbour_ops.open
 * @is_probing: this host does not have the address yet, so it must not answer for it
 * @rival: the hardware or IP address of a machine that has claimed the address, or ""
 */
struct neighbour {
	struct addr addr;
	struct uplink uplink;
	int fd;
	bool is_probing;
	char rival[INET6_ADDRSTRLEN];
};

/**
 * struct neighbour_ops - one of the two protocols. Each function returns -1 and sets errno on error
 * @open: sets @n->fd
 * @announce: tells the whole subnet that the address is at the uplink's MAC address
 * @probe: asks whether a machine has the address, without claiming it
 * @answer: reads one packet. Replies if it asks for the address, and sets @n->rival if it claims it
 *
 * A reply that cannot be sent is not an error: the neighbour asks again.
 */
struct neighbour_ops {
	int (*open)(struct neighbour *n);
	int (*announce)(const struct neighbour *n);
	int (*probe)(const struct neighbour *n);
	int (*answer)(struct neighbour *n);
};

extern const struct neighbour_ops neighbour_arp, neighbour_ndisc;

/*
 * holder.c: The work of the process that holds a floating address
 *
 * The address exists exactly as long as this process, so whatever fences the program also fences
 * the address. No code has to run to remove it. See Documentation/internals/functions.rst.
 */

/**
 * struct holder - initialize with zeros
 * @announcements: how many are still to be sent
 * @defence_pause: the checks that must pass before the address is defended again
 * @outage: for how many consecutive checks the address or its uplink has been unusable
 */
struct holder {
	struct prefix prefix;
	const struct neighbour_ops *ops;
	struct neighbour neighbour;
	unsigned int announcements;
	unsigned int defence_pause;
	unsigned int outage;
};

/* These return a negative errno with a message in @why, which has ERRMSG_SIZE bytes. */

/*
 * Adds the address @text to this host. Returns 0 when a program can bind to it. With @probes, it
 * first makes sure that no other machine has the address.
 */
int holder_start(struct holder *h, const char *text, bool probes, char *why);

/* Announces the address and answers for it. Returns only when it has become unreachable. */
int holder_run(struct holder *h, char *why);

#endif /* FUNCTIONS_ADDRESS_ADDRESS_H */
